# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides what has to be done to the load balancer of one node. Pure."""

from __future__ import annotations

from collections.abc import Iterable

from ..._core.plan import Plan, Refused, Step, named_diff
from . import keepalived as vrrp
from . import kind
from .model import Backend, File, Haproxy, Keepalived, Observed, SeenFile, SeenService, Service


def make(services: Iterable[Service], observed: Observed) -> Plan:
    """Write what differs, then enable, start or reload the service that has to know."""
    wanted = tuple(services)
    files = [file for service in wanted for file in service.files]
    steps = [step for service in wanted for step in _service_steps(service, observed)]
    differing = [file for file in files if _differs(file, _seen(observed, file))]
    return Plan(
        steps=tuple(steps),
        diffs=tuple(named_diff(file.path, _seen(observed, file).content or "", file.content) for file in differing),
    )


def refusals(haproxy: Haproxy, keepalived: Keepalived | None, addresses: Iterable[str]) -> tuple[Refused, ...]:
    """Settings that cannot work on a node with these addresses."""
    own = set(addresses)
    found = [_port_taken(haproxy, own)]
    if keepalived is not None:
        found += [_no_interface(keepalived), _vip_is_a_node(keepalived, haproxy.backends), _same_router(keepalived)]
    return tuple(refused for refused in found if refused)


def switch(haproxy: Haproxy, config: str) -> Refused | None:
    """Refuse to replace a central load balancer with a local one, or the reverse: its clients would be cut off."""
    found, wanted = kind.of_config(config), kind.LOCAL if haproxy.local else kind.CENTRAL
    if found in ("", wanted):
        return None
    return Refused(
        "load_balancer.switch",
        f"this host runs a {found} load balancer, which cannot be changed into a {wanted} one",
        "kubeops_load_balancer",
        f"set it to {'haproxy' if haproxy.local else 'local'}",
    )


def _service_steps(service: Service, observed: Observed) -> list[Step]:
    seen = observed.services.get(service.name, SeenService())
    writes = [_write_step(file, _seen(observed, file)) for file in service.files]
    steps = [step for step in writes if step]
    if not seen.enabled:
        steps.append(Step("enable", service.name, "the service would not start at boot"))
    if not seen.active:
        steps.append(Step("start", service.name, "the service is not running"))
    elif steps and steps[0].action == "write":
        steps.append(Step("reload", service.name, "its configuration changes"))
    elif _unread(service, seen, observed):
        steps.append(Step("reload", service.name, "it is running with an outdated configuration"))
    return steps


def _unread(service: Service, seen: SeenService, observed: Observed) -> bool:
    """Catches a run that died between writing the file and reloading the service."""
    if service.fingerprint:
        return seen.fingerprint != service.fingerprint
    return any(_seen(observed, file).changed_at > seen.changed_at for file in service.files)


def _write_step(file: File, seen: SeenFile) -> Step | None:
    if not _differs(file, seen):
        return None
    reason = "the file is missing" if seen.content is None else "its content or mode differs"
    return Step("write", file.path, reason, {"file": file})


def _differs(file: File, seen: SeenFile) -> bool:
    return (seen.content, seen.mode) != (file.content, file.mode)


def _seen(observed: Observed, file: File) -> SeenFile:
    return observed.files.get(file.path, SeenFile())


def _port_taken(haproxy: Haproxy, own: set[str]) -> Refused | None:
    clash = [server for server in haproxy.backends if server.address in own and server.port == haproxy.port]
    if not clash or (haproxy.bind_address and haproxy.bind_address != clash[0].address):
        return None
    return Refused(
        "endpoint_port",
        f"the API server of this node listens on {clash[0].address}:{clash[0].port}, so haproxy cannot use that port",
        "kubeops_endpoint",
        "use a port other than kubeops_api_port in kubeops_endpoint, such as 8443,"
        " or run the load balancers on separate hosts (group load_balancers)",
    )


def _no_interface(keepalived: Keepalived) -> Refused | None:
    if keepalived.interface:
        return None
    return Refused(
        "vip_interface",
        f"cannot choose an interface for the virtual address: no interface has the node IP {keepalived.source}",
        "kubeops_vip_interface",
        "set kubeops_node_ip to an address of the node, or name the interface in kubeops_vip_interface",
    )


def _same_router(keepalived: Keepalived) -> Refused | None:
    own = vrrp.wanted(keepalived)
    same = [
        instance.vip
        for instance in keepalived.also
        if (instance.interface, instance.router_id) == (own.interface, own.router_id)
    ]
    if not same:
        return None
    return Refused(
        "vip_router_id",
        f"{same[0]} and {own.vip} would both have the VRRP router id {own.router_id} on {own.interface}",
        "load_balancer_virtual_router_id",
        "set it to a number from 1 to 255 that nothing else in this network uses",
    )


def _vip_is_a_node(keepalived: Keepalived, backends: Iterable[Backend]) -> Refused | None:
    owners = [server.name for server in backends if server.address == keepalived.vip]
    if not owners:
        return None
    return Refused(
        "vip_free",
        f"the virtual address {keepalived.vip} is the node IP of {owners[0]}",
        "kubeops_vip",
        "choose an unused address in the nodes' subnet",
    )
