# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares the live state of nodes with what it should be, and with healthy peers (pure)."""

from __future__ import annotations

from collections.abc import Callable, Iterator

from .....module_utils._core.finding import some
from ..model import CERTAIN, CLUSTER, POSSIBLE, UNPROVEN, Cause, Evidence
from ..remedy import FIREWALL, Fix
from . import addresses, devices, names, neighbors, netfilter, processes, routes, steps, storage, sysctls, workloads
from .scene import TRAFFIC, Scene, tunnel

RULES = (
    storage.causes, names.hostname, processes.halted, processes.limits, workloads.causes, addresses.shared,
    addresses.misplaced, addresses.overlapping, addresses.missing, addresses.prefix, devices.down, addresses.gateway,
    devices.detached, devices.queues, devices.mtu, sysctls.required, neighbors.flannel, routes.on_link, routes.to_pods,
    routes.diverting, routes.default, neighbors.pinned, netfilter.flushed, netfilter.masquerade, names.hosts_file,
    names.resolver, netfilter.foreign, sysctls.unusual,
)  # fmt: skip
# These blame what someone else has set up. Their findings count only if they explain every failed path.
SUSPECTING = (
    addresses.overlapping, addresses.prefix, devices.queues, routes.on_link, routes.diverting, routes.default,
    neighbors.pinned,
)  # fmt: skip
HINTS = (UNPROVEN, "live.difference")


def causes(seen: Evidence) -> Iterator[Cause]:
    """Nodes differ for many reasons, so a mere difference counts only while nothing is known to be wrong."""
    scene = Scene(seen)
    by_rule = {rule: list(_guarded(rule, scene)) for rule in RULES}
    broken = {host for rule in RULES if rule not in SUSPECTING for host in _blamed(by_rule[rule])}
    for rule in SUSPECTING:
        explains = scene.explained_by({*broken, *_blamed(by_rule[rule])})
        by_rule[rule] = [
            cause if _is_proven(scene, cause, explains) else steps.unproven(cause) for cause in by_rule[rule]
        ]
    found = [cause for own in by_rule.values() for cause in own]
    known = bool(_blamed(found))
    yield from (cause for cause in found if not (known and cause.kind in HINTS))
    yield from _unread(scene)


def _blamed(found: list[Cause]) -> set[str]:
    return {host for cause in found if cause.kind not in HINTS and cause.certainty != POSSIBLE for host in cause.hosts}


def _is_proven(scene: Scene, cause: Cause, explains: bool) -> bool:
    """What is merely likely must also be missing on a node that works."""
    fails = any(not ends.isdisjoint(cause.hosts) for ends in scene.failures)
    return cause.certainty == POSSIBLE or (explains and fails and (cause.certainty == CERTAIN or scene.has_healthy))


def _unread(scene: Scene) -> Iterator[Cause]:
    """A large cluster always has tables that are too long to compare. They matter only while traffic fails."""
    hosts: dict[str, list[str]] = {}
    for node, network in scene.networks if scene.fails_anywhere(*TRAFFIC) else ():
        texts = {
            **{f"IPv{version} routes": text for version, text in network["routes"].items()},
            **{f"IPv{version} policy rules": text for version, text in network["rules"].items()},
            "neighbor entries": network["neighbors"],
            "FDB entries": network["fdb"] if tunnel(node) else "",
        }
        for name in (*(name for name, text in texts.items() if text is None), *network.get("large_tables", ())):
            hosts.setdefault(name, []).append(node.host)
    if hosts:
        lines = tuple(f"{some(own)}: {name}" for name, own in hosts.items())
        fix = Fix("compare them yourself on a failing node and on a healthy one", FIREWALL)
        what = "some of the nodes' network tables were too large or unreadable, and were not compared"
        yield Cause("unhealthy.not_inspected", (CLUSTER,), what, lines, fix, POSSIBLE)


def _guarded(rule: Callable[[Scene], Iterator[Cause]], scene: Scene) -> Iterator[Cause]:
    """Tools print much that no rule expects. That must not cost the other findings."""
    try:
        yield from rule(scene)
    except (ValueError, LookupError) as error:
        line = f"{rule.__module__.rpartition('.')[2]}.{rule.__name__}: {error!r}"
        fix = Fix("compare the nodes yourself, and report this error", FIREWALL)
        what = "a part of the nodes' live state could not be compared"
        yield Cause("unhealthy.not_inspected", (CLUSTER,), what, (line,), fix, POSSIBLE)
