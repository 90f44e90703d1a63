# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The container runtime of a node: its version and its configuration."""

from __future__ import annotations

import re
from typing import Any, Literal

from ....module_utils._core.errors import KubeopsError
from ....module_utils._host.runtime import effective, handlers
from ....module_utils._host.runtime.model import RUNTIMES, conflicting_drop_ins, parse_version
from ....module_utils._version.version import numbers
from ..._inventory import bundled_runtime
from ..._inventory.schema import NODE_RUNTIMES
from ..._run.host import ROLES, Host
from ..._run.inputs import PerHost
from ..._run.maintenance import Disruption, DryRun
from ..._run.step import RoleStep, Steps, on_demand
from .bundle_files import manifest
from .container_runtime_files import container_runtime_files
from .runtime_restart_batches import runtime_restart_batches

NUMBERS = re.compile(r"\d+[.]\d+[.]\d+")
# Bundles install binaries here, and packages do not.
BUNDLED = "/usr/local/bin/"
# Variables that only work if this role manages the configuration.
SETTINGS = (
    "kubeops_registry_mirrors",
    "kubeops_registry_auth",
    "kubeops_http_proxy",
    "kubeops_https_proxy",
    "container_runtime_config_overrides",
)


def program(host: Host) -> dict[str, Any]:
    """Path and version of the runtime's binary; empty if it is not installed."""
    return dict((host.node.get("binaries") or {}).get(RUNTIMES[host["kubeops_container_runtime"]].binary) or {})


def found_version(host: Host) -> str:
    """The installed version, without the distribution's revision."""
    found = NUMBERS.search(str(program(host).get("version") or ""))
    return found[0] if found else ""


def wanted_version(host: Host) -> str:
    """The requested version, or the bundle's version for new nodes; empty for any."""
    return _asked(host) or _bundled(host)


def _asked(host: Host) -> str:
    return str(host["kubeops_container_runtime_version"] or "").removeprefix("v")


def source(host: Host) -> str:
    """Where a missing runtime comes from."""
    return "bundle" if _bundled(host) else str(host["container_runtime_source"])


def _bundled(host: Host) -> str:
    """The version of containerd that comes from the bundle by default; empty if none does.

    A joined node keeps its version, unless it came from a bundle and the inventory requests another one.
    """
    asked, replaceable = _asked(host), str(program(host).get("path")).startswith(BUNDLED)
    new = not host.member or (replaces(host) and (replaceable or not program(host)))
    if not new and not (replaceable and asked not in ("", found_version(host))):
        return ""
    ours = host["kubeops_container_runtime"] == "containerd" and host.get("kubeops_package_source") == "bundle"
    if (
        not ours
        or any(map(host.in_inventory, bundled_runtime.SOURCES))
        or host["container_runtime_source"] != "package"
    ):
        return ""
    versions = bundled_runtime.offered(manifest(host["kubeops_bundle"]), str(host.node.get("arch")))
    running = live(host, "runtime_version")
    running = "" if replaces(host) and not running.startswith("containerd:") else running
    return bundled_runtime.choose(versions, found_version(host), asked, running)


def live(host: Host, name: Literal["runtime_version", "runtime_repository"]) -> str:
    """A value that a control plane of the live cluster reported; empty for a new cluster."""
    return str(host.live.get(name) or "")


def another_version(host: Host) -> bool:
    """Whether the installed version differs from the requested one."""
    return wanted_version(host) != "" and found_version(host) not in ("", wanted_version(host))


def missing(host: Host) -> bool:
    """Whether the runtime must be installed, or changed to another version."""
    return not program(host) or another_version(host) or lacks_cri_dockerd(host)


def lacks_cri_dockerd(host: Host) -> bool:
    """Whether a new node has Docker Engine, but not the adapter that the kubelet needs for it."""
    new = host["kubeops_container_runtime"] == "docker" and not host.member
    return new and bool(program(host)) and "cri-dockerd" not in (host.node["binaries"] or ())


