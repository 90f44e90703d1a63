# SPDX-License-Identifier: GPL-3.0-or-later
"""migrate_cluster moves one cluster from flannel to Cilium, and then replaces kube-proxy, under load.

The tests run in this order. On a kept lab, a test that failed continues its migration. KUBEOPS_E2E_NODES chooses
other nodes than the usual five. pytest -s shows the seconds and the failed requests of each step.
"""

from __future__ import annotations

import os
import re
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from tests.virtual_machine import eventually

from . import cilium, load, migration, traffic
from .cluster import FIVE_NODES, FULL_ONLY, Cluster
from .conftest import own_lab
from .migration import MIGRATE, Network, not_refused, run, said, succeeds
from .replicas import deployment
from .test_migrate_cluster import (
    NEEDS_FLANNEL,
    POLICY,
    admitted,
    problems_of_a_pause,
    starting_from,
    stops_before_the_third_node,
)

pytestmark = [FULL_ONLY, NEEDS_FLANNEL]

LAB = own_lab("to-cilium")
CONSENT = {"plan_upgrade_skip": {"migration.policy_enforcement": "a test"}}
WITH_PROXY, WITHOUT_PROXY = ({"kubeops_addons": addons} for addons in (["coredns", "kube-proxy"], ["coredns"]))
# One in each phase.
NETWORK_TASKS = ("Install Cilium's chart", "Restart the node's remaining pods", "Deploy Cilium's chart as")
PROXY_TASKS = ("Let Cilium's next agents reach", "Set the Node's label", "Deploy Cilium's chart as")
PROXY_RULES = re.compile(r"KUBE-(SERVICES|SVC|SEP|NODEPORTS|FORWARD|POSTROUTING|PROXY)|kube-proxy")
NODE_PORT = """
apiVersion: v1
kind: Service
metadata: {name: node-port}
spec: {type: NodePort, selector: {app: store}, ports: [{port: 8080, nodePort: 30080}]}
"""


def with_cilium(**values: object) -> dict[str, Any]:
    """The inventory's variables, with more values of the chart."""
    given = cilium.variables()
    given["kubeops_cilium"]["values"].update(values)
    return given


def choose(cluster: Cluster, plugin: str) -> None:
    """Edit the inventory."""
    cluster.extra_vars.pop("kubeops_cilium", None)
    cluster.extra_vars.update(with_cilium() if plugin == "cilium" else {"kubeops_cni": plugin})


def started(cluster: Cluster) -> Cluster:
    """A new cluster with flannel, or a kept one with its current settings."""
    if not cluster.sh("w1", "ls /etc/kubernetes/kubelet.conf", check=False):
        succeeds(cluster, playbook="create_cluster", kubeops_cni="flannel")
    eventually(lambda: bool(cluster.nodes()), 120)  # a kept lab may have just been powered on
    choose(cluster, Network.live(cluster).cni)
    cluster.extra_vars.update(WITH_PROXY if has_proxy(cluster) else WITHOUT_PROXY)
    return cluster


@pytest.fixture(scope="module")
def cluster(make_cluster: Callable[[str, str, str], Cluster], version: str) -> Cluster:
    cilium.versions()
    return started(make_cluster(LAB, version, os.environ.get("KUBEOPS_E2E_NODES", FIVE_NODES)))


def has_proxy(cluster: Cluster) -> bool:
    return "kube-proxy" in cluster.kubectl("cp1", "-n kube-system get daemonsets -o name")


def changed_nodes(cluster: Cluster) -> list[str]:
    return [node["metadata"]["name"] for node in load.items(cluster, "nodes -l kubeops.io/migrated")]


def nodes_with_proxy_rules(cluster: Cluster) -> list[str]:
    shown = "iptables-save; ip6tables-save; nft list tables"
    return [node for node in cluster.nodes() if PROXY_RULES.search(cluster.sh(node, shown))]


def node_port_problems(cluster: Cluster) -> list[str]:
    """Each node's port, from another node. A node that goes back has lost routes unless they were set again."""
    load.apply(cluster, NODE_PORT)
    cluster.kubectl("cp1", "rollout status statefulset/store --timeout=120s")
    nodes, problems = list(cluster.nodes()), []
    for source, target in zip(nodes, [*nodes[1:], nodes[0]]):
        url = f"http://{cluster.address(target)}:30080"
        request = f"python3 -c 'import urllib.request as u; u.urlopen(\"{url}\", timeout=3)'"
        script = f"for i in 1 2 3; do {request} && break; sleep 1; done\n" + f"{request} || echo failed\n" * 8
        if "failed" in cluster.sh(source, script, check=False):
            problems.append(f"{source} does not reach the node port of {target}")
    return problems


def restart_flannel(cluster: Cluster) -> None:
    """On a changed node, where it takes back the routes that Cilium has replaced."""
    own = f"-l app=flannel --field-selector spec.nodeName={changed_nodes(cluster)[0]}"
    cluster.kubectl("cp1", f"-n kube-flannel delete pods {own}")
    cluster.kubectl("cp1", "-n kube-flannel rollout status daemonset/kube-flannel-ds --timeout=120s")


