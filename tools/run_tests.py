# SPDX-License-Identifier: GPL-3.0-or-later
"""Run all but the long tests, and say what passed, failed and was skipped, and why (``make test``).

Arguments select suites by name; `make check` runs the two quick ones.
What a suite needs and this machine has not makes its tests skip with a reason.
It first installs the programs that tests need, builds the lab's image, and assembles a bundle if there is none.
Tests on clusters wait a lot, so four lanes run beside them at a lower priority: the unit tests, the integration
tests, the short suites, and the linters. Their output comes last. Clusters with more than two nodes wait for the end of
the first three lanes. Tests that measure time or lost requests also pause the linters.
Everything together takes at most ``--minutes``: a suite whose time is over is interrupted, and has failed.
The table at the end names what failed, since of a long log often only the end is kept.
The last line sums everything up: ``N passed, N failed, N skipped``.
"""

from __future__ import annotations

import argparse
import compileall
import contextlib
import json
import os
import shutil
import sys
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path
from xml.etree import ElementTree

from tests import quiet
from tests.lab import cgroups
from tests.lab.errors import LabError
from tools import lint, paths, prerequisites, processes
from tools.lab_bundle import cache
from tools.packages import PackageError

REPORTS = paths.BUILD / "reports"
MINUTES = 80  # for everything: a net under a slow machine, not the time it should take
INTERRUPT_GRACE = 60  # seconds that a suite gets to remove its machines after its time is over
FULL = "KUBEOPS_E2E_FULL"  # set for what takes too long for every run
QUICK_SCENARIOS = ("default",)  # the Molecule scenarios of every run
LONG_CHECKS = ("sanity-oldest", "artifact-newest", "artifact-oldest", "antsibull-docs")
# Tests of ansible-test. Every run has quicker ones instead: ruff, yamllint, docs-fresh, test_oldest_python.py.
LONG_SANITY_TESTS = ("pylint", "pep8", "yamllint", "ansible-doc", "import")
LAB_SETUP = (sys.executable, "-m", "tests.lab", "setup")
SETUP_LIMIT = 300  # seconds for the lab's packages
# The niceness of each lane. Linters have no time limits of their own, so they get only what the tests leave.
LANES = {"lint": 19, "unit": 10, "integration": 10, "short": 10}
NICE_STEP = 1.25  # each step of niceness divides the CPU weight by this: sched(7)


@dataclass
class Result:
    """What came of one suite: a count, a line for each failure, skips by reason."""

    passed: int = 0
    failed: list[str] = field(default_factory=list)
    skipped: Counter[str] = field(default_factory=Counter)
    seconds: float = 0.0


@dataclass(frozen=True)
class Suite:
    """A named set of tests. limit is in seconds; a suite that takes longer has failed.

    lane: the key in LANES of the background process that runs it while other suites run in the foreground.
    alone: no other suite runs at the same time, so it may use all cores.
    """

    name: str
    run: Callable[[Suite, float], Result]
    folders: tuple[str, ...] = ()
    venv: Path = paths.VENV_NEWEST
    limit: float = 3600
    uses_lab: bool = False
    lane: str = ""
    alone: bool = True


def run_lint(_suite: Suite, limit: float, without: Sequence[str] = ()) -> Result:
    """The checks of `make lint`. without: how the names of checks begin that are left out."""
    return run_checks([check for check in lint.CHECKS if not check.name.startswith(tuple(without))], limit)


def run_checks(checks: list[lint.Check], limit: float) -> Result:
    """Every check counts as one test."""
    outcomes = lint.run_all(checks, lint.announce, limit)
    lint.report(outcomes)
    passed = sum(outcome.verdict == "ok" for outcome in outcomes)
    failed = [f"{outcome.check.name}: {last_line(outcome.output)}" for outcome in outcomes if outcome.verdict == "FAIL"]
    skipped = Counter(f"{outcome.check.name}: {outcome.output}" for outcome in outcomes if outcome.verdict == "skip")
    return Result(passed, failed, skipped)


def run_default_lint(suite: Suite, limit: float) -> Result:
    """Only a long run has the slow tests of ansible-test, and LONG_CHECKS."""
    if os.environ.get(FULL):
        return run_lint(suite, limit)
    options = [f"--skip-test={name}" for name in LONG_SANITY_TESTS]
    checks = [
        replace(check, argv=(*check.argv, *options)) if check.name == "sanity-newest" else check
        for check in lint.CHECKS
        if check.name not in LONG_CHECKS
    ]
    result = run_checks(checks, limit)
    for name in (*LONG_CHECKS, *(f"sanity {test}" for test in LONG_SANITY_TESTS)):
        result.skipped[f"{name}: takes too long for every run; make lint and make long run it"] += 1
    return result


