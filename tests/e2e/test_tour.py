# SPDX-License-Identifier: GPL-3.0-or-later
"""One small cluster lives through every playbook, in the order of this file. Each step checks the user's result.

To add a playbook, write a function with @step("its_name") at the place where the cluster has what it needs.
Logs are in .build/reports/tour. With KUBEOPS_E2E_KEEP=1 the lab stays, and `-k` runs single steps on it.
KUBEOPS_E2E_NETWORK names another pod network than bridge: a key of NETWORKS.
"""

from __future__ import annotations

import json
import os
import re
import shutil
from collections.abc import Callable, Iterator
from dataclasses import replace
from datetime import datetime, timezone
from pathlib import Path
from typing import Any

import pytest
import yaml
from cryptography import x509

from tests import published_charts, s3_server
from tests.lab.inventory import SHARED_DISK
from tests.lab.model import HOST_OCTET

from . import cilium, outages, protected, repairs
from .cluster import FULL, Cluster
from .conftest import KEEP, bundle_versions, is_old, own_lab, version_before
from .fault_generator import access
from .fault_generator.access import API_PORT, ClusterError, retried
from .fault_generator.user import DEFAULT
from .life import credentials, recovery, writes
from .life.credentials import PKI
from .life.site import Client
from .life.state import Backup, Writes
from .replicas import deployment
from .secrets_watch import SecretsWatch, leaks
from .test_access import sign
from .test_check_cluster import ANY_HOST, statuses
from .test_create_cluster import SECRET_FILES, assert_no_join_credentials, assert_no_key_is_exposed, check_bare_nodes
from .test_remove_node import CONFIRMED
from .tour import LOGS, Tour, step

NOT_IN_THE_TOUR = {
    "build_bundle": "needs the internet; tests/integration/test_build_bundle.py has stand-ins for the download sites",
    "configure_awx": "needs an AWX server",
    "take_over_cluster": "needs a cluster with Kubespray's layout: test_take_over.py, test_kubespray.py",
    "verify_windows": "needs a Windows server; test_windows_workers.py has a simulated one",
}
ONLY_IN_THE_LONG_TOUR = {
    "drill_node_failure": "needs a quorum of three",
    "migrate_cluster": "rare and planned, and make test has no room for its 90 s",
    "replace_control_plane": "needs a quorum of three",
    "rescue_etcd": "needs a quorum of three",
    "start_cluster": "needs a stopped cluster",
    "stop_cluster": "rare and planned, and make test has no room for the 110 s of a stop and a start",
}
NETWORKS: dict[str, Callable[[], dict[str, Any]]] = {
    "bridge": dict,
    "flannel": lambda: {"kubeops_cni": "flannel"},
    "cilium": cilium.variables,
    "cilium_without_kube_proxy": lambda: cilium.variables(kube_proxy=False),
}
KUBELET_PORT, VIP_OCTET, SPARE_OCTET = 10250, 100, 240
LEFT = "find /etc/kubernetes /var/lib/etcd /var/lib/kubelet -type f 2>/dev/null; pgrep -l 'etcd|kube'; true"


def minor(version: str) -> int:
    return int(version.split(".")[1])


def minor_only(version: str) -> str:
    """As kubeops_version, it must mean the same release."""
    return version.rpartition(".")[0]


def as_target(version: str) -> str:
    """Only the minor version, unless the bundle has a newer patch release."""
    newest = [each for each in bundle_versions() if minor(each) == minor(version)][-1]
    return minor_only(version) if newest == version else version


def now() -> str:
    return f"{datetime.now(timezone.utc):%Y-%m-%dT%H:%M:%SZ}"


def result(tour: Tour, name: str, /, *options: str, **variables: object) -> Any:
    """What a playbook writes to kubeops_json."""
    file = tour.logs / f"{name}.json"
    file.unlink(missing_ok=True)
    tour.play(name, *options, kubeops_json=str(file), **variables)
    return json.loads(file.read_text())


