# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variables for Kubespray's containerd settings (pure)."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ....module_utils._core.errors import Refusal
from ....module_utils._core.finding import some
from ....module_utils._core.mappings import Leaves, leaves, merge, nested
from ....module_utils._host.runtime import mirrors
from .carried_model import MIRRORS, OVERRIDES, Seen, Values, agreed

# By the end of their path, which is the same in all versions of containerd's configuration.
RUNTIME_DEFAULTS: Leaves = {
    ("root",): "/var/lib/containerd", ("state",): "/run/containerd", ("oom_score",): 0,
    ("grpc", "max_recv_message_size"): 16777216, ("grpc", "max_send_message_size"): 16777216,
    ("debug", "address"): "", ("debug", "level"): "info", ("debug", "format"): "", ("debug", "uid"): 0,
    ("debug", "gid"): 0, ("metrics", "address"): "", ("metrics", "grpc_histogram"): False,
    ("max_container_log_line_size",): 16384, ("enable_selinux",): False, ("disable_apparmor",): False,
    ("tolerate_missing_hugetlb_controller",): True, ("disable_hugetlb_controller",): True,
    ("snapshotter",): "overlayfs", ("image_pull_progress_timeout",): "5m", ("default_runtime_name",): "runc",
    ("registry", "config_path"): "/etc/containerd/certs.d", ("runc", "runtime_type"): "io.containerd.runc.v2",
    ("runtime_engine",): "", ("runtime_root",): "", ("options", "Root"): "",
    # Found on the PATH, and kept by the role container_runtime on the nodes that have it.
    ("runc", "options", "BinaryName"): "/usr/local/bin/runc",
    ("runc", "base_runtime_spec"): "/etc/containerd/cri-base.json",
}  # fmt: skip
SYSTEMD, SANDBOX = ("runc", "options", "SystemdCgroup"), (("sandbox_image",), ("pinned_images", "sandbox"))


def variables(seen: Seen, driver: str) -> dict[str, Any]:
    """driver: the kubelet's cgroup driver. Raises Refusal."""
    runtimes = seen.part("runtime")
    if not runtimes:
        return {}
    for host, found in runtimes.items():
        _refuse_runtime(seen, host, found, driver)
    by_host = {host: _mirrors(runtime["registries"], seen.value(MIRRORS)) for host, runtime in runtimes.items()}
    return {
        OVERRIDES: _shared_overrides(seen),
        MIRRORS: {**nested(agreed(by_host, seen.value(MIRRORS), MIRRORS)), **seen.value(MIRRORS)},
        **_sandbox(seen, next(iter(runtimes.values()))["config"]),
    }


def _overrides(seen: Seen) -> dict[str, Leaves]:
    """By host, for those that have no value of their own."""
    runtimes = seen.part("runtime").items()
    return {host: _runtime_fields(found["config"]) for host, found in runtimes if host not in seen.own_overrides}


def _shared_overrides(seen: Seen) -> dict[str, Any]:
    """What all hosts have, and so new ones get."""
    first, *others = _overrides(seen).values() or [{}]
    common = {path: value for path, value in first.items() if all(other.get(path) == value for other in others)}
    return merge(nested(common), seen.value(OVERRIDES))


def own_overrides(seen: Seen) -> dict[str, dict[str, Any]]:
    """The complete value for each host that has more, such as the runtime for its GPU."""
    complete = {host: merge(nested(fields), seen.value(OVERRIDES)) for host, fields in _overrides(seen).items()}
    shared = _shared_overrides(seen)
    return {host: value for host, value in complete.items() if value != shared}


def _ends(path: tuple[str, ...], end: tuple[str, ...]) -> bool:
    return path[-len(end) :] == end


def _runtime_fields(config: Values) -> Leaves:
    """Without what the role container_runtime writes itself."""
    return {
        path: value
        for path, value in leaves(config).items()
        if path != ("version",)
        and not any(_ends(path, end) for end in (SYSTEMD, *SANDBOX))
        and not any(_ends(path, end) and value == default for end, default in RUNTIME_DEFAULTS.items())
    }


