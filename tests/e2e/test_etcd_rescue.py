# SPDX-License-Identifier: GPL-3.0-or-later
"""etcd on the control planes loses two of three disks, or a whole cluster's data, and comes back."""

from __future__ import annotations

import base64
import json
import os
import re
import shlex
import shutil
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from tests.node_runtime import runtime

from . import repairs
from .cluster import FULL_ONLY, REPO, Cluster, PlaybookRun
from .conftest import own_lab
from .etcd_gateway import STACKED, ask, assert_same_content, diverge
from .test_diagnose import diagnosed
from .test_outage import wait_until_ready

pytestmark = FULL_ONLY

CONTROL_PLANES = ("cp1", "cp2", "cp3")
AGNHOST = "registry.k8s.io/e2e-test-images/agnhost:2.53"
NODES = "cp1:control_plane,cp2:control_plane,cp3:control_plane,w1:workers"


@pytest.fixture(scope="module")
def stacked(make_cluster: Callable[[str, str, str], Cluster], version: str) -> Cluster:
    return make_cluster(own_lab("rescue"), version, NODES).created()


@contextmanager
def writer(cluster: Cluster) -> Iterator[list[str]]:
    """Names of the ConfigMaps that the API acknowledged, written one after the other."""
    acknowledged: list[str] = []
    stop = threading.Event()

    def write() -> None:
        number = 0
        while not stop.is_set():
            name = f"written-{number}"
            command = f"kubectl --kubeconfig /etc/kubernetes/admin.conf create configmap {name}"
            if f"{name} created" in cluster.sh("cp1", command, check=False):
                acknowledged.append(name)
            number += 1

    thread = threading.Thread(target=write, daemon=True)
    thread.start()
    try:
        yield acknowledged
    finally:
        stop.set()
        thread.join()


def containers(cluster: Cluster, node: str) -> set[str]:
    """Ids of the running containers of a node; pods of a verification may be about to end."""
    running = [each for each in runtime(cluster.lab_id, node).containers() if each.running]
    return {each.id for each in running if each.namespace != "kubeops-verify"}


def config_maps(cluster: Cluster) -> set[str]:
    listed = cluster.kubectl("cp1", "get configmaps -o name").split()
    return {name.removeprefix("configmap/") for name in listed}


def revision(cluster: Cluster) -> int:
    """The present revision of etcd."""
    header = ask(cluster, "cp1", STACKED, "/v3/maintenance/status")["header"]
    assert isinstance(header, dict)
    return int(header["revision"])


def crash(cluster: Cluster, *nodes: str) -> None:
    """Kill etcd, and keep the kubelet from restarting it."""
    aside = "/etc/kubernetes/kubeops/stopped"
    for node in nodes:
        cluster.sh(node, f"mkdir -p {aside} && mv /etc/kubernetes/manifests/etcd.yaml {aside}/; pkill -9 -x etcd; true")


def on_cp1_alone(cluster: Cluster, tmp_path: Path, *options: str, playbook: str = "rescue_etcd") -> PlaybookRun:
    """As if cp2 and cp3 had been removed from the inventory because they were unreachable."""
    inventory = cluster.inventory_data()
    for node in ("cp2", "cp3"):
        del inventory["all"]["hosts"][node], inventory["all"]["children"]["control_plane"]["hosts"][node]
    (tmp_path / "cp1.json").write_text(json.dumps(inventory))
    argv = cluster.command(*options, playbook=playbook, extra={"kubeops_confirm": "kubernetes"})
    argv[argv.index(f"--inventory={cluster.inventory}")] = f"--inventory={tmp_path}/cp1.json"
    done = subprocess.run(argv, cwd=REPO, env=cluster.environment, text=True, check=False, capture_output=True)
    return PlaybookRun(done.returncode, done.stdout, 0.0)


def test_a_stopped_member_is_not_made_a_second_cluster(stacked: Cluster, tmp_path: Path) -> None:
    """It comes first: until a restore, the disk of etcd up to 3.5.19 lacks the names of the other members."""
    crash(stacked, "cp1")
    try:
        refused = on_cp1_alone(stacked, tmp_path)
        assert "may have a quorum" in refused.refusals and not refused.changed_hosts, refused.tail()
        for gone in (re.findall(r"etcd_rescue_gone=([\w:/.,]*\w)", refused.refusals)[0], "cp2,cp3"):
            confirmed = on_cp1_alone(stacked, tmp_path, "--check", "-e", f"etcd_rescue_gone={gone}")
            assert confirmed.rc == 0, confirmed.tail()
        # As after a reboot in a partition: it runs, but does not respond.
        peer_traffic(stacked, "-I", "cp1")
        start(stacked, "cp1")
        stacked.sh("cp1", "timeout 90 sh -c 'until pgrep -x etcd; do sleep 1; done'")
        refused = on_cp1_alone(stacked, tmp_path)
        peer_traffic(stacked, "-D", "cp1")
        assert "may have a quorum" in refused.refusals, refused.tail()
    finally:
        run = stacked.run(playbook="rescue_etcd", extra={"kubeops_confirm": "kubernetes"})
    assert run.rc == 0 and revision(stacked) < 1_000_000, run.tail()
    stacked.assert_healthy([*CONTROL_PLANES, "w1"])


