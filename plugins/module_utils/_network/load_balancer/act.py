# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carries out a plan for the load balancer of one node."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from pathlib import Path

from ..._core import clock, files, paths
from ..._core.errors import KubeopsError
from ..._core.plan import Plan
from ..._core.runner import Runner
from . import first_states, probe
from .model import CHECK_SCRIPT, FIRST_STATES, HAPROXY_CONFIG, KEEPALIVED_CONFIG, File, Service

SETTLE_SECONDS = 60.0
RELOAD_SECONDS = 10.0
# The path of the file to validate is appended.
VALIDATORS: dict[str, tuple[str, ...]] = {
    HAPROXY_CONFIG: ("haproxy", "-c", "-f"),
    KEEPALIVED_CONFIG: ("keepalived", "--config-test", "--use-file"),
}


def validate(runner: Runner, plan: Plan) -> None:
    """Let each installed daemon validate its new configuration. No file is replaced."""
    for file in _writes(plan):
        command = VALIDATORS.get(file.path)
        if command and runner.which(command[0]) and _can_judge(file):
            _validate(runner, file, command)


def carry_out(runner: Runner, plan: Plan, wanted: Service, states: str) -> None:
    """Write all files, then change the services in the plan's order.

    wanted: the haproxy settings. states: the initial API server states, kept until haproxy runs with its new
    configuration.
    """
    # keepalived's validation requires that the check script exists.
    _write(file for file in _writes(plan) if file.path not in VALIDATORS)
    validate(runner, plan)
    _write(file for file in _writes(plan) if file.path in VALIDATORS)
    # systemctl enable reloads systemd every time, so call it only once.
    enabled = [step.target for step in plan.steps if step.action == "enable"]
    if enabled:
        _systemctl(runner, "enable", *enabled)
    files.write_atomic(FIRST_STATES, states)
    for step in plan.steps:
        if step.action in ("start", "reload"):
            _systemctl(runner, step.action, step.target)
    clock.until(lambda: probe.running_fingerprint() == wanted.fingerprint, RELOAD_SECONDS, 0.1)
    files.write_atomic(FIRST_STATES, first_states.NOTHING)


def settle(replan: Callable[[], Plan]) -> None:
    """Wait until observing again finds nothing left to do."""
    left = clock.watch(replan, lambda plan: not plan.steps, SETTLE_SECONDS, 0.2).steps
    if left:
        raise KubeopsError(
            "haproxy or keepalived did not pick up its new configuration",
            seen="; ".join(f"{step.action} {step.target}: {step.reason}" for step in left),
            fix=f"check journalctl -u {left[0].target if left[0].action != 'write' else 'haproxy'}, then run again",
        )


def _writes(plan: Plan) -> list[File]:
    return [step.data["file"] for step in plan.steps if step.action == "write"]


def _can_judge(file: File) -> bool:
    """keepalived rejects a missing script, and in check mode the script may not exist yet."""
    return file.path != KEEPALIVED_CONFIG or Path(CHECK_SCRIPT).exists()


def _write(wanted: Iterable[File]) -> None:
    for file in wanted:
        Path(file.path).parent.mkdir(mode=0o755, parents=True, exist_ok=True)
        files.write_atomic(file.path, file.content, file.mode, backup=True)


def _validate(runner: Runner, file: File, command: tuple[str, ...]) -> None:
    Path(paths.RUN).mkdir(mode=0o700, exist_ok=True)
    candidate = f"{paths.RUN}/{Path(file.path).name}.candidate"
    files.write_atomic(candidate, file.content, 0o600)
    try:
        result = runner.run([*command, candidate], check=False, timeout=30)
    finally:
        files.remove(candidate)
    if result.rc != 0:
        raise KubeopsError(
            f"{command[0]} rejects the new configuration; {file.path} was not changed",
            seen=(result.stderr + result.stdout).strip()[-2000:],
            fix="correct the load_balancer_* variable for the setting in this error",
        )


def _systemctl(runner: Runner, action: str, *units: str) -> None:
    # Both have native units. Debian would also enable their init scripts, and reload systemd twice for each.
    result = runner.run(["systemctl", action, *units], env={"SYSTEMCTL_SKIP_SYSV": "1"}, check=False, timeout=60)
    if result.rc == 0:
        return
    journal = runner.run(["journalctl", "--no-pager", "-o", "cat", "-n", "15", "-u", units[0]], check=False)
    raise KubeopsError(
        f"systemctl {action} {' '.join(units)} failed",
        seen=f"{result.stderr.strip()}\n{journal.stdout.strip()}",
        fix="correct the error in this journal excerpt, then run again",
    )
