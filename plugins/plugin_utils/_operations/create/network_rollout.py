# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rolls out the pod network and a new kube-proxy mode one node at a time, and tests each node before the next."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from typing import Any

import yaml
from ansible.utils.display import Display

from ....module_utils._core.errors import KubeopsError, Refusal
from ....module_utils._core.finding import some
from ....module_utils._core.ip import bracket
from ....module_utils._core.mappings import merge
from ....module_utils._health.verify.local import neighbours
from ....module_utils._health.verify.pods import Pod
from ....module_utils._network.proxy_mode import DEFAULT_MODE
from ..._inventory.cluster_nodes import cluster_nodes
from ..._run.control_plane import PATIENCE_SECONDS, ControlPlanes
from ..._run.host import Host, unique
from ..._run.inputs import Result
from ..._run.maintenance import succeeded
from ..._run.step import COLLECTION, Steps, cluster_step, cluster_step_on_demand
from . import cluster

CALICO_SETTINGS = ("encapsulation", "mtu", "as_number", "bgp_peers")
PEERS = 3
METRICS_PORT = 10249
# Calico checks kube-proxy's mode every 15 seconds, and then rewrites its own rules (monitorKubeProxyNftablesMode in
# felix/dataplane/linux/int_dataplane.go).
CALICO_SECONDS = 20


@dataclass
class Rollout:
    """The nodes of a rollout, and its test pods.

    hosts: the inventory name of each node of this run, in the order of the update. left_out: inventory nodes outside
    this run. untested: nodes that are not Ready or not in the inventory; the DaemonSet updates them at the end.
    """

    control_planes: ControlPlanes
    host: Host
    hosts: Mapping[str, str]
    left_out: Sequence[str]
    untested: Sequence[str]
    pods: dict[str, Pod] = field(default_factory=dict)
    services: Sequence[str] = ()

    @classmethod
    def of(cls, control_planes: ControlPlanes, host: Host, found: Mapping[str, Any]) -> Rollout:
        """Match the nodes that a module has reported with the inventory."""
        known, playing = _linux_nodes(host), set(host["ansible_play_hosts"])
        return cls(
            control_planes,
            host,
            {node: known[node] for node in found["nodes"] if known.get(node) in playing},
            [node for node in found["nodes"] if node in known and known[node] not in playing],
            [*found["skipped"], *(node for node in found["nodes"] if node not in known)],
        )

    @property
    def image(self) -> str:
        """The image of the test pods; empty if none are wanted."""
        return "" if self.host["cluster_verify_depth"] == "quick" else str(self.host["cluster_verify_image"])

    def in_cluster(self, module: str, **options: Any) -> dict[str, Any]:
        """Run a module on any control plane node."""
        return _call(self.control_planes, module, {"timeout": self.host["cluster_verify_timeout"], **options})

    def on_node(self, node: str, module: str, **options: Any) -> None:
        """Run a module on a node."""
        succeeded(self.control_planes.run_on(self.hosts[node], COLLECTION + module, options))

    @contextmanager
    def test_pods(self, found: Mapping[str, Any]) -> Iterator[None]:
        """Run the test pods. The node of a failed rollout may be unable to start one."""
        if not (self.image and self.hosts):
            yield
            return
        playing, absent = set(self.host["ansible_play_hosts"]), {found["last"], *found["skipped"]}
        nodes = [
            node
            for node, name in _linux_nodes(self.host).items()
            if (name in playing and _has_joined(self.host, name)) or node in found["nodes"]
            if node not in absent
        ]
        try:
            agents = {key: found[key] for key in ("namespace", "name") if key in found}
            started = self.in_cluster("network_rollout", step="test_pods", image=self.image, nodes=nodes, **agents)
            self.pods, self.services = {pod["node"]: pod for pod in started["pods"]}, started["services"]
            yield
        finally:
            with suppress(KubeopsError):  # it must not hide the rollout's error; the next test removes them
                self.in_cluster("verify_pods", state="absent")

    def warn_of_untested(self, what: str) -> None:
        """Name the nodes that are updated without a test."""
        if self.untested:
            Display().warning(
                f"{what} is updated without a test on nodes that are not Ready or not in the inventory: "
                f"{some(self.untested)}"
            )


def _linux_nodes(host: Host) -> dict[str, str]:
    """Inventory names by node name."""
    names = unique(host.group("control_plane"), host.group("workers"))
    return {node["name"]: node["host"] for node in cluster_nodes(names, host.hostvars)}


def _has_joined(host: Host, name: str) -> bool:
    return bool(host.node_of(name).get("kubernetes", {}).get("state") != "absent")


def _call(control_planes: ControlPlanes, module: str, options: Mapping[str, Any]) -> dict[str, Any]:
    asked, answer = control_planes.run(COLLECTION + module, options, patience=PATIENCE_SECONDS)
    return {**succeeded(answer), "control_plane": asked}


