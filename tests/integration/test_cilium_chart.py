# SPDX-License-Identifier: GPL-3.0-or-later
"""The role cni installs, changes and upgrades Cilium's published chart on a real API server. No agent runs.

tests/published_charts.py finds the charts.
"""

from __future__ import annotations

import json
import re
import subprocess
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._kube import daemon_set
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.api import object_path
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.adopt import cilium_release
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.charts import cilium
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.api_session import Session

from tests import bare_cluster, helm_chart, published_charts
from tests.e2e.cluster import FULL_ONLY, REPO, PlaybookRun

pytestmark = [FULL_ONLY, helm_chart.with_helm]
NAMESPACE = "kube-system"
CHECK = "cilium-pre-flight-check"
AGENTS = ("cilium", "cilium-envoy")
# The manual's example has the previous minor version.
EXAMPLE = yaml.safe_load(
    re.findall(r"```yaml\n(kubeops_cilium:.*?)```", (REPO / "docs/cilium.md").read_text(), re.DOTALL)[0]
)["kubeops_cilium"]
OLD, NEW = EXAMPLE["version"], cilium.PUBLISHED["version"]
CHANGED = {**EXAMPLE["values"], "hubble": {"relay": {"enabled": True}}, "debug": {"enabled": True}}


@dataclass(frozen=True)
class Cilium:
    cluster: bare_cluster.BareCluster
    charts: dict[str, dict[str, Any]]
    kube_proxy: bool

    def run(self, version: str, values: dict[str, Any], *options: str, fails: bool = False) -> PlaybookRun:
        """Simulated pods have no network, so the traffic test is off."""
        self.cluster.workloads.started.clear()
        run = self.cluster.run(
            "cni",
            *options,
            kubeops_cni="cilium",
            kubeops_cilium={**self.charts[version], "values": values},
            kubeops_addons=["coredns", "kube-proxy"] if self.kube_proxy else ["coredns"],
            kubeops_endpoint="localhost:8443",
            cluster_verify_depth="quick",
        )
        assert (run.rc != 0) == fails, run.tail()
        assert not self.cluster.workloads.rolled, "Kubernetes must not replace pods by itself"
        return run

    def predict(self, version: str, values: dict[str, Any]) -> PlaybookRun:
        before = self.revisions()
        run = self.run(version, values, "--check", "--diff", "--verbose")
        assert run.changed_tasks and self.revisions() == before and not self.cluster.workloads.started
        return run

    def assert_settled(self, version: str, values: dict[str, Any]) -> None:
        assert self.versions() == dict.fromkeys(self.cluster.workloads.nodes, version)
        for item in (self.get("daemonsets", name, "apps/v1") for name in AGENTS):
            assert (daemon_set.strategy(item), daemon_set.last_node(item)) == ("RollingUpdate", "")
        before = self.revisions()
        assert not self.run(version, values).changed_tasks and self.revisions() == before

    def get(self, resource: str, name: str = "", group: str = "") -> dict[str, Any]:
        return self.cluster.api.get(object_path(resource, name, NAMESPACE, group)) or {}

    def revisions(self) -> list[str]:
        return [one["metadata"]["name"] for one in self.get("secrets")["items"] if one["type"].startswith("helm.sh")]

    def versions(self) -> dict[str, str]:
        """The version of each node's agent."""
        pods = (pod["spec"] for pod in self.get("pods")["items"] if pod["metadata"]["labels"]["k8s-app"] == "cilium")
        return {pod["nodeName"]: re.split(":v|@", pod["containers"][0]["image"])[1] for pod in pods}


@contextmanager
def running(directory: Path, nodes: Sequence[str], kube_proxy: bool) -> Iterator[Cilium]:
    bare_cluster.require_helm_4()
    entries = ({**cilium.PUBLISHED, **EXAMPLE, "sha256": cilium.DIGESTS[OLD]}, cilium.PUBLISHED)
    charts = {entry["version"]: published_charts.local(entry, directory) for entry in entries}
    with bare_cluster.running(directory, nodes) as cluster:
        yield Cilium(cluster, charts, kube_proxy)


