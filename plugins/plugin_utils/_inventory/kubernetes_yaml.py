# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads YAML as kubectl and Helm do, where PyYAML would change a value (pure)."""

from __future__ import annotations

import math
import re
from collections.abc import Callable, Iterator
from typing import Any

import yaml

_BASE: Any = getattr(yaml, "CSafeLoader", yaml.SafeLoader)


class _Loader(_BASE):  # type: ignore[misc]  # a base known when it runs
    """Timestamps, times such as 22:00, and a lone = or << stay strings (resolve.go and decode.go of go-yaml v2)."""


def _binary(loader: Any, node: yaml.ScalarNode) -> Any:
    return loader.construct_yaml_binary(node).decode("utf-8", "replace")


def _number_or_time(loader: Any, node: yaml.ScalarNode) -> Any:
    return node.value if ":" in node.value else _BASE.yaml_constructors[node.tag](loader, node)


for _name in ("timestamp", "value", "merge"):
    _Loader.add_constructor(f"tag:yaml.org,2002:{_name}", _BASE.construct_yaml_str)
for _name in ("int", "float"):
    _Loader.add_constructor(f"tag:yaml.org,2002:{_name}", _number_or_time)
_Loader.add_constructor("tag:yaml.org,2002:binary", _binary)


def _add_form(loader: Any, tag: str, pattern: str, convert: Callable[[str], Any]) -> None:
    """For unquoted scalars that PyYAML takes for strings."""
    loader.add_implicit_resolver(tag, re.compile(rf"({pattern})\Z"), list("-+.0123456789yYnN"))
    loader.add_constructor(tag, lambda __, node: convert(node.value))


_add_form(_Loader, "!base", r"[-+]?0([oO][0-7]+|X[0-9a-fA-F]+)", lambda text: int(text, 0))


class _ValuesLoader(_Loader):
    """In a manifest, y and 1e3 stay strings, since the API server rejects a wrong type. A chart would not notice."""


_add_form(_ValuesLoader, "!letter", "[yYnN]", lambda text: text in "yY")
_add_form(
    _ValuesLoader,
    "!number",
    r"[-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]+)?",
    lambda text: float(text) if math.isfinite(float(text)) else text,
)


def documents(content: str | bytes, *, values: bool = False) -> Iterator[Any]:
    """values: the content is for a chart. Raises yaml.YAMLError."""
    return yaml.load_all(content, Loader=_ValuesLoader if values else _Loader)
