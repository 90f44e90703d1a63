# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which nodes need packages, another container runtime or a reboot, without an upgrade of Kubernetes."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any, TypedDict

from ....module_utils._core.errors import Refusal
from ....module_utils._core.finding import some
from ....module_utils._version.verdict import UNKNOWN
from ..._run.host import Host
from ..._run.inputs import PerHost, Result
from ..create.container_runtime import NUMBERS
from ..create.control_plane import patches
from ..create.repositories import newest

PACKAGES, RUNTIME, REBOOTS = "packages", "runtime", "reboots"
KINDS = (PACKAGES, RUNTIME, REBOOTS)
# Typical seconds of each, with the drain.
SECONDS = {PACKAGES: 90, RUNTIME: 60, REBOOTS: 120}
SHOWN = 5


class Needs(TypedDict):
    """due: what the node gets, of KINDS. work: the same for people, with reasons."""

    due: list[str]
    work: list[dict[str, Any]]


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


def refuse_request(host: Host) -> None:
    """Refuse an unknown kind of work, and a file that cannot be read."""
    patches(host)
    facts(host)


def facts(host: Host) -> dict[str, Any]:
    """What the node is asked."""
    options = newest(host)
    return {"packages": PACKAGES in chosen(host), **{name: options[name] for name in ("keep", "keep_minor", "proxies")}}


def needs(host: Host, *, pending: Result, seen: Result) -> Needs:
    """pending: the result of patch_facts. seen: that of upgrade_cluster_facts."""
    wanted = chosen(host)
    work = {kind: change for kind, change in _needs(host, pending, seen) if kind in wanted}
    changes = [{**change, "seconds": SECONDS[kind]} for kind, change in work.items()]
    if reason := pending.get("unknown"):
        changes.append({"stage": UNKNOWN, "change": "look for package updates", "reason": reason, "drift": False})
    return {"due": list(work), "work": changes}


def _needs(host: Host, pending: Result, seen: Result) -> Iterator[tuple[str, dict[str, str]]]:
    packages = [step["target"] for step in pending["packages"]]
    if packages:
        change = f"install {len(packages)} package{'s'[: len(packages) != 1]}"
        yield PACKAGES, {"change": change, "reason": f"newer in the repositories: {some(packages, SHOWN)}"}
    runtime, present = str(host.get("kubeops_container_runtime_version") or "").removeprefix("v"), runtimes(host, seen)
    if runtime and present - {runtime}:
        reason = f"the node has {' and '.join(sorted(present - {runtime}))}"
        yield RUNTIME, {"change": f"install container runtime {runtime}", "reason": reason}
    if pending["reboot"]:
        yield REBOOTS, {"change": "reboot", "reason": "; ".join(pending["reboot"])}


def runtimes(host: Host, seen: Result) -> set[str]:
    """Versions of the runtime that is installed, and of the one that runs: a killed run may have left another."""
    node = host["ansible_facts"]["kubeops_upgrade"]
    nodes = (seen.get("cluster") or {}).get("nodes") or ()
    running = [other["runtime_version"] for other in nodes if other["name"] == node["name"]]
    found = (NUMBERS.search(str(version)) for version in ((node["runtime"] or {}).get("version"), *running))
    return {numbers[0] for numbers in found if numbers}


def plan(host: Host, *, needed: Mapping[str, Needs]) -> dict[str, Any]:
    """What each host needs."""
    return {"work": {name: list(needed[name]["work"]) for name in host["ansible_play_hosts"]}}


def refuse_swap(host: Host, *, needed: Mapping[str, Needs], pending: PerHost) -> None:
    """Raise Refusal if a kubelet would not start after a reboot. New packages can make a reboot necessary."""
    hosts = host["ansible_play_hosts"] if REBOOTS in chosen(host) else ()
    swap = {name: pending[name].get("swap") for name in hosts if {PACKAGES, REBOOTS} & set(needed[name]["due"])}
    if found := [f"{name}: {', '.join(sources)}" for name, sources in swap.items() if sources]:
        raise Refusal(
            "a reboot would turn swap on, and the kubelet does not start with swap",
            seen=some(found, SHOWN),
            fix="run create_cluster, which keeps swap off across reboots, then run patch_nodes again",
            rule="swap_after_reboot",
        )
