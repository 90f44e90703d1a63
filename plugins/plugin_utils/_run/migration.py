# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether this run has seen an unfinished migration. Only control plane nodes have its record."""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING

from .._rules.migration import Migration, of_records
from . import observed
from .host import Host

if TYPE_CHECKING:
    from ...module_utils._core.node_model import NodeFacts


def unfinished(host: Host, facts: Iterable[NodeFacts]) -> Migration | None:
    """facts: those of the run's control plane nodes. With --limit, the run may have asked another one."""
    asked = (host.live, host.get(observed.FIRST_PROBE) or {})
    records = ((node.get("migration") or {}).get("record") for node in facts)
    return of_records([*records, *(answer.get("migration") for answer in asked)])
