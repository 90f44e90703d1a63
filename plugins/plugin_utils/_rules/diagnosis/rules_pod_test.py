# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reports where the test with pods has failed or could not run. Other rules find the causes (pure)."""

from __future__ import annotations

from collections.abc import Iterator

from . import known_errors, located
from .model import CLUSTER, POSSIBLE, Cause, Evidence
from .remedy import FIREWALL, SYSTEM_PODS, Fix, check, container_log, inspect, journal

NOT_TESTED = "unhealthy.not_tested"
LAYERS = {
    located.START: (
        "new pods do not start",
        Fix("fix the error in the message", journal("kubelet", "containerd", "crio", "cri-docker")),
    ),
    located.LOCAL: (
        "pods on the same node cannot be reached",
        Fix("check the node's bridge, the CNI plugin's log, and the firewall", FIREWALL),
    ),
    located.REMOTE: (
        "pods on other nodes cannot be reached from here, or those here from other nodes",
        Fix("check the routes, the CNI plugin's log, and the firewalls on the nodes and between them", FIREWALL),
    ),
    located.LARGE: (
        "small packets reach pods, but packets of full size do not",
        Fix("find the smallest MTU between the nodes (tracepath), and make the pods' MTU fit it", inspect("ip link")),
    ),
    located.API: (
        "an API server cannot be reached at its endpoint of the Service kubernetes",
        Fix("check the API server's advertised address, the firewalls, and the masquerading of pods", FIREWALL),
    ),
    located.DNS: (
        "pods cannot resolve the names of Services",
        Fix("check the CoreDNS pods, and the kubelet's clusterDNS and clusterDomain", SYSTEM_PODS),
    ),
    located.SERVICE: (
        "Services do not work, although their pods can be reached",
        Fix("check kube-proxy, or what replaces it", container_log("kube-proxy")),
    ),
}


def failures(seen: Evidence) -> Iterator[Cause]:
    """One finding for each broken layer and group of hosts."""
    for broken in located.breaks(seen) if seen.pod_test.nodes or seen.pod_test.failed else ():
        rule, (what, fix) = "unhealthy.network", LAYERS[broken.layer]
        if broken.layer == located.START:
            rule, fix = "unhealthy.pod", known_errors.fix_for(" ".join(broken.evidence), known_errors.SANDBOX, fix)
        yield Cause(rule, broken.hosts, what, broken.evidence, fix, POSSIBLE, f"test.{broken.layer}")


def not_tested(seen: Evidence) -> Iterator[Cause]:
    """Without the test, a cluster that has no other finding is not known to work."""
    if gaps := seen.pod_test.gaps:
        what = "it was not tested whether new pods start, and reach each other, a new Service, DNS and the API"
        fix = Fix("remove this obstacle, then run diagnose_cluster again", check("diagnose_cluster"))
        yield Cause(NOT_TESTED, (CLUSTER,), what, tuple(gaps), fix, POSSIBLE)
