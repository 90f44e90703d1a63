# SPDX-License-Identifier: GPL-3.0-or-later
"""Every playbook has a step in the tour, or a reason why not. A step cannot claim a playbook that did not run."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace

import pytest

from tests.e2e import test_tour as steps
from tests.e2e import tour
from tests.e2e.cluster import FULL_ONLY
from tools import paths


def test_every_playbook_is_in_the_tour_or_has_a_reason():
    marks = [getattr(test, "pytestmark", []) for name, test in vars(steps).items() if name.startswith("test_")]
    assert all(list(others) in ([], [FULL_ONLY.mark]) for __, *others in marks), "only the long tests may be skipped"
    assert {mark.name for mark, *__ in marks} == {"playbooks"}, "only steps"
    toured = {name for mark, *__ in marks for name in mark.args}
    playbooks = {file.stem for file in (paths.ROOT / "playbooks").glob("*.yml")}
    assert steps.NOT_IN_THE_TOUR.keys() == playbooks - toured, "add a step to tests/e2e/test_tour.py"
    assert toured <= playbooks
    in_every_run = {name for mark, *long in marks if not long for name in mark.args}
    assert steps.ONLY_IN_THE_LONG_TOUR.keys() == toured - in_every_run, "add a step without long=True"


@pytest.mark.parametrize(
    ("task", "options", "counts"), [("debug", [], True), ("debug", ["--check"], False), ("fail", [], False)]
)
def test_only_a_completed_run_counts(task, options, counts, tmp_path, monkeypatch):
    playbook, record = tmp_path / "claimed.yml", tmp_path / "record"
    playbook.write_text(f"- {{hosts: localhost, gather_facts: false, tasks: [{task}: {{}}]}}")
    environment = {**os.environ, "ANSIBLE_CALLBACK_PLUGINS": str(tour.CALLBACKS), "KUBEOPS_TOUR_RECORD": str(record)}
    monkeypatch.setattr(tour, "LOGS", tmp_path)
    monkeypatch.setattr(tour, "Client", lambda site: SimpleNamespace(symptoms=lambda seconds: []))
    site = SimpleNamespace(broken_by="", record=record, save=lambda: None)

    @tour.step("claimed", cluster=False)
    def claim(site):
        command = [Path(sys.executable).with_name("ansible-playbook"), playbook, *options]
        subprocess.run(command, env=environment, stdin=subprocess.DEVNULL, capture_output=True, check=False)

    if counts:
        claim(site)
    else:
        with pytest.raises(AssertionError, match=r"did not run: \['claimed'\]"):
            claim(site)
