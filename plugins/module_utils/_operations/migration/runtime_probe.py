# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Observes a node's container runtime and cgroup driver, and what depends on them."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from contextlib import suppress
from pathlib import Path, PurePosixPath
from typing import Any, Optional, TypedDict

from ..._core import files, http, paths, processes
from ..._core.errors import KubeopsError
from ..._core.runner import Runner
from ..._health.node_facts import disk_space
from ..._host.runtime import cri, ownership, restart
from ..._host.runtime.files import CONTAINERD_CONFIG, DOCKER_CONFIG, data_directory
from ..._host.systemd.probe import read_units
from ..._kube.api import ApiClient, config_map_data
from ..._kubeadm import disk_eviction, kubelet_settings
from ..power import pods
from . import runtime_settings
from .runtime_settings import CGROUPFS, CONTAINERD, CRIO, DOCKER, KUBELET_FILES, RUNTIME_FILES, SYSTEMD

Names = Optional[list[str]]

# What pods mount to use a runtime: a path at or below one of these.
SOCKETS = {
    CONTAINERD: ("/run/containerd",),
    CRIO: ("/run/crio", "/var/lib/containers"),
    DOCKER: (paths.CRI_SOCKETS[DOCKER], "/run/dockershim.sock", "/run/docker.sock", "/run/docker", "/var/lib/docker"),
}
DOCKER_CONTAINERS = restart.DOCKER_INFO.replace("/info", "/containers/json")
# containerTypeLabelKey in cri-dockerd's core/docker_service.go
KUBERNETES_LABEL = "io.kubernetes.docker.type"
TIMEOUT = 30.0


class State(TypedDict):
    """Each list is None if it is unknown.

    name: the kubelet's runtime; empty for an unknown socket. managed: whether this collection has configured it.
    kubelet_driver, runtime_driver: their cgroup drivers; the latter is empty if the runtime does not report it.
    editable: whether the kubelet has both settings from KUBELET_FILES. with_driver: the runtimes whose files have one.
    containerd_runs, containerd_root: whether its service is enabled or running, and its data directory.
    mounting: the pods that use the runtime's socket or files. local_images: those that no registry is known to have.
    pod_images: those that its pods name. imported: the images in containerd.
    beside: the containers in Docker Engine that belong to no pod. live_restore: whether they outlive its restart.
    images_mib: the size of its pods' images, or 0 if it is unknown. free_mib: the room in containerd's directory.
    eviction_mib: the part of that room that must stay free, or the kubelet evicts pods.
    """

    name: str
    managed: bool
    kubelet_driver: str
    runtime_driver: str
    editable: bool
    with_driver: list[str]
    containerd_runs: bool
    containerd_root: str
    mounting: Names
    local_images: Names
    pod_images: list[str]
    imported: list[str]
    beside: Names
    live_restore: bool
    images_mib: int
    free_mib: int
    eviction_mib: int


def observe(runner: Runner, _settings: Mapping[str, Any]) -> State:
    """Only a node that can leave its runtime is asked for its pods and images."""
    texts, flags = kubelet_files(), kubelet_settings.running_flags()
    socket = kubelet_socket()
    name, client = runtime_settings.runtime_at(socket), cri.Client(socket)
    leaves = name in (CRIO, DOCKER)
    items = node_pods() if leaves else []
    units = read_units(runner, [CONTAINERD, DOCKER])
    has_docker = name == DOCKER and units[DOCKER].active
    root = data_directory(files.read_text(CONTAINERD_CONFIG) or "")
    space = disk_space(root)
    return {
        "name": name,
        "managed": bool(name) and ownership.managed(name),
        "kubelet_driver": runtime_settings.driver(*_configs_and_flags(texts, flags)) or CGROUPFS,
        "runtime_driver": runtime_driver(client),
        "editable": is_editable(texts, flags) and kubelet_settings.config() == files.read_text(paths.KUBELET_CONFIG),
        "with_driver": [path for path in RUNTIME_FILES if _has_driver(path)],
        "containerd_runs": units[CONTAINERD].active or bool(units[CONTAINERD].enabled),
        "containerd_root": root,
        "mounting": None if items is None else mounting(items, name),
        "local_images": _local_images(client, items or []) if leaves else [],
        "pod_images": sorted({container["image"] for container in _containers(items or [])}),
        "imported": _imported(runner) if leaves and units[CONTAINERD].active else [],
        "beside": _beside() if has_docker else [],
        "live_restore": has_docker and not restart.stops_containers(runner, restart.Target((DOCKER,), (), "", 0)),
        "images_mib": _images_mib(client) if leaves else 0,
        "free_mib": space["free_mib"],
        "eviction_mib": disk_eviction.threshold(space["total_mib"] << 20) >> 20 if leaves else 0,
    }


def observe_cluster(_runner: Runner, api: ApiClient, _settings: Mapping[str, Any]) -> dict[str, str]:
    """The driver that new nodes get. kubeadm's default is systemd: Default in componentconfigs/kubelet.go."""
    return {"driver": runtime_settings.driver([config_map_data(api, "kubelet-config").get("kubelet", "")]) or SYSTEMD}


