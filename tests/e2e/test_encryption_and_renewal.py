# SPDX-License-Identifier: GPL-3.0-or-later
"""Encryption at rest, the renewal timer and etcd 3.7 on three control planes, under a client that writes at 10 Hz.

The tests build on each other. On a lab that KUBEOPS_E2E_KEEP has kept, a run can start with any test but the first.
"""

from __future__ import annotations

import base64
import contextlib
import http.client
import itertools
import json
import shutil
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timezone
from pathlib import Path
from typing import Any

import pytest

from . import etcd_gateway
from .background import in_background
from .cluster import BUNDLE, FULL_ONLY, KUBEADM_EXTRA, Cluster, PlaybookRun, Probe
from .conftest import own_lab

pytestmark = FULL_ONLY

CONTROL_PLANES = ("cp1", "cp2", "cp3")
SECRETS = 5000
COLLECTION = "/api/v1/namespaces/default/secrets"
FILE = "/etc/kubernetes/kubeops/api-server/encryption.json"
CONFIRMED = {"kubeops_confirm": "kubernetes"}
REMOVAL: dict[str, Any] = {"encrypt_secrets_remove_old_keys": True, **CONFIRMED}
UNIT = "kubeops-renew-certificates"
NODE_SNAPSHOTS = "/var/lib/kubeops/etcd-snapshots"
OLD_ETCD, NEW_ETCD = "3.6.11", "3.7.1"


def pinned(etcd: str) -> dict[str, Any]:
    return {KUBEADM_EXTRA: {"ClusterConfiguration": {"etcd": {"local": {"imageTag": f"{etcd}-0"}}}}}


def bundle_with_etcd(directory: Path) -> Path | None:
    """The bundle, with both etcd images for every Kubernetes version; None if it lacks one."""
    manifest = json.loads((BUNDLE / "manifest.json").read_text())
    names = {f"registry.k8s.io/etcd:{etcd}-0" for etcd in (OLD_ETCD, NEW_ETCD)}
    if not names <= {file["name"] for file in manifest["files"]}:
        return None
    files = [{**file, "kubernetes": []} if file["name"] in names else file for file in manifest["files"]]
    for entry in filter(Path.is_dir, BUNDLE.iterdir()):
        (directory / entry.name).symlink_to(entry)
    (directory / "manifest.json").write_text(json.dumps({**manifest, "files": files}))
    return directory


@pytest.fixture(scope="module")
def cluster(
    make_cluster: Callable[[str, str, str], Cluster], version: str, tmp_path_factory: pytest.TempPathFactory
) -> Cluster:
    """Only the first run names etcd's version. The others keep what the cluster has."""
    made = make_cluster(own_lab("encryption"), version, ",".join(f"{name}:control_plane" for name in CONTROL_PLANES))
    if bundle := bundle_with_etcd(tmp_path_factory.mktemp("bundle")):
        made.extra_vars["kubeops_bundle"] = str(bundle)
    if not made.sh("cp3", "ls /etc/kubernetes/kubelet.conf", check=False):
        run(made, playbook="create_cluster", kubeops_encryption_at_rest=False, **(pinned(OLD_ETCD) if bundle else {}))
    return made


class Client:
    """Asks one API server directly."""

    def __init__(self, cluster: Cluster, node: str) -> None:
        port = int(cluster.inventory_vars().get("kubeops_api_port", 6443))
        self.connection = http.client.HTTPSConnection(
            cluster.address(node), port, timeout=60, context=cluster.administrator()
        )

    def ask(self, method: str, path: str, body: object = None) -> tuple[int, Any]:
        kind = "merge-patch+json" if method == "PATCH" else "json"
        self.connection.request(
            method, path, json.dumps(body) if body else None, {"Content-Type": f"application/{kind}"}
        )
        answer = self.connection.getresponse()
        return answer.status, json.loads(answer.read())


