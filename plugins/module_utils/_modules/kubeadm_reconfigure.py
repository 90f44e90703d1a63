# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The body of the module kubeadm_reconfigure."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from typing import Any

from .._core import files, paths
from .._core.errors import Refusal
from .._core.module_call import Call
from .._core.plan import Plan, Step, refuse, require_done
from .._core.runner import Runner
from .._host.parse import runtime_endpoint
from .._kube import api, static_pod
from .._kubeadm import (
    addon_patches,
    addons,
    api_service,
    argspec,
    by_hand,
    config,
    drift,
    dry_start,
    encryption,
    first_change,
    generate,
    guard,
    identity,
    installation,
    journal,
    kubelet_drain,
    kubelet_settings,
    own_etcd,
    reconfigure,
    staged_patches,
)
from .._operations.etcd_instance import versions
from .._operations.take_over.model import KEPT

OPTIONS: dict[str, Any] = {
    "role": {"type": "str", "required": True, "choices": ["control_plane", "worker"]},
    "cluster": {"type": "dict", "options": argspec.CLUSTER},
    "node": {"type": "dict", "required": True, "options": argspec.NODE},
    "extra": {"type": "dict", "default": {}},
    "kubelet_config_pending": {"type": "bool", "default": False},
    "revive_only": {"type": "bool", "default": False},
    "keep_kubelet_flags": {"type": "bool", "default": False},
    "recreate_addons": {"type": "bool", "default": False},
    "manual": {"type": "dict", "default": {}},
    "accept_losses": {"type": "bool", "default": False},
    "shared_kubelet": {"type": "dict", "default": {}},
    "patch_files": staged_patches.OPTION,
    "drain": {"type": "str", "choices": ["refuse", "request", "done"], "default": "refuse"},
    "lock_timeout": journal.LOCK_TIMEOUT,
}
# The variables of the role etcd, and what sets the same for stacked etcd.
STACKED_ETCD = {
    "etcd_version": "kubeops_kubeadm_extra, etcd.local.imageTag",
    "etcd_settings": "kubeops_etcd_extra_args",
}


def run(module: Call) -> dict[str, Any]:
    """Compare the node with the settings and apply the differences, while holding the node's lock."""
    node, unwritten = argspec.node(module.params["node"]), module.params["patch_files"] if module.check_mode else ()
    with journal.exclusive(module.params["lock_timeout"]), staged_patches.directory(node.patches, unwritten) as patches:
        node = replace(with_own_socket(node), patches=patches)
        if module.check_mode and node.patches and not Path(node.patches).is_dir():
            return {**drift.FOLLOW_PATCHES.as_result(), "kubelet_config_changed": False}
        if module.params["role"] == "worker":
            return _worker(module, node)
        return _control_plane(module, argspec.cluster(module.params["cluster"]), node)


def with_own_socket(node: config.Node) -> config.Node:
    """Return the node with the CRI socket that its kubelet is configured with; one socket can have two paths."""
    texts = (files.read_text(path) or "" for path in (paths.KUBELET_CONFIG, paths.KUBELET_FLAGS))
    endpoint = runtime_endpoint(*texts)
    return replace(node, cri_socket=f"unix://{endpoint}") if endpoint and Path(endpoint).exists() else node


def _worker(module: Call, node: config.Node) -> dict[str, Any]:
    runner, extra, keep = Runner(module), module.params["extra"], module.params["keep_kubelet_flags"]
    planned = reconfigure.plan_worker(runner, node, extra, keep_flags=keep)
    # Until the control plane has uploaded its change, this is not the configuration that the kubelet will get.
    pending = module.check_mode and module.params["kubelet_config_pending"]
    planned = planned if pending else _with_kubelet_checked(module, _accounted(module, planned))
    if _is_due(module, planned):
        reconfigure.kubelet(runner, planned)
        journal.mark_configured()
        _verify(reconfigure.plan_worker(runner, node, extra, keep_flags=keep))
    if pending and not planned.changed:
        planned = drift.FOLLOW_KUBELET_CONFIG
    return {**_result(module, planned), "kubelet_config_changed": False}