def last_line(text: str) -> str:
    """The last line with something in it, where most tools say what was wrong."""
    return next((line.strip() for line in reversed(text.splitlines()) if line.strip()), "no output")


def skip_reason(skip: ElementTree.Element) -> str:
    """Why a test was skipped; of a whole file, pytest gives the reason in the text: (path, line, 'Skipped: why')."""
    message = skip.get("message") or "no reason given"
    if message != "collection skipped":
        return message
    return (skip.text or message).rpartition("Skipped: ")[2].rstrip("')\"")


def read_junit(report: Path) -> Result:
    """A pytest report in JUnit's format; an error in set-up or collection is a failure."""
    result = Result()
    for case in ElementTree.parse(report).iter("testcase"):
        skip = case.find("skipped")
        if case.find("failure") is not None or case.find("error") is not None:
            result.failed.append(f"{case.get('classname')}::{case.get('name')}")
        elif skip is not None:
            result.skipped[skip_reason(skip)] += 1
        else:
            result.passed += 1
    return result


def pytest_command(suite: Suite, report: Path) -> list[str]:
    """On machines, the names of tests as they begin. A report at the end.

    Every worker of xdist collects all tests again, which only pays off if it has a core of its own.
    """
    python = str(suite.venv / "bin" / "python")
    words = ["--durations=12", "--continue-on-collection-errors", f"--junitxml={report}", "-o", "junit_family=xunit2"]
    workers = ["-n", "auto", "--dist=worksteal"] if suite.alone else []
    return [python, "-m", "pytest", *(["-v"] if suite.uses_lab else ["-q", *workers]), *words, *suite.folders]


def run_pytest(suite: Suite, limit: float) -> Result:
    """Run a folder of tests with one of the two environments."""
    if not (suite.venv / "bin" / "python").exists():
        return Result(skipped=Counter({f"{suite.venv.name}: no Python for it on this machine": 1}))
    report = REPORTS / f"{suite.name.replace('/', '-')}.xml"
    report.unlink(missing_ok=True)
    environment = {**os.environ, "PATH": f"{suite.venv / 'bin'}{os.pathsep}{os.environ.get('PATH', os.defpath)}"}
    process = processes.start(pytest_command(suite, report), paths.ROOT, environment)
    code = processes.wait(process, limit, INTERRUPT_GRACE)
    if code is None:
        print(f"{suite.name}: not done after {limit:.0f} s", flush=True)
    result = read_junit(report) if report.is_file() else Result()
    if code != 0 and not result.failed:
        result.failed.append("pytest itself failed, found no test, or ran out of time")
    return result


def scenarios() -> list[str]:
    """Molecule's scenarios by name."""
    return sorted(path.parent.name for path in (paths.ROOT / "molecule").glob("*/molecule.yml"))


def no_molecule(scenario: str) -> str:
    """Why the scenario is not run; empty if it is."""
    if scenario not in QUICK_SCENARIOS and not os.environ.get(FULL):
        return f"takes too long for every run; {FULL}=1 runs it, and so does make molecule"
    if os.geteuid() != 0:
        return "the lab's nodes need root"
    if not shutil.which("systemd-nspawn"):
        return "systemd-nspawn is not installed (python3 -m tests.lab setup)"
    return ""


def run_molecule(suite: Suite, limit: float, only: str = "") -> Result:
    """Every scenario counts as one test. only: the one to run, if not all."""
    deadline, result = time.monotonic() + limit, Result()
    for scenario in [only] if only else scenarios():
        if reason := no_molecule(scenario):
            result.skipped[reason] += 1
            continue
        command = [str(suite.venv / "bin" / "molecule"), "test", "-s", scenario]
        process = processes.start(command, paths.ROOT, os.environ)
        if processes.wait(process, max(0.0, deadline - time.monotonic()), INTERRUPT_GRACE) == 0:
            result.passed += 1
        else:
            result.failed.append(scenario)
    return result


