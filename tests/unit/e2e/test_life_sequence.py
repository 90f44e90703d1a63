# SPDX-License-Identifier: GPL-3.0-or-later
"""The sequences of the life test."""

from __future__ import annotations

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.playbooks import PLAYBOOKS, READS

from tests.e2e.life.operations import OPERATIONS
from tests.e2e.life.sequence import BETWEEN, KINDS, Start, Step, drawn, parse, validate

START = Start(("cp1", "cp2", "cp3", "w1", "w2"), upgrades=1)


@pytest.fixture(scope="module")
def lives():
    return [drawn(seed, 16, START) for seed in range(40)]


def test_a_seed_decides_the_sequence(lives):
    assert drawn(3, 9, START) == lives[3][:9]
    assert len({tuple(steps) for steps in lives}) == len(lives)


def test_the_printed_sequence_can_be_replayed(lives):
    for steps in lives:
        assert [parse(str(step)) for step in steps] == steps
        validate(steps, START)


def test_one_step_in_four_is_disturbed(lives):
    assert {sum(1 for step in steps if step.fault) for steps in lives} == {4}
    faults = {(step.fault, bool(step.between)) for steps in lives for step in steps if step.fault}
    assert faults == {("kill", False), ("kill", True), ("power", False), ("power", True)}


def test_seeds_reach_every_playbook_that_changes_a_cluster(lives):
    """Two of them need a cluster that was created differently."""
    changing = {playbook.name for playbook in PLAYBOOKS if playbook.effect != READS}
    reached = {step.kind.playbook for steps in lives for step in steps}
    assert reached | {*BETWEEN} == changing - {"external_ca", "take_over_cluster"}
    assert OPERATIONS.keys() == KINDS.keys()


def test_appended_steps_know_the_past():
    past = [Step("backup"), Step("upgrade"), Step("backup")]
    steps = [step for seed in range(30) for step in drawn(seed, 8, START, past)]
    assert not [step for step in steps if "upgrade" in step.name]
    for name in ("restore", "rebuild"):
        assert {0, 1, 2} <= {step.backup for step in steps if step.name == name}


def test_the_notation():
    assert parse("restore:2@power:7:cp1+backup_etcd") == Step("restore", 2, "power", 7, "cp1", "backup_etcd")


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("dance", "unknown step"),
        ("upgrade:1", "reads no backup"),
        ("upgrade@power:3", "write a step as"),
        ("upgrade@kill:3:cp1", "write a step as"),
        ("upgrade+backup_etcd", "write a step as"),
        ("upgrade@kill:3+reset_cluster", "choose from backup_etcd"),
        ("upgrade@power:3:cp9", "no host cp9"),
        ("failed_upgrade@kill:3", "cannot be disturbed"),
        ("rebuild", "no earlier step takes that backup"),
        ("backup restore:2 backup", "step 2, restore:2"),
        ("upgrade failed_upgrade", "no newer version"),
        ("add_worker add_worker", "already added"),
        ("add_worker remove_worker remove_worker", "step 3"),
    ],
)
def test_an_impossible_sequence_is_refused(text, message):
    with pytest.raises(ValueError, match=message):
        validate([parse(word) for word in text.split()], START)
