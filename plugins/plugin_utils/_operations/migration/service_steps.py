# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of a change of the additional Service subnets that need the controller."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ....module_utils._core.ip import bracket
from ....module_utils._health.verify.pods import PORT
from ..._run.control_plane import ControlPlanes
from ..._run.host import Host, unique
from ..._run.inputs import Result
from ..._run.maintenance import succeeded
from ..._run.step import COLLECTION, Steps, procedure
from ..create import firewall
from ..health import pod_test
from . import steps
from .services import KIND


def firewall_for_both(host: Host, *, settings: Result) -> dict[str, Any] | None:
    """Options of node_firewall that allow the old and the new Service subnets. settings: those of all kinds."""
    own = steps.firewall_for_both(host, settings=settings["network"]) if "network" in settings else firewall.rules(host)
    return own and {**own, "service_subnets": unique(own["service_subnets"], settings[KIND]["unwanted"])}


def start_test(
    control_planes: ControlPlanes, host: Host, _options: Result, *, tested: Sequence[Sequence[str]]
) -> Mapping[str, Any]:
    """Start the test pods, with a Service in each new subnet. tested: for each, its free addresses."""
    started = pod_test.start(control_planes, host, {})
    if not started.get("services"):
        return started
    addresses: list[str] = []
    for free in tested:
        addresses += [
            address for address in free if address not in addresses and _target(address) not in started["services"]
        ][:1]
    options = {"step": "expose_test_pods", "settings": {"namespace": started["namespace"], "addresses": addresses}}
    result = control_planes.run_on(started["control_plane"], f"{COLLECTION}migration", options)
    if result.get("failed"):
        pod_test.remove(control_planes, host, {}, started=started)
    succeeded(result)
    return {**started, "services": [*started["services"], *map(_target, addresses)]}


def _target(address: str) -> str:
    return f"{bracket(address)}:{PORT}"


STEPS: Steps = {"migration_test_services": procedure("migrate_cluster", start_test)}
