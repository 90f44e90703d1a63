# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs kubeadm, and explains it when it fails."""

from __future__ import annotations

import itertools
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from .._core import clock, files, paths
from .._core.errors import KubeopsError
from .._core.runner import Runner
from .._host.runtime import cri
from .._kube import kubeconfig
from . import journal, output, probe, v1beta3

JOURNAL_LINES = "60"
LOG_LINES = 20


def run(
    runner: Runner, argv: Sequence[str], timeout: float, env: Mapping[str, str] | None = None
) -> list[output.Phase]:
    """Run kubeadm, which inherits the node's lock, and return its phases.

    Raises KubeopsError with cause and evidence.
    """
    start, began = clock.monotonic(), clock.now().timestamp()
    lines: list[tuple[float, str]] = []
    result = runner.run(
        ["kubeadm", *argv],
        env=env,
        timeout=timeout,
        check=False,
        on_line=lambda line: lines.append((clock.monotonic() - start, line)),
        pass_fds=journal.descriptors(),
    )
    phases = output.phases(lines, result.seconds)
    if result.rc < 0:
        raise KubeopsError(
            f"kubeadm {_label(argv)} was killed by signal {-result.rc}",
            seen="phases so far: " + ", ".join(phase.name for phase in phases),
            fix="run again: the run resumes if that is safe, and otherwise refuses and lists the options",
            details={"phases": describe(phases)},
        )
    if result.rc != 0:
        journal.failed(output.error(result.stderr or result.stdout))
        raise _failure(runner, argv, result.stderr or result.stdout, phases, began)
    return phases


@contextmanager
def config_file(text: str, version: str = "") -> Iterator[str]:
    """Yield the path of a configuration on tmpfs that only root can read, and remove it.

    It is converted for an old kubeadm. version: that of kubeadm, if the text has no kubernetesVersion.
    """
    with private_file(v1beta3.for_kubeadm(text, version)) as path:
        yield path


@contextmanager
def private_file(text: str) -> Iterator[str]:
    """Yield the path of a file on tmpfs that only root can read, and remove it."""
    Path(paths.RUN).mkdir(mode=0o700, parents=True, exist_ok=True)
    with tempfile.NamedTemporaryFile("w", dir=paths.RUN, suffix=".yaml", encoding="utf-8") as handle:
        handle.write(text)
        handle.flush()
        yield handle.name


def version(runner: Runner, kubeadm: str = "kubeadm") -> str:
    """Return the version of a kubeadm binary, with its v."""
    return runner.run([kubeadm, "version", "--output", "short"], timeout=60).stdout.strip()


def validate(runner: Runner, path: str) -> None:
    """Run kubeadm config validate; raises KubeopsError with what it rejects."""
    result = runner.run(["kubeadm", "config", "validate", "--config", path], check=False, timeout=30)
    if result.rc != 0:
        raise KubeopsError(
            "kubeadm rejects the configuration",
            seen=output.error(result.stderr),
            fix="correct the variable that sets this field; also check kubeops_kubeadm_extra, which is merged in last",
        )


def describe(phases: Sequence[output.Phase]) -> list[dict[str, Any]]:
    """Return phases as plain data for results."""
    return [{"name": phase.name, "seconds": phase.seconds} for phase in phases]


def _failure(
    runner: Runner, argv: Sequence[str], stderr: str, phases: Sequence[output.Phase], began: float
) -> KubeopsError:
    message = output.error(stderr)
    cause, fix = output.likely_cause(message)
    evidence = _evidence(runner, began)
    return KubeopsError(
        f"kubeadm {_label(argv)} failed" + (f", likely because {cause}" if cause else ""),
        seen=message + _last_output(evidence),
        fix=fix,
        details={
            "failed_phase": output.failed_phase(stderr),
            "likely_cause": cause,
            "phases": describe(phases),
            "evidence": evidence,
        },
    )


def _evidence(runner: Runner, began: float) -> dict[str, Any]:
    """Return the kubelet's health and last errors, and the last log of the container that died in this attempt."""
    config = files.read_text(paths.KUBELET_CONFIG)
    return {
        "kubelet_healthy": None if config is None else probe.healthy(kubeconfig.kubelet_health_url(config)),
        "kubelet_log": output.error_lines(
            _quietly(runner, ["journalctl", "-u", "kubelet", "-n", JOURNAL_LINES, "-o", "cat", "--no-pager"])
        ),
        "dead_container": _dead_container(began),
    }


def _dead_container(began: float) -> dict[str, Any]:
    """The newest control plane container since `began` that exited; empty if none did, or the runtime is down."""
    runtime = cri.local(15.0)
    try:
        dead = [found for found in runtime.containers() if found.exited and found.namespace == "kube-system"]
        last = [found for found in dead if found.began >= began][-1]
        log = runtime.log(last.id)
    except (KubeopsError, IndexError):
        return {}
    return {"name": last.name, "attempt": last.attempt, "log": output.error_lines("\n".join(log[-LOG_LINES:]))}


def _quietly(runner: Runner, argv: Sequence[str]) -> str:
    """Evidence is gathered after a failure: whatever is missing must not hide it."""
    try:
        result = runner.run(argv, check=False, timeout=15)
    except KubeopsError:
        return ""
    return (result.stdout or result.stderr) if result.rc == 0 else ""


def _label(argv: Sequence[str]) -> str:
    """The sub-commands without options: "init phase upload-certs"."""
    return " ".join(itertools.takewhile(lambda word: not word.startswith("-"), argv))


def _last_output(evidence: dict[str, Any]) -> str:
    dead = evidence["dead_container"]
    if dead and dead["log"]:
        return f"\nLast log of {dead['name']}: {dead['log'][-1]}"
    if evidence["kubelet_healthy"] is False and evidence["kubelet_log"]:
        return f"\nLast log of the kubelet: {evidence['kubelet_log'][-1]}"
    return ""
