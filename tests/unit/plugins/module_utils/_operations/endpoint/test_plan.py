# SPDX-License-Identifier: GPL-3.0-or-later
"""What is left to do for another endpoint, for every place where a run may have been killed."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.endpoint import plan
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.endpoint.plan import Cluster, Node, Wanted

NEW, OLD, OWN = "192.0.2.100:8443", "192.0.2.11:6443", "https://192.0.2.12:6443"
WANTED = Wanted(NEW, (OLD,))
CONFIGURATION = """apiServer: {{}}
clusterName: kubernetes
controlPlaneEndpoint: {}
kind: ClusterConfiguration
"""


@pytest.mark.parametrize(
    ("served", "can_sign", "missing", "refused"),
    [
        pytest.param({"cp1", "192.0.2.11"}, True, ["192.0.2.100"], [], id="begins"),
        pytest.param({"192.0.2.11", "192.0.2.100"}, True, None, [], id="done"),
        pytest.param({"192.0.2.100"}, True, ["192.0.2.11"], [], id="a control plane that joined since"),
        pytest.param({"192.0.2.11"}, False, None, ["endpoint.certificate"], id="CA kept elsewhere"),
        pytest.param({"192.0.2.11", "192.0.2.100"}, False, None, [], id="CA kept elsewhere, signed there"),
    ],
)
def test_certificate(served: set[str], can_sign: bool, missing: list[str] | None, refused: list[str]) -> None:
    planned = plan.certificate(WANTED, frozenset(served), can_sign=can_sign)
    assert [step.data["names"] for step in planned.steps] == ([missing] if missing else [])
    assert [one.rule for one in planned.refusals] == refused


def test_addresses_are_the_same_however_they_are_written() -> None:
    wanted = Wanted("[fd00::1]:8443")
    assert not plan.certificate(wanted, frozenset({"FD00:0:0:0:0:0:0:1"}), can_sign=True).changed


@pytest.mark.parametrize(
    ("seen", "steps"),
    [
        pytest.param(Node({"kubelet": f"https://{OLD}"}), [("kubeconfig", "kubelet.conf")], id="worker"),
        pytest.param(
            Node({"kubelet": f"https://{NEW}"}, kubelet_behind=True),
            [("restart", "kubelet")],
            id="killed before restart",
        ),
        pytest.param(Node({"kubelet": f"https://{NEW}"}), [], id="worker that has moved"),
        pytest.param(Node({"kubelet": "https://127.0.0.1:6443"}, kubelet_behind=True), [], id="proxy on the node"),
        pytest.param(
            Node({"admin": f"https://{OLD}", "super-admin": f"https://{OLD}", "kubelet": OWN, "scheduler": OWN}, OWN),
            [("kubeconfig", "admin.conf"), ("kubeconfig", "super-admin.conf")],
            id="control plane",
        ),
        pytest.param(
            Node({"admin": f"https://{NEW}", "super-admin": f"https://{OLD}", "kubelet": f"https://{OLD}"}, OWN),
            [("kubeconfig", "super-admin.conf"), ("kubeconfig", "kubelet.conf")],
            id="control plane, killed between files",
        ),
        pytest.param(
            Node({"admin": f"https://{OLD}", "kubelet": f"https://{OLD}"}, f"https://{OLD}"),
            [("kubeconfig", "admin.conf")],
            id="the only control plane was the endpoint",
        ),
        pytest.param(Node({"admin": OWN, "kubelet": OWN}, OWN), [], id="admin.conf for this node alone"),
    ],
)
def test_node(seen: Node, steps: list[tuple[str, str]]) -> None:
    planned = plan.node(WANTED, seen)
    assert [(step.action, step.target.rpartition("/")[2]) for step in planned.steps] == steps
    assert not planned.refusals


@pytest.mark.parametrize("wanted", [Wanted(NEW), Wanted(NEW, ("192.0.2.99:6443",))], ids=["none", "another"])
def test_an_endpoint_in_use_is_never_left_out(wanted: Wanted) -> None:
    found = [
        plan.node(wanted, Node({"kubelet": f"https://{OLD}"})),
        plan.cluster(wanted, Cluster(CONFIGURATION.format(OLD))),
        plan.cluster(wanted, Cluster(CONFIGURATION.format(NEW), proxy=f"https://{OLD}")),
    ]
    for planned in found:
        (refused,) = planned.refusals
        assert (refused.rule, refused.variable, planned.changed) == ("endpoint.old", "kubeops_old_endpoints", False)
        assert f"kubeops_old_endpoints: ['{OLD}']" in refused.fix


BEGINS = Cluster(CONFIGURATION.format(OLD), f"https://{OLD}", f"https://{OLD}")
PROXY = replace(BEGINS, proxy=f"https://{NEW}")
INFO = replace(PROXY, info=f"https://{NEW}")
DONE = replace(
    INFO, configuration='apiServer:\n  certSANs:\n  - 192.0.2.11\ncontrolPlaneEndpoint: "192.0.2.100:8443"\n'
)


@pytest.mark.parametrize(
    ("seen", "steps"),
    [
        pytest.param(BEGINS, [plan.KUBE_PROXY, plan.PROXY_PODS, plan.CLUSTER_INFO, plan.KUBEADM_CONFIG], id="begins"),
        pytest.param(
            replace(PROXY, proxy_behind=True),
            [plan.PROXY_PODS, plan.CLUSTER_INFO, plan.KUBEADM_CONFIG],
            id="killed before kube-proxy restarts",
        ),
        pytest.param(PROXY, [plan.CLUSTER_INFO, plan.KUBEADM_CONFIG], id="killed after kube-proxy"),
        pytest.param(INFO, [plan.KUBEADM_CONFIG], id="killed before the end"),
        pytest.param(DONE, [], id="done"),
        pytest.param(replace(DONE, proxy="", info=""), [], id="without kube-proxy and cluster-info"),
        pytest.param(Cluster("apiServer: {}\n"), [plan.KUBEADM_CONFIG], id="made without an endpoint"),
    ],
)
def test_cluster(seen: Cluster, steps: list[str]) -> None:
    planned = plan.cluster(WANTED, seen)
    assert [step.target for step in planned.steps] == steps
    assert not planned.refusals


def test_the_old_name_leaves_the_configuration_with_the_old_endpoint() -> None:
    """Where the inventory says which names there are; otherwise the cluster keeps those that it has."""
    assert not plan.cluster(Wanted(NEW), DONE).changed
    (step,) = plan.cluster(Wanted(NEW, names=("api.example.com",)), DONE).steps
    assert "api.example.com" in step.data["text"]
    assert "192.0.2.11" not in step.data["text"]


@pytest.mark.parametrize(
    ("own", "kubelet"), [(OWN, OWN), ("", "https://127.0.0.1:8443")], ids=["control plane", "worker"]
)
def test_a_component_at_the_loopback_address_stays_with_its_own_api_server(own, kubelet):
    wanted, loopback = Wanted("127.0.0.1:8443", ("127.0.0.1:6443",)), "https://127.0.0.1:6443"
    planned = plan.node(wanted, Node({"admin": loopback, "kubelet": loopback}, own))
    assert {step.data["name"]: step.data["url"] for step in planned.steps} == {"admin": wanted.url, "kubelet": kubelet}
    assert not plan.node(wanted, Node(planned.after, own)).changed
