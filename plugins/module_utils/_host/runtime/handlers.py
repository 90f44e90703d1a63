# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node's extra runtime handlers: the entries of kubeops_node_runtimes, and their configuration (pure)."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

RUNC_SHIM = "io.containerd.runc.v2"
NVIDIA = "nvidia"
LABEL = "runtime.kubeops.io/"
KEYS = ("name", "default", "path")
# A RuntimeClass's handler is a DNS label (ValidateRuntimeClass in pkg/apis/node/validation/validation.go).
_NAME = re.compile(r"[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?")


@dataclass(frozen=True)
class Kind:
    """binary: the OCI runtime. shim, runtime_type: the containerd shim, if it is not runc's."""

    binary: str = ""
    shim: str = ""
    runtime_type: str = RUNC_SHIM


KINDS = {
    "crun": Kind("crun"),
    # https://gvisor.dev/docs/user_guide/containerd/quick_start/
    "runsc": Kind("runsc", "containerd-shim-runsc-v1", "io.containerd.runsc.v1"),
    # docs/how-to/containerd-kata.md in kata-containers
    "kata": Kind("", "containerd-shim-kata-v2", "io.containerd.kata.v2"),
    NVIDIA: Kind("/usr/bin/nvidia-container-runtime"),
}
# Their pods have a kernel of their own.
SANDBOXES = ("runsc", "kata")


@dataclass(frozen=True)
class Handler:
    """default: it runs the pods that have no RuntimeClass. path: the binary that the container runtime starts."""

    name: str
    default: bool = False
    path: str = ""

    @property
    def kind(self) -> Kind:
        """A handler with another name is an OCI runtime with runc's command line."""
        return KINDS.get(self.name, Kind())

    def entry(self) -> str | dict[str, Any]:
        """The shortest entry of kubeops_node_runtimes for it."""
        given = {key: value for key, value in (("default", self.default), ("path", self.path)) if value}
        return {"name": self.name, **given} if given else self.name

    def binaries(self, runtime: str) -> tuple[str, ...]:
        """What the node needs: paths, or names in PATH. The first is the one that the container runtime starts."""
        kind = self.kind
        needed = (
            [kind.binary or kind.shim] if runtime == "crio" else [name for name in (kind.shim, kind.binary) if name]
        )
        return (self.path, *needed[1:]) if self.path else tuple(needed)


def parse(entries: object) -> tuple[Handler, ...]:
    """The value of kubeops_node_runtimes. Raises ValueError with what is wrong."""
    if not entries:
        return ()
    if isinstance(entries, str) or not isinstance(entries, Sequence):
        raise ValueError("must be a list")
    found = tuple(map(_handler, entries))
    names = [handler.name for handler in found]
    if twice := sorted({name for name in names if names.count(name) > 1}):
        raise ValueError(f"has {', '.join(twice)} more than once")
    if len(defaults := [handler.name for handler in found if handler.default]) > 1:
        raise ValueError(f"has more than one default: {', '.join(defaults)}")
    return found


def _handler(entry: object) -> Handler:
    given = entry if isinstance(entry, Mapping) else {"name": entry}
    name, default, path = given.get("name"), given.get("default", False), given.get("path", "")
    if unknown := [str(key) for key in given if key not in KEYS]:
        raise ValueError(f"has the unknown key {', '.join(unknown)}; the keys are {', '.join(KEYS)}")
    if not isinstance(name, str) or not _NAME.fullmatch(name):
        raise ValueError(f"has the name {name!r}, which is not a lowercase DNS label")
    if name == "runc":
        raise ValueError("has runc, which every node has already")
    if not isinstance(default, bool):
        raise ValueError(f"has default: {default!r} for {name}, which is not true or false")
    if not isinstance(path, str) or (path and not path.startswith("/")):
        raise ValueError(f"has path: {path!r} for {name}, which is not an absolute path")
    if name not in KINDS and not path:
        raise ValueError(f"has {name}, which is not one of {', '.join(KINDS)}, and has no path")
    return Handler(str(name), default, str(path))


def label(name: str) -> str:
    """The label that is "true" on the nodes that have this runtime."""
    return LABEL + name


def is_device_plugin(labels: Mapping[str, str]) -> bool:
    """Whether a pod with these labels belongs to the device plugin that is removed together with its runtime."""
    return labels.get("app.kubernetes.io/name") == "kubeops-nvidia-device-plugin"


def own_paths(entries: object) -> list[str]:
    """The binaries that the entries name themselves; none if they are invalid, which preflight reports."""
    try:
        return [handler.path for handler in parse(entries) if handler.path]
    except ValueError:
        return []


def sandboxes(entries: object) -> list[str]:
    """The entries' names that are in SANDBOXES; none if they are invalid, which preflight reports."""
    try:
        return [handler.name for handler in parse(entries) if handler.name in SANDBOXES]
    except ValueError:
        return []


def default_name(handlers: Sequence[Handler]) -> str:
    """The default handler; empty if the container runtime keeps its own."""
    return next((handler.name for handler in handlers if handler.default), "")


def for_containerd(handler: Handler, runc: Mapping[str, Any]) -> dict[str, Any]:
    """The handler's table below containerd.runtimes. runc: the table of runc, whose settings OCI runtimes share."""
    kind = handler.kind
    if not kind.shim:
        return {**runc, "options": {**runc["options"], "BinaryName": handler.binaries("containerd")[0]}}
    table: dict[str, Any] = {"runtime_type": kind.runtime_type}
    if handler.path:
        table["runtime_path"] = handler.path
    if handler.name == "kata":
        # Otherwise a privileged container gets the host's devices in its virtual machine.
        table["privileged_without_host_devices"] = True
    return table


def for_crio(handler: Handler, programs: Mapping[str, str]) -> dict[str, Any]:
    """The handler's table below crio.runtime.runtimes. programs: where the node has each binary.

    The table replaces one of the same name from CRI-O's packages, whose binaries are not in PATH.
    """
    binary = handler.binaries("crio")[0]
    path = programs.get(binary) or (binary if binary.startswith("/") else f"/usr/bin/{binary}")
    if handler.name == "kata":
        vm = {"runtime_type": "vm", "runtime_root": "/run/vc", "privileged_without_host_devices": True}
        return {"runtime_path": path, **vm}
    monitor = {"monitor_path": programs["conmon"]} if programs.get("conmon") else {}
    return {"runtime_path": path, "runtime_type": "oci", "runtime_root": f"/run/{handler.name}", **monitor}
