# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster that Kubespray created is taken over, and then managed like any other. The tests run in this order.

KUBEOPS_E2E_KUBESPRAY=LAB:INVENTORY names a lab and Kubespray's hosts.yaml. The lab has cp1, w1, any other
nodes, and an unused node w2. The bundle has the cluster's version and the next minor version. The
adopted inventory and the logs stay in the lab's directory, so each test can also run alone. Use pytest -x -s.
"""

from __future__ import annotations

import json
import os
import re
import shlex
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from datetime import datetime, timezone
from pathlib import Path
from typing import Any

import pytest
import yaml

from . import kills, node_client, nodelocaldns, traffic
from .cluster import BUNDLE, KUBEADM_EXTRA, PlaybookRun, merged
from .conftest import bundle_versions
from .plain_kubeadm import PlainCluster

LAB, __, THEIR_INVENTORY = os.environ.get("KUBEOPS_E2E_KUBESPRAY", "").partition(":")
pytestmark = pytest.mark.skipif(
    not THEIR_INVENTORY, reason="needs a lab that Kubespray set up: KUBEOPS_E2E_KUBESPRAY=LAB:INVENTORY"
)

THEIR_GROUPS = yaml.safe_load(Path(THEIR_INVENTORY).read_text())["all"]["children"] if LAB else {}
CONTROL_PLANES, WORKERS, MEMBERS = (
    tuple(THEIR_GROUPS.get(name, {}).get("hosts", ())) for name in ("kube_control_plane", "kube_node", "etcd")
)
STACKED = MEMBERS == CONTROL_PLANES
SEVERAL_ONLY = pytest.mark.skipif(len(CONTROL_PLANES) < 3, reason="needs three control plane nodes")
OUTAGE_SECONDS = 20
NODES = (*CONTROL_PLANES, *WORKERS)
NEW = "w2"
TAKE_OVER = "take_over_cluster"
# What an operator adds to the adopted inventory: the source of packages, and what the lab's machines need.
FROM_LAB = (
    "kubeops_package_source", "kubeops_bundle", "kubeops_bundle_on_node", "kubeops_ignore_preflight",
    "container_runtime_config_overrides", KUBEADM_EXTRA,
)  # fmt: skip
PKI = "/etc/kubernetes/pki"
# Asks the node's member, with the API server's certificate.
ETCD_MEMBERS = """python3 -c '
import re, ssl, urllib.request
flags = dict(re.findall(r"--etcd-(\\w+)=(\\S+)", open("/etc/kubernetes/manifests/kube-apiserver.yaml").read()))
context = ssl.create_default_context(cafile=flags["cafile"])
context.verify_flags &= ~ssl.VERIFY_X509_STRICT
context.load_cert_chain(flags["certfile"], flags["keyfile"])
print(urllib.request.urlopen("https://127.0.0.1:2379/v3/cluster/member/list", b"{}", context=context).read().decode())
'"""
# Settings that Kubespray gives each kubelet, and that the cluster does not store.
KUBELET_FIELDS = ("clusterDNS", "cgroupDriver", "kubeReserved", "systemReserved", "evictionHard", "maxPods")
PATCH = "kube-scheduler0+json.yaml"
HEALTHY = "Nothing wrong was found"
NAMESERVERS = ["10.233.0.11", "10.233.0.10"]


@pytest.fixture
def adopted() -> PlainCluster:
    cluster = PlainCluster(LAB, "", names=NODES)
    cluster.own_inventory = cluster.inventory.parent / "adopted"
    cluster.version = cluster.nodes("cp1")["cp1"]["version"].lstrip("v")
    return cluster


@pytest.fixture
def theirs(adopted: PlainCluster) -> PlainCluster:
    return replace(adopted, own_inventory=Path(THEIR_INVENTORY))


def passed(cluster: PlainCluster, playbook: str, *options: str, **extra: object) -> PlaybookRun:
    log = cluster.inventory.parent / f"{playbook}.log"
    run = cluster.run(*options, playbook=playbook, extra=extra, log=log)
    print(f"\n{playbook} {' '.join(options)}: {run.seconds:.0f} s, log in {log}")
    assert run.rc == 0, run.tail()
    return run


