# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The backup program on a node. Its argument is the timer's settings file, store-keys, or watch-keys."""

from __future__ import annotations

import json
import sys
import time
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from ..._core import clock, paths
from ..._core.errors import KubeopsError
from ..._core.runner import Programs, Runner
from ..._etcd import sealed
from ..._etcd.gateway import current_answer
from ..._etcd.ship import status, unit
from ..._etcd.ship.settings import Settings
from ..._host import static_pods
from ..._host.systemd import hold
from ..old_copies import act as old_copies
from . import backup, keys
from .probe import MARK as REBUILD

# Where restore_etcd keeps its snapshot until it ends.
RESTORE = f"{paths.STATE}/etcd-restore"
RESTORE_SECONDS = 24 * 3600
MANUAL = "manual"
# Less than an API server needs to restart with a new key.
POLL_SECONDS = 2.0
# A restore of etcd brings older keys back.
REFRESH_SECONDS = 600.0


def main(arguments: Sequence[str]) -> int:
    """Entry point."""
    runner, stores = Runner(Programs()), arguments[0] in ("store-keys", "watch-keys")
    try:
        if stores:
            _store(runner, watch=arguments[0] == "watch-keys")
        else:
            sys.stdout.write(scheduled(json.loads(Path(arguments[0]).read_text(encoding="utf-8")), runner) + "\n")
    except (KubeopsError, OSError) as error:
        sys.stderr.write(f"{'the keys could not be stored in etcd' if stores else 'etcd backup failed'}: {error}\n")
        return 1
    return 0


def scheduled(settings: Settings, runner: Runner) -> str:
    """Take the timer's backup, and return its summary. Raises KubeopsError at the end if any step has failed."""
    if reason := _interruption():
        return f"etcd {settings['cluster_name']}: skipped, because {reason}"
    outcome = backup.run({**settings, "retention": own_retention(settings)}, runner)
    if outcome.failures:
        raise KubeopsError(" ".join([*outcome.failures, *outcome.notes]))
    removed = old_copies.on_timer(settings["old_copies"]).splitlines() if "old_copies" in settings else []
    return "\n".join([status.line(outcome.snapshot, outcome.manifest, len(outcome.shipped)), *outcome.notes, *removed])


def own_retention(settings: Settings) -> dict[str, Any]:
    """The timer's class, and that of playbooks, whose backups may have retired keys. A job prunes the other classes."""
    rules = {name: rule for name, rule in settings["retention"].items() if name in (MANUAL, settings["schedule"])}
    manual, days = rules.get(MANUAL), settings.get("old_copies", {}).get("days")
    if manual is not None and manual.get("days") is None and days and settings["schedule"] != MANUAL:
        rules[MANUAL] = {**manual, "days": days}
    return rules


def _interruption() -> str:
    """A backup of such a state would count as the newest, and displace the one that is being restored."""
    # A restore that was abandoned before it stopped anything leaves its directory.
    begun = Path(RESTORE).exists() and clock.now().timestamp() - Path(RESTORE).stat().st_mtime < RESTORE_SECONDS
    reasons = {
        "a rebuild is unfinished": Path(REBUILD).exists(),
        "a restore is unfinished": begun or static_pods.set_aside(["kube-apiserver", "etcd"]),
        "the cluster is stopped": any(Path(hold.DROP_IN.format(name)).exists() for name in ("kubelet", "etcd")),
    }
    return next((reason for reason, applies in reasons.items() if applies), "")


def store(found: Mapping[str, sealed.Files], runner: Runner, recipients_file: str) -> None:
    """Store this host's keys in an external etcd."""
    for kind, texts in found.items():
        keys.publish(current_answer(keys.gateways(kind))[0], kind, texts, runner, recipients_file)


def _store(runner: Runner, *, watch: bool) -> None:
    while True:
        found = keys.collect()
        store(found, runner, unit.RECIPIENTS)
        if not watch:
            return
        deadline = clock.monotonic() + REFRESH_SECONDS
        while keys.collect() == found and clock.monotonic() < deadline:
            time.sleep(POLL_SECONDS)
