# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the objects that an object refers to, by the naming conventions of Kubernetes APIs (pure)."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from .model import ACCOUNT, CLAIM, DEFINITION, SECRET, SERVICE, VOLUME, Body, Key, key_of

CONFIG_MAP = "ConfigMap"
SOURCES = ("dataSource", "dataSourceRef")
# Kinds by the end of a field's name, without Name, Ref or a plural.
IMPLIED = {
    "secret": SECRET, "secretkey": SECRET, "configmap": CONFIG_MAP, "configmapkey": CONFIG_MAP,
    "serviceaccount": ACCOUNT,
}  # fmt: skip
# Kinds by the whole name. Gateway API has defaults for the kinds of its references, so they are stored.
EXACT = {"claimName": CLAIM, "service": SERVICE, "services": SERVICE}
IN_EVERY_NAMESPACE = ((ACCOUNT, "default"), (CONFIG_MAP, "kube-root-ca.crt"))
NO_REFERENCES = ("metadata", "status", "labels", "annotations", "matchLabels", "selector", "nodeSelector")
_NAME = re.compile(r"[a-z0-9][\w.:-]{0,252}")
_SUFFIX = re.compile(r"(Name|Refs?|(?<!s)s)$")


class References:
    """kinds: version, resource and scope of each kind in the snapshot."""

    def __init__(self, kinds: Mapping[str, Sequence[Any]]) -> None:
        self._kinds = kinds
        self._by_name: dict[str, list[str]] = {}
        for kind in kinds:
            self._by_name.setdefault(kind.partition(".")[0].lower(), []).append(kind)

    def of(self, body: Body) -> list[Key]:
        """Return what the object needs. Optional references are left out."""
        key = key_of(body)
        if key.kind in (SECRET, CONFIG_MAP, DEFINITION) or (key.kind == CLAIM and body["spec"].get("volumeName")):
            return []
        found = {self.target(field, value, key) for field, value in _fields(body) if _counts(key, field)}
        return sorted(
            reference
            for reference in found
            if reference and reference != key and (reference.kind, reference.name) not in IN_EVERY_NAMESPACE
        )

    def target(self, field: str, value: Any, source: Key) -> Key | None:
        """Return the object that a field of the source names; None if it is no reference."""
        if isinstance(value, str) and field.endswith(("Name", "Ref", "Class")):
            value = {"name": value}
        if not isinstance(value, dict) or not isinstance(value.get("name"), str):
            return None
        kind = self._kind(field, value, source.kind.partition(".")[2])
        namespaced = kind not in self._kinds or self._kinds[kind][2]
        namespace = str(value.get("namespace") or source.namespace) if namespaced else ""
        if not kind or not _NAME.fullmatch(value["name"]) or (namespaced and not _NAME.fullmatch(namespace)):
            return None
        return Key(kind, namespace, value["name"])

    def _kind(self, field: str, reference: Body, own_group: str) -> str:
        if reference.get("kind"):
            return self._stated_kind(field, reference, own_group)
        stem = _SUFFIX.sub("", field).lower()
        if implied := EXACT.get(field) or next((kind for end, kind in IMPLIED.items() if stem.endswith(end)), ""):
            return implied
        named = self._by_name.get(stem, [])
        if stem.endswith(("class", "claimtemplate", "resourceclaim")) and len(named) == 1:
            return named[0]
        # Such as Tekton's pipelineRef. The entries of a list like "tasks" have names of their own.
        refers = "." in own_group and (field.endswith("Refs") or not field.endswith("s") or len(reference) == 1)
        return next((kind for kind in named if refers and kind.partition(".")[2] == own_group), "")

    def _stated_kind(self, field: str, reference: Body, own_group: str) -> str:
        name, version = str(reference["kind"]), str(reference.get("apiVersion", ""))
        if group := reference.get("apiGroup") or reference.get("group") or version.rpartition("/")[0]:
            kind = f"{name}.{group}"
            return kind if kind in self._kinds or field.endswith(("Ref", "Refs", *SOURCES)) else ""
        named = self._by_name.get(name.lower(), [])
        likely = [kind for kind in (name, f"{name}.{own_group}") if kind in named] or named
        return likely[0] if len(likely) == 1 or name in likely else ""


def _counts(key: Key, field: str) -> bool:
    """For an existing volume, the class is only a label."""
    return (key.kind, field) != (VOLUME, "storageClassName")


def _fields(body: Body) -> Iterator[tuple[str, Any]]:
    """Every field at any depth; a list counts as its entries."""
    waiting = list(body.items())
    while waiting:
        field, value = waiting.pop()
        if field in NO_REFERENCES or (isinstance(value, dict) and value.get("optional") is True):
            continue
        if isinstance(value, list):
            waiting += [(field, element) for element in value]
        elif isinstance(value, dict):
            waiting += value.items()
        yield field, value
