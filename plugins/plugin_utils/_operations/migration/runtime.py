# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans the move of nodes from Docker Engine or CRI-O to containerd."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Any, TypedDict, cast

from ....module_utils._core.finding import ERROR, WARNING, Finding, counted, merge, some
from ....module_utils._host.runtime.files import data_directory
from ....module_utils._operations.migration.runtime_probe import State
from ....module_utils._operations.migration.runtime_settings import CONTAINERD, CRIO, DOCKER
from ....module_utils._version.version import numbers
from ..charts.bundle import qualified
from ..create.bundle_files import manifest
from .model import Part, Scene, Work, not_set, work
from .replaced_settings import loss

KIND, VARIABLE = "runtime", "kubeops_container_runtime"
OVERRIDES, PACKAGES = "container_runtime_config_overrides", "container_runtime_packages"
VERSION = "kubeops_container_runtime_version"
TITLES = {CONTAINERD: "containerd", CRIO: "CRI-O", DOCKER: "Docker Engine"}
SERVICES = {CONTAINERD: "containerd", CRIO: "CRI-O", DOCKER: "cri-dockerd"}
IMAGE_TOOLS = {CRIO: "podman", DOCKER: "docker"}
NODE_SECONDS = 90
NAMES_SHOWN = 20
# containerd also keeps the compressed layers, which the old runtimes' sizes do not include.
IMAGE_GROWTH = 1.5


class Before(TypedDict):
    """A host before the migration: its runtime, and whether containerd was running beside it."""

    runtime: str
    containerd_runs: bool


def seen(scene: Scene, name: str) -> State:
    """The observation of this host, which also has its cgroup drivers."""
    return cast(State, scene.nodes[name]["kinds"][KIND])


def plan(scene: Scene) -> Part:
    """What the runtime in each host's variables needs."""
    recorded = scene.entry(KIND)
    differing = [name for name in scene.nodes if _given(scene, name) not in ("", seen(scene, name)["name"])]
    differing = [name for name in differing if seen(scene, name)["name"] and _given(scene, name) in TITLES]
    new = _begin(scene, [name for name in differing if not recorded or name in scene.returned])
    hosts: Mapping[str, Before] = {**new, **(recorded["hosts"] if recorded else {})}
    entry: dict[str, Any] = {"text": _text(hosts), "hosts": hosts} if new else recorded or {}
    asking = [name for name in differing if name not in hosts]
    asking += [name for name, old in hosts.items() if _given(scene, name) not in ("", CONTAINERD, old["runtime"])]
    findings = [_other_value(scene, name, recorded) for name in asking]
    if unset := tuple(name for name in hosts if name in scene.host.hostvars and not _given(scene, name)):
        old = " or ".join(sorted({hosts[name]["runtime"] for name in unset}))
        findings.append(not_set(VARIABLE, entry["text"], CONTAINERD, old, unset))
    wanted = {name: target(scene, name) if recorded else CONTAINERD for name in hosts}
    due = [name for name in hosts if name in scene.nodes and seen(scene, name)["name"] != wanted[name]]
    for name in due:
        findings += [*_obstacles(scene, name, wanted[name]), *_notes(scene, name, wanted[name])]
    return Part(
        entry=entry,
        wanted=wanted,
        settings={
            "hosts": {name: _switch(old, wanted[name]) for name, old in hosts.items()},
            "installs": [name for name in due if wanted[name] == CONTAINERD],
        },
        nodes={name: [_node_work(_switch(hosts[name], wanted[name]))] for name in due},
        per_host=True,
        after=list(_after(hosts, wanted)),
        findings=merge(findings),
    )


def _given(scene: Scene, name: str) -> str:
    """A host may have left the inventory since the migration began."""
    return str(scene.given(name, VARIABLE) or "") if name in scene.host.hostvars else ""


def target(scene: Scene, name: str) -> str:
    """The runtime that this host is to have. Without a value of the user's, it is the one from before the migration."""
    old = (scene.entry(KIND) or {"hosts": {}})["hosts"].get(name)
    if _given(scene, name) == CONTAINERD:
        return CONTAINERD
    return str(old["runtime"]) if old else seen(scene, name)["name"]


