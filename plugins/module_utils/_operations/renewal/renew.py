# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Observes and renews kubeadm's certificates on a control plane."""

from __future__ import annotations

import os
import time
from collections.abc import Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime, timedelta
from pathlib import Path

from ..._core import clock, files, paths
from ..._core.errors import KubeopsError, Refusal
from ..._core.plan import Plan, Step
from ..._core.runner import Runner
from ..._host.runtime.cri import Container
from ..._kube import api, kubeconfig
from ..._kubeadm import component, containers, guard
from ..._pki import certificate_files, expected_certificates, issue, load, served
from ..._pki import observe as layouts
from . import renewal
from .renewal import RECOVER, RENEW, RESTART, WAKE, Found, not_permitted

# kube-apiserver reloads its files at once, and polls every minute in case it missed the change.
SERVED_TIMEOUT = 90.0
# If the whole cluster is down, etcd serves only after the other members have started too.
RECOVERY_TIMEOUT = 300.0
POLL_SECONDS = 0.5
# client-go reads a client certificate at most once a second: cachingCertificateLoader in transport/transport.go.
CLIENT_CACHE_SECONDS = 1.0
AT_ONCE = "renew all control planes at once (playbook recover_certificates)"


@dataclass(frozen=True)
class Observed:
    """What is on the node: kubeadm's certificates, and the components that read them."""

    found: Sequence[Found]
    components: Mapping[str, Container]


def observe(runner: Runner, kubeconfigs: Sequence[str] = ()) -> Observed:
    """Read kubeadm's certificates and these kubeconfigs; raises Refusal unless this is a complete control plane."""
    layout = layouts.layout()
    _require_complete(layout)
    entries = [
        entry
        for entry in expected_certificates.certificates(layout)
        if entry.managed_by == expected_certificates.KUBEADM
    ]
    authorities = expected_certificates.authorities(entries)
    known = {os.path.realpath(entry.path) for entry in entries}
    more = [path for path in dict.fromkeys(map(os.path.realpath, kubeconfigs)) if path not in known]
    entries += [expected_certificates.owned_kubeconfig(path) for path in more]
    found = [_found(entry, authorities.get(entry.authority)) for entry in entries if entry.authority]
    expected = {
        reader: Container() for entry in entries for reader in entry.readers if reader != expected_certificates.KUBELET
    }
    newest = containers.newest()
    return Observed(found, {name: newest.get(name, none) for name, none in expected.items()})


def named(observed: Observed, names: Sequence[str], kubeconfigs: Sequence[str] = ()) -> dict[str, bool]:
    """Whether each of these names and kubeconfigs is on this node; another control plane may have the others."""
    here = {leaf.entry.name for leaf in observed.found if leaf.certificate is not None}
    return {**{name: name in here for name in names}, **{path: Path(path).exists() for path in kubeconfigs}}


def _require_complete(layout: expected_certificates.Layout) -> None:
    if layout.api_server is None:
        raise Refusal(
            "this host is not a control plane node",
            seen=f"{paths.MANIFESTS} has no control plane manifests",
            fix="run this on hosts of the group control_plane that are part of the cluster",
            rule="not_a_control_plane",
        )
    if layout.missing:
        raise Refusal(
            "the control plane is incomplete; cannot tell which components use its certificates",
            seen=f"missing in {paths.MANIFESTS}: {', '.join(layout.missing)}",
            fix="restore the manifests first",
            rule="manifest_missing",
        )
    linked = layout.pki == paths.KUBESPRAY_PKI and Path(layout.pki).resolve() == Path(paths.PKI).resolve()
    if layout.pki != paths.PKI and not linked:
        raise Refusal(
            "this control plane keeps its certificates in a custom directory, which is not supported",
            seen=f"the {expected_certificates.API_SERVER} manifest uses the certificatesDir {layout.pki}",
            fix=f"renew them with kubeadm certs renew, or move them to {paths.PKI} in kubeadm's configuration and the "
            "manifests; check_certificates supports their current location",
            rule="certificates_dir_unknown",
        )


def renew(found: Sequence[Found], planned: Plan, valid_for: timedelta) -> None:
    """Issue and write what the plan names: same subject and names, new key, one file after the other."""
    due = {step.target for step in planned.steps if step.action == RENEW}
    chosen = [leaf for leaf in found if leaf.entry.name in due]
    with ThreadPoolExecutor() as pool:  # an RSA key takes up to a second
        for leaf, pair in zip(chosen, pool.map(lambda due_leaf: _issue(due_leaf, valid_for, clock.now()), chosen)):
            write(leaf.entry, *pair)


def require_spare(steps: Sequence[Step], expired: Sequence[str] = (), fix: str = RECOVER) -> None:
    """Raise Refusal unless this API server is ready, and the cluster can spare what these steps restart.

    expired: this node's certificates that are no longer usable. fix: what to do in that case.
    """
    try:
        with api.admin() as client:
            client.require_healthy()
        if restarted := [step.target for step in steps if step.action == RESTART]:
            guard.require_spare(restarted)
    except KubeopsError as error:
        raise not_permitted(error, expired, fix) from error


