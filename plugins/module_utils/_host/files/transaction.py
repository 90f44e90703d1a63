# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One observe, plan, act, verify transaction over files and the units that read them."""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from pathlib import PurePosixPath
from typing import Any

from ..._core import key_order
from ..._core.errors import KubeopsError
from ..._core.plan import Plan, Step
from ..._core.runner import Runner
from ..runtime import toml
from ..systemd.probe import read_units
from . import act
from .model import FileRequest, FileState, ServiceRequest, file_request, with_block
from .plan import DAEMON_RELOAD, DISABLE, ENABLE, RELOAD, RESTART, START, diffs, plan_files, plan_service, restart_due
from .probe import prunable, read_file

UNIT_ACTIONS = frozenset({DAEMON_RELOAD, DISABLE, ENABLE, RELOAD, RESTART, START})
PARSERS: dict[str, Callable[[str], Any]] = {"json": json.loads, "toml": partial(toml.loads, table_arrays=True)}


@dataclass
class Transaction:
    """The requests of one call. `observed` is the state before any change."""

    runner: Runner
    files: Sequence[FileRequest]
    services: Sequence[ServiceRequest] = ()
    observed: dict[str, FileState] = field(default_factory=dict)
    backups: list[str] = field(default_factory=list)
    restarts_due: list[str] = field(default_factory=list)

    @classmethod
    def from_params(cls, runner: Runner, params: Mapping[str, Any]) -> Transaction:
        try:
            files = [file_request(_in_present_order(_whole(entry))) for entry in params["files"]]
        except ValueError as error:
            raise KubeopsError(what=str(error), fix="correct this option of managed_files") from None
        _require_plain_paths(files)
        listed = [request.path for request in files]
        files += [FileRequest(path=path, present=False) for path in prunable(params["prune"], listed)]
        services = [
            ServiceRequest(**{**entry, "when_changed": tuple(entry["when_changed"])}) for entry in params["services"]
        ]
        return cls(runner, files, services)

    def plan(self) -> Plan:
        """Observe and plan."""
        self.observed = {request.path: read_file(request.path) for request in self.files}
        steps, self.restarts_due = self._steps(self.observed)
        return Plan(steps=steps)

    def _steps(self, observed: Mapping[str, FileState]) -> tuple[tuple[Step, ...], list[str]]:
        steps = plan_files(self.files, observed)
        changed = [step.target for step in steps]
        mtimes = {path: state.mtime for path, state in observed.items()}
        units = read_units(self.runner, [service.name for service in self.services])
        for service in self.services:
            steps += plan_service(service, units[service.name], changed, mtimes)
        due = [managed.name for managed in self.services if restart_due(managed, units[managed.name], changed, mtimes)]
        return steps, due

    def validate(self, directory: str, tolerate_missing: bool) -> list[str]:
        """Validate every content that would be written; returns warnings about validators not installed yet."""
        warnings = []
        for request in self._to_validate():
            missing = act.missing_validator(self.runner, request)
            if missing and tolerate_missing:
                warnings.append(f"{request.path} was not validated: {missing} is not installed yet")
            else:
                act.validate(self.runner, request, directory)
        return warnings

    def _to_validate(self) -> list[FileRequest]:
        changing = {step.target for step in plan_files(self.files, self.observed)}
        return [request for request in self.files if request.validate and request.present and request.path in changing]

    def apply(self, plan: Plan) -> None:
        """Apply the plan. On failure, restore the previous files and restart their units."""
        file_steps = [step for step in plan.steps if step.action not in UNIT_ACTIONS]
        unit_steps = [step for step in plan.steps if step.action in UNIT_ACTIONS]
        try:
            requests = {request.path: request for request in self.files}
            self.backups = act.write_files(file_steps, requests)
            act.reload_logind(self.runner, file_steps)
            act.apply_units(self.runner, unit_steps)
        except (KubeopsError, OSError) as error:
            raise self._taken_back(error, file_steps, unit_steps) from error

    def put_back(self, plan: Plan) -> bool:
        """Restore the plan's files to their observed state. If none existed before, keep them and return False."""
        steps = [step for step in plan.steps if step.action not in UNIT_ACTIONS]
        if all(self.observed[step.target].content is None for step in steps):
            return False
        act.put_back(steps, self.observed)
        return True

    def _taken_back(
        self, error: KubeopsError | OSError, file_steps: Sequence[Step], unit_steps: Sequence[Step]
    ) -> KubeopsError:
        act.put_back(file_steps, self.observed)
        again = [step for step in unit_steps if step.action in (RELOAD, RESTART, DAEMON_RELOAD)]
        outcome = "the previous files were restored"
        try:
            act.apply_units(self.runner, again)
        except KubeopsError as second:
            outcome += f", but even with them {second.what}"
        what, seen = (error.what, error.seen) if isinstance(error, KubeopsError) else ("writing failed", str(error))
        return KubeopsError(what=f"{what}; {outcome}", seen=seen, fix="correct the variables and run again")

    def verify(self) -> None:
        """Observe again: nothing may be left to do."""
        left, _due = self._steps({request.path: read_file(request.path) for request in self.files})
        if left:
            names = ", ".join(f"{step.action} {step.target} ({step.reason})" for step in left)
            raise KubeopsError(
                what="some files or units still differ after the change",
                seen=f"remaining: {names}",
                fix="for a unit, systemctl status shows errors in its file; for a file, find what changes it back",
            )

    def result(self, plan: Plan, warnings: Sequence[str] = ()) -> dict[str, Any]:
        """Keys for exit_json."""
        result = plan.as_result()
        result["diff"] = diffs(self.files, self.observed) + _unit_diffs(plan.steps)
        result["diff"] += [
            {"prepared": f"{name} must be restarted; a later task does that\n"} for name in self.restarts_due
        ]
        result["warnings"] = [*result["warnings"], *warnings]
        result["changed_files"] = [step.target for step in plan.steps if step.action not in UNIT_ACTIONS]
        result["restarts_due"] = self.restarts_due
        result["backups"] = self.backups
        return result


def _unit_diffs(steps: Sequence[Step]) -> list[dict[str, str]]:
    return [
        {"prepared": f"{step.action} {step.target}: {step.reason}\n"} for step in steps if step.action in UNIT_ACTIONS
    ]


def _whole(entry: Mapping[str, Any]) -> Mapping[str, Any]:
    """Expand a block to the complete content of its file."""
    if not entry["block"]:
        return entry
    try:
        text = (read_file(entry["path"]).content or b"").decode()
    except UnicodeDecodeError:
        raise ValueError(f"{entry['path']} is not UTF-8 text") from None
    return {**entry, "content": with_block(text, entry["content"])}


def _in_present_order(entry: Mapping[str, Any]) -> Mapping[str, Any]:
    """Keep the file's content if only the order of its keys differs."""
    if entry.get("format") not in PARSERS:
        return entry
    present = (read_file(entry["path"]).content or b"").decode(errors="replace")
    parse, sets = PARSERS[entry["format"]], entry.get("unordered_lists") or ()
    old, new = (key_order.fingerprint(text, parse, sets) for text in (present, entry["content"] or ""))
    return {**entry, "content": present} if present and old and old == new else entry


def _require_plain_paths(files: Sequence[FileRequest]) -> None:
    paths = [request.path for request in files]
    for path in paths:
        if not PurePosixPath(path).is_absolute() or paths.count(path) > 1:
            raise KubeopsError(
                what="every path in files must be absolute and listed only once",
                seen=path,
                fix="correct the option files",
            )
