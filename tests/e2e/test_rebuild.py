# SPDX-License-Identifier: GPL-3.0-or-later
"""All control plane machines are destroyed and rebuilt from a backup, while a worker's pod keeps serving."""

from __future__ import annotations

import base64
import ipaddress
import json
import shutil
import tempfile
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from datetime import datetime, timezone
from pathlib import Path

import pytest

from tests import s3_server

from . import pod_client, traffic
from .cluster import FULL_ONLY, Cluster, PlaybookRun
from .conftest import KEEP, bundle_versions, own_lab
from .disaster import GOAL, NEW, OLD, control_planes, destroy, identity, install_age, recipient

pytestmark = [FULL_ONLY, pytest.mark.skipif(not shutil.which("age"), reason="age is not installed")]

MakeCluster = Callable[[str, str, str], Cluster]
REBUILD = "rebuild_cluster"
CONFIRMED = {"kubeops_confirm": "kubernetes"}


def run(cluster: Cluster, playbook: str, *options: str, **variables: object) -> PlaybookRun:
    done = cluster.run(*options, playbook=playbook, extra=variables)
    print(f"{playbook} {' '.join(options)}: {done.seconds:.0f} s")
    assert done.rc == 0, done.tail()
    assert "PRIVATE KEY" not in done.output and "AGE ENCRYPTED" not in done.output
    return done


def populate(cluster: Cluster) -> None:
    on_workers = traffic.OBJECTS.replace("[{operator: Exists}]", "[]")
    cluster.kubectl("cp1", f"apply -f - <<'EOF'\n{on_workers}\nEOF")
    cluster.kubectl("cp1", "create secret generic precious --from-literal=word=swordfish")
    cluster.kubectl("cp1", "rollout status daemonset/traffic --timeout=120s")


@contextmanager
def bucket(cluster: Cluster, directory: Path) -> Iterator[s3_server.S3Server]:
    """An S3 server, and the variables of a timer that uploads complete backups to it."""
    host = ipaddress.ip_interface(f"{cluster.address('w1')}/24").network[1]
    with s3_server.running(directory, address=str(host)) as server:
        cluster.extra_vars.update(
            etcd_backup_targets=[server.target()],
            etcd_backup_recipients=[recipient(cluster)],
            etcd_backup_encryption="age",
            etcd_backup_timer="present",
            etcd_backup_timer_delay="10000h",  # only the test starts it
        )
        install_age(cluster)
        run(cluster, "backup_etcd")
        yield server


def rotate_and_back_up(cluster: Cluster, members: Sequence[str]) -> None:
    now = f"{datetime.now(timezone.utc):%Y-%m-%dT%H:%M:%SZ}"
    assert run(cluster, "encrypt_secrets", encrypt_secrets_key_created_before=now).changed_hosts
    log = "systemctl start kubeops-etcd-backup; journalctl --sync; journalctl -o cat -u kubeops-etcd-backup"
    told = "".join(cluster.sh(member, log) for member in members)
    assert "with the keys for a rebuild, uploaded to 1 target" in told, told
    report = cluster.inventory.with_name("check.json")
    cluster.run(playbook="check_cluster", extra={"check_cluster_dest": str(report)})
    (check,) = (one for one in json.loads(report.read_text())["checks"] if one["name"] == "rebuild")
    assert check["summary"].startswith("yes"), check


@contextmanager
def fresh_controller(cluster: Cluster) -> Iterator[None]:
    with tempfile.TemporaryDirectory() as home:
        cluster.extra_environment["HOME"] = home
        yield
        del cluster.extra_environment["HOME"]
        assert not list(Path(home).rglob("*.db")), "a decrypted snapshot was left behind"


@contextmanager
def undisturbed(cluster: Cluster) -> Iterator[None]:
    """The worker's pod keeps its container, and its Service answers every request."""
    service = cluster.kubectl("cp1", "get service traffic -o jsonpath={.spec.clusterIP}")
    (container,) = cluster.containers("w1", "traffic")
    with fresh_controller(cluster), pod_client.requests(cluster, "w1", service, "rebuild") as counted:
        yield
    assert counted.requests > 100 and not counted.failures
    assert cluster.containers("w1", "traffic") == [container]


