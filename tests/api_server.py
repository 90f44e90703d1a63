# SPDX-License-Identifier: GPL-3.0-or-later
"""A real kube-apiserver and etcd on loopback, from the bundle. There are no controllers and no nodes."""

from __future__ import annotations

import json
import subprocess
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from datetime import timedelta
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd import programs
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.api import ApiClient
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.rehearsal import copy
from ansible_collections.kubeops.cluster.plugins.module_utils._pki import issue
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.api_session import CA, IDENTITY, Session

from tests.e2e.cluster import BUNDLE
from tests.ports import free_port

LOOPBACK = "127.0.0.1"
DAY = timedelta(days=1)
SYSTEM_NAMESPACES = ("kube-system", "kube-public", "default", "kube-node-lease")
# Files in the directory of a running server.
ETCD_URL, ETCD_PID = "etcd-url", "etcd.pid"


def _binary(name: str, directory: Path, version: str = "") -> str:
    if not (BUNDLE / "manifest.json").is_file():
        pytest.skip(f"no bundle at {BUNDLE}")
    files = json.loads((BUNDLE / "manifest.json").read_text())["files"]
    image = max((one for one in files if f"/{name}:{version}" in one["name"]), key=lambda one: one["version"])
    programs.unpack(str(BUNDLE / image["path"]), copy.PROGRAMS[name], str(directory))
    return str(directory / name)


def _certificates(directory: Path) -> None:
    key = issue.make_key("ecdsa-p256")
    authority = issue.make_ca(key, "kubernetes", clock.now(), DAY)
    (directory / CA).write_bytes(authority)
    (directory / "ca.key").write_bytes(key)
    server = issue.Leaf("kube-apiserver", (), ("kubernetes",), (LOOPBACK,), (issue.SERVER,))
    for name, leaf in {"server.pem": server, IDENTITY: issue.Leaf("admin", ("system:masters",))}.items():
        own = issue.make_key("ecdsa-p256")
        signed = issue.sign(issue.make_csr(own, leaf), leaf, authority, key, clock.now(), DAY)
        (directory / name).write_bytes(signed + own)


@contextmanager
def running(directory: Path, *flags: str, version: str = "") -> Iterator[Session]:
    """Yield an administrator's session. version: such as v1.34.3; the bundle's newest by default."""
    _certificates(directory)
    port, etcd, peer = free_port(), f"http://{LOOPBACK}:{free_port()}", f"http://{LOOPBACK}:{free_port()}"
    (directory / ETCD_URL).write_text(etcd)
    commands = [
        [
            _binary("etcd", directory), "--unsafe-no-fsync", f"--listen-client-urls={etcd}",
            f"--advertise-client-urls={etcd}", f"--listen-peer-urls={peer}",
        ],
        [
            _binary("kube-apiserver", directory, version), f"--etcd-servers={etcd}", f"--bind-address={LOOPBACK}",
            f"--advertise-address={LOOPBACK}", "--endpoint-reconciler-type=none", f"--secure-port={port}",
            f"--client-ca-file={CA}", "--tls-cert-file=server.pem", "--tls-private-key-file=server.pem",
            "--service-account-key-file=ca.key", "--service-account-signing-key-file=ca.key",
            "--service-account-issuer=https://kubernetes.default.svc", "--service-cluster-ip-range=127.96.0.0/16",
            "--authorization-mode=RBAC", "--allow-privileged", *flags,
        ],
    ]  # fmt: skip
    with ExitStack() as stack:
        for argv, name in zip(commands, ("etcd.log", "log"), strict=True):
            log = stack.enter_context((directory / name).open("w"))
            process = stack.enter_context(subprocess.Popen(argv, cwd=directory, stdout=log, stderr=log))
            stack.callback(process.kill)
            (directory / f"{Path(argv[0]).name}.pid").write_text(str(process.pid))
        session = Session(LOOPBACK, port, directory)
        stack.callback(session.close)
        deadline = time.monotonic() + 180
        while not _ready(session):
            assert process.poll() is None and time.monotonic() < deadline, (directory / "log").read_text()[-2000:]
            time.sleep(0.5)
        yield session


def _ready(session: Session) -> bool:
    """/readyz waits for the default RBAC rules. A controller creates the namespaces, one by one and possibly later
    (pkg/controlplane/controller/systemnamespaces).
    """
    api = ApiClient(session.url, str(session.directory / CA), str(session.directory / IDENTITY))
    try:
        return api.ready() and all(api.get(f"/api/v1/namespaces/{name}") for name in SYSTEM_NAMESPACES)
    except KubeopsError:
        return False
