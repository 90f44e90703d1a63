# SPDX-License-Identifier: GPL-3.0-or-later
"""Fast access to a lab cluster. It needs no SSH, kubectl, load balancer or RBAC rule, which a fault may break."""

from __future__ import annotations

import http.client
import json
import ssl
import subprocess
import time
from collections.abc import Callable, Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import lru_cache
from pathlib import Path
from typing import Any, TypeVar

import yaml

from tests.e2e.cluster import PATCH_HEADERS, Cluster, _administrator
from tests.lab import node, state
from tests.lab.host import Host
from tests.lab.paths import Paths

T = TypeVar("T")
R = TypeVar("R")
Object = dict[str, Any]

API_PORT = 6443
REQUEST_SECONDS = 3
SYSTEM = "/api/v1/namespaces/kube-system"
SYSTEM_APPS = "/apis/apps/v1/namespaces/kube-system"
RBAC = "/apis/rbac.authorization.k8s.io/v1"


class ClusterError(Exception):
    """A command, request or probe failed. status: the HTTP status, if there was a response."""

    def __init__(self, message: str, status: int = 0) -> None:
        super().__init__(message)
        self.status = status


def in_parallel(function: Callable[[T], R], items: Iterable[T]) -> list[R]:
    with ThreadPoolExecutor(32) as pool:
        return list(pool.map(function, items))


def retried(function: Callable[[], R], seconds: float = 30) -> R:
    deadline = time.monotonic() + seconds
    while True:
        try:
            return function()
        except ClusterError:  # noqa: PERF203 - the loop is the retry
            if time.monotonic() > deadline:
                raise
            time.sleep(0.5)


@lru_cache
def credentials(kubeconfig: str) -> ssl.SSLContext:
    try:
        return _administrator(yaml.safe_load(kubeconfig))
    except (yaml.YAMLError, TypeError, LookupError, ValueError, OSError) as error:
        raise ClusterError(f"invalid kubeconfig ({type(error).__name__})") from error


def request(server: str, tls: ssl.SSLContext, method: str, path: str, body: object = None) -> Any:
    """The response, parsed if it is JSON."""
    connection = http.client.HTTPSConnection(server, timeout=REQUEST_SECONDS, context=tls)
    headers = PATCH_HEADERS if method == "PATCH" else {"Content-Type": "application/json"}
    try:
        connection.request(method, path, None if body is None else json.dumps(body), headers)
        response = connection.getresponse()
        text = response.read().decode(errors="replace")
    except (OSError, http.client.HTTPException) as error:
        raise ClusterError(f"{server}{path}: {error}") from error
    finally:
        connection.close()
    if response.status >= 300:
        raise ClusterError(f"{server}{path}: HTTP {response.status} {text[-300:]}", response.status)
    return json.loads(text) if text.startswith("{") else text


class Access:
    """directory: where a run keeps its results, and what it needs to undo a fault."""

    def __init__(self, cluster: Cluster, directory: Path) -> None:
        self.cluster, self.directory = cluster, directory
        directory.mkdir(mode=0o700, parents=True, exist_ok=True)
        inventory = cluster.inventory_data()["all"]
        self.addresses: dict[str, str] = {name: host["ansible_host"] for name, host in inventory["hosts"].items()}
        self.control_planes: list[str] = list(inventory["children"]["control_plane"]["hosts"])
        self.workers = [name for name in self.addresses if name not in self.control_planes]
        self.endpoint: str = inventory["vars"]["kubeops_endpoint"]
        self._preferred = self.control_planes[0]
        self._inits: dict[str, int | None] = {}
        self._tls: ssl.SSLContext | None = None

    @property
    def tls(self) -> ssl.SSLContext:
        """A member of system:masters. It is read on first use, so an interrupted fault can be undone before."""
        if not self._tls:
            texts = (self.sh(host, "cat /etc/kubernetes/super-admin.conf || true") for host in self.control_planes)
            self._tls = credentials(max(texts))
        return self._tls

    def sh(self, host: str, script: str) -> str:
        return self.enter(host, "--all", "--wdns=/", "bash", "-ec", script)

    def enter(self, host: str, *arguments: str) -> str:
        command = ["nsenter", f"--target={self._init(host)}", *arguments]
        environment = {"PATH": "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root"}
        done = subprocess.run(
            command, env=environment, stdin=subprocess.DEVNULL, capture_output=True, errors="replace", check=False
        )
        if done.returncode:
            raise ClusterError(f"{host}: exit status {done.returncode}: {done.stderr.strip()[-300:]}")
        return done.stdout

    def _init(self, host: str) -> int:
        pid = self._inits.get(host)
        if not pid or not Path(f"/proc/{pid}").exists():
            paths = Paths.from_environment()
            lab = state.require(paths, self.cluster.lab_id)
            pid = self._inits[host] = node.leader(node.Machine(paths, Host.detect(), lab, lab.node(host)))
        if not pid:
            raise ClusterError(f"{host} is stopped")
        return pid

    def api_of(self, host: str, method: str, path: str, body: object = None) -> Any:
        return request(f"{self.addresses[host]}:{API_PORT}", self.tls, method, path, body)

    def api(self, method: str, path: str, body: object = None, ignore: int | None = None) -> Any:
        """Ask any API server that works. Returns None for the ignored HTTP status."""
        errors = []
        for host in sorted(self.control_planes, key=lambda name: name != self._preferred):
            try:
                response = self.api_of(host, method, path, body)
            except ClusterError as error:
                if error.status == ignore:
                    return None
                errors.append(error)
                continue
            self._preferred = host
            return response
        raise errors[0]

    def items(self, path: str) -> list[Object]:
        """Empty for ValidatingAdmissionPolicies and their bindings on Kubernetes 1.29, which lacks their v1."""
        found = self.api("GET", path, ignore=404 if "/validatingadmissionpolic" in path else None)
        return list(found.get("items", ())) if found else []  # 1.30 omits the key if it has no policy

    def restart_pods(self, host: str, prefixes: Sequence[str]) -> None:
        """Remove their sandboxes. Unlike a killed container, a new sandbox starts without a back-off."""

        def remove(prefix: str) -> None:
            try:
                self.cluster.remove_pods(host, prefix)
            except Exception as error:  # the kubelet may be removing or starting the same sandbox
                raise ClusterError(f"{host}: cannot restart {prefix}: {error}") from error

        if not prefixes:
            return
        # A kubelet that sees the removal half done logs runtime errors, which would be false evidence.
        self.sh(host, "systemctl kill --signal=STOP kubelet || true")
        try:
            in_parallel(lambda prefix: retried(lambda: remove(prefix), 10), prefixes)
        finally:
            self.sh(host, "systemctl kill --signal=CONT kubelet || true")
