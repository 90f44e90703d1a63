# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes a node's network, and undoes that unless its peers still respond and the controller confirms it."""

from __future__ import annotations

import os
import shlex
import signal
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path

from .._core import clock, files, paths
from .._core.errors import KubeopsError
from .._core.runner import Runner
from .._network.reachability import OPEN, REFUSED, probe_reachability

PREFIX, SUFFIX = "network-change-", ".sh"
STEP_SECONDS = 20
CONNECT_SECONDS = 2.0
# Neighbor entries that have failed are resolved again within this time.
PEER_SECONDS = 6.0
DIAGNOSE = "do not repeat it. Run diagnose_cluster again, and inspect the node's network yourself"


def apply(runner: Runner, steps: Sequence[Mapping[str, str]], peers: Sequence[str], seconds: int) -> str:
    """Run the steps. Returns the name to confirm within so many seconds."""
    signal.signal(signal.SIGHUP, signal.SIG_IGN)  # a step may end the SSH session
    # The timer of an interrupted run would take this change back too.
    for unconfirmed in Path(paths.RUN).glob(f"{PREFIX}*{SUFFIX}"):
        runner.run(["sh", "-c", _undo(unconfirmed)], check=False)
    before, longest = _responses(peers), 3 * len(steps) * STEP_SECONDS
    with _watched(runner, seconds, longest) as (script, busy):
        try:
            for step in steps:
                _run(runner, step, script, busy)
            if lost := clock.watch(lambda: _lost(before), lambda found: not found, PEER_SECONDS):
                raise KubeopsError("peers stopped responding", f"no response from {', '.join(lost)}")
        except KubeopsError as error:
            undone = runner.run(["sh", "-c", _undo(script)], timeout=longest, check=False)
            outcome = "could not be undone completely" if undone.rc else "was undone"
            seen = "; ".join(filter(None, (error.seen, undone.stderr.strip())))
            raise KubeopsError(f"the change {outcome}: {error.what}", seen, DIAGNOSE) from error
    return script.name


def _run(runner: Runner, step: Mapping[str, str], script: Path, busy: int) -> None:
    """The undo is saved first, since a step can end at any point.

    It runs only if the step has changed something. Otherwise a failed ip route add would cost the route that exists.
    """
    state = f"{_limited(step['shows'])} 2>&1 | cksum"
    before, earlier = runner.run(["sh", "-c", state]).stdout.strip(), files.read_text(str(script))
    if earlier is None:
        raise KubeopsError("another change has started on this node")
    undo = f'test "$({state})" = "{before}" || {_limited(step["undo"])} || failed=1'
    files.write_atomic(str(script), f"{undo}\n{earlier}", mode=0o600)
    done = runner.run(["sh", "-c", _limited(step["run"])], check=False, pass_fds=[busy])
    if done.rc:
        raise KubeopsError(f"{step['run']} failed", f"exit code {done.rc}: {done.stderr.strip()}")


def _limited(command: str) -> str:
    """The limit also holds after this module has been killed."""
    return f"timeout --signal KILL {STEP_SECONDS} sh -c {shlex.quote(command)}"


def confirm(name: str) -> None:
    """Keep the change. Either this or the undo gets the script."""
    try:
        Path(paths.RUN, PREFIX + Path(name).name.removeprefix(PREFIX)).unlink()
    except FileNotFoundError as error:
        raise KubeopsError("the change was undone: SSH stopped responding", fix=DIAGNOSE) from error


@contextmanager
def _watched(runner: Runner, seconds: int, longest: int) -> Iterator[tuple[Path, int]]:
    """An empty script, which a process outside this session runs after so many seconds if it still exists.

    The time counts from when this module and its last step have closed the descriptor, however they end.
    """
    Path(paths.RUN).mkdir(mode=0o700, parents=True, exist_ok=True)
    handle, name = tempfile.mkstemp(SUFFIX, PREFIX, paths.RUN)
    os.close(handle)
    idle, busy = os.pipe()
    timer = f"cd /; (timeout {longest} cat /dev/fd/{idle}; sleep {seconds}; {_undo(Path(name))}) >/dev/null 2>&1 &"
    try:
        runner.run(["sh", "-c", timer], pass_fds=[idle])
        yield Path(name), busy
    finally:
        os.close(idle)
        os.close(busy)


def _undo(script: Path) -> str:
    """It goes on if the reader of its output has been killed."""
    due, taken = shlex.quote(str(script)), shlex.quote(f"{script}.undo")
    return f"trap '' PIPE; mv {due} {taken} || exit 0; failed=0; . {taken}; rm {taken}; exit $failed"


def _responses(peers: Sequence[str]) -> dict[str, str]:
    """Of the peers that respond. One that refuses the connection is reachable too."""
    parts = ((peer, *peer.rpartition(":")) for peer in peers)
    wanted = [{"host": peer, "address": host.strip("[]"), "ports": [{"port": port}]} for peer, host, __, port in parts]
    found = probe_reachability(wanted, [], [], CONNECT_SECONDS)["peers"]
    return {peer["host"]: peer["result"] for peer in found if peer["result"] in (OPEN, REFUSED)}


def _lost(before: Mapping[str, str]) -> list[str]:
    now = _responses(list(before))
    return [peer for peer, result in before.items() if now.get(peer) not in (OPEN, result)]
