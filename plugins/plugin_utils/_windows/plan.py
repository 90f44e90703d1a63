# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans the steps that bring a Windows node to its desired state (pure)."""

from __future__ import annotations

import hashlib
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ...module_utils._core.plan import Step
from . import containerd, kubelet, layout, state
from .model import RULES, Binary, Service, Worker
from .state import Facts

# In the order in which the role carries them out. Each task loops over the items of one stage.
STAGES = (
    *("features", "reboots", "directories", "binaries", "archives", "kubelets", "permissions", "files"),
    *("paths", "services", "tasks", "firewall", "kubelet_configs", "joins"),
)
CONTAINERS = "Containers"
MISSING = "it is missing"


def plan(worker: Worker, facts: Facts) -> tuple[Step, ...]:
    """The steps in order; none for a node that is up to date or unmanaged."""
    if state.unmanaged(facts):
        return ()
    member = state.kubernetes(facts)["state"] == state.COMPLETE
    archives = list(_archives(worker, facts))
    runtime_changes = any(step.data["item"] == "containerd" for step in archives)
    return (
        *_server(facts, member),
        *_directories(worker, facts),
        *_binaries(worker, facts),
        *archives,
        *_permissions(facts),
        *_files(worker, facts),
        *_path(facts),
        *_services(worker, facts, member, runtime_changes),
        *_tasks(facts),
        *_firewall(worker, facts),
        *(_kubelet_config(worker, facts) if member else _join(worker, facts)),
    )


def stages(steps: Sequence[Step]) -> dict[str, list[str]]:
    """The items of each stage."""
    found: dict[str, list[str]] = {stage: [] for stage in STAGES}
    for step in steps:
        found[step.data["stage"]].append(step.data["item"])
    return found


def _step(stage: str, item: str, action: str, target: str, reason: str) -> Step:
    return Step(action, target, reason, {"stage": stage, "item": item})


def _server(facts: Facts, member: bool) -> Iterator[Step]:
    """A node that has joined is not rebooted for other pending changes, such as updates."""
    if facts["features"].get(CONTAINERS) != "installed":
        yield _step("features", CONTAINERS, "install", "the Containers feature, with a reboot", "it is not installed")
    elif facts["pending_reboot"] and not member:
        yield _step("reboots", "server", "reboot", "the server", "a reboot is pending")


def _directories(worker: Worker, facts: Facts) -> Iterator[Step]:
    for path in (*state.DIRECTORIES, *map(containerd.registry_directory, worker.mirrors)):
        if facts["files"].get(path) != "directory":
            yield _step("directories", path, "create", path, MISSING)
        elif facts["access"][path]["users"]:
            yield _step("directories", path, "restrict", path, "all users of the server have access to it")
        elif not facts["access"][path]["system"]:
            yield _step("directories", path, "grant", f"SYSTEM access to {path}", "the services run as SYSTEM")


def _binaries(worker: Worker, facts: Facts) -> Iterator[Step]:
    """The kubelet is installed last, because its version stands for that of all Kubernetes binaries."""
    version = str((facts.get("kubelet") or {}).get("version") or "")
    for binary in worker.binaries:
        found, own = facts["files"].get(binary.path), binary.name in state.BINARIES
        other = version != worker.kubernetes if own else bool(binary.sha256) and binary.sha256 != found
        if not found or other:
            reason = f"it is version {version}" if found and own else "its checksum differs" if found else MISSING
            target = f"{binary.name} {worker.kubernetes}" if own else binary.name
            stage = "kubelets" if binary.name == "kubelet" else "binaries"
            yield _step(stage, binary.name, "install", target, reason)


def _permissions(facts: Facts) -> Iterator[Step]:
    for path in state.denied_to_system(facts):
        yield _step("permissions", path, "reset", f"the permissions of {path}", "SYSTEM may not run it")


def _archives(worker: Worker, facts: Facts) -> Iterator[Step]:
    runtime = str((facts.get("containerd") or {}).get("version") or "")
    for archive in worker.archives:
        found = runtime if archive.version else facts["files"].get(f"{archive.directory}\\{archive.last}")
        if not found or archive.version not in ("", found):
            reason = f"it is version {found}" if found else MISSING
            yield _step("archives", archive.name, "install", f"{archive.name} {archive.version}".rstrip(), reason)


def texts(worker: Worker) -> dict[str, str]:
    """The contents of the configuration files, by path."""
    return {**containerd.files(worker), layout.KUBELET_PATCH: kubelet.patch(worker)}


