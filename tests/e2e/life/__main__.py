# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs a sequence of operations on the cluster of `make cluster`, and checks the cluster after each.

Run it with the Python of .build/venv and PYTHONPATH=.build/collections. After a failure, --output DIR alone continues
with the playbook or the checks that failed.

  restore:1                      restore what the first step named backup took; without a number, the newest backup
  upgrade@kill:12                kill the run in the 12th task after its plan, then repeat it
  upgrade@power:12:cp2           cut the power of cp2 at that task instead
  upgrade@kill:12+backup_etcd    run that playbook before the repetition

The steps change the inventory, so run your own playbooks with -i DIR/inventory.yml. To change a variable there, edit
DIR/overrides.json. DIR also has logs/, results.jsonl, backups/ and state.json.
"""

from __future__ import annotations

import argparse
import os
import signal
import sys
import textwrap
from pathlib import Path

from tests.e2e.fault_generator.access import ClusterError
from tests.lab.paths import Paths
from tools.make_cluster import LAB, STATE

from . import sequence
from .runner import BEGUN, Runner
from .site import Site

PROGRAM = "python -m tests.e2e.life"
NODES = ("cp1", "cp2", "cp3", "w1", "w2")


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog=PROGRAM,
        description=__doc__,
        epilog=textwrap.fill(f"Steps: {', '.join(sequence.KINDS)}", 120),
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("--output", type=Path, required=True, metavar="DIR", help="one directory for each cluster")
    which = parser.add_mutually_exclusive_group()
    which.add_argument("names", nargs="*", default=[], metavar="STEP", help=sequence.NOTATION)
    which.add_argument("--seed", type=int, help="draw the steps at random")
    parser.add_argument("--steps", type=int, default=15, help="how many to draw (default: 15)")
    parser.add_argument("--append", action="store_true", help="add the steps to those in DIR")
    parser.add_argument("--keep-going", action="store_true", help="continue after failed checks")
    parser.add_argument("--no-join", action="store_true", help="leave out the check that a new node joins")
    parser.add_argument("--lab", default=LAB, help="another lab in KUBEOPS_LAB_DIR")
    how = parser.add_mutually_exclusive_group()
    how.add_argument("--list", action="store_true", help="only print the sequence")
    how.add_argument("--again", action="store_true", help="repeat the failed step from its beginning")
    how.add_argument("--skip", action="store_true", help="continue after the failed step")
    how.add_argument("--checks-only", action="store_true", help="take the last step as completed, check it, and stop")
    return parser.parse_args()


def open_site(args: argparse.Namespace) -> Site:
    os.environ["KUBEOPS_LAB_DIR"] = str(STATE)
    if not (inventory := Paths.from_environment().inventory(args.lab)).exists():
        sys.exit(f"{inventory} does not exist. Run: make cluster")
    site = Site(args.lab, args.output.resolve())
    if missing := sorted({"kubeops_bundle", "kubeops_version"} - site.inventory_vars().keys()):
        sys.exit(f"The inventory lacks {', '.join(missing)}. Run make cluster with KUBEOPS_BUNDLE.")
    # The lab gives this bundle to the machines that it starts.
    os.environ["KUBEOPS_BUNDLE"] = site.inventory_vars()["kubeops_bundle"]
    return site


def chosen_steps(args: argparse.Namespace, runner: Runner) -> list[sequence.Step]:
    past = runner.steps if args.append else []
    if args.seed is not None:
        return [*past, *sequence.drawn(args.seed, args.steps, runner.start, past)]
    return [*past, *map(sequence.parse, args.names)] or runner.steps


def prepare(args: argparse.Namespace, runner: Runner, steps: list[sequence.Step]) -> None:
    if not steps:
        raise ValueError("name the steps, or use --seed")
    if not {*NODES} <= {*runner.state.hosts}:
        raise ValueError(f"the lab needs the nodes {', '.join(NODES)}")
    if (args.again or args.skip) and not runner.state.done:
        raise ValueError("no step has failed; leave out --again and --skip")
    runner.plan(steps)
    if args.again:
        runner.state.done = [BEGUN]
    if args.skip:
        runner.advance(failed=True)


def main() -> None:
    args = arguments()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    runner = Runner(open_site(args), join=not args.no_join)
    try:
        steps = chosen_steps(args, runner)
        print(*steps)
        if args.list:
            return
        prepare(args, runner, steps)
    except ValueError as error:
        sys.exit(f"Error: {error}")
    try:
        stopped = bool(runner.check() if args.checks_only else runner.run(keep_going=args.keep_going))
    except (ClusterError, KeyboardInterrupt) as error:
        print(f"Stopped: {error!r}")
        stopped = True
    if runner.state.failed:
        print(f"Steps that were left with failures: {', '.join(runner.state.failed)}")
    if stopped:
        print(f"Continue: {PROGRAM} --lab {args.lab} --output {runner.site.directory}")
    if stopped or runner.state.failed:
        sys.exit(f"Replay on a new cluster: {PROGRAM} --output NEW_DIR {runner.replay}")


if __name__ == "__main__":
    main()
