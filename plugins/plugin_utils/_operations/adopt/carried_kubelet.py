# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variables for Kubespray's kubelet settings (pure)."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from typing import Any

import yaml

from ....module_utils._core import paths
from ....module_utils._core.errors import Refusal
from ....module_utils._core.finding import some
from ....module_utils._core.mappings import Leaves, leaves, merge, nested, without
from ....module_utils._operations.take_over.kubelet import filters_addresses
from ..._inventory.live_settings import FEATURE_GATES, KUBELET
from .carried_model import DRIVER, SYSCTLS, Seen, Values, agreed

SERVING = "kubeops_kubelet_serving_certificates"

# pkg/kubelet/apis/config/v1beta1/defaults.go and cmd/kubeadm/app/componentconfigs/kubelet.go. Leaving these out lets a
# hardening profile change them.
KUBELET_DEFAULTS: Values = {
    "authentication": {"anonymous": {"enabled": False}, "webhook": {"enabled": True}},
    "authorization": {"mode": "Webhook"}, "containerLogMaxFiles": 5, "containerLogMaxSize": "10Mi",
    "eventRecordQPS": 50, "healthzBindAddress": "127.0.0.1", "healthzPort": 10248, "maxPods": 110,
    "nodeStatusUpdateFrequency": "10s", "podPidsLimit": -1, "readOnlyPort": 0, "rotateCertificates": True,
    "staticPodPath": paths.MANIFESTS,
}  # fmt: skip
# These often depend on a node's size or role.
RESERVATIONS = ("kubeReserved", "systemReserved")
# kubeadm chooses between them on each node.
RESOLVERS = ("/etc/resolv.conf", "/run/systemd/resolve/resolv.conf")
# With protectKernelDefaults, a kubelet does not start without these (setupKernelTunables in pkg/kubelet/cm).
KERNEL_DEFAULTS = {
    "kernel.keys.root_maxbytes": 25000000, "kernel.keys.root_maxkeys": 1000000, "kernel.panic": 10,
    "kernel.panic_on_oops": 1, "vm.overcommit_memory": 1, "vm.panic_on_oom": 0,
}  # fmt: skip


def _filtering(seen: Seen) -> list[str]:
    return [host for host, found in seen.found.items() if filters_addresses(found.get("kept_unit", ""))]


def unit_notes(seen: Seen) -> Iterator[str]:
    """What stays in a drop-in."""
    if _filtering(seen):
        yield (
            f"The kubelets keep their IP address filter in {paths.KUBELET_KEPT}. From now on, it also admits the "
            "inventory's hosts, the API's endpoint and the pod subnet."
        )
    if len({found.get("kept_unit", "") for found in seen.found.values()}) > 1:
        yield f"{paths.KUBELET_KEPT} differs between the nodes. New nodes get that of a control plane node."


def refuse_uneven_filter(seen: Seen) -> None:
    """Later runs learn about the filter from a control plane node."""
    filtering = _filtering(seen)
    without = [host for host in seen.part("cluster") if host not in filtering]
    if filtering and without:
        raise Refusal(
            "kubelets with an IP address filter would lock out new control plane nodes",
            f"{some(filtering)} has such a filter, but not the control plane node {some(without)}",
            "run Kubespray with kubelet_systemd_hardening for all nodes first",
            rule="take_over.kubelet_unit",
        )


def variables(seen: Seen) -> dict[str, Any]:
    """Raises Refusal if the nodes differ."""
    if not seen.part("kubelet"):
        return {}
    usual = _usual_reservations(seen)
    by_host = {
        host: {
            **{path: value for path, value in _kubelet_fields(found).items() if path[0] not in RESERVATIONS},
            **usual,
        }
        for host, found in seen.part("kubelet").items()
    }
    fields = agreed(
        by_host, seen.value(KUBELET), KUBELET, ", and those for single nodes in kubeops_node_kubelet_config"
    )
    defaults = leaves({**KUBELET_DEFAULTS, "clusterDomain": seen.value("kubeops_dns_domain")})
    config = nested({path: value for path, value in fields.items() if value != defaults.get(path)})
    if config.get("featureGates") == seen.value(FEATURE_GATES):
        del config["featureGates"]
    own = {
        DRIVER: config.pop("cgroupDriver", seen.value(DRIVER)),
        "kubeops_swap": seen.value("kubeops_swap") if config.pop("failSwapOn", True) else "tolerate",
        **({SERVING: True} if config.pop("serverTLSBootstrap", False) else {}),
    }
    config = merge(config, seen.value(KUBELET))
    sysctls = {SYSCTLS: {**KERNEL_DEFAULTS, **seen.value(SYSCTLS)}} if config.get("protectKernelDefaults") else {}
    return {**own, KUBELET: config, **sysctls}


def own_reservations(seen: Seen) -> dict[str, dict[str, Any]]:
    """kubeops_node_kubelet_config for each host that reserves other amounts than most workers."""
    usual, decided = _usual_reservations(seen), leaves(seen.value(KUBELET))
    differing = {
        host: {path: own.get(path, "0") for path in {**usual, **own} if own.get(path) != usual.get(path)}
        for host, own in _reservations(seen).items()
    }
    wanted = {host: without(nested(own), decided) for host, own in differing.items()}
    return {host: fields for host, fields in wanted.items() if fields}


def _reservations(seen: Seen) -> dict[str, Leaves]:
    return {
        host: {path: value for path, value in _kubelet_fields(found).items() if path[0] in RESERVATIONS}
        for host, found in seen.part("kubelet").items()
    }


def _usual_reservations(seen: Seen) -> Leaves:
    """Those that new nodes get."""
    by_host = _reservations(seen)
    workers = [fields for host, fields in by_host.items() if host not in seen.part("cluster")]
    counted = Counter(tuple(fields.items()) for fields in workers or by_host.values())
    return dict(max(counted, key=counted.__getitem__, default=()))


def _kubelet_fields(found: Values) -> Leaves:
    config = yaml.safe_load(str(found["config"]))
    of_node = ["apiVersion", "kind", "containerRuntimeEndpoint"]
    of_node += ["address"] if found["bound"] else []
    of_node += ["resolvConf"] if config.get("resolvConf") in RESOLVERS else []
    return leaves({name: value for name, value in config.items() if name not in of_node})
