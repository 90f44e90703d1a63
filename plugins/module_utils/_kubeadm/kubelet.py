# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether a node runs the kubelet that is installed on it."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from .._core import clock, files, paths
from .._core.plan import Plan, Refused, Step
from .._core.runner import Runner
from .._host.runtime.cri import Container
from .._kube import kubeconfig
from .._version.version import KubeVersion
from . import cluster_probe, containers, probe

POLL_SECONDS = 1.0
# How long a Ready kubelet may take to sync its static pods; most need a few seconds.
REPLACE_SECONDS = 30.0


@dataclass(frozen=True)
class Observed:
    """installed: version of the binary; running: version that the Node reports, empty if unknown.

    ready: the cluster says Ready, and the kubelet says that it is healthy.
    """

    installed: str
    running: str = ""
    ready: bool = False


def observe(runner: Runner) -> Observed:
    """Query the binary, the cluster and the kubelet."""
    installed = runner.run(["kubelet", "--version"], timeout=30).stdout.strip().rpartition(" ")[2]
    node = probe.own_node()
    if node is None:
        return Observed(installed)
    seen = cluster_probe.node_summary(node)
    healthy = probe.healthy(kubeconfig.kubelet_health_url(files.read_text(paths.KUBELET_CONFIG) or ""))
    return Observed(installed, seen["version"], seen["ready"] and healthy)


def plan(target: str, seen: Observed, *, predicting: bool = False) -> Plan:
    """Restart if another version runs or the node is not Ready. predicting: assume that the target is installed."""
    if seen.installed != target and not predicting:
        return Plan(
            refusals=(
                Refused(
                    "kubelet.not_installed",
                    f"kubelet {seen.installed} is installed on this node, but the target version is {target}",
                    "kubeops_version",
                    f"install kubelet {target} first",
                ),
            )
        )
    if seen.running == target and seen.ready:
        return Plan()
    what = f"the node runs {seen.running}" if seen.running != target else "the node is not Ready"
    step = Step("restart", "kubelet", f"{what}; the target version is {target}")
    return Plan((step,), before={"kubelet": seen.running}, after={"kubelet": target})


def replaces_static_pods(running: str, target: str) -> bool:
    """Whether the kubelet changes its minor version, and so may hash container specs differently."""
    return not running or KubeVersion.parse(running).line != KubeVersion.parse(target).line


def wait_for_replacement(before: Mapping[str, Container]) -> bool:
    """Wait until all of these static pod containers have been replaced; False if some have not.

    A kubelet reports Ready before it replaces them, and until then they look healthy.
    """

    def replaced() -> bool:
        newest = containers.newest() if before else {}
        return all(newest.get(name, Container()).id != container.id for name, container in before.items())

    return clock.until(replaced, REPLACE_SECONDS, POLL_SECONDS)


def wait(runner: Runner, target: str, timeout: float) -> str:
    """Wait until the node is Ready with the target; returns why it is not, empty where it is."""

    def runs_target(seen: Observed) -> bool:
        return seen.ready and seen.running == target

    seen = clock.watch(lambda: observe(runner), runs_target, timeout, POLL_SECONDS)
    if runs_target(seen):
        return ""
    return f"the Node reports kubelet {seen.running or 'version unknown'} and is {'' if seen.ready else 'not '}Ready"