@pytest.fixture(scope="module")
def tour(make_cluster: Callable[[str, str, str], Cluster], version: str) -> Iterator[Tour]:
    """At the minor version before `version`, if the bundle has it."""
    lab = Cluster(own_lab("tour"), version_before(version))
    network = NETWORKS[os.environ.get("KUBEOPS_E2E_NETWORK", "bridge")]()
    is_new = not (KEEP and lab.inventory.exists())
    if is_new:
        shutil.rmtree(LOGS, ignore_errors=True)
        make_cluster(lab.lab_id, lab.version, "cp1:control_plane,w1:workers")
    made = Tour(lab.lab_id)
    made.extra_vars["kubeops_etcd_extra_args"] = outages.QUOTA  # tells outages.py that the inventory has it
    if is_new:
        made.configure(
            **lab.variables({**made.extra_vars, **network}),
            kubeops_endpoint=f"{lab.address('cp1')}:{API_PORT}",
            etcd_backup_timer_delay="10000h",  # a backup in between would be newer than the one to restore
        )
        if is_old(lab.version):
            # An old kubelet lacks the lab's failCgroupV1.
            made.configure(kubeops_kubelet_config=SHARED_DISK, preflight_ignore={"version.too_old": "for the tour"})
    yield made
    if not KEEP:
        made.remove()


# The first day: one control plane node and one worker


@step(cluster=False)
def test_check_mode_on_bare_nodes_changes_nothing(tour: Tour) -> None:
    check_bare_nodes(tour)


@step("create_cluster", cluster=False)
def test_the_next_run_completes_a_killed_creation_and_shows_no_secret(tour: Tour) -> None:
    finished = tour.run_killed_in("Initialise the cluster", 2.0, "create_cluster")
    assert finished is None, f"The run ended before it could be killed:\n{finished.tail()}"
    with SecretsWatch().running() as watch:
        run = tour.play("create_cluster", "-vvv", "--diff")
    tour.configure(preflight_ignore=None)  # only the creation of an old cluster may need it
    assert Client(tour).symptoms(30) == []
    assert watch.secrets, "the watch must have seen the join credentials, or it proves nothing"
    assert leaks(run.output, watch.secrets) == []
    assert "$REDACTED$" not in run.output, "Ansible has masked a secret that we print, or a value that is no secret"
    # Other suites run at the same time, and may have dummy keys in their command lines.
    assert not any(secret in line for secret in watch.secrets for line in watch.command_lines)
    assert watch.wide_files == set()
    assert [tour.sh(node, SECRET_FILES) for node in tour.node_names] == ["", ""]
    assert "Unable to read config path" not in tour.sh("w1", "journalctl --unit kubelet --lines 200")
    assert_no_key_is_exposed(tour, "cp1")
    assert_no_join_credentials(tour, tour.node_names)
    assert protected.has_timers(tour, "cp1") and tour.sh("cp1", f"ls {protected.SNAPSHOTS}/*.db")
    running = tour.inventory_vars()["kubeops_version"]
    again = tour.play("create_cluster", kubeops_version=minor_only(running))
    assert again.changed_tasks == set() and f"uses Kubernetes {running}: cp1 runs it" in " ".join(again.output.split())
    protected.store_secret(tour)


@step("install_addons")
def test_an_add_on_runs(tour: Tour) -> None:
    """web moves to cp1 when the only worker is drained. agent stays on the worker."""
    web = yaml.safe_load(deployment("web"))
    web["metadata"]["namespace"] = writes.NAMESPACE
    tolerations = [{"key": "node-role.kubernetes.io/control-plane", "operator": "Exists"}]
    web["spec"]["template"]["spec"]["tolerations"] = tolerations
    agent = {**yaml.safe_load(deployment("agent")), "kind": "DaemonSet"}
    agent["metadata"]["namespace"] = writes.NAMESPACE
    del agent["spec"]["replicas"]
    namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": writes.NAMESPACE}}
    tour.play("install_addons", kubeops_extra_addons=[{"name": "web", "objects": [namespace, web, agent]}])
    assert Client(tour).api("GET", f"{writes.DEPLOYMENTS}/web")["status"]["readyReplicas"] == 2


@step("issue_kubeconfig")
def test_a_new_user_may_read_but_not_write(tour: Tour) -> None:
    file = tour.directory / "jane.conf"
    bindings = [{"cluster_role": "view"}]
    tour.play(
        "issue_kubeconfig", issue_kubeconfig_user="jane", issue_kubeconfig_dest=str(file),
        issue_kubeconfig_bindings=bindings,
    )  # fmt: skip
    server = yaml.safe_load(file.read_text())["clusters"][0]["cluster"]["server"].removeprefix("https://")
    jane = access.credentials(file.read_text())
    assert access.request(server, jane, "GET", f"{writes.DEPLOYMENTS}/web")["kind"] == "Deployment"
    with pytest.raises(ClusterError, match="HTTP 403"):
        access.request(server, jane, "POST", f"{DEFAULT}/configmaps", {"metadata": {"name": "by-jane"}})