def _begin(scene: Scene, differing: list[str]) -> dict[str, Before]:
    states = {name: seen(scene, name) for name in differing if _given(scene, name) == CONTAINERD}
    return {
        name: {"runtime": state["name"], "containerd_runs": state["containerd_runs"]} for name, state in states.items()
    }


def _text(hosts: Mapping[str, Before]) -> str:
    old = " and ".join(sorted({TITLES[state["runtime"]] for state in hosts.values()}))
    return f"the container runtime of {some(list(hosts))} from {old} to containerd"


def _switch(old: Before, wanted: str) -> dict[str, Any]:
    """The fields of runtime_node.Switch."""
    if wanted == CONTAINERD:
        return {"runtime": wanted, "leaves": old["runtime"], "disables": True}
    return {"runtime": wanted, "leaves": CONTAINERD, "disables": not old["containerd_runs"]}


def _other_value(scene: Scene, name: str, recorded: Mapping[str, Any] | None) -> Finding:
    given, old = _given(scene, name), (recorded or {"hosts": {}})["hosts"].get(name)
    back = old["runtime"] if old else seen(scene, name)["name"]
    if recorded:
        message = f"this migration is unfinished: {recorded['text']}"
        fix = f"set it to containerd to finish it, or to {back} to go back" if old else f"keep {back} until it ends"
        return Finding("migration.other", ERROR, message, fix, (name,), VARIABLE, given)
    message = f"the node runs {TITLES[back]}, and a migration goes only to containerd"
    fix = f"set it to {back}, or remove the node from the cluster and join it again"
    return Finding("migration.runtime", ERROR, message, fix, (name,), VARIABLE, given)


def kubelet_obstacles(state: State, name: str) -> Iterator[Finding]:
    """Also for the cgroup driver."""
    if not state["editable"]:
        yield Finding(
            "migration.kubelet_flags",
            ERROR,
            "the kubelet gets its runtime endpoint or cgroup driver from a file that a migration does not edit",
            "move --container-runtime-endpoint and --cgroup-driver from its unit to /etc/default/kubelet, and restart "
            "it. On a Kubespray cluster, run take_over_cluster first",
            (name,),
        )


