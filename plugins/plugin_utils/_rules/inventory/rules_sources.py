# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rules about where packages and images come from: repositories, registries, mirrors, proxies (pure)."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ....module_utils._core.finding import ERROR, URL_LOGIN, WARNING, Finding, shown
from ....module_utils._core.forms import host_and_port, is_url
from ....module_utils._host.runtime import mirrors
from ..._inventory.model import Inventory, Surroundings, each_value, hosts_to_name
from ..._inventory.suggestions import as_yaml, write

IMAGES, PACKAGES = "kubeops_image_repository", "kubeops_repository_url"
# The registry part of an image reference.
REGISTRY = re.compile(r"([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?")


def registry_mirrors(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """Each registry maps to a list of valid mirrors."""
    for hosts, given in each_value(inventory, "kubeops_registry_mirrors"):
        runtime = str(inventory.value("kubeops_container_runtime", hosts[0]))
        for registry, entries in given.items() if isinstance(given, Mapping) else ():
            problem = mirrors.problem(str(registry), entries, runtime)
            if problem:
                yield Finding(
                    "variables.registry_mirror",
                    ERROR,
                    problem,
                    "list each registry by name instead of '*'"
                    if registry == mirrors.ALL and runtime != "containerd"
                    else f"write {as_yaml(_plain(registry))}: ['https://{_mirror_meant(entries)}']",
                    hosts=hosts_to_name(inventory, hosts),
                    variable="kubeops_registry_mirrors",
                    value=f"{registry}: {shown(entries)}",
                )


def _mirror_meant(entries: Any) -> str:
    """The host and port of the first mirror."""
    first = entries[0] if isinstance(entries, (list, tuple)) and entries else entries
    return (host_and_port(first) if isinstance(first, str) else "") or "mirror.example.com:5000"


def registry_auth(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """Each registry maps to a username and a password, which all runtimes support. Values are not shown."""
    for hosts, given in each_value(inventory, "kubeops_registry_auth"):
        for registry, login in given.items() if isinstance(given, Mapping) else ():
            if not REGISTRY.fullmatch(str(registry)):
                message = "a registry name must be host or host:port, without a scheme or path"
            elif not isinstance(login, Mapping) or set(login) != {"username", "password"}:
                message = "credentials must have exactly the keys username and password"
            elif not all(isinstance(value, str) and value for value in login.values()):
                message = "username and password must be non-empty strings"
            else:
                continue
            yield Finding(
                "variables.registry_auth",
                ERROR,
                message,
                f"write {as_yaml(_plain(registry))}: {{username: 'NAME', password: 'PASSWORD'}}",
                hosts=hosts_to_name(inventory, hosts),
                variable="kubeops_registry_auth",
                value=f"{URL_LOGIN.sub('//***@', str(registry))}: (hidden)",
            )


def _plain(registry: Any) -> str:
    """Its host:port part, and docker.io for the name in Docker's config.json."""
    host = str(registry).rsplit("//", maxsplit=1)[-1].split("/", maxsplit=1)[0].rpartition("@")[2]
    return mirrors.DOCKER_HUB if host == f"index.{mirrors.DOCKER_HUB}" else host


def proxies(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """Proxies are URLs; the value may carry a password and is not shown."""
    for name in ("kubeops_http_proxy", "kubeops_https_proxy"):
        for hosts, value in each_value(inventory, name):
            if value and not is_url(value):
                yield Finding(
                    "variables.proxy",
                    ERROR,
                    "is not an http or https URL",
                    f"write {name}: http://{host_and_port(str(value)) or 'proxy.example.com:3128'}",
                    hosts=hosts_to_name(inventory, hosts),
                    variable=name,
                    value="(hidden)",
                )


def proxy_password(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """A module's environment is visible in the node's process list, so it must not contain a password."""
    for name in ("kubeops_http_proxy", "kubeops_https_proxy"):
        for hosts, value in each_value(inventory, name):
            if "@" in str(value) and _from_repository(inventory, hosts):
                yield Finding(
                    "variables.proxy_password",
                    WARNING,
                    "has a password, so only the container runtime uses this proxy; package and key downloads do not",
                    "configure the proxy in apt or dnf on the nodes, and set kubeops_repository_key to a local file",
                    hosts=hosts_to_name(inventory, hosts),
                    variable=name,
                    value="(hidden)",
                )


def _from_repository(inventory: Inventory, hosts: Sequence[str]) -> bool:
    return any(inventory.value("kubeops_package_source", host) == "repository" for host in hosts)


def repository(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """The repository must be a URL. Plain http is allowed, because packages are signed."""
    for hosts, value in each_value(inventory, "kubeops_repository_url"):
        if _from_repository(inventory, hosts) and value != "" and not is_url(value):
            yield Finding(
                "variables.repository_url",
                ERROR,
                "is not an http or https URL",
                write("kubeops_repository_url", _repository_meant(str(value))),
                hosts=hosts_to_name(inventory, hosts),
                variable="kubeops_repository_url",
                value=shown(value),
            )


def _repository_meant(text: str) -> str:
    """The value as a URL. The official host name alone lacks the path."""
    place = text.strip().strip("/")
    official = "https://pkgs.k8s.io/core:/stable:"
    return f"https://{place}" if is_url(f"https://{place}") and place != "pkgs.k8s.io" else official


def image_repository(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """An image reference has no scheme."""
    value = str(inventory.value("kubeops_image_repository"))
    if "://" in value or value.endswith("/"):
        yield Finding(
            "variables.image_repository",
            ERROR,
            "must not have a scheme or a trailing slash",
            f"write kubeops_image_repository: {value.rsplit('://', maxsplit=1)[-1].rstrip('/')}",
            variable="kubeops_image_repository",
            value=value,
        )


def blank(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """The roles would build image names and URLs from nothing. The public default must not replace a mirror."""
    images = [host for host, own in inventory.variables.items() if own.get(IMAGES, ...) in (None, "")]
    packages = [
        host
        for host, own in inventory.variables.items()
        if own.get(PACKAGES, ...) in (None, "") and _from_repository(inventory, [host])
    ]
    for name, hosts in ((IMAGES, images), (PACKAGES, packages)):
        if hosts:
            named = () if len(hosts) == len(inventory.variables) else tuple(sorted(hosts))
            fix = "set it to your mirror, or remove its line"
            yield Finding("variables.blank", ERROR, "has no value", fix, hosts=named, variable=name)


RULES = (registry_mirrors, registry_auth, proxies, proxy_password, repository, image_repository, blank)
