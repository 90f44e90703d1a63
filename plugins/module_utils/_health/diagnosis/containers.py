# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The containers of system pods, and the end of their logs. Logs are read without the runtime. Read-only."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterable
from contextlib import suppress
from pathlib import Path
from typing import Any

from ..._core.errors import KubeopsError
from ..._host.runtime import cri
from ..._kubeadm import logs
from . import given_values, redaction

TIMEOUT = 5.0
LOGS = "/var/log/pods"
LOG_LINES = 12
# A container that still runs, and has not repeated an error in this time, has got over it.
RECENT_SECONDS = 330
# A Go program that crashes can print the stacks of thousands of goroutines after the reason.
CRASH_BYTES = 2 * 1024 * 1024
# The namespaces of the control plane and of CNI plugins.
NAMESPACES = ("kube-system", "kube-flannel", "calico-system")
_POD = re.compile(rf"^({'|'.join(NAMESPACES)})_(?P<pod>[^_]+)_")


def collect(now: float) -> dict[str, dict[str, Any]]:
    """By container name: pod, running (None if the runtime is down), attempt and log.

    A running container also has crash: the line with which it or its previous attempt exited, if there is one.
    """
    listed = _listed()
    found = {name: {**entry, "log": []} for name, entry in (listed or {}).items()}
    secrets = {name: entry.pop("given", ()) for name, entry in found.items()}
    for name, path in newest_logs(Path(LOGS)).items():
        entry = found.setdefault(
            name, {"pod": "", "running": None if listed is None else False, "attempt": 0, "log": []}
        )
        given = secrets.get(name, ())
        if entry["running"]:
            failures = _lines(path, now, cri.log_tail, given, logs.is_error)
            recent = (line for line in failures if line["age"] <= RECENT_SECONDS)
            entry["log"] = logs.errors(recent, LOG_LINES)
            # It may have exited since the containers were listed.
            previous, own = (_crash(path.with_name(f"{entry['attempt'] - back}.log"), now, given) for back in (1, 0))
            entry["crash"] = own or previous
        else:
            entry["log"] = logs.ending(_last_exit(path, now, given), LOG_LINES)
    return found


def _crash(path: Path, now: float, given: Collection[str]) -> list[dict[str, Any]]:
    with suppress(FileNotFoundError):  # most logs have none, and masking them is slow
        if not logs.exit_reason(cri.log_lines(_crash_tail(path))):
            return []
    lines = _lines(path, now, _crash_tail, given)
    reason = logs.exit_reason([line["text"] for line in lines])
    return [line for line in lines if line["text"] == reason][-1:]


def _last_exit(path: Path, now: float, given: Collection[str]) -> list[dict[str, Any]]:
    """The next attempt of a crash loop may have started since the containers were listed."""
    lines = _lines(path, now, _crash_tail, given)
    starting = not lines or (lines[-1]["age"] <= 0 and not logs.exit_reason([line["text"] for line in lines]))
    if starting and path.stem.isdigit():
        return _lines(path.with_name(f"{int(path.stem) - 1}.log"), now, _crash_tail, given) or lines
    return lines


def _lines(
    path: Path, now: float, tail: Callable[[Path], str], given: Collection[str], wanted: Callable[[str], bool] = bool
) -> list[dict[str, Any]]:
    def cleaned(line: str) -> str:
        return redaction.quotable(line, redaction.spans_of_pod(str(path), line, given))

    try:
        return logs.from_container(tail(path), now - path.stat().st_mtime, cleaned, wanted)
    except FileNotFoundError:
        return []  # the kubelet removes the logs of old containers at any time


def _crash_tail(path: Path) -> str:
    """The end of a log, extended backwards if it consists of stack traces."""
    tail = cri.log_tail(path)
    if "goroutine " not in tail:
        return tail
    with path.open("rb") as file:
        file.seek(max(0, path.stat().st_size - CRASH_BYTES))
        text = file.read().decode("utf-8", "replace")
    stacks = text.find("goroutine ", max(text.rfind("panic: "), text.rfind("fatal error: "), 0))
    return text[max(0, stacks - cri.LOG_TAIL) : stacks].rpartition("\n")[0] if stacks > 0 else tail


def _listed() -> dict[str, dict[str, Any]] | None:
    try:
        listed, given = of_runtime()
    except KubeopsError:
        return None
    return {name: {**entry, "given": given.get(name, ())} for name, entry in parse(listed).items()}


def of_runtime() -> tuple[list[cri.Container], dict[str, set[str]]]:
    """The containers of system pods, and by container name the values that their logs must not show."""
    runtime = cri.local(TIMEOUT)
    listed = [container for container in runtime.containers() if container.namespace in NAMESPACES]
    return listed, given_values.read(runtime, listed)


def parse(listed: Iterable[cri.Container]) -> dict[str, dict[str, Any]]:
    """The newest container of each name, from a list that has the oldest first."""
    return {
        found.name: {"pod": found.pod, "running": found.running, "attempt": found.attempt}
        for found in listed
        if found.namespace in NAMESPACES
    }


def newest_logs(root: Path) -> dict[str, Path]:
    """The most recently written log file, by container name."""
    written: list[tuple[float, Path]] = []
    for pod in root.iterdir() if root.is_dir() else ():
        for path in pod.glob("*/*.log") if _POD.match(pod.name) else ():
            with suppress(FileNotFoundError):  # just removed, or a link to the log of a removed Docker container
                written.append((path.stat().st_mtime, path))
    return {path.parent.name: path for _time, path in sorted(written)}
