# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The whole check of one node: expected certificates, files, ports, verdicts."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from datetime import datetime
from typing import Any

from .._core import processes
from .._core.errors import KubeopsError
from . import extra, observe, policy
from .expected_certificates import (
    CA,
    CLOCK,
    CLUSTER_CA,
    KUBECONFIG,
    Endpoint,
    Entry,
    Layout,
    certificates,
    is_own_api,
    served_without_file,
)
from .model import Certificate, File
from .served import Served, all_served

# The options of cert_check for the files of a node, without any connection.
OF_NODE = {
    "warning": "30d,10%",
    "critical": "7d,3%",
    "ca_warning": "365d,10%",
    "paths": [],
    "endpoints": [],
    "groups": [],
    "api_server_names": [],
    "node_addresses": [],
    "served": False,
    "timeout": 3.0,
    "reference_time": 0.0,
    "max_clock_offset": 60.0,
}


def check(options: Mapping[str, Any], now: datetime) -> dict[str, Any]:
    """Return certificates, verdict, counts and clock_offset; options are those of cert_check."""
    warning, critical, ca_warning = (
        policy.threshold(options[name], name) for name in ("warning", "critical", "ca_warning")
    )
    layout = observe.layout(groups=options["groups"], node_addresses=options["node_addresses"])
    entries = certificates(layout, options["api_server_names"])
    further, unseen = extra.entries(options["paths"], entries)
    found = observe.observe(entries) + observe.missing_manifests(layout) + observe.unread_configs(layout)
    found += [
        _of_cluster(_unmatched(observed), layout, options["api_server_names"]) for observed in observe.observe(further)
    ]
    found += [_unseen(options["paths"], unseen)] if unseen else []
    made, asked = [*served_without_file(layout), *_without_row(entries, found)], _asked(options["endpoints"])
    ports = [*(endpoint for entry in entries for endpoint in entry.endpoints), *made, *asked]
    served = all_served(ports, options["timeout"]) if options["served"] else {}
    began = processes.started(sorted({component for entry in entries for component in entry.read_once}))
    standard = policy.Standard(now, warning, critical, authorities(found), served, began, ca_warning)
    rows = [policy.as_dict(observed, policy.judge(observed, standard), standard) for observed in found]
    offset = _clock_offset(options, now)
    wrong = _wrong_clock(offset, options["max_clock_offset"])
    rows += [policy.as_dict(observed, [reason], standard) for observed, reason in wrong]
    rows += [_port(served[endpoint], standard) for endpoint in made if endpoint in served]
    rows += [_port(served[endpoint], standard, (endpoint.host,)) for endpoint in asked if endpoint in served]
    return {**summed(sorted(rows, key=policy.order)), "clock_offset": offset}


def authorities(found: Iterable[observe.Found]) -> dict[str, Sequence[Certificate]]:
    """Every expected CA by entry name; the first file wins if there are several."""
    known = [observed for observed in found if observed.entry.use == CA and observed.certificates]
    return {observed.entry.name: observed.certificates for observed in reversed(known)}


def _without_row(entries: Iterable[Entry], found: Iterable[observe.Found]) -> list[Endpoint]:
    """Ports of optional entries whose file is missing: the served certificate is still checked."""
    seen = {observed.file.path for observed in found}
    return [endpoint for entry in entries if entry.path not in seen for endpoint in entry.endpoints]


def _unmatched(found: observe.Found) -> observe.Found:
    if found.file.problem == "missing" and extra.is_pattern(found.entry.path):
        return replace(found, problems=(("no_match", "no file matches this pattern"),))
    if found.file.problem == "not_a_file" and extra.is_directory(found.entry.path):
        return replace(found, problems=(("no_match", "this directory has no certificate, key or kubeconfig"),))
    return found


def _of_cluster(found: observe.Found, layout: Layout, names: Sequence[str]) -> observe.Found:
    """Any kubeconfig for this cluster must trust the cluster CA and be signed by it."""
    if found.entry.form != KUBECONFIG or not is_own_api(layout, found.server, names):
        return found
    return replace(found, entry=replace(found.entry, authority=CLUSTER_CA))


def _unseen(paths: Sequence[str], count: int) -> observe.Found:
    """Exceeding the file limit is a finding: an unchecked file must not count as ok."""
    problem = ("too_many_files", f"{count} files were not checked; the limit is {extra.MAX_FILES}")
    name = ", ".join(paths)
    return observe.Found(Entry("paths", name), File(name), problems=(problem,))


def summary(result: Mapping[str, Any], level: str) -> str:
    """One line for each entry at this level or worse."""
    worse = policy.LEVELS[policy.LEVELS.index(level) :]
    return "; ".join(
        f"{row['name']} ({row['path']}): {row['verdict']}, {row['reasons'][0]['message']}"
        for row in result["certificates"]
        if row["verdict"] in worse
    )


def summed(rows: list[dict[str, Any]]) -> dict[str, Any]:
    """The entries with their worst verdict, and how many have each."""
    counted = Counter(row["verdict"] for row in rows)
    worst = max(counted, key=policy.LEVELS.index, default=policy.OK)
    counts = {level: counted.get(level, 0) for level in policy.LEVELS}
    return {"certificates": rows, "verdict": worst, "counts": counts}


def _port(served: Served, standard: policy.Standard, names: Sequence[str] = ()) -> dict[str, Any]:
    """A port whose certificate file is unknown; names are the ones that clients connect to."""
    return policy.served_as_dict(served, policy.judge_served(served, standard, names), standard.now)


def _asked(texts: Sequence[str]) -> list[Endpoint]:
    endpoints = [observe.endpoint(text) for text in texts]
    for text, endpoint in zip(texts, endpoints):
        if not endpoint.host or not 0 < endpoint.port < 65536:
            raise KubeopsError(
                "an entry of endpoints is not host:port", seen=repr(text), fix="use the form 192.0.2.1:6443"
            )
    return endpoints


def _clock_offset(options: Mapping[str, Any], now: datetime) -> float | None:
    """Seconds that this node's clock is ahead; None without a reference time."""
    reference = options["reference_time"]
    return round(now.timestamp() - reference, 1) if reference else None


def _wrong_clock(offset: float | None, most: float) -> list[tuple[observe.Found, policy.Reason]]:
    """A finding if the clocks of the node and the controller differ too much to trust the verdicts."""
    if offset is None or abs(offset) <= most:
        return []
    text = f"the node's clock differs from the controller's by {offset:+g} s; expiry was checked with the node's clock"
    reason = policy.Reason("clock_offset", policy.CRITICAL, text, "synchronize the clocks with NTP, then check again")
    return [(observe.Found(Entry("clock", "system clock", form=CLOCK), File("system clock")), reason)]
