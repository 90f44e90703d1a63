# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Names the fields in which live objects differ from a manifest, and who has set them (pure).

Values are left out, because they can be secret. The format of managedFields:
https://kubernetes.io/docs/reference/using-api/server-side-apply/#field-management
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Mapping
from datetime import datetime
from typing import Any, TypedDict

from .. import argo_cd
from .objects import Key, Object, comparable, key

# The API server counts a DaemonSet's templates in this annotation.
GENERATION = "deprecated.daemonset.template.generation"
# Keys of mappings, and [NAME] for an entry of a list.
Field = tuple[str, ...]


class Difference(TypedDict):
    """An object that is missing or differs.

    managers: the other field managers that have set these fields. pending: the fields are as they were last applied,
    so it is the manifest that has changed. age: seconds since their managers last changed the object; None if unknown.
    argo_cd: it manages the object.
    """

    object: str
    missing: bool
    fields: list[str]
    managers: list[str]
    pending: bool
    age: int | None
    argo_cd: bool


def find(
    items: Iterable[Object], live: Mapping[Key, Object], predicted: Mapping[Key, Object], manager: str, now: datetime
) -> Iterator[Difference]:
    """predicted: the result of a server-side dry run with this field manager."""
    for name in map(key, items):
        if name not in live:
            yield Difference(
                object=str(name), missing=True, fields=[], managers=[], pending=False, age=None, argo_cd=False
            )
        elif fields := list(_fields(comparable(live[name]), comparable(predicted[name]), ())):
            entries = live[name]["metadata"].get("managedFields") or ()
            owners = [entry for entry in entries if any(_owns(entry.get("fieldsV1") or {}, field) for field in fields)]
            others = sorted({owner["manager"] for owner in owners} - {manager})
            times = [
                datetime.fromisoformat(owner["time"].replace("Z", "+00:00")) for owner in owners if owner.get("time")
            ]
            yield Difference(
                object=str(name),
                missing=False,
                fields=[".".join(field).replace(".[", "[") for field in fields],
                managers=others,
                pending=bool(owners) and not others,
                age=max(0, int((now - max(times)).total_seconds())) if times else None,
                argo_cd=argo_cd.manages(live[name]),
            )


def _by_name(value: Any) -> Any:
    """A list of named entries, such as containers, as a mapping."""
    if isinstance(value, list) and value and all(isinstance(element, dict) and "name" in element for element in value):
        named = {f"[{element['name']}]": element for element in value}
        return named if len(named) == len(value) else value
    return value


def _fields(live: Any, wanted: Any, path: Field) -> Iterator[Field]:
    live, wanted = _by_name(live), _by_name(wanted)
    if isinstance(live, dict) and isinstance(wanted, dict):
        for name in sorted({*live, *wanted} - {GENERATION}):
            yield from _fields(live.get(name), wanted.get(name), (*path, name))
    elif live != wanted:
        yield path


def _owns(fields: Mapping[str, Any], path: Field) -> bool:
    """An entry without children stands for the whole value."""
    if not path:
        return True
    for name, inner in fields.items():
        step = f"[{json.loads(name[2:]).get('name')}]" if name.startswith("k:") else name[2:]
        if step == path[0] and (not inner or _owns(inner, path[1:])):
            return True
    return False