@step("check_fleet")
def test_the_fleet_report_has_the_cluster(tour: Tour) -> None:
    file = tour.directory / "admin.conf"
    file.write_text(tour.sh("cp1", "cat /etc/kubernetes/admin.conf"))
    kubectl = max(published_charts.bundled("binary", "kubectl").values())
    found = result(tour, "check_fleet", check_fleet_kubeconfigs=[str(file)], check_fleet_kubectl=str(kubectl))
    (cluster,) = found["clusters"]
    assert tour.inventory_vars()["kubeops_version"] in cluster["version"], cluster


@step("adopt_cluster")
def test_an_inventory_is_written_from_one_node(tour: Tour, tmp_path: Path) -> None:
    tour.play("adopt_cluster", "--limit", "cp1", adopt_cluster_dest=str(tmp_path / "adopted"))
    groups = yaml.safe_load((tmp_path / "adopted/hosts.yml").read_text())["all"]["children"]
    assert {name: [*group["hosts"]] for name, group in groups.items()} == {"control_plane": ["cp1"], "workers": ["w1"]}
    found = yaml.safe_load((tmp_path / "adopted/group_vars/all.yml").read_text())
    for name in ("kubeops_version", "kubeops_endpoint", "kubeops_etcd_extra_args"):
        assert found[name] == tour.inventory_vars()[name]


# The upgrade. An old cluster has it just before the end: see upgrade_late in conftest.py.


@step("plan_upgrade")
def test_the_upgrade_is_planned(tour: Tour, version: str) -> None:
    plan = result(tour, "plan_upgrade", kubeops_version=as_target(version))
    assert plan["allowed"] and plan["road"]["target"] == version, plan["table"]
    assert len(plan["road"]["hops"]) == minor(version) - minor(tour.inventory_vars()["kubeops_version"])


@step("rehearse_upgrade")
def test_the_upgrade_is_rehearsed_without_a_restart(tour: Tour, version: str) -> None:
    before = tour.containers("cp1", "kube-apiserver", "etcd")
    run = tour.play("rehearse_upgrade", kubeops_version=version)
    assert f"The upgrade would work: Kubernetes v{version}" in " ".join(run.output.split()), run.tail()
    assert tour.containers("cp1", "kube-apiserver", "etcd") == before


@step("upgrade_cluster", new_pod=True)
def test_upgrade_by_one_minor_version(tour: Tour, version: str) -> None:
    """Only the long tests restart etcd."""
    tour.configure(kubeops_version=version)
    run = tour.play("upgrade_cluster", upgrade_cluster_etcd=FULL, kubeops_version=as_target(version))
    print(*re.findall(r"the longest outage was [\d.]+ s", " ".join(run.output.split()))[-1:])
    assert Client(tour).api("GET", "/version")["gitVersion"] == f"v{version}"
    images = tour.kubectl("cp1", "-n kube-system get pods -o jsonpath='{.items[*].spec.containers[*].image}'").split()
    assert {image.rpartition(":")[2] for image in images if "/kube-" in image} == {f"v{version}"}


# Repairs


@step("diagnose_cluster", "maintain_etcd")
def test_the_printed_command_repairs_a_full_etcd(tour: Tour) -> None:
    outage = outages.OUTAGES["etcd_full_of_history"]
    at_once = replace(outage, steps=lambda cluster: (0 for _seconds in outage.steps(cluster)))
    repairs.end(tour, at_once, tour.logs)


@step("repair_cluster", new_pod=True)
def test_a_kubelet_without_its_configuration_is_repaired(tour: Tour) -> None:
    tour.sh("w1", "systemctl stop kubelet; rm -f /var/lib/kubelet/config.yaml; systemctl start kubelet")
    tour.play("repair_cluster")


# Keys and certificates


@step("recover_certificates", new_pod=True)
def test_a_kubelet_without_its_client_certificate_is_recovered(tour: Tour) -> None:
    tour.sh("w1", "systemctl stop kubelet; rm -f /var/lib/kubelet/pki/kubelet-client-*; systemctl start kubelet")
    tour.play("recover_certificates")


