# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The short failure that follows a printed plan with errors."""

from __future__ import annotations

from typing import Any

from ....module_utils._core.errors import Refusal
from ....module_utils._core.finding import ERROR, about, counted, some
from ..._run.host import Host


def failed(host: Host) -> dict[str, Any]:
    """The plan's result as that of a failed task, for a rescue block."""
    result = host["plan_upgrade_result"]
    return {"plan_upgrade_result": {**result, "failed": True, "msg": result["table"], "rule": _errors(host)[0]["rule"]}}


def refuse(host: Host) -> None:
    """Raises Refusal with the cause and the fix of the first error, and the rules of all."""
    verdicts = _errors(host)
    errors = [one for verdict in verdicts for one in verdict["findings"] if one["level"] == ERROR]
    rules, first = [one["rule"] for one in verdicts], errors[0]
    raise Refusal(
        f"The plan above has {counted(len(errors), 'error')} ({some(rules, 10)})",
        ": ".join(filter(None, (some(first["hosts"]), about(first)))),
        first["fix"],
        rule=rules[0],
    )


def _errors(host: Host) -> list[dict[str, Any]]:
    return [one for one in host["plan_upgrade_result"]["verdicts"] if one["status"] == ERROR]