# The long tests on nodes create clusters or count lost requests, so they must not run beside the end-to-end tests.
NODES_LANE = "" if os.environ.get(FULL) else "short"
SUITES = (
    Suite("lint", run_default_lint, limit=float("inf"), lane="lint"),
    Suite("unit-newest", run_pytest, ("tests/unit",), lane="unit"),
    Suite("unit-oldest", run_pytest, ("tests/unit",), venv=paths.VENV_OLDEST, lane="short"),
    Suite("integration", run_pytest, ("tests/integration",), limit=float("inf"), uses_lab=True, lane="integration"),
    Suite("e2e", run_pytest, ("tests/e2e",), limit=float("inf"), uses_lab=True),
    Suite(
        "integration-lab", run_pytest, ("tests/integration_lab",), limit=float("inf"), uses_lab=True, lane=NODES_LANE
    ),
    Suite("molecule", run_molecule, limit=float("inf"), uses_lab=True, lane=NODES_LANE),
)
# Parts of the suites above, for daily work. They leave out the linters and unit tests that start Ansible many times.
SLOW_CHECKS = ("sanity-", "artifact-", "ansible-lint", "antsibull-docs")
QUICK_FOLDERS = ("tests/unit/plugins", "tests/unit/tools", "tests/unit/lab", "tests/unit/e2e")
QUICK_SUITES = (
    Suite("quick-lint", partial(run_lint, without=SLOW_CHECKS)),
    Suite("quick-unit", run_pytest, QUICK_FOLDERS),
)


def prepare_lab() -> bool:
    """Install what the lab needs. False if that is impossible: the tests that need it skip with their reasons."""
    if os.geteuid() != 0 or not shutil.which("apt-get"):
        print("\nNo lab: its machines need root and a Linux of the Debian family. Tests on machines are skipped.")
        return False
    # Tests start this program for every command on a node. With PYTHONDONTWRITEBYTECODE, each start would compile it.
    compileall.compile_dir(paths.ROOT / "tests" / "lab", quiet=1)
    process = processes.start(LAB_SETUP, paths.ROOT, os.environ)
    if processes.wait(process, SETUP_LIMIT) != 0:
        print("\nNo lab: its packages could not be installed (above). Tests on machines are skipped.", flush=True)
        return False
    return True


def prepare_bundle() -> None:
    """Assemble the package bundle if there is no other."""
    if not cache.needed():
        return
    try:
        os.environ["KUBEOPS_BUNDLE"] = str(cache.ensure())
    except PackageError as error:
        print(f"\nNo bundle, so tests on Kubernetes are skipped. {error}", flush=True)
    else:
        print(f"\nKubernetes comes from packages of conda-forge and Debian: {cache.directory()}", flush=True)


def prepare(meanwhile: Callable[[], None] = lambda: None) -> None:
    """Install what the tests need. The lab's image takes longest; meanwhile is called when all else is there."""
    # If this fails, it says why, and the first test that needs the image tries again.
    building = processes.start([*LAB_SETUP, "--image"], paths.ROOT, os.environ) if prepare_lab() else None
    try:
        prerequisites.install_all(long_tests=bool(os.environ.get(FULL)))
        prepare_bundle()
        meanwhile()
        if building:
            building.wait()
    finally:
        if building:
            processes.end(building)


def cpu_seconds() -> float:
    """Used by child processes that have ended. The lab's nodes are not among them."""
    used = os.times()
    return used.children_user + used.children_system


def run(suite: Suite, deadline: float) -> Result:
    """Run a suite under a heading and note its time."""
    print(f"\n=== {suite.name}", flush=True)
    started, used = time.monotonic(), cpu_seconds()
    result = suite.run(suite, max(0.0, min(suite.limit, deadline - started)))
    result.seconds = time.monotonic() - started
    print(f"{suite.name}: {cpu_seconds() - used:.0f} CPU-seconds, without the lab's nodes", flush=True)
    return result


def run_all(suites: Sequence[Suite], deadline: float) -> dict[str, Result]:
    """Suite by suite."""
    return {suite.name: run(suite, deadline) for suite in suites}


@contextlib.contextmanager
def busy_while(file: Path, running: Sequence[processes.Process]) -> Iterator[None]:
    """Inside the block, `quiet.wait` blocks here and in child processes until all these processes have ended."""
    held = contextlib.ExitStack()
    held.enter_context(quiet.busy(file))

    def release_at_their_end() -> None:
        with held:
            for process in running:
                processes.wait_without_reaping(process)

    threading.Thread(target=release_at_their_end, daemon=True).start()
    os.environ[quiet.VARIABLE] = str(file)
    try:
        yield
    finally:
        del os.environ[quiet.VARIABLE]


