# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the state of the nodes before each batch, and finds the workers that have died before their turn."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, TypedDict

from ....module_utils._core import clock
from ....module_utils._core.errors import KubeopsError
from ....module_utils._core.finding import some
from ..._run import fan_out, observed
from ..._run.control_plane import PATIENCE_SECONDS, ControlPlanes
from ..._run.host import WINDOWS, Host, unique
from ..._run.inputs import Result
from ..._run.maintenance import succeeded
from ..._run.step import COLLECTION, Steps, procedure
from .upgrade import CONTROL_PLANE, GO_ON, Participants, failed, operation, order, skipped

# A Node stays Ready for 50 s after its last heartbeat (node-monitor-grace-period of kube-controller-manager). That
# time begins again when the controller manager has restarted, and has been elected.
NOTICE_SECONDS = 120
# Its pods are replaced this much later (plugin/pkg/admission/defaulttolerationseconds).
EVICTION_SECONDS = 300
RETURN_SECONDS = 60
# The next batch may need such a worker for a quorum, or for the virtual address.
NEEDED = ("etcd", "load_balancers")


class Readiness(TypedDict, total=False):
    """not_ready, lost_resources: from nodes_ready. dead: all hosts that have died. noticed: when the last one has.

    begun: the hosts whose turn has come in this run.
    """

    not_ready: dict[str, str]
    lost_resources: str
    dead: list[str]
    noticed: float
    begun: list[str]
    warnings: list[str]


def readiness(
    control_planes: ControlPlanes,
    host: Host,
    _options: Result,
    *,
    run: Participants,
    batch: Sequence[str],
    all_or_none: bool,
) -> Readiness:
    """A worker is dead if it is neither Ready nor reachable. One that is only not Ready gets a minute, once.

    batch: the hosts that come next, if any. all_or_none: what comes next was planned for all nodes.
    """
    earlier = host.get(observed.READINESS) or {}
    dead, broken, begun = observed.dead(host.variables), failed(host, run), earlier.get("begun") or ()
    if "gate.nodes" in skipped(host):
        return {"dead": [], "begun": unique(begun, batch)}

    def look(without: Sequence[str], timeout: int = 0, *, webhooks: bool = False) -> Result:
        nodes = [node for node, name in run["hosts"].items() if name not in without]
        return _nodes_ready(control_planes, nodes=nodes, timeout=timeout, webhooks=webhooks)

    def not_ready(found: Result) -> set[str]:
        return {run["hosts"][name] for name in found.get("not_ready") or ()}

    found = look(dead, webhooks=not (host["ansible_check_mode"] or "gate.webhooks" in skipped(host)))
    if found.get("dead_webhooks"):
        _await_webhooks(control_planes, host)
        found = look(dead)
    suspects = {*batch, *broken, *not_ready(found), *(run["hosts"][name] for name in found.get("overdue") or ())}
    suspects &= set() if all_or_none else dispensable(host, begun)
    silent = unreachable(control_planes, host, sorted(suspects - {*dead}))
    if not silent <= not_ready(found):
        found = clock.watch(lambda: look(dead), lambda seen: silent <= not_ready(seen), NOTICE_SECONDS, 2)
    died = sorted(silent & not_ready(found))
    workers = {*run["hosts"].values(), *run["down"]} - {*host.group(CONTROL_PLANE)}
    if 2 * len([*run["down"], *dead, *died]) >= len(workers):  # an outage, as in settle.down_workers
        died = []
    gone = [*dead, *died, *broken]
    if not_ready(found) - {*gone} - not_ready(earlier):
        found = look(gone, RETURN_SECONDS)
    warning = (
        f"The {operation(host)} goes on without {some(died)}: neither Ready nor reachable. To catch up, run the same "
        "playbook when it is Ready again."
    )
    return {
        "not_ready": {
            name: why for name, why in (found.get("not_ready") or {}).items() if run["hosts"][name] not in gone
        },
        "lost_resources": found.get("lost_resources") or "",
        "dead": [*dead, *died],
        "noticed": clock.now().timestamp() if died else _noticed(host),
        "begun": unique(begun, batch),
        "warnings": [warning] if died else [],
    }


def _nodes_ready(control_planes: ControlPlanes, **options: object) -> Result:
    return succeeded(control_planes.run(f"{COLLECTION}nodes_ready", options, patience=PATIENCE_SECONDS)[1])


def _await_webhooks(control_planes: ControlPlanes, host: Host) -> None:
    """The last drain may have evicted a webhook. Until it is back, pods that a drain evicts cannot be created again."""
    timeout = int(host["upgrade_cluster_wait_timeout"])
    if dead := _nodes_ready(control_planes, nodes=[], timeout=timeout, webhooks=True)["dead_webhooks"]:
        raise KubeopsError(
            f"admission webhooks with failurePolicy Fail are down, so the {operation(host)} has stopped",
            seen=some([f"the Service {service} of {name} has no ready endpoint" for name, service in dead.items()]),
            fix=f"start the pods of that Service, or set failurePolicy: Ignore if the webhook rejects them, {GO_ON}",
        )


def dispensable(host: Host, begun: Sequence[str]) -> set[str]:
    """The Linux workers that the run may go on without: those that still wait for their first turn.

    The change may have killed one that has it already, also from an earlier run. Without a canary, it is untested.
    """
    turns = order(host)
    workers = [name for turn in turns.get("batches", ()) for name in turn]
    needed = [name for group in NEEDED for name in host.group(group)]
    return {*workers[turns.get("canary", 0) :]} - {*begun, *needed, *host.group(WINDOWS)}


def unreachable(control_planes: ControlPlanes, host: Host, names: Sequence[str]) -> set[str]:
    """Those of the hosts to which Ansible cannot connect."""

    def reply(name: str) -> Mapping[str, Any]:
        return {"failed": not control_planes.reaches(name)}

    replies = fan_out.each(names, reply, int(host.get("ansible_forks") or 1))
    return {name for name in names if replies[name]["failed"]}


def replacement_seconds(host: Host) -> int:
    """How long it may still take until Kubernetes begins to replace the pods of the workers that have died."""
    return max(0, round(_noticed(host) + EVICTION_SECONDS - clock.now().timestamp()))


def _noticed(host: Host) -> float:
    return float((host.get(observed.READINESS) or {}).get("noticed") or 0)


STEPS: Steps = {"rolling_readiness": procedure("rolling_update", readiness)}
