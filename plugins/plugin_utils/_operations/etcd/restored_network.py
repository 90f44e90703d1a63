# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps the pod network and the DNS settings through a restore, with the steps of create_cluster.

A step is repeated afterwards only if it had nothing to do before. So a restore never rolls out a pending change of the
inventory, or takes over a network that another tool manages: those need create_cluster's preflight and approval.
A DNS cache that the kubelets already use is always applied, because pods ask it first. So is a NetworkPolicy
controller that has run on the nodes.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping
from contextlib import suppress
from typing import Any

from ansible.utils.display import Display

from ....module_utils._core.errors import KubeopsError
from ....module_utils._operations.restored.model import digest
from ..._rules import migration
from ..._run import commands
from ..._run.control_plane import GROUP, PATIENCE_SECONDS, ControlPlanes
from ..._run.host import Host
from ..._run.inputs import PerHost, Result
from ..._run.maintenance import succeeded
from ..._run.step import COLLECTION, Steps, procedure
from ..create import dns, network_policies, network_rollout

NETWORK, COREFILE, CACHE = "the pod network", "the Corefile", "the DNS cache"
POLICIES = "the NetworkPolicy controller"
display = Display()


def _policies(host: Host) -> Result | None:
    """The snapshot may be older than the controller, whose rules would keep new pods waiting for it."""
    options = network_policies.controller(host) or {}
    return {**options, "state": "present"} if options.get("state") in ("present", "auto") else None


def _corefile(host: Host) -> Result | None:
    """A Corefile that was also edited with kubectl comes from the snapshot, with the entries of that time."""
    options = {name: value for name, value in (dns.settings(host) or {}).items() if name != "cache"}
    return options if options.keys() & {*dns.SETTINGS} else None


def _cache(host: Host) -> Result | None:
    options = dns.settings(host) or {}
    return {name: value for name, value in options.items() if name not in dns.SETTINGS} if "cache" in options else None


# The module of each part, and its options.
PARTS: Mapping[str, tuple[str, Callable[[Host], Result | None]]] = {
    POLICIES: ("network_policies", _policies),
    NETWORK: ("pod_network", network_rollout.pod_network),
    COREFILE: ("cluster_dns", _corefile),
    CACHE: ("cluster_dns", _cache),
}


def compare(nodes: ControlPlanes, host: Host, _options: Result, *, seen: PerHost) -> dict[str, Any]:
    """Before the restore, in check mode. kept: the parts that match the inventory. left: the others, with the reason.

    seen: the results of restored_cluster. hashes: for a run that finishes this one, when no API server can be asked.
    """
    hashes, left = _known(host, seen), {}
    # Without an API server, the plan asks for create_cluster.
    responding = any(seen[name]["before"]["nodes"] for name in host.group(GROUP))
    unfinished = migration.of_records(seen[name].get("installed", {}).get("migration") for name in host.group(GROUP))
    migrating = (NETWORK,) if unfinished and unfinished.network else ()
    unnamed = (POLICIES,) if host.get(network_policies.VARIABLE) is None else ()
    for part, (module, options_of) in PARTS.items() if responding else ():
        try:
            if part in (*hashes, *migrating, *unnamed) or (options := options_of(host)) is None:
                continue
            if _run(nodes, module, options, patience=0).get("changed"):
                raise KubeopsError("it differed from the inventory before the restore")
            hashes[part] = _hash(options)
        except Exception as error:  # no variable or manifest may prevent a restore
            left[part] = _reason(error)
    return {"kept": [part for part in PARTS if part in hashes], "left": left, "hashes": hashes}


def _known(host: Host, seen: PerHost) -> dict[str, str]:
    """The parts that need no comparison: an interrupted restore has compared them, or the nodes depend on them."""
    nodes = [seen[name].get("before", {}) for name in host.group(GROUP)]
    found, used = {}, {CACHE: "dns_cache", POLICIES: "network_policies"}
    for part, (_module, options_of) in PARTS.items():
        saved = {node["network"][part] for node in nodes if part in node.get("network", ())}
        in_use = part in used and any(node.get(used[part]) for node in nodes)
        with suppress(Exception):  # compare reports it
            options = options_of(host) if saved or in_use else None
            if options and (_hash(options) in saved or (in_use and (part == POLICIES or dns.only_cache(host)))):
                found[part] = _hash(options)
    return found


def _hash(options: Result) -> str:
    return digest(json.dumps(options, sort_keys=True, default=str))


def update(nodes: ControlPlanes, host: Host, _options: Result, *, compared: PerHost, seen: PerHost) -> dict[str, Any]:
    """After the restore. A failure is a warning: the data is restored, and the run still tests DNS and Services."""
    before = next((compared[name] for name in host.group(GROUP) if "kept" in compared[name]), {})
    updated, left = [], dict(before.get("left", {}))
    for part in before["kept"] if before else _known(host, seen):
        try:
            if _apply(nodes, host, part).get("changed"):
                updated.append(part)
                display.display(f"update {part}: the snapshot has an older version or older settings")
        except KubeopsError as error:  # noqa: PERF203 - every part is tried
            left[part] = _reason(error)
    for line in warnings(left):
        display.warning(line)
    return {"changed": bool(updated), "updated": updated}


def warnings(left: Mapping[str, str]) -> list[str]:
    """One line for each part that the restore does not bring up to date."""
    command = commands.of_run().playbook("create_cluster")
    return [
        f"The restore does not update {part}, because {reason}. Afterwards, run: {command}"
        for part, reason in left.items()
    ]


def _apply(nodes: ControlPlanes, host: Host, part: str) -> Result:
    module, options_of = PARTS[part]
    options = options_of(host)
    if options is None:
        return {}
    if part == NETWORK:
        return network_rollout.apply_pod_network(nodes, host, options)
    return _run(nodes, module, options, PATIENCE_SECONDS)


def _run(nodes: ControlPlanes, module: str, options: Result, patience: float) -> Result:
    __, answer = nodes.run(COLLECTION + module, options, patience=patience)
    return succeeded(answer)


def _reason(error: Exception) -> str:
    if not isinstance(error, KubeopsError):
        return f"of an unexpected error ({type(error).__name__}: {error})"
    return error.brief


STEPS: Steps = {
    "compare_network_before_restore": procedure("etcd", compare),
    "update_restored_network": procedure("etcd", update),
}