@contextmanager
def without_loss(cluster: PlainCluster, step: str) -> Iterator[None]:
    """The Service's failures are only printed: it has no load balancer that an API server could leave first."""
    with node_client.requests(cluster, "w1", step) as counted:
        yield
    failures = counted[node_client.ENDPOINT].failures
    if len(CONTROL_PLANES) > 1:
        assert failures == []
    else:
        print(f"{step}: the API was down for {outages(failures)} s")
        assert max(outages(failures), default=0) <= OUTAGE_SECONDS


def outages(failures: list[str]) -> list[int]:
    """The seconds of each series of failed requests. A line begins with the duration and the end of one."""
    spans: list[list[float]] = []
    for took, moment, *_rest in map(str.split, failures):
        end = datetime.strptime(f"{moment}Z", "%X%z").timestamp()
        if not spans or end - float(took) > spans[-1][1] + 2:
            spans.append([end - float(took), end])
        spans[-1][1] = end
    return [round(end - start) for start, end in spans]


def edit(cluster: PlainCluster, values: dict[str, Any], name: str = "group_vars/all.yml") -> None:
    path = cluster.own_inventory / name
    path.write_text(yaml.safe_dump(merged(yaml.safe_load(path.read_text()), values), sort_keys=False))


def variables(cluster: PlainCluster) -> dict[str, Any]:
    return dict(yaml.safe_load((cluster.own_inventory / "group_vars/all.yml").read_text()))


def items(cluster: PlainCluster, what: str) -> list[dict[str, Any]]:
    return list(json.loads(cluster.kubectl("cp1", f"get {what} -o json"))["items"])


def workloads(cluster: PlainCluster) -> dict[str, tuple[str, str]]:
    """The address and the container of each pod of traffic.py."""
    pods = {pod["metadata"]["name"]: pod["status"] for pod in items(cluster, "pods -l app=traffic")}
    return {name: (status["podIP"], status["containerStatuses"][0]["containerID"]) for name, status in pods.items()}


def kubelet_settings(cluster: PlainCluster, node: str) -> dict[str, Any]:
    running = json.loads(cluster.kubectl("cp1", f"get --raw /api/v1/nodes/{node}/proxy/configz"))["kubeletconfig"]
    return {name: running.get(name) for name in KUBELET_FIELDS}


def felix_settings(cluster: PlainCluster) -> dict[str, Any]:
    """Empty without Calico."""
    found = items(cluster, "-n kube-system daemonsets -l k8s-app=calico-node")
    entries = [entry for agents in found for entry in agents["spec"]["template"]["spec"]["containers"][0]["env"]]
    return {entry["name"]: entry.get("value") for entry in entries if entry["name"].startswith("FELIX_")}


def members(cluster: PlainCluster) -> dict[str, str]:
    """The ID of each etcd member by its name."""
    return {one["name"]: one["ID"] for one in json.loads(cluster.sh("cp1", ETCD_MEMBERS))["members"]}


def etcd_images(cluster: PlainCluster) -> set[str]:
    images = "grep -o 'image: .*' /etc/kubernetes/manifests/etcd.yaml"
    return {cluster.sh(node, images, check=STACKED) for node in CONTROL_PLANES}