def replaces(host: Host) -> bool:
    """Whether migrate_cluster prepares this runtime beside the one that the kubelet uses."""
    return bool(host.get("__container_runtime_replaces"))


def in_use(host: Host) -> str:
    """The runtime that the kubelet of a joined node uses, unless it is being replaced."""
    return str((host.node.get("runtime") or {}).get("name") or "") if host.member and not replaces(host) else ""


def externally_managed(host: Host) -> bool:
    """Whether the runtime configuration of a joined node is externally managed.

    It may contain settings that pods need and this role has no variable for, such as additional runtime handlers.
    """
    return _is_of_others(host) and not host.yes("container_runtime_adopt")


def _is_of_others(host: Host) -> bool:
    return in_use(host) != "" and (host.node.get("runtime") or {}).get("managed", True) is False


def settings(host: Host) -> list[str]:
    """The variables that are set and would change the configuration. For a GPU Operator's node, preflight warns."""
    names = () if (host.node.get("nvidia") or {}).get("operator") else SETTINGS
    return [*(name for name in names if host.get(name)), *([NODE_RUNTIMES] if extra_handlers(host) else [])]


def unit(host: Host) -> str:
    """The unit for a containerd from the bundle; empty if a package provides it.

    It is written with the configuration, so that an interrupted run cannot leave the old binary running with the new
    version's configuration.
    """
    ours = missing(host) or str(program(host).get("path")).startswith(BUNDLED)
    shipped = ROLES / "container_runtime" / "files" / "containerd.service"
    return host.read(str(shipped)) if ours and source(host) == "bundle" else ""


def version(host: Host) -> str:
    """The version to configure: the one that check mode would install, or the installed one."""
    if host.get("ansible_check_mode") and missing(host) and wanted_version(host):
        return wanted_version(host)
    return str(program(host).get("version") or "")


def imports_drop_ins(host: Host) -> bool:
    """Whether containerd's configuration imports conf.d. A joined node is not restarted for an empty directory."""
    runtime, joined = host.node.get("runtime") or {}, host.member and not replaces(host)
    if conflicting_drop_ins(runtime, version(host), joined=joined):
        return False
    return not joined or runtime.get("drop_ins") in ("imported", "ignored")


def extra_handlers(host: Host) -> tuple[handlers.Handler, ...]:
    """The node's extra runtime handlers, except the one that NVIDIA's GPU Operator writes."""
    theirs = handlers.NVIDIA if (host.node.get("nvidia") or {}).get("operator") else ""
    try:
        return tuple(handler for handler in handlers.parse(host.get("kubeops_node_runtimes")) if handler.name != theirs)
    except ValueError as error:
        raise KubeopsError(f"kubeops_node_runtimes {error}", fix="write a list such as [crun, runsc]") from None


def configuration(host: Host) -> dict[str, Any]:
    """Files, units and the socket."""
    return container_runtime_files(
        {
            "name": host["kubeops_container_runtime"],
            "version": version(host),
            "kubernetes_version": host["container_runtime_kubernetes_version"],
            "image_repository": host["kubeops_image_repository"],
            "mirrors": host["kubeops_registry_mirrors"],
            "auth": host.get("kubeops_registry_auth") or {},
            "unit": unit(host),
            "drop_ins": imports_drop_ins(host),
            "dual_stack": "," in str(host.setting("kubeops_pod_subnet")),
            "base_spec": (host.node.get("runtime") or {}).get("base_spec", "") if host.member else "",
            "given": list(host.hostvars[host.name]),
            "handlers": extra_handlers(host),
            "programs": (host.node.get("runtime") or {}).get("programs") or {},
            "overrides": host["container_runtime_config_overrides"],
            **{name: host[f"container_runtime_{name}"] for name in ("cni_bin_dir", "cni_conf_dir", "sandbox_image")},
            **{name: host[f"kubeops_{name}"] for name in ("cgroup_driver", "http_proxy", "https_proxy", "no_proxy")},
        }
    )


