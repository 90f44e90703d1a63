# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Requests a kubelet client certificate from the current CA with a CSR, as the kubelet does.

https://kubernetes.io/docs/reference/access-authn-authz/kubelet-tls-bootstrapping/
"""

from __future__ import annotations

import base64
import re
from pathlib import Path
from typing import Any

from ..._core import clock, files, paths
from ..._core.errors import KubeopsError
from ..._kube.api import ApiClient, object_path
from ..._kube.kubelet_api import as_kubelet
from ..._kubeadm import probe
from ..._pki import certificate_files, issue

SIGNER = "kubernetes.io/kube-apiserver-client-kubelet"
GROUP = "certificates.k8s.io/v1"
TIMEOUT = 120.0
POLL_SECONDS = 0.2
# kubeconfigs of kubeadm embed the first certificate; afterwards they name the file that is rotated.
_EMBEDDED = re.compile(r"client-(certificate|key)-data:.*")


def replace(path: str) -> None:
    """Replace the current client certificate, or point a kubelet.conf that embeds one at the rotated file."""
    if path == paths.KUBELET_CONF:
        text = _EMBEDDED.sub(rf"client-\1: {paths.KUBELET_CLIENT}", files.read_text(path) or "")
        _in_use_or_new()
        files.write_atomic(path, text, mode=0o600, backup=True)
    else:
        _install(_request())


def _in_use_or_new() -> None:
    if not Path(paths.KUBELET_CLIENT).exists():
        _install(_request())


def _request() -> bytes:
    """Return certificate and key, one PEM."""
    leaf = issue.Leaf(f"system:node:{probe.own_node_name()}", ("system:nodes",))
    key = issue.make_key("ecdsa-p256")
    with as_kubelet() as client:
        certificate = _signed(client, issue.make_csr(key, leaf))
    if not issue.same_key(key, certificate):
        raise KubeopsError(
            "the certificate that the cluster issued does not match the kubelet's new key",
            seen=issue.serial(certificate),
            fix="check whether another signer handles the CSRs of system:nodes, then run again",
        )
    return certificate + key


def _signed(client: ApiClient, csr: bytes) -> bytes:
    body = {
        "apiVersion": GROUP,
        "kind": "CertificateSigningRequest",
        "metadata": {"generateName": "csr-rotate-ca-"},
        "spec": {
            "request": base64.b64encode(csr).decode("ascii"),
            "signerName": SIGNER,
            "usages": ["digital signature", "client auth"],
        },
    }
    made = client.create(object_path("certificatesigningrequests", "", group=GROUP), body) or {}
    name = str(made.get("metadata", {}).get("name", ""))

    def read_status() -> dict[str, Any]:
        seen = client.get(object_path("certificatesigningrequests", name, group=GROUP)) or {}
        return dict(seen.get("status", {}))

    status = clock.watch(read_status, lambda seen: bool(seen.get("certificate")), TIMEOUT, POLL_SECONDS)
    if not status.get("certificate"):
        raise KubeopsError(
            f"the cluster did not sign the kubelet's CSR {name} within {TIMEOUT:g} s",
            seen=str(status.get("conditions", "the CSR was not approved"))[:500],
            fix="bind system:nodes to system:certificates.k8s.io:certificatesigningrequests:selfnodeclient, as "
            "kubeadm does, or approve it; then run again",
        )
    return base64.b64decode(status["certificate"])


def _install(pem: bytes) -> None:
    """Use the kubelet's file names, and switch the link atomically."""
    directory = Path(paths.KUBELET_CLIENT).parent
    target = directory / f"kubelet-client-{clock.now():%Y-%m-%d-%H-%M-%S}.pem"
    files.write_atomic(str(target), pem, certificate_files.KEY_MODE)
    link = directory / ".kubelet-client-current.kubeops"
    link.unlink(missing_ok=True)
    link.symlink_to(target)
    link.replace(paths.KUBELET_CLIENT)
    files.sync_directory(str(directory))
