# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Configuration files of the container runtimes, in the shape that managed_files takes. Pure."""

from __future__ import annotations

import base64
import json
import re
from collections.abc import Collection, Iterator, Mapping
from typing import Any

from ..._core import paths
from ..._core.mappings import merge
from ..._version.version import numbers
from ..files.model import MARKER
from ..systemd.quoting import argument
from . import handlers, mirrors
from .mirrors import Mirror
from .model import DROP_INS, RUNTIMES, Settings
from .proxy import proxy_files
from .toml import dumps

CERTS_DIR = "/etc/containerd/certs.d"
# CRI-O and Docker read a registry's CA certificates from a subdirectory named after its host and port.
CRIO_CERTS = "/etc/containers/certs.d"
DOCKER_CERTS = "/etc/docker/certs.d"
DOCKER_CONFIG = "/etc/docker/daemon.json"
CRIO_MIRRORS = "/etc/containers/registries.conf.d/50-kubeops.conf"
CRIO_AUTH = "/etc/crio/kubeops-auth.json"
CONTAINERD_CONFIG = "/etc/containerd/config.toml"
CRICTL_CONFIG = "/etc/crictl.yaml"
CRIO_CONFIG = "/etc/crio/crio.conf.d/10-kubeops.conf"
# Files that follow the order of the inventory's keys, and need a restart. In hosts.toml, the order ranks the mirrors.
ANY_ORDER: dict[str, dict[str, Any]] = {
    CONTAINERD_CONFIG: {"format": "toml"},
    CRIO_CONFIG: {"format": "toml"},
    CRIO_MIRRORS: {"format": "toml", "unordered_lists": ["registry"]},
    CRIO_AUTH: {"format": "json"},
    DOCKER_CONFIG: {"format": "json", "unordered_lists": ["insecure-registries"]},
}
HEADER = f"# {MARKER}\n"
# Settings whose files are removed when their variables are emptied.
SUBJECTS = ("mirrors", "auth", "proxy")


def config_files(settings: Settings, given: Collection[str] = SUBJECTS) -> list[dict[str, Any]]:
    """All configuration files of the runtime. `restart` says whether a change of the file needs a restart.

    given: the SUBJECTS whose variables are set. Files of other subjects are left unchanged.
    """
    builders = {"containerd": _containerd, "crio": _crio, "docker": _docker}
    files = [*builders[settings.name](settings), *proxy_files(settings), _crictl(settings)]
    return [entry for entry in files if entry["file"].get("state") != "absent" or _subject(entry) in given]


def _subject(entry: dict[str, Any]) -> str:
    return {CRIO_MIRRORS: "mirrors", CRIO_AUTH: "auth"}.get(entry["file"]["path"], "proxy")


def leftovers(given: Collection[str] = SUBJECTS) -> list[str]:
    """Patterns of files that an earlier run wrote for mirrors that are no longer named."""
    return (
        [
            f"{CERTS_DIR}/*/hosts.toml",
            f"{CERTS_DIR}/*/*.crt",
            f"{CRIO_CERTS}/*/kubeops.crt",
            f"{DOCKER_CERTS}/*/kubeops.crt",
        ]
        if "mirrors" in given
        else []
    )


def _file(path: str, content: str, *, secret: bool = False, restart: bool = True, validate: str = "") -> dict[str, Any]:
    mode = "0600" if secret else "0644"
    file = {"path": path, "content": content, "mode": mode, "secret": secret, "validate": validate}
    return {"restart": restart, "file": {**file, **ANY_ORDER.get(path, {})}}


def _absent(path: str) -> dict[str, Any]:
    return {"restart": True, "file": {"path": path, "state": "absent"}}


# --- containerd: https://github.com/containerd/containerd/blob/main/docs/cri/config.md


def _containerd(settings: Settings) -> list[dict[str, Any]]:
    content = HEADER + dumps(containerd_config(settings))
    # The validator parses the file and every plugin's section as containerd itself does at its start.
    config = _file(
        CONTAINERD_CONFIG,
        content,
        secret=bool(settings.auth),
        validate="containerd --config %s config dump",
    )
    unit = [_file("/etc/systemd/system/containerd.service", settings.unit)] if settings.unit else []
    return [config, *unit, *_containerd_hosts(settings)]


