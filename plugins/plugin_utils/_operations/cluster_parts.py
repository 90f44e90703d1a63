# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster-wide parts of node_compare. One control plane node runs them together with its own parts."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ...module_utils._core.errors import KubeopsError
from .._plan.decide import COMPLETE
from .._run import observed
from .._run.host import Host
from .comparison import CLUSTER_STEPS
from .create import cluster

Part = dict[str, Any]


def of(host: Host) -> list[Part]:
    """The parts; none if the roles must run regardless of the result."""
    if host["cluster_verify_depth"] == "full":
        return []
    try:
        wanted = {name: step.options(host) for name, step in CLUSTER_STEPS.items()}
    except KubeopsError:
        return []  # the role cni reports the error
    return [
        {"name": name, "module": CLUSTER_STEPS[name].module, "options": options}
        for name, options in wanted.items()
        if options is not None
    ]


def asked_with(host: Host) -> bool:
    """Whether this is the control plane node that responded in this run, and no node has to join first."""
    return host.name == _control_plane(host) and all(
        (host.node_of(name).get("kubernetes") or {}).get("state") == COMPLETE for name in cluster.in_run(host)
    )


def set_apart(host: Host, result: Mapping[str, Any], asked: Sequence[Part]) -> dict[str, Any]:
    """Move the results of these parts from the node's results to the key cluster."""
    names, parts = [part["name"] for part in asked], result.get("parts") or {}
    if not names or not all(name in parts for name in names):
        return dict(result)
    return {
        **result,
        "parts": {name: part for name, part in parts.items() if name not in names},
        "differs": [name for name in result["differs"] if name not in names],
        "cluster": {"hosts": list(host["ansible_play_hosts"]), "parts": {name: parts[name] for name in names}},
    }


def answered(host: Host, compared: str) -> Mapping[str, Mapping[str, Any]] | None:
    """The cluster-wide results registered under that name; None if there are none, or a host has failed since."""
    name = _control_plane(host)
    found = (observed.raw(host.hostvars, name).get(compared) or {}).get("cluster") if name else None
    return found["parts"] if found and list(found["hosts"]) == list(host["ansible_play_hosts"]) else None


def _control_plane(host: Host) -> str:
    return str(host.live.get("control_plane") or "")
