# SPDX-License-Identifier: GPL-3.0-or-later
"""The service account key is rotated under pods that keep calling the API, alone and together with the CAs."""

from __future__ import annotations

import base64
import http.client
import json
import re
import shlex
import ssl
from collections import Counter
from collections.abc import Iterator
from datetime import datetime, timezone
from pathlib import Path
from typing import Any

import pytest

from .cluster import FULL_ONLY, Cluster

pytestmark = FULL_ONLY

PKI = "/etc/kubernetes/pki"
KUBECTL = "kubectl --kubeconfig /etc/kubernetes/admin.conf"
NAMESPACE, LOGS = "tokens", "/var/tmp/token-clients"
IMAGE = "registry.k8s.io/e2e-test-images/agnhost:2.53"
# The test image has no HTTPS client, so the pods use their node's Python.
MOUNTS = {"/usr": "/usr", "/lib": "/usr/lib", "/lib64": "/usr/lib64", "/log": LOGS}
OTHER_CLUSTER = {
    "current-context": "shop",
    "clusters": [{"name": "kubernetes", "cluster": {"server": "https://shop.example.com"}}],
    "users": [{"name": "kubernetes-admin", "user": {"token": "of-the-shop"}}],
    "contexts": [{"name": "shop", "context": {"cluster": "kubernetes", "user": "kubernetes-admin"}}],
}


def client(reread_seconds: int) -> dict[str, Any]:
    program = Path(__file__).with_name("token_client.py").read_text()
    container = {
        "name": "client",
        "image": IMAGE,
        "command": ["/usr/bin/python3", "-c", program, str(reread_seconds)],
        "volumeMounts": [{"name": path[1:], "mountPath": path, "readOnly": path != "/log"} for path in MOUNTS],
    }
    volumes = [{"name": path[1:], "hostPath": {"path": MOUNTS[path], "type": "DirectoryOrCreate"}} for path in MOUNTS]
    return {"nodeName": "w1", "terminationGracePeriodSeconds": 1, "containers": [container], "volumes": volumes}


def objects() -> list[dict[str, Any]]:
    """A bare pod that reads its token as client-go does, a Deployment that reads it once, and a legacy token."""
    labels = {"app": "once"}
    once = {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": client(10**6)}}
    account = {"kubernetes.io/service-account.name": "default"}
    legacy = {
        "terminationGracePeriodSeconds": 1,
        "containers": [{"name": "idle", "image": IMAGE, "args": ["pause"], "envFrom": [{"secretRef": {"name": "ci"}}]}],
    }
    return [
        {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "bare"}, "spec": client(60)},
        {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "once"}, "spec": once},
        {
            "apiVersion": "v1",
            "kind": "Secret",
            "type": "kubernetes.io/service-account-token",
            "metadata": {"name": "ci", "annotations": account},
        },
        {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "legacy"}, "spec": legacy},
    ]


@pytest.fixture
def busy(cluster: Cluster) -> Iterator[Cluster]:
    cluster.kubectl("cp1", f"create namespace {NAMESPACE}")
    cluster.kubectl("cp1", f"-n {NAMESPACE} wait --for=create serviceaccount/default")
    listed = json.dumps({"apiVersion": "v1", "kind": "List", "items": objects()})
    cluster.sh("cp1", f"printf %s {shlex.quote(listed)} | {KUBECTL} -n {NAMESPACE} create -f -")
    cluster.kubectl("cp1", f"-n {NAMESPACE} rollout status deployment/once --timeout=60s")
    cluster.kubectl("cp1", f"-n {NAMESPACE} wait --for=condition=Ready pod --all --timeout=60s")
    yield cluster
    cluster.kubectl("cp1", f"delete namespace {NAMESPACE} --timeout=120s")
    cluster.sh("w1", f"rm -r {LOGS}")


def control_planes(cluster: Cluster) -> list[str]:
    return [name for name in cluster.nodes() if name.startswith("cp")]


def statuses(cluster: Cluster, token: str) -> set[int]:
    """What each API server says to this token."""
    tls = ssl.create_default_context(cadata=cluster.sh("cp1", f"cat {PKI}/ca.crt"))
    tls.verify_flags &= ~ssl.VERIFY_X509_STRICT
    found = set()
    for node in control_planes(cluster):
        port = int(cluster.sh(node, "grep -oP 'secure-port=\\K\\d+' /etc/kubernetes/manifests/kube-apiserver.yaml"))
        connection = http.client.HTTPSConnection(cluster.address(node), port, timeout=10, context=tls)
        connection.request("GET", "/api", headers={"Authorization": f"Bearer {token}"})
        found.add(connection.getresponse().status)
        connection.close()
    return found


def legacy_token(cluster: Cluster) -> str:
    return base64.b64decode(
        cluster.kubectl("cp1", f"-n {NAMESPACE} get secret ci -o jsonpath={{.data.token}}")
    ).decode()


