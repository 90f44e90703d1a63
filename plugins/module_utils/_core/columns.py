# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Formats rows as a table with aligned columns (pure)."""

from __future__ import annotations

import textwrap
from collections.abc import Sequence
from itertools import zip_longest

# A column grows beyond its limit so that a path up to this length is not split.
LONGEST_WORD = 60


def aligned(rows: Sequence[Sequence[str]], limits: Sequence[int] = ()) -> list[str]:
    """Return the lines of the table. limits: the maximum width of each column; longer cells wrap."""
    widths = [max(map(len, column)) for column in zip(*rows)]
    if limits:
        words = [max(len(word) for cell in column for word in cell.split(" ")) for column in zip(*rows)]
        widths = [
            max(1, min(word, LONGEST_WORD), min(width, limit)) for word, width, limit in zip(words, widths, limits)
        ]
        rows = [line for row in rows for line in _wrapped(row, widths)]
    with_gap = [width + 1 for width in widths[:-1]]
    return [padded(row, with_gap).rstrip() for row in rows]


def padded(row: Sequence[str], widths: Sequence[int]) -> str:
    """Return one line of a table with fixed columns. widths: of all cells but the last; a space follows each."""
    return " ".join([*map(str.ljust, row, widths), *row[len(widths) :]])


def _wrapped(row: Sequence[str], widths: Sequence[int]) -> list[tuple[str, ...]]:
    cells = [textwrap.wrap(cell, width, break_on_hyphens=False) for cell, width in zip(row, widths)]
    return list(zip_longest(*cells, fillvalue=""))