def test_two_of_three_disks_lost_under_writes(stacked: Cluster, tmp_path: Path) -> None:
    before = containers(stacked, "w1")
    rescue = {"kubeops_confirm": "kubernetes", "etcd_rescue_directory": str(tmp_path)}
    refused = stacked.run(playbook="rescue_etcd", extra=rescue)
    assert refused.rc != 0 and "etcd has a quorum" in refused.output, refused.tail()
    assert not refused.changed_hosts, refused.changed_tasks
    with writer(stacked) as acknowledged:
        time.sleep(10)
        written = list(acknowledged)
        crash(stacked, "cp2", "cp3")  # a wiped member that starts again may vote, and be filled again by the third
        for node in ("cp2", "cp3"):
            stacked.sh(node, "rm -rf /var/lib/etcd/member")
        time.sleep(5)
    assert written, "nothing was written"
    foreseen = stacked.run("--check", "--diff", playbook="rescue_etcd", extra=rescue)
    assert foreseen.rc == 0, foreseen.tail()
    assert not list(tmp_path.iterdir())
    run = stacked.run(playbook="rescue_etcd", extra=rescue)
    print(f"rescued in {run.seconds:.1f} s; {len(written)} acknowledged writes before the loss")
    assert run.rc == 0, run.tail()
    assert not set(written) - config_maps(stacked)
    assert_same_content(stacked, CONTROL_PLANES, STACKED)
    stacked.assert_healthy([*CONTROL_PLANES, "w1"])
    assert before <= containers(stacked, "w1"), "pods of the worker were restarted"
    again = stacked.run()
    assert again.rc == 0, again.tail()


def start(cluster: Cluster, node: str) -> None:
    """Let the kubelet restart the etcd that crash() killed."""
    cluster.sh(node, "mv /etc/kubernetes/kubeops/stopped/etcd.yaml /etc/kubernetes/manifests/")


def voters(cluster: Cluster, node: str) -> int:
    """How many members a member lists, by itself; 0 where it does not answer."""
    try:
        listed = ask(cluster, node, STACKED, "/v3/cluster/member/list")["members"]
    except (RuntimeError, KeyError, ValueError):  # it does not answer
        return 0
    assert isinstance(listed, list)
    return len(listed)


def wait_for_voters(cluster: Cluster, node: str, count: int) -> None:
    """A kubelet backs off for up to five minutes before it restarts a crash looping container."""
    deadline = time.monotonic() + 330
    while voters(cluster, node) != count:
        assert time.monotonic() < deadline, f"{node} does not list {count}"
        time.sleep(2)


def peer_traffic(cluster: Cluster, way: str, *nodes: str) -> None:
    """Cut nodes off from the other members of etcd (-I), or let them meet again (-D). Clients reach all of them."""
    rules = [f"iptables -w {way} {chain} -p tcp --{port} 2380 -j DROP" for chain in ("INPUT", "OUTPUT")
             for port in ("dport", "sport")]  # fmt: skip
    for node in nodes:
        cluster.sh(node, " && ".join(rules))


# As fast as etcd acknowledges; each number that it did is on a line of the file.
_WRITE = """
import base64, itertools, json, ssl, urllib.request
pki = "/etc/kubernetes/pki/"
context = ssl.create_default_context(cafile=pki + "etcd/ca.crt")
context.load_cert_chain(pki + "apiserver-etcd-client.crt", pki + "apiserver-etcd-client.key")
with open("/root/acknowledged", "w", buffering=1) as file:
    for number in itertools.count():
        key = base64.b64encode(f"/e2e/{number:06}".encode()).decode()
        try:
            body = json.dumps({"key": key, "value": key}).encode()
            urllib.request.urlopen("https://127.0.0.1:2379/v3/kv/put", data=body, context=context, timeout=1).read()
        except OSError:
            continue
        file.write(f"{number}\\n")
"""


def keys(cluster: Cluster) -> set[int]:
    """Numbers of the keys that _WRITE wrote, as etcd has them."""
    prefix = {"key": base64.b64encode(b"/e2e/").decode(), "range_end": base64.b64encode(b"/e2e0").decode()}
    found = ask(cluster, "cp1", STACKED, "/v3/kv/range", json.dumps({**prefix, "keys_only": True})).get("kvs", [])
    assert isinstance(found, list)
    return {int(base64.b64decode(each["key"])[len("/e2e/") :]) for each in found}


