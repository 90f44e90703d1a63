# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What each value of kubeops_hardening sets (pure). Numbers are rules of the CIS Kubernetes Benchmark 1.12."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from ..._core import paths

VARIABLE = "kubeops_hardening"
NONE, BASELINE, CIS = "none", "baseline", "cis"

ENABLED, DISABLED = "enable-admission-plugins", "disable-admission-plugins"
KUBELET_CA = "kubelet-certificate-authority"
EVENT_LIMIT = "EventRateLimit"
# The path prefix of admission configurations that include this limit.
LIMITED_ADMISSION = f"{paths.API_SERVER_FILES}/admission-events"
# Without a limit the API server does not start: plugin/pkg/admission/eventratelimit/apis/eventratelimit/validation.
EVENT_LIMIT_CONFIGURATION = {
    "apiVersion": "eventratelimit.admission.k8s.io/v1alpha1",
    "kind": "Configuration",
    "limits": [{"type": "Namespace", "qps": 50, "burst": 100}],
}
# For TLS 1.2; Go's TLS 1.3 suites are not configurable. HTTP/2 requires one of the first two (RFC 7540, 9.2.2).
CIPHERS = [
    f"TLS_ECDHE_{key}_WITH_AES_{aes}" for aes in ("128_GCM_SHA256", "256_GCM_SHA384") for key in ("ECDSA", "RSA")
]


@dataclass(frozen=True)
class Profile:
    """Defaults for settings that the inventory does not set.

    Attributes:
        api_server, controller_manager, scheduler: flags without dashes.
        plugins: admission plugins, beside those of the inventory.
        kubelet: fields of KubeletConfiguration.
        variables: other defaults for variables of the collection.
    """

    api_server: Mapping[str, str] = field(default_factory=dict)
    controller_manager: Mapping[str, str] = field(default_factory=dict)
    scheduler: Mapping[str, str] = field(default_factory=dict)
    plugins: tuple[str, ...] = ()
    kubelet: Mapping[str, Any] = field(default_factory=dict)
    variables: Mapping[str, Any] = field(default_factory=dict)


_SERVER = {"profiling": "false", "tls-cipher-suites": ",".join(CIPHERS)}  # 1.2.15, 1.2.29, 1.3.2, 1.4.1
_CONTROLLERS = {**_SERVER, "terminated-pod-gc-threshold": "1000"}  # 1.3.1
_KUBELET = {"tlsCipherSuites": CIPHERS}  # 4.2.12
# The weakest first. Clusters record only the profile's name, so changing a value here restarts their components.
PROFILES = {
    NONE: Profile(),
    BASELINE: Profile(_SERVER, _CONTROLLERS, _SERVER, kubelet=_KUBELET),
    CIS: Profile(
        {**_SERVER, "service-account-extend-token-expiration": "false"},  # 1.2.30
        _CONTROLLERS,
        _SERVER,
        plugins=("DenyServiceExternalIPs", EVENT_LIMIT),  # 1.2.3, 1.2.9
        kubelet={**_KUBELET, "podPidsLimit": 4096, "seccompDefault": True},  # 4.2.13, 4.2.14
        variables={
            "kubeops_audit_policy": "default",  # 1.2.16 to 1.2.19, 3.2.1
            "kubeops_encryption_at_rest": True,  # 1.2.27
            "kubeops_kubelet_serving_certificates": True,  # 1.2.5
        },
    ),
}


def named(name: Any) -> Profile:
    """The profile with this name, or an empty profile for any other value."""
    return PROFILES.get(str(name), PROFILES[NONE])


def strongest(names: Iterable[Any]) -> str:
    """The strongest of these profiles. Nodes differ during a profile change, or after a manual join."""
    return max((str(name) for name in names if name in PROFILES), key=list(PROFILES).index, default=NONE)


def beside(profile: Profile, flags: Mapping[str, Any], *, verified: bool, certificates_dir: str | None) -> Profile:
    """The part of a profile that is compatible with these API server flags.

    verified: whether the API server verifies kubelets with the cluster CA, which it can with any profile.
    certificates_dir: the cluster's certificatesDir, if set. kubeadm mounts it instead of the default directory.
    """
    kubelet_ca = {KUBELET_CA: f"{(certificates_dir or paths.PKI).rstrip('/')}/ca.crt"} if verified else {}
    limited = str(flags.get("admission-control-config-file", LIMITED_ADMISSION)).startswith(LIMITED_ADMISSION)
    off = [*_names(flags.get(DISABLED)), *([] if limited else [EVENT_LIMIT])]
    return replace(
        profile,
        api_server={**profile.api_server, **kubelet_ca},
        plugins=tuple(name for name in profile.plugins if name not in off),
    )


def with_plugins(flags: Mapping[str, Any], added: tuple[str, ...]) -> dict[str, Any]:
    """Flags of an API server with these admission plugins last."""
    others = [name for name in _names(flags.get(ENABLED)) if name not in added]
    return {**flags, ENABLED: ",".join([*others, *added])} if added else dict(flags)


def without_plugins(flags: Mapping[str, Any], plugins: tuple[str, ...]) -> dict[str, Any]:
    """The inverse of with_plugins. NodeRestriction alone needs no flag, because kubeadm enables it."""
    listed = _names(flags.get(ENABLED))
    left = [name for name in listed if name not in plugins]
    if left == listed:
        return dict(flags)
    others = {name: value for name, value in flags.items() if name != ENABLED}
    return others if set(left) <= {"NodeRestriction"} else {**others, ENABLED: ",".join(left)}


def without(live: Mapping[str, Any], own: Mapping[str, Any]) -> dict[str, Any]:
    """The settings of a running cluster that do not come from its profile."""
    return {name: value for name, value in live.items() if name not in own or own[name] != value}


def _names(value: Any) -> list[str]:
    parts = value if isinstance(value, (list, tuple)) else [value or ""]
    return [name.strip() for part in parts for name in str(part).split(",") if name.strip()]
