# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds label and taint values that YAML has read as another integer than the one typed, such as 007 (pure).

The value does not show that, so the inventory's files are searched. Plain integers are accepted.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

import yaml

from ....module_utils._core.finding import ERROR, Finding
from ..._inventory.model import Inventory

LABELS, TAINTS = "kubeops_node_labels", "kubeops_node_taints"
_COMMENT = re.compile(r"(?:^|\s)#.*")
# https://yaml.org/type/int.html: octal, hexadecimal, binary, with underscores, base 60.
_TYPED = re.compile(
    r"""(?<![\w./-])([\w./-]+)["']?[ \t]*:[ \t]+"""
    r"(0[0-7_]+|0x[\da-fA-F][\da-fA-F_]*|0b[01][01_]*|[1-9]\d*_[\d_]*|[1-9]\d*(?::[0-5]?\d)+)(?=[ \t]*(?:[,}\r\n]|$))"
)


def check(inventory: Inventory, texts: Iterable[str]) -> Iterator[Finding]:
    """texts: the inventory's files. They are read only if a label or taint has an integer value."""
    values = [(host, *setting) for host in inventory.nodes for setting in _values(inventory, host)]
    numbers = [setting for setting in values if isinstance(setting[3], int) and not isinstance(setting[3], bool)]
    if not numbers:
        return
    found = {pair for text in texts for pair in _TYPED.findall(_COMMENT.sub("", text))}
    typed = {(key, yaml.safe_load(literal)): literal for key, literal in found}
    for host, variable, key, value in numbers:
        if literal := typed.get((key, value)):
            rule = "variables.label" if variable == LABELS else "variables.taint"
            message = f"the value must be quoted, because YAML reads {literal} as the number {value}"
            fix = f'write {key}: "{literal.replace(":", "-")}"'
            yield Finding(rule, ERROR, message, fix, (host,), variable, f"{key}: {literal}")


def _values(inventory: Inventory, host: str) -> Iterator[tuple[str, str, Any]]:
    """Each value with its variable, and the key before it in the file."""
    labels, taints = inventory.value(LABELS, host), inventory.value(TAINTS, host)
    if isinstance(labels, Mapping):
        yield from ((LABELS, str(key), value) for key, value in labels.items())
    if isinstance(taints, (list, tuple)):
        yield from ((TAINTS, "value", taint.get("value")) for taint in taints if isinstance(taint, Mapping))
