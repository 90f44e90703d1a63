# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses a static pod manifest's container: image, flags and host files (pure)."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import PurePosixPath
from typing import Any
from urllib.parse import urlsplit

from ..._core import simple_yaml
from ..._core.ip import as_address

# Flags that contain listen or advertise addresses.
ADDRESSES = (
    "advertise-address", "bind-address", "listen-client-urls", "listen-metrics-urls", "listen-peer-urls",
    "advertise-client-urls",
)  # fmt: skip
# Flags for paths that a component writes to. These are not copied.
WRITTEN = ("data-dir", "wal-dir", "audit-log-path", "log-file", "cert-dir")


@dataclass(frozen=True)
class Container:
    """A static pod's container.

    Attributes:
        image: full image reference.
        flags: in order, with dashes, without the command name.
        files: host paths by container path.
    """

    image: str
    flags: tuple[str, ...] = ()
    files: Mapping[str, str] = field(default_factory=dict)

    def value(self, name: str) -> str:
        """The last value of a flag, which is the one that counts; empty where it is not given."""
        return value(self.flags, name)

    def copied(self) -> dict[str, str]:
        """Return the mounts that the component only reads."""
        written = [PurePosixPath(self.value(name) or "/") for name in WRITTEN]
        return {
            inside: outside
            for inside, outside in self.files.items()
            if not any(PurePosixPath(inside) in (path, *path.parents) for path in written if path.name)
        }


def read(manifest: str) -> Container:
    """The first container of a pod."""
    document: Any = simple_yaml.parse(manifest)
    spec = document["spec"]
    container = spec["containers"][0]
    volumes = {volume["name"]: (volume.get("hostPath") or {}).get("path", "") for volume in spec.get("volumes") or []}
    mounts = {mount["mountPath"]: volumes.get(mount["name"], "") for mount in container.get("volumeMounts") or []}
    command = [*(container.get("command") or []), *(container.get("args") or [])]
    return Container(container["image"], tuple(command[1:]), {inside: path for inside, path in mounts.items() if path})


def value(flags: Iterable[str], name: str) -> str:
    """The last value of a flag; empty where it is not given."""
    return ([flag.partition("=")[2] for flag in flags if _is(flag, name)] or [""])[-1]


def without(flags: Iterable[str], name: str, item: str = "") -> tuple[str, ...]:
    """The flags without one of them, or without one item of its list. An API group stands for all its versions."""
    return tuple(_without(flags, name, item))


def _without(flags: Iterable[str], name: str, item: str) -> Iterator[str]:
    for flag in flags:
        if not _is(flag, name):
            yield flag
        elif item:
            listed = flag.partition("=")[2].split(",")
            left = [entry for entry in listed if not f"{entry.partition('=')[0]}/".startswith(f"{item}/")]
            if left:
                yield f"--{name}={','.join(left)}"


def _is(flag: str, name: str) -> bool:
    return flag.partition("=")[0].lstrip("-") == name


def addresses(containers: Sequence[Container]) -> list[str]:
    """Return the addresses that the containers listen on, except loopback and wildcard addresses."""
    found: dict[str, None] = {}
    for container in containers:
        for text in ",".join(container.value(name) for name in ADDRESSES).split(","):
            host = (urlsplit(text).hostname or "") if "//" in text else text
            address = as_address(host)
            if address and not (address.is_loopback or address.is_unspecified):
                found[str(address)] = None
    return list(found)
