# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Shows how the objects of two Helm manifests differ, field by field and without secrets (pure)."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

from ....module_utils._core.plan import named_diff
from ....module_utils._kube.apply.objects import Object, key
from .redact import HIDDEN

# Their fields fill thousands of lines.
SUMMARIZED = ("CustomResourceDefinition",)


def between(
    title: str, before: Sequence[Object], after: Sequence[Object], redact: Callable[[str], str]
) -> list[dict[str, str]]:
    """Entries for --diff: one that lists added and removed objects, and one for each changed object."""
    old, new = {key(item): item for item in before}, {key(item): item for item in after}
    removed, added = (
        "".join(f"{name}\n" for name in side if name not in other) for side, other in ((old, new), (new, old))
    )
    found = [named_diff(title, removed, added)] if removed or added else []
    for name in (name for name in new if name in old and old[name] != new[name]):
        if name.kind in SUMMARIZED:
            found.append(named_diff(str(name), "", "(changed)\n"))
        else:
            found.append(named_diff(str(name), *fields(old[name], new[name], redact, name.kind == "Secret")))
    return found


def fields(before: Any, after: Any, redact: Callable[[str], str], secret: bool = False) -> tuple[str, str]:
    """The fields that differ, as lines before and after. secret: hide every value."""
    old, new = dict(_leaves(before)), dict(_leaves(after))
    left, right = [], []
    for path in (path for path in {**old, **new} if old.get(path) != new.get(path)):
        gone, come = _only(old.get(path), new.get(path)), _only(new.get(path), old.get(path))
        gone, come = (([HIDDEN] if lines else []) if secret else [*map(redact, lines)] for lines in (gone, come))
        left += [f"{path}: {line}\n" for line in gone]
        right += [f"{path}: {line}{' (changed)' if line in gone else ''}\n" for line in come]
    return "".join(left), "".join(right)


def _only(text: str | None, other: str | None) -> list[str]:
    """The lines of text that the other lacks; all of them if only their order differs."""
    lines, others = ([] if side is None else side.split("\n") for side in (text, other))
    known = set(others)
    return lines if set(lines) == known else [line for line in lines if line not in known]


def _leaves(value: Any, path: str = "") -> Iterator[tuple[str, str]]:
    if isinstance(value, Mapping) and value:
        for name, inner in value.items():
            yield from _leaves(inner, f"{path}.{name}" if path else str(name))
    elif isinstance(value, list) and value:
        names = [str(element.get("name", "")) if isinstance(element, Mapping) else "" for element in value]
        by_name = all(names) and len(set(names)) == len(names)
        for index, inner in enumerate(value):
            yield from _leaves(inner, f"{path}[{names[index] if by_name else index}]")
    elif path:
        yield path, value if isinstance(value, str) else json.dumps(value)
