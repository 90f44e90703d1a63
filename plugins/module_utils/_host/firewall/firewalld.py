# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads and changes firewalld, whether it is running or stopped."""

from __future__ import annotations

import json
from collections.abc import Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path, PurePosixPath

from ..._core import clock, files, paths
from ..._core.errors import KubeopsError, LastingError
from ..._core.plan import Step
from ..._core.runner import Runner
from ..systemd.probe import read_units
from . import firewalld_plan as plan
from .detect import FIREWALLD
from .firewalld_plan import Entry, Observed
from .model import ALLOW, REMOVE

# firewalld's rules have no comments, so the entries that this collection added are listed here.
RECORD = str(PurePosixPath(paths.BACKUPS).with_name("firewalld.json"))
TIMEOUT = 300.0
# D-Bus gives up after 25 s (_DBUS_DEFAULT_TIMEOUT_VALUE in dbus/dbus-connection-internal.h).
NO_REPLY = "Did not receive a reply"
CONTAINER_SHIMS = ("containerd-shim", "conmon")


def has_ours(runner: Runner) -> bool:
    """Whether there may be anything to remove."""
    return bool(runner.which("firewall-cmd")) and (Path(RECORD).exists() or Path(plan.POLICY_FILE).exists())


def observe(runner: Runner) -> Observed:
    running = _running(runner)
    commands = [[*_permanent(running), "--list-all-zones"], [_permanent(running)[0], "--get-default-zone"]]
    if running:
        commands += [["firewall-cmd", "--list-all-zones"], ["firewall-cmd", "--list-all-policies"]]
    with ThreadPoolExecutor(len(commands)) as pool:
        permanent, default, *live = pool.map(partial(_run, runner), commands)
    policy = plan.parse_listing(live[1]).get(plan.POLICY) if running else None
    return Observed(
        permanent=plan.parse_listing(permanent),
        runtime=plan.parse_listing(live[0]) if running else None,
        default_zone=default.strip(),
        ours=_recorded(),
        policy_file=files.read_text(plan.POLICY_FILE),
        policy_rules=None if policy is None else frozenset(policy.get(plan.RULE, ())),
        in_use=Path(paths.KUBELET_CONF).exists() or _has_containers(),
    )


def apply(runner: Runner, steps: Sequence[Step]) -> None:
    """An entry is recorded before it is added and forgotten after it is removed, so an interruption loses none."""
    running = _running(runner)
    added, removed = ([step for step in steps if step.action == action] for action in (ALLOW, REMOVE))
    _record(_recorded() | {step.data["entry"] for step in added if plan.PERMANENT in step.data.get("in", ())})
    _change(runner, running, "add", added)
    _change(runner, running, "remove", removed)
    _record(_recorded() - {step.data.get("entry") for step in removed})
    for step in steps:
        if step.action == plan.WRITE:
            Path(step.target).parent.mkdir(mode=0o750, exist_ok=True)
            files.write_atomic(step.target, step.data["content"], backup=True)
        elif step.action == plan.DELETE:
            files.remove(step.target)
        elif step.action == plan.RELOAD:
            runner.run(["firewall-cmd", "--reload"], timeout=TIMEOUT)


def _change(runner: Runner, running: bool, verb: str, steps: Iterable[Step]) -> None:
    """One command for each zone, kind and configuration: firewall-cmd takes long to start."""
    batches: dict[tuple[str, ...], dict[str, list[str]]] = {}
    for step in steps:
        if "rule" in step.data:
            rules = batches.setdefault(("firewall-cmd", f"--policy={plan.POLICY}"), {})
            rules.setdefault(plan.RULE, []).append(step.data["rule"])
        for configuration in step.data.get("in", ()):
            command = _permanent(running) if configuration == plan.PERMANENT else ("firewall-cmd",)
            zone, kind, value = step.data["entry"]
            batches.setdefault((*command, f"--zone={zone}"), {}).setdefault(kind, []).append(value)
    for command, kinds in batches.items():
        for kind, values in kinds.items():
            _run(runner, [*command, *(f"--{verb}-{kind}={value}" for value in values)])


def _run(runner: Runner, argv: Sequence[str]) -> str:
    """The command's output. It is repeated while firewalld is too busy to reply.

    A repeated change is only a warning (__cmd_sequence in src/firewall/command.py).
    """

    def attempt() -> str:
        try:
            return runner.run(argv, timeout=TIMEOUT).stdout
        except KubeopsError as error:
            if NO_REPLY in error.seen:
                raise
            raise LastingError(error.what, error.seen, error.fix, error.details) from error

    return clock.watch(attempt, lambda _output: True, TIMEOUT)


def _running(runner: Runner) -> bool:
    return read_units(runner, [FIREWALLD])[FIREWALLD].active


def _permanent(running: bool) -> tuple[str, ...]:
    return ("firewall-cmd", "--permanent") if running else ("firewall-offline-cmd",)


def _has_containers() -> bool:
    def name(comm: Path) -> str:
        try:
            return comm.read_text(errors="replace").strip()
        except OSError:
            return ""  # the process has exited

    return any(name(comm) in CONTAINER_SHIMS for comm in Path("/proc").glob("[0-9]*/comm"))


def _recorded() -> frozenset[Entry]:
    try:
        return frozenset(Entry(**entry) for entry in json.loads(files.read_text(RECORD) or "[]"))
    except (TypeError, ValueError) as error:
        raise KubeopsError(
            f"{RECORD}, the list of firewalld rules that this collection added, is damaged",
            seen=str(error),
            fix="restore or delete the file; without it, a reset leaves these rules in place",
        ) from error


def _record(entries: frozenset[Entry]) -> None:
    if not entries:
        files.remove(RECORD)
    elif entries != _recorded():
        Path(RECORD).parent.mkdir(parents=True, exist_ok=True)
        files.write_atomic(RECORD, json.dumps([entry._asdict() for entry in sorted(entries)], indent=2) + "\n")
