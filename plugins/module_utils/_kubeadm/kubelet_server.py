# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Points a control plane's kubelet at the cluster endpoint while its static pods are replaced.

Since kubeadm 1.33, this kubelet uses only its local API server, which cannot respond while its etcd is replaced. The
kubelet starts the new etcd only after its request to delete the old mirror pod has timed out, half a minute later:
https://github.com/kubernetes/kubernetes/issues/139502. Its watch then stays down for another half minute. Through the
endpoint, it reaches the other API servers instead.
"""

from __future__ import annotations

import json
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import asdict, dataclass
from pathlib import Path

from .._core import clock, files, paths
from .._core.errors import KubeopsError
from .._core.runner import Runner
from .._kube import kubeconfig
from . import api_storage, kubelet_unit, local_health, probe

# Records the kubelet's own API server, so that the next run can recover from an interrupted one.
MARK = f"{paths.KUBEOPS}/kubelet-server.json"
TIMEOUT_SECONDS = 60.0
POLL_SECONDS = 0.5
# If a manifest changes while the kubelet starts, it never stops the old pod, because it does not yet know which pods
# are running (seen with 1.36.3). A second is enough on an idle machine.
START_SECONDS = 5.0


@dataclass(frozen=True)
class Servers:
    """URLs of the kubelet's own API server and of the one that it uses temporarily."""

    own: str
    meanwhile: str


@contextmanager
def at_endpoint(runner: Runner, own_url: str) -> Iterator[bool]:
    """Point the kubelet at the endpoint, if it uses own_url and the endpoint works; yields whether it was moved.

    Raises KubeopsError if it does not work with its own API server afterwards.
    """
    servers = _left() or _servers(own_url)
    moved = servers is not None and _move(runner, servers)
    try:
        yield moved
    except KubeopsError:
        # Report the original error. The next run checks the kubelet first.
        if servers:
            _ask(runner, servers.own)
        raise
    settle(runner)


def move(runner: Runner, server: str) -> None:
    """Point the kubelet at another API server permanently; on failure, roll back and raise KubeopsError."""
    settle(runner)
    before = _now()
    if before == server:
        kubelet_unit.restart(runner)
    if not _works(runner, server):
        _ask(runner, before)
        raise KubeopsError(
            f"the kubelet does not work with the API server {server}: it did not become healthy or renew its node "
            f"lease within {TIMEOUT_SECONDS:g} s",
            seen=f"{paths.KUBELET_CONF} was rolled back to {before}",
            fix="check journalctl -u kubelet on the node, then run again",
        )


def left() -> str:
    """The API server that an interrupted run left the kubelet pointing at; empty if none."""
    servers = _left()
    return servers.meanwhile if servers else ""


def settle(runner: Runner) -> None:
    """Point the kubelet at its own API server again; raises KubeopsError if it does not work."""
    servers = _left()
    if servers and not _works(runner, servers.own):
        raise KubeopsError(
            f"the kubelet did not become healthy or renew its node lease at {servers.own} within {TIMEOUT_SECONDS:g} s",
            seen=f"{paths.KUBELET_CONF} points to {_now()}",
            fix="check journalctl -u kubelet on the node, repair the kubelet, then run again",
        )
    files.remove(MARK)


def _left() -> Servers | None:
    """The recorded servers, unless kubelet.conf has been regenerated since."""
    text = files.read_text(MARK)
    servers = Servers(**json.loads(text)) if text else None
    return servers if servers and _now() in (servers.own, servers.meanwhile) else None


def _servers(own_url: str) -> Servers | None:
    """Both servers, if the kubelet uses its own and can reach the endpoint."""
    endpoint = kubeconfig.server(files.read_text(paths.ADMIN_CONF) or "")
    movable = own_url == _now() and endpoint not in ("", own_url)
    return Servers(own_url, endpoint) if movable and probe.own_node(endpoint) else None


def _move(runner: Runner, servers: Servers) -> bool:
    Path(paths.KUBEOPS).mkdir(mode=0o700, parents=True, exist_ok=True)
    files.write_atomic(MARK, json.dumps(asdict(servers)) + "\n", mode=0o600)
    if _works(runner, servers.meanwhile):
        time.sleep(START_SECONDS)
        return True
    settle(runner)
    return False


def _works(runner: Runner, server: str) -> bool:
    """Whether the kubelet becomes healthy and renews its node lease with this API server.

    If the cluster rejected that lease beforehand, as a full etcd or a webhook does, a read as the kubelet must do.
    """
    blocked, before = api_storage.why_no_node_lease(server), probe.lease_renewed(server)
    _ask(runner, server)

    def works() -> bool:
        if not local_health.healthy(local_health.KUBELET):
            return False
        return probe.own_node(server) is not None if blocked else probe.lease_renewed(server) not in ("", before)

    return clock.until(works, TIMEOUT_SECONDS, POLL_SECONDS)


def _ask(runner: Runner, server: str) -> None:
    """Write the server to kubelet.conf, which the kubelet reads at startup."""
    text = files.read_text(paths.KUBELET_CONF) or ""
    if kubeconfig.server(text) != server:
        files.write_atomic(paths.KUBELET_CONF, kubeconfig.with_server(text, server), mode=0o600)
        kubelet_unit.restart(runner)


def _now() -> str:
    return kubeconfig.server(files.read_text(paths.KUBELET_CONF) or "")
