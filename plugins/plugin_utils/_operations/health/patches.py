# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""check_cluster: collects what runs and what the sources offer, for the table of patches."""

from __future__ import annotations

from dataclasses import asdict, replace
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleError

from ....module_utils._core import clock
from ....module_utils._core.errors import KubeopsError
from ..._inventory.cluster_nodes import cluster_nodes
from ..._rules.check import patches
from ..._run import commands
from ..._run.control_plane import ControlPlanes
from ..._run.host import Host, unique
from ..._run.inputs import PerHost, Result
from ..._run.step import Steps, on_demand, procedure
from ..create import addons, bundle_files, repositories
from ..create.container_runtime import BUNDLED
from ..upgrade import exact_version
from .check import Owner


def facts(host: Host) -> dict[str, Any]:
    """Options of patch_facts, as patch_nodes would ask."""
    options = repositories.newest(host)
    return {name: options[name] for name in ("keep", "keep_minor", "proxies")}


def table(
    nodes: ControlPlanes, host: Host, _options: Result, *, owner: Owner, cluster_health: Result, pending: PerHost
) -> dict[str, Any]:
    """rows: as plain data. lines: as text."""
    found = patches.rows(cluster_health, _nodes(host, cluster_health, pending), _sources(nodes, host, cluster_health))
    if not owner["compares"]:
        first = "run take_over_cluster, or patch it with Kubespray" if owner["kubespray"] else "finish the migration"
        found = [replace(patch, note=first, command="") if patch.command else patch for patch in found]
    return {"rows": [asdict(patch) for patch in found], "lines": patches.lines(found)}


def _nodes(host: Host, cluster_health: Result, pending: PerHost) -> list[patches.Node]:
    runtimes = {node["name"]: node["runtime_version"] for node in cluster_health.get("versions", {}).get("nodes", ())}
    patched, found = unique(host.group("control_plane"), host.group("workers")), []
    for name in (name for name in unique(patched, host.group("etcd")) if name in host["ansible_play_hosts_all"]):
        seen, runtime = host.node_of(name), runtimes.get(cluster_nodes([name], host.hostvars)[0]["name"], "")
        path = (seen.get("binaries") or {}).get("containerd", {}).get("path", "")
        from_bundle = runtime.startswith("containerd:") and path.startswith(BUNDLED)
        found.append(patches.Node(name, pending[name], runtime, from_bundle, seen.get("arch", ""), name in patched))
    return found


def _sources(nodes: ControlPlanes, host: Host, cluster_health: Result) -> patches.Sources:
    minor, source = patches.minor(cluster_health), host.setting("kubeops_package_source")
    asked = [cluster_health.get("control_plane", "")]
    name, versions, problem = exact_version.offered(nodes, host, minor, asked) if minor else ("the bundle", [], "")
    cni = str(host.setting("kubeops_cni"))
    managed = [cni] if cni in ("flannel", "calico") and not host.get("cni_manifest") else []
    downloads_etcd = host.group("etcd") and host.get("etcd_source", source) == "repository"
    managed += ["etcd"] if downloads_etcd and not host.get("etcd_checksum") else []
    directory = Path(host.setting("kubeops_bundle")).expanduser()
    bundle = bundle_files.manifest(str(directory)) if source == "bundle" else None
    today = clock.now().date()
    return patches.Sources(today, name, versions, problem, bundle, managed, _addons(host), cni, commands.of_run())


def _addons(host: Host) -> list[str]:
    """The built-in add-ons. A chart's values may need secrets that only the job of install_addons has."""
    try:
        batches = addons.batches(host.get(addons.VARIABLE))
    except (AnsibleError, KubeopsError):
        return []
    entries = (entry for batch in batches if not batch.absent for entry in batch.entries)
    return [entry["name"] for entry in entries if not any(map(entry.get, addons.SOURCES))]


STEPS: Steps = {
    "check_packages": on_demand("check_cluster", "patch_facts", facts),
    "check_patches": procedure("check_cluster", table),
}
