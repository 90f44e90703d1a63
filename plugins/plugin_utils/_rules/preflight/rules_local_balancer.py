# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rules for kubeops_load_balancer: local (pure)."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial

from ....module_utils._core.finding import ERROR, WARNING, Finding
from ....module_utils._network.load_balancer import kind
from ....module_utils._network.load_balancer.model import LOOPBACK
from ..._inventory.model import Inventory, as_int
from ..inventory.rules_network import local_endpoint_hint
from .model import Observed, Thresholds

VARIABLE = "kubeops_load_balancer"


def _on_api_port(inventory: Inventory) -> bool:
    return (inventory.endpoint() or ("", 0))[1] == as_int(inventory.value("kubeops_api_port"), 6443)


def runs_on(observed: Observed, host: str) -> bool:
    """Whether the host gets a local load balancer, as the role load_balancer decides it."""
    if not observed.inventory.balanced_locally or host not in observed.inventory.places:
        return False
    served = observed.is_control_plane(host) or observed.facts.get(host, {}).get("load_balancer") == kind.STATIC_POD
    return not (served and _on_api_port(observed.inventory))


def endpoint(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """The endpoint is on loopback. An adopted cluster may keep its own, if its workers use the API port on loopback."""
    inventory, found = observed.inventory, observed.inventory.endpoint()
    if not inventory.balanced_locally or found is None or (found[0] == LOOPBACK and not _on_api_port(inventory)):
        return
    finding = partial(Finding, variable="kubeops_endpoint", value=str(inventory.value("kubeops_endpoint")))
    if not observed.cluster_exists:
        message = f"must be {LOOPBACK} with a port other than kubeops_api_port, where the local load balancer listens"
        yield finding("endpoint.not_local", ERROR, message, local_endpoint_hint(inventory))
    elif not (_on_api_port(inventory) and LOOPBACK in inventory.value("kubeops_api_server_extra_sans")):
        message = "the cluster's nodes use this endpoint, so kubeops_load_balancer cannot just be changed to local"
        fix = f"restore the previous value of {VARIABLE}; see docs/load_balancer.md"
        yield finding("load_balancer.switch", ERROR, message, fix)
    elif found[0] in {address for host in inventory.control_planes for address in inventory.node_ips(host)}:
        message = "is the address of a single node: joins depend on it, and so does kube-proxy after a kubeadm upgrade"
        yield finding("endpoint.on_node", WARNING, message, "move the endpoint to loopback; see docs/load_balancer.md")


def switch(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """A live cluster cannot change between a central haproxy and local ones."""
    wanted = str(observed.inventory.value(VARIABLE))
    other, fix = {kind.LOCAL: (kind.CENTRAL, "haproxy"), "haproxy": (kind.LOCAL, "local")}.get(wanted, ("", ""))
    hosts = tuple(host for host, facts in observed.nodes() if other and facts.get("load_balancer") == other)
    if hosts:
        message = f"the node runs a {other} load balancer, and switching a cluster to the other kind is not supported"
        yield Finding("load_balancer.switch", ERROR, message, f"set {VARIABLE} to {fix}", hosts, VARIABLE, wanted)


def unmanaged(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """The role replaces haproxy.cfg. The one of a package that was just installed listens on no port."""
    for host, facts in observed.nodes():
        active = ((facts.get("services") or {}).get("haproxy") or {}).get("active")
        listens = any(entry["process"] == "haproxy" for entry in facts.get("listening") or ())
        if active and listens and facts.get("load_balancer") == "" and runs_on(observed, host):
            message = "the node runs haproxy for another purpose, and its configuration would be replaced"
            fix = "move that haproxy to another host or into a pod, and stop its service"
            yield Finding("load_balancer.unmanaged", ERROR, message, fix, (host,), VARIABLE, kind.LOCAL)


RULES = (endpoint, switch, unmanaged)