def _accounted(module: Call, planned: Plan) -> Plan:
    """Name or refuse what someone else has set. A take-over has done that for the kubelet's configuration."""
    if not planned.changed or journal.is_configured():
        return planned
    skipped = [
        *installation.observe(Runner(module))["unread"],
        *([paths.KUBELET_CONFIG] if Path(KEPT).is_dir() else []),
    ]
    accepted, shared = module.params["accept_losses"], module.params["shared_kubelet"]
    return first_change.accounted(planned, skipped, accepted=accepted, shared=shared)


def _with_kubelet_checked(module: Call, planned: Plan) -> Plan:
    """Raise Refusal if the kubelet would not start with its new files. Adds what it needs besides a restart."""
    runner, texts = Runner(module), reconfigure.kubelet_files(planned)
    if not texts or installation.observe(runner)["unread"]:
        return planned
    warnings = dry_start.kubelet(runner, kubelet_settings.with_files({}), kubelet_settings.with_files(texts))
    steps = kubelet_drain.resets(texts)
    if steps and module.params["drain"] != "done" and not kubelet_drain.is_drained(kubelet_drain.own_node()):
        reason = "; ".join(step.reason for step in steps)
        if module.params["drain"] == "refuse":
            raise kubelet_drain.refusal(reason)
        steps = (Step(kubelet_drain.DRAIN, "the node", reason), *steps)
    return replace(planned, steps=(*steps, *planned.steps), warnings=(*planned.warnings, *warnings))


def _needs_drain(planned: Plan) -> bool:
    return any(step.action == kubelet_drain.DRAIN for step in planned.steps)


def _is_due(module: Call, planned: Plan) -> bool:
    return planned.changed and not module.check_mode and not _needs_drain(planned)


def _result(module: Call, planned: Plan) -> dict[str, Any]:
    if any(step.action == drift.KUBELET for step in planned.steps):
        planned = drift.with_unread(planned, installation.observe(Runner(module))["unread"])
    drain = _needs_drain(planned)
    uncordon = drain or kubelet_drain.own_node().cordoned_by == kubelet_drain.CORDON
    if uncordon and module.check_mode:
        last = Step(kubelet_drain.UNCORDON, "the node", "it is drained for its kubelet settings")
        planned = replace(planned, steps=(*planned.steps, last))
    elif drain:
        planned = Plan()
    return {**planned.as_result(), "needs_drain": drain, "needs_uncordon": uncordon}


def _control_plane(module: Call, cluster: config.Cluster, node: config.Node) -> dict[str, Any]:
    with api.admin() as client:
        refuse(drift.refuse_trial(files.read_text(f"{paths.MANIFESTS}/kube-apiserver.yaml") or ""))
        refuse(drift.refuse_version(cluster.version, reconfigure.own_version()))
        if cluster.encryption_file:
            encryption.require(cluster.encryption_file)
        planned = revived = _revive(module, cluster, node) if reconfigure.is_down(client) else Plan()
        if not (revived.changed and (module.check_mode or module.params["revive_only"])):
            planned = _settings(module, client, cluster, node)
            later = (*_addons(module, client, cluster, node), *_withdrawn(module, client, node))
            patched = _addon_patches(module, client, cluster, node)
            steps = (*revived.steps, *planned.steps, *later, *patched.steps)
            planned = replace(planned, steps=steps, diffs=(*planned.diffs, *patched.diffs))
        return {**_result(module, planned), "kubelet_config_changed": drift.changes_kubelet_config(planned)}


def _withdrawn(module: Call, client: api.ApiClient, node: config.Node) -> tuple[Step, ...]:
    """What an interrupted maintenance has left. create_cluster verifies and returns the API server when it locks."""
    left = module.check_mode and api_service.withdrawn(client) == node.name
    return (
        (Step("ready", node.name, "it is still out of the Service kubernetes after its maintenance"),) if left else ()
    )


def _addons(module: Call, client: api.ApiClient, cluster: config.Cluster, node: config.Node) -> tuple[Step, ...]:
    """Recreate deleted objects of CoreDNS and kube-proxy."""
    workloads = module.params["recreate_addons"]
    missing = addons.missing(client, cluster.addons, workloads=workloads)
    if missing and not module.check_mode:
        addons.recreate(Runner(module), client, missing, config.init_documents(cluster, node))
        _verify(Plan(addons.steps(addons.missing(client, cluster.addons, workloads=workloads))))
    return addons.steps(missing)