@contextlib.contextmanager
def served(cluster: Cluster, what: str) -> Iterator[None]:
    """No request may fail meanwhile. Those of a second client write and read a Secret."""
    host, port = str(cluster.inventory_vars()["kubeops_endpoint"]).rsplit(":", 1)
    context, started, failures = cluster.administrator(), time.monotonic(), []
    Client(cluster, "cp1").ask("POST", COLLECTION, {"metadata": {"name": "probe"}})

    def secrets(stop: threading.Event) -> None:
        for method in itertools.takewhile(lambda _: not stop.wait(0.2), itertools.cycle(("PATCH", "GET"))):
            body = json.dumps({"stringData": {"at": str(time.time())}}) if method == "PATCH" else None
            with contextlib.closing(
                http.client.HTTPSConnection(host, int(port), timeout=5, context=context)
            ) as connection:
                try:
                    connection.request(
                        method, f"{COLLECTION}/probe", body, {"Content-Type": "application/merge-patch+json"}
                    )
                    status: object = connection.getresponse().status
                except (OSError, http.client.HTTPException) as error:
                    status = error
            failures.extend([f"{time.strftime('%X')} {method} of a Secret: {status!r}"] * (status != 200))

    with Probe(host, int(port), of=cluster, writes=True).running() as probe, in_background(secrets):
        yield
    failures += probe.failures
    print(f"{what}: {time.monotonic() - started:.0f} s, {probe.requests} probes, {len(failures)} failed")
    assert not failures, "\n".join(failures)


def run(cluster: Cluster, *options: str, playbook: str = "encrypt_secrets", **extra: object) -> PlaybookRun:
    done = cluster.run(*options, playbook=playbook, extra=extra)
    assert done.rc == 0, done.tail()
    return done


def in_etcd(cluster: Cluster) -> Counter[str]:
    """Secrets by the name of their key, read without the collection's code."""
    span = {
        name: base64.b64encode(b"/registry/secrets" + end).decode()
        for name, end in (("key", b"/"), ("range_end", b"0"))
    }
    found: Any = etcd_gateway.ask(cluster, "cp1", etcd_gateway.STACKED, "/v3/kv/range", json.dumps(span))["kvs"]
    values = (base64.b64decode(one["value"]) for one in found)
    return Counter(value.split(b":")[4].decode() if value.startswith(b"k8s:enc:") else "plain" for value in values)


def assert_readable(cluster: Cluster) -> None:
    expected = {f"s{number}": base64.b64encode(f"value {number}".encode()).decode() for number in range(SECRETS)}
    for node in CONTROL_PLANES:
        status, listed = Client(cluster, node).ask("GET", f"{COLLECTION}?labelSelector=bulk")
        assert status == 200, listed
        assert {one["metadata"]["name"]: one["data"]["value"] for one in listed["items"]} == expected


def snapshots(cluster: Cluster) -> Path:
    return cluster.inventory.with_name("snapshots")


def snapshot_and_key(cluster: Cluster) -> tuple[Path, str]:
    """The snapshot from before the rotation, and the name of the key that its manifest lists."""
    (snapshot,) = snapshots(cluster).glob("*.db.age")
    (key,) = json.loads(Path(f"{snapshot}.json").read_text())["encryption_keys"]
    return snapshot, key.removeprefix("secretbox:")


def remove_node_snapshots(cluster: Cluster) -> None:
    for node in CONTROL_PLANES:
        cluster.sh(node, f"rm -f {NODE_SNAPSHOTS}/*")


def keys_of(cluster: Cluster, node: str) -> list[str]:
    """The names in a node's EncryptionConfiguration, in their order."""
    providers = json.loads(cluster.sh(node, f"cat {FILE}"))["resources"][0]["providers"]
    return [key["name"] for one in providers for key in one.get("secretbox", {"keys": [{"name": "plain"}]})["keys"]]


def settled_key(cluster: Cluster) -> str:
    """The key of all Secrets, after finishing a rotation that a failed test has left."""
    files = [keys_of(cluster, node) for node in CONTROL_PLANES]
    if any(keys[-1] != "plain" for keys in files) or len({*in_etcd(cluster), *(keys[0] for keys in files)}) > 1:
        run(cluster)
    (key,) = in_etcd(cluster)
    return key


def test_encryption_is_enabled(cluster: Cluster) -> None:
    def create(first: int) -> None:
        client = Client(cluster, "cp1")
        for number in range(first, SECRETS, 8):
            metadata = {"name": f"s{number}", "labels": {"bulk": "yes"}}
            secret = {"metadata": metadata, "stringData": {"value": f"value {number}"}, "immutable": number % 2 == 0}
            assert client.ask("POST", COLLECTION, secret)[0] in (201, 409)

    with ThreadPoolExecutor(8) as pool:
        list(pool.map(create, range(8)))
    assert "Plan for kubernetes: 8 changes" in run(cluster, "--check").output
    assert (list(in_etcd(cluster)), cluster.sh("cp1", f"ls {FILE}", check=False)) == (["plain"], "")
    with served(cluster, "enabling"):
        output = run(cluster, "-vvv").output
    (key,) = in_etcd(cluster)
    assert key.startswith("key-") and len({cluster.sh(node, f"cat {FILE}") for node in CONTROL_PLANES}) == 1
    secret = json.loads(cluster.sh("cp1", f"cat {FILE}"))["resources"][0]["providers"][0]["secretbox"]["keys"][0][
        "secret"
    ]
    assert secret not in output + cluster.sh("cp2", "journalctl --no-pager --since=-10min")
    assert_readable(cluster)


