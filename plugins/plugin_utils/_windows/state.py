# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The facts to gather from a Windows node, and the state of Kubernetes that they show (pure)."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from typing import TYPE_CHECKING, Any

from ...module_utils._host.bundle import windows_network as network
from ...module_utils._kubeadm import ca_hash
from . import containerd, kubelet, layout
from .model import RULES

if TYPE_CHECKING:
    from ...module_utils._core.node_model import Kubernetes

Facts = Mapping[str, Any]
ABSENT, PARTIAL, COMPLETE = "absent", "partial", "complete"
SERVICES = ("containerd", "kubelet")
# These start a kubelet as their child process: `rke2 agent service --add`, and pkg/install/service.go of k0s.
OTHER_AGENTS = ("rke2", "k0sworker")
TIME_SERVICE = "W32Time"
SSH_RULE = "OpenSSH-Server-In-TCP"
BINARIES = ("kubeadm", "kubectl", "kube-proxy", "kube-log-runner", "kubelet")
EXECUTABLES = (
    *(f"{layout.BIN_DIR}\\{name}.exe" for name in (*BINARIES, "crictl")),
    *(binary.path for binary in network.programs()),
    layout.CONTAINERD_BINARY,
    layout.CONTAINERD_SHIM,
)
FLANNELD = "flanneld"
# The process that needs each TCP port. flanneld exits if its health port is taken (mustRunHealthz in its main.go).
PORTS = {10250: "kubelet", 10268: FLANNELD}
# Only SYSTEM and administrators have access to these.
DIRECTORIES = tuple(
    dict.fromkeys(
        (
            *(layout.BIN_DIR, layout.PATCHES, layout.CONTAINERD, layout.CNI_BIN_DIR),
            *(layout.parent(layout.KUBELET_LOG), layout.parent(layout.CONTAINERD_LOG)),
            *layout.STATE_DIRECTORIES,
            *layout.KUBEADM_DIRECTORIES,
        )
    )
)
# kubeadm writes these before the kubelet has its client certificate, so an interrupted join leaves them behind.
LEFT_BEHIND = (layout.BOOTSTRAP_CONF, layout.CA_CERT, f"{layout.KUBELET}\\config.yaml")
# Every release writes these before the join. They outlast a reset, so they alone do not identify a managed node.
OWN_FILES = (layout.KUBELET_PATCH, layout.ROTATION, layout.SCHEDULED)


def facts_options(registries: Mapping[str, Any], upgrade_to: str = "") -> dict[str, Any]:
    """Options of windows_node_facts.

    registries: kubeops_registry_mirrors. upgrade_to: a version whose binaries may have been downloaded already.
    """
    mirrors = [containerd.registry_directory(name) for name in registries]
    staged = [layout.staged(name, upgrade_to) for name in BINARIES if upgrade_to]
    written = [layout.CONTAINERD_CONFIG, *OWN_FILES]
    with suppress(ValueError):  # preflight reports an invalid mirror, which must not prevent a removal
        written += containerd.mirror_files(registries)
    return {
        "files": [*DIRECTORIES, *mirrors, *EXECUTABLES, *staged, *written, layout.KUBELET_CONF, *LEFT_BEHIND],
        "services": [*SERVICES, *OTHER_AGENTS, TIME_SERVICE],
        "certificates": [layout.CA_CERT, layout.KUBELET_CLIENT, layout.KUBELET_SERVER],
        "ports": list(PORTS),
        "firewall": [*(rule.name for rule in RULES), SSH_RULE],
    }


def kubernetes(facts: Facts) -> Kubernetes:
    """The state of Kubernetes on the node, with the same keys as in the facts of a Linux node."""
    node = str((facts.get("kubelet") or {}).get("node") or "")
    left = [path for path in LEFT_BEHIND if facts["files"].get(path)] or ([layout.KUBELET_CLIENT] if node else [])
    state = COMPLETE if node and facts["files"].get(layout.KUBELET_CONF) else PARTIAL if left else ABSENT
    missing = layout.KUBELET_CONF if node else "the kubelet's client certificate"
    authority = (facts.get("certificates") or {}).get(layout.CA_CERT) or {}
    return {
        "state": state,
        "role": "" if state == ABSENT else "worker",
        "node_name": node,
        "server": str((facts.get("kubelet") or {}).get("server") or ""),
        "cluster_ca": ca_hash.cluster_ca(authority.get("pem", "")),
        "evidence": [f"{path} exists, but {missing} is missing" for path in left] if state == PARTIAL else [],
        "kubelet_healthy": running(facts, "kubelet"),
        # A worker has no etcd, and only the API server knows whether its Node is registered.
        "markers": {"node_registered": False, "etcd_member": False, "etcd_data": False},
    }


def running(facts: Facts, service: str) -> bool:
    """Whether the service is running."""
    return bool((facts["services"].get(service) or {}).get("state") == "running")


def unmanaged(facts: Facts) -> bool:
    """Whether another tool installed this node. Its services have other command lines, which are never replaced."""
    return kubernetes(facts)["state"] == COMPLETE and not has_own_kubelet(facts)


def has_own_kubelet(facts: Facts) -> bool:
    """Whether this collection set up the kubelet service."""
    command = str((facts["services"].get("kubelet") or {}).get("path") or "")
    return kubelet.is_own_command(command) and any(map(facts["files"].get, OWN_FILES))


def other_kubelet(facts: Facts) -> str:
    """Evidence of a node whose tool does not use kubeadm's paths; empty without any."""
    if kubernetes(facts)["state"] == COMPLETE or has_own_kubelet(facts):
        return ""
    if "kubelet" in map(str.lower, facts["ports"].values()) or running(facts, "kubelet"):
        return "another tool's kubelet is running"
    for name in OTHER_AGENTS:
        if running(facts, name) or (facts["services"].get(name) or {}).get("start_mode") in ("auto", "delayed"):
            return f"the service {name} starts another tool's kubelet"
    return ""


def denied_to_system(facts: Facts) -> list[str]:
    """Installed binaries that SYSTEM, the account of the services and of HostProcess pods, may not run."""
    return [path for path in EXECUTABLES if path in facts["access"] and not facts["access"][path]["system"]]


def on_all_networks(rule: Mapping[str, Any]) -> bool:
    """Whether a firewall rule applies to public networks, too. Windows treats any unknown network as public."""
    return "Any" in rule["profiles"] or "Public" in rule["profiles"]
