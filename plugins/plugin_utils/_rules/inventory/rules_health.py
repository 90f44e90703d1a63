# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Settings that break a component's health probes, so that the kubelet keeps restarting it (pure).

The probes are in cmd/kubeadm/app/phases/controlplane/manifests.go of Kubernetes. They send no credentials, and nor do
load balancers.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any, Callable

from ....module_utils._core.finding import ERROR, Finding, shown
from ..._inventory.model import Inventory, Surroundings

API_SERVER = "kubeops_api_server_extra_args"
CONTROLLER_MANAGER = "kubeops_controller_manager_extra_args"
SCHEDULER = "kubeops_scheduler_extra_args"
KUBELET = "kubeops_kubelet_config"
PROBED = ("/healthz", "/livez", "/readyz")


def _words(value: Any) -> list[str]:
    """The values of a flag that is comma-separated or repeated."""
    parts = value if isinstance(value, (list, tuple)) else [value]
    return [word.strip() for part in parts for word in str(part).split(",") if word.strip()]


def _is_off(value: Any) -> bool:
    return str(value).strip().lower() in ("false", "f", "0")


def _authorizes_no_node(value: Any) -> bool:
    modes = _words(value)
    return "AlwaysAllow" not in modes and not {"Node", "RBAC"} <= set(modes)


def _hides_health(value: Any) -> bool:
    allowed = _words(value)
    return "/*" not in allowed and not all(path in allowed for path in PROBED)


# Variable, setting, whether a value is harmful, the consequence, the fix.
_RULES: tuple[tuple[str, str, Callable[[Any], bool], str, str], ...] = (
    (API_SERVER, "anonymous-auth", _is_off, "the kubelet's probes get 401, so it keeps restarting the API server",
     "remove it; to restrict anonymous access, set authentication-config to a file that allows it for "
     "/livez, /readyz, /healthz and /api/v1/namespaces/kube-public/configmaps/cluster-info only"),
    (API_SERVER, "authorization-mode", _authorizes_no_node, "requests of kubelets and controllers are denied",
     "write Node,RBAC, and append any other modes"),
    *((variable, "authorization-always-allow-paths", _hides_health, "the kubelet's probes get 403, so it keeps "
       "restarting the component", f"add {','.join(PROBED)}") for variable in (CONTROLLER_MANAGER, SCHEDULER)),
    *((variable, "secure-port", _is_off, "the kubelet's probes fail, so it keeps restarting the component",
       "remove it") for variable in (CONTROLLER_MANAGER, SCHEDULER)),
    (KUBELET, "healthzPort", _is_off, "kubeadm times out waiting for a healthy kubelet", "remove it"),
)  # fmt: skip


def unhealthy_settings(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """Settings that would take down the control plane, node by node."""
    for variable, name, harms, harm, fix in _RULES:
        given = inventory.value(variable)
        if isinstance(given, Mapping) and given.get(name) is not None and harms(given[name]):
            value = f"{name}: {shown(given[name])}"
            yield Finding("variables.health", ERROR, f"with this setting {harm}", fix, variable=variable, value=value)


RULES = (unhealthy_settings,)
