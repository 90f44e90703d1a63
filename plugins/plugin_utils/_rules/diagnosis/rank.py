# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs all rules and orders their findings: causes come before their effects (pure)."""

from __future__ import annotations

import textwrap
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from typing import Any

from ....module_utils._core.finding import counted, some
from . import (
    certainty,
    differences,
    migrating,
    network_objects,
    rules_api,
    rules_devices,
    rules_disk,
    rules_dns,
    rules_etcd,
    rules_extensions,
    rules_firewall,
    rules_job,
    rules_join,
    rules_kubelet,
    rules_objects,
    rules_pod_test,
    rules_pods,
    rules_start,
    rules_unhealthy,
)
from .cilium import rules as cilium
from .effects import Index
from .live import rules as live
from .model import APPLICATION, CERTAINTY, CLUSTER, POSSIBLE, UNPROVEN, Cause, Evidence
from .remedy import Access, Fix, playbook

EVIDENCE_SHOWN = 4
WIDTH = 118
ALSO_REPAIRED = "   The same run of repair_cluster repairs this."
# Unrelated findings of the same certainty are shown in this order.
RULES: tuple[Callable[[Evidence], Iterator[Cause]], ...] = (
    migrating.half_changed,
    live.causes,
    rules_disk.full_disk,
    rules_join.clock,
    rules_api.expired_certificates,
    rules_kubelet.runtime,
    rules_start.cgroup_driver,
    rules_api.wrong_flag,
    rules_start.invalid_manifest,
    rules_start.missing_manifest,
    rules_start.missing_image,
    rules_etcd.other_cluster,
    rules_etcd.split_brain,
    rules_etcd.space,
    rules_etcd.lost_quorum,
    rules_api.unreachable_hosts,
    rules_start.failing_container,
    rules_objects.causes,
    rules_api.claimed_address,
    rules_api.load_balancer,
    rules_api.cut_watches,
    rules_start.network,
    rules_extensions.webhooks,
    rules_job.causes,
    rules_kubelet.deleted_node,
    rules_join.endpoint,
    rules_join.credentials,
    rules_join.leftovers,
    rules_kubelet.client_link,
    rules_kubelet.controller_manager,
    rules_kubelet.pending_requests,
    rules_kubelet.stopped,
    rules_kubelet.pressure,
    rules_pods.resolver,
    cilium.causes,
    rules_pods.agent,
    rules_kubelet.no_pod_network,
    rules_pods.sandbox,
    rules_pods.routes,
    rules_pods.firewall,
    rules_pods.mtu,
    rules_dns.unscheduled,
    rules_dns.loop,
    rules_dns.failing,
    rules_dns.missing,
    rules_dns.wrong_answers,
    rules_dns.isolated,
    rules_pods.service_proxy,
    rules_extensions.aggregated_apis,
    rules_pods.lacking,
    rules_pods.endpoints,
    rules_pods.unreachable,
    rules_start.no_cluster,
    rules_start.kubeadm_failed,
    rules_kubelet.not_ready,
    rules_devices.lost,
)


def symptoms(seen: Evidence) -> list[Cause]:
    """What the rules and the observations show before nodes are compared."""
    found = [cause for rule in RULES for cause in rule(seen)]
    return [
        *rules_firewall.blocked(seen, found),
        *found,
        *rules_pod_test.failures(seen),
        *rules_unhealthy.observations(seen),
    ]


def ranked(seen: Evidence) -> list[Cause]:
    """All findings, the most likely cause first. The list is empty only if every observation is healthy."""
    held = tuple(node.host for node in seen.reachable if node.held)
    if not held:
        return _ranked(seen, symptoms(seen))
    fix = Fix("start the cluster when the planned work is done", playbook("start_cluster"))
    stopped = Cause("node.held", held, "stop_cluster has stopped the host's services", (), fix)
    # A stopped cluster looks like one that needs a rescue.
    others = [cause for cause in symptoms(seen) if not {*cause.hosts} <= {*held}]
    return _ranked(seen, [stopped, *others]) if seen.api_available else [stopped]


def _ranked(seen: Evidence, observed: Sequence[Cause]) -> list[Cause]:
    explained = certainty.graded(seen, network_objects.explain(seen, differences.explain(seen, observed)))
    explained = [migrating.with_usable_fix(seen, cause) for cause in explained]
    found = [cause for cause in explained if not cause.rule.startswith("unhealthy.")]
    observations = [cause for cause in explained if cause.rule.startswith("unhealthy.")]
    hints = [cause for cause in found if cause.kind == UNPROVEN]
    found = [cause for cause in found if cause.kind != UNPROVEN]
    located = {
        host for cause in found if cause.certainty != POSSIBLE and not is_application(cause) for host in cause.hosts
    }
    guesses = [cause for cause in found if cause.certainty == POSSIBLE and located.isdisjoint(cause.hosts)]
    found = [cause for cause in found if cause.certainty != POSSIBLE] + guesses
    # Almost any fault makes probes fail, so they are worth reading only if no rule about the cluster has matched.
    unlocated = all(map(is_application, found)) and not any(cause.kind.startswith("test.") for cause in observations)
    found += [*observations, *(rules_unhealthy.failed_probes(seen) if unlocated else ()), *hints]
    found = _causes_first(
        sorted(_merged(found), key=lambda cause: (is_application(cause), CERTAINTY.index(cause.certainty)))
    )
    return [*found, *(rules_pod_test.not_tested(seen) if all(map(is_application, found)) else ())]