def test_a_rotation_is_killed_twice(cluster: Cluster) -> None:
    old = settled_key(cluster)
    remove_node_snapshots(cluster)
    shutil.rmtree(snapshots(cluster), ignore_errors=True)
    run(cluster, playbook="backup_etcd", etcd_backup_controller_directory=str(snapshots(cluster)))
    snapshot, needed = snapshot_and_key(cluster)
    assert needed == old
    rotation: dict[str, Any] = {
        "encrypt_secrets_key_created_before": f"{datetime.now(timezone.utc):%Y-%m-%dT%H:%M:%SZ}"
    }

    def second_node_switches() -> bool:
        time.sleep(2)
        return keys_of(cluster, "cp2")[0] != old

    def rewriting() -> bool:
        """The Secret that comes first in etcd has been rewritten."""
        return bool(client.ask("GET", f"{COLLECTION}/s0")[1]["metadata"]["resourceVersion"] != version)

    with served(cluster, "rotation"):
        ended = cluster.run_killed_when(second_node_switches, "encrypt_secrets", rotation)
        assert ended is None, ended.tail()
        assert keys_of(cluster, "cp3")[0] == old
        client = Client(cluster, "cp1")
        version = client.ask("GET", f"{COLLECTION}/s0")[1]["metadata"]["resourceVersion"]
        ended = cluster.run_killed_when(rewriting, "encrypt_secrets")
        assert ended is None, ended.tail()
        # The module would finish by itself.
        cluster.sh("cp1", "kill -9 $(find /proc/[0-9]*/fd -lname /run/kubeops/kubeadm.lock | cut -d/ -f3)", check=False)
        halfway = in_etcd(cluster)
        print("after the second kill:", halfway)
        assert len(halfway) == 2
        assert_readable(cluster)
        output = " ".join(run(cluster, **rotation, **REMOVAL).output.split())
    (new,) = in_etcd(cluster)
    assert new != old and f"secretbox:{old} is kept" in output and snapshot.name in output
    assert [keys_of(cluster, node) for node in CONTROL_PLANES] == [[new, old, "plain"]] * 3
    assert_readable(cluster)


def test_a_snapshot_from_before_the_rotation_is_readable(cluster: Cluster) -> None:
    snapshot, old = snapshot_and_key(cluster)
    assert keys_of(cluster, "cp1")[0] != old
    run(cluster, playbook="restore_etcd", etcd_restore_snapshot=str(snapshot), **CONFIRMED)
    assert list(in_etcd(cluster)) == [old]
    assert_readable(cluster)


def test_an_old_key_goes_with_its_last_snapshot(cluster: Cluster) -> None:
    snapshot, old = snapshot_and_key(cluster)
    remove_node_snapshots(cluster)
    with served(cluster, "rewriting and removal"):
        run(cluster, **REMOVAL)
    (new,) = in_etcd(cluster)
    assert new != old and [keys_of(cluster, node) for node in CONTROL_PLANES] == [[new, "plain"]] * 3
    assert_readable(cluster)
    assert run(cluster, **REMOVAL).changed_hosts == {}
    refused = cluster.run(playbook="restore_etcd", extra={"etcd_restore_snapshot": str(snapshot), **CONFIRMED})
    assert f"cp1 lacks secretbox:{old}" in refused.refusals, refused.tail()


def test_create_cluster_finds_no_drift(cluster: Cluster) -> None:
    check = run(cluster, "--check", "--diff", playbook="create_cluster", kubeops_encryption_at_rest=True)
    assert check.changed_hosts == {}, check.tail(150)


@contextlib.contextmanager
def renewed_afterwards(cluster: Cluster) -> Iterator[None]:
    """Remove the timer, and give the certificates a year again. The cluster would not outlive a failed test."""
    try:
        yield
    finally:
        stop_timers(cluster)
        run(cluster, playbook="renew_certificates", renew_certificates_timer="absent")


def stop_timers(cluster: Cluster) -> None:
    for node in CONTROL_PLANES:
        cluster.sh(node, f"systemctl stop {UNIT}.timer", check=False)
    for node in CONTROL_PLANES:
        cluster.sh(node, f"while [ $(systemctl is-active {UNIT}) = activating ]; do sleep 1; done")


