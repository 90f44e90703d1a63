# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Observes a host before a rebuild, and what it can still reach of the old control plane."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from ..._core import files, paths, session_proxy, side_by_side
from ..._core.errors import KubeopsError
from ..._etcd import access, identity, sealed, snapshot_store
from ..._etcd.gateway import Gateway
from ..._kube.api import API_SERVER_MANIFEST
from ..._kubeadm import backup_traits, journal, safety
from ..._network import reachability
from ..ca_rotation import tokens
from . import keys, stored

# Has the snapshot's hash for as long as a rebuild is unfinished. Nothing else tells its hosts from the old ones.
MARK = "/etc/kubeops/rebuild"
# Exists until the backup that follows a change has reached all of its destinations.
BACKUP_PENDING = "/var/lib/kubeops/backup-pending"
TIMEOUT_SECONDS = 2.0


def observe(old: Sequence[Mapping[str, Any]], endpoint: str, data_dir: str, etcd_url: str) -> dict[str, Any]:
    """Return the result of the module kubeadm_rebuild. old: peers, as the module reachability takes them."""
    found, errors = side_by_side.read(
        {
            "responding": lambda: _responding(old),
            "endpoint_responds": lambda: safety.api_server_status(endpoint) is not None,
            "etcd": lambda: _served(etcd_url) if etcd_url else {},
        }
    )
    if errors:
        raise KubeopsError("the old control plane could not be probed", seen="; ".join(errors.values()))
    return {
        **found,
        "mark": (files.read_text(MARK) or "").strip(),
        "unfinished": journal.unfinished().get("operation", ""),
        "control_plane": Path(API_SERVER_MANIFEST).exists(),
        "joined": Path(paths.KUBELET_CONF).exists(),
        "has_data": Path(data_dir, "member").is_dir(),
        "kubernetes_cas": list(identity.fingerprints(files.read_bytes(paths.CA_CERT) or b"")),
        "hardening": (files.read_text(paths.HARDENING) or "").strip(),
        "token_signers": tokens.signers(),
        "proxy_variables": sorted(session_proxy.names()),
    }


def described(directory: str, cluster_name: str) -> dict[str, Any]:
    """The traits of a running cluster, and the manifest of this host's newest backup."""
    own = snapshot_store.dated(directory, cluster_name)[0]
    return {
        "traits": backup_traits.observe(),
        "pending": Path(BACKUP_PENDING).exists(),
        "migrated_at": files.read_text(paths.MIGRATION_ENDED) or "",
        "rotating": any(Path(paths.PKI).rglob("*-next.key")),
        "newest": snapshot_store.describe(own[-1])["manifest"] if own else None,
    }


def _responding(old: Sequence[Mapping[str, Any]]) -> list[str]:
    peers = reachability.probe_reachability(old, (), (), TIMEOUT_SECONDS)["peers"]
    return [
        f"{peer['host']} at {peer['address']}:{peer['port']}" for peer in peers if peer["result"] == reachability.OPEN
    ]


def _served(url: str) -> dict[str, Any]:
    """The cluster in an external etcd that has survived; empty unless it has quorum."""
    gateway = Gateway(url, **access.EXTERNAL)
    try:
        gateway.members_by_quorum()
        return {
            "kubernetes_cas": stored.authorities(gateway.get),
            "configuration": stored.text(gateway.get, stored.CLUSTER),
            "kubelet": stored.text(gateway.get, stored.KUBELET),
            "encryption_keys": keys.published(gateway, sealed.CONTROL_PLANE).get("encryption_keys", []),
        }
    except (KubeopsError, OSError):
        return {}
