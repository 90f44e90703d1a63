# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collects evidence on a node: bounded in time and size, without secrets. Read-only."""

from __future__ import annotations

import re
import threading
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import Any, cast

from ..._core import clock, files, side_by_side, simple_yaml
from ..._core.errors import KubeopsError
from ..._core.runner import Runner
from ..._etcd import usage
from ..._etcd.alarms import FULL
from ..._etcd.gateway import first_answer
from ..._host import reboot, static_pods
from ..._host.runtime import cri
from ..._host.systemd import hold
from ..._kube.api import API_SERVER_MANIFEST
from ..._kubeadm import journal, kubelet_settings, logs, own_etcd
from ..._kubeadm.output import redact
from ..._kubeadm.privileged import privileged
from ..._network.reachability import probe_reachability
from ..._pki import check, load, policy
from ..node_facts import probe_node
from . import containers, disk, given_values, network, redaction, watches
from .cilium import agent as cilium_agent
from .live import probe as live
from .parts import Certificate, Etcd, Member

SECTIONS = (
    "hostname", "container", "time", "cgroup", "swap", "sysctls", "disk", "runtime", "services", "memory_mib",
    "kubernetes", "load_balancer", "migration", "automation",
)  # fmt: skip
UNITS = ("kubelet", "containerd", "crio", "docker", "cri-docker", "etcd", "haproxy", "keepalived")
JOURNAL_LINES = "1000"
JOURNAL_SECONDS = 8.0
REACH_SECONDS = 2.0
# Healthy certificates are not evidence.
UNHEALTHY = (policy.CRITICAL, policy.EXPIRED, policy.BROKEN)


def collect(runner: Runner, options: Mapping[str, Any], survey: Callable[[], Any] = dict) -> dict[str, Any]:
    """All evidence, by part. notes says why a part is missing.

    options: those of node_evidence. survey: reads the part of that name.
    """
    peers = [{**peer, "ports": [{"port": port} for port in peer["ports"]]} for peer in options["peers"]]
    now = clock.now().timestamp()
    keys = threading.Lock()

    def in_turn(read: Callable[[], Any]) -> Any:
        """The second reader of the private keys finds them parsed."""
        with keys:
            return read()

    parts: dict[str, Callable[[], Any]] = {
        # First, because it only waits.
        "cut_watch": lambda: _cut_watch(options.get("endpoint", "")) if options.get("watch", True) else "",
        "facts": lambda: probe_node(runner, SECTIONS),
        "logs": lambda: _logs(runner, now),
        "containers": lambda: containers.collect(now),
        "certificates": lambda: in_turn(_certificates),
        "survey": lambda: in_turn(survey),
        "etcd": _etcd,
        "uptime": lambda: round(now - reboot.started_at()),
        "held": lambda: list(filter(hold.is_held, UNITS)),
        "large_files": disk.collect,
        "set_aside": lambda: static_pods.set_aside(redaction.CONTROL_PLANE),
        "cgroup_drivers": _cgroup_drivers,
        "network": lambda: network.collect(runner, options["peers"]),
        "live": lambda: live.collect(runner, options.get("endpoint", "")),
        "cilium": cilium_agent.collect,
        "memory": lambda: memory(files.read_text("/proc/meminfo") or ""),
        "peers": lambda: probe_reachability(peers, [], [], REACH_SECONDS)["peers"],
        "unfinished": lambda: {name: redact(text) for name, text in journal.unfinished().items()},
        "cluster": lambda: _cluster(options.get("earlier", ())),
        "short_timeouts": watches.short_timeouts,
    }
    found, notes = side_by_side.read(parts, len(parts))
    found["live"], unread = found["live"] or ({}, {})
    notes.update(unread)
    reference = options["reference_time"]
    return {
        **found,
        "clock_offset": round(now - reference, 1) if reference else 0.0,
        "notes": {name: logs.redacted(text)[: logs.WIDTH] for name, text in notes.items()},
    }


