# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads what check_cluster needs about a node. Changes nothing."""

from __future__ import annotations

import os
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any

from ..._core import clock, files, http, paths, side_by_side
from ..._core.errors import KubeopsError
from ..._core.runner import Runner
from ..._etcd import identity, programs, restore, unmanaged
from ..._etcd.ship import unit
from ..._host.systemd.probe import read_units
from ..._kube import static_pod
from ..._kubeadm import backup_traits, lock_record, run_record
from ..._pki import check, load
from ..diagnosis.node import memory
from ..node_facts import DISKS, disk_space, probe_node
from ..upgrade import node as upgrades
from ..verify import paths as pod_paths
from . import backups, etcd_metrics, offsite, protection, renewal

SECTIONS = ("binaries", "runtime", "cgroup")
METRICS_SECONDS = 5.0


def look(runner: Runner, options: Mapping[str, Any]) -> dict[str, Any]:
    """Return the module's health result, by section; notes says why a section is missing."""
    parts: dict[str, Callable[[], Any]] = {
        "use": lambda: use(options["disks"]),
        "etcd": lambda: _etcd(options["etcd_metrics"]),
        "certificates": lambda: _certificates(options["certificates"]),
        "backups": lambda: backups.in_directory(options["backup_directory"], options["cluster_name"]),
        "backup_timer": lambda: _timer(runner),
        "restore": lambda: _restore(runner),
        "offsite": lambda: options["target_credentials"] and offsite.look(runner, options["target_credentials"]),
        "kubernetes_cas": lambda: list(identity.fingerprints(files.read_bytes(paths.CA_CERT) or b"")),
        "traits": backup_traits.observe,
        "running": lambda: upgrades.running(runner, options["facts"] or probe_node(runner, SECTIONS)),
        "protection": protection.look,
        "renewal": lambda: renewal.look(runner),
        "runs": run_record.on_node,
        "lock": lock_record.held,
        "paths": lambda: pod_paths.look(options["paths"]) if options["paths"] else [],
    }
    found, notes = side_by_side.read(parts)
    return {**found, "notes": notes}


def use(disks: Sequence[str]) -> dict[str, Any]:
    """Usage in percent. CPU is the 15-minute load average, which this check itself hardly affects."""
    seen = memory(files.read_text("/proc/meminfo") or "")
    places = {path: disk_space(path) for path in (*DISKS, *disks)}
    full = {path: percent(space["total_mib"] - space["free_mib"], space["total_mib"]) for path, space in places.items()}
    fullest = max(full, key=lambda path: full[path])
    return {
        "cpu_percent": percent(os.getloadavg()[2], len(os.sched_getaffinity(0))),
        "memory_percent": percent(seen["total_mib"] - seen["available_mib"], seen["total_mib"]),
        "disk_percent": full[fullest],
        "disk": fullest,
    }


def percent(part: float, whole: float) -> float:
    """Return 0 if whole is 0."""
    return round(100 * part / whole, 1) if whole else 0.0


def _etcd(url: str) -> dict[str, float]:
    """Empty if the node has no etcd member."""
    manifest = files.read_text(f"{paths.MANIFESTS}/etcd.yaml")
    if manifest is not None:
        metrics_urls = static_pod.parse(manifest).argument("listen-metrics-urls", static_pod.ETCD_METRICS)
        url = metrics_urls.partition(",")[0]
    if not url:
        return {}
    client: Mapping[str, Any] = {"insecure": True}
    other = None if manifest else unmanaged.from_environment(files.read_text(unmanaged.ENVIRONMENT) or "")
    if other and not Path(paths.ETCD_ROLE_PKI).exists():
        url, client = other.metrics_url or other.client_url, other.client
    answer = http.request(f"{url}/metrics", timeout=METRICS_SECONDS, **client)
    if answer.status != 200:
        raise KubeopsError(f"{url}/metrics returned HTTP {answer.status}")
    return etcd_metrics.read(answer.text)


def _restore(runner: Runner) -> dict[str, str]:
    """The message and the fix, if a restore would not find its binary for this node's etcd static pod."""
    if not programs.static_pod_image():
        return {}
    source = programs.Source(runner)
    try:
        with source.located([programs.RESTORER]) as found:
            restore.require_bump(source, found[programs.RESTORER])
    except KubeopsError as error:
        return {"message": f"{error.what} ({error.seen})", "fix": error.fix}
    return {}


def _certificates(options: Mapping[str, Any]) -> list[dict[str, Any]]:
    """The rows of cert_check, without the fields that only its full report shows."""
    if not load.HAS_CRYPTOGRAPHY:
        raise KubeopsError("the Python library cryptography is missing on the node")
    rows = check.check({**check.OF_NODE, **options}, clock.now())["certificates"]
    return [{name: row[name] for name in ("name", "path", "verdict", "reasons", "seconds_left")} for row in rows]


def _timer(runner: Runner) -> str:
    """The state of the backup timer: missing, stopped, failing, or running."""
    timer, service = read_units(runner, [Path(path).name for path in (unit.TIMER, unit.SERVICE)]).values()
    if not timer.loaded:
        return "missing"
    if not (timer.active and timer.enabled):
        return "stopped"
    return "failing" if service.active_state == "failed" else "running"
