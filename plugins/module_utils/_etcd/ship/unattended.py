# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The backup that the systemd timer runs on a node, without a controller.

Settings are a JSON object (``/etc/kubeops/etcd-backup.json``, 0600) with the options of
etcd_snapshot and etcd_ship by name, and

    member: str             name of the member on this host.
    host: str               name of this host, used as its directory on the targets.
    metric_directory: str   of the textfile collector; empty for no metric.
"""

from __future__ import annotations

import json
import sys
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from typing import Any

from ..._core import files
from ..._core.errors import KubeopsError, Refusal
from ..._core.runner import Programs, Runner
from .. import argspec, choice, retention, snapshot_store
from ..gateway import Gateway
from . import ship, status
from .argspec import with_defaults
from .proxy import Proxy


def run(settings: Mapping[str, Any], completion: snapshot_store.Completion | None = None) -> str:
    """Take, test, prune, upload and report; returns the summary line and any warnings.

    A failed step does not stop the others. Failures, including a test restore that could not run, are raised at the
    end.
    """
    failed: list[Exception] = []
    stayed: list[Exception] = []
    shipped = 0
    runner = Runner(Programs())
    programs, packer = argspec.source(settings, runner), argspec.packer(settings, runner)
    with (
        snapshot_store.turn(settings["directory"]),
        snapshot_store.reachable(argspec.gateways(settings), programs) as gateways,
    ):
        chosen = choose(gateways, settings["member"])
        if chosen is None:
            return (
                f"etcd {settings['cluster_name']}: skipped, {settings['member']} is the leader and the followers take "
                "the snapshots"
            )
        with _recording(stayed):  # frees space if the retention was lowered because the disk is full
            _prune(settings)
        request = snapshot_store.Request.of(settings, completion)
        try:
            path, manifest = snapshot_store.take(*chosen, request, programs, packer)
        except snapshot_store.UnprovenError as error:
            path, manifest = error.details["snapshot"], error.details["manifest"]
            failed.append(error)
    # Prune before uploading: a target that hangs until systemd ends the run must not cause this disk to fill up.
    with _recording(stayed):
        _prune(settings)
    with _recording(failed):
        shipped = _ship(path, settings, runner)
    if settings["metric_directory"]:
        with _recording(failed):
            _write_metrics(settings["metric_directory"], manifest, success=not failed)
    if failed or stayed:
        raise KubeopsError(" ".join(dict.fromkeys(str(error) for error in (*failed, *stayed))))
    postdated = snapshot_store.dated(settings["directory"], settings["cluster_name"])[1]
    warnings = [*chosen[1].split_brain_warnings, *(snapshot_store.warning(entry.path) for entry in postdated)]
    return "\n".join([status.line(path, manifest, shipped), *warnings])


@contextmanager
def _recording(failed: list[Exception]) -> Iterator[None]:
    """Record an error and continue."""
    try:
        yield
    except (KubeopsError, OSError) as error:
        failed.append(error)


def _prune(settings: Mapping[str, Any]) -> None:
    snapshot_store.prune(settings["directory"], settings["cluster_name"], retention.rules(settings["retention"]))


def _ship(path: str, settings: Mapping[str, Any], runner: Runner) -> int:
    """Upload to the targets and prune there; returns the number of targets."""
    targets = [with_defaults(target) for target in settings["targets"]]
    places = ship.places(targets, settings["retention"], settings["host"], runner, Proxy.of(settings))
    return len(ship.ship(path, places))


def _write_metrics(directory: str, manifest: Mapping[str, Any], *, success: bool) -> None:
    for path, text in status.files(directory, manifest, success=success).items():
        files.write_atomic(path, text)


def choose(gateways: Sequence[Gateway], own: str) -> tuple[Gateway, choice.Choice] | None:
    """Choose this host's own member, so that every host has snapshots.

    Returns None if it is the leader and a healthy follower exists, to spare the leader the load. If it does not
    respond, the best other member is chosen. Without quorum, every host uses its own member.
    """
    best = snapshot_store.choose(gateways, "")
    former = (member.name for gateway in gateways if gateway.url in best[1].outdated for member in gateway.members())
    if own not in best[1].members and own in former:
        raise Refusal(
            f"a restore or rescue has left out {own}, so this host's data and keys may be outdated",
            f"the members of the restored cluster are {', '.join(best[1].members)}",
            "follow docs/disaster_recovery.md#split-brain",
            rule="etcd_split_brain",
        )
    try:
        mine = snapshot_store.choose(gateways, own)
    except Refusal:
        return best
    if choice.is_left_to_others(mine[1], best[1]):
        return None
    return mine[0], replace(mine[1], reason="the member of this host")


def main(arguments: Sequence[str], completion: snapshot_store.Completion | None = None) -> int:
    """Entry point: the settings' path as only argument."""
    try:
        line = run(json.loads(Path(arguments[0]).read_text(encoding="utf-8")), completion)
    except (KubeopsError, OSError) as error:
        sys.stderr.write(f"etcd backup failed: {error}\n")
        return 1
    sys.stdout.write(f"{line}\n")
    return 0
