# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The certificates of many nodes as one report, a table and a Prometheus metric (pure)."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from ....module_utils._core import columns, duration
from ....module_utils._core.finding import some
from ....module_utils._pki.policy import LEVELS, OK, order
from ..._run import unreachable

Row = Mapping[str, Any]
HEADINGS = ("VERDICT", "LEFT", "EXPIRY (UTC)", "HOST", "CERTIFICATE", "PATH")


def report(
    hosts: Iterable[str], took_part: Iterable[str], results: Mapping[str, Mapping[str, Any]], fail_on: str
) -> dict[str, Any]:
    """Put the results of cert_check together.

    Args:
        hosts: everything that belongs to the cluster, in inventory order.
        took_part: hosts of this run, whether they answered or not.
        results: what cert_check returned, by host; a failed one has msg instead of certificates.
        fail_on: never, or the level from which entries are due.

    Returns:
        certificates (with host, soonest first), verdict, counts by verdict, due, left_out, not_checked (why, by host),
        clock_offset (seconds ahead of the controller, by host).
    """
    known, part = list(dict.fromkeys(hosts)), set(took_part)
    rows = [
        {"host": host, **row} for host in known if host in part for row in results.get(host, {}).get("certificates", ())
    ]
    rows.sort(key=_order)
    counted = Counter(row["verdict"] for row in rows)
    return {
        "certificates": rows,
        "verdict": max(counted, key=LEVELS.index, default=OK),
        "counts": {level: counted.get(level, 0) for level in LEVELS},
        "due": [sentence(row) for row in rows if is_due(row["verdict"], fail_on)],
        "left_out": [host for host in known if host not in part],
        "not_checked": {
            host: results.get(host, {}).get("msg") or "the host is unreachable"
            for host in known
            if host in part and "certificates" not in results.get(host, {})
        },
        "clock_offset": {
            host: results[host].get("clock_offset")
            for host in known
            if host in part and "certificates" in results.get(host, {})
        },
    }


def is_due(verdict: str, fail_on: str) -> bool:
    """Whether a verdict is this level or worse."""
    return fail_on != "never" and LEVELS.index(verdict) >= LEVELS.index(fail_on)


def sentence(row: Row) -> str:
    """One entry and everything that is wrong with it."""
    reasons = "; ".join(reason["message"] for reason in row["reasons"])
    return f"{row['host']} {row['name']} ({row['path']}): {row['verdict']}, {reasons}"


def table(found: Mapping[str, Any]) -> list[str]:
    """One line for each certificate with its problems below it, then the hosts that are missing."""
    rows = found["certificates"]
    missing = [f"not checked: {host}: {why}" for host, why in found["not_checked"].items()]
    return [*_aligned(rows, list(map(_cells, rows))), *_ending(found, ", ".join(found["left_out"])), *missing]


def summary(found: Mapping[str, Any]) -> list[str]:
    """The same with one line for certificates that are alike, which shows the first of them to expire."""
    groups = _alike(found["certificates"])
    lines = _aligned([group[0] for group in groups], list(map(_group_cells, groups)))
    missing = [f"not checked: {some(hosts)}: {why}" for why, hosts in unreachable.grouped(found["not_checked"]).items()]
    hint = ["add -v to list every certificate"] if len(groups) < len(found["certificates"]) else []
    return [*lines, *_ending(found, some(found["left_out"])), *missing, *hint]


def _alike(rows: Iterable[Row]) -> list[list[Row]]:
    """Healthy CAs, other healthy certificates, and those of one name that have the same problems."""
    groups: dict[object, list[Row]] = {}
    for row in rows:
        problems = tuple((reason["id"], reason["level"]) for reason in row["reasons"])
        kind = (row["name"], problems) if problems else bool((row["certificate"] or {}).get("is_ca"))
        groups.setdefault((row["verdict"], kind), []).append(row)
    return list(groups.values())


def _group_cells(group: Sequence[Row]) -> tuple[str, ...]:
    hosts, names = (list(dict.fromkeys(row[key] for row in group)) for key in ("host", "name"))
    return *_cells(group[0])[:3], some(hosts, 3), some(names, 2), group[0]["path"] if len(names) == 1 else "-"


def _aligned(rows: Sequence[Row], cells: Sequence[tuple[str, ...]]) -> list[str]:
    lines = columns.aligned([HEADINGS, *cells])
    shown = [lines[0]]
    for line, row in zip(lines[1:], rows):
        shown += [line, *(f"    {_advice(reason)}" for reason in row["reasons"])]
    return shown


def left(seconds: float | None) -> str:
    """Time left in its two largest units: 364d 23h, 5h 12m, 3m 10s; minus when it is over."""
    return "-" if seconds is None else duration.compact(seconds)


def _order(row: Row) -> tuple[Any, ...]:
    """What cannot be read first, then by the time left, then what is good and has no end (a bare key pair)."""
    return row["seconds_left"] is None and row["verdict"] == OK, *order(row), row["host"]


def _cells(row: Row) -> tuple[str, ...]:
    end = row["certificate"]["not_after"][:16].replace("T", " ") if row["certificate"] else "-"
    return row["verdict"], left(row["seconds_left"]), end, row["host"], row["name"], row["path"]


def _advice(reason: Mapping[str, str]) -> str:
    return f"{reason['level']}: {reason['message']}" + (f" -> {reason['fix']}" if reason["fix"] else "")


def _ending(found: Mapping[str, Any], left_out: str) -> list[str]:
    counts = ", ".join(f"{count} {level}" for level, count in found["counts"].items() if count)
    return [counts or "no certificate was found", *([f"left out of this run: {left_out}"] if left_out else [])]