def test_the_read_only_playbooks_work_with_kubesprays_inventory(theirs: PlainCluster, tmp_path: Path) -> None:
    source = {name: theirs.inventory_vars()[name] for name in ("kubeops_package_source", "kubeops_bundle")}
    report = tmp_path / "check.json"
    with without_loss(theirs, "read-only playbooks"):
        diagnosis = passed(theirs, "diagnose_cluster")
        passed(theirs, "check_certificates")
        passed(theirs, "backup_etcd", etcd_backup_controller_directory=str(tmp_path), etcd_backup_prove=True)
        passed(theirs, "check_cluster", check_cluster_dest=str(report), check_cluster_fail_on="never")
        plan = theirs.run(playbook="plan_upgrade", extra={"kubeops_version": theirs.version, **source})
    # Kubespray's etcd may be older than kubeadm's minimum.
    assert {*re.findall(r"^ERROR +(\S+)", plan.output, re.MULTILINE)} <= {"floor.etcd"}, plan.tail()
    assert re.search(r"^ok +gate.observed", plan.output, re.MULTILINE), plan.tail()
    status = {one["name"]: one["status"] for one in json.loads(report.read_text())["checks"]}
    assert {status[name] for name in ("nodes", "certificates", "backups", "drift", "network", "function")} == {"ok"}
    assert HEALTHY in diagnosis.output, diagnosis.tail()
    assert "unknown" not in status.values()


def test_the_scheduler_gets_a_patch(adopted: PlainCluster) -> None:
    """As with kubeadm_patches. The other tests do not need this one."""
    patch = json.dumps([{"op": "add", "path": "/spec/containers/0/command/-", "value": "--v=1"}])
    script = f"""set -e; cd /etc/kubernetes; mkdir -p patches; echo '{patch}' > patches/{PATCH}
        grep -q ^patches: kubeadm-config.yaml ||
            sed -i '/^kind: InitConf/a patches:\\n  directory: /etc/kubernetes/patches' kubeadm-config.yaml
        kubeadm init phase control-plane scheduler --config kubeadm-config.yaml
        grep -e --v=1 manifests/kube-scheduler.yaml"""
    for node in CONTROL_PLANES:
        adopted.sh(node, script)


def test_the_cluster_is_adopted(theirs: PlainCluster, adopted: PlainCluster) -> None:
    with without_loss(theirs, "adopt_cluster"):
        passed(theirs, "adopt_cluster", adopt_cluster_dest=str(adopted.own_inventory))
    assert variables(adopted)["kubeops_external_etcd"]["on_nodes"]
    needed = {*FROM_LAB} if STACKED else {*FROM_LAB} - {KUBEADM_EXTRA}  # it pins the image of stacked etcd
    edit(adopted, {name: value for name, value in adopted.inventory_vars().items() if name in needed})


def test_pods_reach_each_other_and_a_service(adopted: PlainCluster) -> None:
    adopted.install(kinds=["image"], control_plane=False)
    adopted.kubectl("cp1", "label --overwrite namespace default pod-security.kubernetes.io/enforce=privileged")
    traffic.verify(adopted, NODES)


def test_a_dry_run_shows_the_plan_and_changes_nothing(adopted: PlainCluster) -> None:
    before = variables(adopted)
    run = passed(adopted, TAKE_OVER, "--check", "--diff")
    print(run.output.rpartition("\nPLAN ")[2])
    assert ("replace etcd.service" in run.output) == STACKED
    assert ("+kubeops_endpoint: 127.0.0.1:8443" in run.output) == (before["kubeops_load_balancer"] == "local")
    assert ("stop the API up to" in run.output) == (len(CONTROL_PLANES) == 1)
    assert variables(adopted) == before
    for node in NODES:
        assert adopted.sh(node, f"ls -d /var/lib/kubeops/kubespray {PKI}/etcd", check=False) == ""


@pytest.mark.skipif(not STACKED, reason="the members stay services")
def test_a_member_that_does_not_start_returns_to_its_service(adopted: PlainCluster) -> None:
    """etcd rejects this value only when it starts. The next test does not need this one."""
    before, path = workloads(adopted), adopted.own_inventory / "group_vars/all.yml"
    edit(adopted, {"kubeops_etcd_extra_args": {"log-level": "loud"}})
    try:
        with node_client.requests(adopted, "w1", "a failed take-over"):
            run = adopted.run(playbook=TAKE_OVER, log=adopted.inventory.with_name("failed.log"))
    finally:
        values = variables(adopted)
        del values["kubeops_etcd_extra_args"]["log-level"]
        path.write_text(yaml.safe_dump(values, sort_keys=False))
    assert run.rc != 0 and "the member runs as etcd.service again" in " ".join(run.output.split()), run.tail()
    assert adopted.sh("cp1", "systemctl is-enabled etcd; systemctl is-active etcd").split() == ["enabled", "active"]
    adopted.kubectl("cp1", "wait --for=condition=Ready nodes --all --timeout=120s")
    assert workloads(adopted) == before


