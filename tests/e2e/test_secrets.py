# SPDX-License-Identifier: GPL-3.0-or-later
"""Secrets of the inventory and of the cluster are in no output, log, unit or open file, whatever playbook runs."""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping
from datetime import datetime, timezone
from pathlib import Path

import pytest

from .cluster import FULL_ONLY, Cluster, PlaybookRun
from .conftest import bundle_versions, own_lab
from .secrets_watch import SecretsWatch, kept_secrets, leaks, traces

pytestmark = FULL_ONLY

NODES = ("cp1", "w1")
PROXY = "http://robot:geheim-proxy%41$x@127.0.0.1:9"
INVENTORY = {
    # Ansible masks neither line breaks nor quotes in nested options by itself.
    "kubeops_registry_auth": {
        "registry.example.com": {"username": "robot", "password": "geheim-registry-1'\"\\\ngeheim-registry-2 %h $HOME"}
    },
    "kubeops_http_proxy": PROXY,
    "kubeops_no_proxy": "*",
    "kubeops_encryption_at_rest": True,
    "kubeops_audit_policy": "default",
    "etcd_backup_targets": [
        {"type": "s3", "endpoint": "https://127.0.0.1:9", "bucket": "b", "access_key": "robot",
         "secret_key": "geheim-s3-1'\"\\\ngeheim-s3-2"}
    ],
}  # fmt: skip
# Of our own, for the proxy and the bucket: it answers neither.
SERVER = "systemd-run --quiet --unit=deaf python3 -m http.server 9 --bind 127.0.0.1"
WITHOUT = {"kubeops_registry_auth": {}, "kubeops_http_proxy": "", "etcd_backup_targets": []}
CONFIRMED = {"kubeops_confirm": "kubernetes"}


@pytest.fixture(scope="module")
def guarded(make_cluster: Callable[[str, str, str], Cluster]) -> Cluster:
    """One control plane and one worker; the first version of the bundle, so that there is one to upgrade to."""
    made = make_cluster(own_lab("secrets"), bundle_versions()[0], "cp1:control_plane,w1:workers")
    made.extra_vars["kubeops_hardening"] = "cis"
    write(made, INVENTORY)
    for node in NODES:
        made.sh(node, SERVER)
    return made


def write(cluster: Cluster, variables: Mapping[str, object]) -> None:
    """Put variables into a file of the inventory: extra variables are on the command line of ansible-playbook."""
    path = cluster.inventory.parent / "group_vars" / "all.yml"
    path.parent.mkdir(exist_ok=True)
    path.write_text(json.dumps({**INVENTORY, **variables}))


def run(cluster: Cluster, playbook: str = "create_cluster", **extra: object) -> PlaybookRun:
    """Run a playbook with all it can say, and search for secrets everywhere."""
    watch, before = SecretsWatch(), set[str]()
    for node in NODES:
        before |= kept_secrets(cluster, node)
    with watch.running():
        done = cluster.run("-vvv", "--diff", playbook=playbook, extra=extra)
    pieces = {"geheim-", *watch.secrets, *before}
    for node in NODES:
        pieces |= kept_secrets(cluster, node)
    assert len(pieces) > 20, "the keys of the cluster must have been read, or the search proves nothing"
    assert leaks(done.output, pieces) == [], playbook
    assert leaks("\n".join(watch.command_lines), pieces) == [], playbook
    assert watch.wide_files == set(), playbook
    assert {node: traces(cluster, node, pieces) for node in NODES} == {node: [] for node in NODES}, playbook
    return done


def audited(cluster: Cluster, words: str) -> list[dict[str, object]]:
    """Events of the audit log whose address has these words."""
    lines = cluster.sh("cp1", f"grep -hF -- '{words}' /var/log/kubernetes/audit/*.log || true").splitlines()
    return [event for event in map(json.loads, lines) if words in str(event["requestURI"])]


def test_create_cluster(guarded: Cluster) -> None:
    done = run(guarded)
    assert done.rc == 0, done.tail()
    environment = guarded.sh("cp1", "tr '\\0' '\\n' < /proc/$(systemctl show -P MainPID containerd)/environ")
    assert f"\nHTTP_PROXY={PROXY}\n" in f"\n{environment}"
    again = guarded.run()
    assert (again.rc, again.changed_hosts) == (0, {}), again.tail()


