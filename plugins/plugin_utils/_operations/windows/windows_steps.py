# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options of the modules that carry out the steps of a Windows worker.

In tasks with a loop, the current item is host["item"].
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any
from urllib.parse import unquote, urlsplit, urlunsplit

from ....module_utils._host.bundle.upstream import published_digest
from ....module_utils._kubeadm import config
from ....module_utils._network.cni.windows_manifest import TAINT
from ..._run.host import ROLES, Host
from ..._run.step import WINDOWS, WINDOWS_ROLE, Steps, on_demand
from ..._windows import layout, plan, state
from ..._windows.model import RULES, Archive, Binary, Service
from ..._windows.state import BINARIES
from ..create.signatures import verified_checksum
from .windows_worker import SERVICE_KEY, worker

DOWNLOAD_SECONDS = 1800


def downloads(host: Host) -> dict[str, Any]:
    """Options of win_file: remove the downloads of an upgrade."""
    version = str(host["windows_worker_version"]).removeprefix("v")
    return {"path": layout.parent(layout.staged("", version)), "state": "absent"}


def feature(host: Host) -> dict[str, Any]:
    """Options of win_feature."""
    return {"name": [host["item"]], "state": "present"}


def reboot(host: Host) -> dict[str, Any] | None:
    """Options of win_reboot; None if no reboot is needed."""
    due = host["__windows_worker"]
    new = host["__windows_worker_features"]["results"] if due["features"] else ()
    if not due["reboots"] and not any(one.get("reboot_required") for one in new):
        return None
    return {"reboot_timeout": int(host["windows_worker_reboot_timeout"]), "msg": "Kubernetes is being installed"}


def directories(host: Host) -> dict[str, Any]:
    """Options of win_powershell."""
    return private(host["__windows_worker"]["directories"])


def private(paths: Sequence[str]) -> dict[str, Any]:
    """Options of win_powershell: create directories that only SYSTEM and administrators can access."""
    volumes = layout.PODS if layout.PODS in paths else ""
    return script("directories", {"Paths": [path for path in paths if path != volumes], "Volumes": volumes})


def permissions(host: Host) -> dict[str, Any]:
    """Options of win_powershell: let a binary inherit the permissions of its directory."""
    return script("permissions", {"Path": host["item"]})


def _binary(host: Host) -> Binary:
    return plan.binary(worker(host), host["item"])


def digest(host: Host) -> dict[str, Any] | None:
    """Options of win_uri: the published SHA-256 of a download; None if it is pinned."""
    binary = _binary(host)
    if binary.sha256 or binary.file:
        return None
    return {"url": binary.digests, "return_content": True, **_proxy_options(host, binary.digests)}


