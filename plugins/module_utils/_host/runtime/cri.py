# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The client of the container runtime. It uses the Container Runtime Interface, as the kubelet does.

Field numbers: https://github.com/kubernetes/cri-api/blob/master/pkg/apis/runtime/v1/api.proto
"""

from __future__ import annotations

import json
import re
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from urllib.parse import quote

from ..._core import files, grpc, paths
from ..._core.errors import KubeopsError
from ..._core.http import SOCKET_SCHEME
from ..parse import runtime_endpoint

TIMEOUT = 30.0
STOP_TIMEOUT = 120.0
LOG_TAIL = 16 * 1024
_LOG_PREFIX = re.compile(r"^\S+ std(?:out|err) [FP] ")
_RUNNING, _EXITED = 1, 2  # ContainerState
_READY = 0  # PodSandboxState
_NODE = 2  # NamespaceMode
_CGROUPFS = 1  # CgroupDriver
_NANOSECONDS = 1_000_000_000


@dataclass(frozen=True)
class Container:
    """began: when it was created, in seconds since the epoch. image: usually an id."""

    id: str = ""
    began: float = 0.0
    running: bool = False
    exited: bool = False
    name: str = ""
    attempt: int = 0
    pod: str = ""
    namespace: str = ""
    image: str = ""


@dataclass(frozen=True)
class Sandbox:
    """A pod sandbox. uid and source (api, file) are the kubelet's; they are empty for a sandbox that others created.

    handler: that of its RuntimeClass; empty for the default.
    """

    id: str
    name: str
    namespace: str
    ready: bool = True
    uid: str = ""
    source: str = ""
    labels: Mapping[str, str] = field(default_factory=dict)
    handler: str = ""


@dataclass(frozen=True)
class Client:
    """Every method raises KubeopsError if the runtime is unreachable or reports an error."""

    socket: str
    timeout: float = TIMEOUT

    def responds(self) -> bool:
        """Whether the CRI responds. A runtime whose CRI is disabled still accepts connections."""
        try:
            return bool(self._call("RuntimeService/Version"))
        except KubeopsError:
            return False

    def info(self) -> dict[str, str]:
        """The runtime's verbose status, with its configuration as JSON."""
        return _mapping(self._call("RuntimeService/Status", grpc.with_number(1, 1)), 2)

    def cgroup_driver(self) -> str:
        """The driver that the runtime reports to the kubelet. containerd 1.x lacks this call."""
        linux = grpc.field(self._call("RuntimeService/RuntimeConfig"), 1)
        return "cgroupfs" if grpc.number(linux, 1) == _CGROUPFS else "systemd"

    def containers(self) -> list[Container]:
        """All containers, running or not, oldest first."""
        return parse_containers(self._call("RuntimeService/ListContainers"))

    def log(self, container: str) -> list[str]:
        """The last lines of a container's output; none if its log file is gone."""
        status = grpc.field(self._call("RuntimeService/ContainerStatus", _naming(container)), 1)
        try:
            return log_lines(log_tail(Path(_text(status, 15))))
        except OSError:
            return []

    def process(self, container: str) -> tuple[list[str], list[str]]:
        """The command and the environment of a container, running or not; empty with cri-dockerd.

        containerd and CRI-O have the OCI specification in their verbose status: ContainerInfo in container_status.go.
        """
        answer = self._call("RuntimeService/ContainerStatus", _naming(container) + grpc.with_number(2, 1))
        process = (json.loads(_mapping(answer, 2).get("info", "{}")).get("runtimeSpec") or {}).get("process") or {}
        return process.get("args") or [], process.get("env") or []

    def stop_container(self, container: str, grace: int = 0) -> None:
        """Send the stop signal, and kill the container after `grace` seconds."""
        request = _naming(container) + grpc.with_number(2, grace)
        self._call("RuntimeService/StopContainer", request, grace + STOP_TIMEOUT)

    def stderr_of(self, container: str, argv: Sequence[str], seconds: int) -> str:
        """Run a command in a running container, and return its standard error whatever its exit code is."""
        command = b"".join(grpc.with_field(2, word.encode()) for word in argv)
        request = _naming(container) + command + grpc.with_number(3, seconds)
        return _text(self._call("RuntimeService/ExecSync", request, seconds), 2)

    def sandboxes(self) -> list[Sandbox]:
        """All pod sandboxes, ready or not."""
        return parse_sandboxes(self._call("RuntimeService/ListPodSandbox"))

    def uses_host_network(self, sandbox: str) -> bool:
        """Whether status.linux.namespaces.options.network is NODE."""
        message = self._call("RuntimeService/PodSandboxStatus", _naming(sandbox))
        for number in (1, 6, 1, 2):
            message = grpc.field(message, number)
        return grpc.number(message, 1) == _NODE

    def stop_sandbox(self, sandbox: str) -> None:
        """Kill the pod's containers and release its network."""
        self._call("RuntimeService/StopPodSandbox", _naming(sandbox), STOP_TIMEOUT)

    def remove_sandbox(self, sandbox: str) -> None:
        """Stop the pod, then remove it with its containers."""
        self.stop_sandbox(sandbox)
        self._call("RuntimeService/RemovePodSandbox", _naming(sandbox), STOP_TIMEOUT)

    def images(self) -> dict[str, str]:
        """The id of each image, by every tag and digest that it has."""
        return parse_images(self._call("ImageService/ListImages"))

    def bytes_in_use(self) -> int:
        """The size of the images of running containers."""
        used = {container.image for container in self.containers() if container.running}
        return parse_size(self._call("ImageService/ListImages"), used)

    def image_id(self, reference: str) -> str:
        """The id behind a tag, digest or id; empty if the runtime does not have the image."""
        return _image_id(grpc.field(self._call("ImageService/ImageStatus", grpc.with_field(1, _naming(reference))), 1))

    def pull_image(self, reference: str, timeout: float = 600.0) -> None:
        """Pull an image with the runtime's mirrors and credentials."""
        self._call("ImageService/PullImage", grpc.with_field(1, _naming(reference)), timeout)

    def image_store(self) -> str:
        """The directory in which images are unpacked."""
        return _text(grpc.field(grpc.field(self._call("ImageService/ImageFsInfo"), 1), 2), 1)

    def _call(self, method: str, request: bytes = b"", timeout: float = 0.0) -> bytes:
        url = f"{SOCKET_SCHEME}://{quote(self.socket, safe='')}"
        try:
            return next(grpc.stream(url, f"/runtime.v1.{method}", request, timeout=max(timeout, self.timeout)))
        except KubeopsError as error:
            raise KubeopsError(
                f"the container runtime at {self.socket} failed in {method.partition('/')[2]}",
                seen=error.seen,
                fix="check the container runtime on this node (for containerd: journalctl -u containerd)",
            ) from error


