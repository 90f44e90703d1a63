# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The supported upgrade path to the target version: one hop for each minor, and its steps (pure).

Order: https://kubernetes.io/releases/version-skew-policy/#supported-component-upgrade-order and
https://kubernetes.io/docs/tasks/administer-cluster/kubeadm/kubeadm-upgrade/
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence, Set
from dataclasses import dataclass, field, replace
from typing import TypedDict

from .._core.finding import ERROR, Finding
from . import etcd, kubeadm
from .model import (
    APISERVER,
    CONTROLLER_MANAGER,
    COREDNS,
    ETCD,
    KUBE_PROXY,
    KUBEADM,
    KUBEADM_CONFIG,
    KUBECTL,
    KUBELET,
    SCHEDULER,
    Node,
    Observation,
)
from .releases import KNOWN, Catalogue
from .skew import behind_allowed, minors_behind
from .verdict import Obstacle
from .version import KubeVersion, Minor, numbers

MINOR = "minor"
PATCH = "patch"
CATCH_UP = "catch_up"

# Stages of a hop, in their order.
ETCD_PATCH = "etcd_patch"
CONTROL_PLANE = "control_plane"
ADDONS = "addons"
KUBELETS = "kubelets"

# When workers are drained: at every hop, or as late as the skew policy lets them wait.
EVERY_HOP = "every_hop"
LAST_HOP = "last_hop"

IN_TRIAL = (APISERVER, CONTROLLER_MANAGER, SCHEDULER)

# Step, Hop and UpgradePath in a result. A class cannot declare the key "from".
StepData = TypedDict("StepData", {"stage": str, "node": str, "component": str, "from": str, "to": str, "why": str})
HopData = TypedDict(
    "HopData",
    {
        "etcd_patch": str,
        "kind": str,
        "from": str,
        "to": str,
        "control_planes": list[str],
        "kubelets": list[str],
        "steps": list[StepData],
    },
    total=False,
)


class PathData(TypedDict, total=False):
    """For a patch or a migration, target and the versions of its one hop are empty."""

    target: str
    hops: list[HopData]


@dataclass(frozen=True)
class ComponentUpgrade:
    """One component of one node from one version to another, and why now.

    node is empty for addons, which the whole cluster has once. origin is None where
    nothing of the kind runs, or its version is not known.
    """

    stage: str
    node: str
    component: str
    origin: KubeVersion | None
    to: KubeVersion
    why: str

    def as_dict(self) -> StepData:
        """Plain data; origin is called from."""
        return {
            "stage": self.stage,
            "node": self.node,
            "component": self.component,
            "from": str(self.origin) if self.origin else "",
            "to": str(self.to),
            "why": self.why,
        }


@dataclass(frozen=True)
class Hop:
    """An upgrade of the whole cluster to one version.

    Attributes:
        kind: minor, patch, or catch_up: the control plane has that version, and something lags behind.
        origin: oldest API server before it.
        to: what every node has after it (with LAST_HOP, kubelets of workers may stay behind).
        steps: in order. Steps of one stage and node belong together.
        trial: only the components IN_TRIAL get the version, and they can be rolled back.
    """

    kind: str
    origin: KubeVersion
    to: KubeVersion
    steps: tuple[ComponentUpgrade, ...] = ()
    trial: bool = False

    def nodes(self, stage: str) -> tuple[str, ...]:
        """Nodes with something to do in a stage, in order; the first control plane runs kubeadm upgrade apply."""
        return tuple(dict.fromkeys(step.node for step in self.steps if step.stage == stage and step.node))

    def as_dict(self) -> HopData:
        """Plain data, with the nodes of each stage, and etcd_patch: the image tag of that stage, if there is one."""
        patches = [etcd.image_tag(numbers(str(step.to))) for step in self.steps if step.stage == ETCD_PATCH]
        patch: HopData = {"etcd_patch": patches[0]} if patches else {}
        return {
            **patch,
            "kind": self.kind,
            "from": str(self.origin),
            "to": str(self.to),
            "control_planes": list(self.nodes(CONTROL_PLANE)),
            "kubelets": list(self.nodes(KUBELETS)),
            "steps": [step.as_dict() for step in self.steps],
        }


@dataclass(frozen=True)
class UpgradePath:
    """Hops in order; none where everything runs the target already."""

    target: KubeVersion
    hops: tuple[Hop, ...] = ()

    def as_dict(self) -> PathData:
        """Plain data."""
        return {"target": str(self.target), "hops": [hop.as_dict() for hop in self.hops]}


