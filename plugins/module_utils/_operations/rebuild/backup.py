# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Takes a backup on a node, for the timer and for every playbook. _etcd/ship/settings.py describes the settings."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from ..._core import files
from ..._core.errors import KubeopsError, Refusal
from ..._core.runner import Runner
from ..._etcd import argspec, choice, disk_space, retention, sealed, snapshot_store
from ..._etcd.gateway import Gateway
from ..._etcd.packing import Packer
from ..._etcd.ship import export, ship, status, unit
from ..._etcd.ship.argspec import with_defaults
from ..._etcd.ship.proxy import Proxy
from ..._etcd.ship.settings import Settings, lines
from . import keys


@dataclass
class Outcome:
    """A backup that exists on this node. failures: of the steps after the snapshot, including its test restore."""

    snapshot: str = ""
    manifest: Mapping[str, Any] = field(default_factory=dict)
    source: Mapping[str, Any] = field(default_factory=dict)
    shipped: list[dict[str, Any]] = field(default_factory=list)
    failures: list[str] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)


def audience(settings: Settings) -> export.Audience:
    """The user's recipients, or else the cluster's own key."""
    recipients = settings["recipients"] or settings.get("cluster_recipients") or lines(files.read_text(unit.PUBLIC_KEY))
    return export.Audience(recipients, not settings["recipients"], settings.get("guests", ()))


def run(settings: Settings, runner: Runner) -> Outcome:
    """Take, test, prune, upload and report. Raises KubeopsError only if there is no snapshot."""
    outcome, directory = Outcome(), settings["directory"]
    stayed: list[str] = []
    with (
        snapshot_store.turn(directory, settings.get("lock_timeout", snapshot_store.TURN_SECONDS)),
        snapshot_store.reachable(argspec.gateways(settings), argspec.source(settings, runner)) as gateways,
    ):
        gateway, chosen = choose(gateways, settings["member"], only=settings.get("only_member", False))
        outcome.source = described(chosen)
        with _recording(stayed):  # frees space if the retention was lowered because the disk is full
            _prune(settings)
        size = chosen.status.db_size
        request = replace(snapshot_store.Request.of(settings), headroom=disk_space.headroom(directory, size))
        if settings.get("prune", True):
            with _recording(stayed):
                outcome.notes.extend(disk_space.prune_early(request, size))
        try:
            outcome.snapshot, outcome.manifest = _take(gateway, chosen, request, settings, runner)
        except snapshot_store.UnprovenError as error:
            outcome.snapshot, outcome.manifest = error.details["snapshot"], error.details["manifest"]
            outcome.failures.append(str(error))
        except KubeopsError as error:
            error.seen = "; ".join(filter(None, [error.seen, *outcome.notes]))
            raise
    # Prune before uploading: a target that hangs until systemd ends the run must not cause this disk to fill up.
    with _recording(stayed):
        _prune(settings)
    upload(outcome, settings, runner)
    if settings["metric_directory"]:
        with _recording(outcome.failures):
            _write_metrics(settings["metric_directory"], outcome)
    outcome.failures += dict.fromkeys(stayed)
    postdated = snapshot_store.dated(directory, settings["cluster_name"])[1]
    outcome.notes += [*chosen.split_brain_warnings, *(snapshot_store.warning(entry.path) for entry in postdated)]
    return outcome


def described(chosen: choice.Choice) -> dict[str, Any]:
    """The source member and its cluster, as the module etcd_snapshot returns them."""
    member = chosen.status.member
    return {
        "member": {"id": member.id, "name": member.name, "reason": chosen.reason},
        "leader": chosen.leader,
        "revision": chosen.status.revision,
        "quorum_lost": chosen.quorum_lost,
        "voters": chosen.voters,
        "members": list(chosen.members),
    }


def _take(
    gateway: Gateway, chosen: choice.Choice, request: snapshot_store.Request, settings: Settings, runner: Runner
) -> tuple[str, dict[str, Any]]:
    readers = audience(settings)
    seals = bool(settings["recipients"] or settings["external"] or settings["encryption"] != "none")
    own_file = lines(files.read_text(settings["encryption_file"])) if _has_age_file(settings) else []
    with (
        sealed.recipients_in_file(readers.recipients if seals else ()) as for_keys,
        sealed.recipients_in_file([*(own_file or readers.recipients), *readers.guests]) as for_snapshot,
    ):

        def completion(source: Gateway, manifest: Mapping[str, Any]) -> dict[str, Any]:
            for_readers = settings["encryption"] == "age" and not own_file
            return {
                **keys.complete(runner, for_keys, source, manifest),
                **({"timer_host": settings["host"]} if settings["host"] else {}),
                "cluster_key": readers.cluster_key and (seals or for_readers),
                "stored": {"recipients": sorted(readers.recipients)} if for_readers else {},
            }

        packer = Packer(runner, for_snapshot if own_file else settings["encryption_file"] or for_snapshot)
        request = replace(request, completion=completion)
        return snapshot_store.take(gateway, chosen, request, argspec.source(settings, runner), packer)


def _write_metrics(directory: str, outcome: Outcome) -> None:
    Path(directory).mkdir(parents=True, exist_ok=True)
    for path, text in status.files(directory, outcome.manifest, success=not outcome.failures).items():
        files.write_atomic(path, text)


def _has_age_file(settings: Settings) -> bool:
    return settings["encryption"] == "age" and bool(settings["encryption_file"])


@contextmanager
def _recording(failures: list[str]) -> Iterator[None]:
    """Record an error and continue."""
    try:
        yield
    except (KubeopsError, OSError) as error:
        failures.append(str(error))


def _prune(settings: Settings) -> None:
    if settings.get("prune", True):
        snapshot_store.prune(settings["directory"], settings["cluster_name"], retention.rules(settings["retention"]))


def places(settings: Settings, runner: Runner) -> list[ship.Place]:
    """The targets, each with the retention that this run applies."""
    targets = [with_defaults(target) for target in settings["targets"]]
    found = ship.places(targets, settings["retention"], settings["host"], runner, Proxy.of(settings))
    return found if settings.get("prune", True) else [replace(place, rules={}) for place in found]


def upload(outcome: Outcome, settings: Settings, runner: Runner) -> None:
    """Upload an encrypted copy to the targets, and prune there. Records the result."""
    if not settings["targets"]:
        return
    with _recording(outcome.failures), export.exported(outcome.snapshot, audience(settings), runner) as copy:
        try:
            outcome.shipped = ship.ship(copy, places(settings, runner), outcome.snapshot)
        except KubeopsError as error:
            outcome.shipped = error.details.get("shipped", [])
            raise


def choose(gateways: Sequence[Gateway], own: str, *, only: bool = False) -> tuple[Gateway, choice.Choice]:
    """Choose this host's own member, so that every host has snapshots of its own data, also without quorum.

    If it does not respond, the best other member is chosen, unless only is set.
    """
    if only or not own:
        return snapshot_store.choose(gateways, own)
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
    return mine[0], replace(mine[1], reason="the member of this host")
