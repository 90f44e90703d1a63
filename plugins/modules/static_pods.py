#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module static_pods."""

from __future__ import annotations

DOCUMENTATION = r"""
module: static_pods
short_description: Stop and start the static pods of a control plane, and check them around maintenance
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Stops a pod by moving its manifest to C(/etc/kubernetes/kubeops/stopped), and waits until no process of it is left
    on the node. Starts it by moving the manifest back.
  - If kubeadm has written a newer manifest meanwhile, that one is used.
  - See U(https://kubernetes.io/docs/tasks/configure-pod-container/static-pod/).
extends_documentation_fragment:
  - kubeops.cluster.attributes.reads
options:
  state:
    description:
      - V(stopped) waits until the processes have exited. V(started) hands the pods to the kubelet.
      - V(prepared) refuses unless the cluster can spare the pods, and transfers etcd leadership if C(etcd) is named.
        It stops nothing. Added in 1.1.0.
      - V(withdrawn) keeps this node's API server out of the Service C(kubernetes) until V(verified). If C(etcd) is
        named, it also closes lasting connections to the API server. It stops nothing. Added in 1.2.0.
      - V(observed) only returns the pods that are healthy. It needs no API server. Added in 1.1.0.
      - V(verified) waits until this node's API server can read every built-in resource from etcd and write a Lease,
        unless a full etcd or an admission webhook rejects that on all API servers. Then it restarts any named pod that
        is down, and waits until all are healthy. It also ends V(released), and does what V(refreshed) does. Added in
        1.1.0.
      - V(released) stops kube-vip's static pod until V(verified), and waits until another node has the virtual
        address. It leaves kube-vip running if no other one is ready, or if it is not in ARP mode. Added in 1.3.0.
      - V(refreshed) restarts the static pods that are not kubeadm's, and that started before a certificate, key or
        kubeconfig which they mount was written. Run it on one node at a time. Added in 1.3.0.
    type: str
    choices: [stopped, started, prepared, withdrawn, observed, verified, released, refreshed]
    required: true
  names:
    description: Names of the pods, which are the names of their manifests and of their processes.
    type: list
    elements: str
    required: true
  timeout:
    description: Seconds to wait for the processes to exit, or for the API server.
    type: int
    default: 120
  url:
    description: For V(verified), the URL of this node's API server. By default it is read from the manifest.
    type: str
    default: ''
    version_added: 1.1.0
  webhooks:
    description: For V(verified), also require that the API server reaches the admission webhooks for Leases.
    type: bool
    default: false
    version_added: 1.2.0
  others:
    description: For V(withdrawn), how many other API servers to wait for in the Service.
    type: int
    default: 0
    version_added: 1.2.0
  files:
    description: For V(refreshed), other files that count besides kubeadm's.
    type: list
    elements: path
    default: []
    version_added: 1.3.0
"""

EXAMPLES = r"""
- name: Stop the API server and what depends on it
  kubeops.cluster.static_pods:
    state: stopped
    names: [kube-apiserver, kube-controller-manager, kube-scheduler]
"""

RETURN = r"""
names:
  description: Pods that were, or in check mode would be, stopped or started.
  returned: success
  type: list
  elements: str
running:
  description: All static pods of this node that are healthy.
  returned: state is prepared or observed
  type: list
  elements: str
  version_added: 1.1.0
withdrawn:
  description: The Node whose API server is kept out of the Service C(kubernetes). Empty if there is none.
  returned: state is observed, and this node's API server responds
  type: str
  version_added: 1.2.0
others:
  description: Number of other control planes.
  returned: state is prepared
  type: int
  version_added: 1.1.0
webhooks:
  description: Whether this node's API server reaches the admission webhooks for Leases.
  returned: state is prepared
  type: bool
  version_added: 1.2.0
kube_vip:
  description: Whether this node has kube-vip.
  returned: state is prepared
  type: bool
  version_added: 1.3.0
paused:
  description: Whether kube-vip is stopped for a maintenance.
  returned: state is observed or released
  type: bool
  version_added: 1.3.0
last:
  description: Whether kube-vip keeps running because no other one is ready.
  returned: state is released
  type: bool
  version_added: 1.3.0
notes:
  description: What was done with static pods that are not kubeadm's.
  returned: state is released, refreshed or verified
  type: list
  elements: str
  version_added: 1.3.0
no_writes:
  description: Why the cluster rejects a Lease, such as a full etcd or an admission webhook. Empty if it accepts one.
  returned: state is verified, except in check mode
  type: str
  version_added: 1.2.0
"""

from contextlib import suppress
from typing import Any
from urllib.parse import urlsplit

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import clock, processes
from ..module_utils._core.errors import KubeopsError, Refusal
from ..module_utils._core.module_call import run_module
from ..module_utils._core.runner import Runner
from ..module_utils._host import connections, static_pods
from ..module_utils._kube import api
from ..module_utils._kubeadm import (
    api_service,
    api_storage,
    component,
    containers,
    guard,
    journal,
    kubelet_server,
    local_health,
    mounted_files,
    own_etcd,
    probe,
)
from ..module_utils._network.load_balancer import kube_vip

LOCK_SECONDS = 1200.0
# kube-proxy updates its rules at most once a second (minSyncPeriod), and requests under way have to end.
LINGER_SECONDS = 3.0
READMIT_SECONDS = 20.0


def started(module: AnsibleModule, names: list[str]) -> dict[str, Any]:
    """Put the manifests back."""
    due = static_pods.set_aside(names)
    if not module.check_mode:
        static_pods.start(names)
    return {"changed": bool(due), "names": due}


