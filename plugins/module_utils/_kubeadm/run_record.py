# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The records of the last runs that changed the cluster. plugin_utils/_run/cluster_lock writes them.

Each record is a file on every control plane node, which needs no API, and which a restore does not roll back. A
ConfigMap has copies, which outlive these nodes.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterable
from dataclasses import asdict, dataclass, fields, replace
from pathlib import Path

from .._core import files, paths
from .._kube.api import MERGE_PATCH, ApiClient, config_map_data, object_path

DIRECTORY = f"{paths.STATE}/runs"
NAME, NAMESPACE = "kubeops-runs", "kube-system"
KEPT = 50
# A ConfigMap holds 1 MiB, and a node's name may have 253 characters.
MOST_NODES, MOST_CHANGES, LONGEST_TEXT = 50, 5, 120
# Of several copies of a record, the one whose result is last here counts. INTERRUPTED: the controller was lost, so
# nothing has recorded the end. UNKNOWN: a role took the lock in a playbook that does not release it.
RESULTS = ("running", "interrupted", "unknown", "failed", "paused", "succeeded")
RUNNING, INTERRUPTED, UNKNOWN, FAILED, PAUSED, SUCCEEDED = RESULTS


@dataclass(frozen=True)
class RunRecord:
    """One run. Times are UTC, by the controller. version: of this collection. nodes, changes: the first ones."""

    started: str
    playbook: str
    user: str
    controller: str = ""
    approved_by: str = ""
    version: str = ""
    result: str = RUNNING
    ended: str = ""
    progress: str = ""
    nodes: tuple[str, ...] = ()
    node_count: int = 0
    changes: tuple[str, ...] = ()

    @property
    def key(self) -> str:
        """The name of its file, and its key in the ConfigMap. Keys sort by time."""
        return re.sub(r"[^0-9T.]", "", self.started.partition("+")[0]) + "Z.json"

    def as_json(self) -> str:
        """One line."""
        return json.dumps(asdict(self))


def parse(text: str) -> RunRecord | None:
    """None if the text is no record. A later release may add keys."""
    try:
        found = json.loads(text)
        known = {field.name: found[field.name] for field in fields(RunRecord) if field.name in found}
        lists = {name: tuple(map(str, known.pop(name, ()))) for name in ("nodes", "changes")}
        count = int(known.pop("node_count", 0))
        texts = {name: str(value) for name, value in known.items()}
        return RunRecord(**texts, nodes=lists["nodes"], node_count=count, changes=lists["changes"])
    except (ValueError, TypeError):
        return None


def merged(texts: Iterable[str], running: str) -> list[RunRecord]:
    """The last runs, newest first, from all copies of their records. running: when the lock's holder started."""
    records = sorted(filter(None, map(parse, texts)), key=_finality)
    newest = sorted({record.key: record for record in records}.values(), key=lambda record: record.key, reverse=True)
    return [
        replace(record, result=INTERRUPTED) if record.result == RUNNING and record.started != running else record
        for record in newest[:KEPT]
    ]


def _finality(record: RunRecord) -> tuple[int, str]:
    return RESULTS.index(record.result) if record.result in RESULTS else len(RESULTS), record.ended


def on_node() -> list[str]:
    """The records in this node's files."""
    return [files.read_text(str(path)) or "" for path in Path(DIRECTORY).glob("*.json")]


def in_cluster(api: ApiClient) -> list[str]:
    """The records in the ConfigMap."""
    return list(config_map_data(api, NAME).values())


def publish(api: ApiClient, texts: Iterable[str], running: str, *, act: bool = True) -> bool:
    """Add these records to the ConfigMap, and remove its oldest. Returns whether that changed it."""
    stored = config_map_data(api, NAME)
    wanted = {record.key: record.as_json() for record in merged([*stored.values(), *texts], running)}
    if wanted == stored or not act:
        return wanted != stored
    patch = {"data": {**dict.fromkeys(stored), **wanted}}
    if api.patch(object_path("configmaps", NAME, NAMESPACE), patch, MERGE_PATCH) is None:
        api.create(object_path("configmaps", "", NAMESPACE), {"metadata": {"name": NAME}, "data": wanted})
    return True
