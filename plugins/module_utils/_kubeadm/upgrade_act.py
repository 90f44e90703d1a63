# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs kubeadm upgrade on a node, and verifies the result."""

from __future__ import annotations

import json
import operator
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import replace
from pathlib import Path
from typing import Any

from .._core import clock, files, paths
from .._core.errors import KubeopsError
from .._core.runner import Runner
from .._etcd import initial_flags, quorum
from .._host import static_pods
from .._host.runtime import cri
from .._kube import static_pod, upgrade_trial
from .._kube.api import ApiClient, admin, object_path
from .._version import kubeadm
from .._version.version import KubeVersion
from . import (
    addons,
    anonymous_access,
    cluster_configuration,
    cluster_probe,
    command,
    component,
    config,
    containers,
    credentials,
    drift,
    failure,
    generate,
    guard,
    kubelet_flags,
    kubelet_server,
    local_health,
    output,
    own_etcd,
    probe,
    reconfigure,
    stored_configuration,
    upgrade,
)

# kubeadm's own timeouts (upgradeManifests for each static pod) are much shorter.
TIMEOUT_SECONDS = 2400.0
VERIFY_SECONDS = 180.0
READY_SECONDS = 60.0
LEADERS = ("kube-controller-manager", "kube-scheduler")
LEADER_SECONDS = 60.0
# After an outage of the API, a watch backs off for up to a minute, and again if it must list (NewReflectorWithOptions
# in client-go's tools/cache/reflector.go). Meanwhile the scheduler or a kubelet does not see the pod of kubeadm's Job.
WATCH_SECONDS = 120.0
ETCD_MANIFEST = f"{paths.MANIFESTS}/etcd.yaml"
# kubeadm applies patches in the order of their names, so this one has the last word on etcd's command.
INITIAL_FLAGS_PATCH = "etcd~birth+strategic.yaml"


def observe(runner: Runner, target: str, settings: upgrade.Settings, node_name: str) -> upgrade.Observed:
    """Inspect this node and, on a control plane, the cluster."""
    installed = command.version(runner)
    components = {name: _committed_version(name) for name in static_pods.active()}
    flags = files.read_text(paths.KUBELET_FLAGS) or ""
    unknown = tuple(kubelet_flags.unknown(flags, KubeVersion.parse(target).line))
    seen: dict[str, Any] = {"kubeadm": installed, "components": components, "unknown_flags": unknown}
    # Only the target version's kubeadm can generate the target's configuration.
    seen["kubelet_config_differs"] = installed == target and _kubelet_config_differs(runner, settings.patches)
    if not components:
        return upgrade.Observed(**seen, kubelet=_kubelet(runner))
    with admin() as api:
        # After an interrupted run, the API server may still be starting.
        clock.until(api.ready, READY_SECONDS)
        api.require_healthy()
        configuration = stored_configuration.read(api)
        pods, nodes = _control_plane_pods(api), api.items(cluster_probe.CONTROL_PLANE_NODES)
        others = [node["metadata"]["name"] for node in nodes if node["metadata"]["name"] != node_name]
        listed = _images(runner, target) if installed == target else ""
        return upgrade.Observed(
            **seen,
            kubelet_server=kubelet_server.left(),
            anonymous_access=anonymous_access.is_removal_due(),
            stored=cluster_configuration.version(configuration),
            kube_proxy=_addon(api, "daemonsets", "kube-proxy"),
            coredns=_addon(api, "deployments", "coredns"),
            etcd=_image_version(listed, "etcd", configuration, "etcd") if settings.etcd_upgrade else "",
            new_coredns=_image_version(listed, "coredns", configuration, "dns"),
            others={node: _oldest(pods.get(node, {})) for node in others},
        )


def _committed_version(name: str) -> str:
    return upgrade_trial.committed(static_pods.active_text(name))


def _images(runner: Runner, target: str) -> str:
    return runner.run(["kubeadm", "config", "images", "list", "--kubernetes-version", target], timeout=30).stdout