def pod_network(host: Host) -> dict[str, Any] | None:
    """Options of the module pod_network; None if no manifest is applied."""
    manifest = cluster.pod_network(host)
    if manifest is None:
        return None
    given = {name: host.get(f"kubeops_calico_{name}") for name in CALICO_SETTINGS}
    calico = {name: value for name, value in given.items() if value not in (None, "")}
    return {**manifest, "plugin": host["kubeops_cni"], "calico": calico if host["kubeops_cni"] == "calico" else None}


def apply_pod_network(control_planes: ControlPlanes, host: Host, options: Mapping[str, Any]) -> dict[str, Any]:
    """Apply the manifest, and replace the agents that it has changed."""
    applied = _call(control_planes, "pod_network", options)
    found = applied.pop("rollout", None)
    if found and replace_agents(Rollout.of(control_planes, host, found), found):
        _call(control_planes, "pod_network", {**options, "finish": True})
    return applied


def replace_agents_of(control_planes: ControlPlanes, host: Host, options: Mapping[str, Any]) -> Rollout | None:
    """Replace the pods of DaemonSets that helm has changed. Returns None if --limit left out some nodes."""
    found = with_new_nodes(host, _call(control_planes, "network_rollout", {**options, "step": "outdated"})["rollout"])
    rollout = Rollout.of(control_planes, host, found)
    if not replace_agents(rollout, {**found, "implements_services": True}):
        return None
    _call(control_planes, "network_rollout", {**options, "step": "finish"})
    return rollout


def with_new_nodes(host: Host, found: Mapping[str, Any]) -> dict[str, Any]:
    """Do not skip the nodes that have joined in this run. They are not Ready only because their agent is starting.

    The DaemonSet might never update them: a node that is down stalls its rolling update.
    """
    known, playing = _linux_nodes(host), set(host["ansible_play_hosts"])
    new = [node for node in found["skipped"] if known.get(node) in playing and not _has_joined(host, known[node])]
    skipped = [node for node in found["skipped"] if node not in new]
    return {**found, "nodes": [*found["nodes"], *new], "skipped": skipped}


def replace_agents(rollout: Rollout, found: Mapping[str, Any]) -> bool:
    """Replace the pods of a DaemonSet with the strategy OnDelete; returns False if --limit left out some nodes."""
    name = found["name"]
    with rollout.test_pods(found):
        for node in rollout.hosts:
            _replace_or_stop(rollout, found, node)
    if rollout.left_out:
        Display().warning(
            f"{name} was not updated on {some(rollout.left_out)}, which did not take part in this run. Its rolling "
            "update stays suspended until a run of create_cluster includes these nodes."
        )
        return False
    rollout.warn_of_untested(name)
    return True


def _replace_or_stop(rollout: Rollout, found: Mapping[str, Any], node: str) -> None:
    try:
        _replace_agent(rollout, found, node)
    except KubeopsError as error:
        raise KubeopsError(
            f"the rollout of {found['name']} stopped at node {node}; the remaining nodes keep their current pods",
            seen=error.brief,
            fix="correct the cause, or restore the previous settings of the pod network, then run create_cluster "
            "again. It starts with this node",
        ) from error


def _replace_agent(rollout: Rollout, found: Mapping[str, Any], node: str) -> None:
    *untested, last = [found["name"], *(name for name, nodes in found.get("companions", {}).items() if node in nodes)]
    agent = {"namespace": found["namespace"], "node": node}
    for name in untested:
        rollout.in_cluster("network_rollout", step="agent", name=name, **agent)
    for pod in rollout.in_cluster("network_rollout", step="agent", image=rollout.image, name=last, **agent)["pods"]:
        rollout.pods[node] = pod
        pods = [pod, *neighbours(node, rollout.pods.values(), PEERS)]
        paths = {"paths": {"services": rollout.services}} if found.get("implements_services") else {}
        rollout.on_node(node, "node_verify", node_name=node, pods=pods, pod_to_pod=True, **paths)
    Display().display(f"{node}: {found['name']} was updated")


def proxy_settings(host: Host) -> dict[str, Any]:
    """The inventory's fields of KubeProxyConfiguration."""
    extra = (host["kubeops_kubeadm_extra"] or {}).get("KubeProxyConfiguration") or {}
    return merge(host["kubeops_kube_proxy_config"] or {}, extra)


def proxy_mode(host: Host) -> dict[str, Any] | None:
    """Options of the module kube_proxy_mode; None if this run cannot change the mode of a live cluster."""
    live = host.live.get("pod_subnets")
    if not live or host.joining is not None or not cluster.has_control_plane(host):
        return None
    if "kube-proxy" not in host["kubeops_addons"]:
        return None
    return {"mode": proxy_settings(host).get("mode") or DEFAULT_MODE}