def kubelet_socket() -> str:
    """The socket in the kubelet's configuration; empty if the node has none."""
    config, flags = (files.read_text(path) or "" for path in (paths.KUBELET_CONFIG, paths.KUBELET_FLAGS))
    return runtime_endpoint(config, flags) or ""


def local(timeout: float = TIMEOUT) -> Client:
    """A client of the kubelet's runtime; on a host that has not joined, of a runtime that is running."""
    # Docker Engine runs a containerd without CRI, so containerd comes last.
    known = [paths.CRI_SOCKETS[name] for name in ("docker", "crio", "containerd")]
    return Client(kubelet_socket() or next((path for path in known if Path(path).exists()), known[-1]), timeout)


def containerd_driver(config: str) -> str:
    """The cgroup driver of containerd 1.x's default runtime, from its CRI status; empty for other runtimes.

    containerd 2 and CRI-O report their driver to the kubelet, which then ignores its own cgroupDriver (KEP-4033).
    Only containerd 1.x has sandboxImage in this configuration (pkg/cri/config/config.go).
    """
    try:
        parsed = json.loads(config)
        default = parsed["containerd"]["runtimes"][parsed["containerd"]["defaultRuntimeName"]]
    except (ValueError, KeyError, TypeError):
        return ""
    if "sandboxImage" not in parsed or "runc" not in default.get("runtimeType", ""):
        return ""
    return "systemd" if (default.get("options") or {}).get("SystemdCgroup") else "cgroupfs"