def containerd_config(settings: Settings) -> dict[str, Any]:
    """config.toml of containerd: version 3 from 2.0 on, version 2 before (and before its version is known)."""
    base = _containerd_v3(settings) if numbers(settings.version) >= (2,) else _containerd_v2(settings)
    return merge({**base, "imports": [DROP_INS]} if settings.drop_ins else base, settings.overrides)


def _containerd_v2(settings: Settings) -> dict[str, Any]:
    cri = {
        "sandbox_image": settings.sandbox_image,
        "cni": {"bin_dir": settings.cni_bin_dir, "conf_dir": settings.cni_conf_dir},
        "containerd": _runtimes(settings),
        "registry": registry(settings.auth),
    }
    return {"version": 2, "plugins": {"io.containerd.grpc.v1.cri": cri}}


def _containerd_v3(settings: Settings) -> dict[str, Any]:
    images = {"pinned_images": {"sandbox": settings.sandbox_image}, "registry": registry(settings.auth)}
    # bin_dir became bin_dirs in 2.1.
    bin_dir = (
        {"bin_dir": settings.cni_bin_dir}
        if numbers(settings.version) < (2, 1)
        else {"bin_dirs": [settings.cni_bin_dir]}
    )
    runtime = {"cni": {**bin_dir, "conf_dir": settings.cni_conf_dir}, "containerd": _runtimes(settings)}
    return {"version": 3, "plugins": {"io.containerd.cri.v1.images": images, "io.containerd.cri.v1.runtime": runtime}}


def _runtimes(settings: Settings) -> dict[str, Any]:
    options = {"SystemdCgroup": settings.cgroup_driver == "systemd"}
    runc = {"runtime_type": "io.containerd.runc.v2", "options": options}
    runc.update({"base_runtime_spec": settings.base_spec} if settings.base_spec else {})
    extra = {handler.name: handlers.for_containerd(handler, runc) for handler in settings.handlers}
    default = handlers.default_name(settings.handlers) or "runc"
    return {"default_runtime_name": default, "runtimes": {"runc": runc, **extra}}


def registry(auth: Mapping[str, Mapping[str, str]], directory: str = CERTS_DIR) -> dict[str, Any]:
    """Credentials by host. An entry for the host itself takes precedence over one for the registry that it serves."""
    logins = {mirrors.containerd_login_host(name): login for name, login in auth.items()}
    named = {host: login for host, login in auth.items() if host in logins}
    configs = {host: {"auth": dict(login)} for host, login in {**logins, **named}.items()}
    return {"config_path": directory, **({"configs": configs} if configs else {})}


def _containerd_hosts(settings: Settings) -> Iterator[dict[str, Any]]:
    for registry, entries in _mirrors(settings).items():
        directory = f"{CERTS_DIR}/{mirrors.containerd_directory(registry)}"
        content = HEADER + dumps(mirrors.containerd_hosts(registry, entries))
        yield _file(f"{directory}/hosts.toml", content, restart=False)
        for name, text in {mirrors.ca_file(mirror): mirror.ca for mirror in entries if mirror.ca}.items():
            yield _file(f"{directory}/{name}", _certificate(text), restart=False)


# --- CRI-O: https://github.com/cri-o/cri-o/blob/main/docs/crio.conf.5.md


def _crio(settings: Settings) -> list[dict[str, Any]]:
    registries = HEADER + dumps({"registry": [mirrors.crio_registry(*mirror) for mirror in _mirrors(settings).items()]})
    return [
        *_authorities(settings, CRIO_CERTS),
        _file(CRIO_CONFIG, HEADER + dumps(crio_config(settings))),
        _file(CRIO_MIRRORS, registries) if settings.mirrors else _absent(CRIO_MIRRORS),
        _file(CRIO_AUTH, _docker_auth(settings), secret=True) if settings.auth else _absent(CRIO_AUTH),
    ]


def crio_config(settings: Settings) -> dict[str, Any]:
    """A drop-in for crio.conf; conmon must live in the pod's cgroup where systemd does not manage cgroups."""
    systemd = settings.cgroup_driver == "systemd"
    image = {"pause_image": settings.sandbox_image}
    if settings.auth:
        image["global_auth_file"] = CRIO_AUTH
    runtime: dict[str, Any] = {
        "cgroup_manager": settings.cgroup_driver,
        "conmon_cgroup": "system.slice" if systemd else "pod",
    }
    if default := handlers.default_name(settings.handlers):
        runtime["default_runtime"] = default
    if settings.handlers:
        runtime["runtimes"] = {
            handler.name: handlers.for_crio(handler, settings.programs) for handler in settings.handlers
        }
    network = {"network_dir": settings.cni_conf_dir, "plugin_dirs": [settings.cni_bin_dir]}
    return merge({"crio": {"image": image, "runtime": runtime, "network": network}}, settings.overrides)


