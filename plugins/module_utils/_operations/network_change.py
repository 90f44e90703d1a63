# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes a node's network, and undoes that unless its peers still respond and the controller confirms it."""

from __future__ import annotations

import os
import shlex
import signal
import subprocess
import tempfile
from collections.abc import Mapping, Sequence
from pathlib import Path

from .._core import clock, files, paths
from .._core.errors import KubeopsError
from .._core.runner import Runner
from .._network.reachability import OPEN, REFUSED, probe_reachability

PREFIX = "network-change-"
STEP_SECONDS = 20.0
CONNECT_SECONDS = 2.0
# Neighbor entries that have failed are resolved again within this time.
PEER_SECONDS = 6.0
DIAGNOSE = "do not repeat it. Run diagnose_cluster again, and inspect the node's network yourself"


def apply(runner: Runner, steps: Sequence[Mapping[str, str]], peers: Sequence[str], seconds: int) -> str:
    """Run the steps. Returns the name to confirm within so many seconds."""
    before = _responses(peers)
    signal.signal(signal.SIGHUP, signal.SIG_IGN)  # a step may end the SSH session
    script = _watched(seconds)
    try:
        for step in steps:
            _run(runner, step, script)
        if lost := clock.watch(lambda: _lost(before), lambda found: not found, PEER_SECONDS):
            raise KubeopsError("peers stopped responding", f"no response from {', '.join(lost)}")
    except KubeopsError as error:
        undone = runner.run(["sh", "-c", _undo(script)], timeout=len(steps) * STEP_SECONDS, check=False)
        seen = "; ".join(filter(None, (error.seen, undone.stderr.strip())))
        raise KubeopsError(f"the change was undone: {error.what}", seen, DIAGNOSE) from error
    return script.name


def _run(runner: Runner, step: Mapping[str, str], script: Path) -> None:
    """Only what was done is undone, the last step first. So a step must be all or nothing."""
    runner.run(["sh", "-c", step["run"]], timeout=STEP_SECONDS)
    undo, earlier = step.get("undo") or ":", files.read_text(str(script))
    if earlier is None:  # the timer has undone the earlier steps
        runner.run(["sh", "-c", undo], timeout=STEP_SECONDS)
        raise KubeopsError("its steps took too long")
    files.write_atomic(str(script), f"{undo}\n{earlier}", mode=0o600)


def confirm(name: str) -> None:
    """Keep the change. Either this or the undo gets the script."""
    try:
        Path(paths.RUN, PREFIX + Path(name).name.removeprefix(PREFIX)).unlink()
    except FileNotFoundError as error:
        raise KubeopsError("the change was undone: SSH stopped responding", fix=DIAGNOSE) from error


def _watched(seconds: int) -> Path:
    """An empty script, which a process outside this session runs after so many seconds if it still exists."""
    Path(paths.RUN).mkdir(mode=0o700, parents=True, exist_ok=True)
    handle, name = tempfile.mkstemp(prefix=PREFIX, dir=paths.RUN)
    os.close(handle)
    closed = subprocess.DEVNULL
    command = ["sh", "-c", f"(sleep {seconds}; {_undo(Path(name))}) &"]
    subprocess.run(command, stdin=closed, stdout=closed, stderr=closed, cwd="/", start_new_session=True, check=True)
    return Path(name)


def _undo(script: Path) -> str:
    due, taken = shlex.quote(str(script)), shlex.quote(f"{script}.undo")
    return f"mv {due} {taken} && sh {taken}; rm -f {taken}"


def _responses(peers: Sequence[str]) -> dict[str, str]:
    """Of the peers that respond. One that refuses the connection is reachable too."""
    parts = ((peer, *peer.rpartition(":")) for peer in peers)
    wanted = [{"host": peer, "address": host.strip("[]"), "ports": [{"port": port}]} for peer, host, __, port in parts]
    found = probe_reachability(wanted, [], [], CONNECT_SECONDS)["peers"]
    return {one["host"]: one["result"] for one in found if one["result"] in (OPEN, REFUSED)}


def _lost(before: Mapping[str, str]) -> list[str]:
    now = _responses(list(before))
    return [peer for peer, result in before.items() if now.get(peer) not in (OPEN, result)]
