# SPDX-License-Identifier: GPL-3.0-or-later
"""A real API server with Calico's CustomResourceDefinitions accepts the manifest with its settings. No agent runs."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._network.cni import calico, calico_settings

from tests import bare_cluster, published_charts
from tests.e2e.cluster import FULL_ONLY, PlaybookRun

VERSIONS = sorted(published_charts.bundled("manifest", "calico"))
pytestmark = [FULL_ONLY, pytest.mark.skipif(not VERSIONS, reason="the bundle has no manifest of Calico")]
AGENT = f"/apis/apps/v1/namespaces/kube-system/daemonsets/{calico.NODE}"
CONFIG = f"/api/v1/namespaces/kube-system/configmaps/{calico_settings.CONFIG}"
PEERS = [
    {"address": "192.0.2.1", "as_number": 64601},
    {"address": "2001:db8::2", "as_number": 4200000000, "node_selector": "rack == 'b'"},
]
SETTINGS = {
    "kubeops_calico_encapsulation": "ipip",
    "kubeops_calico_mtu": 1400,
    "kubeops_calico_as_number": 64600,
    "kubeops_calico_bgp_peers": PEERS,
    "kubeops_pod_subnet": "10.244.0.0/16,fd00:244::/56",
}


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[bare_cluster.BareCluster]:
    with bare_cluster.running(tmp_path_factory.mktemp("calico"), ["cp1"]) as made:
        yield made


def run(cluster: bare_cluster.BareCluster, *options: str, fails: bool = False, **variables: Any) -> PlaybookRun:
    """Simulated pods have no network, so the traffic test is off."""
    manifest = {"kubeops_cni": "calico", "cni_manifest": f"bundle:calico@{VERSIONS[-1]}"}
    done = cluster.run("cni", *options, cluster_verify_depth="quick", **manifest, **{**SETTINGS, **variables})
    assert (done.rc != 0) == fails, done.tail()
    return done


def specs(cluster: bare_cluster.BareCluster, resource: str) -> list[dict[str, Any]]:
    return [one["spec"] for one in cluster.api.items(f"/apis/{calico_settings.API}/{resource}")]


def test_ip_in_ip_with_bgp_peers_dual_stack_and_an_mtu(cluster: bare_cluster.BareCluster) -> None:
    predicted = run(cluster, "--check")
    assert predicted.changed_tasks and cluster.api.get(AGENT) is None
    assert run(cluster).changed_tasks == predicted.changed_tasks
    env = {one["name"]: one.get("value") for one in calico.container(cluster.api.get(AGENT) or {})["env"]}
    assert (env[calico.POOL_IPIP], env["CALICO_IPV6POOL_CIDR"]) == ("Always", "fd00:244::/56")
    config = (cluster.api.get(CONFIG) or {})["data"]
    assert (config["veth_mtu"], config["calico_backend"]) == ("1400", "bird")
    assert [one["asNumber"] for one in specs(cluster, "bgpconfigurations")] == [64600]
    assert specs(cluster, "bgppeers") == [
        {"peerIP": "192.0.2.1", "asNumber": 64601},
        {"peerIP": "2001:db8::2", "asNumber": 4200000000, "nodeSelector": "rack == 'b'"},
    ]
    assert not run(cluster).changed_tasks


def test_another_encapsulation_and_fewer_peers(cluster: bare_cluster.BareCluster) -> None:
    """No agent has created an IP pool, so the change is not refused."""
    encapsulation = "vxlan-cross-subnet"
    run(cluster, kubeops_calico_encapsulation=encapsulation, kubeops_calico_bgp_peers=PEERS[:1])
    assert calico.configured_encapsulation(cluster.api.get(AGENT) or {}) == encapsulation
    assert [one["peerIP"] for one in specs(cluster, "bgppeers")] == ["192.0.2.1"]
    assert not cluster.workloads.rolled


def test_a_failed_rollout_is_repeated_at_once(cluster: bare_cluster.BareCluster) -> None:
    run(cluster)
    cluster.workloads.started.clear()
    cluster.workloads.broken.add("cp1")
    assert "stopped at node cp1" in run(cluster, fails=True, kubeops_calico_mtu=1380).refusals
    cluster.workloads.broken.clear()
    run(cluster, kubeops_calico_mtu=1380)
    assert cluster.workloads.started == [f"{calico.NODE} cp1"] * 2
    assert (cluster.api.get(AGENT) or {})["spec"]["updateStrategy"]["type"] == "RollingUpdate"
