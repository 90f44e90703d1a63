# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A process that Kubernetes needs is stopped, frozen or blocked, or has reached a limit (pure)."""

from __future__ import annotations

import shlex
from collections.abc import Iterator
from pathlib import PurePosixPath

from .....module_utils._health.diagnosis.live.model import BLOCKED, FROZEN, FullCgroup, Process, Unit
from ..model import APPLICATION, CERTAIN, LIKELY, Cause, Node
from ..remedy import Fix, Step, inspect
from . import steps
from .scene import ANY, Scene

KINDS = {
    "kube-proxy": "live.services",
    **dict.fromkeys(("coredns", "node-cache", "systemd-resolve"), "live.dns"),
    **dict.fromkeys(("flanneld", "calico-node", "calico", "bird", "cilium-agent"), "live.pod_network"),
    # Existing traffic goes on without it, and beside flannel it only enforces NetworkPolicies.
    "kube-router": "live.lacking",
    **dict.fromkeys(
        ("etcd", "kube-apiserver", "kube-controller", "kube-scheduler", "haproxy", "keepalived", "kube-vip"),
        "live.control_plane",
    ),
}
FULL_NAMES = {
    "kube-controller": "kube-controller-manager", "systemd-journal": "systemd-journald",
    "systemd-resolve": "systemd-resolved",
}  # fmt: skip
NEARLY = 0.9
# A limit is small below this multiple of the one in LIMITS.
SMALL = 8
# By property: its setting, the value that lifts it, and a limit with which no service of ours works well.
LIMITS = {
    "TasksMax": ("TasksMax", "infinity", 30),
    **{name: (name, "infinity", 48 * 1024 * 1024) for name in ("MemoryMax", "MemoryHigh", "MemoryLimit")},
    "CPUQuotaPerSecUSec": ("CPUQuota", "", 100),
    "LimitNOFILESoft": ("LimitNOFILE", "", 256),
}
# The kernel's default hard limit.
FILES = 4096


def halted(scene: Scene) -> Iterator[Cause]:
    """Such a process still counts as running for systemd and for the kubelet."""
    for node in scene.nodes:
        groups: dict[tuple[str, str], list[Process]] = {}
        for process in (entry for entry in node.live.get("processes", ()) if entry["state"]):
            groups.setdefault((process["state"], process["freezer"] or process["name"]), []).append(process)
        for (state, __), own in groups.items():
            if state == BLOCKED and not scene.fails(node, *ANY):
                continue
            names = list(dict.fromkeys(FULL_NAMES.get(entry["name"], entry["name"]) for entry in own))
            what, fix = _continued(own)
            lines = tuple(
                node.quote(f"process {entry['pid']} ({entry['name']})", entry["freezer"] or state) for entry in own
            )
            kind = KINDS.get(own[0]["name"], "live.node") if len(names) == 1 else "live.node"
            # A busy disk blocks processes too.
            certainty, kind = (LIKELY, "live.difference") if state == BLOCKED else (CERTAIN, kind)
            yield Cause("node.process", (node.host,), f"{', '.join(names)} {what}", lines, fix, certainty, kind)


def _continued(own: list[Process]) -> tuple[str, Fix]:
    pids, freezer = " ".join(str(process["pid"]) for process in own), PurePosixPath(own[0]["freezer"])
    risk = "someone may have paused it on purpose, for example with a debugger or for a snapshot"
    if own[0]["state"] == BLOCKED:
        text = "find the disk or mount that it waits for. If a file system was frozen, run fsfreeze --unfreeze on it"
        return "is blocked in the kernel (state D)", Fix(
            text, inspect(f"cat /proc/{own[0]['pid']}/stack; dmesg | tail")
        )
    if own[0]["state"] != FROZEN:
        step = Step(f"kill -CONT {pids}", f"kill -STOP {pids}")
        return "is stopped by a signal", steps.fix("let it continue", [step], risk)
    old, new = ("1", "0") if freezer.name == "cgroup.freeze" else ("FROZEN", "THAWED")
    change = [steps.swap("echo {1} > {0}", freezer, old=old, new=new)]
    if freezer.parent.suffix == ".service":  # systemd remembers a unit that it has frozen
        change.insert(0, Step(f"(systemctl thaw {shlex.quote(freezer.parent.name)} || true)"))
    return "is frozen by its cgroup", steps.fix("thaw it", change, risk)


