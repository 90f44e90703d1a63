# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares what kubeadm would write with what is live, and plans the difference (pure)."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from .._core import paths, simple_yaml
from .._core.plan import Plan, Refused, Step, named_diff
from .._etcd import initial_flags
from .._host.systemd import environment
from .._kube import kubeconfig, static_pod, upgrade_trial
from . import by_hand, cluster_configuration, kubelet_flags, made_with
from .generate import FLAGS_FILE, Generated, without_added_mode, without_found_resolver
from .identity import Identity

CONFIG_MAP = "config_map"
CERTIFICATE = "certificate"
MANIFEST = "manifest"
KUBELET = "kubelet"
PATCHES = "patches"
PROXY_KUBECONFIG = "kubeconfig.conf"
# Only informs: the steps for the manifest and the ConfigMap carry it out.
RENAME = "rename"
ROTATING = "rotation.unfinished"

# In this order a component never starts on what is not there yet.
MANIFEST_ORDER = ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler")

_COMMAND = re.compile(r"^  - (command:\n(?:    - .*\n)+)", re.MULTILINE)
# The taints that a node registered with; what kubeadm takes from the cluster, by version, and upgrades take back.
# The default of the kubelet, which this collection writes into the configuration of its clusters.
_SWAP = re.compile(r"^failSwapOn: true\n", re.MULTILINE)
_KUBELET_JOIN_FLAGS = ("register-with-taints", "pod-infra-container-image", "container-runtime-endpoint")


@dataclass(frozen=True)
class Live:
    """The same things as found on the node and in the cluster.

    Attributes:
        manifests: text by component.
        kubelet: text by file name below /var/lib/kubelet.
        config_maps: data by name of the ConfigMap in kube-system.
        served_names: names and addresses in the certificate that the API server serves.
    """

    manifests: Mapping[str, str] = field(default_factory=dict)
    kubelet: Mapping[str, str] = field(default_factory=dict)
    config_maps: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    served_names: frozenset[str] = frozenset()


# A worker's predicted step in check mode, where the control plane has not uploaded its new configuration.
FOLLOW_KUBELET_CONFIG = Plan(
    steps=(Step(KUBELET, paths.KUBELET_CONFIG, "the cluster's kubelet configuration would change first"),),
    before="the cluster's current kubelet configuration\n",
    after="the cluster's kubelet configuration as the control plane would upload it\n",
)

# kubeadm can't generate anything with patches that a check run has not written.
FOLLOW_PATCHES = Plan(
    steps=(Step(PATCHES, "kubeadm patches", "the patches are new; check mode cannot predict their effect"),),
    before="without the new patches\n",
    after="with the new patches\n",
)


def plan(wanted: Generated, live: Live, wanted_names: Sequence[str] = ()) -> Plan:
    """Return the steps that bring a live node to what is wanted."""
    # The ConfigMaps that joining nodes read come last, after the settings have worked on this node.
    changes = (
        *_certificate(live, wanted_names),
        *_manifests(wanted, live),
        *_kubelet(wanted, live),
        *_config_maps(wanted, live),
    )
    return Plan(
        steps=tuple(step for step, __, __ in changes),
        diffs=tuple(named_diff(step.target, old, new) for step, old, new in changes),
    )


def cluster_name(files: Generated | Live) -> str:
    """Return the name in kubeadm's ClusterConfiguration; empty if it is not known."""
    return cluster_configuration.cluster_name(
        files.config_maps.get("kubeadm-config", {}).get("ClusterConfiguration", "")
    )


def with_rename(planned: Plan, wanted: Generated, live: Live, identify: Callable[[str], Identity]) -> Plan:
    """Return the plan with a first step that says so if it renames the cluster."""
    old, new = cluster_name(live), cluster_name(wanted)
    if not old or not new or old == new:
        return planned
    step = Step(RENAME, f"the cluster from {old} to {new}", identify(old).rename(new))
    return replace(planned, steps=(step, *planned.steps))


def changes_kubelet_config(planned: Plan) -> bool:
    """Tell whether the plan uploads another kubelet configuration for all nodes."""
    return any(step.action == CONFIG_MAP and step.data.get("name") == "kubelet-config" for step in planned.steps)