def log_tail(path: Path) -> str:
    """The end of a container's log file."""
    with path.open("rb") as file:
        file.seek(max(0, path.stat().st_size - LOG_TAIL))
        return file.read().decode("utf-8", "replace")


def log_lines(text: str) -> list[str]:
    """The lines of a container's log file, without the runtime's prefixes."""
    return [_message(line) for line in text.splitlines() if line.strip()]


def _message(line: str) -> str:
    """With cri-dockerd, the log file is a link to that of Docker's json-file driver."""
    if line.startswith('{"log":'):
        with suppress(ValueError):
            return str(json.loads(line)["log"]).rstrip("\n")
    return _LOG_PREFIX.sub("", line)


def parse_containers(answer: bytes) -> list[Container]:
    """A ListContainersResponse, oldest container first."""
    return sorted(map(_container, grpc.repeated(answer, 1)), key=lambda container: container.began)


def parse_sandboxes(answer: bytes) -> list[Sandbox]:
    """A ListPodSandboxResponse."""
    return [_sandbox(item) for item in grpc.repeated(answer, 1)]


def parse_images(answer: bytes) -> dict[str, str]:
    """A ListImagesResponse."""
    return {
        name.decode(): _image_id(image)
        for image in grpc.repeated(answer, 1)
        for name in (*grpc.repeated(image, 2), *grpc.repeated(image, 3))
    }


def parse_size(answer: bytes, used: Collection[str]) -> int:
    """Of the images in a ListImagesResponse that have one of these ids, tags or digests."""

    def names(image: bytes) -> set[str]:
        return {
            _text(image, 1),
            _image_id(image),
            *(name.decode() for at in (2, 3) for name in grpc.repeated(image, at)),
        }

    return sum(grpc.number(image, 4) for image in grpc.repeated(answer, 1) if not names(image).isdisjoint(used))


def _image_id(image: bytes) -> str:
    """CRI-O omits the algorithm that containerd and Docker put before the digest."""
    found = _text(image, 1)
    return f"sha256:{found}" if found and ":" not in found else found


def _container(item: bytes) -> Container:
    metadata, labels, state = grpc.field(item, 3), _mapping(item, 8), grpc.number(item, 6)
    return Container(
        id=_text(item, 1),
        began=grpc.number(item, 7) / _NANOSECONDS,
        running=state == _RUNNING,
        exited=state == _EXITED,
        name=_text(metadata, 1),
        attempt=grpc.number(metadata, 2),
        pod=labels.get("io.kubernetes.pod.name", ""),
        namespace=labels.get("io.kubernetes.pod.namespace", ""),
        image=_text(grpc.field(item, 4), 1),
    )


def _sandbox(item: bytes) -> Sandbox:
    metadata, labels = grpc.field(item, 2), _mapping(item, 5)
    return Sandbox(
        id=_text(item, 1),
        name=_text(metadata, 1),
        namespace=_text(metadata, 3),
        ready=grpc.number(item, 3) == _READY,
        uid=labels.get("io.kubernetes.pod.uid", ""),
        source=_mapping(item, 6).get("kubernetes.io/config.source", ""),
        labels=labels,
        handler=_text(item, 7),
    )


def _naming(name: str) -> bytes:
    return grpc.with_field(1, name.encode())


def _text(message: bytes, at: int) -> str:
    return grpc.field(message, at).decode("utf-8", "replace")


def _mapping(message: bytes, at: int) -> dict[str, str]:
    return {_text(entry, 1): _text(entry, 2) for entry in grpc.repeated(message, at)}
