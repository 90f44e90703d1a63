# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The desired state and the plan of a Windows worker, from its variables and facts."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ....module_utils._host.runtime.model import PAUSE, sandbox_image
from ....module_utils._network.cni.windows_manifest import MANAGED, TAINT
from ....module_utils._version.version import minor_of, numbers
from ..._inventory.cluster_nodes import cluster_nodes
from ..._inventory.node_metadata import node_metadata
from ..._run.host import WINDOWS, Host
from ..._run.inputs import NO_RESULTS, PerHost
from ..._windows import layout, plan, state, support
from ..._windows.model import Worker
from ..create.control_plane import cloud_provider
from ..create.worker import config_pending
from .windows_sources import sources, staged

PROXIES = {
    "HTTP_PROXY": "kubeops_http_proxy",
    "HTTPS_PROXY": "kubeops_https_proxy",
    "NO_PROXY": "kubeops_no_proxy",
}
# SYSTEM and Administrators. Their names depend on the language of Windows.
READERS = ("S-1-5-18", "S-1-5-32-544")
SERVICE_KEY = "HKLM:\\SYSTEM\\CurrentControlSet\\Services\\containerd"


def worker(host: Host, reconfigured: PerHost = NO_RESULTS) -> Worker:
    """The desired state. A node that has joined keeps its versions until the cluster is upgraded.

    An upgrade sets windows_worker_step: it downloads the binaries before the drain, and installs them afterwards.
    """
    facts = host.node["windows"] if host.node["kubernetes"]["state"] == state.COMPLETE else {}
    installed = "" if host["windows_worker_step"] else (facts.get("kubelet") or {}).get("version")
    version = str(installed or host["windows_worker_version"]).removeprefix("v")
    keeps_runtime = facts and facts["containerd"]["version"] and not host.yes("windows_worker_allow_runtime_change")
    binaries, archives = sources(host, version, runtime=not keeps_runtime)
    if host["windows_worker_step"]:
        binaries = tuple(staged(host, binary, version) for binary in binaries)
    return Worker(
        name=host["kubeops_node_name"],
        address=str(host["kubeops_node_ip"]).partition(",")[0].strip(),
        kubernetes=version,
        sandbox_image=host["windows_worker_sandbox_image"] or _sandbox(host, version),
        binaries=binaries,
        archives=archives,
        mirrors=host.get("kubeops_registry_mirrors") or {},
        auth=host.get("kubeops_registry_auth") or {},
        proxies=proxies(host),
        containerd_config=host["windows_worker_containerd_config"],
        kubelet_flags={**cloud_provider(host), **host["windows_worker_kubelet_extra_args"]},
        kubelet_config=host["windows_worker_kubelet_config"],
        # An interrupted upgrade may have left the new kubelet with the old configuration.
        config_changes=config_pending(host, reconfigured) or host["windows_worker_step"] == "install",
        firewall=host.yes("windows_worker_firewall"),
        unregistered=_is_unregistered(host),
    )


def _is_unregistered(host: Host) -> bool:
    """Whether the cluster is known to lack this Node, as after a restore of a backup from before its join."""
    registered = host.live.get("windows_nodes")
    return registered is not None and host.node["kubernetes"]["node_name"] not in registered


def _sandbox(host: Host, version: str) -> str:
    """kubeadm's pause image, but at least the first version that runs on all supported servers."""
    repository = host.setting("kubeops_image_repository")
    tag = max(PAUSE.get(minor_of(version), support.PAUSE), support.PAUSE, key=numbers)
    return sandbox_image(repository, version).rpartition(":")[0] + f":{tag}"


def proxies(host: Host) -> dict[str, str]:
    """Proxy environment variables; empty without a proxy."""
    found = {name: str(host.get(variable) or "") for name, variable in PROXIES.items()}
    return found if found["HTTP_PROXY"] or found["HTTPS_PROXY"] else {}


def plan_stages(host: Host, *, reconfigured: PerHost = NO_RESULTS) -> dict[str, Any]:
    """The plan, the items of each stage, and the registry keys to protect."""
    found = plan.plan(worker(host, reconfigured), host.node["windows"])
    return {
        "plan": [{"action": step.action, "target": step.target, "reason": step.reason} for step in found],
        **plan.stages(found),
        "secrets": secrets(host),
        "readers": [{"path": path, "user": user} for path in secrets(host) for user in READERS],
    }


def compared(host: Host) -> dict[str, Any]:
    """The result of node_compare, from the facts that were already gathered.

    For a new server, this only checks that the bundle is complete before the first change.
    """
    found = plan_stages(host)["plan"]
    found = found if host.node["kubernetes"]["state"] == state.COMPLETE else []
    return {"parts": {"windows_worker": {"changed": bool(found), "plan": found}}, "not_compared": []}


def prefetched(host: Host) -> dict[str, Any]:
    """Binaries that an upgrade downloads before it drains the node."""
    wanted = worker(host)
    due = host.node["windows"]["kubelet"]["version"] != wanted.kubernetes
    names = [binary.name for binary in wanted.binaries if binary.name in state.BINARIES and due]
    return {"directories": [layout.parent(layout.staged("", wanted.kubernetes))], "binaries": names}


def secrets(host: Host) -> list[str]:
    """Registry keys that hold a proxy password. By default, all users can read them."""
    proxy = any("@" in value for value in proxies(host).values())
    return [SERVICE_KEY] if proxy else []


def metadata(host: Host, names: Sequence[str]) -> dict[str, Any]:
    """Labels and taints by Windows node. Unmanaged nodes do not get the Windows taint and label."""
    facts = {name: host.node_of(name).get("windows") for name in names}
    own = [name for name, found in facts.items() if found and not state.unmanaged(found)]
    wanted = node_metadata(own, host.hostvars)
    return {
        node: {"labels": {**entry["labels"], MANAGED: "true"}, "taints": [TAINT, *(entry["taints"] or ())]}
        for node, entry in wanted.items()
    }


def also_on(host: Host) -> list[str] | None:
    """Nodes that get flannel and kube-proxy without the label; None for all.

    A new node affinity restarts the pods, so DaemonSets without one get it only if it excludes a Node.
    """
    kept = _unlabelled(host)
    if not host.live.get("windows_unrestricted"):
        return kept
    inspected = [name for name in host.group(WINDOWS) if name in host["ansible_play_hosts"]]
    managed = {*kept, *metadata(host, inspected)}
    excludes = any(not node["labelled"] and name not in managed for name, node in host.live["windows_nodes"].items())
    return kept if excludes else None


def _unlabelled(host: Host) -> list[str]:
    """Nodes that must keep flannel and kube-proxy although they lack the label, because this run cannot inspect them.

    Earlier releases set no label, and such a node may be down or outside of --limit.
    """
    hosts = {node["name"]: node["host"] for node in cluster_nodes(host.group(WINDOWS), host.hostvars)}
    inspected = {node for node, name in hosts.items() if name in host["ansible_play_hosts"] and host.node_of(name)}
    if not host.live:  # the role cni runs without preflight
        return sorted(hosts.keys() - inspected)
    nodes = host.live.get("windows_nodes") or {}
    served = [name for name, node in nodes.items() if node["pod_ready"] or (node["has_pod"] and name in hosts)]
    return sorted(name for name in served if not nodes[name]["labelled"] and name not in inspected)