def refuse_version(wanted: str, version: str) -> tuple[Refused, ...]:
    """Changing the version is an upgrade, which has rules and a playbook of its own."""
    if version in ("", wanted):
        return ()
    return (
        Refused(
            "version_change",
            f"this control plane node runs {version}, but kubeops_version is {wanted}",
            "kubeops_version",
            f"set kubeops_version: {version.lstrip('v')}, or upgrade the cluster with the upgrade_cluster playbook",
        ),
    )


def refuse_trial(manifest: str) -> tuple[Refused, ...]:
    """Manifests that are generated during a trial would end it on this node alone."""
    found = upgrade_trial.versions(manifest)
    evidence = f"a trial upgrade from {found['previous']} to {found['version']} is in progress"
    return (Refused("version_change", evidence, "kubeops_version", upgrade_trial.FINISH),) if found["previous"] else ()


def refuse_rotation(wanted: Generated, live: Live) -> tuple[Refused, ...]:
    """The controller manager would not start with a generated manifest while ca.crt has two CAs."""
    runs, gets = (side.manifests.get("kube-controller-manager", "") for side in (live, wanted))
    stored = live.config_maps.get("kubeadm-config", {}).get("ClusterConfiguration", "")
    if not by_hand.is_of_rotation(runs) or by_hand.is_of_rotation(gets) or by_hand.is_of_rotation(stored):
        return ()  # a rotation never puts its file into the settings
    evidence = f"a CA rotation is unfinished, and kube-controller-manager needs {paths.CA_SIGNING_NAME} until it ends"
    return (Refused(ROTATING, evidence, "", "finish it first: run rotate_ca again"),)


def refuse_remaking(wanted: Generated, live: Live) -> tuple[Refused, ...]:
    """Refuse changes to settings that are fixed when a cluster is created."""
    return made_with.refusals(_made_with(wanted), _made_with(live))


def leave_manual(wanted: Generated, live: Live, manual: by_hand.Manual, node: str) -> Generated:
    """Return what is wanted, keeping the live manifests that differ only by manual settings."""
    own = manual.get(node, {})
    return replace(
        wanted,
        manifests={
            name: live.manifests[name]
            if name in own and by_hand.same(live.manifests[name], _manifest(wanted, live, name), own[name])
            else text
            for name, text in wanted.manifests.items()
        },
    )


def refuse_losing(planned: Plan, manual: by_hand.Manual) -> tuple[Refused, ...]:
    """Refuse to rewrite a manifest that has manual settings on this control plane or another one."""
    rewritten = {step.data["name"]: step.data["text"] for step in planned.steps if step.action == MANIFEST}
    lost = {
        node: {name: left for name in own if name in rewritten and (left := _unpatched(own[name], rewritten[name]))}
        for node, own in manual.items()
    }
    lines = by_hand.lines(lost)
    if not lines:
        return ()
    fix = "set kubeops_manual_settings to keep (add them to the cluster configuration) or to drop (remove them)"
    if by_hand.not_keepable(lost):
        fix += ". keep covers only flags and hostPath volumes: put the others into a kubeadm patch in kubeops_patches"
    return (
        Refused(
            "manual_settings",
            f"this run would remove settings that were added manually to static pod manifests: {'; '.join(lines)}",
            "kubeops_manual_settings",
            fix,
        ),
    )


def _unpatched(edits: by_hand.Settings, manifest: str) -> by_hand.Settings:
    """Without those that a new patch puts into the manifest."""
    pod: Any = simple_yaml.parse(manifest)
    return replace(edits, others=by_hand.added(edits, [by_hand.settings(pod)]).others)


def _made_with(files: Generated | Live) -> made_with.MadeWith:
    pods = {name: static_pod.parse(text) for name, text in files.manifests.items()}
    configuration = files.config_maps.get("kubeadm-config", {}).get("ClusterConfiguration", "")
    return made_with.observe(pods, files.kubelet.get("config.yaml", ""), configuration)