def install(network: Cilium) -> None:
    predicted = network.predict(OLD, {})
    assert "DaemonSet kube-system/cilium" in predicted.output
    assert network.run(OLD, {}).changed_tasks == predicted.changed_tasks
    network.assert_settled(OLD, {})
    replaces_proxy = network.get("configmaps", "cilium-config")["data"]["kube-proxy-replacement"] == "true"
    chaining = network.get("configmaps", "cilium-config")["data"].get("cni-chaining-mode")
    assert chaining == ("portmap" if network.kube_proxy else None)
    agent = network.get("daemonsets", "cilium", "apps/v1")["spec"]["template"]["spec"]["containers"][0]
    server = [one["value"] for one in agent["env"] if one["name"].startswith("KUBERNETES_SERVICE_")]
    assert (replaces_proxy, server) == ((False, []) if network.kube_proxy else (True, ["localhost", "8443"]))


def change_values(network: Cilium) -> None:
    predicted = network.predict(OLD, CHANGED)
    assert "the pods of cilium\n" in predicted.output and "+data.debug" in predicted.output
    assert network.run(OLD, CHANGED).changed_tasks == predicted.changed_tasks
    first, *workers = network.cluster.workloads.nodes
    agents = [entry for entry in network.cluster.workloads.started if entry.startswith("cilium ")]
    assert agents == [f"cilium {node}" for node in (*workers, first)]
    assert network.get("deployments", "hubble-relay", "apps/v1")
    network.assert_settled(OLD, CHANGED)


def predict_upgrade(network: Cilium) -> PlaybookRun:
    predicted = network.predict(NEW, CHANGED)
    assert f"changes from {OLD} to {NEW}" in " ".join(predicted.output.split())
    assert "the pods of cilium-envoy" in predicted.output
    return predicted


def test_without_kube_proxy_on_one_node(tmp_path: Path) -> None:
    with running(tmp_path, ["cp1"], kube_proxy=False) as network:
        install(network)
        change_values(network)
        assert predict_upgrade(network).changed_tasks == network.run(NEW, CHANGED).changed_tasks
        assert network.cluster.workloads.started == [f"{CHECK} cp1", "cilium cp1", "cilium-envoy cp1"]
        network.assert_settled(NEW, CHANGED)


def test_with_kube_proxy_a_failing_node_and_a_limit(tmp_path: Path) -> None:
    with running(tmp_path, ["cp1", "w1", "w2"], kube_proxy=True) as network:
        workloads = network.cluster.workloads
        install(network)
        change_values(network)
        predicted = predict_upgrade(network)

        workloads.broken.add("cilium w2")
        run = network.run(NEW, CHANGED, "--limit", "cp1,w2", fails=True)
        assert "the rollout of cilium stopped at node w2" in run.refusals, run.tail()
        assert workloads.started == [*(f"{CHECK} {node}" for node in workloads.nodes), "cilium w2"]

        workloads.broken.clear()
        assert "cilium was not updated on w1" in network.run(NEW, CHANGED, "--limit", "cp1,w2").output
        assert workloads.started == ["cilium w2", "cilium-envoy w2", "cilium cp1", "cilium-envoy cp1"]
        assert network.versions() == {"cp1": NEW, "w1": OLD, "w2": NEW}

        assert network.run(NEW, CHANGED).changed_tasks == predicted.changed_tasks
        assert workloads.started == ["cilium w1", "cilium-envoy w1"]
        network.assert_settled(NEW, CHANGED)


def test_a_release_like_kubesprays_is_adopted_and_upgraded(tmp_path: Path) -> None:
    """Its template repeats the chart's image tags. Hubble's certificates differ in every rendering."""
    tag = {"image": {"tag": f"v{OLD}"}}
    theirs = {**tag, "operator": tag, "k8sServiceHost": "localhost", "k8sServicePort": "6443", "MTU": 0}
    with running(tmp_path, ["cp1"], kube_proxy=False) as network:
        api = tmp_path / "api"
        install = ["helm", "install", "cilium", network.charts[OLD]["chart"], "--namespace", NAMESPACE, "--wait", "-f-"]
        subprocess.run([*install, f"--kubeconfig={api}/kubeconfig"], input=json.dumps(theirs), text=True, check=True)
        server = urlsplit(network.cluster.api.url)
        found = cilium_release.in_cluster(Session(str(server.hostname), server.port or 0, api))
        assert found.release and not found.edited
        values = cilium_release.variable(found.chart, found.release, cilium.network_values("", []))["values"]

        assert "would change" in network.run(OLD, {}, fails=True).refusals
        assert not network.run(OLD, values).changed_tasks and len(network.revisions()) == 1
        network.run(NEW, values)
        network.assert_settled(NEW, values)
        assert network.get("configmaps", "cilium-config")["data"]["ipam"] == "cluster-pool"
