# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight rules about the kernel of each node: version, modules, cgroups and swap (pure)."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING

from ....module_utils._core.finding import ERROR, WARNING, Finding
from ....module_utils._kubeadm.state import COMPLETE
from ....module_utils._network.cni import calico
from ....module_utils._version.releases import CGROUP_V1_REFUSED_SINCE, floors
from ....module_utils._version.version import Minor, numbers
from ..._inventory.model import as_int
from ..._inventory.schema import CGROUP_VERSION
from ..inventory.rules_pools import patched
from ..inventory.rules_version import line
from .model import Observed, Thresholds

if TYPE_CHECKING:
    from ....module_utils._core.node_model import NodeFacts

# ID in os-release.
DNF_SYSTEMS = ("almalinux", "amzn", "centos", "fedora", "ol", "rhel", "rocky")
KERNEL_WARNING_SINCE = Minor(1, 34)
# NFTablesKubeProxyKernelVersion in pkg/util/kernel/constants.go
NFTABLES_KERNEL = (5, 13)
BOOT_WITH_V2 = "add systemd.unified_cgroup_hierarchy=1 to the kernel's command line and reboot"
MODULES = ("overlay", "br_netfilter")
# Of those that kubeadm requires (DefaultSysSpec in k8s.io/system-validators), the ones that both cgroup versions list.
CONTROLLERS = ("cpu", "cpuset", "memory", "pids")


def pod_network_modules(plugin: str) -> list[str]:
    """Kernel modules that a pod network needs with its default settings."""
    return ["vxlan"] if plugin in ("flannel", "cilium") else []


