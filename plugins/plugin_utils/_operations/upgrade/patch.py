# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which nodes need packages, another container runtime or a reboot, without an upgrade of Kubernetes."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from typing import Any

from ....module_utils._core.errors import Refusal
from ....module_utils._core.finding import some
from ..._run.host import Host
from ..._run.step import Plans, Steps, on_demand
from ..create.container_runtime import NUMBERS
from ..create.repositories import newest
from .upgrade_steps import PLAN

PACKAGES, RUNTIME, REBOOTS = "packages", "runtime", "reboots"
KINDS = (PACKAGES, RUNTIME, REBOOTS)
# Typical seconds of each, with the drain.
SECONDS = {PACKAGES: 90, RUNTIME: 60, REBOOTS: 120}
SHOWN = 5


def chosen(host: Host) -> list[str]:
    """What this run is for: a list, or text with commas as -e gives it."""
    given = host["patch_nodes_only"] or KINDS
    names = given.replace(",", " ").split() if isinstance(given, str) else [str(name) for name in given]
    unknown = [name for name in names if name not in KINDS]
    if unknown:
        raise Refusal(
            f"patch_nodes_only has the unknown value {unknown[0]!r}",
            fix=f"use one or more of {', '.join(KINDS)}, or omit it for all",
            rule="patch-nodes-only",
        )
    return names


def facts(host: Host) -> dict[str, Any]:
    """What the node is asked."""
    options = newest(host)
    return {"packages": PACKAGES in chosen(host), **{name: options[name] for name in ("keep", "keep_minor", "proxies")}}


def needs(host: Host) -> dict[str, Any]:
    """due: what the node gets, of KINDS. work: the same for people, with reasons."""
    wanted = chosen(host)
    work = {kind: change for kind, change in _needs(host) if kind in wanted}
    return {"due": list(work), "work": [{**change, "seconds": SECONDS[kind]} for kind, change in work.items()]}


def _needs(host: Host) -> Iterator[tuple[str, dict[str, str]]]:
    seen = host["__plan_upgrade_pending"]
    packages = [step["target"] for step in seen["packages"]]
    if packages:
        change = f"install {len(packages)} package{'s'[: len(packages) != 1]}"
        yield PACKAGES, {"change": change, "reason": f"newer in the repositories: {some(packages, SHOWN)}"}
    runtime, present = str(host.get("kubeops_container_runtime_version") or "").removeprefix("v"), runtimes(host)
    if runtime and present - {runtime}:
        reason = f"the node has {' and '.join(sorted(present - {runtime}))}"
        yield RUNTIME, {"change": f"install container runtime {runtime}", "reason": reason}
    if seen["reboot"]:
        yield REBOOTS, {"change": "reboot", "reason": "; ".join(seen["reboot"])}


def runtimes(host: Host) -> set[str]:
    """Versions of the runtime that is installed, and of the one that runs: a killed run may have left another."""
    node = host["ansible_facts"]["kubeops_upgrade"]
    nodes = (host["__plan_upgrade_seen"].get("cluster") or {}).get("nodes") or ()
    running = [one["runtime_version"] for one in nodes if one["name"] == node["name"]]
    found = (NUMBERS.search(str(version)) for version in ((node["runtime"] or {}).get("version"), *running))
    return {numbers[0] for numbers in found if numbers}


def plan(host: Host) -> dict[str, Any]:
    """What was observed, what each host needs, and the pace."""
    seen = host["__plan_upgrade_seen"]
    refuse_swap({name: host.hostvars[name] for name in host["ansible_play_hosts"]}, chosen(host))
    return {
        "cluster": seen.get("cluster") or {},
        "cluster_error": seen.get("msg") or "",
        "work": {name: _work(host.hostvars[name]) for name in host["ansible_play_hosts"]},
        **{name: host[f"plan_upgrade_{name}"] for name in PLAN},
    }


def refuse_swap(hosts: Mapping[str, Mapping[str, Any]], kinds: Collection[str]) -> None:
    """Raise Refusal if a kubelet would not start after a reboot. New packages can make a reboot necessary."""
    rebooting = [name for name in hosts if {PACKAGES, REBOOTS} & set(hosts[name]["__plan_upgrade_needs"]["due"])]
    swap = {name: hosts[name]["__plan_upgrade_pending"].get("swap") for name in rebooting if REBOOTS in kinds}
    if found := [f"{name}: {', '.join(sources)}" for name, sources in swap.items() if sources]:
        raise Refusal(
            "a reboot would turn swap on, and the kubelet does not start with swap",
            seen=some(found, SHOWN),
            fix="run create_cluster, which keeps swap off across reboots, then run patch_nodes again",
            rule="swap_after_reboot",
        )


def _work(variables: Mapping[str, Any]) -> list[dict[str, Any]]:
    return list(variables["__plan_upgrade_needs"]["work"])


STEPS: Steps = {
    "patch_facts": on_demand("upgrade_cluster", "patch_facts", facts),
    "patch_plan": on_demand("upgrade_cluster", "upgrade_plan", plan),
}
PLANS: Plans = {
    "patch_nodes": needs,
}
