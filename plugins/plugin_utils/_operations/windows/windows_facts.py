# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Converts the facts of a Windows node to the format of a Linux node's facts."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime
from typing import TYPE_CHECKING, Any

from ..._run.host import Host
from ..._windows import layout, state

if TYPE_CHECKING:
    from ....module_utils._core.node_model import NodeFacts


def question(host: Host) -> dict[str, Any]:
    """Options of windows_node_facts."""
    upgrade_to = str(host["windows_worker_version"]).removeprefix("v") if host.get("windows_worker_step") else ""
    return state.facts_options(host.get("kubeops_registry_mirrors") or {}, upgrade_to)


def as_facts(answer: Mapping[str, Any]) -> dict[str, Any]:
    """The result of windows_node_facts in the format of node_facts."""
    if "windows" not in answer:
        return dict(answer)
    facts = answer["windows"]
    node: NodeFacts = {
        "hostname": facts["hostname"].lower(),
        "windows": facts,
        "kubernetes": state.kubernetes(facts),
        "time": {"unix": facts["epoch"]},
    }
    rest = {name: value for name, value in answer.items() if name != "windows"}
    return {**rest, "ansible_facts": {"kubeops_node": node}}


def as_upgrade_facts(answer: Mapping[str, Any], disk_paths: Sequence[str]) -> dict[str, Any]:
    """The result of windows_node_facts in the format of upgrade_node_facts. Configuration drift is not checked."""
    if "windows" not in answer:
        return dict(answer)
    facts = answer["windows"]
    kubernetes, version = state.kubernetes(facts), facts["kubelet"]["version"]
    free = {"free_mib": facts["free_bytes"] // 1024**2}
    node = {
        "name": kubernetes["node_name"],
        "state": kubernetes["state"],
        "busy": False,
        "unmanaged": state.unmanaged(facts),
        "kubelet_healthy": kubernetes["kubelet_healthy"],
        "api_ready": None,
        "binaries": dict.fromkeys(("kubeadm", "kubelet", "kubectl"), version),
        "runtime": {"name": "containerd", "version": facts["containerd"]["version"]},
        "disk": dict.fromkeys(disk_paths, free),
        "certificates": list(_certificates(facts)),
        "certificates_note": "",
        "drift": {},
        "drift_note": "",
        "kubelet_drift": "",
        "kubelet_drift_note": "",
    }
    rest = {name: value for name, value in answer.items() if name != "windows"}
    return {**rest, "ansible_facts": {"kubeops_upgrade": node}}


def _certificates(facts: Mapping[str, Any]) -> Iterator[dict[str, Any]]:
    for path, found in facts["certificates"].items():
        if path == layout.KUBELET_SERVER:  # self-signed, so the API server does not verify it
            continue
        expires = datetime.fromisoformat(found["not_after"].replace("Z", "+00:00")).timestamp()
        yield {"name": path.rpartition("\\")[2], "path": path, "verdict": "", "seconds_left": expires - facts["epoch"]}
