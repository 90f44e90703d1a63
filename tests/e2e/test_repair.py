# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes of a healthy cluster lose their etcd data, their admin.conf or their Node object, and clients do not notice."""

from __future__ import annotations

import json
import shlex
import time
from collections.abc import Callable

import pytest

from .cluster import FULL_ONLY, Cluster, KeptConnection, Probe
from .conftest import own_lab
from .etcd_gateway import STACKED, ask, assert_same_content
from .test_outage import ROUTES, endpoint, pod_range

pytestmark = FULL_ONLY

CONTROL_PLANES = ("cp1", "cp2", "cp3")
NODES = "cp1:control_plane,cp2:control_plane,cp3:control_plane,w1:workers"
ALL = [*CONTROL_PLANES, "w1"]
# Longer than etcd needs to bootstrap a new cluster, and haproxy to send clients there.
NOTICED_SECONDS = 30.0
# Longer than it takes haproxy to find all API servers unhealthy.
SLOW_SECONDS = 9.0
AGNHOST = "registry.k8s.io/e2e-test-images/agnhost:2.53"


@pytest.fixture(scope="module")
def whole(make_cluster: Callable[[str, str, str], Cluster], version: str) -> Cluster:
    """Its API servers ask other members of etcd, too."""
    flags = {"etcd-servers": "https://127.0.0.1:2379,https://127.0.0.1:2378"}
    return make_cluster(own_lab("repair"), version, NODES).created(kubeops_api_server_extra_args=flags)


def etcd_members(cluster: Cluster) -> dict[str, str]:
    """Name -> id, as a quorum has them."""
    members = ask(cluster, "cp2", STACKED, "/v3/cluster/member/list", '{"linearizable": true}')["members"]
    assert isinstance(members, list)
    return {entry["name"]: entry["ID"] for entry in members}


def test_load_balancers_of_an_earlier_release_change_without_dropping_connections(whole: Cluster) -> None:
    """Their frontend had the name of the backend. Nothing else changes in a second run."""
    for node in CONTROL_PLANES:
        assert "--initial-cluster-state=existing" in whole.sh(node, "cat /etc/kubernetes/manifests/etcd.yaml")
        whole.sh(node, "sed -i 's/^frontend endpoint/frontend kube-apiserver/' /etc/haproxy/haproxy.cfg")
        whole.sh(node, "systemctl reload haproxy")
    client = endpoint(whole)
    with KeptConnection(client.host, client.port).running() as kept, client.running():
        run = whole.run()
    assert run.rc == 0, run.tail()
    assert run.changed_hosts == dict.fromkeys(CONTROL_PLANES, 1), run.changed_tasks
    assert not kept.lost and kept.requests, kept.lost
    assert client.failures == []


def test_api_servers_answer_while_etcd_is_slow_for_all(whole: Cluster) -> None:
    """None is healthy then, and what needs no etcd is answered. Only a connection that was open may be lost."""
    balanced = endpoint(whole)
    with Probe(balanced.host, balanced.port).running() as client:
        for node in CONTROL_PLANES[1:]:
            whole.sh(node, "pkill -STOP -x etcd")
        time.sleep(SLOW_SECONDS)
        for node in CONTROL_PLANES[1:]:
            whole.sh(node, "pkill -CONT -x etcd")
        time.sleep(SLOW_SECONDS)
    print(f"etcd stood still: {len(client.failures)} of {client.requests} requests failed")
    assert client.failed_in_a_row < 2, client.failures


@pytest.mark.parametrize("node", CONTROL_PLANES)
def test_a_control_plane_loses_its_etcd_data(whole: Cluster, node: str) -> None:
    """No second cluster begins, no request fails, and the node is repaired."""
    with endpoint(whole).running() as probe:
        whole.sh(node, "rm -rf /var/lib/etcd/* && pkill -9 -x etcd")
        time.sleep(NOTICED_SECONDS)
        at_once = list(probe.failures)
        print(f"{node} lost its data: {len(at_once)} of {probe.requests} requests failed")
        run = whole.run(playbook="rescue_etcd", extra={"kubeops_confirm": "kubernetes", "member": node})
    print(f"repaired in {run.seconds:.1f} s; {len(probe.failures)} of {probe.requests}, slowest {probe.slowest:.1f} s")
    assert run.rc == 0, run.tail()
    assert sorted(etcd_members(whole)) == list(CONTROL_PLANES)
    assert_same_content(whole, CONTROL_PLANES, STACKED)
    whole.assert_healthy(ALL)
    assert probe.failures == []