@pytest.mark.parametrize(
    ("step", "seen"),
    [
        ("Copy the snapshot and etcdutl to every member", "a quorum on cp"),
        ("Stop API servers, controller managers", "on the disks of cp"),
    ],
)
def test_what_is_written_once_the_network_has_healed_in_a_rescue_stays(
    stacked: Cluster, tmp_path: Path, step: str, seen: str
) -> None:
    peer_traffic(stacked, "-I", *CONTROL_PLANES)
    time.sleep(10)
    stacked.sh("cp2", f"systemd-run --unit=e2e-writer python3 -c {shlex.quote(_WRITE)}")
    rescue = {"kubeops_confirm": "kubernetes", "etcd_rescue_directory": str(tmp_path)}
    try:
        run = stacked.run_while(step, lambda: peer_traffic(stacked, "-D", *CONTROL_PLANES), "rescue_etcd", rescue)
    finally:
        stacked.sh("cp2", "systemctl stop e2e-writer")
    written = {int(line) for line in stacked.sh("cp2", "cat /root/acknowledged").split()}
    print(f"{len(written)} writes were acknowledged after the snapshot; refused after {run.seconds:.1f} s")
    assert run.rc != 0 and "etcd regained its quorum while" in run.refusals and seen in run.refusals, run.tail()
    assert written, "nothing was written"
    again = stacked.run(playbook="rescue_etcd", extra=rescue)
    if "disks" in seen:
        assert again.rc == 0, again.tail()
    else:
        assert "etcd has a quorum" in again.refusals and not again.changed_hosts, again.tail()
    assert not written - keys(stacked), "acknowledged writes are lost"
    assert_same_content(stacked, CONTROL_PLANES, STACKED)
    stacked.assert_healthy([*CONTROL_PLANES, "w1"])


def test_a_member_that_is_cut_off_is_neither_backed_up_nor_made_a_second_cluster(
    stacked: Cluster, tmp_path: Path
) -> None:
    peer_traffic(stacked, "-I", "cp1")
    time.sleep(10)
    try:
        backup = stacked.run(playbook="backup_etcd")
        rescue = on_cp1_alone(stacked, tmp_path, "-e", "etcd_rescue_gone=cp2,cp3")
    finally:
        peer_traffic(stacked, "-D", "cp1")
    assert backup.rc == 0 and "quorum is lost" not in backup.output, backup.tail()
    assert rescue.rc != 0 and "client ports of cp2, cp3, which have a leader" in rescue.refusals, rescue.tail()
    assert not rescue.changed_hosts, rescue.changed_tasks
    wait_until_ready(stacked, "cp1", via="cp2")
    stacked.assert_healthy([*CONTROL_PLANES, "w1"])


def test_an_inventory_with_other_addresses_than_the_members_is_refused(stacked: Cluster) -> None:
    other = stacked.address("w1")
    asked = {"kubeops_confirm": "kubernetes", "etcd_restore_snapshot": "/any.db", "kubeops_node_ip": other}
    run = stacked.run(playbook="restore_etcd", extra=asked)
    assert run.rc != 0 and f"the inventory has cp1 at https://{other}:2380" in run.refusals, run.tail()
    assert "set the variable kubeops_node_ip" in run.refusals and not run.changed_hosts, run.tail()
    stacked.assert_healthy([*CONTROL_PLANES, "w1"])


def test_members_that_run_and_cannot_be_asked_are_no_lost_quorum(stacked: Cluster, tmp_path: Path) -> None:
    client = "/etc/kubernetes/pki/apiserver-etcd-client.crt"
    for node in CONTROL_PLANES:
        stacked.sh(node, f"cp -p {client} /root/client.crt && cp /etc/kubernetes/pki/ca.crt {client}")
    rescue = {"kubeops_confirm": "kubernetes", "etcd_rescue_directory": str(tmp_path)}
    refused = stacked.run(playbook="rescue_etcd", extra=rescue)
    for node in CONTROL_PLANES:
        stacked.sh(node, f"mv /root/client.crt {client}")
    assert refused.rc != 0 and "Cannot determine whether etcd has a quorum" in refused.output, refused.tail()
    assert not refused.changed_hosts, refused.changed_tasks
    stacked.assert_healthy([*CONTROL_PLANES, "w1"])


