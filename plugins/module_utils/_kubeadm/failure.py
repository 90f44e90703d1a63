# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Says why the kubelet or a static pod failed, from what that component has logged since it was restarted."""

from __future__ import annotations

import json
import re
from collections.abc import Sequence
from dataclasses import dataclass

from .._core.errors import VERBOSE, KubeopsError
from .._core.runner import Runner
from .._host.runtime import cri
from . import containers, logs
from .local_health import KUBELET

JOURNAL_LINES = "2000"
SECONDS = 15.0
# klog's header, and what Kubernetes' components put around the error that ends them.
_HEADER = re.compile(r"^[IWEF]\d{4} [\d:.]+ +\d+ \S+\] |^Error: ")
_COMMAND_FAILED = re.compile(r'^"command failed" err=(".*")$')


@dataclass(frozen=True)
class Attempt:
    """What a component has logged, without secrets. reason: the line that explains its failure, if there is one."""

    reason: str = ""
    log: tuple[str, ...] = ()

    def error(self, name: str, outcome: str, fix: str) -> KubeopsError:
        """The error, which starts with the reason. outcome: what the component did, as the rest of a sentence."""
        what, seen = (f"{name}: {self.reason}", f"it {outcome}") if self.reason else (f"{name} {outcome}", "")
        return KubeopsError(what, seen, fix, {VERBOSE: list(self.log)})


def observe(runner: Runner, name: str, since: float) -> Attempt:
    """Read the logs before a rollback replaces them. since: when it was restarted, in seconds since the epoch."""
    try:
        if name == KUBELET:
            return of_log(_journal(runner, since), exited=False)
        runtime = cri.local(SECONDS)
        own = [
            container
            for container in runtime.containers()
            if (container.namespace, container.name) == (containers.NAMESPACE, name)
        ]
        started = [container for container in own if container.began >= since]
        if not started:
            return of_log([line for line in _journal(runner, since) if _is_about(line, name)], exited=True)
        last = max(started, key=lambda container: (container.exited, container.began))
        return of_log(runtime.log(last.id), exited=last.exited)
    except KubeopsError:
        return Attempt()  # a missing log must not hide the failure


def of_log(lines: Sequence[str], *, exited: bool) -> Attempt:
    """Find the reason (pure). A process that still runs logs harmless errors, so only a fatal line counts."""
    reason = logs.failure_reason(lines) if exited else logs.exit_reason(lines)
    shown = logs.errors(logs.entry(0, line) for line in lines)
    return Attempt(logs.entry(0, message(reason))["text"], tuple(line["text"] for line in shown))


def message(line: str) -> str:
    """A line of klog or zap, without its time, level and source position (pure)."""
    text = _HEADER.sub("", line.strip())
    quoted = _COMMAND_FAILED.match(text)
    try:
        parsed = json.loads(quoted[1] if quoted else text)
    except ValueError:
        return text
    if isinstance(parsed, dict):
        return ": ".join(str(parsed[key]) for key in ("msg", "error", "err") if parsed.get(key)) or text
    return " ".join(str(parsed).split())


def _is_about(line: str, name: str) -> bool:
    """Whether the kubelet reports an error with this pod's manifest, image, volumes or container."""
    return line.startswith("E") and "mirror pod" not in line and re.search(rf"/{name}(-|\.yaml)", line) is not None


def _journal(runner: Runner, since: float) -> list[str]:
    argv = ["journalctl", "-u", KUBELET, f"--since=@{since:.6f}", "-n", JOURNAL_LINES, "-o", "cat", "--no-pager", "-q"]
    return runner.run(argv, check=False, timeout=SECONDS).stdout.splitlines()
