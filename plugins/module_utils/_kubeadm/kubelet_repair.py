# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Observes and repairs a kubelet's identity on its node."""

from __future__ import annotations

from datetime import timedelta
from pathlib import Path

from .._core import clock, files, paths
from .._core.errors import KubeopsError
from .._core.plan import Plan
from .._core.runner import Runner
from .._kube import kubeconfig
from .._pki import certificate_files, issuance
from .._pki import observe as layouts
from . import cluster_probe, kubelet_identity, kubelet_unit, probe

PKI = paths.KUBELET_PKI
KEY_TYPE = "ecdsa-p256"
START_TIMEOUT = 60.0
POLL_SECONDS = 0.5


def observe() -> kubelet_identity.Observed:
    """Read the node's files; the default serving certificate only if no other one is configured."""
    serving = layouts.own_kubelet().own_serving
    return kubelet_identity.Observed(
        client=files.read_bytes(paths.KUBELET_CLIENT),
        kubeconfig=files.read_text(paths.KUBELET_CONF),
        unfinished=Path(_pending()).exists(),
        serving=files.read_bytes(serving) if serving else None,
        serving_path=serving,
        healthy=_healthy(),
    )


def request(wanted: kubelet_identity.Wanted) -> str:
    """Generate a pending key and return the CSR for it."""
    Path(PKI).mkdir(mode=0o755, parents=True, exist_ok=True)
    return certificate_files.request(_files(wanted), KEY_TYPE, certificate_files.Owner()).decode("ascii")


def act(runner: Runner, planned: Plan, wanted: kubelet_identity.Wanted, certificate: bytes) -> None:
    """Carry out the steps. The pending key is removed last, so that an interrupted run is resumed."""
    for step in planned.steps:
        if step.action == kubelet_identity.ISSUE:
            _install(wanted, certificate)
        elif step.action == kubelet_identity.WRITE:
            files.write_atomic(step.target, step.data["text"], mode=0o600, backup=True)
        elif step.action == kubelet_identity.REMOVE:
            files.remove(step.target, backup=True)
            files.remove(step.target.replace(".crt", ".key"), backup=True)
        else:
            kubelet_unit.restart(runner)
            _wait_until_healthy()
    files.remove(_pending())


def wait_until_ready(timeout: float) -> None:
    """Wait until the cluster, asked with the kubelet's certificate, says that its node is Ready."""
    if not clock.until(_ready, timeout, POLL_SECONDS):
        raise KubeopsError(
            "the kubelet has a valid client certificate, but its node is not Ready",
            seen=f"{kubeconfig.server(files.read_text(paths.KUBELET_CONF) or '')} after {timeout:g} s",
            fix="check journalctl -u kubelet on this node; if the API is down, recover the control planes first",
        )


def _install(wanted: kubelet_identity.Wanted, certificate: bytes) -> None:
    key = files.read_bytes(_pending())
    reason = issuance.why_due(wanted.leaf, certificate, key, wanted.ca_cert, clock.now(), timedelta(0))
    if key is None or reason:
        raise KubeopsError("the signed kubelet certificate does not match its request", seen=reason)
    # The same naming as the kubelet's own rotation: a timestamped file and a link to it.
    target = f"{PKI}/kubelet-client-{clock.now():%Y-%m-%d-%H-%M-%S}.pem"
    files.write_atomic(target, certificate + key, mode=0o600)
    files.link_atomic(paths.KUBELET_CLIENT, target)


def _files(wanted: kubelet_identity.Wanted) -> issuance.Wanted:
    return issuance.Wanted(paths.KUBELET_CLIENT, paths.KUBELET_CLIENT, wanted.leaf)


def _pending() -> str:
    return f"{paths.KUBELET_CLIENT}.new"


def _healthy() -> bool:
    config = files.read_text(paths.KUBELET_CONFIG)
    return config is not None and probe.healthy(kubeconfig.kubelet_health_url(config))


def _wait_until_healthy() -> None:
    if not clock.until(_healthy, START_TIMEOUT, POLL_SECONDS):
        raise KubeopsError(
            f"the kubelet did not become healthy within {START_TIMEOUT:g} s of its restart",
            fix="check journalctl -u kubelet on this node; the replaced files are under /var/lib/kubeops/backups",
        )


def _ready() -> bool:
    node = probe.own_node()
    return node is not None and bool(cluster_probe.node_summary(node)["ready"])