def test_killed_runs_lose_no_request(adopted: PlainCluster) -> None:
    """Each run gets further. The next test completes the take-over, and does not need this one."""
    before = workloads(adopted), {*members(adopted).values()}
    with without_loss(adopted, "killed take-overs"):
        for task in kills.TASKS[TAKE_OVER]:
            finished = adopted.run_killed_in(task, kills.SECONDS_INTO_TASK, TAKE_OVER)
            assert finished is None, finished.tail()
    assert (workloads(adopted), {*members(adopted).values()}) == before


def test_the_cluster_is_taken_over(adopted: PlainCluster) -> None:
    pods, settings = workloads(adopted), {node: kubelet_settings(adopted, node) for node in NODES}
    ids, felix = {*members(adopted).values()}, felix_settings(adopted)
    with without_loss(adopted, TAKE_OVER):
        passed(adopted, TAKE_OVER)
    assert (workloads(adopted), {*members(adopted).values()}) == (pods, ids)
    own = {"clusterDNS": NAMESERVERS} if variables(adopted).get("kubeops_dns_cache") else {}
    cached = {node: {**found, **own} for node, found in settings.items()}
    assert {node: kubelet_settings(adopted, node) for node in NODES} == cached
    if felix:
        assert variables(adopted)["kubeops_cni"] == "calico"
        managers = "get -n kube-system daemonset/calico-node -o jsonpath={.metadata.managedFields[*].manager}"
        assert "kubeops" in adopted.kubectl("cp1", managers).split()
        assert felix.items() <= felix_settings(adopted).items()
    assert sorted(members(adopted)) == sorted(MEMBERS)
    left = "ls /etc/etcd.env /etc/kubernetes/kubelet.env /etc/kubernetes/manifests/nginx-proxy.yml"
    assert [path for node in NODES for path in adopted.sh(node, left, check=False).split()] == []
    units = adopted.sh("cp1", "systemctl is-active etcd k8s-certs-renew.timer", check=False).split()
    assert units == ["inactive" if STACKED else "active", "inactive"]
    traffic.verify(adopted, NODES)


def test_the_patch_is_in_the_inventory_and_in_effect(adopted: PlainCluster) -> None:
    if not adopted.sh("cp1", f"ls /etc/kubernetes/patches/{PATCH}", check=False):
        pytest.skip("the cluster has no patch")
    assert (adopted.own_inventory / ".kubeadm-patches" / PATCH).is_file()
    for node in CONTROL_PLANES:
        assert adopted.sh(node, "grep -c -e --v=1 /etc/kubernetes/manifests/kube-scheduler.yaml").strip() == "1"


def test_only_old_pods_use_nodelocaldns(adopted: PlainCluster) -> None:
    if not nodelocaldns.objects(adopted):
        pytest.skip("the cluster has no nodelocaldns")
    nodelocaldns.assert_only_old_pods_use_it(adopted, NODES)
    nodelocaldns.assert_new_pods_do_not_loop(adopted)


def test_a_second_run_changes_nothing(adopted: PlainCluster) -> None:
    assert passed(adopted, TAKE_OVER).changed_tasks == set()


def test_what_kubespray_left_is_not_taken_for_damage(adopted: PlainCluster) -> None:
    diagnosis = passed(adopted, "diagnose_cluster")
    assert HEALTHY in diagnosis.output, diagnosis.tail()


