# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recognizes documents that differ only in the order of their keys (pure)."""

from __future__ import annotations

import hashlib
import json
import re
from collections.abc import Callable, Collection
from typing import Any

from . import simple_yaml


def _yaml(text: str) -> Any:
    return simple_yaml.parse(text, simple_yaml.as_typed)


def fingerprint(text: str, parse: Callable[[str], Any] = _yaml, sets: Collection[str] = ()) -> str:
    """A hash that ignores the order of keys; empty unless the text is a mapping that can be parsed.

    sets: top-level keys of lists whose order has no meaning. The text's words count too, including those of comments,
    so a change that the parser does not see is still a change.
    """
    try:
        document = parse(text)
    except ValueError:
        return ""
    if not isinstance(document, dict):
        return ""
    for key in sets:
        if isinstance(document.get(key), list):
            document[key].sort(key=lambda item: json.dumps(item, sort_keys=True))
    words = sorted(re.findall(r"[^\s,{}\[\]]+", text))
    return hashlib.sha256(json.dumps([document, words], sort_keys=True).encode()).hexdigest()[:16]
