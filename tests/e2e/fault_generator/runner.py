# SPDX-License-Identifier: GPL-3.0-or-later
"""Causes a fault, diagnoses it, runs the printed commands, tries the cluster, and undoes what is left."""

from __future__ import annotations

import contextlib
import json
import os
import re
import shlex
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import asdict, dataclass, field
from pathlib import Path

from tests.e2e.cluster import REPO
from tests.e2e.repairs import MAX_COMMANDS, printed

from .access import Access, ClusterError, Object
from .damage import Fault, restart_addons
from .discovery import discover
from .generated import faults_of, word
from .listed import listed
from .live import live
from .reported import reported
from .user import HEALTH_PORTS, Trial

# The diagnosis starts after this time, and is cancelled if the cluster recovers by itself.
SYMPTOM_SECONDS = 4
# A slow restart or leader election must not count against the diagnosis.
TRANSIENT_SECONDS = 45
COMMAND_SECONDS = 240  # a repair may wait a minute for the clients of the API to reconnect
RECOVERY_SECONDS = 60
UNDO_SECONDS = 180
COMMAND_FIELDS = ("commands", "inspect", "undo")


@dataclass
class Result:
    """One line of results.jsonl. remaining: the symptoms after the commands. rc of a command: None after a timeout."""

    fault: str
    category: str
    effect: bool = False
    right_cause: bool = False
    ended: bool = False
    nothing_wrong: bool = False
    rules: list[str] = field(default_factory=list)
    not_named: list[str] = field(default_factory=list)
    commands: list[Object] = field(default_factory=list)
    symptoms: dict[str, str] = field(default_factory=dict)
    remaining: dict[str, str] = field(default_factory=dict)
    seconds: dict[str, float] = field(default_factory=dict)
    error: str = ""
    files: str = ""
    source: str = ""

    @contextlib.contextmanager
    def timed(self, stage: str) -> Iterator[None]:
        started = time.monotonic()
        yield
        self.seconds[stage] = round(self.seconds.get(stage, 0) + time.monotonic() - started, 1)


def score(results: Sequence[Result]) -> dict[str, int]:
    effective = [result for result in results if result.effect]
    counted = ("effect", "right_cause", "ended", "nothing_wrong")
    return {"faults": len(results), **{key: sum(getattr(each, key) for each in effective) for key in counted}}


def not_named(fault: Fault, finding: Object) -> list[str]:
    """What the finding lacks. Commands do not count, nor does a host in the evidence or fix, which may be a peer."""

    def text(*without: str) -> str:
        return json.dumps([value for key, value in finding.items() if key not in (*COMMAND_FIELDS, *without)])

    missing = [name for name in fault.names if not re.search(name, text().replace("\\n", " "), re.IGNORECASE)]
    host = fault.damage.host
    if host and not re.search(word(host), text("evidence", "fix")):
        missing.append(host)
    return missing


