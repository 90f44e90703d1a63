# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a run reports to workflows and pipelines, as the module set_stats does: a few plain values, never a secret."""

from __future__ import annotations

from typing import Any, Literal

Kind = Literal["plan", "backup", "certificates", "upgrade", "check", "diagnosis", "fleet"]


def reported(kind: Kind, **values: str | float | bool | list[str]) -> dict[str, Any]:
    """The part of an action's result that Ansible keeps for the end of the run. docs/awx.md lists the values."""
    return {"ansible_stats": {"data": {f"kubeops_{kind}_result": values}, "per_host": False, "aggregate": False}}
