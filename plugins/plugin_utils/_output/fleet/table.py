# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The result of check_fleet for the terminal (pure)."""

from __future__ import annotations

import textwrap
from collections.abc import Iterator, Sequence

from ....module_utils._core import columns, finding
from ....module_utils._version.verdict import UNKNOWN
from ..._rules.check.model import Row
from ..progress.text import cut, harmless
from . import own_columns

LIVE = ("support", "nodes", "skew", "server_certificate", "login", "deprecated_apis", "extensions", "budgets")
SAVED = ("backups", "drift")
WIDTH, OWN_WIDTH = 120, 60


def shown_checks(rows: Sequence[Row]) -> tuple[str, ...]:
    """The checks that have a column."""
    return (*LIVE, *(SAVED if any(row["saved"] for row in rows) else ()))


def unknowns(row: Row) -> dict[str, list[str]]:
    """The titles of the checks that were not read, by reason. A failure of the whole cluster explains them all."""
    found: dict[str, list[str]] = {}
    for name, check in row["checks"].items():
        if check["unread"] and not row["reason"] and (row["saved"] or name not in SAVED):
            found.setdefault(check["unread"], []).append(check["title"])
    return found


def lines(document: Row) -> list[str]:
    """One line for each cluster, followed by the findings of each."""
    rows = document["clusters"]
    names = shown_checks(rows)
    titles = ["Status", "Cluster", "Distribution", "Version", *(rows[0]["checks"][name]["title"] for name in names)]
    cells = [[title.upper() for title in (*titles, *rows[0]["columns"])], *(_cells(row, names) for row in rows)]
    head, *body = columns.aligned([[" ".join(harmless(cell).split()) for cell in line] for line in cells])
    # A cluster that could not be read has its reason in place of the cells.
    start = head.index("DISTRIBUTION")
    body = [line[:start] + cut(row["reason"], WIDTH) if row["reason"] else line for line, row in zip(body, rows)]
    return [head, *body, *(harmless(line) for row in rows for line in _details(row))]


def _cells(row: Row, names: Sequence[str]) -> list[str]:
    own = (cut(own_columns.shown(value), OWN_WIDTH) for value in row["columns"].values())
    figures = (row["checks"][name]["figure"] for name in names)
    return [row["status"], row["name"], row["distribution"], row["version"] or UNKNOWN, *figures, *own]


def _details(row: Row) -> Iterator[str]:
    findings = [finding.Finding(**entry) for check in row["checks"].values() for entry in check["findings"]]
    unread = unknowns(row)
    if findings or unread:
        yield from ("", f"{' '.join(row['name'].split())}:")
    yield from finding.table(finding.merge(findings), WIDTH).splitlines()
    for why, titles in unread.items():
        yield columns.padded((UNKNOWN.upper(), ", ".join(titles)), finding.WIDTHS[:1])
        yield from textwrap.wrap(why, WIDTH, initial_indent=" " * 9, subsequent_indent=" " * 9)