def assert_rebuilt(cluster: Cluster, nodes: Sequence[str]) -> None:
    cluster.assert_healthy([*nodes, "w1"], via=nodes[0])
    for node in nodes:
        read = f"--server https://{cluster.address(node)}:6443 get secret precious -o jsonpath={{.data.word}}"
        assert base64.b64decode(cluster.kubectl(node, read)) == b"swordfish"
        assert not cluster.sh(node, "ls -d /etc/kubeops/rebuild /var/lib/kubeops/etcd-restore", check=False)
    plan = cluster.inventory.with_name("plan.json")
    assert not run(cluster, "create_cluster", "--check", kubeops_plan_file=str(plan)).changed_tasks
    assert json.loads(plan.read_text())["changes"] == []


def newest(cluster: Cluster) -> dict[str, object]:
    return {**CONFIRMED, "kubeops_snapshot": "newest", "kubeops_backup_key": str(identity(cluster))}


def assert_refusals(cluster: Cluster, server: s3_server.S3Server, directory: Path) -> None:
    key = max(key for key in server.keys() if key.endswith(".age"))  # noqa: SIM118 - not a mapping
    truncated = directory / Path(key).name
    truncated.write_bytes(server.get(key)[:-1000])
    Path(f"{truncated}.json").write_bytes(server.get(f"{key}.json"))
    cases: dict[str, dict[str, object]] = {
        "cannot be decrypted": {"kubeops_backup_key": str(identity(cluster, "wrong"))},
        "does not match its manifest": {"kubeops_snapshot": str(truncated)},
        f"cp3 at {cluster.address('cp3')}:2379 responds": {},
    }
    for message, variables in cases.items():
        refused = cluster.run(playbook=REBUILD, extra={**newest(cluster), **variables})
        assert refused.rc and message in refused.refusals and not refused.changed_hosts, refused.tail()


def rebuild_on_other_machines(cluster: Cluster, server: s3_server.S3Server, directory: Path) -> PlaybookRun:
    with undisturbed(cluster):
        cluster.up(f"{control_planes(NEW)},cp3")
        destroy(cluster, "cp1", "cp2")
        assert_refusals(cluster, server, directory)
        destroy(cluster, "cp3")
        install_age(cluster)
        rebuilt = run(cluster, REBUILD, "--diff", **newest(cluster))
        assert_rebuilt(cluster, NEW)
    assert cluster.sh("new2", "systemctl is-active kubeops-etcd-backup.timer").strip() == "active"
    return rebuilt


def rebuild_from_an_archive(cluster: Cluster, directory: Path) -> None:
    """A snapshot without keys, as all earlier releases took it. One machine with an old name replaces three."""
    endpoint = {name: cluster.inventory_vars()[name] for name in ("kubeops_vip", "kubeops_endpoint")}
    cluster.extra_vars = {"kubeops_encryption_at_rest": True, **endpoint}
    cluster.kubectl("new1", "label node new1 by=hand")
    run(cluster, "backup_etcd", "--limit=new1", etcd_backup_targets=[], etcd_backup_encryption="none")
    snapshot = cluster.sh("new1", "ls /var/lib/kubeops/etcd-snapshots/*-manual.db").split()[-1]
    (directory / Path(snapshot).name).write_bytes(base64.b64decode(cluster.sh("new1", f"base64 {snapshot}")))
    archive, keys = directory / "keys.tar.gz", directory / "encryption.json"
    packed = cluster.sh("new1", "cd /etc/kubernetes/pki && tar -czf - ca.* sa.* front-proxy-ca.* etcd/ca.* | base64")
    archive.write_bytes(base64.b64decode(packed))
    keys.write_text(cluster.sh("new1", "cat /etc/kubernetes/kubeops/api-server/encryption.json"))
    variables = {
        **CONFIRMED,
        "kubeops_snapshot": str(next(directory.glob("*.db"))),
        "rebuild_cluster_keys_archive": str(archive),
        "kubeops_encryption_config": str(keys),
    }
    before = cluster.containers("w1", "traffic")
    destroy(cluster, *NEW)
    cluster.up("new1:control_plane")
    with fresh_controller(cluster):
        assert "delete the Node new2" in run(cluster, REBUILD, "--check", **variables).output
        assert not cluster.sh("new1", "ls -d /etc/kubeops /etc/kubernetes", check=False)
        ended = cluster.run_killed_when(lambda: _cut_power(cluster), REBUILD, variables)
        assert ended is None, ended.tail()
        run(cluster, REBUILD, **variables)
        assert_rebuilt(cluster, ["new1"])
    assert cluster.kubectl("new1", "get nodes -l by=hand -o name").split() == ["node/new1"]
    assert cluster.containers("w1", "traffic") == before