# --- Docker Engine behind cri-dockerd: https://docs.docker.com/reference/cli/dockerd/, https://mirantis.github.io/cri-dockerd/


def _docker(settings: Settings) -> list[dict[str, Any]]:
    daemon = json.dumps(docker_config(settings), indent=2) + "\n"
    files = [
        *_authorities(settings, DOCKER_CERTS),
        _file(DOCKER_CONFIG, daemon),
        _file("/etc/systemd/system/cri-docker.service.d/10-kubeops.conf", _cri_dockerd_unit(settings)),
    ]
    if settings.auth:
        # cri-dockerd gets credentials from the kubelet, which reads them here.
        files.append(_file(f"{paths.KUBELET}/config.json", _docker_auth(settings), secret=True, restart=False))
    return files


def docker_config(settings: Settings) -> dict[str, Any]:
    """daemon.json; live-restore keeps containers running while the engine restarts."""
    base: dict[str, Any] = {
        "exec-opts": [f"native.cgroupdriver={settings.cgroup_driver}"],
        "live-restore": True,
    }
    given = _mirrors(settings)
    if given.get(mirrors.DOCKER_HUB):
        base["registry-mirrors"] = [mirror.url for mirror in given[mirrors.DOCKER_HUB]]
    unverified = {mirror.host: True for entries in given.values() for mirror in entries if mirror.skip_verify}
    if unverified:
        base["insecure-registries"] = list(unverified)
    return merge(base, settings.overrides)


def _cri_dockerd_unit(settings: Settings) -> str:
    flags = {
        "pod-infra-container-image": settings.sandbox_image,
        "cni-bin-dir": settings.cni_bin_dir,
        "cni-conf-dir": settings.cni_conf_dir,
        # Without it, pods report only their IPv4 address (GetPodIPs in cri-dockerd's network/plugins.go).
        **({"ipv6-dual-stack": "true"} if settings.dual_stack else {}),
    }
    given = " ".join(argument(f"--{name}={value}") for name, value in flags.items())
    command = f"/usr/bin/cri-dockerd --container-runtime-endpoint fd:// --network-plugin=cni {given}"
    return f"{HEADER}[Service]\nExecStart=\nExecStart={command}\n"


# --- shared


def _docker_auth(settings: Settings) -> str:
    def entry(login: Any) -> dict[str, str]:
        return {"auth": base64.b64encode(f"{login['username']}:{login['password']}".encode()).decode()}

    return json.dumps({"auths": {host: entry(login) for host, login in settings.auth.items()}}, indent=2) + "\n"


def _mirrors(settings: Settings) -> dict[str, tuple[Mirror, ...]]:
    return {registry: mirrors.mirrors(registry, entries) for registry, entries in settings.mirrors.items()}


def _authorities(settings: Settings, directory: str) -> Iterator[dict[str, Any]]:
    """One file for each host, whatever number of registries it mirrors."""
    found = {mirror.host: mirror.ca for entries in _mirrors(settings).values() for mirror in entries if mirror.ca}
    for host, text in found.items():
        yield _file(f"{directory}/{host}/kubeops.crt", _certificate(text), restart=False)


def _certificate(text: str) -> str:
    """PEM parsers ignore the text before the certificate."""
    return f"{HEADER}{text.strip()}\n"


def _crictl(settings: Settings) -> dict[str, Any]:
    endpoint = "unix://" + RUNTIMES[settings.name].socket
    content = f"{HEADER}runtime-endpoint: {endpoint}\nimage-endpoint: {endpoint}\ntimeout: 10\n"
    return _file(CRICTL_CONFIG, content, restart=False)


def data_directory(containerd_config: str) -> str:
    """containerd's setting root."""
    top = re.split(r"^\s*\[", containerd_config, maxsplit=1, flags=re.MULTILINE)[0]
    found = re.search(r"^\s*root\s*=\s*[\"']([^\"']+)", top, re.MULTILINE)
    return found[1] if found else "/var/lib/containerd"
