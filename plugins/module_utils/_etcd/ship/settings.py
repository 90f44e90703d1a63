# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The settings of a backup, and those that a run keeps from the timer (pure).

They are a JSON object with the options of etcd_snapshot and etcd_ship by name, and

    member: str             name of the member on this host; empty for the healthiest follower.
    host: str               this host's directory on the targets; empty for none.
    metric_directory: str   of the textfile collector; empty for no metric.
    recipients: [str]       the user's public keys. Without them, copies are encrypted for the cluster's own key.
    external: bool          whether etcd runs on hosts that lack the control plane's keys.
    interval, delay: str    of the timer.

A playbook may add prune, lock_timeout, only_member, cluster_recipients and guests, see export.Audience.
It adds unsigned if the cluster has approvers, but the run has no signed plan.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import suppress
from typing import Any, Optional

from ..._core.errors import Refusal
from .. import retention
from . import unit
from .argspec import with_defaults

Settings = Mapping[str, Any]
# Returns a file's text on a host.
Read = Callable[[str], Optional[str]]
_PLACE = ("host", "directory", "bucket", "prefix")


def lines(text: str | None) -> list[str]:
    """The keys in a recipients file."""
    return sorted(line for line in (text or "").splitlines() if line and not line.startswith("#"))


def installed(read: Read) -> dict[str, Any]:
    """The settings of a host's timer; empty if it has none. Older timers have three in other files."""
    found: dict[str, Any] = {}
    with suppress(ValueError, TypeError):  # a damaged file is replaced
        found = dict(json.loads(read(unit.SETTINGS) or "{}"))
    if "recipients" in found or not (found or read(unit.KEYS_SERVICE)):
        return found
    uses_file = found.pop("recipients_file", True)
    if found.get("encryption_file") == unit.RECIPIENTS:
        found["encryption_file"] = ""
    for name, key in {"interval": "OnUnitActiveSec", "delay": "RandomizedDelaySec"}.items():
        if span := re.search(f"^{key}=(.+)$", read(unit.TIMER) or "", re.MULTILINE):
            found[name] = span[1]
    return {**found, "recipients": lines(read(unit.RECIPIENTS)) if uses_file else []}


def merged(wanted: Settings, present: Settings, kept: Collection[str]) -> dict[str, Any]:
    """kept: the settings that this run has no variable for. The timer may have got them from extra variables."""
    return {**wanted, **{name: present[name] for name in kept if name in present and name in wanted}}


def with_timer_retention(wanted: Settings, present: Settings) -> dict[str, Any]:
    """The settings of an unsigned run, which keeps at least what the timer keeps, also on each of its targets."""

    def by_place(settings: Settings) -> Iterator[tuple[tuple[Any, ...], dict[str, Any]]]:
        for target in map(with_defaults, settings.get("targets", ())):
            rules = target["retention"] if retention.rules(target["retention"]) else settings["retention"]
            yield tuple(target[name] for name in _PLACE), {**target, "retention": rules}

    if "retention" not in wanted or "retention" not in present:
        return dict(wanted)
    known = dict(by_place(present))
    targets = [
        {**target, "retention": retention.longer(target["retention"], known.get(place, target)["retention"])}
        for place, target in by_place(wanted)
    ]
    return {**wanted, "targets": targets, "retention": retention.longer(wanted["retention"], present["retention"])}


def refuse_unsigned(wanted: Settings | None, present: Settings) -> None:
    """An unsigned run may install a timer and update its program, but not change it. wanted: None removes it."""

    def value(settings: Settings, name: str) -> Any:
        return [*map(with_defaults, settings[name])] if name == "targets" else settings[name]

    compared = sorted({*(wanted or ())} & {*present} - {"endpoints"})  # members come and go
    changed = [name for name in compared if value(wanted or {}, name) != value(present, name)]
    if changed or (present and wanted is None):
        raise Refusal(
            "with approvers, only a signed plan changes or removes the backup timer",
            f"this run would change {', '.join(changed)}" if changed else "etcd_backup_timer is absent",
            "run create_cluster with these variables and a signed plan",
            rule="approval.timer",
        )


def needs_cluster_key(settings: Settings) -> bool:
    """Whether something is encrypted, but the user has no key for it."""
    encrypted = settings.get("encryption", "none") != "none"
    return not settings["recipients"] and bool(settings.get("targets") or settings["external"] or encrypted)


def credentials(settings: Settings) -> list[str]:
    """The files on a node that the settings name."""
    of_targets = [target.get(name) for target in settings.get("targets", ()) for name in ("key_file", "ca_file")]
    return [path for path in dict.fromkeys((settings.get("encryption_file"), *of_targets)) if path]


def text(settings: Settings) -> str:
    """The content of the settings file."""
    return json.dumps(settings, indent=4, sort_keys=True)