def test_a_member_that_bootstrapped_a_new_cluster_is_no_quorum(stacked: Cluster, tmp_path: Path) -> None:
    """On an empty disk, the first member bootstraps a new cluster, as kubeadm's manifest tells it to."""
    stacked.kubectl("cp1", "create configmap on-the-survivor")
    crash(stacked, *CONTROL_PLANES)
    unsettled = "sed -i -e '/--initial-cluster-state/d' -e 's#--initial-cluster=.*#--initial-cluster=cp1={}#' {}"
    peer_url = f"https://{stacked.address('cp1')}:2380"
    stacked.sh("cp1", unsettled.format(peer_url, "/etc/kubernetes/kubeops/stopped/etcd.yaml"))
    for node in ("cp1", "cp3"):
        stacked.sh(node, "rm -rf /var/lib/etcd/member")
    start(stacked, "cp1")
    wait_for_voters(stacked, "cp1", 1)
    confirmed = {"kubeops_confirm": "kubernetes"}
    one = stacked.run(playbook="rescue_etcd", extra={**confirmed, "member": "cp2"})
    # On the disk of an etcd that does not persist promotions, only two members are known to vote.
    assert one.rc != 0 and any(f"it lists 1 of the {count} voters" in one.refusals for count in (2, 3)), one.tail()
    assert not one.changed_hosts, one.changed_tasks
    run = stacked.run(playbook="rescue_etcd", extra={**confirmed, "etcd_rescue_directory": str(tmp_path)})
    assert run.rc == 0, run.tail()
    assert "cp2 has the newest data" in run.output, run.tail()
    assert "on-the-survivor" in config_maps(stacked)
    assert_same_content(stacked, CONTROL_PLANES, STACKED)
    stacked.assert_healthy([*CONTROL_PLANES, "w1"])


def test_all_data_lost_restored_from_the_shipped_copy(stacked: Cluster, tmp_path: Path) -> None:
    stacked.kubectl("cp1", "create configmap shipped --from-literal=a=b")
    passphrase = tmp_path / "passphrase"
    passphrase.write_text("correct horse battery staple\n")
    for node in CONTROL_PLANES:
        stacked.sh(node, f"(umask 077; echo '{passphrase.read_text().strip()}' > /root/passphrase)")
    encrypted = {"etcd_backup_encryption": "openssl", "etcd_backup_encryption_file": "/root/passphrase"}
    run = stacked.run(
        playbook="backup_etcd", extra={"etcd_backup_controller_directory": str(tmp_path / "kept"), **encrypted}
    )
    assert run.rc == 0, run.tail()
    shipped = next((tmp_path / "kept").glob("*.db.enc"))
    for node in CONTROL_PLANES:
        stacked.sh(node, "rm -rf /var/lib/etcd/member && pkill -9 -x etcd")

    asked = {"kubeops_confirm": "kubernetes", "etcd_restore_snapshot": str(shipped)}
    wrong = stacked.run(playbook="restore_etcd", extra=asked)
    assert wrong.rc != 0 and "kubeops_backup_key" in wrong.refusals and not wrong.changed_hosts, wrong.tail()

    asked["kubeops_backup_key"] = os.path.relpath(passphrase, REPO)
    run = stacked.run("--diff", playbook="restore_etcd", extra=asked)
    assert "battery staple" not in run.output
    for node in CONTROL_PLANES:
        stacked.sh(node, "test ! -e /var/lib/kubeops/etcd-restore")
    print(f"restored in {run.seconds:.1f} s")
    assert run.rc == 0, run.tail()
    assert "shipped" in config_maps(stacked)
    assert_same_content(stacked, CONTROL_PLANES, STACKED)
    stacked.assert_healthy([*CONTROL_PLANES, "w1"])


def test_older_snapshots_and_those_of_another_cluster_are_refused(stacked: Cluster, tmp_path: Path) -> None:
    kept, alone = tmp_path / "kept", tmp_path / "alone"
    for _time in range(2):
        run = stacked.run(playbook="backup_etcd", extra={"etcd_backup_controller_directory": str(kept)})
        assert run.rc == 0, run.tail()
    first, newest = sorted(kept.glob("*.db.age"))
    # Away from the newest, which only a member knows then. Under another name, the newest is of another cluster.
    alone.mkdir()
    older = Path(shutil.copy2(first, alone))
    shutil.copy2(f"{first}.json", alone)
    foreign = Path(shutil.copy2(newest, alone / newest.name.replace("etcd-kubernetes-", "etcd-elsewhere-")))
    for snapshot, rule, seen in (
        (first, "older_snapshot", newest.name),
        (older, "older_snapshot", newest.name),
        (foreign, "another_cluster", "it is from cluster elsewhere"),
    ):
        asked = {"kubeops_confirm": "kubernetes", "etcd_restore_snapshot": str(snapshot)}
        refused = stacked.run(playbook="restore_etcd", extra=asked)
        assert refused.rc != 0, refused.tail()
        assert f"Refused by rule {rule}" in refused.refusals and seen in refused.refusals, refused.tail()
        assert refused.changed_hosts == {}, refused.changed_tasks
    stacked.assert_healthy([*CONTROL_PLANES, "w1"])