def _addon_patches(module: Call, client: api.ApiClient, cluster: config.Cluster, node: config.Node) -> Plan:
    """Apply changed patches to CoreDNS and kube-proxy."""
    documents = config.init_documents(cluster, node)
    planned = addon_patches.plan(Runner(module), client, cluster.addons, module.params["patch_files"], documents)
    for step in () if module.check_mode else planned.steps:
        addon_patches.apply(client, step)
    return planned


def _revive(module: Call, cluster: config.Cluster, node: config.Node) -> Plan:
    """Replace the files of components that are down and differ from the settings, as after a bad setting."""
    runner = Runner(module)
    planned = reconfigure.plan_revival(runner, config.init_documents(cluster, node))
    if not planned.changed:
        raise Refusal(
            "the API server of this control plane is not responding, and its files match the settings",
            seen=f"{api.own_url()}/readyz did not return HTTP 200",
            fix="find the cause in its log (diagnose_cluster shows it); correct that setting, or repair etcd's quorum "
            "or the container runtime, then run again",
            rule="control_plane_not_healthy",
        )
    if not module.check_mode:
        reconfigure.revive(runner, planned)
    return planned


def _settings(module: Call, client: api.ApiClient, cluster: config.Cluster, node: config.Node) -> Plan:
    runner, documents = Runner(module), config.init_documents(cluster, node)
    wanted = generate.control_plane(runner, documents, cluster.addons)
    names = reconfigure.wanted_names(cluster, node)
    live = reconfigure.observe_control_plane(client)
    refuse(drift.refuse_rotation(wanted, live))
    refuse(drift.refuse_remaking(wanted, live))
    manual = by_hand.read(module.params["manual"])
    wanted = drift.leave_manual(wanted, live, manual, node.name)
    if module.params["keep_kubelet_flags"]:
        wanted = drift.keep_kubelet_flags(
            wanted, live, reconfigure.found_addresses(live), kubelet_settings.running_flags(), node.address
        )
    planned = drift.with_rename(drift.plan(wanted, live, names), wanted, live, identity.observe)
    refuse(drift.refuse_losing(planned, manual))
    planned = _with_kubelet_checked(module, _accounted(module, planned))
    if restarted := reconfigure.restarted(planned):
        guard.require_spare(restarted)
    if "etcd" in restarted:
        require_safe_etcd_version(live.manifests.get("etcd", ""), wanted.manifests["etcd"])
        old, new = (static_pod.parse(side.manifests.get("etcd", "")) for side in (live, wanted))
        own_etcd.require_same_data(old, new)
        own_etcd.require_quota(old, new)
        dry_start.etcd(live.manifests.get("etcd", ""), wanted.manifests["etcd"])
    if _is_due(module, planned):
        if "etcd" in restarted and own_etcd.prepare_for(static_pod.parse(wanted.manifests["etcd"]).version):
            guard.require_spare(restarted)
        done = reconfigure.act(runner, planned, documents, client.url)
        journal.mark_configured()
        left = drift.plan(wanted, reconfigure.observe_control_plane(client), names)
        postponed = {step.target for step in planned.steps if step not in done.steps}
        _verify(replace(left, steps=tuple(step for step in left.steps if step.target not in postponed)))
        return done
    return planned


def require_safe_etcd_version(live: str, wanted: str) -> None:
    """Raise Refusal if the members cannot change to the minor version of the wanted manifest. It has no rollback."""
    pod = static_pod.parse(wanted)
    old, new = versions.parse(static_pod.parse(live).version), versions.parse(pod.version)
    etcd = own_etcd.local_etcd() if old and new and old[:2] != new[:2] else None
    if etcd is None or new is None:
        return
    reported = {status.member.name: versions.parse(status.version) for status in etcd.statuses(etcd.members())}
    running = {name: version for name, version in reported.items() if version}
    for refused in versions.refusals(running, versions.parse(etcd.cluster_version()), new, pod.arguments):
        raise replace(refused, variable=STACKED_ETCD[refused.variable]).as_error()


def _verify(left: Plan) -> None:
    fix = "run again; if the same items remain, check whether another tool changes them back"
    require_done(left, "settings were applied, but the node still differs", fix)