@step("encrypt_secrets")
def test_secrets_are_encrypted_in_etcd(tour: Tour) -> None:
    """Since the cluster's creation. Only the long tests replace the key, which restarts the API server."""
    run = tour.play("encrypt_secrets", **({"encrypt_secrets_key_created_before": now()} if FULL else {}))
    assert "Secrets in etcd are encrypted with secretbox:" in " ".join(run.output.split()), run.tail()


@step("approve_kubelet_certificates")
def test_a_kubelet_gets_a_serving_certificate(tour: Tour) -> None:
    old = tour.served("w1", KUBELET_PORT)
    tour.sh("w1", "rm -f /var/lib/kubelet/pki/kubelet-server-*; systemctl restart kubelet")
    outages.until(tour, "w1", "test -s /var/lib/kubelet/pki/kubelet-server-current.pem")  # without a person
    assert tour.play("approve_kubelet_certificates").changed_tasks == set()
    retried(lambda: Client(tour).api("GET", "/api/v1/nodes/w1/proxy/healthz"))
    new = tour.served("w1", KUBELET_PORT)
    assert new != old and new.issuer == tour.served("cp1").issuer


@step("external_ca")
def test_a_certificate_from_an_external_ca_is_served(tour: Tour, tmp_path: Path) -> None:
    """A controller manager that starts to lead needs the CA's key. In the step before, it has already signed."""
    wanted = {"external_ca_directory": str(tmp_path), "external_ca_select": "all", "external_ca_names": ["apiserver"]}
    authority = tuple(Client(tour).read(f"{PKI}/ca.{part}").encode() for part in ("crt", "key"))
    tour.sh("cp1", f"mv {PKI}/ca.key /root")
    try:
        tour.play("external_ca", **wanted)
        sign(tmp_path / "cp1", {"ca": (authority[0], authority[1])})
        tour.play("external_ca", **wanted, external_ca_state="installed")
    finally:
        tour.sh("cp1", f"mv /root/ca.key {PKI}")
    assert tour.served("cp1") == x509.load_pem_x509_certificate((tmp_path / "cp1/apiserver.crt").read_bytes())


@step("check_certificates", "renew_certificates")
def test_the_certificate_that_expires_first_is_found_and_renewed(tour: Tour) -> None:
    """The external CA has signed for 200 days, and kubeadm for a year."""
    old = tour.served("cp1")
    rows = result(tour, "check_certificates")["certificates"]
    ends = {
        row["name"]: row["certificate"]["not_after"] for row in rows if row["host"] == "cp1" and row.get("certificate")
    }
    assert min(ends, key=ends.__getitem__) == "apiserver", ends
    tour.play("renew_certificates", renew_certificates_select="all")
    assert tour.served("cp1").not_valid_after_utc > old.not_valid_after_utc


@step("rotate_ca", new_pod=True)
def test_certificates_of_the_old_ca_are_rejected(tour: Tour) -> None:
    """Of the front proxy's CA, which is the quickest. test_ca_rotation.py has the others."""
    old = [one for one in credentials.certificates(Client(tour)) if one["name"] == "front-proxy-ca"]
    assert old
    tour.play("rotate_ca", rotate_ca_authorities="front-proxy-ca", rotate_ca_made_before=now(), **CONFIRMED)
    tour.state.retired += old  # checked after this step and all later ones


# A reboot


def rebooted(tour: Tour, *, needed_by: str) -> list[str]:
    """The nodes that patch_nodes reboots. Only long tests repeat the test with pods that the upgrade has run."""
    depth = {} if FULL else {"cluster_verify_depth": "quick", "upgrade_cluster_verify_depth": "quick"}
    for node in tour.node_names:
        tour.sh(node, "touch /run/same-boot")
    tour.sh(needed_by, "touch /run/reboot-required")
    tour.play("patch_nodes", patch_nodes_only="reboots", **depth)
    return [node for node in tour.node_names if "same-boot" not in tour.sh(node, "ls /run")]


@step("patch_nodes", new_pod=True)
def test_only_the_node_that_needs_it_is_rebooted(tour: Tour) -> None:
    assert rebooted(tour, needed_by="w1") == ["w1"]


