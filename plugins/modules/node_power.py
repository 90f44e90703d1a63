#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module node_power."""

from __future__ import annotations

DOCUMENTATION = r"""
module: node_power
short_description: Stop the pods and services of a node in stages, and start them again (internal)
version_added: 1.2.0
author: kubeops.cluster contributors (@kubeops)
description:
  - For the roles C(stop_cluster) and C(start_cluster). It changes no object in the Kubernetes API.
  - Pods are stopped through the container runtime, with their preStop hooks and grace periods.
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
options:
  state:
    description:
      - V(observed) only reports.
      - V(stopped) stops the kubelet and the pods of O(stage). Services stay stopped until V(started), also after a
        reboot.
      - V(ready) waits for the node's pods, except those that were not ready before the stop. It fails for a pod that
        was ready then, and returns the others.
    type: str
    choices: [observed, stopped, started, ready]
    required: true
  stage:
    description: What V(stopped) stops. The choices are in the order of a stop.
    type: str
    choices: [controllers, applications, stateful applications, storage, network, control plane, etcd]
  etcd:
    description: Whether C(etcd.service) on this host belongs to the cluster.
    type: bool
    default: false
  driver_namespaces:
    description: RV(driver_namespaces) of all nodes.
    type: list
    elements: str
    default: []
  storage_namespaces:
    description: Namespaces whose pods all stop in the stage V(storage).
    type: list
    elements: str
    default: []
  grace_period:
    description: Upper limit in seconds for the grace period of pods that are not static. Negative for none.
    type: int
    default: -1
  degraded:
    description: Only warn if V(stopped) cannot reach the API or the container runtime, or if V(ready) times out.
    type: bool
    default: false
  renewing:
    description: For V(started), record that certificates are being renewed. V(ready) removes the record.
    type: bool
    default: false
  timeout:
    description: Seconds that V(ready) waits.
    type: int
    default: 600
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

RETURN = r"""
services:
  description: The state of C(kubelet) and C(etcd), if the host has them. One of V(running), V(down) and V(held).
  returned: state is observed
  type: dict
  sample: {kubelet: held}
node_name:
  description: Name of the host's Node; empty if it has none.
  returned: state is observed
  type: str
running:
  description: Number of pods with a running container.
  returned: state is observed
  type: int
driver_namespaces:
  description: Namespaces of the CSI drivers on this node.
  returned: state is observed
  type: list
  elements: str
jobs:
  description: Pods whose restart policy is not V(Always).
  returned: state is observed
  type: list
  elements: str
problem:
  description: Why the node's pods could not be read; empty if they were.
  returned: state is observed
  type: str
renewing:
  description: Whether an earlier start has not finished its renewal of certificates.
  returned: state is observed
  type: bool
pods:
  description: The pods that were stopped, or that are not ready.
  returned: state is stopped or ready
  type: list
  elements: str
"""

from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import clock, files, paths
from ..module_utils._core.errors import KubeopsError
from ..module_utils._core.finding import some
from ..module_utils._core.module_call import run_module
from ..module_utils._core.runner import Runner
from ..module_utils._host.runtime import cri
from ..module_utils._host.systemd import hold
from ..module_utils._host.systemd.probe import read_units
from ..module_utils._kubeadm import journal, probe
from ..module_utils._operations.power import order, pods

KUBELET = "kubelet"
ETCD = "etcd"
# The module of an interrupted run may still be waiting for a database.
LOCK_SECONDS = 3600.0
RUNTIME_SECONDS = 120.0
RETRY_SECONDS = 30.0
POLL_SECONDS = 3.0
RENEWING = f"{paths.STATE}/start-renewing"


def _services(module: AnsibleModule) -> dict[str, str]:
    """A host that has not joined may have a kubelet unit, which cannot run."""
    units = read_units(Runner(module), [ETCD, KUBELET] if module.params["etcd"] else [KUBELET])
    joined = Path(paths.KUBELET_CONF).exists() or any(Path(paths.MANIFESTS).glob("*.yaml"))
    return {name: hold.state(unit) for name, unit in units.items() if unit.loaded and (name == ETCD or joined)}


def _pods() -> tuple[list[order.Pod], str]:
    """The node's pods; or the recorded ones, and why the API was not read."""
    if hold.is_held(KUBELET) or not Path(paths.KUBELET_CONF).exists():
        return pods.recorded(), ""
    try:
        return [order.parse(item) for item in pods.from_api()], ""
    except KubeopsError as error:
        return pods.recorded(), f"the API does not list its pods ({error.what})"


def observed(module: AnsibleModule) -> dict[str, Any]:
    """Report the services and the pods."""
    services, (known, problem), running = _services(module), _pods(), 0
    try:
        running = len(pods.running(cri.local())) if KUBELET in services else 0
    except KubeopsError as error:
        problem = error.what
    return {
        "changed": False,
        "services": services,
        "node_name": probe.own_node_name(),
        "running": running,
        "driver_namespaces": sorted({pod.namespace for pod in known if pod.driver}),
        "jobs": [str(pod) for pod in known if not pod.restarts],
        "problem": problem,
        "renewing": Path(RENEWING).exists(),
    }