def _of_old_runtime(variables: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    """Variables with values for CRI-O or Docker Engine. containerd's keys have no hyphen, and its 1.x ends at 1.7."""
    overrides, packages = variables.get(OVERRIDES) or {}, str(variables.get(PACKAGES) or "")
    if foreign := [str(key) for key in overrides if key in (CRIO, "runtimes") or "-" in str(key)]:
        yield OVERRIDES, some(foreign)
    if packages and CONTAINERD not in packages:
        yield PACKAGES, packages
    if (1, 8) <= numbers(str(variables.get(VERSION) or "")) < (2,):
        yield VERSION, str(variables[VERSION])


def _obstacles(scene: Scene, name: str, wanted: str) -> Iterator[Finding]:
    state, overrides = seen(scene, name), scene.host.hostvars[name].get(OVERRIDES) or {}
    yield from kubelet_obstacles(state, name)
    if wanted != CONTAINERD or not isinstance(overrides, Mapping):
        return
    for variable, value in _of_old_runtime(scene.host.hostvars[name]):
        message = f"is for {TITLES[state['name']]}, but would now apply to containerd"
        yield Finding("migration.runtime", ERROR, message, "remove it for these hosts", (name,), variable, value)
    root = state["containerd_root"]
    if state["name"] == DOCKER and root != overrides.get("root", data_directory("")):
        message = f"Docker Engine's containerd has its data in {root}, and would get another directory"
        yield Finding("migration.runtime", ERROR, message, f"add root: {root}", (name,), OVERRIDES)
    # The kubelet no longer removes the old runtime's images, so it could free space only by evicting pods.
    needed = int(state["images_mib"] * IMAGE_GROWTH) + state["eviction_mib"]
    if overrides.get("root", root) == root and state["free_mib"] < needed:
        message = (
            f"{root} has {state['free_mib']} MiB free, but needs {needed} for containerd's own copy of the pods' "
            "images and the kubelet's eviction threshold"
        )
        fix = (
            f"free at least {needed - state['free_mib']} MiB there, for example by removing unused images, or set "
            f"root in {OVERRIDES} to a directory on another disk"
        )
        yield Finding("migration.room", ERROR, message, fix, (name,))


def _notes(scene: Scene, name: str, wanted: str) -> Iterator[Finding]:
    state = seen(scene, name)
    if wanted != CONTAINERD:
        return
    old = TITLES[state["name"]]
    if state["mounting"] != []:
        message = f"pods that mount a socket or a directory of {old} will not find the node's containers there: "
        fix = "let them use /run/containerd/containerd.sock and /var/log/pods, or remove them"
        yield Finding("migration.runtime_socket", WARNING, message + _listed(state["mounting"]), fix, (name,))
    if (images := _local_images(scene, name)) != []:
        message = f"images that may exist only in {old} on the node are not copied to containerd: {_listed(images)}"
        fix = (
            "push those that pods need to a registry, or copy each in the hook drained_node, which is too late for "
            "static pods and DaemonSets: "
            f"{IMAGE_TOOLS[state['name']]} save IMAGE | ctr --namespace k8s.io images import -"
        )
        yield Finding("migration.local_images", WARNING, message, fix, (name,))
        named = set(map(qualified, state["pod_images"]))
        if used := [image for image in images or () if qualified(image) in named]:
            message = f"pods use images that containerd may be unable to pull: {_listed(used)}"
            fix = "let the pods pull them from a registry, or copy them in the hook drained_node and skip this rule"
            yield replace(loss(scene.host, "migration.images_in_use", message, fix), hosts=(name,))
    if not state["managed"]:
        message = f"the externally managed settings of {old}, such as mirrors and proxies, do not apply to containerd"
        fix = f"put those that pods need into kubeops_registry_mirrors, kubeops_node_runtimes or {OVERRIDES}"
        yield Finding("migration.runtime_settings", WARNING, message, fix, (name,))
    yield from docker_restart(state, name)


def docker_restart(state: State, name: str) -> Iterator[Finding]:
    """Docker's unit may require containerd's, and then restarts with it: contrib/init/systemd/docker.service."""
    if state["beside"] != []:
        outcome = "live-restore keeps these containers running" if state["live_restore"] else "this stops"
        yield Finding(
            "migration.docker_containers",
            WARNING,
            f"Docker Engine may restart, and has containers outside Kubernetes; {outcome}: {_listed(state['beside'])}",
            "check them afterwards. Without live-restore, only those with a restart policy start again",
            (name,),
        )


def _listed(names: list[str] | None) -> str:
    return "unknown" if names is None else some(names, NAMES_SHOWN)


def _local_images(scene: Scene, name: str) -> list[str] | None:
    """Without those that containerd has, or gets from the bundle."""
    state, from_bundle = seen(scene, name), scene.host.get("kubeops_package_source") == "bundle"
    bundled = manifest(scene.host["kubeops_bundle"]).get("files", ()) if from_bundle else ()
    there = {*state["imported"], *(file["name"] for file in bundled)}
    found = state["local_images"]
    return None if found is None else [image for image in found if qualified(image) not in there]


def _node_work(switch: Mapping[str, Any]) -> Work:
    change = f"create all its pods again in {TITLES[switch['runtime']]}"
    if switch["runtime"] == CONTAINERD:
        change = f"replace containerd's configuration, {change}"
    if switch["disables"]:
        change += f", and disable {SERVICES[switch['leaves']]}"
    return work(change, f"its kubelet uses {TITLES[switch['leaves']]}", NODE_SECONDS)


def _after(hosts: Mapping[str, Before], wanted: Mapping[str, str]) -> Iterator[Work]:
    for old, kept in ((CRIO, "its package and images stay"), (DOCKER, "Docker Engine keeps running, with its images")):
        moved = [name for name, before in hosts.items() if before["runtime"] == old and wanted[name] == CONTAINERD]
        if moved:
            change = f"remove this collection's settings of {SERVICES[old]} from {counted(len(moved), 'node')}; {kept}"
            yield work(change, "from here on, the old values no longer lead back", 5)
