# SPDX-License-Identifier: GPL-3.0-or-later
"""An unmanaged cluster is adopted with one command, then backed up, renewed, extended and upgraded."""

from __future__ import annotations

import json
import subprocess
import sys
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._version.releases import floors
from ansible_collections.kubeops.cluster.plugins.module_utils._version.version import KubeVersion, numbers

from .cluster import BUNDLE, FULL_ONLY, REPO, Cluster, PlaybookRun, Probe
from .conftest import bundle_versions, own_lab
from .foreign_cluster import PORT, ForeignCluster
from .plain_kubeadm import ON_NODE, PlainCluster
from .test_etcd_external import bundled_etcd

pytestmark = FULL_ONLY
NODES = "cp1:control_plane,cp2:control_plane,w1:workers,w2:workers"
# Files that were written since the cluster was made.
CHANGED = "find /etc /usr/local /opt /var/lib/kubelet/*.* -type f -newer /root/made"
# The controller manager gives ranges in the order in which nodes join.
SUBNET = "10.10.3.0/24"


def version_before(version: str) -> str:
    """One minor behind the version under test, so that there is an upgrade to come."""
    older = [one for one in bundle_versions() if one.split(".")[1] < version.split(".")[1]]
    if not older:
        pytest.skip(f"the bundle has no minor before {version}")
    return older[-1]


@pytest.fixture(scope="module")
def foreign(
    make_cluster: Callable[[str, str, str], Cluster], version: str, tmp_path_factory: pytest.TempPathFactory
) -> ForeignCluster:
    lab = make_cluster(own_lab("adopted"), version_before(version), NODES)
    cluster = ForeignCluster(lab.lab_id, lab.version)
    cluster.own_inventory = tmp_path_factory.mktemp("inventory") / "prod"
    cluster.extra_vars["kubeops_ignore_preflight"] = lab.inventory_vars()["kubeops_ignore_preflight"]
    if "made" not in cluster.sh("cp1", "ls /root"):
        cluster.make()
        for node in cluster.names:
            cluster.sh(node, "sleep 1; touch /root/made")
    return cluster


def adopt(cluster: PlainCluster, source: str) -> PlaybookRun:
    """As somebody does who has a login on one control plane."""
    login = cluster.inventory_vars()
    options = [
        "--user", login["ansible_user"], "--private-key", login["ansible_ssh_private_key_file"],
        "--ssh-common-args", login["ansible_ssh_common_args"], "-e", f"adopt_cluster_dest={cluster.own_inventory}",
    ]  # fmt: skip
    program = str(Path(sys.executable).with_name("ansible-playbook"))
    done = subprocess.run(
        [program, "-i", source, "playbooks/adopt_cluster.yml", *options], cwd=REPO, env=cluster.environment, text=True,
        check=False, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
    )  # fmt: skip
    return PlaybookRun(done.returncode, done.stdout, 0.0)


@contextmanager
def no_outage(cluster: ForeignCluster) -> Iterator[Probe]:
    """A client at 10 Hz, through the balancer that the cluster came with."""
    with Probe(cluster.address("w1"), PORT, of=cluster).running() as probe:
        yield probe
    print(f"{len(probe.failures)} of {probe.requests} failed, longest outage {probe.longest_outage:.2f} s")
    assert probe.failed_in_a_row < 2, probe.failures


def variables(cluster: ForeignCluster) -> dict[str, Any]:
    text = (cluster.own_inventory / "group_vars/all.yml").read_text()
    print(text)
    return dict(yaml.safe_load(text))


def test_one_control_plane_tells_of_all(foreign: ForeignCluster) -> None:
    run = adopt(foreign, f"{foreign.address('cp1')},")
    assert run.rc == 0, run.tail()
    found = variables(foreign)
    assert found["kubeops_external_etcd"]["on_nodes"] is True and len(found["kubeops_external_etcd"]["endpoints"]) == 3
    assert (found["kubeops_endpoint"], found["kubeops_load_balancer"]) == (foreign.endpoint, "external")
    assert (found["kubeops_cluster_name"], found["kubeops_dns_domain"]) == ("legacy", "corp.local")
    hosts = yaml.safe_load((foreign.own_inventory / "hosts.yml").read_text())["all"]["children"]
    assert {name: list(group["hosts"]) for name, group in hosts.items()} == {
        "control_plane": ["cp1", "cp2"], "workers": ["w1"]
    }  # fmt: skip

    again = adopt(foreign, str(foreign.own_inventory))
    assert (again.rc, again.changed_hosts) == (0, {}), again.tail()
    for node in foreign.names:
        assert foreign.sh(node, CHANGED).split() == []


def test_a_run_leaves_the_cluster_as_it_is(foreign: ForeignCluster) -> None:
    predicted = foreign.run("--check", "--diff")
    print(predicted.output)
    assert predicted.rc == 0, predicted.tail()
    kubelets = [foreign.sh(node, "pgrep -xo kubelet") for node in foreign.names]
    with no_outage(foreign):
        run = foreign.run()
    assert run.rc == 0, run.tail()
    assert [foreign.sh(node, "pgrep -xo kubelet") for node in foreign.names] == kubelets
    again = foreign.run("--check")
    assert (again.rc, again.changed_hosts) == (0, {}), again.tail()