def assert_a_watch_goes_on_or_begins_anew(cluster: Cluster, since: int) -> None:
    """From what a client saw before the restore: events, or that this is gone (410). Silence would be for ever."""
    path = f"/api/v1/namespaces/default/configmaps?watch=1&resourceVersion={since}&timeoutSeconds=5"
    cluster.kubectl("cp1", f"create configmap seen-after-{since}")
    told = cluster.sh("cp1", f"kubectl --kubeconfig /etc/kubernetes/admin.conf get --raw '{path}' 2>&1 || true")
    assert '"type":' in told or "too old" in told, told


def test_a_snapshot_that_is_restored_twice_moves_the_revision_on(stacked: Cluster, tmp_path: Path) -> None:
    run = stacked.run(playbook="backup_etcd", extra={"etcd_backup_controller_directory": str(tmp_path)})
    assert run.rc == 0, run.tail()
    asked = {"kubeops_confirm": "kubernetes", "etcd_restore_snapshot": str(next(tmp_path.glob("*.db.age")))}
    foreseen = stacked.run("--check", "--diff", playbook="restore_etcd", extra=asked)
    assert foreseen.rc == 0, foreseen.tail()
    stacked.assert_healthy([*CONTROL_PLANES, "w1"])
    for _time in range(2):
        seen = revision(stacked)
        run = stacked.run(playbook="restore_etcd", extra=asked)
        assert run.rc == 0, run.tail()
        assert revision(stacked) > seen + 1_000_000, "clients have seen higher ones"
        assert_a_watch_goes_on_or_begins_anew(stacked, seen)


# In the order of the role; a kill in each leaves another half of the work.
STEPS = (
    ("Copy the snapshot and its manifest", 1.0),
    ("Stop API servers, controller managers", 2.0),
    ("Stop the etcd static pods", 2.0),
    ("Restore every member from the same snapshot", 0.7),
    ("Restore every member from the same snapshot", 1.5),
    ("Start etcd, then the API servers", 2.0),
    ("Wait until all members form one", 3.0),
    ("Wait until every API server can read and write", 2.0),
    ("Wait for the kubelets", 2.0),
)


@pytest.mark.parametrize(("step", "after"), STEPS)
def test_a_restore_killed_at_any_step_is_completed_by_the_next_run(
    stacked: Cluster, tmp_path: Path, step: str, after: float
) -> None:
    stacked.kubectl("cp1", "create configmap kept --dry-run=client -o yaml | kubectl "
                    "--kubeconfig /etc/kubernetes/admin.conf apply -f -")  # fmt: skip
    run = stacked.run(playbook="backup_etcd", extra={"etcd_backup_controller_directory": str(tmp_path)})
    assert run.rc == 0, run.tail()
    asked = {"kubeops_confirm": "kubernetes", "etcd_restore_snapshot": str(next(tmp_path.glob("*.db.age")))}
    finished = stacked.run_killed_in(step, after, "restore_etcd", asked)
    assert finished is None, f"it ended before it could be killed: {finished.tail() if finished else ''}"
    run = stacked.run(playbook="restore_etcd", extra=asked)
    print(f"completed in {run.seconds:.1f} s")
    assert run.rc == 0, run.tail()
    assert "kept" in config_maps(stacked)
    assert_same_content(stacked, CONTROL_PLANES, STACKED)
    stacked.assert_healthy([*CONTROL_PLANES, "w1"])


def test_no_member_up_and_one_disk_left(stacked: Cluster, tmp_path: Path) -> None:
    stacked.kubectl("cp1", "create configmap on-the-last-disk")
    crash(stacked, *CONTROL_PLANES)
    time.sleep(5)
    for node in ("cp1", "cp3"):
        stacked.sh(node, "rm -rf /var/lib/etcd/member")
    rescue = {"kubeops_confirm": "kubernetes", "etcd_rescue_directory": str(tmp_path)}
    run = stacked.run(playbook="rescue_etcd", extra=rescue)
    print(f"rescued from a disk in {run.seconds:.1f} s")
    assert run.rc == 0, run.tail()
    assert "on-the-last-disk" in config_maps(stacked)
    assert_same_content(stacked, CONTROL_PLANES, STACKED)
    stacked.assert_healthy([*CONTROL_PLANES, "w1"])