def switch_proxy_mode(control_planes: ControlPlanes, host: Host, options: Mapping[str, Any]) -> dict[str, Any]:
    """Give every node the new mode. A node that fails its test gets its previous mode back, and the run stops."""
    planned = _call(control_planes, "kube_proxy_mode", options)
    found = planned.pop("rollout", None)
    if not found:
        return planned
    rollout, mode = Rollout.of(control_planes, host, found), options["mode"]
    if rollout.left_out:
        raise Refusal(
            f"kube-proxy's mode changes to {mode} on all nodes, but some do not take part in this run",
            seen=some(rollout.left_out),
            fix="run without --limit, and make sure that Ansible can reach these nodes",
            rule="kube_proxy.left_out",
        )
    if not host["ansible_check_mode"]:
        with rollout.test_pods(found):
            for node in rollout.hosts:
                _switch_or_revert(rollout, found, node, mode)
        rollout.warn_of_untested("kube-proxy")
    return {**planned, "mode": mode}


def _switch_or_revert(rollout: Rollout, found: Mapping[str, Any], node: str, mode: str) -> None:
    stored = yaml.safe_load(found["configuration"]) or {}
    wanted = stored if mode == found["stored"] else {**merge(stored, proxy_settings(rollout.host)), "mode": mode}
    try:
        _switch(rollout, found, node, mode, wanted)
    except KubeopsError as error:
        # After an interrupted run, the node may have the new mode already.
        previous = next(
            (candidate for candidate in (found["modes"].get(node), found["stored"]) if candidate and candidate != mode),
            "",
        )
        raise KubeopsError(
            f"kube-proxy does not work in {mode} mode on node {node}. {_revert(rollout, found, node, previous)}",
            seen=error.brief,
            fix="correct the cause, or restore the previous mode in kubeops_kube_proxy_config, then run "
            "create_cluster again. Until then, the other nodes keep the mode that they have now",
        ) from error
    Display().display(f"{node}: kube-proxy runs in {mode} mode, and Services work")


def _revert(rollout: Rollout, found: Mapping[str, Any], node: str, mode: str) -> str:
    """Return the outcome as a sentence."""
    if not mode:
        return "It has no other mode to return to"
    try:
        _switch(rollout, found, node, mode, None)
    except KubeopsError as error:
        return f"The node needs attention, because the return to {mode} mode failed too: {error.brief}"
    return f"The node is back in {mode} mode, and its Services work"


def _switch(
    rollout: Rollout, found: Mapping[str, Any], node: str, mode: str, configuration: Mapping[str, Any] | None
) -> None:
    """configuration: None for the one that this mode had before."""
    text = json.dumps(configuration, indent=2) if configuration else ""
    rollout.in_cluster("kube_proxy_mode", state="switched", mode=mode, node=node, configuration=text)
    api = [f"{bracket(found['api_address'])}:443"] if found["api_address"] else []
    rollout.on_node(
        node,
        "network_rollout",
        step="services",
        mode=mode,
        metrics=metrics_address(configuration or yaml.safe_load(found["configuration"]) or {}),
        services=[*api, *(rollout.services if rollout.pods else ())],
        pod=rollout.pods[node]["address"] if node in rollout.pods else "",
        settle=CALICO_SECONDS if found["calico"] else 0,
        timeout=rollout.host["cni_service_timeout"],
    )


def metrics_address(configuration: Mapping[str, Any]) -> str:
    """Where a node reaches its kube-proxy's metrics (SetDefaults_KubeProxyConfiguration in pkg/proxy/apis/config)."""
    default = "::1" if ":" in str(configuration.get("bindAddress") or "") else "127.0.0.1"
    given = str(configuration.get("metricsBindAddress") or default)
    has_port = given.count(":") == 1 or "]:" in given
    address, __, port = given.rpartition(":") if has_port else (given, "", str(METRICS_PORT))
    address = address.strip("[]")
    return f"{bracket({'': default, '0.0.0.0': '127.0.0.1', '::': '::1'}.get(address, address))}:{port}"


def finish_proxy_mode(host: Host, *, switched: Result) -> dict[str, Any] | None:
    """Options that remove the temporary settings; None unless this run had nodes to switch, or a change to finish."""
    mode = switched.get("mode")
    return {"mode": mode, "state": "finished", "timeout": host["cluster_verify_timeout"]} if mode else None


STEPS: Steps = {
    "pod_network": cluster_step("cni", "pod_network", pod_network, procedure=apply_pod_network),
    "kube_proxy_mode": cluster_step("cni", "kube_proxy_mode", proxy_mode, procedure=switch_proxy_mode),
    "finish_kube_proxy_mode": cluster_step_on_demand("cni", "kube_proxy_mode", finish_proxy_mode),
}