@step("patch_nodes", new_pod=True, long=True)
def test_a_node_that_returns_without_its_network_stays_cordoned(tour: Tour) -> None:
    """kube-proxy and the agents of the pod networks mount this path as a file."""
    rule = "/etc/tmpfiles.d/broken.conf"
    tour.sh("w1", f"echo d /run/xtables.lock >{rule}; touch /run/reboot-required")
    try:
        run = tour.run(
            playbook="patch_nodes", extra={"patch_nodes_only": "reboots", "upgrade_cluster_wait_timeout": 30}
        )
        (tour.logs / "broken.log").write_text(run.output)
        assert run.rc and "the pod network does not work on w1" in " ".join(run.output.split()), run.tail()
        assert " Ready,SchedulingDisabled " in tour.kubectl("cp1", "get node w1")
    finally:
        tour.sh("w1", f"rm {rule}; rmdir /run/xtables.lock")
    tour.play("patch_nodes", patch_nodes_only="reboots")
    assert "SchedulingDisabled" not in tour.kubectl("cp1", "get nodes")


# Backups, and the days on which they are needed


def from_backup(tour: Tour) -> dict[str, object]:
    return {"kubeops_snapshot": tour.state.backups[-1].path, **CONFIRMED}


def record_backup(tour: Tour, snapshot: Path) -> None:
    now = tour.state.writes
    content = Writes([*now.present], [*now.absent], now.sent)
    tour.state.backups.append(Backup(0, str(snapshot), content, tour.node_names, proxy=False))


def expect_backup(tour: Tour) -> None:
    """After this step, the writes from before the backup must exist, and the later ones must not."""
    tour.state.writes = tour.state.writes.restored(tour.state.backups[-1].writes)


@step("backup_etcd")
def test_a_backup_reaches_the_controller(tour: Tour) -> None:
    directory = tour.directory / "backups"
    tour.configure(etcd_backup_controller_directory=str(directory))
    tour.play("backup_etcd")
    snapshot = max(directory.glob("etcd-*.json")).with_suffix("")
    assert snapshot.read_bytes().startswith(b"age-encryption.org/")
    record_backup(tour, snapshot)


@step("ship_backup", "list_backups")
def test_the_backup_is_uploaded_and_listed(tour: Tour, tmp_path: Path) -> None:
    name = Path(tour.state.backups[-1].path).name.partition(".")[0]
    with s3_server.running(tmp_path, tour.lab_address(HOST_OCTET)) as s3:
        shipped = tour.play("ship_backup", etcd_backup_targets=[s3.target()])
        assert any(name in key for key in s3.keys(prefix="")), shipped.tail()
        listed = tour.play("list_backups", etcd_backup_targets=[s3.target()])
    assert name in listed.output.partition("PLAY [")[2]


@step("check_cluster")
def test_the_weekly_check_passes(tour: Tour) -> None:
    """After an upgrade without etcd, its manifest may differ from the new kubeadm's. Nothing else may."""
    found = result(tour, "check_cluster", check_cluster_fail_on="error", **ANY_HOST)
    passed = {name for name, status in statuses(found).items() if status == "ok"}
    assert passed >= {"nodes", "etcd", "certificates", "backups", "network", "protection"}, json.dumps(found, indent=2)
    patches = {row["component"]: row for row in found["patches"]}
    assert patches["Kubernetes"]["running"] == tour.inventory_vars()["kubeops_version"], patches
    assert patches["etcd"]["running"] and patches["containerd"]["running"], patches
    assert "pod network, add-ons" not in patches, "their images must have been read"
    system = patches["operating system"]
    assert system["status"] != "ok" and "no package source" in system["note"], system
    (drift,) = (check for check in found["checks"] if check["name"] == "drift")
    etcd_alone = ["/manifests/etcd.yaml" in finding["message"] for finding in drift["findings"]] == [True]
    assert drift["status"] == "ok" or (etcd_alone and not FULL), drift


@step("drill_restore")
def test_the_backup_starts_on_a_spare_host(tour: Tour) -> None:
    """The key of the encrypted Secrets comes from the backup."""
    tour.up("spare")
    tour.configure()
    try:
        run = tour.play("drill_restore", node="spare")
        assert "the API server was ready with the restored data" in run.output, run.tail()
        assert tour.sh("spare", LEFT) == ""
    finally:
        tour.discard("spare")


