# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the recipes from the manual."""

from __future__ import annotations

import re
import textwrap
from typing import Any

import yaml

from tools import paths

EXAMPLE = re.compile(r"^```yaml\n(.*?)^```", re.DOTALL | re.MULTILINE)


def recipes() -> dict[str, dict[str, Any]]:
    """The variables in each section of the page, by heading."""
    sections = (paths.ROOT / "docs/addon_recipes.md").read_text().split("\n## ")[1:]
    found = {text.partition("\n")[0]: EXAMPLE.findall(text) for text in sections}
    return {heading: yaml.safe_load(example) for heading, (example,) in found.items()}


def printed(page: str, text: str) -> str:
    """The only code block of a page in docs that contains the text."""
    blocks = re.findall(r"^( *)```\w+\n(.*?)^\1```", (paths.ROOT / "docs" / page).read_text(), re.DOTALL | re.MULTILINE)
    (found,) = (textwrap.dedent(block) for __, block in blocks if text in block)
    return found
