# SPDX-License-Identifier: GPL-3.0-or-later
"""Encryption at rest and the renewal timer on three control planes, with a client that reads and writes at 10 Hz.

The tests build on each other.
"""

from __future__ import annotations

import base64
import contextlib
import http.client
import itertools
import json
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
from .cluster import FULL_ONLY, Cluster, PlaybookRun, Probe
from .conftest import own_lab

pytestmark = FULL_ONLY

CONTROL_PLANES = ("cp1", "cp2", "cp3")
SECRETS = 5000
COLLECTION = "/api/v1/namespaces/default/secrets"
FILE = "/etc/kubernetes/kubeops/api-server/encryption.json"
CONFIRMED = {"kubeops_confirm": "kubernetes"}
REMOVAL: dict[str, Any] = {"encrypt_secrets_remove_old_keys": True, **CONFIRMED}
UNIT = "kubeops-renew-certificates"


@pytest.fixture(scope="module")
def cluster(make_cluster: Callable[[str, str, str], Cluster], version: str) -> Cluster:
    made = make_cluster(own_lab("encryption"), version, ",".join(f"{name}:control_plane" for name in CONTROL_PLANES))
    return made if made.sh("cp3", "ls /etc/kubernetes/kubelet.conf", check=False) else made.created()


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
    (old,) = in_etcd(cluster)
    run(
        cluster,
        playbook="backup_etcd",
        etcd_backup_controller_directory=str(snapshots(cluster)),
        etcd_backup_prove=False,
    )
    (manifest,) = snapshots(cluster).glob("*.json")
    assert json.loads(manifest.read_text())["encryption_keys"] == [f"secretbox:{old}"]
    rotation: dict[str, Any] = {
        "encrypt_secrets_key_created_before": f"{datetime.now(timezone.utc):%Y-%m-%dT%H:%M:%SZ}"
    }

    def second_node_switches() -> bool:
        text = cluster.sh("cp2", f"cat {FILE}")
        time.sleep(2)
        return text.index(old) > text.index("key-")

    def rewriting() -> bool:
        """The Secret that comes first in etcd has been rewritten."""
        time.sleep(0.5)
        return bool(client.ask("GET", f"{COLLECTION}/s0")[1]["metadata"]["resourceVersion"] != version)

    with served(cluster, "rotation"):
        assert cluster.run_killed_when(second_node_switches, "encrypt_secrets", rotation) is None
        client = Client(cluster, "cp1")
        version = client.ask("GET", f"{COLLECTION}/s0")[1]["metadata"]["resourceVersion"]
        assert cluster.run_killed_when(rewriting, "encrypt_secrets") is None
        # The module would finish by itself.
        cluster.sh("cp1", "kill -9 $(find /proc/[0-9]*/fd -lname /run/kubeops/kubeadm.lock | cut -d/ -f3)", check=False)
        halfway = in_etcd(cluster)
        print("after the second kill:", halfway)
        assert len(halfway) == 2
        done = run(cluster, **rotation, **REMOVAL)
    (new,) = in_etcd(cluster)
    assert new != old and f"secretbox:{old} is kept" in done.output and manifest.stem in done.output
    assert_readable(cluster)


def test_certificates_renew_themselves(cluster: Cluster) -> None:
    short = {
        "renew_certificates_valid_for": "10m",
        "renew_certificates_before": "9m",
        "renew_certificates_timer_interval": "10s",
    }
    timer = {"renew_certificates_timer": "present", "check_certificates_metric_directory": "/run/metrics"}
    renewal = f"journalctl -u {UNIT} -o short-unix --since=@{time.time():.0f} | grep 'renew apiserver:'"

    def renewed() -> list[int]:
        return [len(cluster.sh(node, renewal, check=False).splitlines()) for node in CONTROL_PLANES]

    try:
        with served(cluster, "two renewals on each node"):
            run(cluster, playbook="renew_certificates", renew_certificates_select="all", **short, **timer)
            deadline = time.monotonic() + 900
            while min(renewed()) < 2:
                assert time.monotonic() < deadline, cluster.sh("cp1", f"journalctl -u {UNIT} -n 40")
                time.sleep(8)
    finally:
        for node in CONTROL_PLANES:
            cluster.sh(node, f"systemctl stop {UNIT}.timer", check=False)
    archives: list[tuple[float, float]] = []
    for node in CONTROL_PLANES:
        cluster.sh(node, f"while [ $(systemctl is-active {UNIT}) = activating ]; do sleep 1; done")
        assert "failed" not in cluster.sh(node, f"journalctl -u {UNIT} -o cat")
        lines = cluster.sh(node, "grep not_after.*pki/apiserver.crt /run/metrics/kubeops_certificates.prom")
        assert 0 < float(lines.split()[-1]) - time.time() <= 600
        ends = [float(line.split()[0]) for line in cluster.sh(node, renewal).splitlines()]
        stamps = cluster.sh(node, "stat -c %Y /var/lib/kubeops/backups/pki/* | sort -n").split()
        archives += zip(map(float, stamps[-len(ends) :]), ends, strict=True)
    # A renewal begins with its backup, and is logged after it has released the lock.
    assert all(first[1] - 2 < second[0] for first, second in itertools.pairwise(sorted(archives))), sorted(archives)
    run(cluster, playbook="renew_certificates", renew_certificates_timer="absent")
    assert cluster.sh("cp1", f"ls /etc/systemd/system/{UNIT}*", check=False) == ""


def test_a_snapshot_from_before_the_rotation_is_readable(cluster: Cluster) -> None:
    (current,), (snapshot,) = in_etcd(cluster), snapshots(cluster).glob("*.db")
    run(cluster, playbook="restore_etcd", etcd_restore_snapshot=str(snapshot), **CONFIRMED)
    assert current not in in_etcd(cluster)
    assert_readable(cluster)


def test_create_cluster_finds_no_drift(cluster: Cluster) -> None:
    assert run(cluster, "--check", playbook="create_cluster", kubeops_encryption_at_rest=True).changed_hosts == {}


def test_an_old_key_goes_with_its_last_snapshot(cluster: Cluster) -> None:
    (old,), (snapshot,) = in_etcd(cluster), snapshots(cluster).glob("*.db")
    for node in CONTROL_PLANES:
        cluster.sh(node, "rm -f /var/lib/kubeops/etcd-snapshots/*")
    with served(cluster, "rewriting and removal"):
        run(cluster, **REMOVAL)
    assert old not in in_etcd(cluster) and old not in cluster.sh("cp3", f"cat {FILE}")
    assert_readable(cluster)
    assert run(cluster, **REMOVAL).changed_hosts == {}
    refused = cluster.run(playbook="restore_etcd", extra={"etcd_restore_snapshot": str(snapshot), **CONFIRMED})
    assert f"cp1 lacks secretbox:{old}" in refused.refusals, refused.tail()


def test_a_control_plane_that_joins_gets_the_keys(cluster: Cluster) -> None:
    cluster.up("cp4:control_plane")
    run(cluster, playbook="add_nodes", node="cp4")
    assert cluster.sh("cp4", f"cat {FILE}") == cluster.sh("cp1", f"cat {FILE}")
    assert Client(cluster, "cp4").ask("GET", f"{COLLECTION}/s1")[0] == 200
