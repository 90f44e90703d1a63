# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Registry mirrors: parses the user's settings and renders them for each container runtime (pure)."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Union
from urllib.parse import urlsplit

# Every registry that has no mirrors of its own.
ALL = "*"
DOCKER_HUB = "docker.io"
# The host that containerd contacts for docker.io images, and uses to look up credentials
# (core/remotes/docker/config/hosts.go since 2.0; remotes/docker/config/hosts.go before).
DOCKER_HUB_HOST = "registry-1.docker.io"
# A registry name must not contain a user name or a password.
NAME = re.compile(r"[A-Za-z0-9.\[\]:_-]+")
Entry = Union[str, Mapping[str, Any]]


@dataclass(frozen=True)
class Mirror:
    """A mirror of a registry, or the registry itself.

    ca: PEM text of the CAs to trust, in addition to the system's.
    """

    url: str
    ca: str = ""
    skip_verify: bool = False

    @property
    def host(self) -> str:
        """Host and port."""
        return urlsplit(self.url).netloc

    @property
    def path(self) -> str:
        """The URL's path, without a trailing slash."""
        return urlsplit(self.url).path.rstrip("/")

    @property
    def has_api_root(self) -> bool:
        """Whether the path starts with the API's /v2 and adds a project, as with Harbor's proxy caches."""
        return self.path.startswith("/v2/")


def mirrors(registry: str, entries: Any) -> tuple[Mirror, ...]:
    """The mirrors of one registry, best first; raises ValueError with the problem."""
    if registry != ALL and not NAME.fullmatch(registry):
        raise ValueError(f"{registry!r} is not a registry name: use host, host:port, or * for all registries")
    if isinstance(entries, (str, Mapping)) or not isinstance(entries, Sequence):
        raise ValueError(f"the mirrors of {registry} must be a list")
    return tuple(_mirror(entry) for entry in entries)


def problem(registry: str, entries: Any, runtime: str = "containerd") -> str:
    """The problem for preflight to report; empty if the mirrors are valid."""
    try:
        found = mirrors(registry, entries)
    except ValueError as error:
        return str(error)
    if not found:
        return f"{registry} has no mirrors"
    return "only containerd supports * as a registry" if registry == ALL and runtime != "containerd" else ""


def _mirror(entry: Entry) -> Mirror:
    given: Mapping[str, Any] = {"url": entry} if isinstance(entry, str) else entry
    if not isinstance(given, Mapping) or "url" not in given or not set(given) <= {"url", "ca", "skip_verify"}:
        raise ValueError("a mirror must be a URL, or a mapping with the keys url, ca and skip_verify")
    mirror = Mirror(str(given["url"]), str(given.get("ca") or ""), given.get("skip_verify", False))
    if urlsplit(mirror.url).scheme not in ("http", "https") or not urlsplit(mirror.url).hostname:
        raise ValueError("a mirror URL must start with http:// or https:// and have a host")
    if mirror.ca and "-----BEGIN CERTIFICATE-----" not in mirror.ca:
        raise ValueError(f"ca of {mirror.host} is not a PEM certificate; read a file with lookup('file', ...)")
    if not isinstance(mirror.skip_verify, bool):
        raise ValueError(f"skip_verify of {mirror.host} must be true or false")
    return mirror


def containerd_hosts(registry: str, entries: Sequence[Mirror]) -> dict[str, Any]:
    """hosts.toml: https://github.com/containerd/containerd/blob/main/docs/hosts.md (read at every pull)."""
    hosts = {mirror.url: dict(_containerd_host(mirror)) for mirror in entries}
    # Without a server entry, containerd falls back to the registry in the image name.
    server = {} if registry == ALL else {"server": f"https://{containerd_login_host(registry)}"}
    return {**server, "host": hosts}


def _containerd_host(mirror: Mirror) -> Iterator[tuple[str, Any]]:
    yield "capabilities", ["pull", "resolve"]
    # Otherwise containerd requests PATH/v2, which suits a whole registry below a path (parseHostConfig in hosts.go).
    if mirror.has_api_root:
        yield "override_path", True
    if mirror.ca:
        yield "ca", ca_file(mirror)
    if mirror.skip_verify:
        yield "skip_verify", True


def containerd_directory(registry: str) -> str:
    """Below certs.d: hostPaths in core/remotes/docker/config/config_unix.go."""
    return "_default" if registry == ALL else registry


def containerd_login_host(registry: str) -> str:
    """The host that containerd contacts, and uses to look up credentials."""
    return DOCKER_HUB_HOST if registry == DOCKER_HUB else registry


def ca_file(mirror: Mirror) -> str:
    """The name of the CA file next to hosts.toml."""
    return f"{mirror.host.replace(':', '_')}.crt"


def crio_registry(registry: str, entries: Sequence[Mirror]) -> dict[str, Any]:
    """One registry in containers-registries.conf(5), whose mirrors are hosts with an image name prefix."""
    if registry == ALL:
        raise ValueError("CRI-O does not support * as a registry: list each registry")
    return {"prefix": registry, "location": registry, "mirror": [_crio_mirror(mirror) for mirror in entries]}


def _crio_mirror(mirror: Mirror) -> dict[str, Any]:
    path = mirror.path[len("/v2") :] if mirror.has_api_root else mirror.path
    insecure = mirror.skip_verify or urlsplit(mirror.url).scheme == "http"
    return {"location": mirror.host + path, "insecure": insecure}
