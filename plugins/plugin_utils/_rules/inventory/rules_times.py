# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds times and timestamps that Ansible's YAML has changed, although Kubernetes and Helm read them as text (pure).

22:00 becomes the number 1320, and a timestamp loses its form. A number does not show that, so the files are searched.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from datetime import datetime
from typing import Any

import yaml

from ....module_utils._core.finding import ERROR, Finding
from ..._inventory.model import Inventory, each_value, hosts_to_name
from ..._inventory.schema import BY_NAME

RULE = "variables.unquoted"
# Their values are passed on to a component or a chart.
OF_CLUSTER = tuple(
    name for name in BY_NAME if name.endswith(("_extra_args", "_config", "_kubeadm_extra", "_cilium", "_server_files"))
)
# https://yaml.org/type/int.html and float.html: base 60.
_TIME = re.compile(r"[-+]?\d[\d_]*(:[0-5]?\d)+(\.[\d_]*)?")


def check(inventory: Inventory, names: Collection[str], texts: Iterable[str]) -> Iterator[Finding]:
    """texts: the files that define the variables. They are read only if a value could have been a time."""
    given = [(name, *setting) for name in names if name in BY_NAME for setting in each_value(inventory, name)]
    values = [(name, hosts, *leaf) for name, hosts, value in given for leaf in _leaves(value, name)]
    numbers = any(_may_be_time(value) for *__, value in values)
    typed = {(key, yaml.safe_load(text)): text for source in texts for key, text in _times(source)} if numbers else {}
    for name, hosts, key, value in values:
        if isinstance(value, datetime):
            message, fix = "YAML changes the form of a timestamp", f"put the value of {key} in quotes"
        elif _may_be_time(value) and (text := typed.get((key, value))):
            message, fix = f"YAML reads {text} as the number {value}", f'write "{text}"'
        else:
            continue
        yield Finding(
            RULE, ERROR, f"{key} must be quoted, because {message}", fix, hosts_to_name(inventory, hosts), name
        )


def _may_be_time(value: Any) -> bool:
    return isinstance(value, (int, float)) and not isinstance(value, bool) and (abs(value) >= 60 or value % 1 != 0)


def _leaves(value: Any, key: str) -> Iterator[tuple[str, Any]]:
    """Each value with the nearest key above it."""
    if isinstance(value, Mapping):
        yield from (leaf for name, inner in value.items() for leaf in _leaves(inner, str(name)))
    elif isinstance(value, (list, tuple)):
        yield from (leaf for inner in value for leaf in _leaves(inner, key))
    else:
        yield key, value


def _times(text: str) -> Iterator[tuple[str, str]]:
    """The unquoted times in a YAML file, each with the nearest key above it."""
    try:
        document = yaml.compose(text, Loader=yaml.SafeLoader) if _TIME.search(text) else None
    except yaml.YAMLError:
        return  # an INI file or a script
    waiting, seen = [("", document)], set()
    while waiting:
        key, node = waiting.pop()
        if (key, id(node)) in seen:
            continue  # an alias can refer to its own parent
        seen.add((key, id(node)))
        if isinstance(node, yaml.MappingNode):
            waiting += [(str(name.value), inner) for name, inner in node.value]
        elif isinstance(node, yaml.SequenceNode):
            waiting += [(key, inner) for inner in node.value]
        elif node is not None and node.tag.endswith((":int", ":float")) and _TIME.fullmatch(node.value):
            yield key, node.value