def limits(scene: Scene) -> Iterator[Cause]:
    """A service at its limit cannot start threads, open files or allocate memory."""
    for node in scene.nodes:
        for name, unit in node.live.get("units", {}).items():
            if not (name in node.runtime_units or node.service(name).get("enabled")):
                continue
            for limit, value in unit["limits"].items():
                # The page cache fills any limit on memory.
                reached = limit == "TasksMax" and unit["tasks"] >= NEARLY * value
                tiny = value < LIMITS[limit][2] and (name == "kubelet" or name in node.runtime_units)
                tight = (
                    limit.startswith("Memory") and unit["memory"] >= NEARLY * value and value < SMALL * LIMITS[limit][2]
                )
                if reached or tiny or (tight and scene.fails(node, *ANY)):
                    yield _lifted(node, name, unit, limit, harms=reached or scene.fails(node, *ANY))
        yield from _open_files(node)
        yield from (_pod_processes(node, cgroup) for cgroup in node.live.get("full_cgroups", ()))


def _pod_processes(node: Node, full: FullCgroup) -> Cause:
    """The limit keeps a pod that leaks processes from taking the whole node, so it is never lifted."""
    lines = [node.quote(full["path"], str(full["limit"]))]
    lines += [node.quote(f"pod {pod}", f"{count} processes and threads") for pod, count in full["pods"].items()]
    pod, count = next(iter(full["pods"].items()), ("", 0))
    leak = "find out why it starts so many, then restart it or scale its workload down"
    shown = inspect("ps -eo nlwp,ppid,stat,comm --sort=-nlwp | head; ps -eo ppid= | sort | uniq -c | sort -n | tail")
    if full["of_one_pod"]:
        fix = Fix(f"{leak}. If it needs them, raise podPidsLimit in kubeops_kubelet_config", shown)
        what = f"the pod {pod} has reached its limit on processes"
        return Cause("node.limit", (node.host,), what, tuple(lines), fix, kind=APPLICATION)
    what = "the pods have reached their limit on processes"
    fix = Fix("check pid in the kubelet's systemReserved and kubeReserved, and the sysctl kernel.pid_max", shown)
    if 2 * count > full["limit"]:
        what = f"the pod {pod} has used up the processes that the node's pods may have"
        fix = Fix(f"{leak}. podPidsLimit in kubeops_kubelet_config protects the other pods", shown)
    return Cause("node.limit", (node.host,), what, tuple(lines), fix, kind="live.node")


def _lifted(node: Node, name: str, unit: Unit, limit: str, *, harms: bool) -> Cause:
    setting, lifted, needed = LIMITS[limit]
    saved = [entry for entry in unit["settings"] if entry["name"] == setting]
    change = [steps.edit(entry["path"], f"/^ *{setting} *=/s/^/#/") for entry in saved]
    fix = Fix(f"unless it is leaking, raise {setting} in its unit. Then restart it", inspect(f"systemctl cat {name}"))
    if not saved and setting != "LimitNOFILE":
        change = [Step(f"systemctl set-property {name} {setting}={lifted}")]
    # A service that has reached a generous limit may be leaking.
    if change and harms and unit["limits"][limit] < SMALL * needed:
        change = [Step("", "systemctl daemon-reload"), *change, Step("systemctl daemon-reload")]
        risk = f"{steps.ON_PURPOSE}. This restarts {name}"
        fix = steps.fix("remove the limit", [*change, Step(f"systemctl restart {name}")], risk)
    lines = [node.quote(f"service {name}", f"{limit}={unit['limits'][limit]}, {unit['tasks']} tasks")]
    lines += [node.quote(entry["path"], f"{setting}={entry['value']}") for entry in saved]
    what = f"the limit {setting} of {name} is too low"
    return Cause("node.limit", (node.host,), what, tuple(lines), fix, LIKELY, KINDS.get(name, "live.node"))


def _open_files(node: Node) -> Iterator[Cause]:
    for process in node.live.get("processes", ()):
        unit = node.live.get("units", {}).get(process["name"])
        from_unit = unit and unit["limits"].get("LimitNOFILESoft", FILES) < LIMITS["LimitNOFILESoft"][2]
        if process["max_files"] and process["files"] >= NEARLY * process["max_files"] and not from_unit:
            more = max(2 * process["max_files"], FILES)
            step = Step(
                f"prlimit --pid {process['pid']} --nofile={more}: || prlimit --pid {process['pid']} --nofile={more}",
                f"prlimit --pid {process['pid']} --nofile={process['max_files']}:",
            )
            fix = steps.fix(
                "raise the limit of the running process. If its unit sets it, also raise LimitNOFILE", [step]
            )
            line = node.quote(f"process {process['pid']}", f"{process['files']} of {process['max_files']} open files")
            what = f"{FULL_NAMES.get(process['name'], process['name'])} has reached its limit on open files"
            yield Cause("node.limit", (node.host,), what, (line,), fix, LIKELY, KINDS.get(process["name"], "live.node"))
