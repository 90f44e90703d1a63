# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Installs kubeadm, kubelet, kubectl and their dependencies on a node."""

from __future__ import annotations

from typing import Any

from ....module_utils._host.hardening.profiles import NONE
from ....module_utils._host.packages.model import HELD
from ....module_utils._host.packages.repositories import KUBERNETES
from ....module_utils._host.runtime.model import RUNTIMES, Settings
from ....module_utils._host.systemd.hold import DOWN
from ....module_utils._kubeadm.state import COMPLETE
from ....module_utils._version.version import minor_of
from ..._rules.installation import PACKAGES_BIN_DIR
from ..._run.host import Host
from ..._run.step import RoleStep, Steps
from . import hardening
from . import kubelet_unit as unit
from .repositories import access, keyring

ADVICE = (
    "set kubeops_version to the installed version, or run upgrade_cluster. If the node has not joined a cluster, "
    "remove these packages or set kubernetes_packages_allow_version_change=true"
)
OLDER = "set kubeops_version to the installed version or a newer one: Kubernetes does not support downgrades"
WITH_KUBELET = ("cri-tools", "kubernetes-cni")
PODMAN_NETWORK = "/etc/cni/net.d/87-podman-bridge.conflist"
# kubeadm starts it after it has written its configuration.
KUBELET_SERVICE = {"name": "kubelet", "state": "reported", "enabled": True, "start": False}


def version(host: Host) -> str:
    """Without a leading v."""
    return str(host["kubernetes_packages_version"]).removeprefix("v")


def packages(host: Host) -> dict[str, Any] | None:
    """Packages from a repository; None if they come from elsewhere.

    cri-tools is named because kubeadm 1.36.2 and newer no longer depend on it. kubernetes-cni is a dependency of the
    kubelet. Both have their own version numbers, and are upgraded along with the kubelet, while the node is drained.
    cri-tools already comes with kubeadm: that of 1.30 requires cri-tools 1.30, and apt upgrades no held dependency
    (https://github.com/kubernetes/release/issues/3574).
    """
    if host["kubeops_package_source"] != "repository":
        return None
    step, change = host["kubernetes_packages_step"], host.yes("kubernetes_packages_allow_version_change")
    names, state = host["kubernetes_packages_names"], "downloaded" if step == "download" else "present"
    exact = [{"name": name, "version": version(host), "state": state} for name in names]
    tools = WITH_KUBELET if "kubelet" in names else ("cri-tools",)
    upgraded = [{"name": name, "newest": True, "state": state} for name in tools]
    return {
        "packages": [*exact, *(upgraded if change else [{"name": "cri-tools"}])],
        "hold": list(HELD),
        "replace": "older" if change else "any" if _only_kubeadm_differs(host) else "nothing",
        "advice": OLDER if change else ADVICE,
        "repository": repository(host),
        "read_lists": step != "install",
        **access(host),
    }


def _only_kubeadm_differs(host: Host) -> bool:
    """A failed upgrade leaves a newer kubeadm, which may return to the version of the other binaries."""
    binaries = host.node.get("binaries") or {}
    installed = {name: str((binaries.get(name) or {}).get("version")) for name in ("kubeadm", "kubelet", "kubectl")}
    return [name for name, found in installed.items() if found.removeprefix("v") != version(host)] == ["kubeadm"]


def repository(host: Host) -> dict[str, str]:
    """The repository of this minor version."""
    minor = f"v{minor_of(version(host))}"
    base = host["kubeops_repository_url"]
    return {
        "name": KUBERNETES,
        "title": f"Kubernetes {minor}",
        "url": f"{base}/{minor}/{{format}}/",
        "signed_by": keyring(KUBERNETES, host["kubeops_repository_key"]),
        "gpgkey": f"file:///etc/pki/rpm-gpg/{KUBERNETES}.key",
    }


def bundle(host: Host) -> dict[str, Any] | None:
    """Binaries, CNI plugins and images from a bundle; None where packages come from a repository."""
    if host["kubeops_package_source"] != "bundle":
        return None
    runtime = host["kubeops_container_runtime"]
    return {
        "bundle": host["kubeops_bundle"],
        "bundle_on_node": host["kubeops_bundle_on_node"],
        "kubernetes_version": version(host),
        "control_plane": host.name in host.group("control_plane"),
        "test_images": host["kubernetes_packages_test_images"],
        "tools": host["kubernetes_packages_tools"],
        "runtime": runtime,
        "socket": RUNTIMES[runtime].socket,
        "bin_dir": host["kubernetes_packages_bin_dir"] or PACKAGES_BIN_DIR,
        "cni_bin_dir": host["kubernetes_packages_cni_bin_dir"] or Settings.cni_bin_dir,
        "allow_version_change": host["kubernetes_packages_allow_version_change"],
    }


def image_importer_network(host: Host) -> dict[str, Any] | None:
    """Debian's podman package has a CNI configuration, which CRI-O would use for pods until the pod network starts.

    None on a joined node, whose pod network takes precedence.
    """
    return None if host.member else {"files": [{"path": PODMAN_NETWORK, "state": "absent"}]}


def kubelet_unit(host: Host) -> dict[str, Any] | None:
    """The kubelet's unit: written for a bundle, and only enabled for a package, which provides its own.

    None if the binaries are preinstalled.
    """
    if host["kubeops_package_source"] == "preinstalled":
        return None
    own = host["kubeops_package_source"] == "bundle"
    texts = unit.files(host["kubernetes_packages_bin_dir"] or PACKAGES_BIN_DIR) if own else {}
    mode = "0644" if hardening.name(host) == NONE else "0600"
    return {
        "files": [{"path": path, "content": text, "mode": mode} for path, text in texts.items()],
        "services": [KUBELET_SERVICE],
    }


def stopped_kubelet(host: Host) -> dict[str, Any] | None:
    """Start the kubelet of a complete node; None if it runs, if stop_cluster has stopped it, or in an upgrade.

    A crash looping kubelet is left to the later steps, which may correct its settings.
    """
    kubelet = (host.node.get("services") or {}).get("kubelet") or {}
    complete = (host.node.get("kubernetes") or {}).get("state") == COMPLETE
    if not complete or kubelet.get("state") != DOWN or host["kubernetes_packages_step"] != "all":
        return None
    return {"files": [], "services": [{"name": "kubelet", "start": True}]}


STEPS: Steps = {
    "bundle": RoleStep("kubernetes_packages", "bundle_install", bundle),
    "kubernetes_packages": RoleStep("kubernetes_packages", "packages", packages),
    "kubelet_unit": RoleStep("kubernetes_packages", "managed_files", kubelet_unit),
    "stopped_kubelet": RoleStep("kubernetes_packages", "managed_files", stopped_kubelet),
}