def paused(cluster: Cluster, directory: Path) -> list[str]:
    """Stop with two changed nodes, and return what does not work then."""
    if len(changed_nodes(cluster)) < 2:
        stops_before_the_third_node(cluster, directory)
    assert len(changed_nodes(cluster)) == 2
    traffic.verify(cluster, list(cluster.nodes()))
    return node_port_problems(cluster) + problems_of_a_pause(cluster)


def killed_and_finished(cluster: Cluster, tasks: tuple[str, ...]) -> list[str]:
    """A kept lab may be past the earlier phases."""
    problems = [
        problem
        for task in tasks[-1 if changed_nodes(cluster) else 0 :]
        for problem in migration.killed_in(cluster, task)
    ]
    succeeds(cluster)
    return problems


def unenforced(cluster: Cluster) -> list[str]:
    for workload in ("deployment/guarded", "statefulset/store"):
        cluster.kubectl("cp1", f"rollout status {workload} --timeout=120s")
    sources = admitted(cluster)
    return [] if sources == ["traffic"] else [f"the NetworkPolicy admits {sources}, not only traffic"]


def test_refusals(cluster: Cluster) -> None:
    """migrate_cluster runs in check mode, so that a missing refusal does not ruin the cluster."""
    starting_from(cluster, "flannel")
    load.apply(cluster, deployment("guarded"), POLICY)
    refused = run(cluster, "--check", **with_cilium(routingMode="native", tunnelPort=8472))
    problems = [
        problem
        for reason in ("set tunnelPort: 8473", "routingMode: native", r"policy_enforcement.*default/only-traffic")
        for problem in not_refused(refused, "Cilium", reason)
    ]
    problems += not_refused(run(cluster, playbook="create_cluster", **with_cilium()), "create_cluster", MIGRATE)
    assert not problems, "\n".join(problems)


def test_to_cilium_is_stopped_and_reversed(cluster: Cluster, tmp_path: Path) -> None:
    new = replace(starting_from(cluster, "flannel"), cni="cilium")
    load.apply(cluster, deployment("guarded"), POLICY)
    with migration.verified(cluster, "flannel to Cilium and back", old=new) as problems:
        choose(cluster, "cilium")
        cluster.extra_vars.update(CONSENT)
        problems.extend(paused(cluster, tmp_path))
        restart_flannel(cluster)
        problems.extend(node_port_problems(cluster))
        choose(cluster, "flannel")
        succeeds(cluster)
        problems.extend(node_port_problems(cluster))
    assert unenforced(cluster) == []


def test_to_cilium_is_killed_in_each_phase(cluster: Cluster) -> None:
    starting_from(cluster, "flannel")
    load.apply(cluster, deployment("guarded"), POLICY)
    with migration.verified(cluster, "flannel to Cilium") as problems:
        choose(cluster, "cilium")
        cluster.extra_vars.update(CONSENT)
        if not changed_nodes(cluster) and "UDP port 8473" not in said(succeeds(cluster, "--check")):
            problems.append("the plan does not name the tunnel's port")
        problems.extend(killed_and_finished(cluster, NETWORK_TASKS))
        problems.extend(unenforced(cluster) + node_port_problems(cluster))
    assert "dstport 8473" in cluster.sh("w1", "ip -details link show cilium_vxlan")
    controller = re.compile(r"kubeops-network-policies|KUBE-(ROUTER|NWPLCY|POD-FW)")
    assert not [
        node for node in cluster.nodes() if controller.search(cluster.sh(node, migration.NODE_STATE, check=False))
    ]


def needs_cilium_beside_proxy(cluster: Cluster) -> None:
    starting_from(cluster, "cilium")
    if not has_proxy(cluster):
        pytest.skip("the cluster has no kube-proxy")


def test_replacing_kube_proxy_is_killed_in_each_phase(cluster: Cluster) -> None:
    needs_cilium_beside_proxy(cluster)
    load.apply(cluster, deployment("guarded"), POLICY)
    with migration.verified(cluster, "kube-proxy to Cilium") as problems:
        cluster.extra_vars.update(WITHOUT_PROXY)
        problems.extend(not_refused(run(cluster, "--check", playbook="create_cluster"), "create_cluster", MIGRATE))
        if "remove kube-proxy" not in said(succeeds(cluster, "--check")):
            problems.append("the plan does not name the removal of kube-proxy")
        problems.extend(killed_and_finished(cluster, PROXY_TASKS))
        problems.extend(unenforced(cluster) + node_port_problems(cluster))
    objects = cluster.kubectl("cp1", f"get {migration.KINDS},roles,rolebindings,ciliumnodeconfigs -A -o name").split()
    assert [name for name in objects if re.search(r"/kube-proxy|kubeadm:node-proxier|migration", name)] == []
    assert nodes_with_proxy_rules(cluster) == []


def test_a_new_node_joins(cluster: Cluster) -> None:
    starting_from(cluster, "cilium")
    migration.new_node_joins(cluster)
    assert migration.leftovers(cluster, Network("flannel")) == []
