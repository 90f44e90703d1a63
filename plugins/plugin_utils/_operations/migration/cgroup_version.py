# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans the change from cgroup v1 to v2, for each host by itself (pure)."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import TypedDict, cast

from ....module_utils._core.finding import ERROR, WARNING, Finding, some
from ....module_utils._operations.migration.cgroup_version import NAME, UNIFIED, State
from ....module_utils._operations.migration.runtime_settings import SYSTEMD
from ....module_utils._version.floors import CGROUP_V2_GUIDE, CGROUP_V2_KERNEL, CGROUP_V2_PROGRAMS
from ....module_utils._version.version import numbers
from ..._inventory.model import as_int
from ..._inventory.schema import CGROUP_VERSION
from . import cgroup_driver, runtime
from .model import Part, Scene, Work, not_set, work

KIND = "cgroup_version"
V1, V2 = 1, 2
REBOOT_SECONDS, EDIT_SECONDS = 120, 30


class Entry(TypedDict):
    """old: for each host that had cgroup v1, the parameter that it was booted with; empty without one."""

    text: str
    old: dict[str, str]


def plan(scene: Scene) -> Part:
    """What the hosts' kubeops_cgroup_version needs."""
    states = {name: cast(State, node["kinds"][KIND]) for name, node in scene.nodes.items()}
    differing = {name: state for name, state in states.items() if _wanted(scene, name) not in (0, state["version"])}
    entry = cast("Entry | None", scene.entry(KIND))
    old = entry["old"] if entry else {}
    new = {name: state for name, state in differing.items() if not entry or name in {*scene.returned} - {*old}}
    if findings := [finding for name, state in new.items() for finding in _obstacles(scene, name, state)]:
        return Part(entry=entry or {}, findings=findings)
    if new:
        old = {**old, **{name: state["booted"] for name, state in new.items()}}
        entry = {"text": f"cgroup v1 to v2 on {some(list(old))}", "old": old}
    if entry is None:
        return Part()
    wanted = {name: _wanted(scene, name) for name in entry["old"] if name in scene.host.hostvars}
    parameters = {name: UNIFIED if version == V2 else entry["old"][name] for name, version in wanted.items()}
    own = {name: state for name, state in states.items() if wanted.get(name)}
    nodes = {name: [line] for name in own if (line := _work(own[name], wanted[name], parameters[name]))}
    forward = [name for name in own if wanted[name] == V2]
    return Part(
        entry=entry,
        wanted=wanted,
        settings={name: {"version": wanted[name], "parameter": parameters[name]} for name in wanted},
        nodes=nodes,
        reboots=[name for name in nodes if name in differing],
        per_host=True,
        findings=[
            *_other_values(entry, wanted, differing),
            *(finding for name in forward for finding in _driver(scene, name)),
            *_applications([name for name in forward if name in differing]),
        ],
    )


def _wanted(scene: Scene, name: str) -> int:
    """0 if it is unset, or invalid, which preflight reports."""
    given = as_int(scene.given(name, CGROUP_VERSION), 0)
    return given if given in (V1, V2) else 0


def _work(state: State, version: int, parameter: str) -> Work | None:
    """A node that has the wanted version must also keep it at its next boot."""
    edit = (
        f"put {parameter} on the kernel's command line" if parameter else f"take {NAME} off the kernel's command line"
    )
    if state["version"] != version:
        return work(f"{edit} with {state['tool']}, and reboot", f"it has cgroup v{state['version']}", REBOOT_SECONDS)
    if state["configured"] != parameter:
        return work(f"{edit} with {state['tool']}", "its next boot could change the cgroup version", EDIT_SECONDS)
    return None


def _refusal(name: str, message: str, fix: str, version: int = V2) -> Finding:
    return Finding("migration.cgroup_version", ERROR, message, fix, (name,), CGROUP_VERSION, str(version))


def _obstacles(scene: Scene, name: str, state: State) -> Iterator[Finding]:
    """Why this node cannot begin the change."""
    by_hand = f"drain the node, add {UNIFIED} to the kernel's command line, reboot, and uncordon it"
    if state["version"] != V1:
        has = "has cgroup v2" if state["version"] else "has an unknown cgroup version"
        message = f"the node {has}, and a migration goes only from v1 to v2"
        yield _refusal(name, message, "remove the variable for this host", _wanted(scene, name))
    elif state["container"]:
        message = f"the node is a container ({state['container']}), which has the cgroup version of its machine"
        yield _refusal(name, message, f"boot that machine with {UNIFIED}, or remove the variable for this host")
    elif not state["tool"]:
        yield _refusal(name, "the node does not boot through a GRUB that update-grub or grubby configures", by_hand)
    else:
        if numbers(state["kernel"]) < CGROUP_V2_KERNEL:
            message = f"the kernel is {state['kernel']}, but cgroup v2 needs {_dotted(CGROUP_V2_KERNEL)} or newer"
            fix = f"install a newer kernel and reboot. If your distribution supports cgroup v2 with this one, {by_hand}"
            yield _refusal(name, message, fix)
        for program, version in state["programs"].items():
            if () < numbers(version) < (least := CGROUP_V2_PROGRAMS.get(program, ())):
                message = f"{program} is {version}, but cgroup v2 needs {_dotted(least)} or newer"
                yield _refusal(name, message, f"upgrade {program} first, for example with patch_nodes")


def _dotted(version: tuple[int, ...]) -> str:
    return ".".join(map(str, version))


def _driver(scene: Scene, name: str) -> Iterator[Finding]:
    """If the inventory asks for another driver than the node has, the same migration changes it."""
    if (scene.given(name, cgroup_driver.VARIABLE) or runtime.seen(scene, name)["kubelet_driver"]) != SYSTEMD:
        fix = f"set {cgroup_driver.VARIABLE} to systemd; one migration can change both"
        yield _refusal(name, "cgroup v2 needs the cgroup driver systemd", fix)


def _other_values(entry: Entry, wanted: Mapping[str, int], differing: Mapping[str, State]) -> Iterator[Finding]:
    if unset := tuple(name for name, version in wanted.items() if not version):
        yield not_set(CGROUP_VERSION, entry["text"], V2, V1, unset)
    if others := tuple(name for name in differing if name not in entry["old"]):
        message = f"asks for a change of more hosts, but this migration is unfinished: {entry['text']}"
        fix = "put their old value back until migrate_cluster has finished"
        yield Finding("migration.other", ERROR, message, fix, others, CGROUP_VERSION)


def _applications(names: list[str]) -> Iterator[Finding]:
    if names:
        message = "older Java and Node.js do not see their memory limit with cgroup v2, and older agents no metrics"
        fix = f"compare your applications with the versions in {CGROUP_V2_GUIDE}"
        yield Finding("migration.cgroup_applications", WARNING, message, fix, tuple(names))