def differing(worker: Worker, facts: Facts) -> list[str]:
    """Paths of configuration files whose content differs."""
    wanted = {path: hashlib.sha256(text.encode()).hexdigest() for path, text in texts(worker).items()}
    return [path for path, digest in wanted.items() if facts["files"].get(path) != digest]


def _files(worker: Worker, facts: Facts) -> Iterator[Step]:
    for path in differing(worker, facts):
        reason = "its content differs" if facts["files"].get(path) else MISSING
        yield _step("files", path, "write", path, reason)


def _path(facts: Facts) -> Iterator[Step]:
    if layout.BIN_DIR.lower() not in [entry.lower().rstrip("\\") for entry in facts["path"]]:
        yield _step(
            "paths", layout.BIN_DIR, "add", f"{layout.BIN_DIR} to PATH", "kubeadm searches PATH for the kubelet"
        )


def services(worker: Worker) -> tuple[Service, ...]:
    """The services in start order."""
    return containerd.service(worker), kubelet.service(worker)


def _services(worker: Worker, facts: Facts, member: bool, runtime_changes: bool) -> Iterator[Step]:
    """Both restart if containerd or its configuration changes. On a new node, kubeadm starts the kubelet."""
    runtime_changes = runtime_changes or layout.CONTAINERD_CONFIG in differing(worker, facts)
    for service in services(worker):
        reason = _differs(service, facts["services"].get(service.name) or {})
        if member or service.name == "containerd":
            reason = reason or ("" if state.running(facts, service.name) else "it is not running")
            reason = reason or ("containerd changes" if runtime_changes else "")
        if reason:
            yield _step("services", service.name, "configure", f"the {service.name} service", reason)
        elif member and worker.unregistered and service.name == "kubelet":
            # It registers only once after its start (registrationCompleted in pkg/kubelet/kubelet_node_status.go).
            yield _step("services", service.name, "restart", "the kubelet service", "the cluster has no Node for it")


def _differs(service: Service, found: Mapping[str, Any]) -> str:
    if not found:
        return MISSING
    digest = hashlib.sha256("\n".join(service.environment).encode()).hexdigest() if service.environment else ""
    wanted = {"start_mode": "auto", "environment": digest}
    names = [] if _arguments(str(found.get("path"))) == _arguments(service.command) else ["path"]
    names += [name for name, value in wanted.items() if found.get(name) != value]
    names += [] if set(service.dependencies) <= set(found.get("dependencies") or ()) else ["dependencies"]
    return f"these settings differ: {', '.join(names)}" if names else ""


def _arguments(command: str) -> list[str]:
    """No flag is repeated, so their order has no meaning."""
    return sorted(kubelet.without_label(command).split(" --"))


def _tasks(facts: Facts) -> Iterator[Step]:
    if not facts["files"].get(layout.SCHEDULED):
        reason = "the scheduled task is missing"
        yield _step("tasks", layout.ROTATION_TASK, "schedule", "containerd log rotation", reason)


def _firewall(worker: Worker, facts: Facts) -> Iterator[Step]:
    for rule in RULES if worker.firewall else ():
        found = facts["firewall"].get(rule.name)
        same = found and (found["enabled"], found["protocol"], found["ports"]) == (True, rule.protocol, rule.ports)
        if not same or not state.on_all_networks(found):
            reason = "the rule differs" if found else MISSING
            yield _step("firewall", rule.name, "open", f"{rule.protocol} {rule.ports} in the firewall", reason)


def _kubelet_config(worker: Worker, facts: Facts) -> Iterator[Step]:
    reasons = {
        "its patch changes": layout.KUBELET_PATCH in differing(worker, facts),
        "the kubelet version changes": facts["kubelet"]["version"] != worker.kubernetes,
        "the cluster's KubeletConfiguration changes": worker.config_changes,
    }
    reason = next((reason for reason, true in reasons.items() if true), "")
    if reason:
        yield _step("kubelet_configs", "kubelet", "regenerate", "the kubelet configuration", reason)


def _join(worker: Worker, facts: Facts) -> Iterator[Step]:
    left = state.kubernetes(facts)["evidence"]
    reason = f"an earlier join was interrupted: {left[0]}" if left else "it has not joined a cluster"
    yield _step("joins", worker.name, "join", worker.name, reason)


def binary(worker: Worker, name: str) -> Binary:
    """A binary or archive of the worker, by name."""
    return next(download for download in (*worker.binaries, *worker.archives) if download.name == name)