@contextlib.contextmanager
def in_background(
    suites: Sequence[Suite], deadline: float, results: dict[str, Result], environment: Mapping[str, str]
) -> Iterator[processes.Process]:
    """Run the suites of one lane in a process of their own. The end of the block waits, and adds to results."""
    lane = suites[0].lane
    file, log = (REPORTS / f"lane-{lane}.{ending}" for ending in ("json", "log"))
    file.unlink(missing_ok=True)
    minutes = (deadline - time.monotonic()) / 60
    command = [sys.executable, "-m", "tools.run_tests", "--lane", f"--minutes={minutes}", f"--results={file}"]
    with log.open("wb") as output, contextlib.ExitStack() as stack:
        process = processes.start(
            [*command, *(suite.name for suite in suites)], paths.ROOT, environment, output, LANES[lane]
        )
        try:
            # Niceness alone does not hold Ansible's workers, which begin sessions of their own. A cgroup needs root.
            with contextlib.suppress(OSError, LabError):
                name, weight = f"kubeops-tests-{process.pid}", NICE_STEP ** -LANES[lane]
                stack.enter_context(cgroups.confined(cgroups.detect(), name, process.pid, weight))
            yield process
            processes.wait(process, max(0.0, deadline - time.monotonic()) + INTERRUPT_GRACE)
        finally:
            processes.end(process, INTERRUPT_GRACE)
    print(log.read_text(errors="replace"), flush=True)
    results.update(read_results(file, suites))


def run_with_lanes(suites: Sequence[Suite], deadline: float) -> dict[str, Result]:
    """Prepare the machine, and run the suites without a lane here while the others run in the background."""
    lanes = {lane: found for lane in LANES if (found := [suite for suite in suites if suite.lane == lane])}
    results: dict[str, Result] = {}
    busy = REPORTS / "busy.lock"
    with contextlib.ExitStack() as stack:
        if linters := lanes.pop("lint", None):  # they need nothing that is installed below
            stack.enter_context(in_background(linters, deadline, results, {**os.environ, quiet.VARIABLE: str(busy)}))
        tests: list[processes.Process] = []

        def start_lanes() -> None:
            blocks = (in_background(lane, deadline, results, os.environ) for lane in lanes.values())
            tests.extend(map(stack.enter_context, blocks))

        prepare(start_lanes)
        stack.enter_context(busy_while(busy, tests))
        here = run_all([suite for suite in suites if not suite.lane], deadline)
    results.update(here)
    return {suite.name: results[suite.name] for suite in suites}


def read_results(file: Path, suites: Sequence[Suite]) -> dict[str, Result]:
    """What the other process counted. It has failed where it left nothing."""
    if not file.is_file():
        return {suite.name: Result(failed=["ended without a result"]) for suite in suites}
    found = {name: Result(**values) for name, values in json.loads(file.read_text()).items()}
    for result in found.values():
        result.skipped = Counter(result.skipped)
    return found


def write_results(file: Path, results: dict[str, Result]) -> None:
    """For `read_results`."""
    file.write_text(json.dumps({name: vars(result) for name, result in results.items()}))


def table(results: dict[str, Result]) -> list[str]:
    """One line for each suite; below it, what failed and why tests were skipped."""
    lines = [f"{'suite':<16} {'passed':>7} {'failed':>7} {'skipped':>8} {'seconds':>8}"]
    for name, result in results.items():
        counts = f"{result.passed:>7} {len(result.failed):>7} {result.skipped.total():>8} {result.seconds:>8.0f}"
        lines.append(f"{name:<16} {counts}")
        lines += [f"{'':<16} failed: {failure}" for failure in result.failed]
        lines += [f"{'':<16} skipped {count}: {reason}" for reason, count in result.skipped.most_common()]
    return lines


def summary(results: dict[str, Result]) -> str:
    """The closing line."""
    values = results.values()
    skipped = sum(result.skipped.total() for result in values)
    return f"{sum(r.passed for r in values)} passed, {sum(len(r.failed) for r in values)} failed, {skipped} skipped"


def exit_code(results: dict[str, Result]) -> int:
    """0 where something passed and nothing failed."""
    values = results.values()
    return 0 if any(result.passed for result in values) and not any(result.failed for result in values) else 1


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    known = (*SUITES, *QUICK_SUITES)
    parser.add_argument("names", nargs="*", choices=[[], *(suite.name for suite in known)], metavar="suite")
    parser.add_argument("--minutes", type=float, default=MINUTES, help="for everything together (default: %(default)s)")
    parser.add_argument("--results", type=Path, help="also write the results into this file, as JSON")
    parser.add_argument("--lane", action="store_true", help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    REPORTS.mkdir(parents=True, exist_ok=True)
    deadline = time.monotonic() + 60 * arguments.minutes
    chosen = [suite for suite in known if suite.name in arguments.names] or list(SUITES)
    if arguments.lane:
        results = run_all([replace(suite, alone=False) for suite in chosen], deadline)
    elif not any(suite.uses_lab for suite in chosen):
        results = run_all(chosen, deadline)
    else:
        results = run_with_lanes(chosen if len(chosen) > 1 else [replace(chosen[0], lane="")], deadline)
    if arguments.results:
        write_results(arguments.results, results)
    print("\n" + "\n".join(table(results)))
    print(summary(results))
    return exit_code(results)


if __name__ == "__main__":
    sys.exit(processes.interruptible(main))
