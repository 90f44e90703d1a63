# SPDX-License-Identifier: GPL-3.0-or-later
"""A deleted namespace returns from an encrypted backup, on one node with encryption at rest."""

from __future__ import annotations

import base64
import json
import secrets
import shlex
import subprocess
import threading
import uuid
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd import snapshot
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.gateway import Gateway

from tests import api_server, shop, signed_plans
from tests.ports import free_port

from .background import in_background
from .cluster import FULL_ONLY, Cluster, PlaybookRun, Probe
from .conftest import KEEP, bundle_versions, own_lab
from .disaster import install_age

pytestmark = FULL_ONLY
OBJECTS, BATCH, GOAL_MIB = 50_000, 100, 400
WAIT = "-n shop rollout status deployment/web --timeout=120s"


@pytest.fixture(scope="module")
def one(make_cluster: Callable[[str, str, str], Cluster]) -> Iterator[Cluster]:
    cluster = make_cluster(own_lab("objects"), bundle_versions()[-1], "cp1:control_plane")
    cluster.created(kubeops_encryption_at_rest=True)
    for body in shop.objects("shop"):
        cluster.kubectl("cp1", f"apply -f - <<< {shlex.quote(json.dumps(body))}")
    cluster.kubectl("cp1", WAIT)
    yield cluster
    if not KEEP:
        cluster.remove()