def kubelet_files() -> dict[str, str]:
    """Those that exist, by path."""
    return {path: text for path in KUBELET_FILES if (text := files.read_text(path)) is not None}


def runtime_files(name: str) -> dict[str, str]:
    """The runtime's configuration files, by path. Docker Engine may not have its file yet."""
    found = (path for pattern in map(Path, RUNTIME_FILES[name]) for path in sorted(pattern.parent.glob(pattern.name)))
    texts = {str(path): files.read_text(str(path)) or "" for path in found if path.is_file()}
    return {DOCKER_CONFIG: "", **texts} if name == DOCKER else texts


def kubelet_socket() -> str:
    """The endpoint of the kubelet, or its default."""
    found = runtime_settings.socket(*_configs_and_flags(kubelet_files(), kubelet_settings.running_flags()))
    return found or paths.CRI_SOCKETS[CONTAINERD]


def _configs_and_flags(texts: Mapping[str, str], running: list[str]) -> tuple[list[str], list[str]]:
    configs = [text for path, text in texts.items() if path.endswith(".yaml")]
    return configs, [*runtime_settings.flags(texts), *running]


def is_editable(texts: Mapping[str, str], flags: list[str]) -> bool:
    """False if the running kubelet has one of the two flags from elsewhere, such as a drop-in of its unit (pure)."""
    in_files = runtime_settings.flags(texts)
    readers = (runtime_settings.socket, runtime_settings.driver)
    return all(read((), flags) in ("", read((), in_files)) for read in readers)


def _has_driver(name: str) -> bool:
    """Docker Engine does not start if it has an option both as a flag and in its file."""
    flags = [word for pid in processes.running("dockerd") for word in processes.arguments(pid)]
    if name == DOCKER and any(word.startswith("--exec-opt") for word in flags):
        return False
    return runtime_settings.has_driver(name, runtime_files(name).values())


def runtime_driver(client: cri.Client) -> str:
    """The kubelet prefers what the runtime reports to its own setting: getCgroupDriverFromCRI in cmd/kubelet/app."""
    with suppress(KubeopsError):
        return client.cgroup_driver()
    with suppress(KubeopsError):
        return cri.containerd_driver(client.info().get("config", ""))
    return ""


def node_pods() -> list[dict[str, Any]] | None:
    """None if the kubelet's API server does not list them."""
    with suppress(KubeopsError):
        return pods.from_api()
    return None


def mounting(items: Iterable[Mapping[str, Any]], name: str) -> list[str]:
    """The pods that mount a socket or a directory of this runtime (pure)."""

    def is_of_runtime(volume: Mapping[str, Any]) -> bool:
        path = PurePosixPath((volume.get("hostPath") or {}).get("path", "").replace("/var/run/", "/run/"))
        return any(str(candidate) in SOCKETS[name] for candidate in (path, *path.parents))

    found = (item["metadata"] for item in items if any(map(is_of_runtime, item["spec"].get("volumes", ()))))
    return sorted(f"{metadata['namespace']}/{metadata['name']}" for metadata in found)


def _containers(items: Iterable[Mapping[str, Any]]) -> list[Mapping[str, Any]]:
    specs = (item["spec"] for item in items)
    return [container for spec in specs for container in (*spec["containers"], *spec.get("initContainers", ()))]


def local_images(images: Mapping[str, str], items: Iterable[Mapping[str, Any]]) -> list[str]:
    """The images that pods may not pull, and those that were built or loaded here (pure). images: IDs by reference.

    Docker Engine has a digest only for what it has pulled or pushed. CRI-O has one for every image.
    """
    never = {container["image"] for container in _containers(items) if container.get("imagePullPolicy") == "Never"}
    pulled = {found for name, found in images.items() if "@" in name and "<none>" not in name}
    tags = {name: found for name, found in images.items() if "@" not in name and "<none>" not in name}
    built = {name for name, found in tags.items() if found not in pulled or name.startswith("localhost/")}
    return [*sorted(never), *sorted(built - never)]


def _local_images(client: cri.Client, items: Iterable[Mapping[str, Any]]) -> Names:
    with suppress(KubeopsError):
        return local_images(client.images(), items)
    return None


def _images_mib(client: cri.Client) -> int:
    with suppress(KubeopsError):  # local_images is unknown then, which the plan says
        return client.bytes_in_use() >> 20
    return 0


def _imported(runner: Runner) -> list[str]:
    """Not through the CRI, which Docker's containerd lacks."""
    argv = ["ctr", "--namespace", "k8s.io", "images", "list", "--quiet"]
    return runner.run(argv, check=False, timeout=TIMEOUT).stdout.split() if runner.which("ctr") else []


def _beside() -> Names:
    with suppress(KubeopsError):
        found = http.get_json(DOCKER_CONTAINERS, timeout=TIMEOUT)
        return sorted(
            container["Names"][0].lstrip("/")
            for container in found
            if KUBERNETES_LABEL not in (container["Labels"] or {})
        )
    return None