class Runner:
    """options: for ansible-playbook. Without diagnose, faults are only caused, tried and undone."""

    def __init__(self, access: Access, options: Sequence[str] = (), diagnose: bool = True) -> None:
        self.access, self.options, self.diagnose = access, options, diagnose
        targets = discover(access)
        services = [target for target in targets if target.category == "service"]
        self.units = {host: [each.name for each in services if each.host == host] for host in access.addresses}
        self.generated = {fault.name: fault for target in targets for fault in faults_of(target)}
        self.listed, self.reported = list(listed(self.generated)), list(reported(access))
        self.live = list(live(access))
        self.faults = {**self.generated, **{one.name: one for one in (*self.listed, *self.reported, *self.live)}}
        self._log, self._pending = access.directory / "results.jsonl", access.directory / "pending"

    def results(self) -> list[Result]:
        lines = self._log.read_text().splitlines() if self._log.exists() else []
        return [Result(**json.loads(line)) for line in lines]

    def run(self, faults: Iterable[Fault], effects: int | None = None) -> list[Result]:
        """Try the faults that have no result yet, until so many have had an effect."""
        if self._pending.exists():
            self._undo(self.faults[self._pending.read_text()], Result("", "", effect=True))
        else:
            self._recover("")
        for fault in faults:
            results = self.results()
            if effects is not None and score(results)["effect"] >= effects:
                break
            if all(result.fault != fault.name for result in results):
                self._attempt(fault, len(results) + 1)
        return self.results()

    def _attempt(self, fault: Fault, number: int) -> None:
        files = self.access.directory / re.sub(r"[^\w.]+", "-", f"{number:03}-{fault.name}")
        result = Result(fault.name, fault.category, files=str(files), source=fault.source)
        self._pending.write_text(fault.name)
        try:
            self._examine(fault, result)
        except BaseException:
            fault.damage.undo(self.access, repaired=False)
            raise
        try:
            with result.timed("undo"):
                self._undo(fault, result)
        finally:
            line = json.dumps(asdict(result))
            with self._log.open("a") as log:
                print(line, file=log)
            print(line, flush=True)

    def _examine(self, fault: Fault, result: Result) -> None:
        with result.timed("cause"):
            fault.damage.cause(self.access)
            time.sleep(fault.delay)
        transient_until = time.monotonic() + TRANSIENT_SECONDS
        trial = Trial(self.access, self.units, fault.pod_host)
        with result.timed("effect"):
            if trial.passes(SYMPTOM_SECONDS):
                return
        commands, patience = [], 0.0
        if self.diagnose:
            with result.timed("diagnosis"):
                commands = self._diagnose(fault, trial, result)
            if not result.right_cause:
                patience = transient_until - time.monotonic()
        with result.timed("effect"):
            result.effect = bool(trial.symptoms) and not (patience > 0 and trial.passes(patience))
        result.symptoms = trial.symptoms
        if result.effect:
            self._repair(fault, commands[:MAX_COMMANDS], result)

    def _diagnose(self, fault: Fault, trial: Trial, result: Result) -> list[str]:
        """Judge the first finding, and return the printed commands."""
        dest, log = Path(result.files, "findings.json"), Path(result.files, "diagnosis.log")
        dest.parent.mkdir(exist_ok=True)
        dest.unlink(missing_ok=True)
        playbook = ["ansible-playbook", "-i", str(self.access.cluster.inventory), "kubeops.cluster.diagnose_cluster"]
        line = shlex.join([*playbook, *self.options, "-e", f"kubeops_json={dest}"])
        rc = self._shell(line, log, cancel=trial.passes)
        if not trial.symptoms:
            return []
        if rc != 0 or not dest.exists():
            result.error = f"diagnose_cluster failed or timed out (exit status {rc})"
            return []
        findings, output = json.loads(dest.read_text()), log.read_text()
        if re.search(r"changed=[1-9]", output):
            result.error = "diagnose_cluster reported a change"
        result.rules = [finding["rule"] for finding in findings]
        result.nothing_wrong = not findings or "Tested: " in output
        result.not_named = not_named(fault, findings[0] if findings else {})
        result.right_cause = not result.not_named
        return list(dict.fromkeys(printed(output, "Run")))

    def _repair(self, fault: Fault, commands: list[str], result: Result) -> None:
        for number, command in enumerate(commands, 1):
            with result.timed("commands"):
                rc = self._shell(command, Path(result.files, f"command-{number}.log"))
            result.commands.append({"line": command, "rc": rc})
            trial = Trial(self.access, self.units, fault.pod_host)
            with result.timed("trial"):
                works = trial.passes(RECOVERY_SECONDS if rc == 0 and number == len(commands) else SYMPTOM_SECONDS)
            result.ended, result.remaining = works and rc == 0, trial.symptoms
            if works:
                return

    def _shell(self, line: str, log: Path, cancel: Callable[[], bool] = lambda: False) -> int | None:
        """The exit status, or None if the command was cancelled or took too long."""
        path = f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}"
        deadline = time.monotonic() + COMMAND_SECONDS
        with log.open("w") as output:
            process = subprocess.Popen(
                ["bash", "-c", line], cwd=REPO, env={**self.access.cluster.environment, "PATH": path},
                stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.STDOUT, start_new_session=True,
            )  # fmt: skip
        try:
            while time.monotonic() < deadline:
                with contextlib.suppress(subprocess.TimeoutExpired):
                    return process.wait(4)
                if cancel():
                    break
            return None
        finally:
            # Ansible passes SIGTERM on to its workers, which have sessions of their own.
            for each in (signal.SIGTERM, signal.SIGKILL):
                if process.poll() is None:
                    os.killpg(process.pid, each)
                    with contextlib.suppress(subprocess.TimeoutExpired):
                        process.wait(3)

    def _undo(self, fault: Fault, result: Result) -> None:
        disturbed = fault.damage.undo(self.access, repaired=result.ended or not result.effect)
        if disturbed or (result.effect and not result.ended):
            self._recover(fault.pod_host)
        self._pending.unlink()

    def _recover(self, host: str) -> None:
        """Wait for a working cluster, and restart the pods that may be in a long back-off."""
        deadline = time.monotonic() + UNDO_SECONDS
        while not (trial := Trial(self.access, self.units, host)).passes(30):
            if time.monotonic() > deadline:
                raise ClusterError(f"the cluster does not work without a fault: {trial.symptoms}")
            print(f"Still waiting for: {trial.symptoms}", file=sys.stderr, flush=True)
            for name in self.access.control_planes:
                failed = [pod for pod in ("kube-apiserver", *HEALTH_PORTS) if f"{pod} on {name}" in trial.symptoms]
                self.access.restart_pods(name, failed)
            if "add-ons" in trial.symptoms:
                with contextlib.suppress(ClusterError):
                    restart_addons(self.access, ["kube-dns", "kube-proxy"])
