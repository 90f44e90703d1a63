# SPDX-License-Identifier: GPL-3.0-or-later
"""Run all tests, including the long ones, and record what passed on which commit (``make long``).

The tests are divided into parts: a test file, a Molecule scenario, the linters, or the unit tests under one
ansible-core. A file is the smallest part, because its tests build on each other. Each part has its own process, and
no cluster outlives a failure. Stop with Ctrl-C; the same command continues.
"""

from __future__ import annotations

import argparse
import fcntl
import os
import subprocess
import sys
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, nullcontext
from dataclasses import replace
from datetime import datetime, timezone
from functools import partial
from itertools import groupby
from pathlib import Path

from tools import long_record, paths, processes, run_tests
from tools.long_record import Entry, RecordError
from tools.run_tests import Suite

RECORD = paths.BUILD / "long-tests.json"
FOLDERS = ("integration", "integration_lab", "e2e")
PART_LIMIT = 4 * 3600  # seconds; it only ends a part that hangs
KEEP = "KUBEOPS_E2E_KEEP"
# These use only the shared cluster of tests/e2e/conftest.py, and leave it healthy for the next of them.
SHARING = tuple(
    f"tests/e2e/test_{name}.py"
    for name in (
        "etcd_backup", "plan_upgrade", "drain", "certificate_renewal", "drills", "charts", "access", "ca_rotation",
        "key_rotation", "changes", "check_cluster", "job_templates", "outage", "outages",
    )
)  # fmt: skip


def parts() -> list[Suite]:
    """All parts, the end-to-end tests last."""
    found = [replace(suite, limit=PART_LIMIT) for suite in run_tests.SUITES if not suite.uses_lab]
    for scenario in run_tests.scenarios():
        run = partial(run_tests.run_molecule, only=scenario)
        found.append(Suite(f"molecule/{scenario}", run, limit=PART_LIMIT, uses_lab=True))
    for folder in FOLDERS:
        for file in sorted((paths.ROOT / "tests" / folder).rglob("test_*.py")):
            name = str(file.relative_to(paths.ROOT))
            found.append(Suite(name, run_tests.run_pytest, (name,), limit=PART_LIMIT, uses_lab=True))
    return found


def select(known: Sequence[Suite], words: Sequence[str]) -> list[Suite]:
    """The parts with one of the words in their name, in the order of the words. All, if there is no word."""
    return list({part.name: part for word in words or [""] for part in known if word in part.name}.values())


def share(text: str) -> slice:
    """2/8 is every eighth part, from the second on."""
    number, total = map(int, text.split("/"))
    if not 1 <= number <= total:
        raise ValueError(text)
    return slice(number - 1, None, total)


def pending(chosen: Sequence[Suite], entries: dict[str, Entry], since: str | None) -> list[Suite]:
    """The parts that have yet to pass, the least recently run first, so that a failure does not hold up the rest."""
    passed = long_record.passed(entries, since)
    due = [part for part in chosen if part.name not in passed]
    return sorted(due, key=lambda part: entries[part.name].finished if part.name in entries else "")


def run_parts(due: Sequence[Suite], record: Path, minutes: float) -> None:
    """Record each part as it ends. After so many minutes, no further part starts."""
    deadline = time.monotonic() + 60 * minutes
    sharing = () if os.environ.get(KEEP) else SHARING  # whoever keeps the labs also removes them
    ordered = sorted(due, key=lambda part: sharing.index(part.name) if part.name in sharing else -1)
    for shares, group in groupby(ordered, lambda part: part.name in sharing):
        with shared_cluster() if shares else nullcontext():
            for part in group:
                if time.monotonic() >= deadline:
                    return
                revision = long_record.revision()
                result = run_tests.run(part, float("inf"))
                long_record.add(record, part.name, Entry(revision, datetime.now(timezone.utc).isoformat(), result))
                if shares and result.failed:
                    remove_shared_cluster()


