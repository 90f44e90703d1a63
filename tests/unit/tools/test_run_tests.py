# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

import os
import subprocess
import sys
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from tools import lint, run_tests
from tools.run_tests import Result, Suite, exit_code, read_junit, summary, table

SANITY = [f"sanity {name}" for name in ("pylint", "pep8", "yamllint", "ansible-doc", "import")]
REPORT = """\
<testsuites><testsuite name="pytest">
  <testcase name="a"/>
  <testcase name="b"/>
  <testcase classname="e2e.test_x" name="c"><failure message="no"/></testcase>
  <testcase classname="e2e.test_x" name="d"><error message="set-up"/></testcase>
  <testcase name="e"><skipped type="pytest.skip" message="needs root"/></testcase>
  <testcase name="f"><skipped type="pytest.skip" message="needs root"/></testcase>
  <testcase name="g"><skipped message="collection skipped">('/test_g.py', 8, 'Skipped: no parser')</skipped></testcase>
</testsuite></testsuites>
"""


def test_junit_report(tmp_path: Path):
    report = tmp_path / "report.xml"
    report.write_text(REPORT)
    result = read_junit(report)
    assert (result.passed, result.skipped) == (2, {"needs root": 2, "no parser": 1})
    assert result.failed == ["e2e.test_x::c", "e2e.test_x::d"]


def molecule_suite(monkeypatch: pytest.MonkeyPatch, codes: dict[str, int | None]) -> tuple[Result, list[str]]:
    """What the suite counts, and the scenarios it ran, where each ends with its code."""
    ran: list[str] = []

    def start(command: list[str], *_arguments: object) -> str:
        ran.append(command[-1])
        return command[-1]

    monkeypatch.setattr(run_tests, "scenarios", lambda: list(codes))
    monkeypatch.setattr(run_tests.processes, "start", start)
    monkeypatch.setattr(run_tests.processes, "wait", lambda name, *_limits: codes[name])
    suite = next(suite for suite in run_tests.SUITES if suite.name == "molecule")
    return suite.run(suite, 60), ran


def test_a_default_run_has_only_the_quick_scenarios(monkeypatch: pytest.MonkeyPatch):
    assert set(run_tests.QUICK_SCENARIOS) <= set(run_tests.scenarios())
    monkeypatch.delenv("KUBEOPS_E2E_FULL", raising=False)
    monkeypatch.setattr(run_tests.os, "geteuid", lambda: 0)
    monkeypatch.setattr(run_tests.shutil, "which", lambda name: name)
    result, ran = molecule_suite(monkeypatch, {"etcd": 0, "default": 0, "cluster": 0})
    assert ran == ["default"]
    assert list(result.skipped.values()) == [2]
    assert "KUBEOPS_E2E_FULL=1" in next(iter(result.skipped))


