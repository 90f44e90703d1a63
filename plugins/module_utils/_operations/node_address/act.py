# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes a node's address, one component at a time."""

from __future__ import annotations

import ipaddress
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from ..._core import clock, files, paths
from ..._core.errors import KubeopsError
from ..._core.plan import Plan, Step
from ..._core.runner import Runner
from ..._health.diagnosis.cilium import agent
from ..._health.diagnosis.cilium.model import CONTAINER
from ..._host import static_pods
from ..._host.runtime import cri
from ..._kube import api_object, kubeconfig
from ..._kubeadm import component, guard, kubelet_server, local_health, own_etcd, probe
from ..._network.load_balancer.probe import addresses
from ..._pki import certificate_files, issue
from . import plan
from .probe import CERTIFICATES, PUBLIC_IP, certificate, member

COMPONENTS = {"controller-manager": "kube-controller-manager", "scheduler": "kube-scheduler"}
AGENTS = {plan.FLANNEL: "kube-flannel", plan.CILIUM: CONTAINER}
MEMBER_SECONDS = 60.0
NODE_SECONDS = 120.0


@dataclass(frozen=True)
class Node:
    """What the steps work on. others: addresses of the other control planes."""

    runner: Runner
    address: str
    others: Sequence[str]

    def certificate(self, step: Step) -> None:
        """Keep all current SANs, since the old address may still be in use. etcd and the API server reload the file."""
        name = step.data["name"]
        path, authority = certificate(name), CERTIFICATES[name]
        present = files.read_bytes(path) or b""
        ca = certificate_files.read_authority(f"{authority}.crt", f"{authority}.key")
        leaf = issue.leaf_of(present)
        leaf = replace(leaf, ip_addresses=(*leaf.ip_addresses, str(ipaddress.ip_address(self.address))))
        began, ends = issue.validity(present)
        key, issued = issue.issue(leaf, ca.cert, ca.key, clock.now(), ends - began, issue.key_type(present))
        certificate_files.write_pair(path, f"{paths.PKI}/{name}.key", issued, key, certificate_files.Owner())

    def member(self, step: Step) -> None:
        """Update the member's peer URL; it keeps its ID and data."""

        def moved() -> bool:
            found = member(static_pods.active_text(plan.ETCD), self.others)
            if found is None:
                return False
            gateway, own = found
            if list(own.peer_urls) != [step.data["url"]]:
                gateway.move(own.id, [step.data["url"]])
            return True

        if not clock.until(moved, MEMBER_SECONDS):
            raise KubeopsError(
                "the etcd member's peer URL could not be updated",
                seen=f"no member with quorum listed it within {MEMBER_SECONDS:g} s",
                fix="check the etcd log (crictl logs), then run again",
            )

    def manifest(self, step: Step) -> None:
        """For etcd, do not wait for the API server, which may still be down because of the old address."""
        name, old = step.data["name"], step.data["old"]
        text = plan.moved(static_pods.active_text(name), old, self.address)
        pod = component.StaticPod(self.runner, name, alone=name == plan.ETCD)
        if step.data["away"]:
            # The kubelet uses this node's API server, at an address that is gone.
            own = plan.moved(files.read_text(paths.KUBELET_CONF) or "", old, self.address)
            pod.replace_offline({paths.KUBELET_CONF: own, step.target: text})
            pod.require_healthy()
        else:
            pod.replace({step.target: text})

    def kubeconfig(self, step: Step) -> None:
        """Update the kubeconfig of a client of this node's API server."""
        name, url = step.data["name"], step.data["url"]
        if name == plan.KUBELET:
            kubelet_server.move(self.runner, url)
        else:
            text = kubeconfig.with_server(files.read_text(step.target) or "", url)
            component.StaticPod(self.runner, COMPONENTS[name]).replace({step.target: text})

    def kubelet(self, step: Step) -> None:
        """The kubelet reports its address at startup."""
        component.Kubelet(self.runner).replace({step.target: step.data["text"]})
        if not clock.until(self._registered, NODE_SECONDS):
            raise KubeopsError(
                f"the Node does not have the address {self.address} after {NODE_SECONDS:g} s",
                seen=f"the kubelet runs with {paths.KUBELET_FLAGS}",
                fix="check journalctl -u kubelet on this node, then run again",
            )

    def _registered(self) -> bool:
        registered = api_object.internal_ips(probe.own_node())
        return ipaddress.ip_address(self.address) in map(ipaddress.ip_address, registered)

    def restart(self, step: Step) -> None:
        """Stop the pod network's agent; the kubelet restarts it, and it detects the new address."""
        runtime = cri.local()
        for container in runtime.containers():
            if container.running and container.name == AGENTS[step.target]:
                runtime.stop_container(container.id)
        present = addresses(self.runner)

        def has_new_address() -> bool:
            if step.target == plan.CILIUM:
                return bool(advertised := agent.node_addresses()) and not plan.outdated(advertised, [self.address])
            return api_object.annotation(probe.own_node() or {}, PUBLIC_IP) in present

        if not clock.until(has_new_address, NODE_SECONDS):
            raise KubeopsError(
                f"{step.target} does not advertise the new address after {NODE_SECONDS:g} s",
                fix=f"check the log of the container {AGENTS[step.target]} on this node, then run again",
            )


ACTIONS: Mapping[str, Any] = {
    plan.CERTIFICATE: Node.certificate,
    plan.MEMBER: Node.member,
    plan.MANIFEST: Node.manifest,
    plan.KUBECONFIG: Node.kubeconfig,
    plan.KUBELET: Node.kubelet,
    plan.RESTART: Node.restart,
}


def require_others(planned: Plan, others: Sequence[str]) -> None:
    """Raise Refusal unless the cluster can spare this control plane for a while.

    Components that are already down because their address is gone need no check.
    """
    restarted = [step.data for step in planned.steps if step.action == plan.MANIFEST]
    if serving := [data["name"] for data in restarted if not data["away"]]:
        guard.require_spare(serving, others)
    elif any(data["name"] == plan.ETCD for data in restarted) and local_health.healthy(plan.ETCD):
        own_etcd.require_spare_member(others)  # the guard needs this node's API server


def carry_out(node: Node, planned: Plan) -> None:
    """All steps, in their order."""
    for step in planned.steps:
        ACTIONS[step.action](node, step)