def _cut_watch(endpoint: str) -> str | None:
    """Without an API server or credentials on this node, other parts have the finding."""
    if endpoint and files.read_text(API_SERVER_MANIFEST) is not None:
        with suppress(KubeopsError), privileged() as client:
            return watches.cut(client, endpoint)
    return None


def _cluster(earlier: Sequence[str]) -> dict[str, Any]:
    """A node compiles every import in each call, and workers do not need this one."""
    if files.read_text(API_SERVER_MANIFEST) is None:
        return {}
    from . import api_server  # noqa: PLC0415

    return api_server.collect(earlier)


def _logs(runner: Runner, now: float) -> dict[str, list[dict[str, Any]]]:
    options = ["--lines", JOURNAL_LINES, "--output", "short-unix", "--no-pager", "--quiet"]
    secrets: set[str] = set()
    with suppress(KubeopsError):  # a runtime that is down is reported by the facts
        secrets = given_values.distinctive(containers.of_runtime()[1])

    def read(unit: str) -> list[dict[str, Any]]:
        shown = runner.run(["journalctl", "--unit", unit, *options], timeout=JOURNAL_SECONDS, check=False)
        text = logs.only_errors(shown.stdout)
        text = redaction.quotable(text, redaction.occurrences(text, secrets))
        return logs.errors(logs.from_journal(text, now))

    with ThreadPoolExecutor(len(UNITS)) as pool:
        return {unit: lines for unit, lines in zip(UNITS, pool.map(read, UNITS)) if lines}


def _certificates() -> list[Certificate]:
    """Certificates that are broken, expired or about to expire."""
    if not load.HAS_CRYPTOGRAPHY:
        raise KubeopsError("the Python library cryptography is missing on the node")
    rows = check.check(check.OF_NODE, clock.now())["certificates"]
    return [
        {
            "name": row["name"],
            "path": row["path"],
            "verdict": row["verdict"],
            "reason": row["reasons"][0]["message"],
            "problem": row["reasons"][0]["id"],
        }
        for row in rows
        if row["verdict"] in UNHEALTHY
    ]


def _etcd() -> Etcd:
    """Members, alarms and, if it is full, the usage of this API server's etcd, or the error; empty on workers."""
    own = own_etcd.local_etcd()
    gateways = [own] if own else own_etcd.external_etcd()
    if not gateways:
        return {}
    try:
        client, __ = first_answer(gateways)
        members = client.members_with_health()
    except KubeopsError as error:
        return {"members": [], "alarms": [], "error": redact(error.seen or error.what).partition(" Fix: ")[0]}
    found: Etcd = {"members": [cast(Member, member.as_dict()) for member in members], "alarms": [], "error": ""}
    with suppress(KubeopsError):  # alarms cannot be read without a quorum
        found["alarms"] = client.alarms()
        if any(name == FULL for _member, name in found["alarms"]):
            found["usage"] = usage.measure(client).as_dict()
    return found


def _cgroup_drivers() -> dict[str, str]:
    """The cgroup drivers that the kubelet and the container runtime use; empty if unknown."""
    kubelet, runtime = simple_yaml.scalar(kubelet_settings.config(), "cgroupDriver"), ""
    client = cri.local(containers.TIMEOUT)
    with suppress(KubeopsError):  # a runtime that is down is reported by the facts
        runtime = cri.containerd_driver(client.info().get("config", ""))
    return {"kubelet": kubelet, "runtime": runtime}


def memory(text: str) -> dict[str, int]:
    """Total and available memory in MiB, from /proc/meminfo."""
    return {
        name: int(found[1]) // 1024 if (found := re.search(rf"^{key}:\s+(\d+)", text, re.MULTILINE)) else 0
        for name, key in (("total_mib", "MemTotal"), ("available_mib", "MemAvailable"))
    }