@SEVERAL_ONLY
def test_certificates_in_kubesprays_directory_are_repaired(adopted: PlainCluster) -> None:
    adopted.sh("cp3", "cd /etc/kubernetes/ssl && rm front-proxy-client.crt sa.pub")
    repair = passed(adopted, "repair_cluster")
    assert {host for __, host in repair.changed_tasks} == {"cp3"}, repair.tail()
    adopted.sh("cp3", "cd /etc/kubernetes/ssl && openssl verify -CAfile front-proxy-ca.crt front-proxy-client.crt")
    assert len({adopted.sh(node, f"sha256sum {PKI}/sa.pub") for node in CONTROL_PLANES}) == 1


def test_a_new_worker_reaches_services(adopted: PlainCluster) -> None:
    workers = {"workers": {"hosts": {NEW: {"ansible_host": adopted.address(NEW)}}}}
    edit(adopted, {"all": {"children": workers}}, "hosts.yml")
    with without_loss(adopted, "add_nodes"):
        passed(adopted, "add_nodes")
    traffic.verify(adopted, (*NODES, NEW))
    assert kubelet_settings(adopted, NEW) == kubelet_settings(adopted, "w1")


def test_all_certificates_are_renewed(adopted: PlainCluster) -> None:
    def digests() -> set[str]:
        files = f"{PKI}/apiserver.crt {PKI}/apiserver-etcd-client.crt {PKI}/etcd/server.crt {PKI}/etcd/peer.crt"
        return {line for node in CONTROL_PLANES for line in adopted.sh(node, f"sha256sum {files}").splitlines()}

    before = digests()
    with without_loss(adopted, "renew_certificates"):
        passed(adopted, "renew_certificates", renew_certificates_select="all")
    assert digests().isdisjoint(before)
    passed(adopted, "check_certificates")


@SEVERAL_ONLY
def test_the_first_control_plane_is_replaced(adopted: PlainCluster) -> None:
    before, name = members(adopted), variables(adopted)["kubeops_cluster_name"]
    with without_loss(adopted, "replace_control_plane"):
        passed(adopted, "replace_control_plane", old="cp1", kubeops_confirm=name)
    after = members(adopted)
    assert [node for node in CONTROL_PLANES if after[node] != before[node]] == ["cp1"]
    traffic.verify(adopted, (*NODES, NEW))


def test_the_cluster_and_etcd_are_upgraded_by_one_minor_version(adopted: PlainCluster) -> None:
    line = f"1.{int(adopted.version.split('.')[1]) + 1}."
    targets = [version for version in bundle_versions() if version.startswith(line)]
    assert targets, f"{BUNDLE} has no Kubernetes {line}x"
    before, values = etcd_images(adopted), variables(adopted)
    local = values[KUBEADM_EXTRA]["ClusterConfiguration"].get("etcd", {}).get("local", {})
    has_newer = len({*(BUNDLE / "images").glob("*/*_etcd_*")}) > 1
    pin = has_newer and local.pop("imageTag", "")
    (adopted.own_inventory / "group_vars/all.yml").write_text(
        yaml.safe_dump({**values, "kubeops_version": targets[-1]}, sort_keys=False)
    )
    with without_loss(adopted, "upgrade_cluster"):
        passed(adopted, "upgrade_cluster", upgrade_cluster_unpin_etcd=bool(pin))
    replace(adopted, version=targets[-1]).assert_healthy((*NODES, NEW))
    assert len(etcd_images(adopted)) == 1 and (etcd_images(adopted) != before) == has_newer
    traffic.verify(adopted, (*NODES, NEW))


def test_a_snapshot_is_restored(adopted: PlainCluster, tmp_path: Path) -> None:
    passed(adopted, "backup_etcd", etcd_backup_controller_directory=str(tmp_path))
    (snapshot,) = tmp_path.glob("*.db.age")
    adopted.kubectl("cp1", "create configmap after-the-snapshot")
    name = variables(adopted)["kubeops_cluster_name"]
    # A restore stops all API servers, so requests fail.
    with node_client.requests(adopted, "w1", "restore_etcd"):
        passed(adopted, "restore_etcd", etcd_restore_snapshot=str(snapshot), kubeops_confirm=name)
    assert "after-the-snapshot" not in [one["metadata"]["name"] for one in items(adopted, "configmaps")]
    traffic.verify(adopted, list(adopted.nodes("cp1")))


