# SPDX-License-Identifier: GPL-3.0-or-later
"""A Cilium that someone else installed is adopted. Another is upgraded under load, and then an older snapshot restored.

That one replaces kube-proxy, unless KUBEOPS_E2E_NETWORK is cilium. KUBEOPS_E2E_NODES chooses other nodes than five.
pytest -s shows the seconds and the failed requests of each step, and the file with each run's output.
"""

from __future__ import annotations

import json
import os
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._version.version import numbers

from tests.lab import cgroups
from tests.lab.paths import Paths
from tests.published_charts import bundled
from tests.virtual_machine import eventually

from . import cilium, load, migration, traffic
from .cluster import BUNDLE, FIVE_NODES, FULL_ONLY, Cluster, PlaybookRun, merged
from .conftest import KEEP, own_lab
from .load import items
from .migration import said
from .plain_kubeadm import PlainCluster
from .test_adoption import adopt
from .test_migrate_to_cilium import has_proxy
from .test_reset import CONFIRMED

pytestmark = FULL_ONLY
CREATE = "create_cluster"
TOKEN = "s3cr3t-of-the-operator"
THEIR_VALUES: dict[str, Any] = {
    "ipam": {"operator": {"clusterPoolIPv4PodCIDRList": ["10.42.0.0/16"]}},
    "operator": {"replicas": 1, "extraEnv": [{"name": "API_TOKEN", "value": TOKEN}]},
    "cluster": {"name": "legacy"},
}
# Old releases accepted a description at the top level. The test lets the API server store one, as it did then.
OLD_POLICY = """
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata: {name: old}
description: From an earlier release
spec:
  endpointSelector: {matchLabels: {app: absent}}
  ingress: [{fromEntities: [cluster]}]
"""
# A running etcd would write a meta page again.
DESTROY_DATABASE = """
pkill -STOP -x etcd; dd if=/dev/zero of=/var/lib/etcd/member/snap/db bs=8k count=1 conv=notrunc; pkill -KILL -x etcd
"""
OLD_FIELD = {"path": "/spec/versions/0/schema/openAPIV3Schema/properties/description", "value": {"type": "string"}}


class WithTheirCilium(PlainCluster):
    """As in Cilium's guide for kubeadm: no pod subnet, and helm install with the chart's own address pools."""

    def _documents(self) -> list[dict[str, Any]]:
        return [{key: value for key, value in own.items() if key != "networking"} for own in super()._documents()]

    def _networks(self) -> None:
        version = cilium.versions()[-1]
        kubeconfig = self.own_inventory.with_name("admin.conf")
        kubeconfig.write_text(self.sh("cp1", "cat /etc/kubernetes/admin.conf"))
        chart, options = bundled("chart", "cilium")[version], ["--namespace=kube-system", "--wait", "--timeout=10m"]
        subprocess.run(
            ["helm", "install", "cilium", str(chart), f"--kubeconfig={kubeconfig}", *options, "--values=-"],
            input=json.dumps(merged(cilium.lab_values(version), THEIR_VALUES)), text=True, check=True,
        )  # fmt: skip
        self.kubectl("cp1", "-n kube-system rollout status deployment coredns --timeout=300s")


def cilium_pods(cluster: Cluster) -> dict[str, int]:
    """The restarts of each pod of Cilium, by UID."""
    pods = items(cluster, "pods -n kube-system -l app.kubernetes.io/part-of=cilium")
    return {pod["metadata"]["uid"]: pod["status"]["containerStatuses"][0]["restartCount"] for pod in pods}


def agents(cluster: Cluster) -> list[str]:
    """The version of each agent."""
    pods = items(cluster, "pods -n kube-system -l k8s-app=cilium")
    return [pod["spec"]["containers"][0]["image"].partition("@")[0].rpartition(":v")[2] for pod in pods]


def revisions(cluster: Cluster) -> list[str]:
    return cluster.kubectl("cp1", "-n kube-system get secrets -l owner=helm -o name").split()


def setting(cluster: Cluster, key: str) -> str:
    return cluster.kubectl("cp1", f"-n kube-system get configmap cilium-config -o jsonpath={{.data.{key}}}")


def create(cluster: Cluster, *options: str) -> PlaybookRun:
    return migration.succeeds(cluster, *options, playbook=CREATE)