@step("restore_objects")
def test_deleted_objects_come_back(tour: Tour) -> None:
    """A ConfigMap and an encrypted Secret. The writes since the backup stay."""
    deleted = tour.state.writes.present[:2]
    for number in deleted:
        Client(tour).delete(f"{writes.collection(number)}/{writes.name(number)}")
    names = ",".join(map(writes.name, deleted))
    tour.play(
        "restore_objects", **from_backup(tour), restore_objects_namespaces=writes.NAMESPACE, restore_objects_names=names
    )


@step("restore_etcd", new_pod=True)
def test_a_restore_brings_back_the_state_of_the_backup(tour: Tour) -> None:
    for path in writes.COLLECTIONS:
        Client(tour).delete(f"{path}/{writes.name(writes.COLLECTIONS.index(path))}")
    tour.play("restore_etcd", **from_backup(tour))
    expect_backup(tour)
    assert protected.files_with_secret(tour, tour.directory) == []


@step("rebuild_cluster", new_pod=FULL)
def test_a_lost_control_plane_is_rebuilt_while_the_pods_run(tour: Tour, tmp_path: Path) -> None:
    """From one backup of the timer, without a key.

    After two outages in a row, w1 needs a minute to see a new pod. Only the long tests wait for that here.
    """
    running = tour.containers("w1", "agent")
    record_backup(tour, protected.timer_backup(tour, "cp1", tmp_path))
    shutil.rmtree(tour.home / ".kubeops")
    tour.install({"cp1": "control_plane"})
    tour.play("rebuild_cluster", **from_backup(tour), cluster_verify_depth="auto" if FULL else "quick")
    expect_backup(tour)
    assert protected.secret_is_readable(tour) and protected.has_timers(tour, "cp1")
    assert running and tour.containers("w1", "agent") == running


# Planned work on the machines and the network


@step("stop_cluster", "start_cluster", new_pod=True, long=True)
def test_the_cluster_is_stopped_and_started(tour: Tour) -> None:
    tour.play("stop_cluster", **CONFIRMED)
    assert [tour.sh(node, "pgrep -l 'etcd|kube|coredns'; true") for node in tour.node_names] == ["", ""]
    tour.power_off("--all")
    tour.power_on()
    tour.play("start_cluster")


def skip_with_cilium(tour: Tour) -> None:
    if tour.inventory_vars()["kubeops_cni"] == "cilium":
        pytest.skip("migrate_cluster refuses another pod subnet for Cilium")


@step("migrate_cluster", new_pod=True, long=True)
def test_the_pod_subnet_grows_while_the_pods_run(tour: Tour) -> None:
    skip_with_cilium(tour)
    running = tour.containers("w1", "agent")
    tour.configure(kubeops_pod_subnet="10.244.0.0/15")
    tour.play("migrate_cluster")
    assert "--cluster-cidr=10.244.0.0/15" in tour.sh("cp1", "pgrep -a kube-controller")
    assert "10.244.0.0/15" in tour.kubectl("cp1", "-n kube-system get configmap kube-proxy -o yaml")
    assert running and tour.containers("w1", "agent") == running


@step("migrate_cluster", new_pod=True, long=True)
def test_the_pods_move_to_another_subnet(tour: Tour) -> None:
    skip_with_cilium(tour)
    tour.configure(kubeops_pod_subnet="10.248.0.0/16")
    tour.play("migrate_cluster")
    pods = Client(tour).api("GET", f"/api/v1/namespaces/{writes.NAMESPACE}/pods")["items"]
    assert {pod["status"]["podIP"][:7] for pod in pods if pod["status"]["phase"] == "Running"} == {"10.248."}
    assert protected.files_with_secret(tour, tour.directory) == []


@step("change_address", new_pod=FULL)
def test_the_worker_gets_another_address(tour: Tour) -> None:
    """In the quick tour, kube-proxy may not have reconnected since the rebuild. A later step starts a pod on w1."""
    address = tour.lab_address(SPARE_OCTET)
    tour.second_address("w1", "replace", address)
    tour.set_node_ip("w1", address)
    tour.play("change_address", node="w1")
    assert {"type": "InternalIP", "address": address} in Client(tour).api("GET", "/api/v1/nodes/w1")["status"][
        "addresses"
    ]
    if tour.inventory_vars()["kubeops_cni"] == "cilium":
        assert address in tour.kubectl("cp1", "get ciliumnode w1").split()


@step("add_nodes", new_pod=True, long=True)
def test_a_worker_joins(tour: Tour) -> None:
    tour.install({"w2": "workers"})
    tour.play("add_nodes")