@dataclass(frozen=True)
class Bundled:
    """What kubeadm of a version runs beside Kubernetes; None where not known."""

    etcd: KubeVersion | None = None
    coredns: KubeVersion | None = None


@dataclass(frozen=True)
class UpgradeRequest:
    """The requested upgrade.

    Attributes:
        target: target version.
        available: versions that can be installed, for intermediate hops; the catalogue's latest otherwise.
        workers: EVERY_HOP or LAST_HOP.
        bundled: exact versions beside Kubernetes by version of it, where known better than the catalogue.
        catalogue: release data.
        etcd: kubeadm upgrades a stacked etcd too.
        etcd_patches: the releases that can be installed before a minor upgrade of etcd.
        trial: plan a trial of the target instead of the whole upgrade.
    """

    target: KubeVersion
    available: tuple[KubeVersion, ...] = ()
    workers: str = EVERY_HOP
    bundled: Mapping[KubeVersion, Bundled] = field(default_factory=dict)
    catalogue: Catalogue = KNOWN
    etcd: bool = True
    etcd_patches: tuple[tuple[int, ...], ...] = ()
    trial: bool = False


def build(observed: Observation, wishes: UpgradeRequest) -> UpgradePath:
    """The upgrade path from the running versions; it has no hops if why_not() has findings."""
    if why_not(observed, wishes):
        return UpgradePath(wishes.target)
    if wishes.trial:
        trial = _trial(observed, wishes.target)
        return UpgradePath(wishes.target, (trial,) if trial.steps else ())
    hops: list[Hop] = []
    for version in _stops(observed, wishes):
        hop = _hop(observed, version, wishes)
        if hop.steps:
            hops.append(hop)
            observed = after(observed, hop)
    return UpgradePath(wishes.target, tuple(hops))


def intended(observed: Observation, wishes: UpgradeRequest) -> UpgradePath:
    """The upgrade path once the missing releases can be installed."""
    servers = observed.versions(APISERVER)
    if not (servers and wishes.available):
        return build(observed, wishes)
    minors = _between(servers[-1].line, wishes.target.line)
    stops = (_stop(minor, wishes) or _stop(minor, replace(wishes, available=())) for minor in minors)
    begun = _end_of_begun(servers[-1], wishes) or servers[-1]
    return build(observed, replace(wishes, available=(begun, *filter(None, stops), wishes.target)))


def why_not(observed: Observation, wishes: UpgradeRequest) -> list[Finding]:
    """Why there is no supported path to the target: a downgrade, or an unavailable intermediate minor."""
    servers = observed.versions(APISERVER)
    if not servers:
        return [
            _refusal("road.no_api_server", "no API server version is known", "restore at least one control plane node")
        ]
    return list(_other_trial(observed, wishes.target)) or [
        *(_no_trial(observed, wishes.target) if wishes.trial else ()),
        *_downgrade(observed, wishes.target),
        *_unavailable(observed, wishes),
        *_begun_unavailable(observed, wishes),
        *_skipped(servers, wishes),
    ]


def after(observed: Observation, hop: Hop) -> Observation:
    """The cluster after the hop."""
    nodes = {node.name: node for node in observed.nodes}
    coredns, configured = observed.coredns, observed.configured and max(observed.configured, hop.to)
    for step in hop.steps:
        if step.node:
            nodes[step.node] = nodes[step.node].at(step.component, step.to)
        elif step.component == COREDNS:
            coredns = step.to
        elif step.component == KUBE_PROXY:
            nodes = {name: _with_proxy(node, step.to) for name, node in nodes.items()}
    return replace(observed, nodes=tuple(nodes.values()), coredns=coredns, configured=configured)


def _with_proxy(node: Node, version: KubeVersion) -> Node:
    return node.at(KUBE_PROXY, version) if KUBE_PROXY in node.components else node


def _refusal(rule: str, message: str, fix: str, hosts: tuple[str, ...] = ()) -> Finding:
    return Finding(rule, ERROR, message, fix, hosts, variable="kubeops_version")


def _missing(rule: str, message: str, fix: str, minor: Minor) -> Finding:
    return Obstacle(rule, ERROR, message, fix, variable="kubeops_version", since=minor)


def _other_trial(observed: Observation, target: KubeVersion) -> Iterator[Finding]:
    for node in observed.control_planes:
        for tried in set(node.trial.values()) - {target}:
            message = f"a trial of {tried} is in progress, but the target version is {target}"
            fix = f"commit it with kubeops_version: {tried}, or roll it back with -e upgrade_cluster_mode=rollback"
            yield _refusal("road.trial", message, fix, (node.name,))


