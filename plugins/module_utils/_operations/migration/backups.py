# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stores the record of a migration together with what backups and restores need to know about it.

A snapshot from the middle of a change of the pod network fits the machines only until that change ends. So a ConfigMap
marks it. The time of the end tells whether the newest backup is from before it.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..._core import clock, files, paths
from ..._core.errors import KubeopsError
from ..._kube.api import CONFLICT, MERGE_PATCH, ApiClient, admin, object_path
from . import record

NAME, NAMESPACE = "kubeops-migration", "kube-system"


def store(wanted: Mapping[str, Any]) -> bool:
    """Write this node's record; an empty one ends the migration. The mark never exists without a record."""
    if wanted:
        changed = record.write(wanted)
        if {"network", "kube_proxy"} & wanted["kinds"].keys():
            with admin() as api:
                mark(api, wanted)
        return changed
    with admin() as api:
        api.delete(object_path("configmaps", NAME, NAMESPACE))
    if files.read_text(paths.MIGRATION) is not None:
        files.write_atomic(paths.MIGRATION_ENDED, clock.now().replace(microsecond=0).isoformat())
    return record.write(wanted)


def mark(api: ApiClient, wanted: Mapping[str, Any]) -> None:
    """All control plane nodes write the same data at the same time."""
    body = {"metadata": {"name": NAME}, "data": {name: wanted[name] for name in ("started", "phase")}}
    try:
        api.create(object_path("configmaps", "", NAMESPACE), body)
    except KubeopsError as error:
        if error.details.get("status") != CONFLICT:
            raise
        api.patch(object_path("configmaps", NAME, NAMESPACE), body, MERGE_PATCH)
