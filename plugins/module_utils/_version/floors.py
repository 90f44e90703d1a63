# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A release's requirements: support period, etcd, container runtime, cgroups, flags and feature gates (pure)."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from datetime import date

from .._core.finding import ERROR, WARNING, Finding
from . import etcd
from .model import APISERVER, ETCD, KUBELET, Observation
from .releases import (
    CGROUP_V1_REFUSED_SINCE,
    CONTAINERD_2_REQUIRED_SINCE,
    CONTAINERD_2_WANTED_SINCE,
    KNOWN,
    Catalogue,
    oldest_external_etcd,
)
from .removals import FLAGS_SOURCE, GATES_SOURCE, Removals
from .verdict import Obstacle, Verdict, unread, verdict
from .version import KubeVersion, Minor, numbers

DATES = "https://kubernetes.io/releases/patch-releases/"
ETCD_UPGRADE = "https://etcd.io/docs/latest/upgrades/"
CGROUP_KEP = "https://kep.k8s.io/5573"
RUNTIME_KEP = "https://kep.k8s.io/4033"

# Minor of Kubernetes -> version of the etcd that its kubeadm runs.
EtcdVersions = Mapping[Minor, etcd.Version]
ETCD_FIRST = (
    "upgrade_cluster installs it if the image etcd:{tag} is available; with a bundle, run build_bundle again to add it"
)
# The first version of each runtime that reports its cgroup driver to the kubelet (RUNTIME_KEP).
ANSWERS_RUNTIME_CONFIG = {"containerd": (2, 0), "crio": (1, 28)}
# From this guide; Docker Engine and runc from docs/cgroup-v2.md of runc, and Docker's release notes.
CGROUP_V2_GUIDE = "https://kubernetes.io/docs/concepts/architecture/cgroups/"
CGROUP_V2_KERNEL = (5, 8)
CGROUP_V2_PROGRAMS = {"containerd": (1, 4), "crio": (1, 20), "docker": (20, 10), "runc": (1, 0)}
FLAGS, GATES = "removed.flags", "removed.feature_gates"


@dataclass(frozen=True)
class Removed(Obstacle):
    """A setting with which a component does not start. name: of the flag, feature gate or plugin."""

    component: str = ""
    name: str = ""


def verdicts(
    observed: Observation,
    target: KubeVersion,
    today: date,
    catalogue: Catalogue = KNOWN,
    end_of_life: str = WARNING,
    etcd_stays: bool = False,
    etcd_versions: EtcdVersions | None = None,
    etcd_patches: Collection[etcd.Version] = (),
) -> list[Verdict]:
    """One verdict for each rule, about the target version on the running cluster.

    end_of_life is the level (warning or error) of a version without support. etcd_stays: a stacked
    etcd is not upgraded. etcd_versions: what is known better than the catalogue. etcd_patches: intermediate
    releases that the upgrade can install.
    """
    line, stays = target.line, etcd_stays or observed.etcd_pinned
    hops = {} if stays else _etcd_versions_on_path(observed, line, catalogue, etcd_versions or {})
    no_runtime = [node.name for node in observed.nodes if not numbers(node.runtime_version)]
    no_cgroup = [node.name for node in observed.nodes if not node.cgroup]
    return [
        verdict("support", "the version is supported", DATES, _support(target, today, catalogue, end_of_life)),
        verdict(
            "floor.etcd",
            "etcd can be upgraded, and is new enough",
            ETCD_UPGRADE,
            _etcd(observed, target, catalogue, hops, etcd_patches),
            _etcd_unknown(observed, hops),
        ),
        verdict(
            "floor.container_runtime",
            "the runtime supports the CRI RuntimeConfig call",
            RUNTIME_KEP,
            _runtime(observed, line),
            unread("the runtime's version", no_runtime) if line >= CONTAINERD_2_WANTED_SINCE else "",
        ),
        verdict(
            "floor.cgroup",
            "nodes use cgroup v2, or explicitly allow v1",
            CGROUP_KEP,
            _cgroup(observed, line),
            unread("the cgroup version", no_cgroup) if line >= CGROUP_V1_REFUSED_SINCE else "",
        ),
        *_removals(observed, line, catalogue.removals, stays),
    ]


