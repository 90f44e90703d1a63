# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Starts, stops and restarts the kubelet's systemd unit. To also wait until it is healthy, see component.py."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager, suppress

from .._core import processes
from .._core.errors import KubeopsError, Refusal
from .._core.runner import Runner
from .._host import static_pods
from .._host.systemd import hold
from .._kube import static_pod

TIMEOUT_SECONDS = 120.0
API_SERVER = "kube-apiserver"
RETURN_UNIT, RETURN_SECONDS = "kubeops-kubelet-return", 60


def start(runner: Runner) -> None:
    """Start the unit."""
    _systemctl(runner, "start")


def stop(runner: Runner) -> None:
    """Stop the unit. Its pods keep running."""
    _systemctl(runner, "stop")


def restart(runner: Runner) -> None:
    """Restart the unit, so that the kubelet reads its files again."""
    _systemctl(runner, "restart")


@contextmanager
def paused(runner: Runner) -> Iterator[None]:
    """Stop the unit for a short block. If this process is killed meanwhile, a timer starts it again."""
    cancel = ["systemctl", "stop", f"{RETURN_UNIT}.timer"]
    timer = [f"--unit={RETURN_UNIT}", f"--on-active={RETURN_SECONDS}", "--timer-property=AccuracySec=1"]
    runner.run(cancel, timeout=30, check=False)  # that of a killed run
    runner.run(["systemd-run", "--collect", "--quiet", *timer, "systemctl", "start", "kubelet"], timeout=30)
    try:
        stop(runner)
        yield
    finally:
        start(runner)
        runner.run(cancel, timeout=30, check=False)


def _systemctl(runner: Runner, verb: str) -> None:
    if verb != "stop" and hold.is_held("kubelet"):
        raise Refusal("stop_cluster has stopped this node", fix="run start_cluster first", rule="power.stopped")
    if verb != "stop" and _api_server_hangs():
        stop(runner)
        with suppress(KubeopsError):  # the kubelet must start, also if the container runtime is down
            static_pods.stop_sandboxes([API_SERVER])
    runner.run(["systemctl", verb, "kubelet"], timeout=TIMEOUT_SECONDS)


def _api_server_hangs() -> bool:
    """Whether the API server runs although its only etcd member does not, and the kubelet is to start that member.

    It would keep the new kubelet waiting for half a minute with each request about a mirror pod, and etcd would start
    minutes later (tryReconcileMirrorPods in pkg/kubelet/kubelet.go). A closed port fails at once, as after a boot.
    """
    if not static_pods.manifest("etcd").exists() or processes.running("etcd") or not processes.running(API_SERVER):
        return False
    pod = static_pod.parse(static_pods.active_text(API_SERVER))
    return static_pod.uses_local_etcd(pod) and "," not in pod.argument("etcd-servers")