def test_a_file_with_the_variables_of_backups_and_restores_does_not_steer_a_rescue(
    stacked: Cluster, tmp_path: Path
) -> None:
    """Extra variables outrank the variables that one role passes to another."""
    backups, shared = tmp_path / "backups", tmp_path / "shared.json"
    run = stacked.run(playbook="backup_etcd", extra={"etcd_backup_controller_directory": str(backups)})
    assert run.rc == 0, run.tail()
    (old,) = map(str, backups.glob("*.db.age"))
    stacked.kubectl("cp1", "create configmap after-the-backup")
    time.sleep(2)
    crash(stacked, "cp2", "cp3")
    rescue = {"kubeops_confirm": "kubernetes", "etcd_rescue_directory": str(tmp_path / "rescue")}
    typed = stacked.run("-e", f"etcd_restore_snapshot={old}", playbook="rescue_etcd", extra=rescue)
    assert typed.rc != 0 and "variables.unused" in typed.output and not typed.changed_hosts, typed.tail()
    names = ("kubeops_snapshot", "etcd_restore_snapshot", "etcd_fetch_snapshot")
    others = {"etcd_backup_controller_directory": str(backups), "kubeops_backup_key": str(tmp_path / "key.txt")}
    shared.write_text(json.dumps({**dict.fromkeys(names, old), **others, "etcd_restore_older": False}))
    run = stacked.run("-e", f"@{shared}", playbook="rescue_etcd", extra=rescue)
    assert run.rc == 0, run.tail()
    assert "after-the-backup" in config_maps(stacked)
    assert len(list((tmp_path / "rescue").glob("*.db.age"))) == 1
    stacked.assert_healthy([*CONTROL_PLANES, "w1"])


def test_a_disk_that_is_ahead_of_the_member_that_runs(stacked: Cluster, tmp_path: Path) -> None:
    """cp3 missed the last writes and runs, cp1 is damaged, cp2 has them on its disk."""
    crash(stacked, "cp3")
    stacked.kubectl("cp1", "create configmap on-the-disk-that-is-ahead")
    time.sleep(2)
    crash(stacked, "cp1", "cp2")
    stacked.sh("cp1", "dd if=/dev/urandom of=/var/lib/etcd/member/snap/db bs=4096 count=64 conv=notrunc")
    start(stacked, "cp3")
    time.sleep(20)
    rescue = {"kubeops_confirm": "kubernetes", "etcd_rescue_directory": str(tmp_path)}
    run = stacked.run(playbook="rescue_etcd", extra=rescue)
    assert run.rc == 0, run.tail()
    assert "cp2 has the newest data" in run.output, run.tail()
    assert "on-the-disk-that-is-ahead" in config_maps(stacked)
    assert_same_content(stacked, CONTROL_PLANES, STACKED)


def test_a_rescue_killed_before_the_api_servers_started_is_completed(stacked: Cluster, tmp_path: Path) -> None:
    stacked.sh("cp2", "mkdir -p /etc/kubernetes/kubeops/stopped && "
               "mv /etc/kubernetes/manifests/kube-apiserver.yaml /etc/kubernetes/kubeops/stopped/")  # fmt: skip
    before = revision(stacked)
    rescue = {"kubeops_confirm": "kubernetes", "etcd_rescue_directory": str(tmp_path)}
    run = stacked.run(playbook="rescue_etcd", extra=rescue)
    assert run.rc == 0, run.tail()
    assert before <= revision(stacked) < before + 1_000_000, "nothing was restored"
    stacked.assert_healthy([*CONTROL_PLANES, "w1"])


@pytest.mark.parametrize(
    "damage",
    [
        "dd if=/dev/urandom of=/var/lib/etcd/member/snap/db bs=4096 count=64 conv=notrunc",
        "rm -rf /var/lib/etcd/member; sed -i -E 's#(--initial-cluster=).*(cp3=https://[^,]+).*#\\1\\2#; "
        "/--initial-cluster-state/d' /root/etcd.yaml",
    ],
    ids=["corrupt data", "dead disk, and a cluster of its own"],
)
def test_one_member_replaced_while_the_others_serve(stacked: Cluster, damage: str) -> None:
    stacked.sh("cp3", f"mv /etc/kubernetes/manifests/etcd.yaml /root/; pkill -9 -x etcd; sleep 2; {damage}; "
               "mv /root/etcd.yaml /etc/kubernetes/manifests/")  # fmt: skip
    if "--initial-cluster" in damage:
        wait_for_voters(stacked, "cp3", 1)
    replace = {"kubeops_confirm": "kubernetes", "member": "cp3"}
    run = stacked.run(playbook="rescue_etcd", extra=replace)
    print(f"replaced in {run.seconds:.1f} s")
    assert run.rc == 0, run.tail()
    assert_same_content(stacked, CONTROL_PLANES, STACKED)
    stacked.assert_healthy([*CONTROL_PLANES, "w1"])


def test_a_member_that_diverged_silently_is_replaced(stacked: Cluster) -> None:
    """It runs, responds and votes, but serves data that nobody wrote."""
    diverge(stacked, CONTROL_PLANES, "cp3", STACKED)
    run = stacked.run(playbook="rescue_etcd", extra={"kubeops_confirm": "kubernetes", "member": "cp3"})
    print(f"replaced in {run.seconds:.1f} s")
    assert run.rc == 0, run.tail()
    assert_same_content(stacked, CONTROL_PLANES, STACKED)
    stacked.assert_healthy([*CONTROL_PLANES, "w1"])


