# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs check_fleet against real API servers on loopback. Their Nodes and Pods are only objects."""

from __future__ import annotations

import base64
import json
import os
import shutil
import subprocess
import sys
import time
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import timedelta
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.api import ApiClient
from ansible_collections.kubeops.cluster.plugins.module_utils._pki import issue
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.api_session import CA, IDENTITY

from tests import api_server, published_charts
from tests.e2e.cluster import PlaybookRun

Data = dict[str, Any]
PLAYBOOK = [str(Path(sys.executable).with_name("ansible-playbook")), "kubeops.cluster.check_fleet"]


@dataclass(frozen=True)
class Server:
    """api: an administrator's client."""

    directory: Path
    version: str
    port: int
    api: ApiClient

    def cluster(self, **settings: str) -> Data:
        """Its entry in a kubeconfig."""
        return {"server": self.api.url, "certificate-authority": str(self.directory / CA), **settings}

    def issued(self, leaf: issue.Leaf, lifetime: timedelta = api_server.DAY) -> tuple[bytes, bytes]:
        """A certificate and its key."""
        key, authority = issue.make_key("ecdsa-p256"), [(self.directory / name).read_bytes() for name in (CA, "ca.key")]
        return issue.sign(issue.make_csr(key, leaf), leaf, *authority, clock.now(), lifetime), key

    def user(self, name: str, *groups: str, lifetime: timedelta = api_server.DAY) -> Data:
        """A user's entry in a kubeconfig."""
        pems = (base64.b64encode(pem).decode() for pem in self.issued(issue.Leaf(name, groups), lifetime))
        return dict(zip(("client-certificate-data", "client-key-data"), pems))


def versions() -> list[str]:
    """Of the bundle, oldest first."""
    found = sorted(published_charts.bundled("binary", "kubectl"))
    if not found:
        pytest.skip("no bundle with kubectl")
    return [f"v{version.lstrip('v')}" for version in found]


@contextmanager
def server(directory: Path, version: str, *flags: str) -> Iterator[Server]:
    directory.mkdir()
    with api_server.running(
        directory, "--disable-admission-plugins=ServiceAccount", *flags, version=version
    ) as session:
        api = ApiClient(session.url, str(directory / CA), str(directory / IDENTITY), timeout=60)
        yield Server(directory, version, session.port, api)


def node(name: str, version: str, ready: bool = True, labels: Mapping[str, str] | None = None) -> Data:
    return {
        "metadata": {"name": name, "labels": dict(labels or {})},
        "status": {
            "conditions": [{"type": "Ready", "status": str(ready)}],
            "nodeInfo": {"kubeletVersion": version, "containerRuntimeVersion": "containerd://2.2.5"},
        },
    }


def kubeconfig(path: Path, contexts: Mapping[str, tuple[Data, Data]]) -> Path:
    """contexts: the cluster and the user of each."""
    config = {
        "apiVersion": "v1",
        "kind": "Config",
        "contexts": [{"name": name, "context": {"cluster": name, "user": name}} for name in contexts],
        "clusters": [{"name": name, "cluster": cluster} for name, (cluster, __) in contexts.items()],
        "users": [{"name": name, "user": user} for name, (__, user) in contexts.items()],
    }
    path.write_text(json.dumps(config))
    return path


def environment(directory: Path, *kubeconfigs: Path) -> dict[str, str]:
    """With the bundle's kubectl, and never this machine's kubeconfig."""
    kubectl, bundled = directory / "bin/kubectl", published_charts.bundled("binary", "kubectl")
    if not kubectl.exists():
        kubectl.parent.mkdir()
        Path(shutil.copy(bundled[max(bundled)], kubectl)).chmod(0o755)
    return {
        **os.environ,
        "PATH": f"{kubectl.parent}{os.pathsep}{os.environ['PATH']}",
        "KUBECONFIG": os.pathsep.join(map(str, kubeconfigs or [directory / "none"])),
        "ANSIBLE_NOCOLOR": "1",
    }


def check(directory: Path, in_environment: list[Path], /, *options: str, **variables: Any) -> PlaybookRun:
    """Run the playbook in the directory. variables: without the prefix check_fleet_."""
    extra = json.dumps({f"check_fleet_{name}": value for name, value in variables.items()}, default=str)
    own, started = environment(directory, *in_environment), time.monotonic()
    done = subprocess.run(
        [*PLAYBOOK, "-e", extra, *options], cwd=directory, env=own, text=True, check=False, stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
    )  # fmt: skip
    return PlaybookRun(done.returncode, done.stdout, time.monotonic() - started)
