# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ansible's own keys in a task's result (pure). They are the only way to learn or to ask for these things."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

# Makes callbacks print the result without -v, as that of debug.
ALWAYS_SHOWN = {"_ansible_verbose_always": True}


def is_internal(key: str) -> bool:
    """Whether Ansible has added this key for itself."""
    return key.startswith("_ansible_")


def is_hidden(result: Mapping[str, Any]) -> bool:
    """Whether no_log applies. Ansible censors the result before any callback gets it."""
    return bool(result.get("_ansible_no_log")) or "censored" in result


def is_message(result: Mapping[str, Any]) -> bool:
    """Whether the default callback shows the result without -v."""
    return bool(result.get("_ansible_verbose_always")) and not (
        result.get("_ansible_verbose_override") or result.get("skipped")
    )


def item_label(result: Mapping[str, Any]) -> Any:
    """The label of a loop's item, or else the item; None if the task has no loop."""
    return result.get("_ansible_item_label", result.get("item"))