def test_hosts_that_leave_the_inventory_and_return(stacked: Cluster, tmp_path: Path) -> None:
    run = stacked.run(playbook="backup_etcd", extra={"etcd_backup_controller_directory": str(tmp_path)})
    assert run.rc == 0, run.tail()
    crash(stacked, "cp1")  # only the snapshot has the others' addresses now
    run = on_cp1_alone(
        stacked, tmp_path, f"-ekubeops_snapshot={next(tmp_path.glob('*.db.age'))}", playbook="restore_etcd"
    )
    assert "would be a second cluster" in run.refusals and not run.changed_hosts, run.tail()

    crash(stacked, "cp2", "cp3")
    stacked.lab("stop", "--id", stacked.lab_id, "cp2", "cp3")
    run = on_cp1_alone(stacked, tmp_path, "-eetcd_rescue_gone=cp2,cp3", f"-eetcd_rescue_directory={tmp_path}")
    stacked.lab("start", "--id", stacked.lab_id, "cp2", "cp3")
    assert run.rc == 0, run.tail()
    stacked.kubectl("cp1", "create configmap written-alone")

    rescue = {"kubeops_confirm": "kubernetes", "etcd_rescue_directory": str(tmp_path)}
    start(stacked, "cp2")
    start(stacked, "cp3")
    wait_for_voters(stacked, "cp2", 3)
    wait_for_voters(stacked, "cp3", 3)
    run = stacked.run(playbook="rescue_etcd", extra=rescue)
    assert "one on cp1; one on cp2, cp3" in run.refusals, run.tail()
    run = stacked.run(playbook="rescue_etcd", extra={**rescue, "node": "cp1"})
    assert "etcd_split_brain" in run.refusals and not run.changed_hosts, run.tail()
    causes = diagnosed(stacked, tmp_path, None)
    removal = stacked.run("--check", playbook="remove_node", extra={"kubeops_confirm": "kubernetes", "node": "cp1"})
    backup = stacked.run(playbook="backup_etcd")
    stop = f"ansible cp2,cp3 -i {stacked.inventory} -b -m kubeops.cluster.static_pods -a 'state=stopped names=etcd'"
    repairs.pasted(stacked, stop, tmp_path / "stop.log")

    run = stacked.run(playbook="rescue_etcd", extra=rescue)
    assert "two different histories" in run.refusals and "etcd_rescue_ignore=cp2,cp3" in run.refusals, run.tail()
    run = stacked.run(playbook="rescue_etcd", extra={**rescue, "etcd_rescue_ignore": "cp2,cp3"})
    if "run the same playbook again" in run.refusals:  # cp1 accepted writes until it was stopped
        run = stacked.run(playbook="rescue_etcd", extra={**rescue, "etcd_rescue_ignore": "cp2,cp3"})
    assert run.rc == 0 and "written-alone" in config_maps(stacked), run.tail()
    assert_same_content(stacked, CONTROL_PLANES, STACKED)
    stacked.assert_healthy([*CONTROL_PLANES, "w1"])
    assert causes[0]["rule"] == "api.etcd_split_brain", causes
    assert "remove.split_brain" in removal.refusals, removal.tail()
    for text in ("from cp1 (the only member)", "is not part of the restored cluster"):
        assert backup.rc == 0 and text in " ".join(backup.output.split()), backup.tail()


def test_a_stopped_host_that_is_no_member_is_replaced_and_not_started(stacked: Cluster, tmp_path: Path) -> None:
    crash(stacked, "cp3")
    remove = f"ansible cp1 -i {stacked.inventory} -b -m kubeops.cluster.etcd_member -a 'state=absent name=cp3'"
    repairs.pasted(stacked, remove, tmp_path / "remove.log")
    run = stacked.run(playbook="rescue_etcd", extra={"kubeops_confirm": "kubernetes"})
    assert "beginning with -e node=cp3" in run.refusals and not run.changed_hosts, run.tail()
    run = stacked.run(playbook="rescue_etcd", extra={"kubeops_confirm": "kubernetes", "node": "cp3"})
    assert run.rc == 0, run.tail()
    assert_same_content(stacked, CONTROL_PLANES, STACKED)
    stacked.assert_healthy([*CONTROL_PLANES, "w1"])


def aftermath(cluster: Cluster, tmp_path: Path, **variables: object) -> PlaybookRun:
    """Run the role etcd_aftermath alone."""
    playbook = tmp_path / "aftermath.yml"
    roles = {"roles": ["kubeops.cluster.etcd_aftermath"]}
    playbook.write_text(json.dumps([{"hosts": "control_plane:workers", "gather_facts": False, **roles}]))
    argv = cluster.command(playbook="restore_etcd", extra={"etcd_aftermath_timeout": 30, **variables})
    argv[argv.index("playbooks/restore_etcd.yml")] = str(playbook)
    done = subprocess.run(argv, env=cluster.environment, text=True, check=False, capture_output=True)
    # Ansible breaks the lines of messages where it likes.
    return PlaybookRun(done.returncode, " ".join(done.stdout.split()), 0.0)


