# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight rules for nodes with the runtime nvidia (pure)."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING, Any

from ....module_utils._core.finding import ERROR, WARNING, Finding
from ....module_utils._host import nvidia
from ..._inventory import gpu_nodes
from ..._inventory.schema import NODE_RUNTIMES
from .model import Observed, Thresholds

if TYPE_CHECKING:
    from ....module_utils._core.node_model import NodeFacts, Nvidia

GUIDE = "https://docs.nvidia.com/datacenter/tesla/driver-installation-guide/"
CUDA = "https://developer.download.nvidia.com/compute/cuda/repos"
# By the ID in os-release.
COMMANDS = {
    "ubuntu": "run: apt-get install ubuntu-drivers-common && ubuntu-drivers install",
    "debian": "enable the apt components contrib, non-free and non-free-firmware, and run: apt-get install "
    "linux-headers-$(dpkg --print-architecture) nvidia-driver nvidia-smi",
    "almalinux": "run: dnf install almalinux-release-nvidia-driver && dnf install nvidia-open-kmod nvidia-driver-cuda",
    "fedora": "enable RPM Fusion's nonfree repository, and run: dnf install akmod-nvidia xorg-x11-drv-nvidia-cuda",
    "amzn": "run: dnf install nvidia-release && dnf install nvidia-open",
}
ENTERPRISE_LINUX = ("rhel", "rocky", "centos")
# They take effect through the container runtime's configuration.
RUNTIME_SETTINGS = (
    "kubeops_registry_mirrors",
    "kubeops_registry_auth",
    "kubeops_http_proxy",
    "kubeops_https_proxy",
    "container_runtime_config_overrides",
)


def _listed(observed: Observed, host: str) -> bool:
    return gpu_nodes.has_nvidia(observed.inventory.value(NODE_RUNTIMES, host))


def _nodes(observed: Observed) -> Iterator[tuple[str, NodeFacts, Nvidia]]:
    for host, facts in observed.nodes():
        if _listed(observed, host) and (found := facts.get("nvidia")):
            yield host, facts, found


def installation(system: Mapping[str, Any], arch: str) -> str:
    """How to install the driver on this distribution."""
    name, major = system.get("id", ""), str(system.get("version_id") or "").partition(".")[0]
    if name not in ENTERPRISE_LINUX:
        return COMMANDS.get(name, f"install the driver as {GUIDE} describes")
    repository = f"{CUDA}/rhel{major}/{'sbsa' if arch == 'arm64' else 'x86_64'}/cuda-rhel{major}.repo"
    install = "dnf module install nvidia-driver:open-dkms" if major == "9" else "dnf install nvidia-open"
    headers = "dnf install kernel-devel-matched"
    return f"enable EPEL, and run: dnf config-manager --add-repo {repository} && {headers} && {install}"


def _fix(facts: NodeFacts, found: Nvidia) -> str:
    install = f"{installation(facts.get('os') or {}, str(facts.get('arch')))} . Then reboot the node"
    if not found["library"] or not found["smi"]:
        return install
    if not found["module"]:
        return f"run: modprobe nvidia . If the kernel lacks the module, {install}"
    if found["module"] != found["library"]:
        return "drain and reboot the node"
    return f"see why with: journalctl -k --grep NVRM . If the node has no GPU, remove nvidia from its {NODE_RUNTIMES}"


def driver(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """A node that has lost its driver later must not block changes to the rest of the cluster."""
    for host, facts in observed.nodes():
        if _listed(observed, host) and not facts.get("nvidia"):
            problem = f"the NVIDIA driver could not be checked: {(facts.get('notes') or {}).get('nvidia')}"
            yield Finding("node.nvidia_driver", ERROR, problem, "correct this error on the node", hosts=(host,))
    for host, facts, found in _nodes(observed):
        if not found["operator"] and (problem := nvidia.driver_problem(found)):
            level = WARNING if found["configured"] else ERROR
            yield Finding("node.nvidia_driver", level, problem, _fix(facts, found), hosts=(host,))


def operator(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """The Operator's files remain after it is uninstalled."""
    for host, _facts, found in _nodes(observed):
        if found["operator"]:
            yield Finding(
                "node.gpu_operator",
                WARNING,
                "NVIDIA's GPU Operator manages this node, so the container toolkit is not installed or configured",
                f"remove nvidia from {NODE_RUNTIMES}. If you have uninstalled the Operator, delete {nvidia.OPERATOR}",
                hosts=(host,),
            )


def operator_settings(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """A refusal, as for other unmanaged configurations, would stop every run once the Operator is installed."""
    for host, facts in observed.nodes():
        if not (facts.get("nvidia") or {}).get("operator") or (facts.get("runtime") or {}).get("managed") is not False:
            continue
        if names := [name for name in RUNTIME_SETTINGS if observed.inventory.variables.get(host, {}).get(name)]:
            yield Finding(
                "node.gpu_operator",
                WARNING,
                "NVIDIA's GPU Operator has edited the container runtime's configuration, so changes of "
                f"{', '.join(names)} are not applied to it",
                "make such changes on the node by hand",
                hosts=(host,),
            )


def bundle(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """Bundles have the toolkit only on request. Preflight has not read the bundle of a host that names its own."""
    manifest, inventory = observed.around.bundle, observed.inventory
    if not isinstance(manifest, Mapping):
        return
    listed = {(file.get("name"), file.get("arch")) for file in manifest.get("files", ())}
    for host, facts, found in _nodes(observed):
        if inventory.value("kubeops_bundle", host) != inventory.value("kubeops_bundle"):
            continue
        source = gpu_nodes.toolkit_source(found, inventory.value("kubeops_package_source", host))
        if source == nvidia.FROM_BUNDLE and not {(name, facts.get("arch")) for name in nvidia.BINARIES} <= listed:
            yield Finding(
                "node.nvidia_bundle",
                ERROR,
                f"the bundle has no NVIDIA container toolkit for {facts.get('arch')}",
                "run build_bundle again with -e bundle_nvidia_version=v1.20.0",
                hosts=(host,),
            )


RULES = (driver, operator, operator_settings, bundle)