def _cut_power(cluster: Cluster) -> bool:
    """A module outlives its playbook, so cut the power of the half-started node too."""
    wait = "timeout 2 sh -c 'until test -e /var/lib/kubelet/config.yaml; do sleep 0.2; done' && echo started"
    started = bool(cluster.sh("new1", wait, check=False))
    if started:
        cluster.lab("restart", "--id", cluster.lab_id, "new1")
    return started


def test_stacked_etcd(make_cluster: MakeCluster, version: str, tmp_path: Path) -> None:
    cluster = make_cluster(own_lab("rebuild"), version, f"{control_planes(OLD)},w1:workers")
    cluster.extra_vars["kubeops_encryption_at_rest"] = True
    created = run(cluster, "create_cluster", "--limit", "control_plane")
    run(cluster, "add_nodes")
    populate(cluster)
    with bucket(cluster, tmp_path) as server:
        rotate_and_back_up(cluster, OLD[:2])
        rebuilt = rebuild_on_other_machines(cluster, server, tmp_path)
    print(f"rebuild / creation of the control plane: {rebuilt.seconds / created.seconds:.2f} (goal: at most {GOAL})")
    rebuild_from_an_archive(cluster, tmp_path / "plain")
    if not KEEP:
        cluster.remove()


def test_external_etcd(make_cluster: MakeCluster, tmp_path: Path) -> None:
    """On the oldest version: a newer kubeadm may reject the bundle's etcd as an external one."""
    cluster = make_cluster(own_lab("rebuild-etcd"), bundle_versions()[0], "cp1:control_plane,e1:etcd,w1:workers")
    populate(cluster.created(kubeops_encryption_at_rest=True))
    authority = cluster.sh("e1", "cat /etc/etcd/pki/ca.crt")
    with bucket(cluster, tmp_path):
        rotate_and_back_up(cluster, ["e1"])
        cluster.up("e2:etcd")
        replace_only_node(cluster, "e1")
        assert cluster.sh("e2", "cat /etc/etcd/pki/ca.crt") == authority
        # If etcd survives, so do the writes since the backup.
        cluster.sh("e2", "systemctl start kubeops-etcd-backup")
        cluster.kubectl("cp1", "create configmap later")
        replace_only_node(cluster)
        cluster.kubectl("cp1", "get configmap later")
        key = {"kubeops_backup_key": str(identity(cluster)), "etcd_fetch_directory": str(tmp_path / "got")}
        restored = run(cluster, "restore_etcd", etcd_restore_snapshot="newest", **key, **CONFIRMED)
        assert not [task for task, __ in restored.changed_tasks if "Copy the decryption key" in task]
        assert not cluster.kubectl("cp1", "get configmap later --ignore-not-found")
    if not KEEP:
        cluster.remove()


def replace_only_node(cluster: Cluster, *also_lost: str) -> None:
    """There is no endpoint, so the new machine has the old address."""
    with undisturbed(cluster):
        destroy(cluster, "cp1", *also_lost)
        cluster.up("cp1:control_plane")
        install_age(cluster)
        run(cluster, REBUILD, **newest(cluster))
        assert_rebuilt(cluster, ["cp1"])