def _no_trial(observed: Observation, target: KubeVersion) -> Iterator[Finding]:
    """A rollback returns to one version, at most one minor version back."""
    running = sorted({version for part in IN_TRIAL for version in observed.versions(part)})
    if len(running) > 1:
        message = f"a trial cannot start during an upgrade: the control plane runs {', '.join(map(str, running))}"
        yield _refusal("road.trial", message, "finish the upgrade first, without upgrade_cluster_mode")
    elif not kubeadm.of(str(target)).can_skip_addons:
        message = f"{target} is too old for a trial: its kubeadm cannot hold back kube-proxy while a trial is committed"
        yield _refusal("road.trial", message, "upgrade without upgrade_cluster_mode, after rehearse_upgrade")
    elif target.line > running[0].line.plus(1):
        message = (
            f"a trial covers one minor version, but the control plane runs {running[0]} and the target is {target}"
        )
        yield _refusal("road.trial", message, f"set kubeops_version to a {running[0].line.plus(1)} release")
    for node in observed.control_planes:
        if any("emulated-version" in node.flags.get(part, ()) and part not in node.trial for part in IN_TRIAL):
            message = "a trial sets --emulated-version, but the control plane already has this flag"
            yield _refusal("road.trial", message, "remove the flag, and run create_cluster first", (node.name,))


def _trial(observed: Observation, version: KubeVersion) -> Hop:
    origin = observed.versions(APISERVER)[0]
    minor = origin.line < version.line
    why = f"a trial that emulates {origin.line}" if minor else "a trial"
    steps = (
        step
        for node in order(observed.control_planes, version)
        for component in IN_TRIAL
        if component not in node.trial
        for step in _upgraded(CONTROL_PLANE, node, component, version, why)
    )
    return Hop(MINOR if minor else PATCH, origin, version, tuple(steps), trial=True)


def _downgrade(observed: Observation, target: KubeVersion) -> Iterator[Finding]:
    for component in (APISERVER, KUBELET):
        newer = [(node.name, version) for node, version in observed.running(component) if version > target]
        if newer:
            newest = max(version for _name, version in newer)
            message = f"{component} {newest} is newer than the target version {target}: a downgrade is not supported"
            fix = f"set kubeops_version: {newest} or newer; to go back to an older version, restore a backup"
            yield _refusal("road.downgrade", message, fix, tuple(name for name, _version in newer))


def _unavailable(observed: Observation, wishes: UpgradeRequest) -> Iterator[Finding]:
    """The target need not be available if the whole cluster already runs it."""
    running = {version for part in (APISERVER, KUBELET) for version in observed.versions(part)}
    if wishes.available and wishes.target not in wishes.available and running != {wishes.target}:
        listed = ", ".join(map(str, sorted(wishes.available)))
        message = f"{wishes.target} cannot be installed: the available versions are {listed}"
        fix = "use one of these, or add the target version to the bundle or the mirror"
        yield _missing("road.unavailable", message, fix, wishes.target.line)


def _begun_unavailable(observed: Observation, wishes: UpgradeRequest) -> Iterator[Finding]:
    newest = observed.versions(APISERVER)[-1]
    if _is_begun(observed, wishes) and _end_of_begun(newest, wishes) is None:
        message = (
            f"an unfinished upgrade to {newest} must be completed first, but neither {newest} nor a newer "
            f"{newest.line} patch release can be installed"
        )
        fix = f"make {newest} or a newer {newest.line} available (bundle, or plan_upgrade_available)"
        yield _refusal("road.begun_hop", message, fix)


def _skipped(servers: list[KubeVersion], wishes: UpgradeRequest) -> Iterator[Finding]:
    for minor in _between(servers[-1].line, wishes.target.line):
        if _stop(minor, wishes) is None:
            message = (
                f"the upgrade from {servers[-1]} to {wishes.target} cannot skip {minor}, and no {minor} release is "
                "available"
            )
            fix = (
                f"add a {minor} release to the bundle or the repository"
                if wishes.available
                else f"list a {minor} release in plan_upgrade_available or in plan_upgrade_release_data"
            )
            yield _missing("road.minor_skipped", message, fix, minor)


def _between(origin: Minor, target: Minor) -> list[Minor]:
    """Minors on the way, both ends left out."""
    return [origin.plus(step) for step in range(1, target.minor - origin.minor)]