def restart(runner: Runner, steps: Sequence[Step]) -> None:
    """Restart components one at a time. During a recovery, this node's API server may not be ready yet."""
    if any(step.action == WAKE for step in steps):
        component.Kubelet(runner).reload()
    for step in steps:
        pod = component.StaticPod(runner, step.target, alone=True)
        if step.action == RESTART:
            pod.restart()
        else:
            pod.require_healthy()


def load_kubelet_client(client: api.ApiClient, node: str) -> None:
    """Make the API server load its renewed client certificate for kubelets now, instead of in a user's request.

    The first handshake with it closes all connections to kubelets, also its own (loadClientCert in client-go's
    transport/cert_rotation.go). Only an upgrade request is sure to open a new connection. It is expected to fail.
    """
    time.sleep(CLIENT_CACHE_SECONDS)
    with suppress(KubeopsError):
        client.request(f"/api/v1/nodes/{node}/proxy/healthz", headers={"Connection": "Upgrade", "Upgrade": "SPDY/3.1"})


def wait_until_served(found: Sequence[Found], timeout: float, at_once: str = AT_ONCE) -> list[dict[str, str]]:
    """Wait until every port serves the certificate on disk, and return them; raises KubeopsError at the timeout.

    at_once: what to do if the whole cluster is down.
    """
    ports = [(leaf.entry, endpoint) for leaf in found for endpoint in leaf.entry.endpoints]
    deadline = clock.monotonic() + timeout
    return [_wait_until_served(entry, endpoint, deadline, at_once) for entry, endpoint in ports]


def _wait_until_served(
    entry: expected_certificates.Entry, endpoint: expected_certificates.Endpoint, deadline: float, at_once: str
) -> dict[str, str]:
    wanted = load.certificates(files.read_bytes(entry.path) or b"")[0].serial
    while (seen := served.served(endpoint)).serial != wanted:
        if clock.monotonic() > deadline:
            raise KubeopsError(
                f"{entry.name} was renewed, but {endpoint} does not serve it",
                seen=f"served serial: {seen.serial or 'none'} {seen.failure}; serial on disk: {wanted}",
                fix=f"restart {endpoint.name} on this node, check its log, then run again; if the whole cluster is "
                f"down, {at_once}",
            )
        time.sleep(POLL_SECONDS)
    return {"name": entry.name, "endpoint": str(endpoint), "serial": wanted}


def _found(entry: expected_certificates.Entry, authority: expected_certificates.Entry | None) -> Found:
    certificate, key, defect = _pair(entry)
    path = Path(entry.path)
    ca_cert = files.read_bytes(authority.path) if authority else None
    if entry.name == entry.path and certificate and not defect:
        defect = renewal.foreign(certificate, ca_cert)
    return Found(
        entry,
        certificate,
        key,
        ca_cert,
        files.read_bytes(authority.key_path) if authority and authority.key_path else None,
        path.stat().st_mtime if path.exists() else 0.0,
        defect,
        authority.path if authority else "",
        authority.key_path if authority else "",
        files.links(filter(None, (entry.path, entry.key_path))),
    )


def _pair(entry: expected_certificates.Entry) -> tuple[bytes | None, bytes | None, str]:
    """Certificate and key, and why the file cannot be rewritten."""
    if entry.form != expected_certificates.KUBECONFIG:
        return files.read_bytes(entry.path), files.read_bytes(entry.key_path), ""
    data = files.read_bytes(entry.path)
    if data is None:
        return None, None, ""
    pem, defect = renewal.embedded(data)
    return pem, pem, defect


def _issue(found: Found, valid_for: timedelta, now: datetime) -> tuple[bytes, bytes]:
    certificate = found.certificate or b""
    leaf, kind = issue.leaf_of(certificate), issue.key_type(certificate)
    return issue.issue(leaf, found.ca_cert or b"", found.ca_key or b"", now, valid_for, kind)


def write(entry: expected_certificates.Entry, key: bytes, certificate: bytes) -> None:
    """Replace a certificate and its key in place: in two files, or in a kubeconfig."""
    if entry.form == expected_certificates.KUBECONFIG:
        _write_kubeconfig(entry.path, key, certificate)
    else:
        certificate_files.write_pair(entry.path, entry.key_path, certificate, key, certificate_files.Owner())


def _write_kubeconfig(path: str, key: bytes, certificate: bytes) -> None:
    text = files.read_text(path) or ""
    for name, pem in zip(renewal.EMBEDDED, (certificate, key)):
        text = kubeconfig.with_pem(text, name, pem, path, "regenerate it with kubeadm init phase kubeconfig")
    files.write_atomic(path, text, mode=0o600, backup=True)
