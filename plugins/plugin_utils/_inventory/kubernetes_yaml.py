# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads YAML as kubectl and Helm do, where PyYAML would change a value (pure)."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import yaml

_BASE: Any = getattr(yaml, "CSafeLoader", yaml.SafeLoader)


class _Loader(_BASE):  # type: ignore[misc]  # a base known when it runs
    """Timestamps, times such as 22:00, and a lone = stay strings (resolve.go and decode.go of go-yaml v2)."""


def _number_or_time(loader: Any, node: yaml.ScalarNode) -> Any:
    return node.value if ":" in node.value else _BASE.yaml_constructors[node.tag](loader, node)


for _name in ("timestamp", "value"):
    _Loader.add_constructor(f"tag:yaml.org,2002:{_name}", _BASE.construct_yaml_str)
for _name in ("int", "float"):
    _Loader.add_constructor(f"tag:yaml.org,2002:{_name}", _number_or_time)


def documents(content: str | bytes) -> Iterator[Any]:
    """Raises yaml.YAMLError."""
    return yaml.load_all(content, Loader=_Loader)