def download(host: Host) -> dict[str, Any] | None:
    """Options of win_get_url. A file with the right checksum is not downloaded again."""
    binary = _binary(host)
    if binary.file:
        return None
    answers = {one["item"]: one.get("content", "") for one in host["__windows_worker_digests"]["results"]}
    checksum = binary.sha256 or (verified_checksum(host, binary.url) if binary.name in BINARIES else "")
    return {
        "url": binary.url,
        "dest": binary.path,
        "checksum": checksum or published_digest(answers[binary.name], binary.url.rpartition("/")[2]),
        "checksum_algorithm": "sha256",
        "force": False,
        "url_timeout": DOWNLOAD_SECONDS,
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
    login = {"proxy_username": unquote(proxy.username or ""), "proxy_password": unquote(proxy.password or "")}
    plain = urlunsplit(proxy._replace(netloc=proxy.netloc.rpartition("@")[2]))
    return {"proxy_url": plain, **{name: value for name, value in login.items() if value}}


def bundled(host: Host) -> dict[str, Any] | None:
    """Options of win_copy: a file of the bundle; None for a download."""
    binary = _binary(host)
    return {"src": binary.file, "dest": binary.path, "remote_src": binary.on_node} if binary.file else None


def unpack(host: Host) -> dict[str, Any]:
    """Options of win_powershell."""
    archive = _binary(host)
    if not isinstance(archive, Archive):
        raise TypeError(f"{archive.file} is not an archive")
    return script("unpack", {"Archive": archive.path, "Directory": archive.directory, "Last": archive.last})


def grant_access(host: Host) -> dict[str, Any]:
    """Options of win_acl: give an account access to a registry key with a password."""
    return {**host["item"], "rights": "FullControl", "type": "allow"}


def disable_inheritance(host: Host) -> dict[str, Any]:
    """Options of win_acl_inheritance."""
    return {"path": host["item"], "state": "absent"}


def file(host: Host) -> dict[str, Any]:
    """Options of win_copy."""
    return {"dest": host["item"], "content": plan.texts(worker(host))[host["item"]]}


def path(host: Host) -> dict[str, Any]:
    """Options of win_path."""
    return {"elements": [host["item"]], "scope": "machine", "state": "present"}


def _service(host: Host) -> Service:
    return next(one for one in plan.services(worker(host)) if one.name == host["item"])


def service(host: Host) -> dict[str, Any]:
    """Options of win_service: register the service, with containerd's own recovery actions."""
    wanted = _service(host)
    again = {"type": "restart", "delay_ms": 15000}
    return {
        "name": wanted.name,
        "display_name": wanted.title,
        "path": wanted.command,
        "start_mode": "auto",
        "username": "LocalSystem",
        "dependencies": list(wanted.dependencies),
        "failure_actions": [again, again, again],
        "failure_reset_period_sec": 86400,
    }


def environment(host: Host) -> dict[str, Any] | None:
    """Options of win_regedit: the proxy environment of containerd, which pulls the images."""
    if host["item"] != "containerd":
        return None
    lines = list(_service(host).environment)
    value = {"data": lines, "type": "multistring"} if lines else {"state": "absent"}
    return {"path": SERVICE_KEY, "name": "Environment", **value}


def stop(host: Host) -> dict[str, Any] | None:
    """Options of win_service: a running binary cannot be replaced. None if the service does not exist."""
    return {"name": host["item"], "state": "stopped"} if host["item"] in host.node["windows"]["services"] else None


def start(host: Host) -> dict[str, Any] | None:
    """Options of win_service. On a new node, kubeadm writes the kubelet's configuration and starts it."""
    if host["item"] == "kubelet" and host.node["kubernetes"]["state"] != state.COMPLETE:
        return None
    return {"name": host["item"], "state": "restarted", "force_dependent_services": True}


def rotation(host: Host) -> dict[str, Any]:
    """Options of win_powershell."""
    return script("rotation", {"Name": host["item"], "Script": layout.ROTATION})


def firewall(host: Host) -> dict[str, Any]:
    """Options of win_powershell."""
    wanted = [rule for rule in RULES if rule.name in host["__windows_worker"]["firewall"]]
    rules = [
        {"Name": rule.name, "Title": rule.title, "Protocol": rule.protocol, "Ports": rule.ports} for rule in wanted
    ]
    return script("firewall", {"Rules": rules})


def script(name: str, parameters: Mapping[str, Any]) -> dict[str, Any]:
    """Options of win_powershell for a script of the role."""
    text = (ROLES / "windows_worker" / "files" / f"{name}.ps1").read_text(encoding="utf-8")
    return {"script": text, "parameters": dict(parameters), "error_action": "stop"}


def kubelet_config(host: Host) -> dict[str, Any]:
    """Options of windows_kubeadm: regenerate the kubelet configuration from the cluster's and the patch."""
    document = {
        "apiVersion": config.API_VERSION,
        "kind": "UpgradeConfiguration",
        "node": {"patches": {"directory": layout.slashes(layout.PATCHES)}},
    }
    return {"command": "upgrade_node", "config": config.dump([document]), "kubeadm": layout.KUBEADM}


def join(host: Host) -> dict[str, Any]:
    """Options of windows_join."""
    wanted = worker(host)
    return {
        "role": "worker",
        "node": {
            "name": wanted.name,
            "ip": wanted.address,
            "cri_socket": layout.SOCKET,
            "ignore_preflight": host["windows_worker_ignore_preflight"],
            "patches": layout.slashes(layout.PATCHES),
            "taints": [TAINT],
        },
        "extra": host["windows_worker_kubeadm_extra"],
        "programs": {"kubelet": f"v{wanted.kubernetes}", "kubeadm": f"v{wanted.kubernetes}"},
        "left_behind": host.node["kubernetes"]["state"] == state.PARTIAL,
    }


STEPS: Steps = {
    "windows_feature": on_demand(WINDOWS_ROLE, f"{WINDOWS}win_feature", feature),
    "windows_reboot": on_demand(WINDOWS_ROLE, f"{WINDOWS}win_reboot", reboot),
    "windows_directories": on_demand(WINDOWS_ROLE, f"{WINDOWS}win_powershell", directories),
    "windows_downloads": on_demand(WINDOWS_ROLE, f"{WINDOWS}win_file", downloads),
    "windows_digest": on_demand(WINDOWS_ROLE, f"{WINDOWS}win_uri", digest),
    "windows_download": on_demand(WINDOWS_ROLE, f"{WINDOWS}win_get_url", download),
    "windows_bundled": on_demand(WINDOWS_ROLE, f"{WINDOWS}win_copy", bundled),
    "windows_unpack": on_demand(WINDOWS_ROLE, f"{WINDOWS}win_powershell", unpack),
    "windows_permissions": on_demand(WINDOWS_ROLE, f"{WINDOWS}win_powershell", permissions),
    "windows_grant_access": on_demand(WINDOWS_ROLE, f"{WINDOWS}win_acl", grant_access),
    "windows_disable_inheritance": on_demand(WINDOWS_ROLE, f"{WINDOWS}win_acl_inheritance", disable_inheritance),
    "windows_file": on_demand(WINDOWS_ROLE, f"{WINDOWS}win_copy", file),
    "windows_path": on_demand(WINDOWS_ROLE, f"{WINDOWS}win_path", path),
    "windows_service": on_demand(WINDOWS_ROLE, f"{WINDOWS}win_service", service),
    "windows_environment": on_demand(WINDOWS_ROLE, f"{WINDOWS}win_regedit", environment),
    "windows_stop": on_demand(WINDOWS_ROLE, f"{WINDOWS}win_service", stop),
    "windows_start": on_demand(WINDOWS_ROLE, f"{WINDOWS}win_service", start),
    "windows_rotation": on_demand(WINDOWS_ROLE, f"{WINDOWS}win_powershell", rotation),
    "windows_firewall": on_demand(WINDOWS_ROLE, f"{WINDOWS}win_powershell", firewall),
    "windows_kubelet_config": on_demand(WINDOWS_ROLE, "windows_kubeadm", kubelet_config),
    "windows_join": on_demand(WINDOWS_ROLE, "windows_join", join),
}
