# SPDX-License-Identifier: GPL-3.0-or-later
"""Backup, restore of objects and rebuild as AWX jobs with approvers: only survey answers and credentials."""

from __future__ import annotations

import base64
import ipaddress
import json
import shutil
from collections.abc import Callable, Mapping
from pathlib import Path

import pytest

from tests import s3_server
from tests.awx_jobs import Approver, Launcher

from .cluster import FULL_ONLY, Cluster, PlaybookRun
from .conftest import KEEP, own_lab
from .disaster import destroy, identity, install_age, recipient

pytestmark = [
    FULL_ONLY,
    pytest.mark.skipif(not shutil.which("age"), reason="age is not installed"),
    pytest.mark.skipif(not shutil.which("weed"), reason="SeaweedFS is not installed: python3 -m tools.prerequisites"),
]

NODE = "cp1:control_plane"
# The blank answer must not hide the credential.
NEWEST = {"kubeops_snapshot": "newest", "kubeops_backup_key": ""}


def sync_inventory(cluster: Cluster, awx: Launcher) -> None:
    inventory = cluster.inventory_data()
    inventory["all"]["vars"].update(
        cluster.variables(),
        kubeops_output_directory=str(awx.kept),
        etcd_backup_recipients=[recipient(cluster)],
        etcd_backup_encryption="age",
    )
    (awx.kept / "hosts.json").write_text(json.dumps(inventory))


def credentials(server: s3_server.S3Server, key: Path) -> dict[str, Mapping[str, str]]:
    fields = ("endpoint", "bucket", "access_key", "secret_key", "ca")
    return {
        "Kubernetes backup storage": {name: server.target()[name] for name in fields},
        "Kubernetes backup key": {"key": key.read_text().strip()},
    }


def job(awx: Launcher, playbook: str, answers: Mapping[str, str], options: str = "", refusal: str = "") -> PlaybookRun:
    run = awx.launch(playbook, answers, options)
    print(f"{playbook} {options or refusal}: {run.seconds:.0f} s")
    assert bool(run.rc) == bool(refusal) and refusal in run.refusals, run.tail()
    for secret in ("AGE-SECRET-KEY", "PRIVATE KEY", s3_server.SECRET_KEY):
        assert secret not in run.output
    return run


def approved(awx: Launcher, approver: Approver, playbook: str, answers: Mapping[str, str]) -> dict[str, str]:
    """The answers, with the signed plan of their dry run."""
    job(awx, playbook, answers, "--check")
    plan = awx.kept / f"kubernetes/plans/{playbook}.json"
    approver.sign(plan)
    return {**answers, "kubeops_approved_plan": str(plan)}


def stored_word(cluster: Cluster) -> bytes:
    return base64.b64decode(cluster.kubectl("cp1", "get secret precious -o jsonpath={.data.word}"))


def restore_a_secret(cluster: Cluster, awx: Launcher, approver: Approver) -> None:
    cluster.kubectl("cp1", "delete secret precious")
    answers = {**NEWEST, "restore_objects_namespaces": "default", "restore_objects_kinds": "Secret"}
    job(awx, "restore_objects", approved(awx, approver, "restore_objects", answers))
    assert stored_word(cluster) == b"swordfish"


def rebuild_on_an_empty_machine(cluster: Cluster, awx: Launcher, approver: Approver) -> None:
    destroy(cluster, "cp1")
    cluster.up(NODE)
    sync_inventory(cluster, awx)
    answers = {**NEWEST, "kubeops_confirm": "kubernetes"}
    job(awx, "rebuild_cluster", answers, refusal="a second person has signed")
    assert not cluster.sh("cp1", "ls -d /etc/kubernetes", check=False)
    job(awx, "rebuild_cluster", approved(awx, approver, "rebuild_cluster", answers))
    cluster.assert_healthy(["cp1"])
    assert stored_word(cluster) == b"swordfish"


def test_recovery(make_cluster: Callable[[str, str, str], Cluster], version: str, tmp_path: Path) -> None:
    cluster = make_cluster(own_lab("awx"), version, NODE).created(kubeops_encryption_at_rest=True)
    cluster.kubectl("cp1", "delete secret precious --ignore-not-found")
    cluster.kubectl("cp1", "create secret generic precious --from-literal=word=swordfish")
    install_age(cluster)
    approver = Approver(tmp_path)
    gateway = ipaddress.ip_interface(f"{cluster.address('cp1')}/24").network[1]
    with s3_server.running(tmp_path, address=str(gateway)) as server:
        awx = Launcher(tmp_path, str(approver.allowed_signers), credentials(server, identity(cluster)))
        sync_inventory(cluster, awx)
        job(awx, "backup_etcd", {})
        shutil.rmtree(tmp_path / "kubernetes/snapshots")  # only the bucket has the backup
        restore_a_secret(cluster, awx, approver)
        rebuild_on_an_empty_machine(cluster, awx, approver)
    assert not list(tmp_path.rglob("*.db")), "a decrypted snapshot was left behind"
    if not KEEP:
        cluster.remove()
