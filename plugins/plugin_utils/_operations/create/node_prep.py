# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Kernel settings, NetworkManager, time service and distribution packages of a node."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ....module_utils._core import paths
from ....module_utils._network.cni import bridge
from ....module_utils._version import kubeadm
from ..._rules.preflight.rules_kernel import modules_package, pod_network_modules
from ..._run.host import Host, unique
from ..._run.step import RoleStep, Steps
from .repositories import access

TIME_SERVICES = ("chrony", "chronyd", "systemd-timesyncd")
# The bridge plugin, flannel, Calico, Cilium and kube-proxy. lxc* would also match the bridge of LXC.
POD_INTERFACES = (
    *(bridge.INTERFACE, "cni0", "flannel*"),
    *("cali*", "tunl0", "vxlan.calico", "vxlan-v6.calico", "wireguard.cali", "wg-v6.cali"),
    *("cilium_*", "lxc_health", "lxc????????????", "kube-ipvs0"),
)
# Each container's shim takes an inotify instance as root, and the kernel's default is 128 for each user.
MINIMUM_SYSCTLS = {"fs.inotify.max_user_instances": 8192, "fs.inotify.max_user_watches": 524288}


def kernel(host: Host) -> dict[str, Any]:
    """Swap, modules and sysctls."""
    ipv6 = {"net.ipv6.conf.all.forwarding": 1} if ":" in str(host["kubeops_pod_subnet"]) else {}
    return {
        "swap": host["kubeops_swap"],
        "modules": unique(host["node_prep_modules"], host["node_prep_modules_extra"]),
        # A container cannot load modules. Its host's kernel loads this one when the pod network needs it.
        "autoloaded_modules": [] if host.node.get("container") else pod_network_modules(host.setting("kubeops_cni")),
        "sysctls": {**host["node_prep_sysctls"], **ipv6, **host["node_prep_sysctls_extra"]},
        "minimum_sysctls": MINIMUM_SYSCTLS if host["node_prep_sysctls"] else {},
        "optional_sysctls": host["node_prep_sysctls_optional"],
    }


def kernel_package(host: Host) -> dict[str, Any] | None:
    """The package with the running kernel's missing modules; None if there is none to install."""
    wanted = kernel(host)
    needed = [*wanted["modules"], *wanted["autoloaded_modules"]]
    name = modules_package(host.node, needed, host.setting("kubeops_package_source"))
    return requested_packages(host, names=[name]) if name and not host.member else None


def network_manager(host: Host) -> dict[str, Any] | None:
    """Keep NetworkManager away from the pod network's interfaces; None if it is not in use.

    On a node that has joined, the file takes effect at the next boot, so that running pods are not disturbed.
    """
    service = (host.node.get("services") or {}).get("NetworkManager") or {}
    if not (service.get("active") or service.get("enabled")):
        return None
    devices = ";".join(f"interface-name:{name}" for name in POD_INTERFACES)
    # With +=, the lists in other files stay in effect: NetworkManager.conf(5).
    content = f"# Managed by kubeops.cluster\n[keyfile]\nunmanaged-devices+={devices}\n"
    reload = [] if host.member else [{"name": "NetworkManager", "state": "reloaded", "start": False}]
    return {"files": [{"path": paths.NETWORK_MANAGER, "content": content}], "services": reload}


def packages(host: Host) -> dict[str, Any] | None:
    """The time service and python3-cryptography, if they are requested and missing, and what Kubernetes needs."""
    time, python = host.node.get("time") or {}, host.node.get("python") or {}
    service = host["node_prep_time_sync_package"]
    missing = {
        service: host["node_prep_time_sync"] == "install" and time.get("service") not in (service, f"{service}d"),
        "python3-cryptography": host.yes("node_prep_python_cryptography") and not python.get("cryptography"),
        "iptables": _needs_iptables(host),
    }
    wanted = [{"name": name} for name, due in missing.items() if due]
    if _needs_conntrack(host):
        wanted.append({"name": "conntrack", "dnf_name": "conntrack-tools"})
    return {"packages": wanted, **access(host)} if wanted else None


def _needs_iptables(host: Host) -> bool:
    """The CNI plugins call it, but the kubelet's package only recommends it (kubernetes/release, kubelet.spec)."""
    joins = not host.member and host.setting("kubeops_package_source") == "repository"
    binaries = host.node.get("binaries")
    return joins and binaries is not None and "iptables" not in binaries


def _needs_conntrack(host: Host) -> bool:
    """Only to join, and only with a bundle: the kubelet packages of these versions depend on it."""
    joins_from_bundle = not host.member and host.setting("kubeops_package_source") == "bundle"
    return joins_from_bundle and kubeadm.of(str(host.get("kubeops_version") or "")).needs_conntrack


def requested_packages(host: Host, *, names: Sequence[str]) -> dict[str, Any]:
    """Distribution packages that another role needs."""
    return {"packages": [{"name": name} for name in names], **access(host)}


def hosts_entries(host: Host) -> dict[str, Any] | None:
    """The managed block in /etc/hosts, and in cloud-init's template for it; None if there are no entries."""
    lines = [f"{address} {names}" for address, names in host["node_prep_hosts_entries"].items()]
    places = filter(None, ("/etc/hosts", (host.node.get("automation") or {}).get("hosts_template")))
    block = {"content": "\n".join(lines), "block": True, "backup": False}
    return {"files": [{"path": path, **block} for path in places]} if lines else None


def time_service(host: Host) -> dict[str, Any] | None:
    """Enable whichever time service is installed; None if it is not managed, or there is nothing to enable."""
    units = [(host.node.get("services") or {}).get(name, {}) for name in TIME_SERVICES]
    due = any(unit.get("loaded", True) and not (unit.get("active") and unit.get("enabled")) for unit in units)
    if host["node_prep_time_sync"] == "ignore" or not (due or host["node_prep_time_sync"] == "install"):
        return None
    return {"files": [], "services": [{"name": name, "enabled": True, "optional": True} for name in TIME_SERVICES]}


STEPS: Steps = {
    "kernel_package": RoleStep("node_prep", "packages", kernel_package),
    "kernel": RoleStep("node_prep", "node_settings", kernel),
    "network_manager": RoleStep("node_prep", "managed_files", network_manager),
    "distribution_packages": RoleStep("node_prep", "packages", packages),
    "hosts_entries": RoleStep("node_prep", "managed_files", hosts_entries),
    "time_service": RoleStep("node_prep", "managed_files", time_service),
}
