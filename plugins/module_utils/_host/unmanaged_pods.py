# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Static pods that others have installed: their manifests, the files that they mount, and their containers."""

from __future__ import annotations

import os
import socket
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path, PurePosixPath
from typing import Any

from .._core import files, paths, simple_yaml
from .._kube import kubeconfig, static_pod
from .runtime import cri

MANAGED = tuple(f"kube-system/{name}" for name in ("etcd", *static_pod.KUBERNETES))


@dataclass(frozen=True)
class Container:
    """A container in a manifest. mounts: paths on the host. env: only literal values, which may be secret."""

    name: str
    image: str = ""
    mounts: tuple[str, ...] = ()
    env: Mapping[str, str] = field(default_factory=dict, repr=False)
    init: bool = False


@dataclass(frozen=True)
class Pod:
    """A static pod. restarts: whether the kubelet replaces a container that has stopped, whatever its exit code is."""

    manifest: str
    namespace: str
    name: str
    containers: tuple[Container, ...] = ()
    restarts: bool = True

    @property
    def title(self) -> str:
        """Its namespace and name."""
        return f"{self.namespace}/{self.name}"


def parse(manifest: str, text: str) -> Pod | None:
    """The pod in a manifest; None if the kubelet would not run it (pure). Raises NotRead for unsupported YAML."""
    document = _mapping(simple_yaml.parse(text))
    metadata, spec = _mapping(document.get("metadata")), _mapping(document.get("spec"))
    if document.get("kind") != "Pod" or not metadata.get("name"):
        return None
    volumes = {
        str(volume.get("name")): _mapping(volume.get("hostPath")).get("path") for volume in _items(spec, "volumes")
    }
    containers = [
        _container(entry, volumes, init=key == "initContainers")
        for key in ("containers", "initContainers")
        for entry in _items(spec, key)
    ]
    restarts = spec.get("restartPolicy") not in ("Never", "OnFailure")
    return Pod(manifest, str(metadata.get("namespace") or "default"), str(metadata["name"]), (*containers,), restarts)


def _container(entry: Mapping[str, Any], volumes: Mapping[str, Any], *, init: bool) -> Container:
    mounts = [
        str(PurePosixPath(str(source), str(mount.get("subPath") or "")))
        for mount in _items(entry, "volumeMounts")
        if (source := volumes.get(str(mount.get("name"))))
    ]
    env = {str(variable.get("name")): str(variable.get("value", "")) for variable in _items(entry, "env")}
    return Container(str(entry.get("name")), str(entry.get("image", "")), tuple(mounts), env, init)


def _mapping(value: object) -> Mapping[str, Any]:
    return value if isinstance(value, dict) else {}


def _items(parent: Mapping[str, Any], key: str) -> list[Mapping[str, Any]]:
    return [_mapping(item) for item in parent[key]] if isinstance(parent.get(key), list) else []


def _read(directory: str) -> Iterator[Pod | str]:
    """Each unmanaged pod, or the path of a manifest that cannot be parsed. The kubelet skips only hidden files."""
    for path in sorted(filter(Path.is_file, Path(directory).glob("[!.]*"))):
        text = (files.read_bytes(str(path)) or b"").decode("utf-8", "replace")
        try:
            pod = parse(str(path), text)
        except simple_yaml.NotRead:
            if "hostPath" in text and f"kube-system/{path.stem}" not in MANAGED:
                yield str(path)
            continue
        if pod and pod.title not in MANAGED:
            yield pod


def manifests(directory: str = "") -> list[Pod]:
    """One entry for each manifest. Of several for one pod, the kubelet runs the last; see duplicate_manifests."""
    return [found for found in _read(directory or paths.MANIFESTS) if isinstance(found, Pod)]


def find() -> list[Pod]:
    """The unmanaged static pods of this node."""
    return list({pod.title: pod for pod in manifests()}.values())


def unreadable() -> list[str]:
    """Manifests with a hostPath that cannot be parsed."""
    return [found for found in _read(paths.MANIFESTS) if isinstance(found, str)]


def mounts(container: Container, path: str) -> bool:
    """Whether the container mounts this file or a directory above it, also through links.

    Monitoring agents mount / or /etc for other files, so these do not count.
    """
    sources = [source for source in map(os.path.realpath, container.mounts) if source not in ("/", "/etc")]
    places = {Path(os.path.realpath(path)), Path(os.path.realpath(Path(path).parent), Path(path).name)}
    return any(place.is_relative_to(source) for source in sources for place in places)


def node_name() -> str:
    """The kubelet appends it to the name of a static pod. It defaults to the host name."""
    texts = (files.read_text(path) or "" for path in (paths.KUBELET_CONF, paths.KUBELET_CLIENT))
    return kubeconfig.node_name(*texts) or socket.gethostname().lower()


def newest(pod: Pod) -> dict[str, cri.Container]:
    """The pod's newest containers, running or not, by name."""
    own = (pod.namespace, f"{pod.name}-{node_name()}")
    return {found.name: found for found in cri.local().containers() if (found.namespace, found.pod) == own}