def test_the_audit_log_tells_who_got_into_a_pod_and_who_read_a_secret(guarded: Cluster) -> None:
    guarded.kubectl("cp1", "create secret generic read-me --from-literal=word=unspoken")
    guarded.kubectl("cp1", "get secret read-me")
    guarded.sh(
        "cp1",
        "kubectl --kubeconfig /etc/kubernetes/admin.conf -n kube-system exec deploy/coredns -- /no/such/program",
        check=False,
    )
    assert any(event["verb"] == "get" for event in audited(guarded, "/secrets/read-me"))
    assert audited(guarded, "/exec?")
    assert "unspoken" not in guarded.sh("cp1", "cat /var/log/kubernetes/audit/*.log")


def test_backups(guarded: Cluster) -> None:
    """The target cannot be reached: what is said of that has no secret in it either."""
    done = run(guarded, "backup_etcd", etcd_backup_timer="present")
    assert "1 of 1 backup targets failed" in done.refusals, done.tail()
    guarded.sh("cp1", "systemctl start kubeops-etcd-backup", check=False)
    done = run(guarded, "backup_etcd", etcd_backup_timer="absent", etcd_backup_targets=[])
    assert done.rc == 0, done.tail()


def test_issue_kubeconfig(guarded: Cluster, tmp_path: Path) -> None:
    wanted = {"issue_kubeconfig_user": "jane", "issue_kubeconfig_dest": str(tmp_path / "jane.conf")}
    done = run(guarded, "issue_kubeconfig", **wanted)
    assert done.rc == 0, done.tail()


def test_renew_certificates(guarded: Cluster) -> None:
    done = run(guarded, "renew_certificates", renew_certificates_select="all")
    assert done.rc == 0, done.tail()


def test_restore_and_rescue(guarded: Cluster, tmp_path: Path) -> None:
    kept = tmp_path / "kept"
    done = run(guarded, "backup_etcd", etcd_backup_controller_directory=str(kept), etcd_backup_targets=[])
    assert done.rc == 0, done.tail()
    (snapshot,) = kept.glob("*.db.age")
    done = run(guarded, "restore_etcd", **CONFIRMED, etcd_restore_snapshot=str(snapshot))
    assert done.rc == 0, done.tail()
    aside = "/etc/kubernetes/kubeops/stopped"
    guarded.sh("cp1", f"mkdir -p {aside} && mv /etc/kubernetes/manifests/etcd.yaml {aside}/; pkill -9 -x etcd; true")
    done = run(guarded, "rescue_etcd", **CONFIRMED, etcd_rescue_directory=str(tmp_path / "rescue"))
    assert done.rc == 0, done.tail()


def test_credentials_that_are_taken_out_of_the_inventory(guarded: Cluster) -> None:
    write(guarded, WITHOUT)
    done = run(guarded)
    assert done.rc == 0, done.tail()
    assert "(secret content)" in done.output
    write(guarded, INVENTORY)


def test_rotate_ca(guarded: Cluster) -> None:
    before, now = guarded.sh("cp1", "cat /etc/kubernetes/pki/ca.crt"), datetime.now(timezone.utc)
    done = run(guarded, "rotate_ca", **CONFIRMED, rotate_ca_made_before=f"{now:%Y-%m-%dT%H:%M:%SZ}")
    assert done.rc == 0, done.tail()
    assert before not in guarded.sh("cp1", "cat /etc/kubernetes/pki/ca.crt")
    assert guarded.kubectl("cp1", "get --raw /api/v1/nodes/w1/proxy/healthz") == "ok", "it trusts the kubelet"


def test_upgrade_cluster(guarded: Cluster) -> None:
    if len(bundle_versions()) < 2:
        pytest.skip("the bundle has one version of Kubernetes only")
    done = run(guarded, "upgrade_cluster", kubeops_version=bundle_versions()[1])
    assert done.rc == 0, done.tail()
