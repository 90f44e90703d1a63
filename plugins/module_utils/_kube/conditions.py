# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Waits until a field of Kubernetes objects has one of the expected values."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from .._core import clock
from .._core.errors import Refusal
from . import api_object
from .api import ApiClient, object_path

POLL_SECONDS = 2.0
# One part of a field path: "status", or "conditions[type=Ready]" for the list item with that value.
_PART = re.compile(r"([\w-]+)(?:\[([\w-]+)=([^\]]*)\])?")
_FIELD = re.compile(rf"{_PART.pattern}(?:\.{_PART.pattern})*")
# Rook copies Ceph's health checks into the status of a CephCluster: CephStatus in pkg/apis/ceph.rook.io/v1/types.go.
CEPH_HEALTH = "status.ceph.health"
# Health checks for flags that an operator has set: https://docs.ceph.com/en/latest/rados/operations/health-checks/
_FLAGS_CHECK = "OSDMAP_FLAGS"
_CEPH_FLAGS = re.compile(r"([\w,-]+) flag\(s\) set")


class Lasting(str):
    """The description of an unmet condition that waiting cannot end."""

    __slots__ = ()


@dataclass(frozen=True)
class Condition:
    """In every selected object, the field has one of the values. A missing field has the value "".

    Attributes:
        resource: the plural name in the API, such as deployments.
        namespace, name: select objects; empty selects all.
        heartbeat_field: a field that changes with each status update, for a status that is refreshed periodically.
        optional: the condition is met if the cluster does not serve the resource, or lacks the named object.
    """

    api_version: str
    resource: str
    field: str
    expected: Sequence[str]
    namespace: str = ""
    name: str = ""
    heartbeat_field: str = ""
    optional: bool = False

    def __post_init__(self) -> None:
        for path in (self.field, self.heartbeat_field or self.field):
            if not _FIELD.fullmatch(path):
                fix = "write a path such as status.phase or status.conditions[type=Ready].status"
                raise Refusal("invalid field path in wait_for", repr(path), fix, rule="wait.invalid")
        if not self.expected:
            fix = "list at least one value in expected"
            raise Refusal(f"wait_for has no expected value for {self.field}", fix=fix, rule="wait.invalid")

    @property
    def path(self) -> str:
        """The API path of the collection."""
        return object_path(self.resource, "", self.namespace, "" if self.api_version == "v1" else self.api_version)


def value(item: Mapping[str, Any], field: str) -> str:
    """Return a field as text, with booleans and numbers as in JSON; empty if it is missing (pure)."""
    found: Any = item
    for name, key, wanted in _PART.findall(field):
        found = found.get(name) if isinstance(found, Mapping) else None
        if key:
            entries = found if isinstance(found, list) else []
            found = next((entry for entry in entries if value(entry, key) == wanted), None)
    return _text(found)


def texts(values: Sequence[Any]) -> list[str]:
    """Return expected values as text. YAML reads the status True of a condition as a boolean, so that matches both."""
    return [
        text
        for given in values
        for text in ((_text(given), str(given)) if isinstance(given, bool) else (_text(given),))
    ]


def _text(found: Any) -> str:
    return found if isinstance(found, str) else "" if found is None else json.dumps(found)


def unmet(api: ApiClient, conditions: Sequence[Condition], heartbeats: dict[str, str] | None = None) -> list[str]:
    """Describe each object that does not meet its condition; raises Refusal for an unknown resource.

    heartbeats: records the first heartbeat of each object. If given, a status counts only once that has changed.
    """
    return [text for condition in conditions for text in _unmet(condition, _objects(api, condition), heartbeats)]


def wait(
    api: ApiClient, conditions: Sequence[Condition], seconds: float, *, fresh: bool, unless: Callable[[], bool]
) -> list[str]:
    """Poll until all conditions are met, or unless() is true; returns what is unmet at the timeout.

    It ends earlier if waiting cannot help.

    fresh: whether to require a status that was published after this call began.
    """
    heartbeats: dict[str, str] | None = {} if fresh else None

    def remaining() -> list[str]:
        found = unmet(api, conditions, heartbeats)
        return [] if found and unless() else found

    return clock.watch(remaining, lambda found: not found or _lasts(found), seconds, POLL_SECONDS)


def waited(found: Sequence[str], seconds: float) -> str:
    """The end of a message about the result of wait."""
    return ", and waiting cannot help" if _lasts(found) else f" after {seconds} s"


def _lasts(found: Sequence[str]) -> bool:
    return any(isinstance(observation, Lasting) for observation in found)


def _objects(api: ApiClient, condition: Condition) -> list[dict[str, Any]]:
    pages = list(api.pages(condition.path))
    if not pages and not condition.optional:
        raise Refusal(
            f"wait_for names {condition.resource} in {condition.api_version}, which the API server does not serve",
            f"GET {condition.path} returned HTTP 404",
            "use the NAME and APIVERSION that kubectl api-resources shows, or set optional: true",
            rule="wait.unknown_resource",
        )
    found = (item for page in pages for item in api_object.items(page))
    return [item for item in found if condition.name in ("", item["metadata"]["name"])]


def _unmet(
    condition: Condition, items: Sequence[Mapping[str, Any]], heartbeats: dict[str, str] | None
) -> Iterator[str]:
    kind = ".".join(filter(None, (condition.resource, condition.api_version.rpartition("/")[0])))
    if condition.name and not items and not condition.optional:
        yield f"{kind} {condition.name} does not exist"
    for item in items:
        label = f"{kind} {'/'.join(filter(None, (item['metadata'].get('namespace'), item['metadata']['name'])))}"
        found, stale, is_current = value(item, condition.field), False, False
        if condition.heartbeat_field and heartbeats is not None:
            beat = value(item, condition.heartbeat_field)
            stale = heartbeats.setdefault(f"{label} {condition.heartbeat_field}", beat) == beat
            is_current = not stale
        if found not in condition.expected:
            expected = " or ".join(accepted or "unset" for accepted in condition.expected)
            checks = _ceph_checks(item, condition)
            text = f"{label}: {condition.field} is {found or 'unset'}, expected {expected}{_reasons(checks)}"
            # An older status may show a flag that is gone. With other checks, it may be too early to unset it.
            yield Lasting(text) if is_current and [*checks] == [_FLAGS_CHECK] else text
        elif stale:
            yield f"{label}: its status is out of date, {condition.heartbeat_field} has not changed"


def _ceph_checks(item: Mapping[str, Any], condition: Condition) -> Mapping[str, Any]:
    return (item.get("status", {}).get("ceph", {}).get("details") or {}) if condition.field == CEPH_HEALTH else {}


def _reasons(checks: Mapping[str, Any]) -> str:
    """Ceph's failing health checks, and how to end those that never end by themselves."""
    if not checks:
        return ""
    reasons = [f"{name}: {check.get('message', '')}" for name, check in sorted(checks.items())]
    if flags := _CEPH_FLAGS.fullmatch(checks.get(_FLAGS_CHECK, {}).get("message", "")):
        # One command, pause, sets both pauserd and pausewr.
        names = dict.fromkeys("pause" if flag.startswith("pause") else flag for flag in flags[1].split(","))
        commands = " && ".join(f"ceph osd unset {name}" for name in names)
        reasons.append(f"flags never clear by themselves, so when all OSDs are up, run in Rook's toolbox: {commands}")
    return f" ({'; '.join(reasons)})"
