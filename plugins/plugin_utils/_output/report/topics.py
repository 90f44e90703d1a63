# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The subjects of the report in order, and the items that need attention (pure)."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from typing import NamedTuple

from ....module_utils._core.errors import KubeopsError
from ....module_utils._core.finding import some
from . import backups, certificates, checks, plans, support, words
from .model import ERROR, LEVELS, STALE, UNKNOWN, WARNING, Concern, Part, Topic
from .state import moment


class Subject(NamedTuple):
    """command: the playbook that checks it. stale: whether it must be checked every day."""

    title: str
    command: str
    look: Callable[[Part, datetime], Topic]
    stale: bool = False


SUBJECTS = {
    "check": Subject("Cluster check", "check_cluster", checks.topic),
    "certificates": Subject("Certificates", "check_certificates", certificates.topic, stale=True),
    "backups": Subject("Backups", "backup_etcd", backups.topic),
    "drift": Subject("Drift", "create_cluster --check", plans.drift, stale=True),
    "support": Subject("Version", "create_cluster --check", support.topic),
    "upgrade": Subject("Last upgrade", "upgrade_cluster", plans.upgrade),
    "plan": Subject("Plan", "plan_upgrade", plans.plan),
}
# These subjects are optional, so their absence is not reported.
OPTIONAL = ("upgrade", "plan")


@dataclass(frozen=True)
class Section:
    """A subject and its status. at: when it was checked; empty if it never was."""

    name: str
    title: str
    command: str
    at: str
    topic: Topic


def sections(parts: Mapping[str, Part], now: datetime) -> list[Section]:
    """All subjects, also those that have not been checked."""
    found = (_guarded(name, subject, parts, now) for name, subject in SUBJECTS.items())
    return [section for section in found if section.at or section.name not in OPTIONAL]


def concerns(parts: Mapping[str, Part], shown: Sequence[Section]) -> list[Concern]:
    """What needs attention, the worst first."""
    found = [
        *failures(parts.get("failures") or {}),
        *(concern for section in shown for concern in section.topic.concerns),
    ]
    return sorted(dict.fromkeys(found), key=lambda concern: LEVELS.index(concern.level))


def failures(part: Part) -> Iterator[Concern]:
    """Failed runs that have not been repeated successfully."""
    for command, run in part.items():
        for failure in run["failures"]:
            what = failure["message"].strip().partition("\n")[0]
            yield Concern(ERROR, f"{command} failed on {some(failure['hosts'])}: {what}", failure["fix"], "failures")


def _guarded(name: str, subject: Subject, parts: Mapping[str, Part], now: datetime) -> Section:
    """A broken cluster yields unusual data. The report is needed most then, so one section must not prevent it."""
    try:
        return _section(name, subject, parts, now)
    except (ArithmeticError, LookupError, TypeError, ValueError, KubeopsError) as error:
        text = f"The section {subject.title} could not be shown ({type(error).__name__}: {error})"
        concern = Concern(WARNING, text, f"read the output of {subject.command}", name)
        return Section(
            name, subject.title, subject.command, "unknown time", Topic(UNKNOWN, "Unknown", text, (concern,))
        )


def _section(name: str, subject: Subject, parts: Mapping[str, Part], now: datetime) -> Section:
    """Use the subject's own part, or check_cluster's result if that is newer and differs."""
    part, document = parts.get(name), parts.get("check") or {}
    check = next((candidate for candidate in document.get("checks", ()) if candidate["name"] == name), None)
    newer = check if check and not (part and part["at"] >= document["at"]) else None
    if newer and not (part and subject.look(part, now).level == newer["status"]):
        return Section(name, subject.title, "check_cluster", _minute(document), checks.of_check(newer))
    if not part:
        nothing = Topic(UNKNOWN, "Unknown", f"Run {subject.command} to check.")
        return Section(name, subject.title, subject.command, "", nothing)
    if name == "check":
        newer = [other for other in SUBJECTS if other in parts and parts[other]["at"] >= part["at"]]
        return Section(
            name, subject.title, subject.command, _minute(part), checks.topic(part, now, newer, "support" in parts)
        )
    topic, age = subject.look(part, now), now - moment(part["at"])
    if subject.stale and age > STALE:
        text = f"{subject.title}: last checked {words.span(age.total_seconds())} ago"
        old = Concern(WARNING, text, f"run {subject.command}", name)
        topic = replace(topic, concerns=(*topic.concerns, old))
    if newer:  # It says the same, with less detail, and its findings are there already.
        topic = replace(topic, concerns=())
    command = part["playbook"] if name in OPTIONAL else subject.command
    return Section(name, subject.title, command, _minute(part), topic)


def _minute(part: Part) -> str:
    return words.minute(moment(part["at"]))
