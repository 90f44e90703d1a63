# SPDX-License-Identifier: GPL-3.0-or-later
"""What the steps of test_tour.py share: their cluster, the decorator `step`, and the checks after each."""

from __future__ import annotations

import functools
import socket
import ssl
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest
from cryptography import x509

from tests.e2e.cluster import FULL, FULL_ONLY, REPO, PlaybookRun, Probe
from tests.e2e.fault_generator.access import API_PORT
from tests.e2e.life import checks, playbook, writes
from tests.e2e.life.attempt import failure
from tests.e2e.life.site import Client, Site
from tests.e2e.life.state import State
from tests.lab.paths import Paths

LOGS = REPO / ".build/reports/tour"
CALLBACKS = Path(__file__).with_name("callback_plugins")

Step = Callable[..., None]


class Tour(Site):
    """All that a step leaves for later ones is in the lab's directory, so steps can run one by one on a kept lab."""

    def __init__(self, lab_id: str) -> None:
        super().__init__(lab_id, Paths.from_environment().inventory(lab_id).with_name("tour"))
        self._state, self.record = self.directory / "state.json", self.directory / "completed"
        self.state = State.load(self._state) if self._state.exists() else State(hosts=[], versions=[])
        self.extra_environment.update(ANSIBLE_CALLBACK_PLUGINS=str(CALLBACKS), KUBEOPS_TOUR_RECORD=str(self.record))
        # The controller's own files, such as the key of the backups.
        self.home = self.directory / "home"
        self.home.mkdir(exist_ok=True)
        self.extra_environment["HOME"] = str(self.home)
        # The quick tour leaves it unset. False is not the default: it makes the variables of included roles public.
        if FULL:
            self.extra_environment["ANSIBLE_PRIVATE_ROLE_VARS"] = "true"
        self.logs, self.broken_by = LOGS, ""

    def save(self) -> None:
        self.state.save(self._state)

    def play(self, name: str, /, *options: str, **variables: object) -> PlaybookRun:
        """Run a playbook once. It must succeed."""
        log = self.logs / f"{len(list(self.logs.glob('*.log'))) + 1}-{name}.log"
        run, __ = playbook.run(self, self.command(*options, playbook=name, extra=variables), log)
        print(f"{run.seconds:4.0f} s  {name}")
        assert run.rc == 0, f"{failure(name, run)}\nSee {log}"
        return run

    def served(self, host: str, port: int = API_PORT) -> x509.Certificate:
        """The certificate that a client gets."""
        context = ssl._create_unverified_context()
        with socket.create_connection((self.address(host), port), 10) as raw, context.wrap_socket(raw) as connection:
            return x509.load_der_x509_certificate(connection.getpeercert(binary_form=True) or b"")

    @contextmanager
    def api_stays_up(self) -> Iterator[None]:
        """A client reads and writes at 10 Hz. A request may fail if its connection ends, but the next must succeed."""
        host, __, port = self.inventory_vars()["kubeops_endpoint"].rpartition(":")
        with Probe(host, int(port), of=self, writes=True).running() as probe:
            yield
        print(f"{len(probe.failures)} of {probe.requests} requests failed; longest pause {probe.longest_outage:.1f} s")
        assert probe.requests and probe.failed_in_a_row < 2, probe.failures

    def problems(self, *, new_pod: bool) -> list[str]:
        """What users would miss: their data, their application, the nodes and, if asked, a new pod with a Service."""
        client = Client(self)
        found = client.symptoms(checks.TRIAL_SECONDS) if new_pod else []
        for name, check in checks.readers(self, self.state, client).items():
            found += [f"{name}: {problem}" for problem in checks.settled(check, checks.SETTLE_SECONDS)]
        return found


def step(*playbooks: str, cluster: bool = True, new_pod: bool = False, long: bool = False) -> Callable[[Step], Step]:
    """Make a test a step. It fails unless Ansible has completed each of these playbooks, without --check.

    cluster: afterwards, the cluster must have all data and no leftovers, and gets more data.
    new_pod: it must also start a pod. That takes some seconds, so it is for steps that restart or replace something.
    long: it runs only with the long tests, and only such steps may depend on it.
    After a failed step, the tour continues if the cluster still works.
    """

    def decorate(test: Step) -> Step:
        @functools.wraps(test)
        def run(tour: Tour, **fixtures: Any) -> None:
            if tour.broken_by:
                pytest.skip(f"the cluster does not work since {tour.broken_by}")
            tour.logs = LOGS / test.__name__
            tour.logs.mkdir(parents=True, exist_ok=True)
            tour.record.write_text("")
            try:
                test(tour, **fixtures)
                assert not (idle := {*playbooks} - {*tour.record.read_text().split()}), f"did not run: {sorted(idle)}"
                if cluster:
                    assert not (found := tour.problems(new_pod=new_pod)), "\n".join(found)
                    writes.send_one_of_each(Client(tour), tour.state.writes)
            except Exception:
                if checks.collected(lambda: Client(tour).symptoms(checks.TRIAL_SECONDS)):
                    tour.broken_by = test.__name__
                raise
            finally:
                tour.save()

        marked: Step = pytest.mark.playbooks(*playbooks)(run)
        return FULL_ONLY(marked) if long else marked

    return decorate
