# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The short failure that follows a printed plan with errors."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from ....module_utils._core.errors import Refusal
from ....module_utils._core.finding import ERROR, about, counted, some
from ..._run.host import Host

if TYPE_CHECKING:
    from ....module_utils._version.verdict import VerdictData
    from ..._rules.upgrade.result import PlanResult


def failed(host: Host) -> dict[str, Any]:
    """The plan's result as that of a failed task, for a rescue block."""
    result: PlanResult = host["plan_upgrade_result"]
    return {"plan_upgrade_result": {**result, "failed": True, "msg": result["table"], "rule": _errors(host)[0]["rule"]}}


def refuse(host: Host) -> None:
    """Raises Refusal with the cause and the fix of the first error, and the rules of all."""
    verdicts = _errors(host)
    errors = [finding for verdict in verdicts for finding in verdict["findings"] if finding["level"] == ERROR]
    rules, first = [verdict["rule"] for verdict in verdicts], errors[0]
    raise Refusal(
        f"The plan above has {counted(len(errors), 'error')} ({some(rules, 10)})",
        ": ".join(filter(None, (some(first["hosts"]), about(first)))),
        first["fix"],
        rule=rules[0],
    )


def _errors(host: Host) -> list[VerdictData]:
    result: PlanResult = host["plan_upgrade_result"]
    return [verdict for verdict in result["verdicts"] if verdict["status"] == ERROR]
