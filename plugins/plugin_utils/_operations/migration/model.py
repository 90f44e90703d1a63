# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What each kind of change gets to plan a migration, and what it returns (pure)."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, TypedDict

from ....module_utils._core.finding import ERROR, Finding
from ....module_utils._operations.migration.record import FINISH, Record
from ....module_utils._operations.migration.steps import ClusterState, NodeState
from ..._run.host import Host


class Work(TypedDict):
    """One line of the plan. seconds: how long it typically takes, on a node with its drain."""

    change: str
    reason: str
    seconds: int


def work(change: str, reason: str, seconds: int) -> Work:
    """A line of the plan."""
    return {"change": change, "reason": reason, "seconds": seconds}


def not_set(variable: str, text: str, new: object, old: object, hosts: tuple[str, ...] = ()) -> Finding:
    """An earlier run may have had the variable only on its command line, so its absence does not ask to go back."""
    fix = f"set it to {new} to finish it, or to {old} to go back"
    return Finding(
        "migration.other", ERROR, f"is not set, but this migration is unfinished: {text}", fix, hosts, variable
    )


@dataclass(frozen=True)
class Scene:
    """host: any host of the run, with the variables of the roles. nodes: the joined hosts of this run, by name."""

    host: Host
    nodes: Mapping[str, NodeState]
    cluster: ClusterState
    record: Record | None

    def entry(self, kind: str) -> Any:
        """What the record has of this kind of change; None if that has not begun."""
        return self.record["kinds"].get(kind) if self.record else None

    @property
    def late(self) -> list[str]:
        """The Nodes that have missed the beginning."""
        return self.record.get("late", []) if self.record else []

    @property
    def returned(self) -> dict[str, NodeState]:
        """Those of them that take part in this run, by host. None is prepared while the old state is removed."""
        late = self.late if self.record and self.record["phase"] != FINISH else ()
        return {host: node for host, node in self.nodes.items() if node["name"] in late}

    def given(self, name: str, variable: str) -> Any:
        """A host's value in the inventory; None if it is unset, or kept from the cluster."""
        kept = (self.host.live.get("kept") or {}).get(name) or {}
        return None if variable in kept else self.host.hostvars[name].get(variable)


@dataclass(frozen=True)
class Part:
    """One kind of change. Without an entry, it has nothing to do.

    entry: for the record, with a description as `text`. It stays the same until the migration ends.
    wanted: plain data that differs between the two directions.
    settings: for the steps of this kind; the role's tasks read them.
    nodes: the work of each host that has to be drained. reboots: those of them that have to reboot.
    stops_static_pods: whether the work on a control plane node stops its API server.
    prepares: whether its begin.yml does all that the new state needs. On the way back, it may do less.
    needs_all: why it cannot begin while a worker is down; empty if it can.
    per_host: nothing that the nodes share changes, so it can also end without a worker that has missed its beginning.
    before, after: the work before the first node, and after the last.
    changes: the API objects that it changes or deletes, as argo_cd_objects.py groups them. An IP pool goes by its CIDR.
    """

    entry: Mapping[str, Any] = field(default_factory=dict)
    wanted: Any = None
    settings: Mapping[str, Any] = field(default_factory=dict)
    nodes: Mapping[str, Sequence[Work]] = field(default_factory=dict)
    reboots: Collection[str] = ()
    prepares: bool = True
    needs_all: str = ""
    per_host: bool = False
    stops_static_pods: bool = True
    before: Sequence[Work] = ()
    after: Sequence[Work] = ()
    changes: Collection[str] = ()
    findings: Sequence[Finding] = ()
