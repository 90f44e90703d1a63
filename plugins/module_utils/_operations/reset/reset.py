# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Resets this machine: probes it, runs the next stage, and repeats until nothing is left."""

from __future__ import annotations

from pathlib import Path

from ..._core import paths
from ..._core.errors import KubeopsError
from ..._core.plan import Plan, refuse
from ..._core.runner import Runner
from ..._kubeadm import journal
from ..._kubeadm import plan as kubeadm_plan
from . import act, plan, probe
from .probe import Request

# A stage may have to be repeated, for example for a pod that was starting.
ROUNDS = 3 * len(plan.STAGES)


def planned(runner: Runner, request: Request) -> Plan:
    """Return the plan; raises Refusal if the reset is not allowed."""
    found = plan.make(probe.observe(runner, request))
    refuse(found.refusals)
    return found


def carry_out(runner: Runner, request: Request) -> Plan:
    """Run the reset, and return its initial plan."""
    first = left = planned(runner, request)
    if first.changed and Path(paths.KUBERNETES).exists():
        # Until the reset is complete, the machine must count as partially reset, not as one that never joined.
        journal.begin(kubeadm_plan.RESET, journal.unfinished().get("role", ""))
    for __ in range(ROUNDS):
        if not left.changed:
            return first
        act.carry_out(runner, plan.next_stage(left))
        left = planned(runner, request)
    raise KubeopsError(
        "the reset could not remove everything",
        seen="; ".join(f"{step.action} {step.target}: {step.reason}" for step in left.steps),
        fix="find the service that recreates these items (journalctl), stop it, then run the playbook again",
    )
