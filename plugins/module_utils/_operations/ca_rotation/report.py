# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The progress of a CA rotation, and what blocks it (pure)."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import Any

from ..._core import columns
from . import model

# Stages by the names that the playbook uses; two of them concern the cluster, not its nodes.
PUBLISHED, WITHDRAWN = "published", "withdrawn"
WORDS = {
    model.MADE: "the new CAs are created on the control plane nodes",
    model.TRUSTED: "every node trusts the old and the new CAs; components restart, one control plane node at a time",
    PUBLISHED: "cluster-info and the CA bundles of pods contain both; workloads restart",
    model.SIGNED: "the new CAs sign; control plane certificates and kubeconfigs are reissued",
    model.MOVED: "every kubelet has a client certificate from the new CA",
    model.DROPPED: "no node trusts the old CAs; components restart again",
    WITHDRAWN: "cluster-info, the CA bundles of pods and aggregated API servers have only the new CAs",
    model.FINISHED: "temporary files are removed",
}
KEY_WORDS = {
    model.MADE: "the new service account key is created on the control plane nodes",
    model.TRUSTED: "API servers restart, and accept tokens of both keys",
    model.SWITCHED: "API servers and controller managers restart, and sign tokens with the new key",
    PUBLISHED: "workloads restart with new tokens",
    model.MOVED: "kubelets restart, and replace the tokens of all other pods",
    model.DROPPED: "API servers restart, and reject tokens of the old key",
    model.FINISHED: WORDS[model.FINISHED],
}
ORDER = (*tuple(WORDS)[:2], model.SWITCHED, *tuple(WORDS)[2:])
STAGE_WIDTH = 10
_LEVELS = (model.NOTHING, *model.STAGES)
ON_CONTROL_PLANES = (model.MADE, model.SIGNED, model.FINISHED)


def stages_of(authorities: Collection[str]) -> tuple[str, ...]:
    """Return the stages that a rotation of these CAs and keys has."""
    own = {stage for name in authorities for stage in (KEY_WORDS if name == model.SERVICE_ACCOUNT else WORDS)}
    return tuple(stage for stage in ORDER if stage in own)


def start(control_planes: Sequence[str], results: Mapping[str, Mapping[str, Any]]) -> dict[str, Any]:
    """Return ``authorities`` to rotate, the ``holder`` of the incoming ones, and those due that are ``left`` for later.

    A rotation in progress is finished before another one starts. If no node trusts a new CA yet, all due CAs are
    included, because the run may have been interrupted while it created them.
    """
    found = [(host, authority) for host in control_planes for authority in results.get(host, {}).get("authorities", [])]
    holders = [host for host, authority in found if authority["incoming"]]
    holder = (holders or [*control_planes, ""])[0]
    begun = {authority["name"] for __, authority in found if authority["incoming"]}
    due = {authority["name"] for __, authority in found if authority["due"]} - begun
    # The first control plane creates the CAs; another holder could not provide the missing ones.
    early = (
        all(authority["reached"] in (model.NOTHING, model.MADE) for __, authority in found)
        and holder in control_planes[:1]
    )
    names = begun | due if early else begun
    return {
        "authorities": [name for name in model.ROTATABLE if name in names],
        "holder": holder,
        "left": [name for name in model.ROTATABLE if name in due - names],
    }


def report(
    started: Mapping[str, Any],
    results: Mapping[str, Mapping[str, Any]],
    control_planes: Sequence[str],
    left_out: Sequence[str],
    nodes: Sequence[Mapping[str, Any]],
) -> dict[str, Any]:
    """Return the ``table`` of stages and ``refusals``, sentences.

    results: what ca_rotation returned, by host. nodes: the cluster's, with name and ready.
    """
    if not started["authorities"]:
        return {"table": ["nothing to rotate"], "refusals": []}
    of_cas = {host: _without_key(result) for host, result in results.items()}
    rows = [(stage, f"{words}: {_progress(stage, of_cas, control_planes)}") for stage, words in WORDS.items()]
    rows = rows if {*started["authorities"]} & {*model.NAMES} else []
    if model.SERVICE_ACCOUNT in started["authorities"]:
        rows += [
            (stage, f"{text}: {_key_progress(stage, results, control_planes)}") for stage, text in KEY_WORDS.items()
        ]
    stages = [columns.padded(row, [STAGE_WIDTH]) for row in sorted(rows, key=lambda row: ORDER.index(row[0]))]
    left = [f"also due, but left for a later run: {', '.join(started['left'])}"] if started.get("left") else []
    pods = [f"{host}: {line}" for host, result in results.items() for line in result.get("static_pods", ())]
    return {
        "table": [f"{', '.join(started['authorities'])} to rotate", *left, *stages, *pods],
        "refusals": _refusals(results, left_out, nodes),
    }