def _support(target: KubeVersion, today: date, catalogue: Catalogue, level: str) -> Iterator[Finding]:
    known = catalogue.release(target.line)
    if known is None and target.line > catalogue.newest:
        newest = f"{catalogue.newest}, the newest release known as of {catalogue.as_of}"
        message = f"{target.line} is newer than {newest}; the rules of {catalogue.newest} are assumed to apply"
        yield _about("support", WARNING, message, "provide newer release data (plan_upgrade_release_data)")
    elif known is None or today > known.end_of_life:
        ended = f" since {known.end_of_life}" if known else ""
        listed = ", ".join(map(str, catalogue.supported(today))) or f"a version newer than {catalogue.newest}"
        yield _about("support", level, f"{target.line} is end of life{ended}", f"upgrade to {listed}")
    elif today > known.maintenance:
        message = f"{target.line} is in maintenance mode (security fixes only) until {known.end_of_life}"
        yield _about("support", WARNING, message, "plan the upgrade to the next minor version")


def _about(rule: str, level: str, message: str, fix: str) -> Finding:
    return Finding(rule, level, message, fix, variable="kubeops_version")


def _etcd(
    observed: Observation,
    target: KubeVersion,
    catalogue: Catalogue,
    hops: EtcdVersions,
    patches: Collection[etcd.Version],
) -> Iterator[Finding]:
    """kubeadm's minimum for an external etcd, and etcd's own requirements for each upgrade step."""
    least = oldest_external_etcd(target, catalogue)
    for place, version in observed.external_etcd.items():
        running = numbers(str(version))
        since = next((release.minor for release in catalogue.releases if running < release.etcd), target.line)
        yield from _member(place, running, {min(since, target.line): too_old(running, least)})
    for node, version in observed.running(ETCD):
        running = numbers(str(version))
        yield from _member(node.name, running, dict(_stops_by_minor(running, hops, patches)))


def _etcd_unknown(observed: Observation, hops: EtcdVersions) -> str:
    if not (observed.external_etcd or observed.versions(ETCD)):
        return "no etcd version could be read"
    missing = [minor for minor, version in hops.items() if not version and observed.versions(ETCD)]
    return f"the release data does not say which etcd kubeadm {missing[0]} installs" if missing else ""


def _etcd_versions_on_path(
    observed: Observation, line: Minor, catalogue: Catalogue, versions: EtcdVersions
) -> EtcdVersions:
    """The etcd version that each upgrade step installs; () where it is not known."""
    known = {**{release.minor: numbers(release.bundled_etcd) for release in catalogue.releases}, **versions}
    runs = max((version.line for version in observed.versions(APISERVER)), default=line)
    first = min(line, runs.plus(1))
    return {minor: known.get(minor, ()) for minor in map(first.plus, range(line.minor - first.minor + 1))}


def _stops_by_minor(
    running: etcd.Version, hops: EtcdVersions, patches: Collection[etcd.Version]
) -> Iterator[tuple[Minor, tuple[str, str]]]:
    """Each step is judged as if the earlier ones had succeeded."""
    for minor, new in hops.items():
        yield minor, stops(running, [new], patches)
        running = max(running, new)


def _member(place: str, running: etcd.Version, reasons: Mapping[Minor, tuple[str, str]]) -> Iterator[Finding]:
    if etcd.is_corrupting(running):
        safe = etcd.shown(etcd.OLDEST_BEFORE[3, 6])
        message = f"etcd {etcd.shown(running)} can corrupt its data (a known bug in 3.5.0 to 3.5.2)"
        fix = f"compare the hashes of the etcd members, then upgrade etcd to {safe} first"
        yield Finding("floor.etcd", ERROR, message, fix, (place,))
        return  # that release solves the other problems of etcd 3.5 too
    for since, (message, fix) in reasons.items():
        if message:
            yield Obstacle("floor.etcd", ERROR, message, fix, (place,), since=since)


def too_old(running: etcd.Version, least: etcd.Version) -> tuple[str, str]:
    """Why kubeadm refuses an external etcd, and the fix; empty where it does not."""
    if running >= least:
        return "", ""
    message = f"etcd {etcd.shown(running)} is older than {etcd.shown(least)}, the minimum that kubeadm requires"
    return message, f"upgrade etcd to {etcd.shown(least)} or newer first"


def stops(running: etcd.Version, hops: Iterable[etcd.Version], patches: Collection[etcd.Version]) -> tuple[str, str]:
    """Why etcd cannot be upgraded through these versions, and the fix. patches: those that can be installed first."""
    for new in (version for version in hops if version > running):
        seen = f"etcd {etcd.shown(running)}"
        if etcd.skips_minor(running, new):
            message = f"{seen} is more than one minor version behind {etcd.shown(new)}"
            return message, f"upgrade etcd one minor version at a time, through {running[0]}.{running[1] + 1}"
        needed = etcd.needed_before(running, new)
        if needed and needed not in patches:
            message = (
                f"{seen} cannot be upgraded directly to {etcd.shown(new)}, which this upgrade installs; it must "
                f"run {etcd.shown(needed)} or newer first"
            )
            return message, ETCD_FIRST.format(tag=etcd.image_tag(needed))
        running = new
    return "", ""