def is_application(cause: Cause) -> bool:
    """Whether the finding is about one application, which says nothing about the cluster."""
    if cause.kind in (APPLICATION, rules_devices.UNPROVEN):
        return True
    return cause.rule in ("pods.endpoints", "pods.lacking") and " kube-system/" not in cause.what


def summary(seen: Evidence, causes: Sequence[Cause]) -> list[str]:
    """What was tested, if the cluster itself has no finding."""
    if not all(is_application(cause) or cause.rule == rules_pod_test.NOT_TESTED for cause in causes):
        return []
    tested = [f"services, disks, clocks, logs and certificates of {counted(len(seen.reachable), 'host')}"]
    if surveyed := sum(bool(node.survey) for node in seen.reachable):
        tested.append(f"files and binaries of {counted(surveyed, 'node')}")
    if seen.control_planes:
        tested.append("etcd and the control plane")
    if probed := sum(map(bool, seen.paths.values())):
        tested.append(f"DNS, Services and pod addresses from {counted(probed, 'node')}")
    if seen.pod_test.nodes:
        nodes = counted(len(seen.pod_test.nodes), "node")
        tested.append(
            f"new pods on {nodes}, with names, a new Service, large packets, and each endpoint of DNS and the API"
        )
    first = ["These findings are about applications. The tests of the cluster itself have passed."] if causes else []
    if seen.pod_test.gaps:
        first = ["The other tests of the cluster have passed, but that does not show that it works."]
    return [*first, *_wrapped("Tested: ", "; ".join([*tested, *rules_job.tested(seen)]))]


def _merged(causes: Sequence[Cause]) -> Iterator[Cause]:
    """Combine the same finding on several hosts, and drop mere symptoms that another finding explains."""
    index = Index(causes)
    groups: dict[tuple[Cause, bool], list[Cause]] = {}
    for cause in causes:
        explained = bool(index.causes_of(cause))
        if not (explained and cause.certainty == POSSIBLE):
            groups.setdefault((replace(cause, hosts=(), evidence=()), explained), []).append(cause)
    for group in groups.values():
        hosts = tuple(dict.fromkeys(host for cause in group for host in cause.hosts))
        lines = tuple(dict.fromkeys(line for cause in group for line in cause.evidence))
        yield replace(group[0], hosts=hosts, evidence=lines)


def _causes_first(causes: Sequence[Cause]) -> list[Cause]:
    """Move each cause before its effects. An effect is never certain, and gets no fix: that could do harm."""
    index = Index(causes)
    ordered: list[Cause] = []
    # By position in causes: the number under which its root cause is shown.
    roots: dict[int, int] = {}

    def place(position: int) -> int:
        if position not in roots:
            cause = causes[position]
            for earlier in index.repaired_before(cause):
                place(earlier)
            numbers = [place(parent) for parent in index.causes_of(cause)]
            roots[position] = min(numbers, default=len(ordered) + 1)
            fix = f"this is probably an effect of finding {roots[position]}. Fix that, then run diagnose_cluster again"
            ordered.append(replace(certainty.doubted(cause), fix=Fix(fix, None)) if numbers else cause)
        return roots[position]

    for position in range(len(causes)):
        place(position)
    return ordered


def as_dict(cause: Cause, access: Access) -> dict[str, Any]:
    """A finding as plain data for results. commands repair it; those in inspect only read."""
    fix, hosts = cause.fix, [host for host in cause.hosts if host != CLUSTER]
    commands = [command for command in (fix.command, fix.then) if command]
    return {
        "rule": cause.rule,
        "hosts": list(cause.hosts),
        "what": cause.what,
        "evidence": list(cause.evidence),
        "fix": fix.text,
        "commands": [access.line(command, hosts) for command in commands if command.repairs],
        "inspect": [access.line(command, hosts) for command in commands if not command.repairs],
        "risk": fix.risk,
        "undo": access.line(fix.undo, hosts) if fix.undo else "",
        "certainty": cause.certainty,
    }


def table(causes: Sequence[Cause], access: Access) -> list[str]:
    """The findings as a numbered list. It has no columns: an effect refers to its cause by number."""
    if not causes:
        return ["Nothing wrong was found."]
    lines = [line for number, cause in enumerate(causes, 1) for line in _rows(number, cause, access)]
    # One run of repair_cluster repairs all of its findings.
    first = {line: at for at, line in reversed(list(enumerate(lines))) if "kubeops.cluster.repair_cluster" in line}
    return [ALSO_REPAIRED if at > first.get(line, at) else line for at, line in enumerate(lines)]


def _rows(number: int, cause: Cause, access: Access) -> Iterator[str]:
    grade = "cause unknown" if cause.rule.startswith("unhealthy.") else cause.certainty
    grade = "not tested" if cause.rule == rules_pod_test.NOT_TESTED else grade
    yield f"{number}. {some(cause.hosts) or CLUSTER}: {cause.what} ({grade})"
    for line in cause.evidence[:EVIDENCE_SHOWN]:
        yield from _wrapped("Evidence: ", line)
    plain = as_dict(cause, access)
    yield from _wrapped("Fix: ", plain["fix"])
    yield from _wrapped("Risk: ", plain["risk"])
    # Commands are never wrapped, so that they can be pasted.
    yield from (f"   Undo: {line}" for line in (plain["undo"],) if line)
    yield from (f"   Inspect: {line}" for line in plain["inspect"])
    yield from (f"   Run: {line}" for line in plain["commands"])


def _wrapped(label: str, text: str) -> list[str]:
    # Paths and commands must survive copy and paste.
    return textwrap.wrap(
        text, WIDTH, initial_indent=f"   {label}", subsequent_indent=" " * 6, break_on_hyphens=False,
        break_long_words=False,
    )  # fmt: skip