def stopped(module: AnsibleModule, names: list[str]) -> dict[str, Any]:
    """Move the manifests away."""
    due = [name for name in names if static_pods.manifest(name).exists() or processes.running(name)]
    if due and not module.check_mode:
        static_pods.stop(names, module.params["timeout"])
    return {"changed": bool(due), "names": due}


def prepared(module: AnsibleModule, names: list[str]) -> dict[str, Any]:
    """Ask the guard, and transfer etcd leadership."""
    others = guard.require_spare(names)
    if local_health.ETCD in names and not module.check_mode:
        component.transfer_leadership()
    return {**_healthy(), "others": others, "webhooks": api_storage.reaches_webhooks(), "kube_vip": kube_vip.present()}


def released(module: AnsibleModule, _names: list[str]) -> dict[str, Any]:
    """Make kube-vip give up the virtual address."""
    outcome = kube_vip.Outcome()
    if kube_vip.present():
        with journal.exclusive(LOCK_SECONDS):
            outcome = kube_vip.pause(Runner(module), check_mode=module.check_mode)
    notes = [outcome.text] if outcome.text else []
    changed = outcome.stopped and bool(notes)
    return {"changed": changed, "names": [], "notes": notes, "paused": outcome.stopped, "last": outcome.last}


def refreshed(module: AnsibleModule, _names: list[str]) -> dict[str, Any]:
    """Restart the pods of others that use replaced files."""
    if module.check_mode:
        planned = mounted_files.plan(module.params["files"])
    else:
        with journal.exclusive(LOCK_SECONDS):
            planned = mounted_files.refresh(Runner(module), module.params["files"])
    names, notes = [step.target for step in planned.steps], mounted_files.lines(planned)
    return {"changed": planned.changed, "names": names, "notes": notes, "warnings": planned.warnings}


def withdrawn(module: AnsibleModule, names: list[str]) -> dict[str, Any]:
    """An API server that stops tells its clients to reconnect. One that loses its etcd lets them wait."""
    # Without a reconciler, nothing would add the address again.
    if not module.check_mode and own_etcd.api_server().argument("endpoint-reconciler-type") != "none":
        url = api.own_url()
        with journal.exclusive(LOCK_SECONDS), api_service.client() as client:
            out = api_service.withdraw(client, probe.own_node_name(), url, module.params["others"], LINGER_SECONDS)
        if out and local_health.ETCD in names:
            connections.close_lasting(Runner(module), urlsplit(url).port or 0)
    return {"changed": False, "names": []}


def observed(_module: AnsibleModule, _names: list[str]) -> dict[str, Any]:
    """List the healthy pods, and find what an interrupted maintenance has left."""
    result = {**_healthy(), "paused": bool(kube_vip.paused())}
    if local_health.API_SERVER in result["running"]:
        with suppress(KubeopsError), api.admin() as client:  # the caller asks another node
            result["withdrawn"] = api_service.withdrawn(client)
    return result


def _healthy() -> dict[str, Any]:
    running = [name for name in guard.WHOLE_NODE if static_pods.manifest(name).exists() and local_health.healthy(name)]
    return {"changed": False, "names": [], "running": running}


def verified(module: AnsibleModule, names: list[str]) -> dict[str, Any]:
    """A controller manager or scheduler exits when it cannot renew its leader lease, and may be in back-off by now."""
    if module.check_mode:
        return {"changed": False, "names": []}
    runner = Runner(module)
    with journal.exclusive(LOCK_SECONDS):  # a module of a killed run may still be restarting them
        no_writes = _verify_and_readmit(runner, module.params)
        try:
            kubelet_server.settle(runner)
        finally:
            notes = ["kube-vip runs again"] if mounted_files.resume_kube_vip(runner) else []
        pods = [component.StaticPod(runner, name) for name in names]
        down = [pod.name for pod in pods if not containers.running(pod.name)]
        if down:
            component.Kubelet(runner).reload()
        for pod in pods:
            if not pod.healthy():
                pod.require_healthy()
        try:
            restarted = mounted_files.refresh(runner)
            notes += [*mounted_files.lines(restarted), *restarted.warnings]
        except KubeopsError as error:  # the control plane is healthy, and must return to the load balancers
            notes.append(f"WARNING: {error}")
    return {"changed": False, "names": down, "no_writes": no_writes, "notes": notes}


def _verify_and_readmit(runner: Runner, params: dict[str, Any]) -> str:
    """One that is down may return, as it joins the Service only when it is ready. One without storage stays out."""

    def readmit() -> bool:
        with api_service.client(params["url"]) as client:
            api_service.readmit(client, probe.own_node_name())
        return True

    try:
        no_writes = api_storage.require_working(params["timeout"], params["url"], webhooks=params["webhooks"])
    except Refusal:
        raise
    except KubeopsError:
        kube_vip.put_back(runner)  # it cannot win the Lease while this API server is down
        with suppress(KubeopsError):  # it must not hide the failure; the next run returns the API server
            readmit()
        raise
    clock.until(readmit, READMIT_SECONDS)
    return no_writes


STATES = {
    state.__name__: state for state in (stopped, started, prepared, withdrawn, observed, verified, released, refreshed)
}


def run(module: AnsibleModule) -> dict[str, Any]:
    """Bring the pods into the state."""
    return STATES[module.params["state"]](module, module.params["names"])


def main() -> None:
    """Entry point."""
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "choices": list(STATES), "required": True},
            "names": {"type": "list", "elements": "str", "required": True},
            "timeout": {"type": "int", "default": 120},
            "url": {"type": "str", "default": ""},
            "webhooks": {"type": "bool", "default": False},
            "others": {"type": "int", "default": 0},
            "files": {"type": "list", "elements": "path", "default": []},
        },
        supports_check_mode=True,
    )
    run_module(module, run)


if __name__ == "__main__":
    main()
