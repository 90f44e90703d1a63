# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The run that holds the cluster lock, and the last runs that changed the cluster (pure)."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from ....module_utils._core import columns
from ....module_utils._kubeadm import run_record
from ....module_utils._kubeadm.run_record import RunRecord
from .model import Seen

RUNS_SHOWN, NODES_SHOWN = 5, 5
HEADINGS = ("STARTED", "PLAYBOOK", "BY", "RESULT", "NODES")
WIDTHS = (20, 24, 30, 30, 40)


@dataclass(frozen=True)
class Runs:
    """current: describes the lock's holder. last: newest first. unread: why records may be missing."""

    current: str = ""
    last: tuple[RunRecord, ...] = ()
    unread: str = ""


def of(seen: Seen) -> Runs:
    """From the nodes' files and the ConfigMap. Either may lack records that the other has."""
    locks = (node["lock"] for node in seen.nodes.values() if node.get("lock"))
    lock: Mapping[str, Any] = min(locks, key=lambda found: found["silent"], default={})
    texts = [text for source in (seen.cluster, *seen.nodes.values()) for text in source.get("runs") or ()]
    notes = [f"{host}: {node['notes']['runs']}" for host, node in seen.nodes.items() if "runs" in node["notes"]]
    if "runs" not in seen.cluster:
        notes.append(seen.cluster.get("notes", {}).get("runs", "no API server is responding"))
    return Runs(lock.get("description", ""), tuple(run_record.merged(texts, lock.get("started", ""))), "; ".join(notes))


def lines(runs: Runs) -> Iterator[str]:
    """Nothing for a cluster without records."""
    if runs.current:
        yield from ("", f"Running now: {runs.current}")
    if runs.last:
        yield from ("", "Last runs that changed the cluster:")
        yield from columns.aligned([HEADINGS, *map(cells, runs.last[:RUNS_SHOWN])], WIDTHS)
    if runs.unread:
        yield from ("", f"Records of runs may be missing: {runs.unread}")


def cells(record: RunRecord) -> tuple[str, ...]:
    """One for each of HEADINGS."""
    nodes = record.nodes[:NODES_SHOWN]
    # A run that has ended has no time left.
    progress = record.progress if record.result == run_record.RUNNING else record.progress.partition(", ")[0]
    return (
        f"{record.started[:16].replace('T', ' ')} UTC",
        record.playbook,
        f"{record.user}, approved by {record.approved_by}" if record.approved_by else record.user,
        f"{record.result} ({progress})" if progress else record.result,
        ", ".join(nodes) + (f" and {record.node_count - len(nodes)} more" if record.node_count > len(nodes) else ""),
    )