def test_certificates_renew_themselves(cluster: Cluster) -> None:
    valid_for = 600
    settings: dict[str, Any] = {
        "renew_certificates_select": "all",
        "renew_certificates_valid_for": f"{valid_for}s",
        "renew_certificates_before": f"{valid_for - 60}s",
        "renew_certificates_timer": "present",
        "renew_certificates_timer_interval": "10s",
        "check_certificates_metric_directory": "/run/metrics",
    }
    journal = f"journalctl -u {UNIT} -o short-unix --since=@{time.time():.0f}"

    def logged(node: str) -> list[float]:
        """When this node's renewals have ended."""
        lines = cluster.sh(node, journal).splitlines()
        assert not [line for line in lines if "renewal failed" in line or "Traceback" in line], "\n".join(lines[-40:])
        return [float(line.split()[0]) for line in lines if "renew apiserver:" in line]

    renewals: list[tuple[float, float]] = []
    with renewed_afterwards(cluster):
        with served(cluster, "two renewals on each node"):
            run(cluster, playbook="renew_certificates", **settings)
            waiting, deadline = list(CONTROL_PLANES), time.monotonic() + valid_for
            while waiting:
                assert time.monotonic() < deadline, cluster.sh(waiting[0], f"{journal} -n 40")
                time.sleep(5)
                for node in [node for node in waiting if len(logged(node)) >= 2]:
                    cluster.sh(node, f"systemctl stop {UNIT}.timer")
                    waiting.remove(node)
            stop_timers(cluster)
        for node in CONTROL_PLANES:
            ends = logged(node)
            backups = cluster.sh(node, "stat -c %Y /var/lib/kubeops/backups/pki/* | sort -n").split()
            renewals += zip(map(float, backups[-len(ends) :]), ends, strict=True)
            metric = cluster.sh(node, "grep 'not_after.*pki/apiserver.crt' /run/metrics/kubeops_certificates.prom")
            began, ended = renewals[-1]
            assert began - 1 <= float(metric.split()[-1]) - valid_for <= ended, (metric, renewals)
    # A renewal begins with its backup, and is logged after it has released the lock.
    assert all(first[1] - 2 < second[0] for first, second in itertools.pairwise(sorted(renewals))), sorted(renewals)
    assert cluster.sh("cp1", f"ls /etc/systemd/system/{UNIT}*", check=False) == ""


def test_stacked_etcd_is_upgraded_to_the_next_minor_version(cluster: Cluster) -> None:
    def ask(node: str, path: str, **body: object) -> Any:
        return etcd_gateway.ask(cluster, node, etcd_gateway.STACKED, f"/v3/{path}", json.dumps(body))

    if "kubeops_bundle" not in cluster.extra_vars:
        pytest.skip(f"the bundle needs the images of etcd {OLD_ETCD} and {NEW_ETCD}")
    learner = ask("cp1", "cluster/member/add", peerURLs=[f"https://{cluster.address('cp1')}:12380"], isLearner=True)
    ask("cp1", "cluster/member/remove", ID=learner["member"]["ID"])
    print("before:", [ask(node, "maintenance/status")["version"] for node in CONTROL_PLANES])
    with served(cluster, f"etcd {NEW_ETCD}"):
        run(cluster, playbook="create_cluster", **pinned(NEW_ETCD))
    for node in CONTROL_PLANES:
        status, members = ask(node, "maintenance/status"), ask(node, "cluster/member/list")["members"]
        assert (status["version"], status["storageVersion"]) == (NEW_ETCD, "3.7.0")
        assert sorted(member.get("name", "") for member in members) == list(CONTROL_PLANES)
    etcd_gateway.assert_same_content(cluster, CONTROL_PLANES, etcd_gateway.STACKED)
    assert_readable(cluster)
    run(cluster, playbook="backup_etcd", etcd_backup_prove=True)
    downgrade = cluster.run("--check", extra=pinned(OLD_ETCD))
    assert "etcd_downgrade" in downgrade.output, downgrade.tail()


def test_a_control_plane_that_joins_gets_the_keys(cluster: Cluster) -> None:
    cluster.up("cp4:control_plane")
    run(cluster, playbook="add_nodes", node="cp4")
    assert cluster.sh("cp4", f"cat {FILE}") == cluster.sh("cp1", f"cat {FILE}")
    assert Client(cluster, "cp4").ask("GET", f"{COLLECTION}/s1")[0] == 200
