# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which files and services must change, why, and how that looks as a diff. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from ..._core.plan import Step, named_diff
from ..systemd.unit import UnitState
from .model import ABSENT, FileRequest, FileState, ServiceRequest

OTHERS_READ = 0o004
SECRET_CONTENT, SECRET_CHANGED = "(secret content)\n", "(secret content, changed)\n"
HIDDEN_LINE = "(hidden line)"
# The state of a unit whose restart is only reported, because another task restarts it.
REPORTED = "reported"
# The state of a unit that needs its changed files only at its next start.
UNTOUCHED = "untouched"
MISSING = "missing"
WRITE, ATTRIBUTES, REMOVE = "write", "set attributes", "remove"
ENABLE, DISABLE, RESTART, RELOAD, START, DAEMON_RELOAD = (
    "enable",
    "disable",
    "restart",
    "reload",
    "start",
    "daemon-reload",
)


def plan_file(wanted: FileRequest, seen: FileState) -> Step | None:
    """The one step that turns `seen` into `wanted`, None when nothing differs."""
    if not wanted.present:
        return Step(REMOVE, wanted.path, "no longer needed") if seen.content is not None else None
    if seen.content is None:
        return Step(WRITE, wanted.path, MISSING)
    if seen.content != wanted.content.encode():
        return Step(WRITE, wanted.path, "content differs")
    if seen.mode != wanted.mode:
        return Step(ATTRIBUTES, wanted.path, f"mode is {seen.mode:04o}, wanted {wanted.mode:04o}")
    return None


def plan_files(requests: Sequence[FileRequest], observed: Mapping[str, FileState]) -> tuple[Step, ...]:
    steps = (plan_file(request, observed.get(request.path, ABSENT)) for request in requests)
    return tuple(step for step in steps if step is not None)


def plan_service(
    service: ServiceRequest,
    unit: UnitState,
    changed: Sequence[str],
    mtimes: Mapping[str, float],
) -> tuple[Step, ...]:
    """Steps for one unit.

    If a file is newer than the unit's last start, an earlier run was interrupted between writing and restarting. The
    restart is then done now.
    """
    if service.optional and not unit.loaded:
        return ()
    touched, newer = _touched(service, changed, mtimes), _newer(service, unit, mtimes)
    steps: list[Step] = []
    if unit.need_daemon_reload or any(_is_unit_file(path) for path in touched):
        steps.append(Step(DAEMON_RELOAD, service.name, "unit files changed"))
    if service.enabled is not None and unit.enabled is not None and unit.enabled != service.enabled:
        steps.append(Step(ENABLE if service.enabled else DISABLE, service.name, f"unit is {unit.unit_file_state}"))
    if service.state in (REPORTED, UNTOUCHED):
        return tuple(steps)
    if not unit.active and unit.condition_met and service.start:
        steps.append(Step(START, service.name, f"unit is {unit.active_state or 'unknown'}"))
    elif unit.active and (touched or newer):
        verb = RELOAD if service.state == "reloaded" else RESTART
        reason = "changed: " + ", ".join(touched) if touched else "older than " + ", ".join(newer)
        steps.append(Step(verb, service.name, reason))
    return tuple(steps)


def restart_due(service: ServiceRequest, unit: UnitState, changed: Sequence[str], mtimes: Mapping[str, float]) -> bool:
    """Whether a unit with the state `reported` is stopped, or runs with an outdated binary or configuration."""
    if service.state != REPORTED:
        return False
    if not unit.active:
        return service.start
    return bool(unit.replaced or _touched(service, changed, mtimes) or _newer(service, unit, mtimes))


def _touched(service: ServiceRequest, changed: Sequence[str], mtimes: Mapping[str, float]) -> list[str]:
    return [path for path in service.when_changed or tuple(mtimes) if path in changed]


def _newer(service: ServiceRequest, unit: UnitState, mtimes: Mapping[str, float]) -> list[str]:
    last_applied = unit.changed_at if service.state == "reloaded" else unit.started_at
    return [path for path in service.when_changed or tuple(mtimes) if mtimes.get(path, 0.0) > last_applied]


def _is_unit_file(path: str) -> bool:
    return "/systemd/system/" in path


def diffs(requests: Sequence[FileRequest], observed: Mapping[str, FileState]) -> list[dict[str, str]]:
    """One entry per file that changes, in the shape of Ansible's diff output; secrets are masked."""
    entries: list[dict[str, str]] = []
    for request in requests:
        seen = observed.get(request.path, ABSENT)
        step = plan_file(request, seen)
        if step is None:
            continue
        if step.action == ATTRIBUTES:
            before, after = _attributes(seen), _wanted_attributes(request, seen)
        else:
            before, after = _contents(request, seen)
        entries.append(named_diff(request.path, before, after))
    return entries


def _contents(request: FileRequest, seen: FileState) -> tuple[str, str]:
    """The content before and after, safe to display.

    A file that was not world-readable may contain something that is being removed, such as a password. Only its
    unchanged lines are shown.
    """
    after = request.content if request.present else ""
    before = "" if seen.content is None else seen.content.decode("utf-8", "replace")
    if request.secret:
        old, new = (SECRET_CONTENT, SECRET_CHANGED) if before else ("", SECRET_CONTENT)
        return old, new if request.present else ""
    if seen.content is None or seen.mode & OTHERS_READ:
        return before, after
    staying = set(after.splitlines())
    lines = [line if line in staying else HIDDEN_LINE for line in before.splitlines()]
    return "".join(f"{line}\n" for line in lines) if staying.intersection(lines) else SECRET_CONTENT, after


def _attributes(seen: FileState) -> str:
    return f"mode={seen.mode:04o} owner={seen.owner} group={seen.group}\n"


def _wanted_attributes(request: FileRequest, seen: FileState) -> str:
    return f"mode={request.mode:04o} owner={seen.owner} group={seen.group}\n"