def _stop(minor: Minor, wishes: UpgradeRequest) -> KubeVersion | None:
    """The newest release of a minor that can be installed."""
    if wishes.available:
        return max((version for version in wishes.available if version.line == minor), default=None)
    known = wishes.catalogue.release(minor)
    return KubeVersion.parse(known.latest) if known and known.latest else None


def _stops(observed: Observation, wishes: UpgradeRequest) -> list[KubeVersion]:
    """Versions of the hops: the target of an unfinished hop, the minors in between, and the target."""
    servers = observed.versions(APISERVER)
    newest, target = servers[-1], wishes.target
    stops = [stop for stop in (_stop(minor, wishes) for minor in _between(newest.line, target.line)) if stop]
    begun = _end_of_begun(newest, wishes) if _is_begun(observed, wishes) else None
    return [*([begun] if begun else []), *stops, target]


def _is_begun(observed: Observation, wishes: UpgradeRequest) -> bool:
    newest = observed.versions(APISERVER)[-1]
    return newest.line < wishes.target.line and _lags(observed, newest, wishes)


def _end_of_begun(newest: KubeVersion, wishes: UpgradeRequest) -> KubeVersion | None:
    """Where it was going, or the newest patch of that minor where that version can't be installed any more."""
    if not wishes.available or newest in wishes.available:
        return newest
    later = (version for version in wishes.available if version.line == newest.line and version > newest)
    return max(later, default=None)


def _lags(observed: Observation, newest: KubeVersion, wishes: UpgradeRequest) -> bool:
    """Something is a minor behind the newest API server, so that a hop was started and not finished."""
    parts = (APISERVER, CONTROLLER_MANAGER, SCHEDULER, *((KUBELET,) if wishes.workers == EVERY_HOP else ()))
    if any(version.line < newest.line for part in parts for version in observed.versions(part)):
        return True
    if observed.configured is not None and observed.configured.line < newest.line:
        return True
    # With the next minor these kubelets would be further behind than they may.
    return any(minors_behind(version, newest) + 1 > behind_allowed(version) for version in observed.versions(KUBELET))


def _hop(observed: Observation, version: KubeVersion, wishes: UpgradeRequest) -> Hop:
    origin = observed.versions(APISERVER)[0]
    bundled = _touched(_with_etcd_minor(_bundled(version, wishes), observed, version, wishes), observed, wishes)
    patches = tuple(_etcd_patches(observed, version, bundled, wishes))
    control_plane = tuple(_control_plane(after(observed, Hop(PATCH, origin, origin, patches)), version, bundled))
    has_kubeadm = {step.node for step in control_plane}
    steps = (
        *patches,
        *control_plane,
        *(() if control_plane else _configuration(observed, version)),
        *_addons(observed, version, bundled),
        *(step for step in _kubelets(observed, version, wishes) if not _again(step, has_kubeadm)),
    )
    kind = MINOR if origin.line < version.line else PATCH if origin < version else CATCH_UP
    return Hop(kind, origin, version, steps)


def _again(step: ComponentUpgrade, has_kubeadm: Set[str]) -> bool:
    """kubeadm was already upgraded in the control plane stage."""
    return step.component == KUBEADM and step.node in has_kubeadm


def _bundled(version: KubeVersion, wishes: UpgradeRequest) -> Bundled:
    """The catalogue knows them for the newest patch only; others of its minor may bring older ones."""
    known = wishes.bundled.get(version)
    if known is not None:
        return known
    release = wishes.catalogue.release(version.line)
    if release is None or release.latest != str(version):
        return Bundled()
    texts = (release.bundled_etcd, release.coredns)
    return Bundled(*(KubeVersion.parse(text) if text else None for text in texts))


def default_etcd(version: KubeVersion, wishes: UpgradeRequest) -> KubeVersion | None:
    """The etcd of this version's kubeadm. Its patch number may be that of the newest kubeadm of the minor version."""
    release = wishes.catalogue.release(version.line)
    known = KubeVersion.parse(release.bundled_etcd) if release and release.bundled_etcd else None
    return _bundled(version, wishes).etcd or known


def _with_etcd_minor(bundled: Bundled, observed: Observation, version: KubeVersion, wishes: UpgradeRequest) -> Bundled:
    """A minor upgrade of etcd is planned even if the exact patch release is not known."""
    default = default_etcd(version, wishes)
    behind = default is not None and any(running.line < default.line for running in observed.versions(ETCD))
    return replace(bundled, etcd=default) if behind else bundled