def test_a_node_without_its_kubelet_hides_no_phantom(stacked: Cluster, tmp_path: Path) -> None:
    """What a restore may leave, made by hand: a pod that the API has forgotten, and a Node that nobody runs."""
    there = json.dumps({"spec": {"nodeName": "w1"}})
    stacked.kubectl("cp1", f"run lost --image={AGNHOST} --overrides='{there}' -- pause")
    stacked.kubectl("cp1", "wait --for=condition=Ready pod/lost --timeout=60s")
    # The pods of the cluster's verification, which are deleted, end first.
    deadline = time.monotonic() + 60
    while any(each.ready and each.name.startswith("echo-") for each in runtime(stacked.lab_id, "w1").sandboxes()):
        assert time.monotonic() < deadline, "the pods of the verification are still running"
        time.sleep(1)
    before = containers(stacked, "w1")
    stacked.sh("w1", "systemctl stop kubelet")
    stacked.kubectl("cp1", "delete pod lost --force --grace-period=0")
    ghost = json.dumps({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "ghost"}})
    stacked.sh("cp1", f"echo {shlex.quote(ghost)} | kubectl --kubeconfig /etc/kubernetes/admin.conf create -f -")
    nodes = stacked.kubectl("cp1", "get nodes -o name").split()
    run = aftermath(stacked, tmp_path)
    assert "stale: ghost" in run.output and "node/ghost" in stacked.kubectl("cp1", "get nodes -o name").split()
    assert run.rc != 0 and "not reporting: w1" in run.output and "phantom pods: lost" in run.output, run.tail()
    run = aftermath(stacked, tmp_path, etcd_aftermath_clear=True)
    assert "phantom pods: lost (cleared)" in run.output, run.tail()
    assert len(before - containers(stacked, "w1")) == 1, "that pod went, and no other"
    left = stacked.kubectl("cp1", "get nodes -o name").split()
    assert sorted([*left, "node/ghost"]) == sorted(nodes), "that Node went; the one whose kubelet is silent is ours"
    stacked.sh("w1", "systemctl start kubelet")
    run = aftermath(stacked, tmp_path)
    assert run.rc == 0 and "phantom pods: none" in run.output, run.tail()


def test_all_control_planes_reset_restored_from_the_shipped_copy(stacked: Cluster, tmp_path: Path) -> None:
    """The procedure of 1.1.0, which runbooks may still have. The guide now uses rebuild_cluster."""
    stacked.kubectl("cp1", "create configmap before-the-reset")
    there = json.dumps({"spec": {"nodeName": "w1"}})
    stacked.kubectl("cp1", f"run application --image={AGNHOST} --overrides='{there}' -- pause")
    stacked.kubectl("cp1", "wait --for=condition=Ready pod/application --timeout=60s")
    run = stacked.run(playbook="backup_etcd", extra={"etcd_backup_controller_directory": str(tmp_path)})
    assert run.rc == 0, run.tail()
    # A restore moves CoreDNS away from a node whose kubelet is stopped.
    before = containers(stacked, "w1") - set(stacked.containers("w1", "coredns"))
    kept = "ca.* sa.* front-proxy-ca.* etcd/ca.*"
    stacked.sh("cp1", f"cd /etc/kubernetes/pki && tar -cf /root/pki.tar {kept}")
    for node in CONTROL_PLANES:
        stacked.sh(node, "kubeadm reset --force")
        stacked.sh(node, "rm -rf /var/lib/kubeops/etcd-snapshots /etc/kubernetes/kubeops")
    # The workers' kubelets wait, the CAs come back, and a new cluster gets the old data.
    stacked.sh("w1", "systemctl stop kubelet")
    stacked.sh("cp1", "mkdir -p /etc/kubernetes/pki && tar -C /etc/kubernetes/pki -xf /root/pki.tar")
    run = stacked.run("--limit", "control_plane")
    assert run.rc == 0, run.tail()
    asked = {"kubeops_confirm": "kubernetes", "etcd_restore_snapshot": str(next(tmp_path.glob("*.db.age")))}
    run = stacked.run("--limit", "control_plane", playbook="restore_etcd", extra=asked)
    print(f"restored in {run.seconds:.1f} s")
    assert run.rc == 0, run.tail()
    stacked.sh("w1", "systemctl start kubelet")
    assert "before-the-reset" in config_maps(stacked)
    run = stacked.run()
    assert run.rc == 0, run.tail()
    stacked.assert_healthy([*CONTROL_PLANES, "w1"])
    assert before <= containers(stacked, "w1"), "pods of the worker were restarted"