def stopped(module: AnsibleModule) -> dict[str, Any]:
    """Stop the kubelet, which would restart the containers, and then one stage."""
    stage = module.params["stage"]
    with journal.exclusive(LOCK_SECONDS):
        services = _services(module)
        wanted = (KUBELET, ETCD) if stage == order.ETCD else (KUBELET,)
        due = [name for name in wanted if services.get(name, hold.HELD) != hold.HELD]
        for name in () if module.check_mode else due:
            if name == KUBELET:
                _record(module)
            hold.hold(Runner(module), name)
        result = _stop_pods(module) if KUBELET in services else {"changed": False, "pods": []}
        if stage in (order.STATEFUL, order.ETCD) and not module.check_mode:
            _sync(module)  # before the storage stops, and before the power is cut
    return {**result, "changed": bool(due) or result["changed"]}


def _record(module: AnsibleModule) -> None:
    known, problem = clock.watch(_pods, lambda found: not found[1], RETRY_SECONDS, POLL_SECONDS)
    if problem:
        _require_degraded(module, problem)
    pods.record(known)


def _sync(module: AnsibleModule) -> None:
    if not pods.sync(Runner(module)):
        module.warn("Not all data could be written to disk. Check for a volume whose server has stopped.")


def _require_degraded(module: AnsibleModule, problem: str) -> None:
    what = "The pods of this node cannot be stopped in order"
    if not module.params["degraded"]:
        raise KubeopsError(what, problem, "repair it and run again, or set stop_cluster_accept_unreachable")
    module.warn(f"{what}: {problem}.")


def _stop_pods(module: AnsibleModule) -> dict[str, Any]:
    params, runtime = module.params, cri.local()
    if not clock.until(runtime.responds, RETRY_SECONDS):
        _require_degraded(module, "the container runtime is not responding")
        return {"changed": False, "pods": []}
    namespaces = params["driver_namespaces"], params["storage_namespaces"]
    # Earlier stages too: the runtime may still have been starting a container.
    stages = order.STAGES[: order.STAGES.index(params["stage"]) + 1]
    due = [pod for pod in pods.running(runtime) if pod.stage(*namespaces) in stages]
    names = sorted(str(pod.pod) for pod in due)
    if module.check_mode:
        return {"changed": bool(due), "pods": names}
    warnings = pods.stop(runtime, due, params["grace_period"])
    volumes = pods.unused_volumes(runtime) if params["stage"] == order.STATEFUL else []
    for path in volumes:
        warnings += pods.unmount(Runner(module), path)
    return {"changed": bool(due or volumes), "pods": names, "warnings": warnings}


def started(module: AnsibleModule) -> dict[str, Any]:
    """Start the services. With expired certificates, they cannot become healthy yet."""
    with journal.exclusive(LOCK_SECONDS):
        services = _services(module)
        due = [name for name, state in services.items() if state != hold.RUNNING or hold.is_held(name)]
        for name in () if module.check_mode else due:
            hold.release(Runner(module), name)
    if KUBELET in services and not module.check_mode:
        if module.params["renewing"] and probe.own_node_name():
            Path(paths.STATE).mkdir(parents=True, exist_ok=True)
            files.write_atomic(RENEWING, "")
        clock.watch(cri.local().containers, lambda _containers: True, RUNTIME_SECONDS)
    return {"changed": bool(due)}


def ready(module: AnsibleModule) -> dict[str, Any]:
    """Wait until the pods are back."""
    if module.check_mode:
        return {"changed": False, "pods": []}
    files.remove(RENEWING)
    before = pods.recorded()
    was_ready = {pod.uid: pod.ready for pod in before}

    def look() -> tuple[list[order.Pod], set[str]]:
        items, running = pods.from_api(), {container.id for container in cri.local().containers() if container.running}
        return order.not_back(items, running), {str(order.parse(item)) for item in items}

    def awaited(unready: list[order.Pod]) -> list[order.Pod]:
        return [pod for pod in unready if was_ready.get(pod.uid, True)]

    left, names = clock.watch(look, lambda found: not awaited(found[0]), module.params["timeout"], POLL_SECONDS)
    lost = [str(pod) for pod in left if was_ready.get(pod.uid)]
    if lost and not module.params["degraded"]:
        raise KubeopsError(
            "the node is started, but pods that were ready before the stop are not",
            some(lost, 10),
            "check them with kubectl describe pod; to wait longer, run start_cluster again",
        )
    if gone := [str(pod) for pod in before if pod.ready and pod.restarts and str(pod) not in names]:
        module.warn(f"These pods have ended or left their node since the stop: {some(gone, 10)}.")
    pods.record([pod for pod in before if pod.uid in {sandbox.uid for sandbox in left}])
    return {"changed": False, "pods": [str(pod) for pod in left]}


STATES = {state.__name__: state for state in (observed, stopped, started, ready)}


def main() -> None:
    """Entry point."""
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "choices": list(STATES), "required": True},
            "stage": {"type": "str", "choices": list(order.STAGES)},
            "etcd": {"type": "bool", "default": False},
            "driver_namespaces": {"type": "list", "elements": "str", "default": []},
            "storage_namespaces": {"type": "list", "elements": "str", "default": []},
            "grace_period": {"type": "int", "default": -1},
            "degraded": {"type": "bool", "default": False},
            "renewing": {"type": "bool", "default": False},
            "timeout": {"type": "int", "default": 600},
        },
        required_if=[("state", "stopped", ["stage"])],
        supports_check_mode=True,
    )
    run_module(module, STATES[module.params["state"]])


if __name__ == "__main__":
    main()