def test_the_cas_are_rotated(adopted: PlainCluster) -> None:
    files = f"sha256sum {PKI}/ca.crt {PKI}/etcd/ca.crt"
    before = {*adopted.sh("cp1", files).splitlines()}
    name, now = variables(adopted)["kubeops_cluster_name"], f"{datetime.now(timezone.utc):%Y-%m-%dT%H:%M:%SZ}"
    with without_loss(adopted, "rotate_ca"):
        passed(adopted, "rotate_ca", kubeops_confirm=name, rotate_ca_made_before=now)
    assert before.isdisjoint(adopted.sh("cp1", files).splitlines())
    traffic.verify(adopted, (*NODES, NEW))


def test_create_cluster_changes_nothing(adopted: PlainCluster) -> None:
    # The replacement took cp1 out of the SANs in kubeadm-config, and the adopted inventory lists it.
    upload = ("kubeops.cluster.control_plane : Apply changed settings", "cp1")
    assert passed(adopted, "create_cluster").changed_tasks <= {upload}
    assert passed(adopted, "create_cluster").changed_tasks == set()


def test_nodelocaldns_is_removed_after_a_reboot_of_every_node(adopted: PlainCluster) -> None:
    if not nodelocaldns.objects(adopted):
        pytest.skip("the cluster has no nodelocaldns")
    for node in (*NODES, NEW):
        adopted.sh(node, "touch /run/reboot-required")
    passed(adopted, "patch_nodes", patch_nodes_only=["reboots"])
    assert nodelocaldns.assert_removed_only_if_unused(adopted, (*NODES, NEW))
    traffic.verify(adopted, (*NODES, NEW))


def test_a_new_control_plane_gets_kube_vip(adopted: PlainCluster) -> None:
    """Instead of test_a_new_worker_reaches_services. cp1 and w2 need kube-vip's image, of version 0.9 or later."""
    image = adopted.sh(NEW, "ctr -n k8s.io images ls -q | grep -m1 kube-vip:", check=False).strip()
    if not image or NEW in adopted.nodes("cp1") or len(CONTROL_PLANES) > 1:
        pytest.skip("needs one control plane node, and an unused node with kube-vip's image")
    vip, path = f"{adopted.address('cp1').rpartition('.')[0]}.100", "/etc/kubernetes/manifests/kube-vip.yml"
    pod = yaml.safe_load((Path(__file__).parents[1] / "unit/fixtures/kube-vip/0.8.0/manifest_pod_arp.txt").read_text())
    interface = adopted.sh("cp1", f"ip -o address show to {adopted.address('cp1')}").split()[1]
    own = {"vip_nodename": "cp1", "vip_interface": interface, "address": vip, "vip_subnet": "32"}
    (container,), (volume,) = pod["spec"]["containers"], pod["spec"]["volumes"]
    shared = [variable for variable in container["env"] if variable["name"] not in own]
    container.update(image=image, env=[*shared, *({"name": name, "value": value} for name, value in own.items())])
    volume["hostPath"]["path"] = "/etc/kubernetes/super-admin.conf"
    adopted.sh("cp1", f"echo {shlex.quote(yaml.safe_dump(pod))} > {path}")
    holds = f"timeout 90 sh -c 'until ip -o address show to {vip} | grep .; do sleep 1; done'"
    adopted.sh("cp1", holds)

    joining = {"control_plane": {"hosts": {NEW: {"ansible_host": adopted.address(NEW)}}}}
    edit(adopted, {"all": {"children": joining}}, "hosts.yml")
    passed(adopted, "add_nodes")
    adopted.sh("cp1", f"rm {path}")
    adopted.sh(NEW, holds)
    assert adopted.kubectl("cp1", "-n kube-system get lease plndr-cp-lock --no-headers").split()[1] == NEW
