#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module nodes_ready."""

from __future__ import annotations

DOCUMENTATION = r"""
module: nodes_ready
short_description: Find nodes or workloads that are not ready (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - An action that runs the module on the first healthy host of the group C(control_plane), whichever host the task is
    for.
  - Waits until all of O(nodes) are Ready, and reports those that are not Ready after O(timeout). It does not fail
    because of them.
  - It reads each node's C(Ready) condition, which turns C(Unknown) less than a minute after the kubelet's last
    heartbeat. See U(https://kubernetes.io/docs/reference/node/node-status/#condition).
extends_documentation_fragment:
  - kubeops.cluster.attributes.reads
options:
  nodes:
    description: Names of Node objects.
    type: list
    elements: str
    required: true
  resources:
    description: Extended resources that each of O(nodes) must also offer.
    type: list
    elements: str
    default: []
  workloads:
    description: Workloads whose rollout must also be complete.
    type: list
    elements: dict
    default: []
    suboptions:
      kind:
        description: Kind of the workload.
        type: str
        choices: [Deployment, DaemonSet, StatefulSet]
        required: true
      namespace:
        description: Its namespace.
        type: str
        required: true
      name:
        description: Its name.
        type: str
        required: true
  webhooks:
    description: Also wait for admission webhooks that have no ready endpoint, and so reject writes of an upgrade.
    type: bool
    default: false
  timeout:
    description:
      - Seconds to wait for this control plane's API server and for nodes that are not Ready. Check mode does not wait.
    type: int
    default: 60
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

import operator
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import clock, timestamps
from ..module_utils._core.module_call import run_module
from ..module_utils._health import extensions
from ..module_utils._kube import api_object, workload
from ..module_utils._kube.api import ApiClient, admin, object_path
from ..module_utils._kube.drain import extended

POLL_SECONDS = 2.0
LEASES = object_path("leases", "", "kube-node-lease", "coordination.k8s.io/v1")
# A kubelet renews its Lease every 10 seconds.
OVERDUE_SECONDS = 20


def not_ready(
    items: Iterable[Mapping[str, Any]], wanted: Iterable[str], resources: Sequence[str] = ()
) -> dict[str, str]:
    """Describe each of the given nodes that is not Ready (pure)."""
    conditions = {item["metadata"]["name"]: _condition(item) or _lacking(item, resources) for item in items}
    found = {name: conditions.get(name, "there is no Node object") for name in wanted}
    return {name: text for name, text in found.items() if text}


def _condition(item: Mapping[str, Any]) -> str:
    entry = api_object.ready_condition(item)
    if not entry:
        return "the kubelet has not reported a status yet"
    return "" if entry["status"] == "True" else f"Ready is {entry['status']}: {entry.get('reason', '')}"


def _lacking(item: Mapping[str, Any], resources: Sequence[str]) -> str:
    allocatable = item["status"].get("allocatable") or {}
    return ", ".join(f"it has no allocatable {name}" for name in resources if allocatable.get(name, "0") == "0")


def overdue(client: ApiClient, wanted: Sequence[str]) -> list[str]:
    """The nodes whose heartbeat is late. They may still be Ready."""
    leases = client.each(LEASES, ("metadata.name", "spec.renewTime")) if wanted else ()
    renewed = {lease["metadata"]["name"]: lease.get("spec", {}).get("renewTime") for lease in leases}
    ages = {name: clock.now() - timestamps.moment(time) for name in wanted if (time := renewed.get(name))}
    return [name for name, age in ages.items() if age.total_seconds() > OVERDUE_SECONDS]


def _path(reference: Mapping[str, str]) -> str:
    return object_path(workload.KINDS[reference["kind"]], reference["name"], reference["namespace"], workload.APPS)


def not_rolled_out(client: ApiClient, workloads: Iterable[Mapping[str, str]]) -> dict[str, str]:
    """Describe each workload whose rollout is incomplete. A StatefulSet's rollout ends at its partition."""
    found = {}
    for reference in workloads:
        item = client.get(_path(reference))
        reason = workload.pending(item, workload.partition(item)) if item else "it does not exist"
        if reason:
            found[f"{reference['kind']} {reference['namespace']}/{reference['name']}"] = reason
    return found


def settled(
    client: ApiClient,
    wanted: list[str],
    timeout: float,
    workloads: Sequence[Mapping[str, str]] = (),
    resources: Sequence[str] = (),
) -> dict[str, str]:
    """Poll until the nodes and workloads are ready. Raises Refusal if the API server is not ready in time."""
    # Any control plane can report on workloads, so the next one is asked at once.
    if not clock.until(client.ready, 0 if workloads else timeout, POLL_SECONDS):
        client.require_healthy()

    def look() -> dict[str, str]:
        nodes = client.items(object_path("nodes", "")) if wanted else []
        return {**not_ready(nodes, wanted, resources), **not_rolled_out(client, workloads)}

    def remaining(_found: object) -> int:
        return workload.remaining(*(client.get(_path(reference)) for reference in workloads))

    return clock.watch(look, operator.not_, timeout, POLL_SECONDS, remaining=remaining)


def run(module: AnsibleModule) -> dict[str, Any]:
    """Return the nodes and workloads that are not ready."""
    with admin() as client:
        timeout = 0 if module.check_mode else module.params["timeout"]
        found = settled(client, module.params["nodes"], timeout, module.params["workloads"], module.params["resources"])
        lost = extended.stop(client.items(object_path("nodes", ""))) if module.params["nodes"] else None
        late = overdue(client, module.params["nodes"])
        result = {"changed": False, "not_ready": found, "overdue": late, "lost_resources": str(lost or "")}
        if module.params["webhooks"]:
            dead = clock.watch(lambda: extensions.blocking(client), operator.not_, timeout, POLL_SECONDS)
            return {**result, "dead_webhooks": dead}
        return result


def main() -> None:
    """Entry point."""
    reference = {
        "kind": {"type": "str", "choices": list(workload.KINDS), "required": True},
        "namespace": {"type": "str", "required": True},
        "name": {"type": "str", "required": True},
    }
    options = {
        "nodes": {"type": "list", "elements": "str", "required": True},
        "workloads": {"type": "list", "elements": "dict", "default": [], "options": reference},
        "resources": {"type": "list", "elements": "str", "default": []},
        "webhooks": {"type": "bool", "default": False},
        "timeout": {"type": "int", "default": 60},
    }
    run_module(AnsibleModule(options, supports_check_mode=True), run)


if __name__ == "__main__":
    main()