@step("remove_node", long=True)
def test_the_worker_leaves_again(tour: Tour) -> None:
    tour.play("remove_node", node="w2", **CONFIRMED)
    assert tour.sh("w2", LEFT) == ""
    tour.discard("w2")


# Three control plane nodes. They use a whole core when idle, so put other steps before these.


@step("move_endpoint")
def test_the_api_moves_to_a_virtual_address(tour: Tour) -> None:
    old, vip = f"{tour.address('cp1')}:{API_PORT}", tour.lab_address(VIP_OCTET)
    tour.configure(kubeops_vip=vip, kubeops_endpoint=f"{vip}:8443", kubeops_old_endpoints=[old])
    tour.play("move_endpoint")
    tour.configure(kubeops_old_endpoints=None)
    assert f"https://{vip}:8443" in tour.sh("w1", "cat /etc/kubernetes/kubelet.conf")
    assert "w1" in tour.kubectl("cp1", "get nodes")


@step("add_nodes", new_pod=True)
def test_two_control_plane_nodes_join(tour: Tour) -> None:
    tour.install({"cp2": "control_plane", "cp3": "control_plane"})
    with tour.api_stays_up():
        tour.play("add_nodes")
    assert all(protected.has_timers(tour, node) for node in ("cp1", "cp2", "cp3"))


@step("patch_nodes", new_pod=True, long=True)
def test_a_control_plane_node_reboots_while_the_api_stays_up(tour: Tour) -> None:
    with tour.api_stays_up():
        assert rebooted(tour, needed_by="cp1") == ["cp1"]


@step("drill_node_failure", long=True)
def test_the_cluster_survives_the_drill(tour: Tour) -> None:
    run = tour.play("drill_node_failure", node="cp2", drill_node_failure_toleration=1, **CONFIRMED)
    assert "a pod was running again on the recovered node" in run.output, run.tail()
    assert "blackhole" not in tour.sh("cp2", "ip rule")


@step("rescue_etcd", long=True)
def test_an_etcd_member_gets_its_data_back(tour: Tour) -> None:
    """Afterwards, cp3's API server has the data, which it reads from its own member alone."""
    recovery.lose_data(tour, ["cp3"])
    tour.play("rescue_etcd", node="cp3", **CONFIRMED)


@step("replace_control_plane", new_pod=True, long=True)
def test_a_dead_control_plane_node_is_replaced_while_the_api_stays_up(tour: Tour) -> None:
    old = Client(tour).api("GET", "/api/v1/nodes/cp3")["metadata"]["uid"]
    tour.install({"cp3": "control_plane"})
    with tour.api_stays_up():
        tour.play("replace_control_plane", node="cp3", **CONFIRMED)
    assert Client(tour).api("GET", "/api/v1/nodes/cp3")["metadata"]["uid"] != old
    assert protected.has_timers(tour, "cp3")


# The end


@step("remove_node", new_pod=True)
def test_the_first_control_plane_node_leaves_while_the_api_stays_up(tour: Tour) -> None:
    with tour.api_stays_up():
        tour.play("remove_node", node="cp1", **CONFIRMED)
    assert tour.sh("cp1", LEFT) == ""
    tour.discard("cp1")


@step("reset_node", cluster=False)
def test_a_worker_that_left_is_reset(tour: Tour) -> None:
    tour.sh("w1", "systemctl stop kubelet")
    Client(tour).delete("/api/v1/nodes/w1")
    tour.play("reset_node", node="w1", **CONFIRMED)
    assert tour.sh("w1", LEFT) == ""


@step("reset_cluster", "rebuild_cluster", cluster=False)
def test_the_reset_leaves_only_a_backup_that_rebuilds_the_cluster(tour: Tour) -> None:
    """On one node, to save time. test_defaults.py rebuilds five."""
    run = tour.play("reset_cluster", **CONFIRMED)
    assert [tour.sh(node, LEFT) for node in tour.node_names] == [""] * len(tour.node_names)
    snapshot = re.findall(r"kubeops_snapshot=([\w/.-]+)", run.output)[-1]
    for node in ("cp3", "w1"):
        tour.discard(node)
    tour.play("rebuild_cluster", kubeops_snapshot=snapshot, cluster_verify_depth="quick", **CONFIRMED)
    assert protected.secret_is_readable(tour)
