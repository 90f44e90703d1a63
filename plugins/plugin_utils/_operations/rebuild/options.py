# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module options of the role rebuild_cluster."""

from __future__ import annotations

from pathlib import PurePosixPath
from typing import Any
from urllib.parse import urlsplit

from ....module_utils._core import paths
from ....module_utils._etcd import access, sealed
from ....module_utils._etcd.restore_mark import BUMP
from ....module_utils._operations.rebuild.probe import MARK
from ..._inventory.cluster_nodes import cluster_nodes, node_names
from ..._inventory.live_settings import ETCD_FILES
from ..._rules.preflight.rules_node import KUBELET_PORT
from ..._run.host import Host, named, unique
from ..create import control_plane, kubespray_units
from ..etcd import etcd
from ..etcd.etcd_restore import DIRECTORY
from .backup import Backup, documents, keys
from .plan import Plan


def observation(host: Host, *, backup: Backup) -> dict[str, Any]:
    """What to look for. The new hosts probe the old addresses, except those that an observed host has now."""
    stored, member = documents(backup)[0]["etcd"], host.name in host.group("etcd")
    stacked = (stored.get("local") or {}).get("dataDir")
    return {
        "old": _old(host, backup) if member or host.name in host.group("control_plane") else [],
        "endpoint": backup["endpoint"],
        "data_dir": (host.get("etcd_data_dir") if member else stacked) or paths.ETCD_DATA,
        "etcd_url": etcd.own(host)["client_url"] if member else "",
        "files": dict.fromkeys(backup["left_out"] if host.name in host.group("control_plane") else ()),
    }


def _old(host: Host, backup: Backup) -> list[dict[str, Any]]:
    ports = (int(host.setting("kubeops_api_port")), KUBELET_PORT, *access.PORTS)
    urls = map(urlsplit, (documents(backup)[0]["etcd"].get("external") or {}).get("endpoints", ()))
    old: list[tuple[str, str | None, int]]
    old = [(name, address, port) for name, own in backup["nodes"].items() for address in own for port in ports]
    old += [("etcd", url.hostname, url.port or access.CLIENT_PORT) for url in urls]
    reused = unique(
        named(host["rebuild_cluster_reused_addresses"]),
        [member["address"] for member in etcd.members(host)],
        *(node["addresses"] for node in cluster_nodes(host["ansible_play_hosts"], host.hostvars)),
    )
    return [{"host": name, "address": at, "ports": [{"port": port}]} for name, at, port in old if at not in reused]


def mark(_host: Host, *, backup: Backup) -> dict[str, Any]:
    """The file by which a repeated run recognizes its hosts."""
    return {"files": [{"path": MARK, "content": f"{backup['sha256']}\n", "backup": False}]}


def etcd_authority(host: Host, *, backup: Backup) -> dict[str, Any] | None:
    """The CA of an external etcd. Without it, the role etcd creates a new one."""
    found = keys(host, backup["path"], str(backup["configuration"])).get(sealed.ETCD)
    if not found or host.name != host["etcd_ca_host"]:
        return None
    modes = {path: "0600" if path.endswith(".key") else "0644" for path in found}
    return {"files": [{"path": path, "content": found[path], "mode": modes[path], "secret": True} for path in found]}


def timer_files(host: Host, *, backup: Backup) -> dict[str, Any]:
    """The settings and credentials that the backup timer had. create_cluster then installs it."""
    return {"options": {"files": keys(host, backup["path"], str(backup["configuration"])).get(sealed.TIMER, {})}}


def _restore(backup: Backup, plan: Plan) -> dict[str, Any]:
    return {
        "snapshot": f"{DIRECTORY}/{PurePosixPath(backup['file']).name}",
        "expect_sha256": backup["sha256"],
        "without_hash": True,  # the controller has decided that
        "bump_revision": BUMP,
        "above_revision": plan["above_revision"],
    }


def _token(plan: Plan) -> str:
    """A new cluster ID keeps old members out."""
    return f"rebuild-{plan['above_revision']}"


def member(host: Host, *, backup: Backup, plan: Plan) -> dict[str, Any]:
    """Options of etcd_restore for a member of an external etcd."""
    return {
        **_restore(backup, plan),
        "name": etcd.own(host)["name"],
        "initial_cluster": {peer["name"]: peer["peer_url"] for peer in etcd.members(host)},
        "cluster_token": _token(plan),
    }


def first_node(host: Host, *, backup: Backup, plan: Plan) -> dict[str, Any]:
    """The node starts with the settings of the backup, so that its data fits. create_cluster applies the inventory."""
    cluster, kubelet = documents(backup)
    if external := control_plane.external_etcd(host):
        client = {field: external[name] for name, field in ETCD_FILES.items()}
        cluster["etcd"] = {"external": {"endpoints": external["endpoints"], **client}}
    files = keys(host, backup["path"], str(backup["configuration"]))[sealed.CONTROL_PLANE]
    joining = unique(host.group("control_plane"), plan["empty_workers"])
    return {
        "node": {**control_plane.node(host), "api_port": int(host["kubeops_api_port"])},
        "documents": [cluster, kubelet],
        "files": {paths.HARDENING: f"{plan['hardening']}\n", **kubespray_units.restored(host, files)},
        "snapshot": {
            "restore": {**_restore(backup, plan), "token": _token(plan)},
            "revision": backup["revision"],
            "bin_dir": host.get("etcd_restore_bin_dir") or "",
        },
        "staying": node_names(joining, host.hostvars),
        "wait_for_network": not host.in_inventory("kubeops_cni"),
    }