def _etcd_patches(
    observed: Observation, version: KubeVersion, bundled: Bundled, wishes: UpgradeRequest
) -> Iterator[ComponentUpgrade]:
    """Every member needs the patch before the first one gets the next minor version."""
    for node in order(observed.control_planes, version):
        running = node.components.get(ETCD)
        needed = etcd.needed_before(numbers(str(running)), numbers(str(bundled.etcd))) if running else ()
        if needed in wishes.etcd_patches:
            why = f"etcd requires it before an upgrade to {bundled.etcd}"
            yield ComponentUpgrade(ETCD_PATCH, node.name, ETCD, running, KubeVersion.parse(etcd.shown(needed)), why)


def _configuration(observed: Observation, version: KubeVersion) -> Iterator[ComponentUpgrade]:
    if observed.configured is not None and observed.configured < version:
        why = "it is older than the control plane, as after the restore of an older snapshot"
        yield ComponentUpgrade(ADDONS, "", KUBEADM_CONFIG, observed.configured, version, why)


def _touched(bundled: Bundled, observed: Observation, wishes: UpgradeRequest) -> Bundled:
    """Without what the cluster's configuration, or the operator, keeps as it is."""
    etcd = bundled.etcd if wishes.etcd and not observed.etcd_pinned else None
    return Bundled(etcd, None if observed.coredns_pinned else bundled.coredns)


def order(control_planes: Sequence[Node], version: KubeVersion) -> list[Node]:
    """Those that are done already, then the others; the leader of etcd last, so that it moves once."""
    return sorted(control_planes, key=lambda node: (node.components.get(APISERVER) != version, node.etcd_leader))


def _control_plane(observed: Observation, version: KubeVersion, bundled: Bundled) -> Iterator[ComponentUpgrade]:
    for node in order(observed.control_planes, version):
        parts = list(_static_pods(node, version, bundled))
        if parts:
            yield from _upgraded(CONTROL_PLANE, node, KUBEADM, version, "kubeadm can only upgrade to its own version")
            yield from parts


def _static_pods(node: Node, version: KubeVersion, bundled: Bundled) -> Iterator[ComponentUpgrade]:
    if bundled.etcd is not None:
        yield from _upgraded(CONTROL_PLANE, node, ETCD, bundled.etcd, f"bundled with kubeadm {version}")
    yield from _upgraded(CONTROL_PLANE, node, APISERVER, version, "before its clients")
    for component in (CONTROLLER_MANAGER, SCHEDULER):
        yield from _upgraded(CONTROL_PLANE, node, component, version, "after the API server that it connects to")


def _addons(observed: Observation, version: KubeVersion, bundled: Bundled) -> Iterator[ComponentUpgrade]:
    proxies = observed.versions(KUBE_PROXY)
    if proxies and proxies[0] < version:
        yield ComponentUpgrade(ADDONS, "", KUBE_PROXY, proxies[0], version, "after the last API server, on every node")
    if bundled.coredns is not None and observed.coredns is not None and observed.coredns < bundled.coredns:
        yield ComponentUpgrade(
            ADDONS, "", COREDNS, observed.coredns, bundled.coredns, f"bundled with kubeadm {version}"
        )


def _kubelets(observed: Observation, version: KubeVersion, wishes: UpgradeRequest) -> Iterator[ComponentUpgrade]:
    """After the last API server: a kubelet may not be newer than any that it can connect to."""
    last = version == wishes.target
    for node in (*order(observed.control_planes, version), *observed.workers):
        kubelet = node.components.get(KUBELET)
        waits = wishes.workers == LAST_HOP and not last and not _must_follow(kubelet, version)
        why = "after every API server; the node is drained first"
        due = list(_upgraded(KUBELETS, node, KUBELET, version, why)) if node.control_plane or not waits else []
        # A node is not drained just for kubectl, which may be unmanaged: it is upgraded with the kubelet or not at all.
        if due:
            yield from _upgraded(KUBELETS, node, KUBEADM, version, "kubeadm upgrades the kubelet configuration")
            yield from due
            yield from _upgraded(KUBELETS, node, KUBECTL, version, "with the kubelet")


def _must_follow(kubelet: KubeVersion | None, version: KubeVersion) -> bool:
    """The next hop would leave this kubelet too far behind."""
    return kubelet is not None and minors_behind(kubelet, version) + 1 > behind_allowed(kubelet)


def _upgraded(stage: str, node: Node, component: str, version: KubeVersion, why: str) -> Iterator[ComponentUpgrade]:
    """A step where the node has an older one."""
    present = node.components.get(component)
    if present is not None and present < version:
        yield ComponentUpgrade(stage, node.name, component, present, version, why)