def _progress(stage: str, results: Mapping[str, Mapping[str, Any]], control_planes: Sequence[str]) -> str:
    if stage in (PUBLISHED, WITHDRAWN):
        return "checked when the stage is reached"
    hosts = [host for host in results if host in control_planes or stage not in ON_CONTROL_PLANES]
    return _sentence(hosts, [host for host in hosts if _done(stage, results[host])])


def _key_progress(stage: str, results: Mapping[str, Mapping[str, Any]], control_planes: Sequence[str]) -> str:
    if stage == PUBLISHED:
        return _progress(stage, results, control_planes)
    levels = {
        host: _LEVELS.index(authority["reached"])
        for host, result in results.items()
        for authority in result.get("authorities", [])
        if authority["name"] == model.SERVICE_ACCOUNT
    }
    wanted = _LEVELS.index(model.SIGNED if stage in (model.SWITCHED, model.MOVED) else stage)
    done = [host for host, level in levels.items() if level >= wanted]
    if stage != model.MOVED:
        return _sentence(list(levels), done)
    moved = [host for host, result in results.items() if not result.get("old_tokens")]
    return _sentence(list(results), moved if len(done) == len(levels) else [])


def _without_key(result: Mapping[str, Any]) -> dict[str, Any]:
    cas = [authority for authority in result.get("authorities", []) if authority["name"] != model.SERVICE_ACCOUNT]
    return {**result, "authorities": cas}


def _sentence(hosts: Sequence[str], done: Sequence[str]) -> str:
    left = [host for host in hosts if host not in done]
    return "; ".join(f"{word} {', '.join(names)}" for word, names in (("done on", done), ("to do on", left)) if names)


def _done(stage: str, result: Mapping[str, Any]) -> bool:
    reached = [_LEVELS.index(authority["reached"]) for authority in result.get("authorities", [])]
    if not reached or stage == model.FINISHED:
        return not reached
    wanted = model.SIGNED if stage == model.MOVED else stage
    behind = [name for name in result.get("behind", []) if stage == model.MOVED or name not in model.KUBELET_LEAVES]
    return min(reached) >= _LEVELS.index(wanted) and not (stage in (model.SIGNED, model.MOVED) and behind)


def _refusals(
    results: Mapping[str, Mapping[str, Any]], left_out: Sequence[str], nodes: Sequence[Mapping[str, Any]]
) -> list[str]:
    """A node outside the run would lose its connection when the old CA is removed."""
    known = {result.get("node_name") for result in results.values()}
    away = _behind(results)
    unknown = [str(node["name"]) for node in nodes if node["name"] not in known]
    down = [str(node["name"]) for node in nodes if not node["ready"] and node["name"] not in away]
    found = []
    for name in model.ROTATABLE:
        found += _two_incoming(name, results)
    if left_out:
        found.append(f"The run leaves out {', '.join(left_out)}. Fix: run without --limit, with every host up.")
    if unknown:
        found.append(f"These nodes of the cluster are not in this run: {', '.join(unknown)}. Fix: add or remove them.")
    if down:
        found.append(f"Nodes are not Ready: {', '.join(down)}. Fix: repair or remove them first.")
    return found


def _behind(results: Mapping[str, Mapping[str, Any]]) -> list[str]:
    """Nodes that lag behind: the rotation itself may have disconnected them, and resuming it repairs that."""
    rotated = [result for result in results.values() if result.get("authorities")]
    furthest = max((_lowest(result) for result in rotated), default=0)
    signs = _LEVELS.index(model.SIGNED) <= furthest
    late = [result for result in rotated if _lowest(result) < furthest or (signs and result.get("behind"))]
    return [str(result["node_name"]) for result in late]


def _lowest(result: Mapping[str, Any]) -> int:
    return min(_LEVELS.index(authority["reached"]) for authority in result["authorities"])


def _two_incoming(name: str, results: Mapping[str, Mapping[str, Any]]) -> list[str]:
    holders: dict[str, list[str]] = {}
    for host, result in results.items():
        for authority in result.get("authorities", []):
            if authority["name"] == name and authority["incoming"]:
                holders.setdefault(authority["incoming"], []).append(host)
    if len(holders) < 2:
        return []
    seen = "; ".join(f"{mark[:12]} on {', '.join(hosts)}" for mark, hosts in holders.items())
    return [
        f"{name} has more than one new CA: {seen}. Fix: keep one, and remove the -next files of the others, which no "
        "node may trust yet."
    ]
