# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What differs from the inventory, what is planned, and what clients saw of the last upgrade (pure)."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from datetime import datetime

from ....module_utils._core.finding import some
from ..._plan import typical
from ..._plan.decide import MEMBERSHIP
from ..._plan.wording import readable
from ..._rules.upgrade.plan import disruption_lines
from . import words
from .model import ERROR, OK, WARNING, Concern, Part, Topic
from .state import moment


@dataclass(frozen=True)
class Change:
    """The same change on some hosts."""

    stage: str
    hosts: str
    change: str
    reason: str


@dataclass(frozen=True)
class Plan:
    """What a run would do. disruption: what an upgrade means for those who use the cluster."""

    playbook: str
    changes: tuple[Change, ...]
    takes: str = ""
    disruption: tuple[str, ...] = ()


@dataclass(frozen=True)
class Upgrade:
    """What clients saw of the API, by what it is called."""

    title: str
    seen: tuple[tuple[str, str], ...]
    failures: tuple[str, ...]
    blind: str


def drift(part: Part, now: datetime) -> Topic:
    """What create_cluster would change, and nodes that only the cluster or only the inventory has."""
    found = [change for change in part["changes"] if change["drift"] or change["stage"] == MEMBERSHIP]
    plan = Plan(part["playbook"], changes(found))
    hosts = words.count(len(part["hosts"]), "host")
    if not found:
        made = f", after {words.count(part['made'], 'change')}" if part["made"] else ""
        return Topic(OK, "None", f"{hosts} without drift{made}", detail=plan)
    where = some(list(dict.fromkeys(change["host"] for change in found)))
    number = words.count(len(found), "difference")
    text = f"{number} from the inventory: {where}"
    concern = Concern(WARNING, text, "run create_cluster, or correct the inventory", "drift")
    return Topic(WARNING, str(len(found)), f"from the inventory, on {where}", (concern,), plan)


def plan(part: Part, now: datetime) -> Topic:
    """What another playbook would do. An upgrade that is refused says why."""
    seconds = typical.total((change["stage"], change["seconds"]) for change in part["changes"])
    road = part["upgrade"]
    detail = Plan(part["playbook"], changes(part["changes"]), typical.about(seconds), _disruption(road))
    figure = words.count(len(part["changes"]), "change")
    text = f"by {part['playbook']}, {typical.about(seconds)}"
    if not road or not road["from"]:
        return Topic(OK, figure, text, detail=detail)
    name = f"Upgrade to {road['target']}"
    found = [
        Concern(
            WARNING,
            f"{name}{' is refused' if finding['level'] == ERROR else ''}: {finding['message']}",
            finding["fix"],
            "plan",
        )
        for finding in road["findings"]
    ]
    return Topic(WARNING if found else OK, f"{road['from']} to {road['target']}", text, tuple(found), detail)


def upgrade(part: Part, now: datetime) -> Topic:
    """A past run: nothing in it needs attention now."""
    api, took = part["api"], moment(part["at"]) - moment(part["started"])
    what = f"From {part['from']} to {part['to'] or part['target']}" if part["from"] else "Node packages"
    figure = words.percent(api["requests"] - api["failed"], api["requests"]) if api["requests"] else "Unknown"
    others = {"the Service kubernetes": api.get("service"), **{url["address"]: url for url in api.get("urls", ())}}
    seen = (
        ("requests that succeeded", f"{api['requests'] - api['failed']:,} of {api['requests']:,}"),
        ("longest outage", f"{api['longest_outage']:.1f} s"),
        ("slowest response", f"{api['slowest']:.1f} s"),
        ("duration", words.span(took.total_seconds())),
        *((f"succeeded at {name}", _succeeded(target)) for name, target in others.items() if target),
    )
    failed = tuple(
        f"{failure['at']}: {failure['request']}: {failure['reason']}" for failure in api.get("failures") or ()
    )
    title = f"{what}, {part['playbook']}{', which failed' if part['failed'] else ''}"
    text = f"of API requests that succeeded in {part['playbook']}"
    return Topic(OK, figure, text, detail=Upgrade(title, seen, failed, api["blind"]))


def _succeeded(target: Part) -> str:
    counted = f"{target['requests'] - target['failed']:,} of {target['requests']:,}"
    if not target["unmeasured"]:
        return counted
    return f"{f'{counted}, then ' if target['requests'] else ''}not measured: {target['unmeasured']}"


def changes(found: Iterable[Part]) -> tuple[Change, ...]:
    """Those that are the same on several hosts are one."""
    same: dict[tuple[str, str, str], list[str]] = {}
    for change in found:
        same.setdefault((change["stage"], change["change"], change["reason"]), []).append(change["host"])
    return tuple(Change(stage, some(hosts), readable(what), why) for (stage, what, why), hosts in same.items())


def _disruption(road: Part) -> tuple[str, ...]:
    """Without its heading."""
    return tuple(line.strip() for line in disruption_lines(road["disruption"])[1:]) if road else ()
