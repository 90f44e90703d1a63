# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rules about load balancers on each node (pure)."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial
from urllib.parse import urlsplit

from ....module_utils._core.finding import ERROR, WARNING, Finding
from ....module_utils._kube import kubeconfig
from ....module_utils._kubeadm.state import ABSENT, COMPLETE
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


def kube_proxy(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """If kube-proxy uses a loopback address, as in Kubespray's clusters, every worker needs a proxy there."""
    server, inventory = observed.proxy_server, observed.inventory
    if not kubeconfig.is_loopback(server):
        return
    port = urlsplit(server).port
    same_port = (inventory.endpoint() or ("", 0))[1] == port
    for host, facts in observed.nodes():
        listens = any(entry["port"] == port for entry in facts.get("listening") or ())
        served = listens or facts.get("load_balancer") == kind.STATIC_POD or (same_port and runs_on(observed, host))
        if not (served or observed.is_control_plane(host)):
            message = f"kube-proxy connects to {server}, but this node has no proxy there, so it cannot reach Services"
            fix = f"set {VARIABLE} to local" if same_port else f"run a proxy to the API servers on port {port}"
            level = WARNING if observed.state(host) == COMPLETE else ERROR
            yield Finding("load_balancer.missing", level, message, f"{fix}; see docs/load_balancer.md", (host,))


def unmanaged_backends(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """Kubespray's proxies have a fixed list of API servers."""
    inventory = observed.inventory
    new = tuple(host for host in inventory.control_planes if host in observed.facts and observed.state(host) == ABSENT)
    port = urlsplit(observed.proxy_server).port if kubeconfig.is_loopback(observed.proxy_server) else None
    if new and port == as_int(inventory.value("kubeops_api_port"), 6443):
        message = "proxies that another tool installed on the workers will not use this new control plane node"
        fix = "after it has joined, add it to their configuration, such as Kubespray's /etc/nginx/nginx.conf"
        yield Finding("load_balancer.backends", WARNING, message, fix, new)


RULES = (endpoint, switch, unmanaged, kube_proxy, unmanaged_backends)
