# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What plan_upgrade says at the end of a run."""

from __future__ import annotations

from ....module_utils._core import duration
from ....module_utils._core.finding import ERROR, counted
from ..._rules.upgrade.result import PlanResult
from ..._run.host import Host
from ..health.closing import Closing


def planned(host: Host) -> Closing:
    """The plan in one line. A refused plan does not fail the run if plan_upgrade_fail is false."""
    found: PlanResult = host["plan_upgrade_result"]
    target, hops = found["road"]["target"], found["road"]["hops"]
    if refusals := [verdict["rule"] for verdict in found["verdicts"] if verdict["status"] == ERROR]:
        line = f"The upgrade to {target} is refused by {', '.join(refusals)}."
    elif hops:
        time = duration.estimate(found["disruption"]["seconds"])
        line = f"The upgrade to {target} may go ahead: {counted(len(hops), 'step')}, {time}."
    else:
        line = f"Nothing to do: the cluster needs no upgrade to {target}."
    return {"shown": [line], "findings": [finding for verdict in found["verdicts"] for finding in verdict["findings"]]}