def edit(cluster: PlainCluster, change: Callable[[dict[str, Any]], object]) -> None:
    """Change kubeops_cilium in the adopted inventory."""
    path = cluster.own_inventory / "group_vars/all.yml"
    variables = yaml.safe_load(path.read_text())
    change(variables["kubeops_cilium"])
    path.write_text(yaml.safe_dump(variables))


@pytest.fixture(scope="class")
def theirs(
    make_cluster: Callable[[str, str, str], Cluster], version: str, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[PlainCluster]:
    cilium.versions()
    lab = make_cluster(own_lab("their-cilium"), version, "cp1:control_plane,w1:workers")
    cluster = WithTheirCilium(lab.lab_id, version, own_inventory=tmp_path_factory.mktemp("inventory") / "prod")
    cluster.extra_vars["kubeops_ignore_preflight"] = lab.inventory_vars()["kubeops_ignore_preflight"]
    cluster.extra_vars["kubeops_bundle"] = str(BUNDLE)
    if not cluster.sh("cp1", "ls /etc/kubernetes/admin.conf", check=False):
        cluster.make()
    yield cluster
    if not KEEP:
        lab.remove()


class TestAdoption:
    def test_the_next_run_restarts_nothing(self, theirs: PlainCluster) -> None:
        before = cilium_pods(theirs), revisions(theirs)
        adopted = adopt(theirs, f"{theirs.address('cp1')},")
        assert adopted.rc == 0, adopted.tail()
        text = (theirs.own_inventory / "group_vars/all.yml").read_text()
        print(text)
        variables = yaml.safe_load(text)
        assert (variables["kubeops_cni"], variables["kubeops_cilium"]["version"]) == ("cilium", cilium.versions()[-1])
        assert variables["kubeops_cilium"]["values"]["ipam"] == {**THEIR_VALUES["ipam"], "mode": "cluster-pool"}
        assert TOKEN not in text + adopted.output

        edit(theirs, lambda entry: entry.update(chart="bundle:cilium"))  # the lab cannot download charts
        create(theirs)
        assert (cilium_pods(theirs), revisions(theirs)) == before
        assert not create(theirs).changed_hosts

    def test_an_inventory_without_its_values_is_refused(self, theirs: PlainCluster) -> None:
        bare = {
            "chart": "bundle:cilium",
            "version": cilium.versions()[-1],
            "values": {"ipam": {"mode": "cluster-pool"}},
        }
        refused = migration.run(theirs, playbook=CREATE, kubeops_cilium=bare)
        assert not migration.not_refused(refused, "the loss of values", r"would change .*cluster\.name")

    def test_a_change_reaches_the_agents_and_keeps_the_rest(self, theirs: PlainCluster) -> None:
        before = cilium_pods(theirs)
        edit(theirs, lambda entry: entry["values"].update(bpf={"monitorInterval": "7s"}))
        changed = create(theirs, "--diff")
        assert TOKEN not in changed.output
        assert not before.keys() & cilium_pods(theirs).keys()
        assert (setting(theirs, "monitor-aggregation-interval"), setting(theirs, "ipam")) == ("7s", "cluster-pool")
        assert TOKEN in theirs.kubectl("cp1", "-n kube-system get deployment cilium-operator -o yaml")
        assert not create(theirs).changed_hosts


@pytest.fixture(scope="class")
def old(make_cluster: Callable[[str, str, str], Cluster], version: str) -> Cluster:
    """It runs the bundle's oldest Cilium, and its variables have the newest."""
    first, last = cilium.versions()[0], cilium.versions()[-1]
    if first == last:
        pytest.skip("the bundle has only one version of Cilium")
    kube_proxy = os.environ.get("KUBEOPS_E2E_NETWORK") == "cilium"
    cluster = make_cluster(own_lab("old-cilium"), version, os.environ.get("KUBEOPS_E2E_NODES", FIVE_NODES))
    cluster.extra_vars.update(cilium.variables(first, kube_proxy))
    if not cluster.sh("w1", "ls /etc/kubernetes/kubelet.conf", check=False):
        create(cluster)
    cluster.extra_vars.update(cilium.variables(last, kube_proxy))
    return cluster


def backups(cluster: Cluster) -> Path:
    return cluster.inventory.with_name("before-the-upgrade")


def restore(cluster: Cluster) -> PlaybookRun:
    snapshot = str(min(backups(cluster).glob("etcd-*.json")).with_suffix(""))
    chosen = {"kubeops_snapshot": snapshot, "etcd_restore_older": True, **CONFIRMED}
    return migration.succeeds(cluster, playbook="restore_etcd", **chosen)


def new_pods_work(cluster: Cluster) -> None:
    cluster.kubectl("cp1", "delete pods -l app=traffic")
    traffic.verify(cluster, list(cluster.nodes()))


def patch_schema(cluster: Cluster, operation: str) -> None:
    patch = json.dumps([{"op": operation, **OLD_FIELD}])
    cluster.kubectl("cp1", f"patch crd ciliumnetworkpolicies.cilium.io --type=json --patch '{patch}'")


def is_stored(cluster: Cluster, manifest: str) -> bool:
    """The API server needs a moment for a changed schema."""
    with suppress(RuntimeError):
        load.apply(cluster, manifest)
        return True
    return False


class TestUpgrade:
    def test_an_invalid_policy_stops_it_before_any_change(self, old: Cluster) -> None:
        patch_schema(old, "add")
        eventually(lambda: is_stored(old, OLD_POLICY), 30)
        before = cilium_pods(old), revisions(old)
        refused = migration.run(old, playbook=CREATE)
        old.kubectl("cp1", "delete ciliumnetworkpolicy old")
        patch_schema(old, "remove")
        print(refused.refusals)
        assert refused.rc and "CiliumNetworkPolicy default/old" in said(refused), refused.tail()
        assert "pre-flight" not in old.kubectl("cp1", "get daemonsets,deployments,clusterroles -A -o name")
        assert revisions(old) == before[1] and before[0].items() <= cilium_pods(old).items()

    def test_a_killed_upgrade_is_completed_under_load(self, old: Cluster, tmp_path: Path) -> None:
        first, last = cilium.versions()[0], cilium.versions()[-1]

        def second_node_begun() -> bool:
            time.sleep(2)
            return agents(old).count(last) > 1

        load.deploy(old)
        migration.succeeds(old, playbook="backup_etcd", etcd_backup_controller_directory=str(backups(old)))
        favored = cgroups.favored(cgroups.detect(), Paths.from_environment().scope)
        with favored, load.running(old, f"{first} to {last}", tmp_path / "requests.log") as account:
            ended = old.run_killed_when(second_node_begun)
            assert ended is None, ended.tail()
            assert first in agents(old)
            create(old)
        assert agents(old) == [last] * len(old.nodes())
        assert not account.missed_goals()
        traffic.verify(old, list(old.nodes()))
        assert not create(old).changed_hosts
        kept = None if numbers(first)[:2] == numbers(last)[:2] else first.rpartition(".")[0]
        assert helm_values(old, tmp_path).get("upgradeCompatibility") == kept

    def test_an_older_snapshot_leaves_the_agents_running(self, old: Cluster) -> None:
        def running() -> list[list[str]]:
            return [old.containers(node, "cilium-agent") for node in old.nodes()]

        before = running(), agents(old), revisions(old), has_proxy(old)
        restore(old)
        new_pods_work(old)
        assert all(before[0]) and (running(), agents(old), revisions(old), has_proxy(old)) == before
        assert not create(old).changed_hosts

    def test_without_an_api_server_the_snapshots_version_returns(self, old: Cluster) -> None:
        """No disk remembers the revision of the restore before it."""
        nodes = list(old.nodes())
        for node in (name for name in nodes if name.startswith("cp")):
            old.sh(node, DESTROY_DATABASE)
        restore(old)
        assert agents(old) == [cilium.versions()[0]] * len(nodes)
        new_pods_work(old)


def helm_values(cluster: Cluster, directory: Path) -> dict[str, Any]:
    kubeconfig = directory / "admin.conf"
    kubeconfig.write_text(cluster.sh("cp1", "cat /etc/kubernetes/admin.conf"))
    command = ["helm", "get", "values", "cilium", "--namespace=kube-system", f"--kubeconfig={kubeconfig}", "-ojson"]
    return dict(json.loads(subprocess.run(command, capture_output=True, check=True).stdout))