def kernel(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """kubeadm's SystemVerification; since 1.34 it only warns (kernel_validator.go of k8s.io/system-validators)."""
    minor = line(observed.inventory)
    least = floors(minor).kernel
    for host, facts in observed.nodes():
        has = numbers(str(facts.get("kernel") or ""))
        if has and has[:2] < least:
            yield Finding(
                "node.kernel",
                ERROR if minor < KERNEL_WARNING_SINCE else WARNING,
                f"the kernel is {facts['kernel']}, but Kubernetes {minor} needs {least[0]}.{least[1]} or newer",
                "install a newer kernel and reboot",
                hosts=(host,),
            )


def nftables(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """In that mode kube-proxy exits at once on an older kernel (pkg/proxy/nftables/supported.go)."""
    for host, facts in observed.nodes():
        mode = (observed.inventory.value("kubeops_kube_proxy_config") or {}).get("mode")
        has = numbers(str(facts.get("kernel") or ""))
        if mode == "nftables" and has and has[:2] < NFTABLES_KERNEL:
            yield Finding(
                "node.nftables",
                ERROR,
                f"the kernel is {facts['kernel']}, and kube-proxy's nftables mode needs 5.13 or newer",
                "install a newer kernel and reboot, or remove `mode: nftables` from kubeops_kube_proxy_config",
                hosts=(host,),
                variable="kubeops_kube_proxy_config",
                value="mode: nftables",
            )


def cgroup(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """KEP-5573: from 1.35 the kubelet does not start on cgroup v1 unless failCgroupV1 is false."""
    minor = line(observed.inventory)
    for host, facts in observed.nodes():
        if (facts.get("cgroup") or {}).get("version") != 1 or _wanted_cgroup(observed, host) == 2:
            continue
        overlay = patched(*(observed.inventory.value(f"kubeops_{kind}kubelet_config", host) for kind in ("", "node_")))
        allowed = isinstance(overlay, Mapping) and overlay.get("failCgroupV1") is False
        refused = minor >= CGROUP_V1_REFUSED_SINCE and not allowed
        fix = f"set {CGROUP_VERSION} to 2 and run migrate_cluster" if _migrates(observed, host) else BOOT_WITH_V2
        if refused:
            message = f"the node uses cgroup v1, and the kubelet of Kubernetes {minor} does not start on it"
            fix += ", or set failCgroupV1: false in kubeops_kubelet_config"
        elif minor >= CGROUP_V1_REFUSED_SINCE:
            # "will be removed in a future release": CgroupV1DeprecatedWarning in pkg/kubelet/cm/container_manager.go
            message = "the node uses cgroup v1; this works (failCgroupV1: false), but a later Kubernetes will drop it"
            fix = f"nothing has to be done now; before a later upgrade, {fix}"
        else:
            message = (
                f"the node uses cgroup v1; this works with Kubernetes {minor}, but not with {CGROUP_V1_REFUSED_SINCE}"
            )
            fix = f"nothing has to be done now; before you upgrade to {CGROUP_V1_REFUSED_SINCE}, {fix}"
        yield Finding(
            "node.cgroup",
            ERROR if refused else WARNING,
            message,
            fix,
            hosts=(host,),
            variable="kubeops_kubelet_config" if refused else "",
            value="failCgroupV1: true (the default)" if refused else "",
        )


def cgroup_version(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """Only a migration reboots a node for it."""
    for host, facts in () if observed.migrating else observed.nodes():
        has, wanted = (facts.get("cgroup") or {}).get("version"), _wanted_cgroup(observed, host)
        if has and wanted in (1, 2) and has != wanted:
            keep = f"set {CGROUP_VERSION} to {has} for this host"
            fix = "run migrate_cluster, which drains and reboots it" if _migrates(observed, host) else BOOT_WITH_V2
            fix = f"{fix}; or {keep}" if wanted == 2 else keep
            message = f"the node uses cgroup v{has}"
            yield Finding("node.cgroup_version", ERROR, message, fix, (host,), CGROUP_VERSION, str(wanted))


def _wanted_cgroup(observed: Observed, host: str) -> int:
    return as_int(observed.inventory.value(CGROUP_VERSION, host), 0)


def _migrates(observed: Observed, host: str) -> bool:
    """migrate_cluster changes only nodes that have joined."""
    return observed.state(host) == COMPLETE


def swap(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """Announces that node_prep will turn swap off."""
    if observed.inventory.value("kubeops_swap") == "tolerate":
        return
    for host, facts in observed.nodes():
        found = facts.get("swap") or {}
        listed = sorted({*found.get("active", ()), *found.get("fstab", ()), *found.get("units", ())})
        if listed:
            yield Finding(
                "node.swap",
                WARNING,
                f"swap ({', '.join(listed)}) will be turned off, now and at boot",
                "set kubeops_swap to tolerate to keep it",
                hosts=(host,),
                variable="kubeops_swap",
                value="off",
            )


def modules(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """Cloud images leave modules out. RHEL 10 has br_netfilter in kernel-modules-extra."""
    for host, facts in observed.nodes():
        given = observed.inventory.variables.get(host, {}).get("node_prep_modules", MODULES)
        tunnels = [] if facts.get("container") else _tunnel_modules(observed)
        missing = [name for name in facts.get("missing_kernel_modules") or () if name in given or name in tunnels]
        loaded = [*given, *pod_network_modules(observed.inventory.value("kubeops_cni"))]
        package = modules_package(facts, loaded, observed.inventory.value("kubeops_package_source"))
        if missing and (observed.works(host) or not package):
            yield Finding(
                "node.kernel_modules",
                WARNING if observed.works(host) else ERROR,
                f"the running kernel {facts.get('kernel')} lacks modules that the node needs: {', '.join(missing)}",
                _install_modules(facts),
                hosts=(host,),
            )


def modules_package(facts: NodeFacts, needed: Iterable[str], package_source: object) -> str:
    """The package that node_prep installs on a new node for missing modules; empty if it installs none.

    Nodes that install from a bundle may have no repository.
    """
    missing = set(needed) & set(facts.get("missing_kernel_modules") or ())
    can_install = (facts.get("os") or {}).get("id") in DNF_SYSTEMS and package_source != "bundle"
    can_install &= facts.get("kernel_modules_offered") is not False and not facts.get("container")
    return f"kernel-modules-extra-{facts['kernel']}" if missing and can_install else ""


def _tunnel_modules(observed: Observed) -> list[str]:
    plugin = observed.inventory.value("kubeops_cni")
    if plugin == "calico":
        return [calico.tunnel(str(observed.inventory.value("kubeops_calico_encapsulation")))]
    return pod_network_modules(plugin)


def _install_modules(facts: NodeFacts) -> str:
    system, release = (facts.get("os") or {}).get("id"), facts.get("kernel")
    if facts.get("container"):
        return "load them with modprobe on the host that runs this container"
    if facts.get("kernel_modules_offered") is False:
        return "no repository has them for this kernel: run `dnf install --best kernel kernel-modules-extra` and reboot"
    if system in DNF_SYSTEMS:
        command = f"dnf install kernel-modules-extra-{release}"
    elif system == "ubuntu":
        command = f"apt-get install linux-modules-extra-{release}"
    else:
        command = f"apt-get install --reinstall linux-image-{release}"
    return f"run `{command}` on the node; if that version is no longer available, upgrade the kernel and reboot first"


def cgroup_controllers(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """Raspberry Pi OS boots with cgroup_disable=memory."""
    for host, facts in observed.nodes():
        enabled = (facts.get("cgroup") or {}).get("controllers")
        missing = [name for name in CONTROLLERS if enabled and name not in enabled]
        if not missing:
            continue
        options = " ".join(f"cgroup_enable={name}" for name in missing)
        fix = (
            f"on Raspberry Pi OS, append `{options}` to the line in /boot/firmware/cmdline.txt; on other systems, "
            "remove cgroup_disable from the kernel command line. Then reboot"
        )
        yield Finding(
            "node.cgroup_controllers",
            WARNING if observed.works(host) else ERROR,
            f"the kubelet needs cgroup controllers that are disabled on the node: {', '.join(missing)}",
            "delegate these controllers to the container" if facts.get("container") else fix,
            hosts=(host,),
        )


RULES = (kernel, nftables, cgroup, cgroup_version, cgroup_controllers, modules, swap)