def test_an_api_server_of_another_cluster_gets_no_clients(whole: Cluster) -> None:
    """Its etcd begins alone on an empty disk. The token gives it another id than the founder of this cluster had."""
    manifests, own = "/etc/kubernetes/manifests", f"cp1=https://{whole.address('cp1')}:2380"
    alone = (
        f"s/--initial-cluster-state=.*/--initial-cluster-token=other/; s|--initial-cluster=.*|--initial-cluster={own}|"
    )
    whole.sh("cp1", f"mv {manifests}/{{etcd,kube-apiserver}}.yaml /root")
    whole.sh("cp1", "timeout 120 sh -c 'while pidof etcd kube-apiserver; do sleep 1; done' && rm -rf /var/lib/etcd/*")
    with endpoint(whole).running() as probe:
        whole.sh("cp1", f"sed '{alone}' /root/etcd.yaml > {manifests}/etcd.yaml")
        whole.sh(
            "cp1", f"sed 's|,https://127.0.0.1:2378||' /root/kube-apiserver.yaml > {manifests}/kube-apiserver.yaml"
        )
        direct = f"kubectl --kubeconfig /etc/kubernetes/admin.conf --server https://{whole.address('cp1')}:6443"
        whole.sh("cp1", f"timeout 240 sh -c 'until {direct} get --raw /readyz; do sleep 2; done'")
        time.sleep(NOTICED_SECONDS)
    assert "HTTP 403" in str(Probe(whole.address("cp1"), 6443, of=whole).once()), "it knows no administrator"
    print(f"beside an API server of another cluster: {len(probe.failures)} of {probe.requests} requests failed")
    run = whole.run(playbook="rescue_etcd", extra={"kubeops_confirm": "kubernetes", "member": "cp1"})
    assert run.rc == 0, run.tail()
    assert Probe(whole.address("cp1"), 6443, of=whole).once() is None
    run = whole.run(extra={"kubeops_manual_settings": "drop"})  # the rescue has kept the token
    assert run.rc == 0, run.tail()
    assert "initial-cluster-token" not in whole.sh("cp1", f"cat {manifests}/etcd.yaml")
    whole.assert_healthy(ALL)
    assert probe.failures == []


def test_what_was_deleted_is_regenerated_and_nothing_is_reset(whole: Cluster) -> None:
    before, old_range = etcd_members(whole), pod_range(whole, "cp3")
    whole.kubectl("cp1", "delete node cp3")
    whole.sh("cp1", "rm /etc/kubernetes/admin.conf")
    run = whole.run(extra={"kubeops_on_partial": "reset"})
    assert run.rc == 0, run.tail()
    assert {task.partition(" : ")[2] for task, host in run.changed_tasks if host == "cp1"} == {
        "Recreate missing files and objects of a working control plane",
        *([ROUTES] if pod_range(whole, "cp3") != old_range else []),
    }
    assert etcd_members(whole) == before, "a member left and joined anew"
    whole.assert_healthy(ALL)
    labels = whole.kubectl("cp1", "get node cp3 -o jsonpath='{.metadata.labels}{.spec.taints}'")
    assert labels.count("node-role.kubernetes.io/control-plane") == 2, labels


def test_pods_of_a_worker_live_again_after_its_node_was_deleted(whole: Cluster) -> None:
    """They would keep addresses of the range that the Node had."""
    there = json.dumps({"spec": {"nodeName": "w1"}})
    whole.kubectl("cp1", f"run bare --image={AGNHOST} --overrides='{there}' -- netexec --http-port=8080")
    whole.kubectl("cp1", f"create deployment web --image={AGNHOST} --replicas=2 -- /agnhost netexec --http-port=8080")
    whole.kubectl("cp1", "wait --for=condition=Ready pod/bare --timeout=60s")
    whole.kubectl("cp1", "rollout status deployment/web --timeout=60s")
    before = whole.kubectl("cp1", "get node w1 -o jsonpath='{.spec.podCIDR} {.metadata.uid}'").split()
    # Before the garbage collector takes the pods. The kubelet registers when it starts, and another Node has the range.
    whole.kubectl("cp1", "delete node w1")
    other = json.dumps({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "other"}})
    whole.sh("cp1", f"echo {shlex.quote(other)} | kubectl --kubeconfig /etc/kubernetes/admin.conf create -f -")
    whole.kubectl("cp1", "wait --for=jsonpath='{.spec.podCIDR}' node/other --timeout=60s")
    whole.sh("w1", "systemctl restart kubelet")
    whole.kubectl("cp1", "wait --for=create node/w1 --timeout=60s")
    whole.kubectl("cp1", "wait --for=jsonpath='{.spec.podCIDR}' node/w1 --timeout=60s")
    whole.kubectl("cp1", "delete node other")
    run = whole.run(extra={"kubeops_on_partial": "resume"})
    assert run.rc == 0, run.tail()
    after = whole.kubectl("cp1", "get node w1 -o jsonpath='{.spec.podCIDR} {.metadata.uid}'").split()
    assert before[0] != after[0] and before[1] != after[1]
    print(f"the range of w1 was {before[0]} and is {after[0]}; changed: {sorted(run.changed_tasks)}")
    pods = json.loads(whole.kubectl("cp1", "get pods -o json"))["items"]
    assert sorted(pod["metadata"]["name"].partition("-")[0] for pod in pods) == ["bare", "web", "web"]
    for name in (pod["metadata"]["name"] for pod in pods):
        path = f"/api/v1/namespaces/default/pods/{name}:8080/proxy/hostname"
        assert whole.kubectl("cp2", f"get --raw {path}").strip() == name
    again = whole.run()
    assert again.rc == 0 and again.changed_hosts == {}, again.changed_tasks


def test_a_former_member_is_resumed_with_its_node_object_and_emptied_only_where_confirmed(whole: Cluster) -> None:
    whole.sh("w1", "mv /var/lib/kubelet/config.yaml /root/")
    before = whole.kubectl("cp1", "get node w1 -o jsonpath='{.metadata.uid}'")
    refused = whole.run("--limit", "w1", extra={"kubeops_on_partial": "reset"})
    assert refused.rc != 0 and "kubeops_confirm" in refused.refusals, refused.tail()
    assert refused.changed_hosts == {}, refused.changed_tasks
    run = whole.run("--limit", "w1", extra={"kubeops_on_partial": "resume"})
    assert run.rc == 0, run.tail()
    assert whole.kubectl("cp1", "get node w1 -o jsonpath='{.metadata.uid}'") == before
    whole.assert_healthy(ALL)
