# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Asks whether the cluster does its job, for diagnose_cluster and check_cluster. Changes nothing."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import Any

from ..._core import clock, side_by_side
from ..._core.errors import KubeopsError
from ..._core.runner import Programs, Runner
from ..._kube.api import ApiClient
from ..._kubeadm import api_service, containers, lock_record
from ..._kubeadm.local_health import API_SERVER
from ..state import ClusterState
from ..system_objects import probe as system_objects
from . import admission, api_servers, controllers, flow_control, pods, sample

# After the API server has started, controllers and kubelets get this long to catch up.
SETTLE_SECONDS = 60


def observe(client: ApiClient) -> dict[str, Any]:
    """The result of each check that ran, and in notes the error of each that failed."""
    api = ClusterState.of(client)
    checks: dict[str, Callable[[ApiClient], Any]] = {
        "objects": _objects,
        "admission": admission.check,
        "flow_control": flow_control.starved,
        "groups": api_servers.groups,
        "kubelets": api_servers.kubelets,
        "tokens": api_servers.tokens,
    }
    if not lock_record.held():  # a running playbook cordons nodes, and uses the policy
        checks.update(scheduling=pods.scheduling, maintenance=_maintenance)
    if not _just_started():
        checks.update(leases=controllers.leases, ignored=controllers.ignored)
        checks.update(starting=pods.starting, deletion=pods.deletion, namespaces=pods.namespaces)
    found, notes = side_by_side.read({name: partial(check, api) for name, check in checks.items()})
    return {
        **{name: result for name, result in found.items() if name not in notes},
        "notes": {name: sample.short(text) for name, text in notes.items()},
    }


def _objects(api: ApiClient) -> list[dict[str, Any]]:
    return [fault.as_dict() for fault in system_objects.faults(Runner(Programs()), api)]


def _maintenance(api: ApiClient) -> dict[str, str]:
    policy = api.get(f"{api_service.POLICIES}/{api_service.NAME}")
    return {"node": api_service.withdrawn(api), "created": policy["metadata"]["creationTimestamp"]} if policy else {}


def _just_started() -> bool:
    with suppress(KubeopsError, KeyError):  # a container runtime that is down is a finding of its own
        return clock.now().timestamp() - containers.newest()[API_SERVER].began < SETTLE_SECONDS
    return False