def initial_flags_patch(generated: str, live: str) -> str:
    """Return kubeadm's strategic patch that gives etcd's generated manifest the initial flags of the live one.

    It has the whole command, which such a patch replaces as a whole. Empty where there is nothing to give.
    """
    wanted = initial_flags.kept(generated, live)
    command = _COMMAND.search(wanted)
    if not live or wanted == generated or not command:
        return ""
    return f"spec:\n  containers:\n  - name: etcd\n    {command[1]}"


def with_join_flags(generated: str, live: str) -> str:
    """Return a worker's generated file of kubelet flags with those of the live one that only a join can know."""
    born = [flag for flag in environment.flags_in(live) if _name(flag) in _KUBELET_JOIN_FLAGS]
    wanted = [*born, *(flag for flag in environment.flags_in(generated) if _name(flag) not in _KUBELET_JOIN_FLAGS)]
    return live if sorted(wanted) == sorted(environment.flags_in(live)) else kubelet_flags.as_file(wanted)


def keep_kubelet_flags(
    wanted: Generated, live: Live, found: Collection[str] = (), running: Collection[str] = (), advertised: str = ""
) -> Generated:
    """Return a control plane's files with the flags of the live kubelet that they do not name.

    found, running: as for without_found and without_running. advertised: the API server's address. A kubelet that uses
    another interface keeps it.
    """
    generated, own = wanted.kubelet.get(FLAGS_FILE, ""), live.kubelet.get(FLAGS_FILE, "")
    addresses = _node_ips(own) or found
    if addresses and advertised in _node_ips(generated) and advertised not in addresses:
        found = _node_ips(generated)
    flags = with_more_flags(without_running(without_found(generated, found), own, running), own)
    return replace(wanted, kubelet={**wanted.kubelet, FLAGS_FILE: flags})


def _node_ips(text: str) -> list[str]:
    return [
        ip
        for flag in environment.flags_in(text)
        if _name(flag) == "node-ip"
        for ip in flag.partition("=")[2].split(",")
    ]


def without_running(generated: str, live: str, running: Collection[str]) -> str:
    """Return generated flags without those that the running kubelet gets from elsewhere, such as /etc/default."""
    own = {*map(_name, environment.flags_in(live))}
    kept = [flag for flag in environment.flags_in(generated) if flag not in running or _name(flag) in own]
    return generated if not live or kept == environment.flags_in(generated) else kubelet_flags.as_file(kept)


def without_found(generated: str, found: Collection[str]) -> str:
    """Return generated flags without the node's addresses where the kubelet has found the same ones by itself."""
    kept = [flag for flag in environment.flags_in(generated) if _name(flag) != "node-ip" or not _has(found, flag)]
    return generated if kept == environment.flags_in(generated) else kubelet_flags.as_file(kept)


def _has(found: Collection[str], flag: str) -> bool:
    return set(flag.partition("=")[2].split(",")) <= set(found)


def with_more_flags(generated: str, live: str) -> str:
    """Return a generated file of kubelet flags with those of the live one that it does not name."""
    names = {*map(_name, environment.flags_in(generated)), *kubelet_flags.WRITTEN_BY_KUBEADM}
    more = [flag for flag in environment.flags_in(live) if _name(flag) not in names]
    wanted = [*environment.flags_in(generated), *more]
    if sorted(wanted) == sorted(environment.flags_in(live)):
        return live
    return kubelet_flags.as_file(wanted) if more else generated


def _name(flag: str) -> str:
    return flag.lstrip("-").partition("=")[0]


def _same_after_upgrade(generated: str, live: str) -> bool:
    """Whether the kubelet flags differ only in what kubeadm upgrade leaves behind, and the kubelet does not need.

    The sandbox image comes from the runtime. Since 1.34, kubeadm writes the runtime's socket to the configuration.
    """
    unused = (
        set(kubelet_flags.WRITTEN_BY_KUBEADM)
        & set(map(_name, environment.flags_in(generated)))
        & set(map(_name, environment.flags_in(live)))
    )
    unused |= {"container-runtime-endpoint"} - set(map(_name, environment.flags_in(generated)))
    wanted, found = (
        sorted(flag for flag in environment.flags_in(text) if _name(flag) not in unused) for text in (generated, live)
    )
    return wanted == found


