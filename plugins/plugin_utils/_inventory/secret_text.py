# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds and hides the strings of secret values in other values and in messages (pure)."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping
from typing import Any

HIDDEN = "(hidden)"
# A shorter string is part of too many others, so it counts only as a whole word.
PART = 6


def strings(value: Any) -> Iterator[str]:
    """The strings at any depth, without keys, numbers and booleans."""
    if isinstance(value, (Mapping, list, tuple)):
        for inner in value.values() if isinstance(value, Mapping) else value:
            yield from strings(inner)
    elif not isinstance(value, (int, float, type(None))) and str(value).strip():
        yield str(value).strip()


def hidden(text: str, secrets: Collection[str]) -> str:
    """The text without the secrets."""
    longest_first = sorted(secrets, key=len, reverse=True)
    patterns = [
        re.escape(secret) if len(secret) >= PART else rf"(?<!\w){re.escape(secret)}(?!\w)" for secret in longest_first
    ]
    return re.sub("|".join(patterns), HIDDEN, text) if patterns else text


def contains(value: Any, secrets: Collection[str]) -> bool:
    """Whether one of the value's strings has a secret in it."""
    return any(hidden(text, secrets) != text for text in strings(value))
