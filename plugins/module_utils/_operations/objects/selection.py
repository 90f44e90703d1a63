# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Selects objects by namespace, kind, name and labels (pure)."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from fnmatch import fnmatchcase
from functools import cache
from typing import NamedTuple

from ..._core.errors import Refusal
from ..rehearsal.stored import Resource
from .model import NAMESPACE, Body, key_of, kind_of

RULE = "objects.selection"
# https://kubernetes.io/docs/concepts/overview/working-with-objects/labels/#label-selectors
_EXISTS = re.compile(r"(!?)\s*([\w./-]+)")
_EQUALS = re.compile(r"([\w./-]+)\s*(==?|!=)\s*([\w.-]*)")
_IN_SET = re.compile(r"([\w./-]+)\s+(in|notin)\s*\(([\w.,\s-]+)\)")
_COMMA_OUTSIDE_SETS = re.compile(r",(?![^(]*\))")


class Requirement(NamedTuple):
    """One term of a label selector. Without values, any value matches."""

    label: str
    values: tuple[str, ...]
    negated: bool

    def met(self, labels: Mapping[str, str]) -> bool:
        """Whether an object with these labels meets it."""
        return (self.label in labels and (not self.values or labels[self.label] in self.values)) != self.negated


@dataclass(frozen=True)
class Selection:
    """An object must match every part that is not empty. names: shell patterns. labels: a label selector."""

    namespaces: Sequence[str] = ()
    kinds: Sequence[str] = ()
    names: Sequence[str] = ()
    labels: str = ""

    def covers(self, resource: Resource) -> bool:
        """Whether objects of this resource can match."""
        in_scope = resource.namespaced or not self.namespaces or kind_of(resource.version, resource.kind) == NAMESPACE
        return in_scope and (not self.kinds or any(is_named(resource, kind) for kind in self.kinds))

    def matches(self, body: Body) -> bool:
        """Whether an object of a covered resource matches. A Namespace counts as a part of itself."""
        key = key_of(body)
        return (
            (not self.namespaces or (key.name if key.kind == NAMESPACE else key.namespace) in self.namespaces)
            and (not self.names or any(fnmatchcase(key.name, pattern) for pattern in self.names))
            and all(requirement.met(body["metadata"].get("labels") or {}) for requirement in requirements(self.labels))
        )


def is_named(resource: Resource, text: str) -> bool:
    """Whether the text is the resource's kind, plural or short name, with or without its API group."""
    names = (resource.kind.lower(), resource.name, *resource.short_names)
    return any(text.lower() in (name, kind_of(resource.version, name)) for name in names)


@cache
def requirements(selector: str) -> tuple[Requirement, ...]:
    """Parse a label selector. Raises Refusal if it is not valid."""
    return tuple(_requirement(term.strip(), selector) for term in _COMMA_OUTSIDE_SETS.split(selector) if selector)


def _requirement(term: str, selector: str) -> Requirement:
    if found := _EXISTS.fullmatch(term):
        return Requirement(found[2], (), bool(found[1]))
    if found := _EQUALS.fullmatch(term) or _IN_SET.fullmatch(term):
        return Requirement(found[1], tuple(map(str.strip, found[3].split(","))), found[2] in ("!=", "notin"))
    fix = "write it as for kubectl --selector, such as app=web,tier!=cache"
    raise Refusal("restore_objects_labels is not a label selector", repr(selector), fix, rule=RULE)
