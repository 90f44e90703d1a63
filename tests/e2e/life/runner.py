# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the steps with their checks, and records each attempt in results.jsonl."""

from __future__ import annotations

import json
import time
from collections.abc import Iterator, Sequence
from contextlib import ExitStack
from functools import partial
from pathlib import Path

from tests.e2e import node_client
from tests.e2e.background import in_background
from tests.e2e.pod_client import Counted
from tests.lab import cgroups
from tests.lab.paths import Paths
from tools.collection_data import numbers
from tools.make_cluster import bundle_versions

from . import checks, sequence, writes
from .attempt import Attempt
from .operations import OPERATIONS
from .sequence import Start, Step
from .site import Client, Site
from .state import State

BEGUN, OPERATED = "begun", "operated"
# It runs the clients that count failed requests, so no planned step reboots or removes it.
CLIENT_HOST = "w1"


class Runner:
    """join: False leaves out the slowest check."""

    def __init__(self, site: Site, *, join: bool = True) -> None:
        self.site, self.join, self.file = site, join, site.directory / "state.json"
        hosts = site.hosts("control_plane", "workers", "etcd")
        self.state = State.load(self.file) if self.file.exists() else State(hosts, _newer_versions(site))
        self.start = Start(self.state.hosts, len(self.state.versions))

    @property
    def steps(self) -> list[Step]:
        return [sequence.parse(text) for text in self.state.steps]

    @property
    def replay(self) -> str:
        """The steps up to the present one."""
        return " ".join(self.state.steps[: self.state.finished + 1])

    def plan(self, steps: Sequence[Step]) -> None:
        """Set the whole sequence. It must begin with the steps that have begun."""
        sequence.validate(steps, self.start)
        texts = [str(step) for step in steps]
        begun = self.state.steps[: self.state.finished + (1 if self.state.done else 0)]
        if texts[: len(begun)] != begun:
            raise ValueError(f"this cluster has already had: {' '.join(begun)}. Begin with these, or use --append")
        self.state.steps = texts
        self.state.save(self.file)

    def run(self, *, keep_going: bool = False) -> list[str]:
        """Returns the failures of the step at which it stopped. keep_going: only a failed operation stops it."""
        while self.state.finished < len(self.state.steps):
            with cgroups.favored(cgroups.detect(), Paths.from_environment().scope):
                failures = self._attempt(Attempt(self.site, self.state, self.state.finished + 1))
            if failures and not (keep_going and OPERATED in self.state.done):
                return failures
            self.advance(failed=bool(failures))
        return []

    def check(self) -> list[str]:
        """Only the checks of the step that ran last. If its operation failed, it must have been completed manually."""
        begun = bool(self.state.done)
        number = self.state.finished + 1 if begun else max(self.state.finished, 1)
        failures = self._attempt(Attempt(self.site, self.state, number, manual=True), operate=begun)
        if begun and not failures:
            self.advance(failed=False)
        return failures

    def advance(self, *, failed: bool) -> None:
        state = self.state
        if failed:
            state.failed.append(f"{state.finished + 1} ({state.steps[state.finished]})")
        state.finished, state.done, state.notes = state.finished + 1, [], {}
        state.save(self.file)

    def _attempt(self, attempt: Attempt, *, operate: bool = True) -> list[str]:
        print(f"{time.strftime('%X')} step {attempt.number} of {len(self.state.steps)}: {attempt.step}", flush=True)
        checks.remove_joiner(self.site)
        if not self.state.writes.sent:
            writes.set_up(Client(self.site))
        try:
            if operate and OPERATED not in self.state.done:
                with attempt.timed("OPERATION"):
                    attempt.failures.extend(checks.collected(partial(self._operate, attempt)))
            if not operate or OPERATED in self.state.done:
                with attempt.timed("CHECKS"):
                    attempt.failures.extend(checks.problems(attempt, join=self.join))
        finally:
            attempt.save()
        self._report(attempt)
        return attempt.failures

    def _operate(self, attempt: Attempt) -> Iterator[str]:
        """Yields lost requests. They are counted in the first attempt only, which starts on a healthy cluster."""
        site, state, step = self.site, self.state, attempt.step
        first = BEGUN not in state.done
        counted: dict[str, Counted] = {}
        if first:
            writes.send_one_of_each(Client(site), state.writes)
            attempt.finish(BEGUN)
        with ExitStack() as clients:
            if first and step.kind.planned and not step.fault:
                counted = clients.enter_context(node_client.requests(site, CLIENT_HOST, str(step)))
            if not step.kind.rewinds:
                clients.enter_context(in_background(partial(writes.keep_sending, site, state.writes)))
            OPERATIONS[step.name](attempt)
            attempt.finish(OPERATED)
        for name, one in counted.items():
            if one.failures or not one.requests:
                yield f"requests: {len(one.failures)} of {one.requests} failed at the {name}: {one.failures[:5]}"

    def _report(self, attempt: Attempt) -> None:
        result = {"number": attempt.number, "step": str(attempt.step), "failures": attempt.failures}
        with (self.site.directory / "results.jsonl").open("a") as results:
            print(json.dumps({**result, "events": attempt.events, "seconds": attempt.seconds}), file=results)
        for problem in attempt.failures:
            print(f"  FAILED {problem}")
        print(f"  Logs: {attempt.directory}" if attempt.failures else "  passed", flush=True)


def _newer_versions(site: Site) -> list[str]:
    variables = site.inventory_vars()
    bundle, present = Path(variables["kubeops_bundle"]), numbers(variables["kubeops_version"])
    # A bundle with this file has an etcd that the newer kubeadm rejects as an external one.
    if site.hosts("etcd") and (bundle / "lab-variables.json").exists():
        return []
    return sorted((version for version in bundle_versions(bundle) if numbers(version) > present), key=numbers)
