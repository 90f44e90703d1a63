# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Chooses a cluster's hardening profile, and merges it with the inventory's settings."""

from __future__ import annotations

import re
from typing import Any

from ....module_utils._core import paths
from ....module_utils._core.errors import KubeopsError
from ....module_utils._host.hardening import profiles
from ....module_utils._kubeadm.state import ABSENT, COMPLETE
from ....module_utils._network.cni import bridge
from ..._inventory.live_settings import FLAG_OWNERS, arguments
from ..._run import observed
from ..._run.host import WINDOWS, Host, unique
from ..._run.step import RoleStep, Steps
from . import protection

SERVING = "kubeops_kubelet_serving_certificates"
# Passed by verify_kubelets.yml, when every kubelet serves a certificate of the cluster CA.
ALL_SIGNED = "__control_plane_kubelets_signed"
NODE_SETTINGS = (
    "kubeops_node_kubelet_config",
    *(f"{prefix}_kubelet_extra_args" for prefix in ("kubeops", "control_plane", "worker")),
)
OWN_SERVING = re.compile(
    r"tlsCertFile|tls-cert-file|cloud-provider|node-ip|hostname-override"
    r"|(serverTLSBootstrap|rotate-server-certificates|RotateKubeletServerCertificate)\W+[Ff]alse"
)
# Names of the pod networks that use the host-local IPAM plugin, by kubeops_cni.
HOST_LOCAL = {"flannel": "cbr0", "bridge": bridge.NETWORK}


def name(host: Host) -> str:
    """The profile of the inventory, else that of the running cluster, else the default for new clusters."""
    given = str(host.get(profiles.VARIABLE) or "")
    if given and given not in profiles.PROFILES:
        raise KubeopsError(
            f"{profiles.VARIABLE} is not a known hardening profile", given, f"use one of {', '.join(profiles.PROFILES)}"
        )
    # Joining nodes get the flags of the running cluster.
    return given if given and host.joining is None else _kept(host)


def _kept(host: Host) -> str:
    live_profile, control_planes = host.live.get("hardening"), host.group("control_plane")
    # Reading other hosts' variables is slow, and there may be a thousand workers.
    asked = control_planes if not live_profile or host.name in control_planes else []
    seen = [host.node_of(other).get("kubernetes") or {} for other in asked]
    if not live_profile and seen and all(node.get("state") == ABSENT for node in seen):
        return profiles.BASELINE
    members = [node for node in (*seen, host.node.get("kubernetes") or {}) if node.get("state") != ABSENT]
    return profiles.strongest([live_profile, *(node.get("hardening") for node in members)])


def profile(host: Host) -> profiles.Profile:
    """The settings of the host's profile."""
    return profiles.PROFILES[name(host)]


def implied(host: Host, variable: str) -> Any:
    """The value that the inventory's profile implies for a variable; None if the user set it or supplies the file."""
    value = profiles.named(host.get(profiles.VARIABLE)).variables.get(variable)
    if value is None or variable in host.variables:
        return None
    files = [
        str(path)
        for flag, path in _own_flags(host).items()
        if FLAG_OWNERS.get(flag) == variable and flag.endswith(("-file", "-config"))
    ]
    return value if all(path.startswith(paths.API_SERVER_FILES) for path in files) else None


def serving_certificates(host: Host) -> bool:
    """Whether the cluster CA signs kubelet serving certificates."""
    if implied(host, SERVING):
        return True
    if host.get(SERVING) is not None:
        return host.yes(SERVING)
    return protection.signs_kubelets(host) and not (protection.is_new_cluster(host) and _has_own_serving(host))


def _has_own_serving(host: Host) -> bool:
    """Whether a kubelet would send no CSR, or one with names that the inventory lacks, such as a cloud's."""
    if host.get("kubeops_cloud_provider") == "external":
        return True
    nodes = unique(host.group("control_plane"), host.group("workers"), host.group(WINDOWS))
    variables = (observed.raw(host.hostvars, node) for node in nodes)
    settings: list[Any] = [
        host.setting(f"kubeops_{name}") for name in ("kubelet_config", "kubeadm_extra", "feature_gates")
    ]
    settings += [of_node.get(name) for of_node in variables for name in NODE_SETTINGS]
    return bool(OWN_SERVING.search(str(settings)))


def verifies_kubelets(host: Host) -> bool:
    """Whether the API servers verify kubelets. An existing cluster begins to once all of them have certificates."""
    if host.get(ALL_SIGNED) or protection.is_new_cluster(host):
        return True
    nodes = (host.node_of(name).get("kubernetes") or {} for name in host.group("control_plane"))
    manifests = [node.get("made_with") or {} for node in nodes]
    authorities = [manifest.get("kubelet_ca") for manifest in manifests if manifest.get("service_subnet")]
    if "as_stored" in host.live:  # kubeadm-config may be damaged
        return bool(host.live["as_stored"].get("verifies_kubelets")) or {*authorities} == {paths.CA_CERT}
    # Without any API server's manifest, only the kubelets are left to tell.
    return any(authorities) if authorities else bool(protection.of_kubelets(host, "serving_certificates"))


def api_server_flags(host: Host) -> dict[str, Any]:
    """The inventory's API server flags, plus the profile's flags that do not conflict with them."""
    verified = serving_certificates(host) and verifies_kubelets(host)
    directory = _overlay(host).get("certificatesDir")
    chosen = profiles.beside(profile(host), _own_flags(host), verified=verified, certificates_dir=directory)
    return profiles.with_plugins({**chosen.api_server, **host["kubeops_api_server_extra_args"]}, chosen.plugins)


def _overlay(host: Host) -> dict[str, Any]:
    return (host.get("kubeops_kubeadm_extra") or {}).get("ClusterConfiguration") or {}


def _own_flags(host: Host) -> dict[str, Any]:
    return {**(host.get("kubeops_api_server_extra_args") or {}), **arguments(_overlay(host).get("apiServer"))}


def node(host: Host) -> dict[str, Any]:
    """Options of node_hardening."""
    plugin = host.setting("kubeops_cni")
    return {"profile": name(host), "network": HOST_LOCAL.get(plugin, "")}


def before_settings(host: Host) -> dict[str, Any] | None:
    """Options of node_hardening, unless the profile is lowered: a resumed run needs the record of the old flags."""
    return None if _weakens(host) else node(host)


def after_settings(host: Host) -> dict[str, Any] | None:
    """Options of node_hardening for a lowered profile, or for a node whose files kubeadm has just generated."""
    return node(host) if _weakens(host) or host.node.get("kubernetes", {}).get("state") != COMPLETE else None


def _weakens(host: Host) -> bool:
    wanted = name(host)
    return host.member and profiles.strongest([wanted, host.node["kubernetes"].get("hardening")]) != wanted


STEPS: Steps = {
    "control_plane_profile": RoleStep("control_plane", "node_hardening", before_settings),
    "control_plane_hardening": RoleStep("control_plane", "node_hardening", after_settings),
    "worker_hardening": RoleStep("worker", "node_hardening", node),
}
