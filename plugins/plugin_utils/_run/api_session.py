# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Gives programs on the controller short-lived access to the Kubernetes API, through SSH to a control plane node."""

from __future__ import annotations

import json
import tempfile
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from ...module_utils._core.errors import KubeopsError
from ...module_utils._core.ip import bracket
from ...module_utils._kube import api
from ...module_utils._kube.kubeconfig import with_one_context
from ...module_utils._pki import issue
from ...module_utils._pki.access.helm_user import HELM_USER
from . import relay
from .control_plane import PATIENCE_SECONDS, ControlPlanes
from .maintenance import error_of

MODULE = "kubeops.cluster.admin_certificate"
# kubeadm puts this name into every API server certificate.
SERVER_NAME = "kubernetes"
CONNECT_SECONDS, REQUEST_SECONDS = 20, 70
CA, IDENTITY = "ca.crt", "identity.pem"


class Session:
    """One API server. directory is private, and contains the files CA and IDENTITY."""

    def __init__(self, address: str, port: int, directory: Path) -> None:
        self.url = f"https://{bracket(address)}:{port}"
        self.address, self.port, self.directory = address, port, directory
        client = api.ApiClient(self.url, str(directory / CA), str(directory / IDENTITY), REQUEST_SECONDS)
        self._client = client.kept(SERVER_NAME, CONNECT_SECONDS)

    def close(self) -> None:
        """Close the connection. The next request opens a new one."""
        self._client.close()

    def request(self, path: str, method: str = "GET", accept: str = "application/json") -> dict[str, Any] | None:
        """Return the decoded response; None for HTTP 404."""
        try:
            return self._client.send(method, path, headers={"Accept": accept})
        except KubeopsError as error:
            if error.details.get("no_answer"):  # its URL is that of the relay
                raise KubeopsError("the API server is unreachable", error.seen) from error
            raise

    def patch(self, path: str, body: Mapping[str, Any]) -> None:
        """Send a merge patch."""
        self._client.patch(path, body, api.MERGE_PATCH)

    def items(self, path: str, fields: tuple[str, ...] = ()) -> list[dict[str, Any]]:
        """Return the objects of a list. fields: what to keep of each."""
        return self._client.items(path, fields)

    def text(self, path: str) -> str:
        """Return a document that is not an object, such as a log."""
        return self._client.text(path)

    def kubeconfig(self) -> Path:
        """Write a kubeconfig for this session, and return its path."""
        cluster = {"server": self.url, "tls-server-name": SERVER_NAME, "certificate-authority": CA}
        credentials = {"client-certificate": IDENTITY, "client-key": IDENTITY}
        document = with_one_context("kubeops", cluster, "kubeops", credentials)
        return write_private(self.directory / "kubeconfig", json.dumps(document))


def write_private(path: Path, text: str) -> Path:
    """Write a temporary file with mode 0600."""
    path.touch(mode=0o600)
    path.write_text(text, encoding="utf-8")
    return path


@contextmanager
def opened(planes: ControlPlanes, seconds: int) -> Iterator[Session]:
    """Yield a session whose certificate expires after so many seconds. Its key is deleted at the end."""
    key = issue.make_key("ecdsa-p256")
    request = {"csr": issue.make_csr(key, HELM_USER).decode("ascii"), "seconds": seconds}
    host, signed = planes.run(MODULE, request, patience=PATIENCE_SECONDS)
    if signed.get("failed"):
        raise error_of(signed)
    with tempfile.TemporaryDirectory(prefix="kubeops-") as name, ExitStack() as stack:
        directory = Path(name)
        write_private(directory / CA, signed["ca"])
        write_private(directory / IDENTITY, signed["certificate"] + key.decode("ascii"))
        yield stack.enter_context(closing(_connect(planes, host, signed, directory, stack)))


def _connect(planes: ControlPlanes, host: str, signed: Mapping[str, Any], directory: Path, stack: ExitStack) -> Session:
    """Try SSH first. Other connection plugins, and passwords without ControlPersist, need a direct route."""
    url = urlsplit(signed["server"])
    address, port, log = str(url.hostname), url.port or 443, write_private(directory / "ssh.log", "")
    argv = planes.ssh_command(host, relay.remote_command(signed["python"], address, port))
    routes = {"through SSH": (relay.LOOPBACK, stack.enter_context(relay.forwarded(argv, log)))} if argv else {}
    failures = []
    for route, target in {**routes, "directly": (address, port)}.items():
        session = Session(*target, directory)
        try:
            session.request("/version")
        except KubeopsError as error:
            failures.append(f"{route}: {error.seen}")
        else:
            return session
    raise KubeopsError(
        f"the controller cannot reach the API server {signed['server']} of {host}",
        "; ".join([*failures, *log.read_text(encoding="utf-8", errors="replace").strip().splitlines()[-1:]]),
        "connect to the control plane nodes with Ansible's ssh plugin and a key or ControlPersist, or allow "
        "connections from the controller to this port",
    )
