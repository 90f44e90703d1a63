# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Edits the runtime's endpoint and the cgroup driver in a node's files, and nothing else (pure).

Generating the files would also apply every other pending change, and drop the settings of an adopted cluster.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Mapping, Sequence

from ..._core import paths, simple_yaml
from ..._host.runtime.files import CONTAINERD_CONFIG, DOCKER_CONFIG
from ..._host.runtime.model import DROP_INS
from ..._host.systemd import environment
from . import containerd_handlers

CONTAINERD, CRIO, DOCKER = "containerd", "crio", "docker"
CGROUPFS, SYSTEMD = "cgroupfs", "systemd"
# Later files take precedence. kubeadm copies instance-config.yaml into config.yaml at each upgrade.
KUBELET_FILES = (
    f"{paths.KUBELET}/instance-config.yaml",
    paths.KUBELET_CONFIG,
    paths.KUBELET_FLAGS,
    "/etc/default/kubelet",
    "/etc/sysconfig/kubelet",
)
# Where each runtime may have its cgroup driver, as patterns.
RUNTIME_FILES = {
    CONTAINERD: (CONTAINERD_CONFIG, DROP_INS),
    CRIO: ("/etc/crio/crio.conf", "/etc/crio/crio.conf.d/*"),
    DOCKER: (DOCKER_CONFIG,),
}
# These only find the place to edit.
_VALUE = r"""["']?(?:[=:][ \t]*|[ \t]+)\\?["']?"""
# Also the kubelet's image service, and both settings of crictl.
_ENDPOINTS = re.compile(rf"((?:runtime|service|image)[-_]?endpoint{_VALUE})(?:unix://)?(/[^\s\"'\\]+)", re.IGNORECASE)
_DRIVER = re.compile(rf"((?:cgroupDriver|--cgroup[-_]driver){_VALUE})({CGROUPFS}|{SYSTEMD})")
_DOCKER_OPTION = "native.cgroupdriver="


def runtime_at(socket: str) -> str:
    """The name of the runtime with this socket; empty for an unknown one."""
    return next((name for name, path in paths.CRI_SOCKETS.items() if socket in (path, f"/var{path}")), "")


def flags(texts: Mapping[str, str]) -> list[str]:
    """The kubelet's flags in its files, by path. A variable in a later file replaces that of an earlier one."""
    parts = (environment.assignments(text) for path, text in texts.items() if not path.endswith(".yaml"))
    variables = {name: value for part in parts for name, value in part.items()}
    return [flag for value in variables.values() for flag in environment.flags_of(environment.words(value))]


def socket(configs: Iterable[str], given: Sequence[str]) -> str:
    """The path of the kubelet's endpoint; empty if it is not set. The last flag counts, or else the last field."""
    flag = environment.flag_value(given, "container-runtime-endpoint")
    return (flag or _field(configs, "containerRuntimeEndpoint")).removeprefix("unix://")


def driver(configs: Iterable[str], given: Sequence[str] = ()) -> str:
    """The same for its cgroup driver."""
    return environment.flag_value(given, "cgroup-driver") or _field(configs, "cgroupDriver")


def _field(configs: Iterable[str], name: str) -> str:
    return str(next(filter(None, reversed([simple_yaml.top_level(text, name) for text in configs])), ""))


def with_runtime(text: str, name: str) -> str:
    """A file of the kubelet or of crictl in which every endpoint is this runtime's."""
    return _ENDPOINTS.sub(
        lambda found: found[0] if runtime_at(found[2]) == name else f"{found[1]}unix://{paths.CRI_SOCKETS[name]}", text
    )


def with_driver(text: str, wanted: str, *, add: bool = False) -> str:
    """A file of the kubelet with this cgroup driver. add: it is a KubeletConfiguration in YAML that must name one."""
    if add and not driver([text]):
        return text.rstrip("\n") + f"\ncgroupDriver: {wanted}\n"
    return _DRIVER.sub(rf"\g<1>{wanted}", text)


def runtime_with_driver(name: str, text: str, wanted: str) -> str:
    """A file of this runtime with the cgroup driver, as the role container_runtime writes it."""
    if name == DOCKER:
        return _docker_with_driver(text, wanted)
    if name == CONTAINERD:
        return containerd_handlers.with_driver(text, systemd=wanted == SYSTEMD)
    text = _with_toml(text, "cgroup_manager", f'"{wanted}"')
    return _with_toml(text, "conmon_cgroup", '"system.slice"' if wanted == SYSTEMD else '"pod"')


def _with_toml(text: str, key: str, value: str) -> str:
    return re.sub(rf"^([ \t]*{key}[ \t]*=[ \t]*)[^\s#]+", rf"\g<1>{value}", text, flags=re.MULTILINE)


def _docker_with_driver(text: str, wanted: str) -> str:
    try:
        daemon = json.loads(text.strip() or "{}")
    except ValueError:
        return text
    given = daemon.get("exec-opts") or []
    if _DOCKER_OPTION + wanted in given:
        return text
    others = [option for option in given if not option.startswith(_DOCKER_OPTION)]
    return json.dumps({**daemon, "exec-opts": [*others, _DOCKER_OPTION + wanted]}, indent=2) + "\n"


def has_driver(name: str, texts: Iterable[str]) -> bool:
    """Whether runtime_with_driver finds a place for the driver in these files."""
    if name == CONTAINERD:
        return containerd_handlers.is_editable(texts)
    return any(runtime_with_driver(name, text, CGROUPFS) != runtime_with_driver(name, text, SYSTEMD) for text in texts)


def sandbox_image(containerd_config: str) -> str:
    """Of containerd 1.x or 2.x; empty if it uses its default."""
    found = re.search(r"^\s*sandbox(?:_image)?\s*=\s*[\"']([^\"']+)", containerd_config, re.MULTILINE)
    return found[1] if found else ""
