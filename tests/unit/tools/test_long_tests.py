# SPDX-License-Identifier: GPL-3.0-or-later
"""The command of the long tests, in a git repository of its own."""

from __future__ import annotations

import fcntl
import os
import sys
from collections import Counter

import pytest

from tools import long_record, long_tests, paths, run_tests
from tools.run_tests import Result, Suite


class Checkout:
    """Its parts end as `outcomes` says. None stands for Ctrl-C."""

    def __init__(self, directory, monkeypatch):
        self.record, self.monkeypatch, self.ran = directory / "record.json", monkeypatch, []
        self.outcomes = {name: Result(passed=1) for name in "abc"}
        (directory / "git").mkdir()
        monkeypatch.setattr(paths, "ROOT", directory / "git")
        monkeypatch.setattr(run_tests, "REPORTS", directory)
        monkeypatch.setattr(long_tests, "parts", lambda: [Suite(name, self.part) for name in self.outcomes])
        monkeypatch.setenv(run_tests.FULL, "")
        monkeypatch.setenv("GIT_CONFIG_GLOBAL", os.devnull)
        long_record.git("init")
        (paths.ROOT / "tracked").touch()
        long_record.git("add", "tracked")
        self.commit()

    def commit(self):
        long_record.git("-c", "user.name=test", "-c", "user.email=test@localhost", "commit", "--allow-empty", "-m.")

    def part(self, suite, _limit):
        assert os.environ[run_tests.FULL]
        self.ran.append(suite.name)
        if self.outcomes[suite.name] is None:
            raise KeyboardInterrupt
        return self.outcomes[suite.name]

    def run(self, *arguments):
        """The exit code, and the parts that ran."""
        self.ran.clear()
        self.monkeypatch.setattr(sys, "argv", ["long", f"--record={self.record}", *arguments])
        return long_tests.main(), "".join(self.ran)


@pytest.fixture
def checkout(tmp_path, monkeypatch):
    return Checkout(tmp_path, monkeypatch)


def test_a_stopped_run_continues_and_repeats_failures_last(checkout):
    checkout.outcomes.update(a=Result(passed=3, failed=["test_x"]), c=None)
    with pytest.raises(KeyboardInterrupt):
        checkout.run()
    checkout.outcomes["c"] = Result(passed=1)
    assert checkout.run() == (1, "ca")
    checkout.outcomes["a"] = Result(passed=4)
    assert [checkout.run(), checkout.run(), checkout.run("--again", "c", "b")] == [(0, "a"), (0, ""), (0, "cb")]


def test_results_of_earlier_commits_count_only_on_request(checkout):
    checkout.run("a")
    checkout.commit()
    checkout.run("b")
    checkout.commit()
    assert checkout.run("--since=HEAD~") == (0, "ca")
    assert checkout.run() == (0, "b")


@pytest.mark.parametrize("file", ["tracked", "untracked"])
def test_each_uncommitted_change_is_another_revision(checkout, file):
    checkout.run()
    for text in ("one", "two"):
        (paths.ROOT / file).write_text(text)
        assert [checkout.run(), checkout.run()] == [(0, "abc"), (0, "")]


def test_a_skipped_part_has_not_passed(checkout, capsys):
    checkout.outcomes["b"] = Result(skipped=Counter({"needs root": 2}))
    assert [checkout.run("a", "b"), checkout.run("b")] == [(0, "ab"), (1, "b")]
    capsys.readouterr()
    assert checkout.run("--list") == (0, "")
    rows = [" ".join(line.split()[:3]) for line in capsys.readouterr().out.splitlines()[2:]]
    commit = long_record.revision()
    assert rows == [f"a passed {commit}", f"b skipped {commit}", "skipped 2: needs", "c not run", "2 of 3"]


def test_a_run_that_is_out_of_time_is_no_success(checkout):
    checkout.run("a")
    assert checkout.run("--minutes=0") == (1, "")


@pytest.mark.parametrize(("argument", "record"), [("typo", "{}"), ("--since=typo", "{}"), ("a", "{"), ("a", "[1]")])
def test_bad_input_runs_nothing(checkout, argument, record):
    checkout.record.write_text(record)
    with pytest.raises(SystemExit):
        checkout.run(argument)
    assert (checkout.ran, checkout.record.read_text()) == ([], record)


def test_a_second_run_is_refused(checkout):
    with (run_tests.REPORTS / "long.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        with pytest.raises(SystemExit, match="already running"):
            checkout.run()


def test_every_test_file_is_in_a_part():
    covered = {paths.ROOT / folder for part in long_tests.parts() for folder in part.folders}
    assert [file for file in paths.ROOT.glob("tests/**/test_*.py") if covered.isdisjoint((file, *file.parents))] == []


def test_the_shared_cluster_is_removed_only_after_a_failure_and_around_its_parts(checkout, monkeypatch):
    checkout.outcomes.update(b=Result(failed=["test_x"]), d=Result(passed=1))
    monkeypatch.setenv(long_tests.KEEP, "")
    monkeypatch.setattr(long_tests, "SHARING", ("a", "b", "c"))
    monkeypatch.setattr(long_tests, "remove_shared_cluster", lambda: checkout.ran.append("-"))
    assert checkout.run() == (1, "d-ab-c-")
    assert not os.environ[long_tests.KEEP]
    monkeypatch.setenv(long_tests.KEEP, "1")
    assert checkout.run() == (1, "b")


def test_the_parts_that_share_a_cluster_exist():
    assert {part.name for part in long_tests.parts()} >= set(long_tests.SHARING)


def test_shares_have_every_part_once(checkout):
    assert [checkout.run("--again", "--share", share) for share in ("1/2", "2/2")] == [(0, "ac"), (0, "b")]


@pytest.mark.parametrize("share", ["0/2", "3/2", "2", "4/4"])
def test_a_share_that_is_wrong_or_empty_is_refused(checkout, share):
    with pytest.raises(SystemExit):
        checkout.run("--share", share)
