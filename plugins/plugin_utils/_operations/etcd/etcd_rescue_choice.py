# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Selects the newest data saved from an etcd cluster without quorum."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ....module_utils._etcd.quorum import quorum
from .etcd_rescue_quorum import all_members

SHOWN = 300  # characters of a reason; an etcd panic prints thousands


def etcd_rescue_choice(hosts: Sequence[Mapping[str, Any]]) -> dict[str, Any]:
    """Return the newest data and the hosts that could not be read.

    All members share one raft log, so the highest revision contains every write of the others. A restore raises the
    revision, so restored data that etcd has not started on counts with its snapshot's revision.

    A member that was started on an empty disk may have bootstrapped a new cluster. So data that lists fewer members
    than a quorum of the largest known cluster is ignored.

    Salvaging a disk adds entries to the raft log. So at the same revision, a running member is preferred.
    """
    # Data restored for fewer hosts than before is not a newly bootstrapped cluster.
    anew = _begun_anew([host for host in hosts if not _disk(host).get("restored_revision")])
    looked_at = [host for host in hosts if host["host"] not in anew]
    saved = [found for host in looked_at for found in _saved(host)]
    best = max(saved, key=lambda found: (found["revision"], found["running"], found["raft_index"]), default={})
    without = [host for host in looked_at if not _saved(host) and _disk(host).get("has_data")]
    revision = best.get("revision", 0)
    return {
        "host": best.get("host", ""),
        "snapshot": best.get("snapshot", ""),
        "revision": revision,
        "failed": {host["host"]: _reason(host) for host in without},
        "ahead": [host["host"] for host in looked_at if _written(host, _disk(host).get("revision", 0)) > revision],
        "begun_anew": anew,
    }


def _begun_anew(hosts: Sequence[Mapping[str, Any]]) -> list[str]:
    """Return the hosts that list too few members to belong to the cluster that the others know.

    Up to 3.5.19, etcd does not persist a learner's promotion. So disks are also compared by their total member count.
    """
    voters = {host["host"]: _voters(host) for host in hosts}
    listed = {host["host"]: len(all_members(_disk(host))) for host in hosts}
    few, short = quorum(max(voters.values(), default=0)), quorum(max(listed.values(), default=0))
    return [name for name in voters if 0 < max(voters[name], listed[name]) < few or 0 < listed[name] < short]


def _voters(host: Mapping[str, Any]) -> int:
    """Return the voter count of the running member or the disk, or 0. A salvaged snapshot always reports one."""
    return int((host.get("running") or {}).get("voters") or _disk(host).get("voters") or 0)


def _saved(host: Mapping[str, Any]) -> list[dict[str, Any]]:
    results = [(source == "running", host.get(source) or {}) for source in ("running", "salvaged")]
    return [
        {
            "host": host["host"],
            "running": running,
            "snapshot": result["snapshot"],
            "revision": _written(host, int(result["manifest"]["revision"])),
            "raft_index": int(result["manifest"]["raft_index"]),
        }
        for running, result in results
        if result.get("manifest")
    ]


def _written(host: Mapping[str, Any], revision: int) -> int:
    """Return the revision without the bump of a restore that etcd has not started on."""
    return int(_disk(host).get("restored_revision") or revision)


def _disk(host: Mapping[str, Any]) -> Mapping[str, Any]:
    result = host.get("disk") or {}
    failed = {"has_data": True, "damage": result.get("msg")} if "msg" in result else {}
    return result.get("data") or failed


def _reason(host: Mapping[str, Any]) -> str:
    messages = [(host.get(source) or {}).get("msg") for source in ("salvaged", "running")]
    return str(next(filter(None, [_disk(host).get("damage"), *messages]), "it was not inspected"))[:SHOWN]
