# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Submits a playbook's plan before the first change: writes it to files, checks for drift, and requires approval."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import asdict
from pathlib import Path
from typing import Any

from ansible.utils.display import Display

from ..module_utils._core import clock
from ..module_utils._core.errors import KubeopsError, Refusal
from ..plugin_utils._plan import document, sources, typical
from ..plugin_utils._plan.decide import CLUSTER, Change
from ..plugin_utils._plan.wording import readable
from ..plugin_utils._run import (
    approval,
    controller_file,
    host,
    observed,
    run_notes,
    settings_fingerprint,
    several_lines,
)
from ..plugin_utils._run.host import OnceForAllHosts
from ..plugin_utils._run.output_path import output_path, warn_if_lost
from ..plugin_utils._run.run_result import reported

OPTIONS = {
    "playbook": {"type": "str", "required": True},
    "changes": {"type": "list", "elements": "dict"},
    "upgrade": {"type": "dict"},
    "results": {"type": "dict"},
    "destructive": {"type": "bool", "default": False},
}

display = Display()


class ActionModule(OnceForAllHosts):
    """Writes the plan, and requires its approval."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Return the plan, or fail with the reason why it is refused."""
        result: dict[str, Any] = super().run(tmp, task_vars)
        __, options = self.validate_argument_spec(OPTIONS, required_one_of=[["changes", "upgrade", "results"]])
        here = host.of_task(self, task_vars or {})
        plan = planned(here, options["playbook"], list(changes_of(here, options)))
        result.update(changed=False, plan=asdict(plan), approved_by="", **outcome(here, plan))
        try:
            write(here, plan)
            refuse_drift(here, plan)
            if plan.to_approve and not self._task.check_mode:
                approval.require_fingerprint(here, plan)
            required = plan.to_approve and approval.is_required(here, plan.playbook, destructive=options["destructive"])
            if required and not self._task.check_mode:
                result["approved_by"] = approval.require(here, plan)
        except KubeopsError as error:
            return several_lines.refused(result, error)
        if not self._task.check_mode:
            display.display(document.summary(plan))
            run_notes.add(noted(plan, result["approved_by"]))
        return result


def changes_of(here: host.Host, options: Mapping[str, Any]) -> Iterator[Change]:
    """The plan in whichever form it was given."""
    for change in options["changes"] or ():
        yield Change(**{"seconds": typical.seconds(change["stage"]), **change})
    if options["upgrade"]:
        yield from sources.of_upgrade(options["upgrade"])
    for stage, name in (options["results"] or {}).items():
        seen = {member: observed.raw(here.hostvars, member).get(name) or {} for member in here["ansible_play_hosts"]}
        yield from sources.of_results(stage, seen)


def planned(here: host.Host, playbook: str, changes: Iterable[Change]) -> document.Document:
    """The plan. Its fingerprint is slow to compute, so only files and workflow dry runs include it."""
    hosts = tuple(here["ansible_play_hosts"])
    kept = plan_file(here, playbook) or (here["ansible_check_mode"] and here.get("awx_workflow_job_id"))
    return document.Document(
        playbook=playbook,
        cluster=str(here.setting("kubeops_cluster_name")),
        made_at=f"{clock.now():%Y-%m-%dT%H:%M:%SZ}",
        hosts=hosts,
        changes=tuple(changes),
        settings=settings_fingerprint.fingerprint(here.hostvars, hosts) if kept else "",
        version=(here.get("__inventory_version") or {}).get("version", ""),
    )


def noted(plan: document.Document, approved_by: str) -> run_notes.Note:
    """For the run's record."""
    hosts = dict.fromkeys(change.host for change in plan.to_do if change.host != CLUSTER)
    changes = dict.fromkeys(readable(change.change) for change in (*plan.to_approve, *plan.to_do))
    return {"planned": list(hosts), "changes": list(changes), "approved_by": approved_by}


def outcome(here: host.Host, plan: document.Document) -> dict[str, Any]:
    """For workflows."""
    return reported(
        "plan",
        playbook=plan.playbook,
        cluster=plan.cluster,
        changes=len(plan.to_do),
        drift=len(plan.drift),
        seconds=plan.seconds,
        file=plan_file(here, plan.playbook),
        fingerprint=plan.fingerprint,
    )


def plan_file(here: host.Host, playbook: str) -> str:
    """The plan file's path; empty for none. A drift check must not replace a plan that awaits approval."""
    name = "drift" if here.get(approval.APPROVERS) and checks_drift(here) else playbook
    given = here.get("kubeops_plan_file")
    return str(output_path(here.variables, f"plans/{name}.json") if given is None else given)


def checks_drift(here: host.Host) -> bool:
    """Whether this run is a drift check."""
    return bool(here.get("kubeops_fail_on_drift")) and here.yes("kubeops_fail_on_drift")


def write(here: host.Host, plan: document.Document) -> None:
    """Write the requested files."""
    metrics_file = here.get("kubeops_drift_metrics") or here.get("kubeops_metrics")
    named = (plan_file(here, plan.playbook), here.get("kubeops_approved_plan"), metrics_file)
    path, signed, metrics = (Path(name).expanduser().absolute() if name else None for name in named)
    try:
        # Only a new dry run may replace a signed plan, or the plan that this run applies.
        protected = path and (path == signed or Path(f"{path}.sig").exists())
        if path and protected and path.exists() and checks_drift(here):
            display.warning(f"The drift check does not replace {path}, which is a plan for approval.")
        elif path and (here["ansible_check_mode"] or not protected):
            warn_if_lost(path)
            path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
            controller_file.write_output(path, plan.as_json(), controller_file.PRIVATE)
        if metrics and plan.playbook == document.DRIFT_CHECK and here["ansible_check_mode"]:
            controller_file.write_output(metrics, document.metrics(plan, clock.now().timestamp()))
    except OSError as error:
        raise KubeopsError(
            "the plan cannot be written on the controller",
            seen=str(error),
            fix="correct kubeops_plan_file or kubeops_metrics",
        ) from error


def refuse_drift(here: host.Host, plan: document.Document) -> None:
    """Fail a drift check that found differences."""
    if plan.drift and checks_drift(here):
        raise Refusal(
            f"{plan.cluster} differs from the inventory",
            seen=document.summary(plan),
            fix=f"run {plan.playbook} without kubeops_fail_on_drift, or correct the inventory",
            rule="drift",
        )
