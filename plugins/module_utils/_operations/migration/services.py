# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster's side of a change of the additional Service subnets."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from functools import partial
from ipaddress import ip_network
from typing import Any, TypedDict

from ..._core import clock
from ..._core.errors import KubeopsError
from ..._core.finding import some
from ..._core.ip import as_address
from ..._core.runner import Runner
from ..._health.verify import pods
from ..._kube.api import ApiClient, object_path
from ..._network import service_ranges
from ..._network.service_ranges import DEFAULT, Range, holds

Settings = Mapping[str, Any]

# An API server gives out the addresses of a new ServiceCIDR as soon as its informer has it.
ALLOCATOR_SECONDS = 30.0
# The controller manager keeps a deleted one for 10 seconds: deletionGracePeriod in pkg/controller/servicecidrs.
DELETION_SECONDS = 120.0
SHOWN = 10


class State(TypedDict):
    """users: NAMESPACE/NAME by address, of the Services outside the API servers' own range."""

    ranges: list[Range]
    users: dict[str, str]


def observe(_runner: Runner, api: ApiClient, _settings: Settings) -> State:
    """Read the ServiceCIDRs, and the Services that depend on the additional ones."""
    ranges = service_ranges.read(api)
    first = [ip_network(service_range["cidr"]) for service_range in ranges if service_range["name"] == DEFAULT]
    users = {
        address: f"{item['metadata']['namespace']}/{item['metadata']['name']}"
        for item in (api.items(object_path("services", "")) if len(ranges) > len(first) else ())
        for address in item["spec"].get("clusterIPs", ())
        if as_address(address) and not any(holds(subnet, address) for subnet in first)
    }
    return {"ranges": ranges, "users": users}


def orphans(state: State, removed: str, remaining: Iterable[str]) -> list[str]:
    """The Services that only this subnet has an address for (pure). Those of test pods go by themselves."""
    subnet, others = ip_network(removed), [ip_network(cidr) for cidr in remaining]
    return sorted(
        name
        for address, name in state["users"].items()
        if holds(subnet, address) and not any(holds(other, address) for other in others)
        if not name.startswith(pods.NAMESPACE)
    )


def add(_runner: Runner, api: ApiClient, settings: Settings) -> bool:
    """Create the wanted ServiceCIDRs. A deleted one keeps its name while Services have its addresses."""
    ranges = service_ranges.read(api)
    missing = [cidr for cidr in settings["wanted"] if cidr not in service_ranges.extra(ranges)]
    for item in map(service_ranges.document, missing):
        if item["metadata"]["name"] in (service_range["name"] for service_range in ranges):
            item["metadata"]["generateName"] = f"{item['metadata'].pop('name')}-"
        api.create(service_ranges.path(), item)
    return bool(missing)


def expose(_runner: Runner, api: ApiClient, settings: Settings) -> bool:
    """Give the test pods of a namespace a Service at each of these addresses."""
    path = object_path("services", "", settings["namespace"])
    for number, address in enumerate(settings["addresses"]):
        spec = {"selector": {pods.LABEL: pods.NAME}, "ports": [{"port": pods.PORT}], "clusterIP": address}
        item = {"metadata": {"name": f"{pods.NAME}-{number}"}, "spec": spec}
        clock.watch(partial(api.create, path, item), bool, ALLOCATOR_SECONDS)
    return False


def remove(runner: Runner, api: ApiClient, settings: Settings) -> bool:
    """Delete the unwanted ServiceCIDRs, and wait until they are gone. A deletion cannot be taken back."""
    state = observe(runner, api, {})
    unwanted = [
        service_range
        for service_range in state["ranges"]
        if service_range["ours"] and service_range["cidr"] in settings["unwanted"]
    ]

    def refuse_in_use(seen: State) -> None:
        if used := [
            name for service_range in unwanted for name in orphans(seen, service_range["cidr"], settings["wanted"])
        ]:
            raise KubeopsError(
                f"new Services have addresses from {', '.join(settings['unwanted'])}",
                some(used, SHOWN),
                "create them again with a clusterIP from another subnet, or put the entry back into "
                "kubeops_extra_service_subnets. Then run migrate_cluster again",
            )

    refuse_in_use(state)
    paths = [service_ranges.path(service_range["name"]) for service_range in unwanted]
    for path in paths:
        api.delete(path)
    if not clock.until(lambda: not any(map(api.get, paths)), DELETION_SECONDS):
        refuse_in_use(observe(runner, api, {}))
        raise KubeopsError(
            f"a ServiceCIDR still exists {DELETION_SECONDS:g} s after its deletion",
            fix="see kubectl describe servicecidrs, then run migrate_cluster again",
        )
    return bool(paths)


STEPS: dict[str, Callable[[Runner, ApiClient, Settings], bool]] = {
    "add_service_subnets": add,
    "expose_test_pods": expose,
    "remove_service_subnets": remove,
}
