# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The states and limits of the processes that Kubernetes needs. Read-only.

Nothing here reads a process's memory, such as its command line, because that waits for a blocked process.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from ...._core import clock
from ...._core.runner import Runner
from .. import rulesets
from . import settings
from .model import BLOCKED, FROZEN, STOPPED, FullCgroup, Process, Unit

# Linux shortens the names to 15 characters.
NAMES = (
    "kubelet", "containerd", "containerd-shim", "crio", "conmon", "dockerd", "cri-dockerd", "kube-proxy", "flanneld",
    "calico-node", "calico", "bird", "cilium-agent", "kube-router", "coredns", "node-cache", "etcd", "kube-apiserver",
    "kube-controller", "kube-scheduler", "haproxy", "keepalived", "kube-vip", "systemd-journal", "systemd-resolve",
    "dbus-daemon", "dbus-broker",
)  # fmt: skip
PER_CONTAINER = ("containerd-shim", "conmon")
UNITS = ("kubelet", "containerd", "crio", "docker", "cri-docker", "etcd", "haproxy", "keepalived")
LIMITS = ("TasksMax", "MemoryMax", "MemoryHigh", "MemoryLimit", "CPUQuotaPerSecUSec", "LimitNOFILESoft")
CGROUPS = Path("/sys/fs/cgroup")
# With either cgroup driver: pkg/kubelet/cm/pod_container_manager_linux.go.
POD_CGROUP = re.compile(r"pod([0-9a-f_-]{32,36})(\.slice)?$")
POD_LOGS = Path("/var/log/pods")
# runc freezes a container for a moment to update it, and every process waits for a disk at times.
LASTING_SECONDS = 2.0


def collect() -> list[Process]:
    """Of the processes that each container has, only those that do not run."""
    stats = {path: _stat(path) for path in Path("/proc").glob("[0-9]*")}
    names = {path: name for path, (name, state, __) in stats.items() if name in NAMES and state != "Z"}
    halted = {path: state for path in names if (state := _halted(path))[0]}

    def all_run() -> bool:
        for path in [path for path in halted if (_halted(path), _stat(path)) != (halted[path], stats[path])]:
            del halted[path]
        return not halted

    clock.until(all_run, LASTING_SECONDS, 0.2)
    return [
        _process(path, name, *halted.get(path, ("", "")))
        for path, name in names.items()
        if path in halted or name not in PER_CONTAINER
    ]


def _stat(process: Path) -> tuple[str, str, list[str]]:
    """Name, state and CPU times: proc_pid_stat(5)."""
    found = re.match(r"\d+ \((.*)\) (\S) (.*)", settings.text(process / "stat"))
    return (found[1], found[2], found[3].split()[10:12]) if found else ("", "", [])


def _halted(process: Path) -> tuple[str, str]:
    if freezer := next(_freezers(settings.text(process / "cgroup")), ""):
        return FROZEN, freezer
    return {"T": STOPPED, "t": STOPPED, "D": BLOCKED}.get(_stat(process)[1], ""), ""


def _freezers(membership: str) -> Iterator[str]:
    """A cgroup is frozen by its own file or by an ancestor's: the kernel's cgroup-v2.rst and freezer-subsystem.rst."""
    for controller, group in re.findall(r"^\d+:(freezer|):/(.*)$", membership, re.MULTILINE):
        roots = (CGROUPS / controller,) if controller else (CGROUPS, CGROUPS / "unified")
        asked, changed = ("freezer.self_freezing", "freezer.state") if controller else ("cgroup.freeze",) * 2
        # In a container without a cgroup namespace, the mounted tree starts at one of the ancestors.
        parts = Path(group).parts
        own = (root.joinpath(*parts[start:]) for root in roots for start in range(len(parts)))
        if directory := next(filter(Path.is_dir, own), None):
            groups = (directory, *directory.parents)
            yield from (str(cgroup / changed) for cgroup in groups if settings.text(cgroup / asked).strip() == "1")


def _process(path: Path, name: str, state: str, freezer: str) -> Process:
    limit, files = re.search(r"^Max open files +(\d+)", settings.text(path / "limits"), re.MULTILINE), 0
    with suppress(OSError):  # it has ended
        files = sum(1 for __ in (path / "fd").iterdir())
    return Process(
        name=name,
        pid=int(path.name),
        state=state,
        freezer=freezer,
        files=files,
        max_files=int(limit[1]) if limit else 0,
    )


def units(runner: Runner) -> dict[str, Unit]:
    """The resource limits of the installed services."""
    wanted = ",".join(("Id", "LoadState", "DropInPaths", "TasksCurrent", "MemoryCurrent", *LIMITS))
    return dict(parse_units(rulesets.output(runner, "systemctl", "show", "--property", wanted, *UNITS)))


def parse_units(shown: str) -> Iterator[tuple[str, Unit]]:
    """From the output of systemctl show. The CPU quota is in milliseconds per second."""
    for block in shown.split("\n\n"):
        values = dict(re.findall(r"^(\w+)=(.*)$", block, re.MULTILINE))
        numbers = {name: int(value) for name, value in values.items() if value.isdigit() and int(value) < 2**62}
        if quota := re.fullmatch(r"([\d.]+)(m?)s", values.get("CPUQuotaPerSecUSec", "")):
            numbers["CPUQuotaPerSecUSec"] = int(float(quota[1]) * (1 if quota[2] else 1000))
        if values.get("LoadState") == "loaded":
            line = r"^\s*(TasksMax|Memory(?:Max|High|Limit)|CPUQuota|LimitNOFILE)\s*=[ \t]*(\S+)"
            yield (
                values["Id"].removesuffix(".service"),
                Unit(
                    limits={name: numbers[name] for name in LIMITS if name in numbers},
                    tasks=numbers.get("TasksCurrent", 0),
                    memory=numbers.get("MemoryCurrent", 0),
                    settings=settings.find(values.get("DropInPaths", "").split(), line),
                ),
            )


def full_cgroups() -> list[FullCgroup]:
    """The limits on the processes of all pods, or of one, that leave no room."""
    tops = [path for top in ("", "pids/") for path in CGROUPS.glob(f"{top}kubepods*")]
    groups = [path.parent for top in tops for depth in ("", "*/", "*/*/") for path in top.glob(f"{depth}pids.max")]
    used = {path: int(settings.text(path / "pids.current") or 0) for path in groups}
    pods = {path: uid[1].replace("_", "-") for path in groups if (uid := POD_CGROUP.search(path.name))}
    names = {path.name.rpartition("_")[2]: "/".join(path.name.split("_")[:2]) for path in POD_LOGS.glob("*_*_*")}
    found = []
    for path in (path for path in groups if path.parent not in pods):
        limit = settings.text(path / "pids.max").strip()
        if limit.isdigit() and int(limit) - used[path] < (1 + int(limit) // 100 if path in pods else 10):
            inside = sorted((pod for pod in pods if pod.is_relative_to(path)), key=lambda pod: -used[pod])
            most = {names.get(pods[pod], pods[pod]): used[pod] for pod in inside[:3]}
            found.append(FullCgroup(path=str(path / "pids.max"), limit=int(limit), of_one_pod=path in pods, pods=most))
    return found