def own_settings(host: Host) -> list[effective.Keys]:
    """The overrides, and the setting that defines each extra handler of containerd."""
    found = list(effective.leaves(host["container_runtime_config_overrides"] or {}))
    if host["kubeops_container_runtime"] == "containerd":
        plugin = effective.RUNTIME if numbers(parse_version(version(host))) >= (2,) else effective.OLD_CRI
        found += [
            ("plugins", plugin, "containerd", "runtimes", handler.name, "runtime_type")
            for handler in extra_handlers(host)
        ]
    return found


def tested_files(host: Host) -> dict[str, Any] | None:
    """The runtime's configuration, which the runtime tests if it changes; None if it is externally managed."""
    wanted = files(host)
    if wanted is None or (host.get("ansible_check_mode") and another_version(host)):
        return wanted
    settings = [list(keys) for keys in own_settings(host)]
    return {**wanted, "runtime": {"name": host["kubeops_container_runtime"], "must_apply": settings, **_adoption(host)}}


def _adoption(host: Host) -> dict[str, str]:
    """A take-over has turned the old file into variables."""
    if not _is_of_others(host) or host.get("__container_runtime_carried"):
        return {}
    return {"adoption": "accept" if host.accepts_losses else "refuse"}


def files(host: Host) -> dict[str, Any] | None:
    """The runtime's configuration; None if it is externally managed."""
    if externally_managed(host):
        return None
    wanted = configuration(host)
    # Check mode has installed nothing, and an older version cannot validate a newer version's configuration.
    predicted = host.get("ansible_check_mode") and another_version(host)
    found = [{**file, "validate": ""} if predicted else file for file in wanted["files"]]
    return {"files": found, "prune": wanted["prune"], "services": wanted["services"]}


def restart(host: Host) -> dict[str, Any]:
    """Options of runtime_restart. On a control plane, the module also waits for the API server."""
    runtime = RUNTIMES[host["kubeops_container_runtime"]]
    served = f"https://127.0.0.1:{host['kubeops_api_port']}/readyz"
    return {
        "units": list(runtime.units),
        "sockets": [runtime.socket],
        "url": served if host.name in host.group("control_plane") else "",
        "timeout": host["container_runtime_restart_timeout"],
        "configuration": files(host),
    }


def disrupts(host: Host, dry_run: DryRun) -> Disruption | None:
    """Only Docker Engine can stop the static pods when it restarts; see stops_containers in _host/runtime/restart.py.

    An upgrade installs the runtime on a node that is already in maintenance. For a broken node, the restart may be
    the repair.
    """
    if host["kubeops_container_runtime"] != "docker" or host["container_runtime_step"] != "all":
        return None
    serves = host.name in host.group("control_plane") and host.node.get("kubernetes", {}).get("state") == "complete"
    return Disruption() if serves and dry_run()["stops_containers"] else None


def restarts(host: Host, *, installed: PerHost, written: PerHost) -> dict[str, list[list[str]]]:
    """Hosts of the play that restart the runtime, batch after batch.

    Check mode installs nothing, so the module that writes the configuration cannot see that a restart will be due.
    """
    play, predicted = host["ansible_play_hosts"], host["ansible_check_mode"]
    due = [name for name in play if written[name].get("restarts_due") or (predicted and installed[name].get("changed"))]
    seen = {name: host.node_of(name).get("kubernetes") for name in play}
    members = [name for name, kubernetes in seen.items() if kubernetes and kubernetes["state"] != "absent"]
    at_once = int(host["container_runtime_parallel_restarts"])
    return {"batches": runtime_restart_batches(due, members, host.group("control_plane"), at_once)}


STEPS: Steps = {
    "container_runtime_files": RoleStep("container_runtime", "managed_files", tested_files),
    "container_runtime_restart": on_demand("container_runtime", "runtime_restart", restart, disrupts=disrupts),
}
