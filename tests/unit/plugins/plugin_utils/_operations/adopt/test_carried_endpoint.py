# SPDX-License-Identifier: GPL-3.0-or-later
"""Which endpoint a cluster has after its take-over, and whether Cilium follows."""

from __future__ import annotations

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.adopt import carried_endpoint

LOCAL = {"kubeops_load_balancer": "local", "kubeops_endpoint": "127.0.0.1:8443"}
PUBLISHED = "10.8.0.2:6443"


@pytest.mark.parametrize(
    ("endpoint", "expected"),
    [
        (PUBLISHED, LOCAL),
        ("cp1:6443", LOCAL),
        ("localhost:6443", LOCAL),
        ("127.0.0.1:8443", {}),
        ("10.8.0.100:6443", {}),
        ("10.8.0.2:8383", {}),
        ("lb-apiserver.kubernetes.local:6443", {}),
    ],
)
def test_only_a_single_api_server_is_replaced(endpoint, expected):
    assert carried_endpoint.variables(endpoint, 6443, ["cp1", "10.8.0.2"], proxied=False) == expected


@pytest.mark.parametrize(
    ("endpoint", "expected"), [("10.8.0.9:6443", LOCAL), ("lb:443", LOCAL), ("127.0.0.1:9443", {})]
)
def test_nodes_with_nginx_proxy_keep_a_load_balancer_of_their_own(endpoint, expected):
    assert carried_endpoint.variables(endpoint, 6443, ["cp1", "10.8.0.2"], proxied=True) == expected


def test_a_load_balancer_is_not_among_the_old_endpoints():
    assert carried_endpoint.old("lb:6443", 6443, "lb:6443") == ["localhost:6443", "127.0.0.1:6443"]


@pytest.mark.parametrize(
    ("cni", "host", "endpoint", "follows"),
    [
        ("cilium", "localhost", "127.0.0.1:8443", True),
        ("cilium", "auto", "127.0.0.1:8443", True),
        ("cilium", "auto", PUBLISHED, False),
        ("cilium", "10.8.0.100", "127.0.0.1:8443", False),
        ("none", "localhost", "127.0.0.1:8443", False),
    ],
)
def test_cilium_loses_only_an_address_that_the_cluster_leaves(cni, host, endpoint, follows):
    values = {"k8sServiceHost": host, "k8sServicePort": "6443", "MTU": 1400}
    given = {"kubeops_cni": cni, "kubeops_addons": [], "kubeops_cilium": {"version": "1.20.6", "values": values}}
    found = carried_endpoint.cilium(given, PUBLISHED, 6443, endpoint)
    assert found == ({"kubeops_cilium": {"version": "1.20.6", "values": {"MTU": 1400}}} if follows else {})


def test_beside_kube_proxy_cilium_gets_the_new_address():
    values = {"k8sServiceHost": "localhost", "k8sServicePort": "6443"}
    given = {"kubeops_cni": "cilium", "kubeops_addons": ["kube-proxy"], "kubeops_cilium": {"values": values}}
    found = carried_endpoint.cilium(given, PUBLISHED, 6443, "127.0.0.1:8443")
    assert found == {"kubeops_cilium": {"values": {"k8sServiceHost": "127.0.0.1", "k8sServicePort": "8443"}}}
    assert carried_endpoint.cilium({**given, **found}, PUBLISHED, 6443, "127.0.0.1:8443") == {}