def _as_terse(generated: str, live: str) -> str:
    """Omit the kubelet's default failSwapOn from the generated configuration if the live one omits it."""
    return generated if _SWAP.search(live) else _SWAP.sub("", generated)


Change = tuple[Step, str, str]


def _config_maps(wanted: Generated, live: Live) -> list[Change]:
    changes = []
    server = _own_proxy_server(wanted, live)
    for name, data in wanted.config_maps.items():
        for key, generated in data.items():
            old = live.config_maps.get(name, {}).get(key, "")
            text = _as_terse(generated, old)
            text = kubeconfig.with_server(text, server) if server and key == PROXY_KUBECONFIG else text
            if text.strip() not in (old.strip(), without_added_mode(without_found_resolver(old)).strip()):
                own = {"name": name, "server": server} if server else {"name": name}
                reason = "the ConfigMap differs from the settings"
                step = Step(CONFIG_MAP, f"ConfigMap {name}/{key}", reason, {**own, "data": {key: text}})
                changes.append((step, old, text))
    return changes


def _own_proxy_server(wanted: Generated, live: Live) -> str:
    """kube-proxy's API server URL if it is a proxy on each node. The endpoint is then often a single node."""
    both = (wanted.config_maps, live.config_maps)
    new, old = (kubeconfig.server(config_maps.get("kube-proxy", {}).get(PROXY_KUBECONFIG, "")) for config_maps in both)
    return old if kubeconfig.bypasses(old, new) else ""


def with_unread(planned: Plan, unread: Collection[str]) -> Plan:
    """Return the plan with a note on each step that writes one of these files, which the kubelet does not read."""
    note = "; this has no effect, because the node's kubelet does not read that file"
    steps = (replace(step, reason=step.reason + note) if step.target in unread else step for step in planned.steps)
    return replace(planned, steps=tuple(steps))


def _certificate(live: Live, wanted_names: Sequence[str]) -> list[Change]:
    missing = sorted(set(wanted_names) - live.served_names)
    if not missing:
        return []
    reason = f"the API server's certificate lacks {', '.join(missing)}"
    step = Step(CERTIFICATE, paths.API_SERVER_CERT, reason, {"names": missing})
    return [(step, _lines(live.served_names), _lines({*live.served_names, *missing}))]


def _manifest(wanted: Generated, live: Live, name: str) -> str:
    text, old = wanted.manifests[name], live.manifests.get(name, "")
    if name != "etcd":
        return text
    # For reordered flags, initial_flags.kept would expect a restart, and so change the initial flags.
    return old if by_hand.same(old, text, by_hand.INITIAL_FLAGS) else initial_flags.kept(text, old)


def _manifests(wanted: Generated, live: Live) -> list[Change]:
    changes = []
    for name in MANIFEST_ORDER:
        if name not in wanted.manifests:
            continue
        old, new = live.manifests.get(name, ""), _manifest(wanted, live, name)
        if not by_hand.same(old, new, by_hand.Settings()):
            step = Step(
                MANIFEST,
                f"{paths.MANIFESTS}/{name}.yaml",
                "the manifest differs from what kubeadm would generate",
                {"name": name, "text": new},
            )
            changes.append((step, old, new))
    return changes


def _kubelet(wanted: Generated, live: Live) -> list[Change]:
    changes = []
    for name, generated in wanted.kubelet.items():
        old = live.kubelet.get(name, "")
        text = _as_terse(generated, old)
        if old.strip() != text.strip() and not (name == FLAGS_FILE and _same_after_upgrade(text, old)):
            what = (
                "the kubelet flags differ"
                if name == FLAGS_FILE
                else "the file differs from the cluster's kubelet configuration"
            )
            step = Step(KUBELET, f"{paths.KUBELET}/{name}", what, {"text": text})
            changes.append((step, old, text))
    return changes


def _lines(names: Sequence[str] | frozenset[str] | set[str]) -> str:
    return "".join(f"{name}\n" for name in sorted(names))