def rotation(authorities: str) -> dict[str, str]:
    return {
        "rotate_ca_authorities": authorities,
        "rotate_ca_made_before": f"{datetime.now(timezone.utc):%Y-%m-%dT%H:%M:%SZ}",
        "kubeops_confirm": "kubernetes",
    }


def assert_rotated(cluster: Cluster, old_token: str) -> None:
    logs = {
        name: cluster.sh("w1", f"cat {LOGS}/{name}").splitlines() for name in cluster.sh("w1", f"ls {LOGS}").split()
    }
    print({name: dict(Counter(lines)) for name, lines in logs.items()})
    assert not [line for lines in logs.values() for line in lines if line.startswith("401")]
    assert len({line for line in logs["bare"] if line.startswith("200")}) == 2, "one process has used both keys"
    assert len(logs) == 3, "the Deployment has restarted once"
    assert cluster.kubectl("cp1", f"-n {NAMESPACE} get pod bare -o jsonpath={{..restartCount}}").strip() == "0"
    assert statuses(cluster, old_token) == {401}
    assert statuses(cluster, cluster.kubectl("cp1", "create token default").strip()) == {200}
    assert len({cluster.sh(node, f"cat {PKI}/sa.* | sha256sum") for node in control_planes(cluster)}) == 1
    assert "next" not in cluster.sh("cp1", f"ls {PKI}")


def test_the_key_alone_through_a_kill(busy: Cluster, tmp_path: Path) -> None:
    cluster, wanted = busy, rotation("sa")
    old_token, old_legacy = cluster.kubectl("cp1", "create token default --duration=24h").strip(), legacy_token(cluster)
    assert statuses(cluster, old_token) == statuses(cluster, old_legacy) == {200}
    # Not the scheduler: a leader exits if it loses its Lease while its API server restarts.
    untouched = cluster.containers("cp1", "etcd")

    predicted = cluster.run("--check", playbook="rotate_ca", extra=wanted, log=tmp_path / "check.log")
    assert (predicted.rc, predicted.changed_hosts) == (0, {}), predicted.tail()
    assert "sa to rotate" in predicted.output and f"{NAMESPACE}/ci" in predicted.output

    def switching() -> bool:
        return "yes" in cluster.sh("cp2", f"cmp -s {PKI}/sa.key {PKI}/sa-next.key && echo yes", check=False)

    ended = cluster.run_killed_when(switching, playbook="rotate_ca", extra=wanted)
    assert ended is None, ended.tail()
    stopped = cluster.run(playbook="rotate_ca", extra=wanted, log=tmp_path / "stopped.log")
    printed = re.search(r"^ +kubectl (.* patch secret .*)$", stopped.output, re.MULTILINE)
    assert stopped.rc != 0 and printed, stopped.tail()
    assert statuses(cluster, old_token) == {200}
    cluster.kubectl("cp1", printed[1])

    run = cluster.run(playbook="rotate_ca", extra=wanted, log=tmp_path / "resumed.log")
    assert run.rc == 0, run.tail()
    assert_rotated(cluster, old_token)
    assert (statuses(cluster, old_legacy), statuses(cluster, legacy_token(cluster))) == ({401}, {200})
    assert cluster.containers("cp1", "etcd") == untouched
    again = cluster.run(playbook="rotate_ca", extra=wanted)
    assert (again.rc, again.changed_hosts) == (0, {}), again.tail()


def test_with_the_cas_pods_restart_once(busy: Cluster, tmp_path: Path) -> None:
    cluster, dest = busy, tmp_path / "config"
    dest.write_text(json.dumps(OTHER_CLUSTER))
    cluster.kubectl("cp1", f"-n {NAMESPACE} delete pod legacy")
    old_token, old_ca = cluster.kubectl("cp1", "create token default").strip(), cluster.sh("cp1", f"cat {PKI}/ca.crt")
    wanted = {**rotation("ca,etcd-ca,front-proxy-ca,sa"), "rotate_ca_kubeconfig_dest": str(dest)}
    run = cluster.run("--diff", "-v", playbook="rotate_ca", extra=wanted, log=tmp_path / "run.log")
    assert run.rc == 0, run.tail()
    assert f"{NAMESPACE}/ci" in run.output
    assert not any(secret in run.output for secret in ("PRIVATE KEY", "eyJhbGci", "of-the-shop", "LS0t"))
    assert old_ca not in cluster.sh("cp1", f"cat {PKI}/ca.crt")
    assert_rotated(cluster, old_token)
    merged = json.loads(dest.read_text())
    assert [merged[key][:-1] for key in ("clusters", "users", "contexts")] == list(OTHER_CLUSTER.values())[1:]
    context = f"kubectl --kubeconfig /dev/stdin --context {merged['contexts'][-1]['name']}"
    assert "cp1" in cluster.sh("cp1", f"printf %s {shlex.quote(dest.read_text())} | {context} get nodes")
    checked = cluster.run(playbook="check_certificates")
    assert checked.rc == 0, checked.tail()
