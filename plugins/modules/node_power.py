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
        was ready then, and warns of others.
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
  timeout:
    description: Seconds that V(ready) waits.
    type: int
    default: 600
"""

EXAMPLES = r"""
- name: Let the kubelet start its pods again
  kubeops.cluster.node_power:
    state: started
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
pods:
  description: The pods that were stopped.
  returned: state is stopped
  type: list
  elements: str
"""

import operator
import os
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import clock, paths
from ..module_utils._core.errors import KubeopsError
from ..module_utils._core.finding import some
from ..module_utils._core.module_call import run_module
from ..module_utils._core.runner import Runner
from ..module_utils._host.runtime import cri
from ..module_utils._host.systemd import hold
from ..module_utils._host.systemd.probe import read_units
from ..module_utils._kubeadm import journal, probe
from ..module_utils._operations.power import order, pods

KUBELET, ETCD = "kubelet", "etcd"
# The module of an interrupted run may still be waiting for a database.
LOCK_SECONDS = 3600.0
RUNTIME_SECONDS = 120.0
POLL_SECONDS = 3.0


def _services(module: AnsibleModule) -> dict[str, str]:
    """A host that has not joined may have a kubelet unit, which cannot run."""
    units = read_units(Runner(module), [ETCD, KUBELET] if module.params["etcd"] else [KUBELET])
    joined = Path(paths.KUBELET_CONF).exists() or any(Path(paths.MANIFESTS).glob("*.yaml"))
    return {name: hold.state(unit) for name, unit in units.items() if unit.loaded and (name == ETCD or joined)}


def _pods() -> tuple[list[order.Pod], str]:
    """The node's pods, or why they are unknown."""
    if hold.is_held(KUBELET) or not Path(paths.KUBELET_CONF).exists():
        return pods.recorded(), ""
    try:
        return [order.parse(item) for item in pods.from_api()], ""
    except KubeopsError as error:
        return [], f"the API does not list its pods ({error.what})"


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
                pods.record(_pods()[0])
            hold.hold(Runner(module), name)
        result = _stop_pods(module) if KUBELET in services else {"changed": False, "pods": []}
        if stage in (order.STATEFUL, order.ETCD) and not module.check_mode:
            os.sync()  # before the storage stops, and before the power is cut
    return {**result, "changed": bool(due) or result["changed"]}


def _stop_pods(module: AnsibleModule) -> dict[str, Any]:
    params, runtime = module.params, cri.local()
    if not runtime.responds():
        return {"changed": False, "pods": [], "warnings": ["No pod was stopped: the container runtime is down."]}
    namespaces = params["driver_namespaces"], params["storage_namespaces"]
    # Earlier stages too: the runtime may still have been starting a container.
    stages = order.STAGES[: order.STAGES.index(params["stage"]) + 1]
    due = [one for one in pods.running(runtime) if one.stage(*namespaces) in stages]
    names = sorted(str(one.pod) for one in due)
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
        clock.watch(cri.local().containers, lambda _containers: True, RUNTIME_SECONDS)
    return {"changed": bool(due)}


def ready(module: AnsibleModule) -> dict[str, Any]:
    """Wait until the pods are back."""
    was_ready = {pod.uid: pod.ready for pod in pods.recorded()}
    seconds = module.params["timeout"]

    def look() -> list[order.Pod]:
        running = {one.id for one in cri.local().containers() if one.running}
        return [pod for pod in order.not_back(pods.from_api(), running) if was_ready.get(pod.uid, True)]

    left = [] if module.check_mode else clock.watch(look, operator.not_, seconds, POLL_SECONDS)
    if lost := [str(pod) for pod in left if pod.uid in was_ready]:
        raise KubeopsError(
            "the node is started, but pods that were ready before the stop are not",
            some(lost, 10),
            "check them with kubectl describe pod; to wait longer, run start_cluster again",
        )
    return {"changed": False, "warnings": [f"Pod {pod} is not ready." for pod in left]}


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
            "timeout": {"type": "int", "default": 600},
        },
        required_if=[("state", "stopped", ["stage"])],
        supports_check_mode=True,
    )
    run_module(module, STATES[module.params["state"]])


if __name__ == "__main__":
    main()