def _image_version(listed: str, image: str, configuration: str, part: str) -> str:
    """kubeadm's default tag of an image; empty if the cluster's configuration pins one."""
    return "" if output.pinned(configuration, part) else output.image_tag(listed, image)


def prepare() -> str:
    """Before a control plane restarts: ask the guard, and transfer etcd leadership. Returns the new leader's name."""
    if not static_pods.active():
        return ""
    guard.require_spare(guard.WHOLE_NODE)
    return component.transfer_leadership()


def act(runner: Runner, target: str, action: str, settings: upgrade.Settings) -> list[output.Phase]:
    """Run kubeadm upgrade apply or node; raises KubeopsError with cause and evidence."""
    if action == upgrade.APPLY:
        with suppress(KubeopsError), admin() as api:  # kubeadm's own checks report an unhealthy cluster
            await_leaders(api, LEADER_SECONDS)
    names = [name for name in static_pods.active() if settings.etcd_upgrade or name != local_health.ETCD]
    with _arguments(target, action, settings) as arguments, component.promptly(runner, names):
        argv = ["upgrade", action, *arguments, *(["--yes"] if action == upgrade.APPLY else [])]
        return run_patiently(runner, argv, WATCH_SECONDS)


def run_patiently(runner: Runner, argv: Sequence[str], seconds: float) -> list[output.Phase]:
    """Repeat kubeadm while only its test Job fails. That is a preflight check, so nothing has been changed."""
    deadline = clock.monotonic() + seconds
    while True:
        try:
            return command.run(runner, argv, TIMEOUT_SECONDS)
        except KubeopsError as error:  # noqa: PERF203 - an attempt takes 15 s
            only_the_job = error.seen.count("[ERROR ") == 1 and "[ERROR CreateJob]" in error.seen
            if not (only_the_job and "did not complete" in error.seen) or clock.monotonic() >= deadline:
                raise


@contextmanager
def _arguments(target: str, action: str, settings: upgrade.Settings) -> Iterator[list[str]]:
    absent, facts = _absent_addons(), kubeadm.of(target)
    settings = upgrade.for_any_corefile(settings, has_coredns=addons.COREDNS not in absent)
    if not facts.reads_upgrade_configuration:
        yield upgrade.flags(target, action, settings)
        return
    skipped = absent if facts.can_skip_addons else []
    document = upgrade.document(target, settings, addons=not _others_in_trial(), absent=skipped)
    with command.config_file(config.dump([document])) as path:
        yield ["--config", path]


def _absent_addons() -> list[str]:
    """The add-ons that the cluster runs without, such as kube-proxy beside Cilium.

    Up to 1.31, kubeadm skips one whose ConfigMap is missing. Later versions install it, unless ClusterConfiguration has
    it as disabled, which v1beta3 could not say (cmd/kubeadm/app/cmd/phases/upgrade/addons.go).
    """
    if not static_pods.active():
        return []
    marks = [
        addon_object
        for addon_object in (*addons.OBJECTS, addons.PROXY_CONFIG)
        if addon_object.kind == "ConfigMap" or addon_object.group == addons.APPS
    ]
    with admin() as api:
        present = {addon_object.addon for addon_object in marks if api.get(addon_object.path)}
    return [name for name in config.ADDONS if name not in present]


def await_leaders(api: ApiClient, seconds: float) -> bool:
    """Wait until a controller manager and a scheduler renew their Leases; False on timeout.

    They lose them when etcd restarts without a quorum, and lead again only after the Leases have expired. Before 1.36,
    kubeadm waits just 15 s for its test Job (createJob in cmd/kubeadm/app/phases/upgrade/health.go).
    """

    def renewals() -> set[tuple[str, str]]:
        leases = {name: object_path("leases", name, "kube-system", "coordination.k8s.io/v1") for name in LEADERS}
        return {(name, lease["spec"].get("renewTime", "")) for name, path in leases.items() if (lease := api.get(path))}

    before = renewals()
    return clock.until(lambda: before.isdisjoint(renewals()), seconds)


