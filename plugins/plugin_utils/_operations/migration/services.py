# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans a change of the additional Service subnets, which drains no node (pure)."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from ipaddress import ip_network
from itertools import islice
from typing import TypedDict, cast

from ....module_utils._core.finding import ERROR, WARNING, Finding, counted, some
from ....module_utils._network import service_ranges
from ....module_utils._operations.migration.services import SHOWN, State, orphans
from ..._inventory.model import listed_networks, networks_or_none
from ..._inventory.schema import EXTRA_SERVICE_SUBNETS
from ..._run.host import unique
from . import pod_ranges
from .model import Part, Scene, work

KIND = "services"
SECONDS = 20


class Entry(TypedDict):
    """old, new: the additional subnets."""

    text: str
    old: list[str]
    new: list[str]


def plan(scene: Scene) -> Part:
    """What kubeops_extra_service_subnets needs. Its last steps reach either state from any, so they can be reversed."""
    state, entry = cast(State, scene.cluster["kinds"][KIND]), cast("Entry | None", scene.entry(KIND))
    given = scene.given(scene.host.name, EXTRA_SERVICE_SUBNETS)
    wanted = sorted(set(map(str, listed_networks(given))))
    if entry is None:
        current = service_ranges.extra(state["ranges"])
        if given is None or wanted == current:
            return Part()
        entry = {"text": _text(current, wanted), "old": current, "new": wanted}
        findings = list(_obstacles(scene, state, _without(wanted, current)))
    elif given is None or wanted not in (entry["old"], entry["new"]):
        message = (
            f"{'is not set' if given is None else 'has changed'}, but this migration is unfinished: {entry['text']}"
        )
        fix = f"set it to [{', '.join(entry['new'])}] to finish it, or to [{', '.join(entry['old'])}] to go back"
        return Part(
            entry=entry, findings=[Finding("migration.other", ERROR, message, fix, variable=EXTRA_SERVICE_SUBNETS)]
        )
    else:
        findings = []
    added, unwanted = _without(wanted, entry["old"]), _without([*entry["old"], *entry["new"]], wanted)
    tested = [found for subnet in added if (found := _free(state, subnet, entry["old"]))]
    return Part(
        entry=entry,
        settings={"wanted": wanted, "unwanted": unwanted, "tested": tested},
        before=[
            work(f"create a ServiceCIDR for {cidr}, and test a Service in it", "it is new", SECONDS) for cidr in added
        ],
        after=[
            work(f"delete the ServiceCIDR for {cidr}", "the inventory does not have it", SECONDS) for cidr in unwanted
        ],
        findings=[*findings, *(finding for subnet in unwanted for finding in _needed(scene, state, subnet, wanted))],
    )


def _without(subnets: Sequence[str], others: Sequence[str]) -> list[str]:
    return [cidr for cidr in unique(subnets) if cidr not in others]


def _text(old: Sequence[str], new: Sequence[str]) -> str:
    changes = {"more Service addresses from": _without(new, old), "no Service addresses from": _without(old, new)}
    return " and ".join(f"{words} {', '.join(subnets)}" for words, subnets in changes.items() if subnets)


def _first(state: State) -> list[str]:
    return [
        service_range["cidr"] for service_range in state["ranges"] if service_range["name"] == service_ranges.DEFAULT
    ]


def _free(state: State, subnet: str, old: Sequence[str]) -> list[str]:
    """Two unused addresses that only this subnet has: the test's usual Service may get one of them."""
    own, existing = ip_network(subnet), [ip_network(cidr) for cidr in (*_first(state), *old)]
    parts = (part for part in pod_ranges.without(own, existing) if not any(map(part.overlaps, existing)))
    addresses = (str(address) for part in parts for address in part.hosts())
    return list(
        islice(
            (address for address in addresses if service_ranges.holds(own, address) and address not in state["users"]),
            2,
        )
    )


def _refusal(rule: str, subnet: str, message: str, fix: str, host: str = "") -> Finding:
    return Finding(rule, ERROR, message, fix, (host,) if host else (), EXTRA_SERVICE_SUBNETS, subnet)


def _obstacles(scene: Scene, state: State, added: Sequence[str]) -> Iterator[Finding]:
    """Preflight compares them with the inventory's pod subnet and addresses, and this with what the cluster has."""
    if added and not _first(state):
        message = "needs ServiceCIDR objects, which the API server does not serve"
        fix = "upgrade to Kubernetes 1.33 or newer, and do not disable the feature gate MultiCIDRServiceAllocator"
        yield _refusal("migration.service_subnets", added[0], message, fix)
        return
    network = scene.cluster["kinds"]["network"]
    pods = networks_or_none(",".join([network["subnet"], *(pool["cidr"] for pool in network["pools"])]))
    existing = [ip_network(service_range["cidr"]) for service_range in state["ranges"]]
    for subnet in map(ip_network, added):
        if taken := next(filter(subnet.overlaps, pods), None):
            message, fix = f"overlaps {taken}, from which pods get addresses", "choose another subnet"
            yield _refusal("migration.service_subnets", str(subnet), message, fix)
        for host, node in scene.nodes.items():
            for destination, interface in pod_ranges.hidden(node["kinds"]["network"]["routes"], subnet, existing):
                message = f"overlaps the node's route to {destination} ({interface}), which Services would hide"
                fix = "choose a subnet that none of the routes in `ip route show table all` overlaps"
                yield _refusal("migration.routes", str(subnet), message, fix, host)
    if added:
        message = f"new Services may get their addresses from {', '.join(added)} at once"
        fix = (
            "first add that wherever you have listed the Service subnet yourself, as in NO_PROXY of pods or in routers"
        )
        yield Finding("migration.service_clients", WARNING, message, fix, ("cluster",))


def _needed(scene: Scene, state: State, subnet: str, wanted: Sequence[str]) -> Iterator[Finding]:
    """Why this subnet cannot be removed."""
    keep = f"add {subnet} to the list"
    for service_range in state["ranges"]:
        if service_range["cidr"] == subnet and not (
            service_range["ours"] or service_range["deleted"] or service_range["name"] == service_ranges.DEFAULT
        ):
            message = (
                f"lacks {subnet} of the ServiceCIDR {service_range['name']}, which this collection has not created"
            )
            yield _refusal(
                "migration.service_subnets",
                "",
                message,
                f"{keep}, or run kubectl delete servicecidr {service_range['name']}",
            )
    if used := orphans(state, subnet, wanted):
        message = f"lacks {subnet}, which has the addresses of {counted(len(used), 'Service')}: {some(used, SHOWN)}"
        fix = f"{keep}, or create these Services again with a clusterIP from {', '.join(_first(state))}"
        yield _refusal("migration.service_in_use", "", message, fix)
    if any(map(ip_network(subnet).overlaps, networks_or_none(scene.host["kubeops_pod_subnet"]))):
        message = f"lacks {subnet}, but Services may use it until the end of the migration, so pods cannot"
        yield _refusal("migration.service_subnets", "", message, "change kubeops_pod_subnet in a later migration")
