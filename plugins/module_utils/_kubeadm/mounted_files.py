# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restarts unmanaged static pods that mount a certificate, key or kubeconfig which was replaced.

Most programs read credentials only at startup, and a container that mounts a single file keeps the old one after a
rename. A pod is due if a container is older than a file that it mounts. So it does not matter who replaced the file,
or whether that run was interrupted.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from contextlib import suppress
from pathlib import Path

from .._core import clock, paths
from .._core.errors import KubeopsError
from .._core.plan import Plan, Step
from .._core.runner import Runner
from .._host import unmanaged_pods
from .._host.runtime import cri
from .._host.unmanaged_pods import Pod
from .._network.load_balancer import kube_vip
from . import component

RESTART = "restart"
KUBECONFIGS = ("admin", "super-admin", "controller-manager", "scheduler", "kubelet")
# Files of a CA rotation that is in progress, which only the control plane reads.
TEMPORARY = ("-next", "-signing")
START_SECONDS = 120.0
# The kubelet starts a pod whose manifest has returned only after it has cleaned up the previous one.
RETURN_SECONDS = 30.0
STABLE_SECONDS = 2.0


def modified(more: Collection[str] = ()) -> dict[str, float]:
    """When kubeadm's credentials and these other files were written. No restart could catch up with a future time."""
    pki = [
        path
        for directory in (paths.PKI, f"{paths.PKI}/etcd")
        for path in sorted(Path(directory).glob("*"))
        if path.suffix in (".crt", ".key", ".pub") and not path.stem.endswith(TEMPORARY)
    ]
    known = [*(Path(paths.KUBERNETES, f"{name}.conf") for name in KUBECONFIGS), *pki, *map(Path, more)]
    times = {str(path): path.stat().st_mtime for path in known if path.exists()}
    return {path: moment for path, moment in times.items() if moment <= clock.now().timestamp()}


def reason(
    pod: Pod, containers: Mapping[str, cri.Container], written: Mapping[str, float], replaced: Collection[str] = ()
) -> str:
    """Why the pod must restart; empty if it need not. replaced: files that are about to be written."""
    started = [(spec, containers[spec.name]) for spec in pod.containers if spec.name in containers]
    for spec, __ in started:
        if path := next((path for path in replaced if unmanaged_pods.mounts(spec, path)), ""):
            return f"this static pod mounts {path}"
    for spec, container in started:
        for path, moment in written.items():
            if moment > container.began and unmanaged_pods.mounts(spec, path):
                return f"this static pod mounts {path}, and started before it was written"
    return ""


def plan(more: Collection[str] = (), replaced: Collection[str] = ()) -> Plan:
    """The restarts that are due now, or once the files `replaced` are written. more: as for modified."""
    steps = []
    warnings = [
        f"{path} uses YAML that cannot be read, such as anchors. If its pod mounts a certificate or kubeconfig that "
        "is replaced, restart it yourself."
        for path in unmanaged_pods.unreadable()
    ]
    for pod in unmanaged_pods.find():
        if not any(container.mounts for container in pod.containers):
            continue
        containers = unmanaged_pods.newest(pod)
        why = reason(pod, containers, modified(more), replaced) if _is_active(containers) else ""
        if why and pod.restarts:
            steps.append(Step(RESTART, pod.title, why, {"pod": pod}))
        elif why and any(container.running for container in containers.values()):
            warnings.append(f"Restart {pod.title} yourself, because its restartPolicy is not Always: {why}.")
    return Plan(tuple(steps), warnings=tuple(warnings))


def _is_active(containers: Mapping[str, cri.Container]) -> bool:
    """Whether a pod runs or is crash looping. One that cannot start at all reads the new files when it can."""
    recently = clock.now().timestamp() - component.BACK_OFF_MEMORY_SECONDS
    return any(container.running or container.began > recently for container in containers.values())


def lines(planned: Plan) -> list[str]:
    """The restarts as text."""
    return [f"{step.action} {step.target}: {step.reason}" for step in planned.steps]


def refresh(runner: Runner, more: Collection[str] = ()) -> Plan:
    """Restart the pods that are due, and return what was done. Call it on one node at a time."""
    planned = plan(more)
    for step in planned.steps:
        if not _restarted_by_handover(runner, step.data["pod"]):
            _restart(runner, step.data["pod"])
    return planned


def resume_kube_vip(runner: Runner) -> bool:
    """Start a paused kube-vip, and wait for it: the next node needs it. Returns whether it was paused."""
    resumed = kube_vip.put_back(runner)
    if resumed and (found := kube_vip.find()):
        _await_start(runner, found.pod, (), RETURN_SECONDS)
    return resumed


def _restarted_by_handover(runner: Runner, pod: Pod) -> bool:
    """Only the kube-vip that holds the address needs a handover."""
    found = kube_vip.of_pod(pod)
    if not (found and kube_vip.held(runner, found)):
        return False
    with suppress(KubeopsError):  # it needs the new files anyway; the others may be waiting for theirs
        kube_vip.pause(runner)
    return resume_kube_vip(runner)


def _restart(runner: Runner, pod: Pod) -> None:
    """Stopping the containers keeps the pod's emptyDir volumes. Init containers run again only in a new sandbox."""
    runtime, before = cri.local(), unmanaged_pods.newest(pod)
    worked = _running(pod, before, age=component.WORKED_SECONDS)
    for container in before.values():
        if container.running:
            with suppress(KubeopsError):  # it may have exited meanwhile; a new container is required below
                runtime.stop_container(container.id, component.STOP_SECONDS)
    if any(spec.init for spec in pod.containers):
        own = (pod.namespace, f"{pod.name}-{unmanaged_pods.node_name()}")
        for sandbox in runtime.sandboxes():
            if sandbox.ready and (sandbox.namespace, sandbox.name) == own:
                runtime.stop_sandbox(sandbox.id)
    old = [container.id for container in before.values()]
    if worked:
        _await_start(runner, pod, old, component.BACK_OFF_SECONDS)
    else:  # it may be crash looping for another reason, which must not stop the run
        component.Kubelet(runner).restart()
        clock.until(lambda: any(new.id not in old for new in unmanaged_pods.newest(pod).values()), RETURN_SECONDS)


def _running(pod: Pod, containers: Mapping[str, cri.Container], old: Collection[str] = (), age: float = 0.0) -> bool:
    found = [containers.get(spec.name, cri.Container()) for spec in pod.containers if not spec.init]
    return all(
        container.running and container.id not in old and container.began + age <= clock.now().timestamp()
        for container in found
    )


def _await_start(runner: Runner, pod: Pod, old: Collection[str], back_off: float) -> None:
    def started(age: float, seconds: float) -> bool:
        return clock.until(lambda: _running(pod, unmanaged_pods.newest(pod), old, age), seconds, component.POLL_SECONDS)

    if not started(0.0, back_off):
        component.Kubelet(runner).restart()  # it keeps the back-off in memory only
    if not started(STABLE_SECONDS, START_SECONDS):
        raise KubeopsError(
            f"the static pod {pod.title} is not running {START_SECONDS:g} s after its restart",
            seen=f"its manifest is {pod.manifest}",
            fix="check its log in /var/log/pods and journalctl -u kubelet on this node, then run the playbook again",
        )
