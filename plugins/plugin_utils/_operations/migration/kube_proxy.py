# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans the replacement of kube-proxy with Cilium's implementation of Services."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from typing import Any, cast

from ....module_utils._core.finding import ERROR, WARNING, Finding, some
from ....module_utils._operations.migration import network_cluster
from ....module_utils._operations.migration.kube_proxy import NAME, State
from ....module_utils._operations.migration.network_model import CILIUM
from ....module_utils._operations.migration.record import FINISH
from ..._run.host import Host
from . import cilium_rules
from .model import Part, Scene, work
from .replaced_settings import CLUSTER, loss

KIND, VARIABLE, RULE = "kube_proxy", "kubeops_addons", "migration.kube_proxy"
NODE_SECONDS = 60
# The values of Cilium's chart that take the place of kube-proxy's settings.
SUCCESSORS = {
    "nodePortAddresses": "nodePort.addresses",
    "metricsBindAddress": "prometheus.enabled",
    "healthzBindAddress": "kubeProxyReplacementHealthzBindAddr",
}


def questions(host: Host) -> dict[str, Any]:
    """Services are many, so they are read only if they may matter."""
    return {"services": host["kubeops_cni"] == CILIUM and NAME not in host.get(VARIABLE, [NAME])}


def plan(scene: Scene) -> Part:
    """A migration begins if the inventory's add-ons lack the kube-proxy of a cluster with Cilium."""
    state, entry = cast(State, scene.cluster["kinds"][KIND]), scene.entry(KIND)
    network = cast(network_cluster.State, scene.cluster["kinds"]["network"])
    given = scene.given(scene.host.name, VARIABLE)
    forward = given is not None and NAME not in given
    if entry and given is None:
        return Part(entry=entry, findings=[_no_way_back(ERROR, f"set {VARIABLE} to [coredns], and finish it")])
    if entry and not forward:
        return Part(entry=entry, findings=[_no_way_back(ERROR, f"remove {NAME} from {VARIABLE} again, and finish it")])
    if not entry and not (forward and state["runs"] and network["networks"] == [CILIUM]):
        return Part()
    if refused := list(_unable(scene.host, forward=forward)):
        # The user may run kube-proxy without kubeadm, and want another kind of change.
        return Part(
            entry=entry or {}, findings=refused if entry else [replace(found, level=WARNING) for found in refused]
        )
    finishing = bool(scene.record and scene.record["phase"] == FINISH)  # which removes the labels
    labelled = {name for name, node in network["nodes"].items() if node["labelled"]}
    wanted, other = ("Cilium", NAME) if forward else (NAME, "Cilium")
    line = work(f"restart Cilium's agent, and let {wanted} implement its Services", f"{other} does", NODE_SECONDS)
    due = [] if finishing else [host for host, node in scene.nodes.items() if (node["name"] in labelled) != forward]
    first = work(f"let each Node's label choose {NAME} or Cilium, and restart {NAME}", "nodes change one at a time", 60)
    last = "restart Cilium's agents with the inventory's values" + (f", and remove {NAME}" if forward else "")
    return Part(
        entry=entry or {"text": f"the implementation of Services from {NAME} to Cilium"},
        wanted=forward,
        settings={"forward": forward},
        nodes={host: [line] for host in due},
        prepares=forward,
        needs_all=cilium_rules.NEEDS_ALL,
        stops_static_pods=False,
        before=[first] if forward else [],
        after=[work(last, "every node has been changed", 30 * len(network["nodes"]))],
        changes=("network", NAME, "kubeadm-config"),
        findings=[] if entry else [*_obstacles(scene.host, state), _no_way_back(WARNING, "try it on a test cluster")],
    )


def _no_way_back(level: str, fix: str) -> Finding:
    """Its steps have not been tested on a cluster."""
    return Finding(
        "migration.one_way", level, f"once it has begun, the replacement of {NAME} cannot go back", fix, CLUSTER
    )


def _unable(host: Host, *, forward: bool) -> Iterator[Finding]:
    """For every run, because the last one applies the inventory's values."""
    if host["kubeops_cni"] != CILIUM:
        message = f"{NAME} can be replaced only by a Cilium that this collection manages"
        fix = f"set it to cilium, or put {NAME} back into {VARIABLE}"
        yield Finding(RULE, ERROR, message, fix, variable="kubeops_cni", value=host["kubeops_cni"])
        return
    yield from cilium_rules.not_from_chart(host)
    yield from cilium_rules.incompatible(host, cilium_rules.OWN_CONFIGURATION)
    if forward and str(cilium_rules.values_of(host)["kubeProxyReplacement"]).lower() != "true":
        message, fix = f"keeps Cilium from replacing {NAME}", f"remove that value, or put {NAME} back into {VARIABLE}"
        yield Finding(RULE, ERROR, message, fix, (), "kubeops_cilium", "kubeProxyReplacement: false")


def _obstacles(host: Host, state: State) -> Iterator[Finding]:
    values = cilium_rules.values_of(host)
    if state["mode"] == "ipvs":
        message = f"a migration begins with {NAME} in the mode iptables or nftables, but it has ipvs"
        fix = f"put {NAME} back into {VARIABLE}, change the mode in kubeops_kube_proxy_config, and run create_cluster"
        yield Finding(RULE, ERROR, message, fix, CLUSTER)
    if state["sctp"] and not cilium_rules.value(values, "sctp.enabled"):
        message = f"Cilium would not implement the SCTP ports of these Services: {some(state['sctp'])}"
        yield loss(host, "migration.sctp", message, "set sctp.enabled in the values of kubeops_cilium")
    lost = [name for name in state["settings"] if not cilium_rules.value(values, SUCCESSORS.get(name, name))]
    if "nodePortAddresses" in lost:
        message = f"{NAME} serves node ports only on some addresses, and Cilium would choose its own"
        yield loss(host, "migration.node_ports", message, "set nodePort.addresses in the values of kubeops_cilium")
    if others := [name for name in lost if name != "nodePortAddresses"]:
        known = "".join(f"; for {name}, Cilium has {SUCCESSORS[name]}" for name in others if name in SUCCESSORS)
        message = f"these settings of {NAME} are not carried over to Cilium: {', '.join(others)}"
        yield Finding("migration.settings", WARNING, message, f"check that nothing depends on them{known}", CLUSTER)
    if state["balanced"] and not values.get(SUCCESSORS["healthzBindAddress"]):
        message = f"the load balancers of {some(state['balanced'])} may check {NAME}'s port 10256, which will be closed"
        fix = f"if they do, set {SUCCESSORS['healthzBindAddress']}: 0.0.0.0:10256 in the values of kubeops_cilium"
        yield loss(host, "migration.health_port", message, fix)