@contextmanager
def shared_cluster() -> Iterator[None]:
    """The first part in the block creates the cluster, and the others use it."""
    remove_shared_cluster()  # of a killed run
    os.environ[KEEP] = "1"
    try:
        yield
    finally:
        os.environ[KEEP] = ""
        remove_shared_cluster()


def remove_shared_cluster() -> None:
    lab = os.environ.get("KUBEOPS_E2E_LAB", "e2e")
    # It fails on a machine without a lab, where the tests are skipped.
    subprocess.run([sys.executable, "-m", "tests.lab", "down", "--id", lab], cwd=paths.ROOT, check=False)


def run_alone(due: Sequence[Suite], record: Path, minutes: float) -> None:
    """Two runs would remove each other's clusters."""
    run_tests.REPORTS.mkdir(parents=True, exist_ok=True)
    with (run_tests.REPORTS / "long.lock").open("w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            sys.exit("The long tests are already running in this checkout. --list shows their progress.")
        os.environ[run_tests.FULL] = "1"
        if any(part.uses_lab for part in due):
            run_tests.prepare()
        run_parts(due, record, minutes)


def listing(chosen: Sequence[Suite], entries: dict[str, Entry]) -> list[str]:
    """Each part's last result, with its failures and the reasons for skipped tests."""
    width = max(len(part.name) for part in chosen)
    lines = [f"{'part':<{width}}  result   {'commit':<21}  date        passed  failed  skipped  seconds"]
    for part in chosen:
        if not (entry := entries.get(part.name)):
            lines.append(f"{part.name:<{width}}  not run")
            continue
        result = entry.result
        counts = f"{result.passed:>6}  {len(result.failed):>6}  {result.skipped.total():>7}  {result.seconds:>7.0f}"
        lines.append(f"{part.name:<{width}}  {entry.verdict:<7}  {entry.revision:<21}  {entry.finished[:10]}  {counts}")
        lines += [f"    failed: {failure}" for failure in result.failed]
        lines += [f"    skipped {count}: {reason}" for reason, count in result.skipped.most_common()]
    return lines


def report(chosen: Sequence[Suite], entries: dict[str, Entry], since: str | None) -> int:
    """Print the list. The exit code is 0 if every part has a current result, something passed and nothing failed."""
    current = long_record.current(entries, since)
    results = {part.name: current[part.name].result for part in chosen if part.name in current}
    print("\n" + "\n".join(listing(chosen, entries)))
    scope = f"since {since}" if since else f"on {long_record.revision()}"
    print(f"{len(results)} of {len(chosen)} parts have run {scope}: {run_tests.summary(results)}")
    return run_tests.exit_code(results) if len(results) == len(chosen) else 1


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m tools.long_tests", description=__doc__)
    parser.add_argument("words", nargs="*", metavar="word", help="only parts with this in their name")
    parser.add_argument("--list", action="store_true", help="show the recorded results, and run nothing")
    parser.add_argument("--since", metavar="COMMIT", help="also accept results of this commit and later ones")
    parser.add_argument("--again", action="store_true", help="also run the parts that have passed")
    parser.add_argument("--minutes", type=float, default=float("inf"), help="start no further part after this time")
    parser.add_argument("--share", type=share, default="1/1", metavar="N/M", help="for machine N of M: its parts only")
    parser.add_argument("--record", type=Path, default=RECORD, help="the file of results (default: %(default)s)")
    arguments, known = parser.parse_args(), parts()
    if unknown := [word for word in arguments.words if not select(known, [word])]:
        parser.error(f"no part has {unknown[0]!r} in its name; --list shows the names")
    if not (chosen := select(known, arguments.words)[arguments.share]):
        parser.error("this share has no part")
    try:
        due = pending(chosen, long_record.read(arguments.record), arguments.since)
        if not arguments.list:
            run_alone(chosen if arguments.again else due, arguments.record, arguments.minutes)
        code = report(chosen, long_record.read(arguments.record), arguments.since)
    except RecordError as error:
        sys.exit(str(error))
    return 0 if arguments.list else code


if __name__ == "__main__":
    sys.exit(processes.interruptible(main))
