# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes with NVIDIA GPUs: the container toolkit, the CDI specification and the device plugin."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Any

from ....module_utils._core.errors import KubeopsError
from ....module_utils._host import nvidia
from ....module_utils._host.files.model import MARKER
from ....module_utils._host.runtime import handlers
from ....module_utils._kube import nvidia_plugin
from ....module_utils._kube.apply.objects import as_list
from ..._inventory import gpu_nodes
from ..._inventory.cluster_nodes import node_names
from ..._inventory.schema import NODE_RUNTIMES
from ..._run.host import ROLES, Host, unique
from ..._run.step import RoleStep, Steps, cluster_step, cluster_step_on_demand
from . import bundle_files, cluster, new_nodes
from .repositories import access, keyring

if TYPE_CHECKING:
    from ....module_utils._core.node_model import Nvidia

PACKAGE = "nvidia-container-toolkit"
UNITS = (nvidia.CDI_SERVICE, "kubeops-nvidia-cdi-refresh.service", nvidia.CDI_WATCH)
OURS = f"{nvidia_plugin.NAMESPACE}/{nvidia_plugin.NAME}"
# Includes the pull of the image.
PLUGIN_SECONDS = 300


def _facts(host: Host, name: str = "") -> Nvidia | None:
    """Of this host or another; None unless it has the runtime nvidia, and the GPU Operator does not manage it."""
    is_this_host = name in ("", host.get("inventory_hostname"))
    if not gpu_nodes.has_nvidia(host.get(NODE_RUNTIMES) if is_this_host else host.hostvars[name].get(NODE_RUNTIMES)):
        return None
    found = (host.node if is_this_host else host.node_of(name)).get("nvidia")
    return found if found and not found["operator"] else None


def _source(host: Host) -> str:
    found = _facts(host)
    return gpu_nodes.toolkit_source(found, host.setting("kubeops_package_source")) if found else ""


def packages(host: Host) -> dict[str, Any] | None:
    """The toolkit from NVIDIA's repository, which has one directory for each package format and architecture.

    NVIDIA's own dnf file checks only the metadata, but its RPMs are signed too (scripts/packages-sign-all.sh in
    NVIDIA/nvidia-container-toolkit). So dnf checks each package, as it does for other repositories.
    """
    if _source(host) != nvidia.FROM_REPOSITORY:
        return None
    url, key = gpu_nodes.repository(host.get(gpu_nodes.REPOSITORY))
    system = host.node["os"]
    apt = "debian" in (system["id"], *(system.get("id_like") or ()))
    repository = {
        "name": nvidia.REPOSITORY,
        "title": "NVIDIA container toolkit",
        "url": f"{url}/stable/{{format}}/{host.node['arch'] if apt else '$basearch'}",
        "signed_by": keyring(nvidia.REPOSITORY, key),
        "gpgkey": f"file:///etc/pki/rpm-gpg/{nvidia.REPOSITORY}.key",
    }
    return {"packages": [{"name": PACKAGE}], "repository": repository, **access(host)}


def bundle(host: Host) -> dict[str, Any] | None:
    """The toolkit's binaries from a bundle."""
    if _source(host) != nvidia.FROM_BUNDLE:
        return None
    return {
        "bundle": host["kubeops_bundle"],
        "bundle_on_node": host.get("kubeops_bundle_on_node") or "",
        "kubernetes_version": str(host["kubeops_version"]),
        "kinds": ["tool"],
        "tools": list(nvidia.BINARIES),
    }


def cdi(host: Host) -> dict[str, Any] | None:
    """The units that generate the CDI specification at boot and after updates.

    A bundle has none, and neither have NVIDIA's packages before 1.18. Without a driver, the service would fail.
    """
    found = _facts(host)
    if not found:
        return None
    texts = {name: host.read(str(ROLES / "node_prep" / "files" / name)) for name in UNITS}
    files = [{"path": f"{nvidia.UNITS}/{name}", "content": f"# {MARKER}\n{text}"} for name, text in texts.items()]
    started = (nvidia.CDI_WATCH,) if nvidia.driver_problem(found) else (nvidia.CDI_SERVICE, nvidia.CDI_WATCH)
    return {"files": files, "services": [{"name": name, "enabled": True} for name in started]}


def _installed(host: Host) -> Sequence[str]:
    return host.live.get("nvidia_plugins") or ()


def device_plugin(host: Host) -> dict[str, Any] | None:
    """The DaemonSet. It gives way to another installation of the plugin, because both would use the same socket."""
    if host.get("ansible_check_mode") and new_nodes.cluster_is_new(host):
        return None  # there is no API server to compare it with
    nodes = unique(host.group("control_plane"), host.group("workers"))
    listed = any(gpu_nodes.has_nvidia(host.hostvars[name].get(NODE_RUNTIMES)) for name in nodes)
    wanted = listed and not set(_installed(host)) - {OURS}
    if not wanted and OURS not in _installed(host):
        return None
    image = bundle_files.image(host, "nvidia-device-plugin").image
    content = as_list([nvidia_plugin.daemon_set(handlers.NVIDIA, {handlers.label(handlers.NVIDIA): "true"}, image)])
    return {"content": content, "state": "present" if wanted else "absent"}


def _must_offer(host: Host, name: str) -> bool:
    """Preflight has warned of a node without a working driver. Another plugin may name its resources differently."""
    found = _facts(host, name)
    ready = found is not None and not nvidia.driver_problem(found)
    return ready and host["kubeops_cni"] != "none" and not set(_installed(host)) - {OURS}


def not_offered(host: Host) -> Iterator[str]:
    """The reason to check the node again, such as after a run in which the plugin did not start."""
    if _must_offer(host, host.name) and cluster.node_name(host) not in (host.live.get("nvidia_nodes") or ()):
        yield f"the node offers no {nvidia_plugin.RESOURCE}"


def offered(host: Host) -> dict[str, Any] | None:
    """The nodes of this run that must offer their GPUs."""
    nodes = node_names([name for name in cluster.in_run(host) if _must_offer(host, name)], host.hostvars)
    return {"nodes": nodes, "resources": [nvidia_plugin.RESOURCE], "timeout": PLUGIN_SECONDS} if nodes else None


def require_offered(_host: Host, found: Mapping[str, Any]) -> None:
    """Raise KubeopsError for nodes without allocatable GPUs."""
    if found["not_ready"]:
        pods = f"-n {nvidia_plugin.NAMESPACE} -l app.kubernetes.io/name={nvidia_plugin.NAME}"
        raise KubeopsError(
            f"some nodes offer no {nvidia_plugin.RESOURCE} after {PLUGIN_SECONDS} s",
            "; ".join(f"{name}: {reason}" for name, reason in found["not_ready"].items()),
            f"see why with kubectl describe pods {pods} and kubectl logs {pods}. Correct the cause, then run again",
        )


STEPS: Steps = {
    "nvidia_packages": RoleStep("node_prep", "packages", packages),
    "nvidia_bundle": RoleStep("node_prep", "bundle_install", bundle),
    "nvidia_cdi": RoleStep("node_prep", "managed_files", cdi),
    "nvidia_device_plugin": cluster_step("node_prep", "kube_apply", device_plugin),
    "nvidia_offered": cluster_step_on_demand("node_prep", "nodes_ready", offered, refuse=require_offered),
}