def _sandbox(seen: Seen, config: Values) -> dict[str, str]:
    """The tag follows the Kubernetes version, unless the image is from another repository."""
    image = next((str(value) for path, value in leaves(config).items() if any(_ends(path, end) for end in SANDBOX)), "")
    usual = image.rpartition(":")[0] in ("", f"{seen.value('kubeops_image_repository')}/pause")
    return {} if usual or seen.value("container_runtime_sandbox_image") else {"container_runtime_sandbox_image": image}


def _refuse_runtime(seen: Seen, host: str, found: Values, driver: str) -> None:
    fields, own = _runtime_fields(found["config"]), seen.own_overrides.get(host)
    systemd = any(_ends(path, SYSTEMD) and value for path, value in leaves(found["config"]).items())
    known = {
        name
        for registry in seen.value("kubeops_registry_auth")
        for name in (registry, mirrors.containerd_login_host(registry))
    }
    logins = [name for name in found["logins"] if name not in known]
    lost = [".".join(path) for path in fields if own is not None and path not in leaves(own)]
    specs = [".".join(path) for path in fields if path[-1] == "base_runtime_spec" and own is None]
    no_proxy = found["proxy"] and not (seen.value("kubeops_http_proxy") or seen.value("kubeops_https_proxy"))
    for failed, evidence, fix in (
        (systemd != (driver == "systemd"), f"its cgroup driver is not the kubelet's, {driver}", "make them agree"),
        (logins, f"it has credentials for {some(logins)}", "add them to kubeops_registry_auth, in Ansible Vault"),
        (no_proxy, "it uses an HTTP proxy", "set kubeops_http_proxy, kubeops_https_proxy and kubeops_no_proxy"),
        (lost, f"the host's own {OVERRIDES} lacks {', '.join(lost)}", "add these settings to it"),
        (specs, f"new nodes would lack the file in {', '.join(specs)}", f"give this host its own {OVERRIDES}"),
    ):
        if failed:
            what = f"containerd's configuration on {host} cannot be carried over"
            raise Refusal(what, evidence, fix, rule="take_over.runtime")


def server(directory: str, hosts: Values) -> str:
    """The server in a hosts.toml, unless it is the registry itself."""
    usual = ("", f"https://{directory}", f"https://{mirrors.containerd_login_host(directory)}")
    return "" if hosts["server"].rstrip("/") in usual else str(hosts["server"])


def _mirrors(registries: Mapping[str, Values], decided: Values) -> Leaves:
    found: Leaves = {}
    for directory, hosts in registries.items():
        name = mirrors.ALL if directory == mirrors.containerd_directory(mirrors.ALL) else directory
        entries = [] if name in decided else [_mirror(name, mirror) for mirror in hosts["mirrors"]]
        if server(directory, hosts) not in ("", *(mirror["url"] for mirror in hosts["mirrors"])):
            entries.append(server(directory, hosts))
        if entries not in ([], [f"https://{mirrors.containerd_login_host(name)}"]):
            found[(name,)] = entries
    return found


def _mirror(registry: str, found: Values) -> Any:
    """An entry of kubeops_registry_mirrors."""
    entry = {name: found[name] for name in ("url", "ca", "skip_verify") if found.get(name)}
    other = [name for name in found if name not in ("url", "ca", "skip_verify", "override_path", "capabilities")]
    if not {"pull", "resolve"} <= {*found.get("capabilities", ("pull", "resolve"))}:
        other.append("capabilities")
    if bool(found.get("override_path")) != mirrors.Mirror(found["url"]).has_api_root:
        other.append("override_path")
    if "@" in found["url"]:
        other.append("a user name")
    problem = f"it has {' and '.join(other)}" if other else mirrors.problem(registry, [entry])
    if problem:
        fix = f"add {registry} to {MIRRORS}, and its credentials to kubeops_registry_auth"
        raise Refusal(f"a mirror of {registry} cannot be carried over", problem, fix, rule="take_over.runtime")
    return entry if len(entry) > 1 else found["url"]
