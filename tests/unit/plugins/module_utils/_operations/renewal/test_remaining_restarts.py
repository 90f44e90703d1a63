# SPDX-License-Identifier: GPL-3.0-or-later
"""The timer finishes its own renewal. Certificates and locks are real; the API and the containers are not."""

from __future__ import annotations

import time
from collections.abc import Sequence
from contextlib import nullcontext
from datetime import timedelta
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock, files, paths
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._core.plan import Step
from ansible_collections.kubeops.cluster.plugins.module_utils._host import unmanaged_pods
from ansible_collections.kubeops.cluster.plugins.module_utils._host.runtime.cri import Container
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import lock_record, mounted_files, node_lock
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.renewal import procedure, renew, unattended
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.renewal.renewal import Found
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.renewal.watch import Watch
from ansible_collections.kubeops.cluster.plugins.module_utils._pki import expected_certificates, issue

DAY = timedelta(days=1)
READERS = ("kube-scheduler",)
OPTIONS = {
    "select": "due", "names": [], "renew_before": "30d", "valid_for": "365d", "max_outage": 5.0, "kubeconfigs": [],
    "api_required": True, "restore": "", "lock_timeout": 1,
}  # fmt: skip


class Node:
    """The scheduler and an unmanaged static pod have read a certificate that expires in 20 days."""

    def __init__(self, directory: Path) -> None:
        self.cert, self.key = directory / "client.crt", directory / "client.key"
        begin, self.ca_key = clock.now() - 345 * DAY, issue.make_key("ecdsa-p256")
        self.ca = issue.make_ca(self.ca_key, "kubernetes", begin, 3650 * DAY)
        leaf = issue.Leaf("client", usages=("client",))
        self.write(None, *issue.issue(leaf, self.ca, self.ca_key, begin, 365 * DAY, "ecdsa-p256"))
        self.started = dict.fromkeys((*READERS, "agent"), time.time())
        self.restarted: list[str] = []
        self.watch, self.lease, self.killed = Watch(str), {"holderIdentity": ""}, False

    def write(self, _entry: object, key: bytes, certificate: bytes) -> None:
        time.sleep(0.02)  # file times are coarser than the clock
        self.key.write_bytes(key)
        self.cert.write_bytes(certificate)

    def container(self, name: str) -> Container:
        return Container(name, self.started[name], running=True)

    def observe(self, *_arguments: object) -> renew.Observed:
        entry = expected_certificates.Entry(
            "client", str(self.cert), key_path=str(self.key), authority="ca", readers=READERS, read_once=READERS
        )
        pems = (self.cert.read_bytes(), self.key.read_bytes(), self.ca, self.ca_key)
        found = Found(entry, *pems, self.cert.stat().st_mtime)
        return renew.Observed([found], {name: self.container(name) for name in READERS})

    def restart(self, _runner: object, steps: Sequence[Step]) -> None:
        if self.killed:
            raise SystemExit
        for step in steps:
            self.start(step.target)

    def start(self, name: str) -> None:
        self.started[name] = time.time()
        self.restarted.append(name)

    def get(self, _path: str) -> dict[str, Any]:
        return {"metadata": {"resourceVersion": "1"}, "spec": self.lease}

    def patch(self, _path: str, body: dict[str, Any], _kind: str) -> dict[str, Any]:
        self.lease = {"holderIdentity": "a process that is gone"} if self.killed else body["spec"]
        return body


@pytest.fixture
def node(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Node:
    made = Node(tmp_path)
    pod = unmanaged_pods.Pod("", "kube-system", "agent", (unmanaged_pods.Container("main", mounts=(str(tmp_path),)),))
    for name in ("PKI", "KUBERNETES", "RUN"):
        monkeypatch.setattr(paths, name, str(tmp_path))
    monkeypatch.setattr(paths, "LOCK", str(tmp_path / "node.lock"))
    monkeypatch.setattr(paths, "UNFINISHED", str(tmp_path / "unfinished"))
    monkeypatch.setattr(lock_record, "PATH", str(tmp_path / "cluster.lock"))
    monkeypatch.setattr(lock_record, "EXPIRY_SECONDS", 0.2)
    monkeypatch.setattr(node_lock, "POLL_SECONDS", 0.05)
    monkeypatch.setattr(unattended.api, "admin", lambda: nullcontext(made))
    monkeypatch.setattr(procedure.backup, "save", Mock())
    monkeypatch.setattr(procedure.watch, "watching", lambda: nullcontext(made.watch))
    monkeypatch.setattr(renew, "require_spare", Mock())
    for name in ("observe", "write", "restart"):
        monkeypatch.setattr(renew, name, getattr(made, name))
    monkeypatch.setattr(unmanaged_pods, "find", lambda: [pod])
    monkeypatch.setattr(unmanaged_pods, "unreadable", list)
    monkeypatch.setattr(unmanaged_pods, "newest", lambda _pod: {"main": made.container("agent")})
    monkeypatch.setattr(mounted_files, "_restart", lambda _runner, found: made.start(found.name))
    return made


@pytest.mark.parametrize(
    ("outage", "killed", "error"),
    [
        pytest.param(0.1, False, None, id="undisturbed"),
        pytest.param(5.1, False, KubeopsError, id="one slow response"),
        pytest.param(0.1, True, SystemExit, id="killed, and its Lease stays"),
    ],
)
def test_the_next_run_makes_the_remaining_restarts(
    node: Node, outage: float, killed: bool, error: type[BaseException] | None
) -> None:
    node.watch.longest_outage, node.killed = outage, killed
    with pytest.raises(error) if error else nullcontext():
        unattended.renew(OPTIONS)
    node.watch.longest_outage, node.killed = 0.1, False
    lines = unattended.renew(OPTIONS)
    assert node.restarted == [*READERS, "agent"], lines

    # Afterwards, a file that someone else writes is again no reason to restart an unmanaged pod.
    time.sleep(0.02)
    files.write_atomic(f"{paths.KUBERNETES}/admin.conf", "")
    assert unattended.renew(OPTIONS)[-1].startswith("run renew_certificates to restart kube-system/agent")
    assert node.restarted == [*READERS, "agent"]
