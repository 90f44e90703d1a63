# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides which objects of a manifest have to be applied. Pure."""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping
from typing import Any

from ..._core.plan import Plan, Step
from .. import argo_cd
from .objects import Key, Object, comparable, custom_kinds, key

SECRET_PARTS = ("data", "stringData")
HIDDEN, CHANGED = "(secret)", "(secret, new)"
# Client-side apply stores the whole object in this annotation, including secret values.
LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"


def ready_for_dry_run(items: Iterable[Object], live: Mapping[Key, Object]) -> list[Object]:
    """The objects that can be dry-run, because their namespace and definition already exist."""
    wanted = list(items)
    missing = {key(item) for item in wanted} - set(live)
    absent_namespaces = {entry.name for entry in missing if entry.kind == "Namespace"}
    absent_kinds = {kind for kind, definition in custom_kinds(wanted).items() if definition in missing}
    return [
        item
        for item in wanted
        if (key(item).group, key(item).kind) not in absent_kinds and key(item).namespace not in absent_namespaces
    ]


def make(items: Iterable[Object], live: Mapping[Key, Object], predicted: Mapping[Key, Object]) -> Plan:
    """Compare the live objects with the result of a server-side dry run.

    predicted: that result, by key. An object that is missing from it could not be dry-run yet, and is created.
    """
    steps, before, after = [], {}, {}
    for item in items:
        name = key(item)
        now = comparable(live[name]) if name in live else None
        then = comparable(predicted.get(name, item))
        if now == then:
            continue
        reason = "it does not exist" if now is None else "it differs from the manifest"
        steps.append(Step("create" if now is None else "update", str(name), reason))
        before.update({str(name): readable(now)} if now is not None else {})
        after[str(name)] = readable(then, now)
    return Plan(tuple(steps), before=_text(before), after=_text(after))


def make_removal(items: Iterable[Object], live: Mapping[Key, Object]) -> Plan:
    """Steps to delete the existing objects. An object without the manifest's labels is externally managed.

    Raises Refusal if Argo CD manages one of them.
    """
    found = [item for item in items if key(item) in live and _labels(item) <= _labels(live[key(item)])]
    argo_cd.refuse([str(key(item)) for item in found if argo_cd.manages(live[key(item)])])
    before = {str(key(item)): readable(comparable(live[key(item)])) for item in found}
    return Plan(tuple(Step("delete", name, "no longer needed") for name in before), before=_text(before))


def _labels(item: Object) -> set[tuple[str, str]]:
    return {*(item["metadata"].get("labels") or {}).items()}


def readable(item: Object, before: Object | None = None) -> Object:
    """Return the object safe to display. A Secret shows only its keys and whether their values change."""
    if item.get("kind") != "Secret":
        return item
    shown = dict(item)
    for part in SECRET_PARTS:
        if item.get(part):
            known = (before or item).get(part) or {}
            shown[part] = {name: HIDDEN if known.get(name) == value else CHANGED for name, value in item[part].items()}
    metadata = item.get("metadata") or {}
    if LAST_APPLIED in (metadata.get("annotations") or {}):
        shown["metadata"] = {**metadata, "annotations": {**metadata["annotations"], LAST_APPLIED: HIDDEN}}
    return shown


def _text(shown: Mapping[str, Any]) -> str:
    return "".join(f"{name}\n{json.dumps(shown[name], indent=2, sort_keys=True)}\n" for name in shown)
