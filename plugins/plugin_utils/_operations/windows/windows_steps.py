# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options of the modules that carry out the steps of a Windows worker."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any
from urllib.parse import unquote, urlsplit, urlunsplit

from ....module_utils._host.bundle.upstream import published_digest
from ....module_utils._kubeadm import config
from ....module_utils._network.cni.windows_manifest import TAINT
from ..._run.host import ROLES, Host
from ..._run.inputs import Result
from ..._windows import layout, plan, state
from ..._windows.model import RULES, Archive, Binary, Service
from ..._windows.state import BINARIES
from ..create.signatures import verified_checksum
from .windows_worker import SERVICE_KEY, worker


def downloads(host: Host) -> dict[str, Any]:
    """Options of win_file: remove the downloads of an upgrade."""
    version = str(host["windows_worker_version"]).removeprefix("v")
    return {"path": layout.parent(layout.staged("", version))}


def directories(_host: Host, *, paths: Sequence[str]) -> dict[str, Any]:
    """Options of win_powershell."""
    return private(paths)


def private(paths: Sequence[str]) -> dict[str, Any]:
    """Options of win_powershell: create directories that only SYSTEM and administrators can access."""
    volumes = layout.PODS if layout.PODS in paths else ""
    return script("directories", {"Paths": [path for path in paths if path != volumes], "Volumes": volumes})


def permissions(_host: Host, *, path: str) -> dict[str, Any]:
    """Options of win_powershell: let a binary inherit the permissions of its directory."""
    return script("permissions", {"Path": path})


def _binary(host: Host, name: str) -> Binary:
    return plan.binary(worker(host), name)


def digest(host: Host, *, name: str) -> dict[str, Any] | None:
    """Options of win_uri: the published SHA-256 of a download; None if it is pinned."""
    binary = _binary(host, name)
    if binary.sha256 or binary.file:
        return None
    return {"url": binary.digests, **_proxy_options(host, binary.digests)}


def download(host: Host, *, name: str, digests: Sequence[Result]) -> dict[str, Any] | None:
    """Options of win_get_url. A file with the right checksum is not downloaded again."""
    binary = _binary(host, name)
    if binary.file:
        return None
    answers = {result["item"]: result.get("content", "") for result in digests}
    checksum = binary.sha256 or (verified_checksum(host, binary.url) if binary.name in BINARIES else "")
    return {
        "url": binary.url,
        "dest": binary.path,
        "checksum": checksum or published_digest(answers[binary.name], binary.url.rpartition("/")[2]),
        **_proxy_options(host, binary.url),
    }


def _proxy_options(host: Host, url: str) -> dict[str, Any]:
    """The proxy for a download. Its password is passed separately, in an option that Ansible does not log."""
    proxy = urlsplit(str(host.get("kubeops_https_proxy") or host.get("kubeops_http_proxy") or ""))
    if not proxy.hostname:
        return {}
    without = [name.strip().lstrip(".") for name in str(host.get("kubeops_no_proxy") or "").split(",")]
    if any(name and f".{urlsplit(url).hostname}".endswith(f".{name}") for name in without):
        return {"use_proxy": False}
    plain = urlunsplit(proxy._replace(netloc=proxy.netloc.rpartition("@")[2]))
    return {
        "proxy_url": plain,
        "proxy_username": unquote(proxy.username or "") or None,
        "proxy_password": unquote(proxy.password or "") or None,
    }


def bundled(host: Host, *, name: str) -> dict[str, Any] | None:
    """Options of win_copy: a file of the bundle; None for a download."""
    binary = _binary(host, name)
    return {"src": binary.file, "dest": binary.path, "remote_src": binary.on_node} if binary.file else None


def unpack(host: Host, *, name: str) -> dict[str, Any]:
    """Options of win_powershell."""
    archive = _binary(host, name)
    if not isinstance(archive, Archive):
        raise TypeError(f"{archive.file} is not an archive")
    return script("unpack", {"Archive": archive.path, "Directory": archive.directory, "Last": archive.last})


def file(host: Host, *, path: str) -> dict[str, Any]:
    """Options of win_copy."""
    return {"content": plan.texts(worker(host))[path]}


def _service(host: Host, name: str) -> Service:
    return next(candidate for candidate in plan.services(worker(host)) if candidate.name == name)


def service(host: Host, *, name: str) -> dict[str, Any]:
    """Options of win_service."""
    wanted = _service(host, name)
    return {"display_name": wanted.title, "path": wanted.command, "dependencies": list(wanted.dependencies)}


def environment(host: Host, *, name: str) -> dict[str, Any] | None:
    """Options of win_regedit: the proxy environment of containerd, which pulls the images."""
    if name != "containerd":
        return None
    lines = list(_service(host, name).environment)
    value = {"data": lines, "type": "multistring"} if lines else {"state": "absent"}
    return {"path": SERVICE_KEY, **value}


def rotation(_host: Host, *, name: str) -> dict[str, Any]:
    """Options of win_powershell."""
    return script("rotation", {"Name": name, "Script": layout.ROTATION})


def firewall(_host: Host, *, names: Sequence[str]) -> dict[str, Any]:
    """Options of win_powershell."""
    wanted = [rule for rule in RULES if rule.name in names]
    rules = [
        {"Name": rule.name, "Title": rule.title, "Protocol": rule.protocol, "Ports": rule.ports} for rule in wanted
    ]
    return script("firewall", {"Rules": rules})


def script(name: str, parameters: Mapping[str, Any]) -> dict[str, Any]:
    """Options of win_powershell for a script of the role."""
    text = (ROLES / "windows_worker" / "files" / f"{name}.ps1").read_text(encoding="utf-8")
    return {"script": text, "parameters": dict(parameters), "error_action": "stop"}


def kubelet_config(_host: Host) -> dict[str, Any]:
    """Options of windows_kubeadm: regenerate the kubelet configuration from the cluster's and the patch."""
    document = {
        "apiVersion": config.API_VERSION,
        "kind": "UpgradeConfiguration",
        "node": {"patches": {"directory": layout.slashes(layout.PATCHES)}},
    }
    return {"config": config.dump([document]), "kubeadm": layout.KUBEADM}


def join(host: Host) -> dict[str, Any]:
    """Options of windows_join."""
    wanted = worker(host)
    return {
        "node": {
            "name": wanted.name,
            "ip": wanted.address,
            "cri_socket": layout.SOCKET,
            "ignore_preflight": host["windows_worker_ignore_preflight"],
            "patches": layout.slashes(layout.PATCHES),
            "taints": [TAINT],
        },
        "programs": {"kubelet": f"v{wanted.kubernetes}", "kubeadm": f"v{wanted.kubernetes}"},
        "left_behind": host.node["kubernetes"]["state"] == state.PARTIAL,
    }