def test_molecule_counts_scenarios(monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr(run_tests, "no_molecule", lambda _scenario: "")
    result, ran = molecule_suite(monkeypatch, {"etcd": 0, "cluster": 1, "slow": None})
    assert ran == ["etcd", "cluster", "slow"]
    assert (result.passed, result.failed, result.skipped.total()) == (1, ["cluster", "slow"], 0)


def test_lint_names_the_checks_that_failed(monkeypatch: pytest.MonkeyPatch):
    outcomes = [
        lint.Outcome(lint.CHECKS[0], "FAIL", 3.0, "running\nplugins/a.py:1:1: bad\n\n"),
        lint.Outcome(lint.CHECKS[1], "FAIL", 3.0, ""),
        lint.Outcome(lint.CHECKS[2], "ok", 3.0, ""),
        lint.Outcome(lint.CHECKS[3], "skip", 3.0, "no such tool"),
    ]
    monkeypatch.setattr(lint, "run_all", lambda *_arguments: outcomes)
    result = run_tests.run_lint(run_tests.SUITES[0], 60)
    assert (result.passed, result.skipped.total()) == (1, 1)
    assert result.failed == ["sanity-newest: plugins/a.py:1:1: bad", "sanity-oldest: no output"]


@pytest.mark.parametrize(
    ("full", "left_out"),
    [("", ["sanity-oldest", "artifact-newest", "artifact-oldest", "antsibull-docs", *SANITY]), ("1", [])],
)
def test_a_check_that_is_left_out_counts_as_skipped(monkeypatch: pytest.MonkeyPatch, full: str, left_out: list[str]):
    monkeypatch.setenv(run_tests.FULL, full)
    monkeypatch.setattr(lint, "run_all", lambda checks, *_rest: [lint.Outcome(one, "ok", 1.0, "") for one in checks])
    suite = next(suite for suite in run_tests.SUITES if suite.name == "lint")
    result = suite.run(suite, 60)
    assert [reason.partition(":")[0] for reason in result.skipped] == left_out
    assert result.passed == len([check for check in lint.CHECKS if check.name not in left_out])


def test_scenarios_are_found():
    assert {"cluster", "etcd", "node_prep"} <= set(run_tests.scenarios())
    assert "shared" not in run_tests.scenarios()


def test_table_and_summary():
    results = {
        "unit-newest": Result(passed=10, seconds=3.4),
        "e2e": Result(failed=["test_x::c"], skipped=Counter({"no bundle": 2}), seconds=60.0),
    }
    assert table(results) == [
        "suite             passed  failed  skipped  seconds",
        "unit-newest           10       0        0        3",
        "e2e                    0       1        2       60",
        "                 failed: test_x::c",
        "                 skipped 2: no bundle",
    ]
    assert summary(results) == "10 passed, 1 failed, 2 skipped"


@pytest.mark.parametrize(
    ("results", "code"),
    [
        ([Result(passed=1)], 0),
        ([Result(passed=1), Result(skipped=Counter({"no bundle": 2}))], 0),
        ([Result(passed=9), Result(failed=["c"])], 1),
        ([Result(skipped=Counter({"no bundle": 2}))], 1),
        ([Result()], 1),
        ([], 1),
    ],
)
def test_exit_code(results: list[Result], code: int):
    assert exit_code({str(number): result for number, result in enumerate(results)}) == code


def test_results_pass_from_one_process_to_the_other(tmp_path: Path):
    file = tmp_path / "results.json"
    results = {"lint": Result(3, ["ruff: bad"], Counter({"no tool": 2}), 7.5), "unit-newest": Result(passed=1)}
    run_tests.write_results(file, results)
    assert run_tests.read_results(file, []) == results


def test_a_process_without_results_has_failed(tmp_path: Path):
    results = run_tests.read_results(tmp_path / "nothing.json", [run_tests.SUITES[0]])
    assert exit_code({**results, "e2e": Result(passed=1)}) == 1
    assert list(results) == ["lint"]


def test_lanes_run_beside_the_other_suites(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, capfd: pytest.CaptureFixture[str]
):
    order: list[str] = []
    monkeypatch.delenv(run_tests.quiet.VARIABLE, raising=False)
    monkeypatch.setattr(run_tests, "REPORTS", tmp_path)
    monkeypatch.setattr(run_tests, "prepare_lab", lambda: False)
    monkeypatch.setattr(run_tests.prerequisites, "install_all", lambda long_tests: order.append("tools"))
    monkeypatch.setattr(run_tests, "prepare_bundle", lambda: order.append("bundle"))
    start = run_tests.processes.start

    def start_stand_in(command: list[str], cwd: Path, environment: Any, output: Any, niceness: int) -> Any:
        file = next(word.partition("=")[2] for word in command if word.startswith("--results="))
        run_tests.write_results(Path(file), {command[-1]: Result(passed=4)})
        order.append(f"{command[-1]} at {niceness}")
        # A lane of tests that saw the lock would wait for its own end.
        assert (run_tests.quiet.VARIABLE in environment) == (command[-1] == "lint")
        return start(["sh", "-c", f"sleep 0.2; echo output of {command[-1]}"], cwd, environment, output, niceness)

    monkeypatch.setattr(run_tests.processes, "start", start_stand_in)
    names = {"lint": "lint", "unit": "unit", "integration": "integration", "here": ""}
    suites = [Suite(name, lambda _suite, _limit: Result(passed=5), lane=lane) for name, lane in names.items()]
    results = run_tests.run_with_lanes(suites, time.monotonic() + 60)
    assert [(name, result.passed) for name, result in results.items()] == list(zip(names, (4, 4, 4, 5)))
    assert order == ["lint at 19", "tools", "bundle", "unit at 10", "integration at 10"]
    assert "output of integration" in capfd.readouterr().out


def test_only_a_suite_that_runs_alone_has_workers(tmp_path: Path):
    suite = Suite("unit", run_tests.run_pytest)
    assert "-n" in run_tests.pytest_command(suite, tmp_path)
    assert "-n" not in run_tests.pytest_command(replace(suite, alone=False), tmp_path)


def test_a_measurement_waits_for_every_lane_of_tests(tmp_path: Path):
    go, ended = tmp_path / "go", tmp_path / "ended"
    script = 'until [ -e "$0" ]; do sleep 0.05; done; sleep 0.3; touch "$1"'
    commands = (["true"], ["sh", "-c", script, str(go), str(ended)])
    running = [run_tests.processes.start(argv, tmp_path, {"PATH": os.defpath}) for argv in commands]
    with run_tests.busy_while(tmp_path / "busy.lock", running):
        go.touch()
        run_tests.quiet.wait_while_busy()
        assert ended.exists()


def test_the_cpu_time_of_a_lane_is_not_added_to_the_foreground_suite(tmp_path: Path):
    script = "import time\nwhile time.process_time() < 0.2: pass"
    lane = run_tests.processes.start([sys.executable, "-c", script], tmp_path, os.environ)
    before = run_tests.cpu_seconds()
    with run_tests.busy_while(tmp_path / "busy.lock", [lane]):
        run_tests.quiet.wait_while_busy()
        assert run_tests.cpu_seconds() - before < 0.1
    assert lane.wait() == 0


def test_linters_pause_during_a_measurement(monkeypatch: pytest.MonkeyPatch, tmp_path: Path):
    monkeypatch.setattr(lint, "LOGS", tmp_path)
    monkeypatch.setenv(run_tests.quiet.VARIABLE, str(tmp_path / "busy.lock"))
    # Not a shell: if its child is stopped between vfork and exec, ps never shows the shell as stopped.
    script = (
        "import os, time\n"
        "with open('part', 'w') as file: print(os.getpid(), file=file)\n"
        "os.rename('part', 'pid')\n"
        "while not os.path.exists('go'): time.sleep(0.05)"
    )
    pid, go = tmp_path / "pid", tmp_path / "go"
    check = lint.Check("slow", (sys.executable, "-c", script), cwd=tmp_path)
    with ThreadPoolExecutor() as pool:
        outcomes = pool.submit(lint.run_all, [check], lambda _outcome: None, 60)
        while not outcomes.done() and not pid.exists():
            time.sleep(0.05)
        run_tests.quiet.wait()
        while not outcomes.done() and not stopped(pid.read_text().strip()):
            time.sleep(0.05)
        go.touch()
        time.sleep(0.5)
        assert not outcomes.done()
        run_tests.quiet.release()
        assert [outcome.verdict for outcome in outcomes.result()] == ["ok"]


def stopped(pid: str) -> bool:
    return subprocess.run(["ps", "-ostat=", "-p", pid], capture_output=True, check=False).stdout.startswith(b"T")