@pytest.fixture(scope="module")
def backup(one: Cluster, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A complete backup. Next to it are an encrypted copy, shop.age, and the age identity of both."""
    install_age(one)
    directory = tmp_path_factory.mktemp("backup")
    subprocess.run(["age-keygen", "-o", directory / "identity"], check=True)
    recipient = subprocess.check_output(["age-keygen", "-y", directory / "identity"], text=True).strip()
    given: dict[str, Any] = {"etcd_backup_controller_directory": str(directory), "etcd_backup_recipients": [recipient]}
    run = one.run(playbook="backup_etcd", extra=given)
    assert run.rc == 0, run.tail()
    (copy,) = directory.glob("*.db.age")
    path = copy.with_suffix("")
    subprocess.run(["age", "-d", "-i", directory / "identity", "-o", path, copy], check=True)
    Path(f"{copy}.json").rename(f"{path}.json")
    copy.rename(directory / "shop.age")
    return path


def restore(cluster: Cluster, *options: str, refusal: str = "", **given: object) -> PlaybookRun:
    """Names without the prefix kubeops are the role's. No run shows a Secret, or leaves files on the node."""
    extra = {name if name.startswith("kubeops") else f"restore_objects_{name}": str(one) for name, one in given.items()}
    run = cluster.run("-vvv", *options, playbook="restore_objects", extra=extra)
    assert (run.rc != 0) == bool(refusal), run.refusals or run.tail()
    assert refusal in run.refusals
    assert not any(text in run.output for text in (shop.ENCODED, shop.PASSWORD, '"page"'))
    assert "snapshot-objects" not in cluster.sh("cp1", "ls /var/lib/kubeops; systemctl list-timers")
    return run


def test_a_deleted_namespace_returns_with_approval(one: Cluster, backup: Path, tmp_path: Path) -> None:
    plan = tmp_path / "plan.json"
    given: dict[str, Any] = {
        "kubeops_snapshot": backup.with_name("shop.age"),
        "kubeops_backup_key": backup.with_name("identity"),
        "namespaces": "shop",
        **signed_plans.approvers(tmp_path),
    }
    address = one.kubectl("cp1", "-n shop get service web -o jsonpath={.spec.clusterIP}")
    one.kubectl("cp1", "-n shop exec deployment/web -- sh -c 'echo orders > /data/file'")
    one.kubectl("cp1", "delete namespace shop")
    later = one.kubectl("cp1", f"create configmap later-{uuid.uuid4()} -o name").strip()

    with Probe(one.address("cp1"), 6443, of=one, writes=True).running() as probe:
        assert restore(one, "--check", "--diff", kubeops_plan_file=plan, **given).changed_hosts
        restore(one, refusal="a second person has signed", **given)
        assert "shop" not in one.kubectl("cp1", "get namespaces")
        signed_plans.sign(plan, given["kubeops_approvers"])
        run = restore(one, kubeops_approved_plan=plan, **given)
        one.kubectl("cp1", WAIT)
    print(f"restored in {run.seconds:.0f} s; {len(probe.failures)} of {probe.requests} API requests failed")
    assert probe.failures == []
    seen = one.kubectl("cp1", "-n shop exec deployment/web -- sh -c 'read line < /data/file; echo $line $password'")
    assert seen.split() == ["orders", shop.PASSWORD]
    request = f"import urllib.request as r; print(r.urlopen('http://{address}:8080/hostname', timeout=3).read())"
    assert clock.until(lambda: "web-" in one.sh("cp1", f"python3 -c {shlex.quote(request)}", check=False), 30)
    assert one.kubectl("cp1", "-n shop get widget blue -o jsonpath={.spec.text}") == "{{ 1 + 1 }}"
    assert one.kubectl("cp1", f"get {later}")
    assert restore(one, **given).changed_hosts == {}


def test_the_controller_queries_and_exports_50000_objects(one: Cluster, backup: Path, tmp_path: Path) -> None:
    large, dest, samples = enlarged(backup, tmp_path), tmp_path / "objects.yml", []

    def sample(stop: threading.Event) -> None:
        while not stop.wait(0.1):
            samples.append(memory_mib(str(dest)))

    with in_background(sample):
        run = restore(one, kubeops_snapshot=large, dest=dest, query="starts_with(metadata.name, 'bulk-')")
    print(
        f"{OBJECTS} objects in {run.seconds:.0f} s: {max(samples):.0f} MiB, {max(samples) / GOAL_MIB:.2f} of the goal"
    )
    assert 0 < max(samples) < GOAL_MIB
    assert dest.read_text().count("\nkind: ConfigMap\n") == OBJECTS
    assert dest.stat().st_mode & 0o777 == 0o600


def test_a_run_continues_after_a_kill(one: Cluster, backup: Path) -> None:
    one.kubectl("cp1", "-n shop delete widget blue")
    extra = {"kubeops_snapshot": str(backup), "restore_objects_kinds": "Widget"}
    assert one.run_killed_in("Start an API server on the snapshot", 2, "restore_objects", extra) is None
    assert "Restored 1 object." in restore(one, kubeops_snapshot=backup, kinds="Widget").output


def test_a_complete_backup_has_the_key_that_the_cluster_has_removed(one: Cluster, backup: Path) -> None:
    one.kubectl("cp1", "-n shop delete secret login")
    one.sh("cp1", "rm /var/lib/kubeops/etcd-snapshots/*")
    name = one.inventory_vars().get("kubeops_cluster_name", "kubernetes")
    rotation = {"encrypt_secrets_key_created_before": f"{clock.now():%FT%TZ}", "encrypt_secrets_remove_old_keys": True}
    run = one.run(playbook="encrypt_secrets", extra={**rotation, "kubeops_confirm": name})
    assert run.rc == 0, run.tail()
    given: dict[str, Any] = {"kubeops_snapshot": backup, "kinds": "secret,cm", "names": "login"}
    restore(one, refusal="a key that the cluster does not have", **given)
    restore(one, kubeops_backup_key=backup.with_name("identity"), **given)
    assert shop.ENCODED in one.kubectl("cp1", "-n shop get secret login -o json")


def memory_mib(argument: str) -> float:
    """The proportional set size of all processes with this argument: ansible-playbook and its workers."""
    kib = 0
    for process in Path("/proc").glob("[0-9]*"):
        with suppress(OSError):
            if argument.encode() in (process / "cmdline").read_bytes():
                lines = (process / "smaps_rollup").read_text().splitlines()
                kib += sum(int(line.split()[1]) for line in lines if line.startswith("Pss:"))
    return kib / 1024


def enlarged(backup: Path, directory: Path) -> Path:
    """The snapshot with more ConfigMaps of 2 kB. Creating them through an API server would take minutes."""
    etcd, (client, peer) = api_server._binary("etcd", directory), (free_port() for __ in range(2))
    argv = [f"{etcd}utl", "snapshot", "restore", str(backup), "--data-dir=default.etcd"]
    subprocess.run(argv, cwd=directory, check=True, capture_output=True)
    gateway = Gateway(f"http://{api_server.LOOPBACK}:{client}", "", "", "")
    flags = [f"--{name}-client-urls={gateway.url}" for name in ("listen", "advertise")]
    flags += [f"--listen-peer-urls=http://{api_server.LOOPBACK}:{peer}", "--unsafe-no-fsync"]
    log = directory / "log"
    with log.open("w") as file, subprocess.Popen([etcd, *flags], cwd=directory, stderr=file) as process:
        try:
            assert clock.until(lambda: "serving client traffic" in log.read_text(), 30, 0.1)
            for first in range(0, OBJECTS, BATCH):
                gateway._post("/v3/kv/txn", {"success": [put(f"bulk-{first + one}") for one in range(BATCH)]})
            snapshot.save(gateway.snapshot(), str(directory / "large.db"))
        finally:
            process.kill()
    return directory / "large.db"


def put(name: str) -> dict[str, object]:
    data = {"text": secrets.token_hex(900)}
    body = shop.manifest("v1", "ConfigMap", name, "default", metadata={"uid": str(uuid.uuid4())}, data=data)
    pair = {"key": f"/registry/configmaps/default/{name}", "value": json.dumps(body)}
    return {"request_put": {part: base64.b64encode(text.encode()).decode() for part, text in pair.items()}}