def _others_in_trial() -> bool:
    """kubeadm compares only image tags, so it would upgrade the add-ons while other API servers still emulate.

    See UnupgradedControlPlaneInstances in cmd/kubeadm/app/phases/upgrade/postupgrade.go.
    """
    if not static_pods.active():
        return False
    with admin() as api:
        pods = _control_plane_pods(api)
    pods.pop(probe.own_node_name(), None)
    return any(pod["previous"] for node in pods.values() for pod in node.values())


def drop_flags(flags: Sequence[str]) -> None:
    """Remove flags from kubeadm-flags.env, and keep a backup of the file."""
    text = files.read_text(paths.KUBELET_FLAGS) or ""
    left = kubelet_flags.without(text, flags)
    if left != text:  # kubeadm may just have done the same
        files.write_atomic(paths.KUBELET_FLAGS, left, backup=True)


def etcd_manifest() -> str:
    """This node's etcd manifest; empty if there is none."""
    return files.read_text(ETCD_MANIFEST) or ""


def etcd_with_initial_flags() -> str:
    """This node's etcd manifest with the initial flags that it should have; empty if there is none.

    With other members present, one that lost its disk must not bootstrap a new cluster, as kubeadm's first one would.
    """
    text, etcd = etcd_manifest(), own_etcd.local_etcd()
    try:
        return initial_flags.settled(text) if etcd and quorum.voter_count(etcd.members()) > 1 else text
    except KubeopsError:
        return text


@contextmanager
def keeping_initial_flags(
    runner: Runner, target: str, settings: upgrade.Settings, before: str
) -> Iterator[upgrade.Settings]:
    """Settings with a patch that keeps etcd's initial flags; restoring them later would cost another restart."""
    patch = _initial_flags_patch(runner, target, settings, before) if before and settings.etcd_upgrade else ""
    if not patch:
        yield settings
        return
    with tempfile.TemporaryDirectory(dir=paths.RUN) as directory:
        for file in Path(settings.patches).iterdir() if settings.patches else ():
            files.copy(file, directory)
        files.write_atomic(f"{directory}/{INITIAL_FLAGS_PATCH}", patch, mode=0o600)
        yield replace(settings, patches=directory)


def _initial_flags_patch(runner: Runner, target: str, settings: upgrade.Settings, before: str) -> str:
    manifests = generate.from_cluster(
        runner, "kubeadm", target, static_pods.active()["kube-apiserver"], settings.patches
    )
    # Even if gate.drift was skipped.
    own_etcd.require_same_data(static_pod.parse(before), static_pod.parse(manifests["etcd"]))
    return drift.initial_flags_patch(manifests["etcd"], before)


def keep_initial_flags(runner: Runner, before: str) -> None:
    """Restore etcd's initial flags from the manifest `before`; raises KubeopsError as Component.replace does.

    kubeadm upgrade writes the flags of a new cluster's first member. With those, a member that loses its disk would
    bootstrap a new cluster. Nothing is left to do if keeping_initial_flags has applied its patch.
    """
    now = etcd_manifest()
    text = initial_flags.kept(now, before)
    if before and text != now:
        component.StaticPod(runner, local_health.ETCD, alone=True).replace({ETCD_MANIFEST: text})


def verify(target: str, seconds: float = VERIFY_SECONDS) -> None:
    """Wait until this node's control plane runs the target and is ready; raises KubeopsError where it does not."""
    problems = remaining_problems(target, seconds) if static_pods.active() else []
    if problems:
        raise KubeopsError(
            f"the control plane of this node does not run {target} after {seconds:g} s",
            seen="; ".join(problems),
            fix="on the node, check crictl ps -a, crictl logs for these components, and journalctl -u kubelet",
        )


def remaining_problems(target: str, seconds: float) -> list[str]:
    """Wait until there are no problems; return those that remain at the timeout."""
    return clock.watch(lambda: wrong(target), operator.not_, seconds)