def test_its_etcd_is_backed_up_and_its_certificates_are_renewed(foreign: ForeignCluster, tmp_path: Path) -> None:
    report = tmp_path / "certificates.json"
    checked = foreign.run(playbook="check_certificates", extra={"check_certificates_dest": str(report)})
    assert checked.rc == 0, checked.tail()
    assert "/etc/ssl/etcd/ssl/member-cp1.pem" in {row["path"] for row in json.loads(report.read_text())["certificates"]}
    taken = foreign.run(playbook="backup_etcd", extra={"etcd_backup_controller_directory": str(tmp_path / "backups")})
    assert taken.rc == 0, taken.tail()
    assert list((tmp_path / "backups").rglob("*.db.age"))
    members = foreign.sh("cp1", "sha256sum /etc/ssl/etcd/ssl/*")
    with no_outage(foreign):
        renewed = foreign.run(playbook="renew_certificates", extra={"renew_certificates_select": "all"})
    assert renewed.rc == 0, renewed.tail()
    assert foreign.sh("cp1", "sha256sum /etc/ssl/etcd/ssl/*") == members


def list_w2(foreign: PlainCluster, subnet: str) -> None:
    """In the inventory that adopt_cluster wrote."""
    path = foreign.own_inventory / "hosts.yml"
    hosts = yaml.safe_load(path.read_text())
    hosts["all"]["children"]["workers"]["hosts"]["w2"] = {
        "ansible_host": foreign.address("w2"), "kubeops_package_source": "bundle", "kubeops_bundle": str(BUNDLE),
        "kubeops_bundle_on_node": ON_NODE,
        "container_runtime_config_overrides": foreign.inventory_vars().get("container_runtime_config_overrides", {}),
    }  # fmt: skip
    path.write_text(yaml.safe_dump(hosts))
    # The pod network of others is up to them, here too.
    foreign.add_to_network("w2", subnet)


def test_a_node_is_added(foreign: ForeignCluster) -> None:
    list_w2(foreign, SUBNET)
    with no_outage(foreign):
        run = foreign.run()
    assert run.rc == 0, run.tail()
    # Removing the startup taint of w2 counts for the first host of the play.
    changed = {host for task, host in run.changed_tasks if not task.endswith("Annotate the nodes that passed")}
    assert changed == {"w2"}, run.changed_tasks
    foreign.assert_healthy(["cp1", "cp2", "w1", "w2"])


def test_an_upgrade_needs_a_package_source(foreign: ForeignCluster, version: str) -> None:
    refused = foreign.run(playbook="upgrade_cluster", extra={"kubeops_version": version})
    assert "kubeops_package_source is preinstalled" in refused.refusals, refused.tail()


def test_an_upgrade_by_one_minor(request: pytest.FixtureRequest, version: str) -> None:
    installed = bundled_etcd(version_before(version))
    if numbers(installed) < floors(KubeVersion.parse(version).line).etcd:
        pytest.skip(f"the bundle's etcd {installed} is too old as an external etcd for Kubernetes {version}")
    foreign: ForeignCluster = request.getfixturevalue("foreign")
    source = {"kubeops_package_source": "bundle", "kubeops_bundle": str(BUNDLE), "kubeops_bundle_on_node": ON_NODE}
    etcd = foreign.sh("cp1", "pgrep -x etcd")
    with no_outage(foreign):
        run = foreign.run(playbook="upgrade_cluster", extra={"kubeops_version": version, **source})
    assert run.rc == 0, run.tail()
    foreign.version = version
    foreign.assert_healthy(["cp1", "cp2", "w1", "w2"])
    assert foreign.sh("cp1", "pgrep -x etcd") == etcd


def test_the_same_with_a_cluster_of_plain_kubeadm(
    make_cluster: Callable[[str, str, str], Cluster], version: str, tmp_path: Path
) -> None:
    """Its etcd is a static pod. With one control plane, the API is away while that restarts."""
    lab = make_cluster(own_lab("adopted"), version_before(version), "cp1:control_plane,w1:workers,w2:workers")
    plain = PlainCluster(lab.lab_id, lab.version, own_inventory=tmp_path / "prod")
    plain.extra_vars["kubeops_ignore_preflight"] = lab.inventory_vars()["kubeops_ignore_preflight"]
    plain.make()
    adopted = adopt(plain, f"{plain.address('cp1')},")
    assert adopted.rc == 0, adopted.tail()
    source = {"kubeops_package_source": "bundle", "kubeops_bundle": str(BUNDLE), "kubeops_bundle_on_node": ON_NODE}
    runs: dict[str, Mapping[str, object]] = {
        "create_cluster": {},
        "check_certificates": {},
        "backup_etcd": {},
        "renew_certificates": {"renew_certificates_select": "all"},
        "add_nodes": {},
        "upgrade_cluster": {"kubeops_version": version, **source},
    }
    for playbook, extra in runs.items():
        if playbook == "add_nodes":
            list_w2(plain, "10.10.2.0/24")
        run = plain.run(playbook=playbook, extra=extra)
        assert run.rc == 0, run.tail()
    plain.version = version
    plain.assert_healthy(["cp1", "w1", "w2"])
    manifest = plain.sh("cp1", "cat /etc/kubernetes/manifests/kube-apiserver.yaml")
    assert "--max-requests-inflight=500" in manifest and "--profiling" not in manifest
    assert "maxPods: 99" in plain.sh("w2", "cat /var/lib/kubelet/config.yaml")