def _runtime(observed: Observation, line: Minor) -> Iterator[Finding]:
    for node in observed.nodes:
        floor = ANSWERS_RUNTIME_CONFIG.get(node.runtime)
        if floor is None or (numbers(node.runtime_version) or floor) >= floor:
            continue
        required = line >= CONTAINERD_2_REQUIRED_SINCE
        if required or line >= CONTAINERD_2_WANTED_SINCE:
            effect = "rejects it" if required else f"warns about it, and {CONTAINERD_2_REQUIRED_SINCE} rejects it"
            message = (
                f"{node.runtime} {node.runtime_version} does not support the CRI RuntimeConfig call; kubelet {line} "
                f"{effect}"
            )
            level = ERROR if required else WARNING
            yield Obstacle(
                "floor.container_runtime",
                level,
                message,
                f"upgrade {node.runtime} to {etcd.shown(floor)} first (kubeops_container_runtime_version, "
                "docs/upgrades.md)",
                (node.name,),
                since=CONTAINERD_2_REQUIRED_SINCE if required else CONTAINERD_2_WANTED_SINCE,
            )


def _cgroup(observed: Observation, line: Minor) -> Iterator[Finding]:
    for node in observed.nodes:
        if node.cgroup == 1 and line >= CGROUP_V1_REFUSED_SINCE:
            level = WARNING if node.cgroup_v1_accepted else ERROR
            fix = "set kubeops_cgroup_version to 2 and run migrate_cluster"
            fix += "" if node.cgroup_v1_accepted else ", or set failCgroupV1: false in kubeops_kubelet_config"
            message = f"the node uses cgroup v1, on which kubelet {line} does not start unless failCgroupV1 is false"
            yield Obstacle("floor.cgroup", level, message, fix, (node.name,), since=CGROUP_V1_REFUSED_SINCE)


def _removals(observed: Observation, line: Minor, removals: Removals, etcd_stays: bool) -> Iterator[Verdict]:
    """A node that runs the target's minor version has shown that its settings are accepted."""
    origin = observed.oldest() or line
    nodes = [node.name for node in observed.nodes if not (node.flags or KUBELET in node.gates) and origin < line]
    unknown = removals.gap(origin, line) or unread("the settings", nodes)
    flags, gates = _flags(observed, line, removals, etcd_stays), _gates(observed, line, removals)
    for found in (
        verdict(FLAGS, "no component uses a flag that the target version has removed", FLAGS_SOURCE, flags, unknown),
        verdict(GATES, "no removed or locked feature gate is set", GATES_SOURCE, gates, unknown),
    ):
        if line > removals.known_up_to:
            fix = f"check the {line} changelog for the flags and feature gates that you set"
            advice = Obstacle(found.rule, WARNING, unknown, fix, since=removals.known_up_to.plus(1))
            yield replace(found, findings=(*found.findings, advice))
        else:
            yield found


def _flags(observed: Observation, line: Minor, removals: Removals, etcd_stays: bool) -> Iterator[Finding]:
    for node in observed.nodes:
        for component, flags in node.flags.items():
            for flag in flags if component != ETCD or not etcd_stays else ():
                if reason := removals.why_not_flag(component, flag, line):
                    yield removed(FLAGS, node.name, (component, flag), reason, removals.flags[component][flag])


def _gates(observed: Observation, line: Minor, removals: Removals) -> Iterator[Finding]:
    for node in observed.nodes:
        for component, gates in node.gates.items():
            for gate, value in gates.items():
                if reason := removals.why_not_gate(gate, value, line):
                    yield removed(GATES, node.name, (component, gate), reason, removals.gate_refused_since(gate, value))


def removed(rule: str, node: str, setting: tuple[str, str], reason: str, since: Minor) -> Removed:
    """setting: the component and the setting's name."""
    component, name = setting
    fix = f"remove it from the {component} settings and run create_cluster before the upgrade"
    if component == APISERVER:
        fix += " (kubeops_api_server_extra_args, kubeops_feature_gates)"
    message = f"{component}: {reason}, so the component would not start"
    return Removed(rule, ERROR, message, fix, (node,), since=since, component=component, name=name)