def wrong(target: str) -> list[str]:
    """Why this control plane does not run the target version; empty if it does.

    Containers and components are queried directly. A kubelet of a new minor version deletes the mirror pods, and may
    take a minute and a half to recreate them while everything is running.
    """
    pods = static_pods.active()
    found = [_wrong_manifest(name, pods.get(name), target) for name in static_pod.KUBERNETES]
    try:
        found += [_wrong_container(name, pod) or _unhealthy(name) for name, pod in pods.items()]
        with admin() as api:
            served = credentials.version(api) if api.ready() else ""
            found += [_wrong_server(api.url, served, target)]
    except KubeopsError as error:
        found += [str(error)]
    return [text for text in (*found, _wrong_etcd()) if text]


def _kubelet(runner: Runner) -> str:
    """Version of the kubelet that is installed."""
    return runner.run(["kubelet", "--version"], timeout=30).stdout.strip().rpartition(" ")[2]


def _kubelet_config_differs(runner: Runner, patches: str) -> bool:
    """Whether kubeadm would change what the kubelet reads."""
    return drift.plan(generate.worker(runner, patches), reconfigure.observe_worker()).changed


def _control_plane_pods(api: ApiClient) -> dict[str, dict[str, Mapping[str, Any]]]:
    """Mirror pods of the control plane: node to component to summary."""
    found: dict[str, dict[str, Mapping[str, Any]]] = {}
    for item in api.items(cluster_probe.STATIC_PODS):
        pod = {**cluster_probe.component_summary(item), "previous": upgrade_trial.previous_of_pod(item)}
        found.setdefault(pod["node"], {})[pod["component"]] = pod
    return found


def _oldest(pods: Mapping[str, Mapping[str, Any]]) -> str:
    found = [pods[name] for name in static_pod.KUBERNETES if name in pods]
    versions = [pod["previous"] or static_pod.StaticPod(pod["image"]).version for pod in found]
    return min(versions, key=KubeVersion.parse, default="")


def _addon(api: ApiClient, resource: str, name: str) -> str:
    found = api.get(object_path(resource, name, "kube-system", "apps/v1"))
    return static_pod.StaticPod(found["spec"]["template"]["spec"]["containers"][0]["image"]).version if found else ""


def kube_proxy_is(version: str) -> bool:
    """Whether kube-proxy has been upgraded to this version; False if no API server responds."""
    try:
        with admin() as api:
            return _addon(api, "daemonsets", "kube-proxy") == version
    except KubeopsError:
        return False


def _wrong_container(name: str, pod: static_pod.StaticPod) -> str:
    """Compares ids, because the runtime may keep other names for an image."""
    runtime, found = cri.local(), containers.newest().get(name, cri.Container())
    same = (found.running or found.exited) and runtime.image_id(found.image) == runtime.image_id(pod.image) != ""
    if same and found.exited:  # a rollback removes its log
        return f"{name} has exited: {failure.of_log(runtime.log(found.id), exited=True).reason or 'its log is empty'}"
    return "" if same else f"no {name} container runs the manifest's image {pod.image}"


def _unhealthy(name: str) -> str:
    """The API server is checked separately, together with its version."""
    healthy = name == local_health.API_SERVER or local_health.healthy(name)
    return "" if healthy else f"{name} is not ready"


def _wrong_server(url: str, served: str, target: str) -> str:
    if not served:
        return f"the API server at {url} is not ready"
    return "" if served == target else f"the API server reports version {served}"


def _wrong_manifest(name: str, pod: static_pod.StaticPod | None, target: str) -> str:
    if pod is None:
        return f"{name}.yaml is missing"
    return f"{name}.yaml has version {pod.version}" if pod.version != target else ""


def _wrong_etcd() -> str:
    etcd = own_etcd.local_etcd()
    if etcd is None:
        return ""
    try:
        errors = etcd.status().get("errors", ())
    except KubeopsError as error:
        return f"etcd of this node: {error}"
    return f"etcd of this node: {json.dumps(errors)}" if errors else ""
