# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans the change of the cgroup driver from cgroupfs to systemd."""

from __future__ import annotations

from collections.abc import Iterator

from ....module_utils._core.finding import ERROR, Finding, merge
from ....module_utils._operations.migration.runtime_probe import State
from ....module_utils._operations.migration.runtime_settings import CGROUPFS, CONTAINERD, CRIO, DOCKER, SYSTEMD
from . import runtime
from .model import Part, Scene, not_set, work

KIND, VARIABLE = "cgroup_driver", "kubeops_cgroup_driver"
NODE_SECONDS = 60
# How to give a runtime's configuration a setting that can be edited.
PLACES = {
    CONTAINERD: (
        "in /etc/containerd/config.toml, give runc and every other runtime handler a [table] of its own, with its "
        "runtime_type, so that SystemdCgroup can be set there"
    ),
    CRIO: "add cgroup_manager with its current value to a file in /etc/crio/crio.conf.d",
    DOCKER: "move --exec-opt from Docker's unit to exec-opts in /etc/docker/daemon.json, and restart it",
}


def plan(scene: Scene) -> Part:
    """Without a value of the user's, no migration begins."""
    entry, stored = scene.entry(KIND), scene.cluster["kinds"][KIND]["driver"]
    given = {str(scene.given(name, VARIABLE) or "") for name in scene.nodes} - {""}
    old = entry["old"] if entry else stored
    wanted = min(given, default=old)
    due = {name: found for name in scene.nodes if (found := _differences(runtime.seen(scene, name), wanted))}
    if given and (refused := _refusal(given, old if due else wanted)):
        return Part(entry=entry or {}, findings=[refused])
    if entry and not given and old != SYSTEMD:
        return Part(entry=entry, findings=[not_set(VARIABLE, entry["text"], SYSTEMD, old)])
    if not entry and not (given == {SYSTEMD} and (due or stored != SYSTEMD)):
        return Part()
    change = f"create all its pods again with the cgroup driver {wanted}"
    last = work(f"store {wanted} in the ConfigMap kubelet-config", "nodes that join or are upgraded read it", 5)
    return Part(
        entry=entry or {"text": f"the cgroup driver from {CGROUPFS} to {SYSTEMD}", "old": old},
        wanted=wanted,
        settings={"driver": wanted},
        nodes={name: [work(change, reason, _seconds(scene, name))] for name, reason in due.items()},
        after=[last] if stored != wanted else [],
        changes=["kubelet-config"] if stored != wanted else [],
        findings=merge(finding for name in due for finding in _findings(scene, name, wanted)),
    )


def _refusal(given: set[str], old: str) -> Finding | None:
    if given in ({SYSTEMD}, {old} & {CGROUPFS}):
        return None
    message = f"a migration goes only from {CGROUPFS} to {SYSTEMD}, with the same value for all hosts"
    fix = f"set it to {SYSTEMD}, in group_vars/all"
    return Finding("migration.cgroup_driver", ERROR, message, fix, variable=VARIABLE, value=", ".join(sorted(given)))


def _differences(state: State, wanted: str) -> str:
    drivers = {"its kubelet": state["kubelet_driver"], "its container runtime": state["runtime_driver"]}
    return ", and ".join(f"{part} has {found}" for part, found in drivers.items() if found not in ("", wanted))


def _seconds(scene: Scene, name: str) -> int:
    """A change of the runtime includes this one."""
    return NODE_SECONDS if runtime.target(scene, name) == runtime.seen(scene, name)["name"] else 0


def _findings(scene: Scene, name: str, wanted: str) -> Iterator[Finding]:
    state, target = runtime.seen(scene, name), runtime.target(scene, name)
    stays = target == state["name"]
    if stays:
        yield from runtime.kubelet_obstacles(state, name)
        yield from runtime.docker_restart(state, name)
    if not state["name"]:
        message = "the kubelet's socket is not the usual one of containerd, CRI-O or cri-dockerd"
        fix = "drain the node, and change the driver of its runtime and its kubelet yourself"
        yield Finding("migration.cgroup_driver", ERROR, message, fix, (name,))
    elif target not in state["with_driver"] and (state["runtime_driver"] != wanted if stays else target != CONTAINERD):
        message = f"the configuration of {runtime.TITLES[target]} has no cgroup driver that can be edited"
        yield Finding("migration.cgroup_driver", ERROR, message, PLACES[target], (name,))
