# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes a node's damaged files again, and restarts what does not work. Replaced files are kept."""

from __future__ import annotations

import base64
import stat
import zlib
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any

from ..._core import clock, files, paths
from ..._core.errors import KubeopsError
from ..._core.runner import Runner
from ..._host import static_pods
from ..._host.systemd.probe import read_units
from ..._kubeadm import containers, failure, kubelet_unit
from ..ca_rotation.model import KEY_PLACE
from . import in_vain, installed, survey
from .model import (
    API_SERVER,
    BALANCERS,
    CONTROLLER_MANAGER,
    COPY,
    ETCD,
    GENERATE,
    INSTALL,
    ISSUE,
    KUBELET,
    NEEDS,
    PENDING,
    REMOVE,
    RUNTIME,
    STATIC_PODS,
    UNSET,
    Difference,
    dependents,
)
from .wanted import Wanted

HEALTH_SECONDS = 120.0
STOP_SECONDS = 5


def export(difference: Difference) -> dict[str, dict[str, Any]]:
    """On a donor: content and mode by path. Empty if its copy is not the recorded one."""
    found = {}
    for path in difference.source.split() if difference.remedy == COPY else [difference.path]:
        content = files.read_bytes(path)
        if not content or (difference.remedy == INSTALL and not installed.matches(content, difference.source)):
            return {}
        packed = base64.b64encode(zlib.compress(content, 1)).decode("ascii")
        found[path] = {"content": packed, "mode": stat.S_IMODE(Path(path).stat().st_mode) & 0o755}
    return found


def write(
    runner: Runner, differences: Sequence[Difference], copies: Mapping[str, Any], wanted: Callable[[], Wanted]
) -> None:
    """Copies come first, because kubeadm and the CAs may be among them."""
    _record_restarts(differences)
    for difference in (candidate for candidate in differences if candidate.remedy in (COPY, INSTALL)):
        for path in difference.source.split() if difference.remedy == COPY else [difference.path]:
            content = zlib.decompress(base64.b64decode(copies[path]["content"]))
            if difference.remedy == INSTALL and not installed.matches(content, difference.source):
                raise KubeopsError(f"the copy of {path} has the wrong checksum", fix="reinstall its package")
            _write(path, content, copies[path]["mode"] & 0o755)
    for phase in dict.fromkeys(repair.source for repair in differences if repair.remedy == ISSUE):
        for path, content in wanted().issued(phase).items():
            _write(path, content, 0o644 if path.endswith(".crt") else 0o600)
    for difference in differences:
        if difference.remedy == GENERATE:
            _write(difference.path, wanted().text(difference.path).encode(), 0o600)
        elif difference.remedy == REMOVE:
            _remove(Path(difference.path))
        elif difference.remedy == UNSET:
            _unset(runner, difference.source)
    _clear_starts(runner, [name for name in BALANCERS if any(repair.component == name for repair in differences)])


def _record_restarts(differences: Sequence[Difference]) -> None:
    Path(paths.RUN).mkdir(mode=0o700, parents=True, exist_ok=True)
    due = {*survey.pending(), *to_restart(differences)}
    if any(difference.component in (ETCD, API_SERVER) for difference in differences) and not survey.healthy(API_SERVER):
        due.add(KUBELET)  # its watches are in a long back-off, and until that ends, its pods stay not Ready
    files.write_atomic(PENDING, "\n".join(sorted(due)), mode=0o600)


def _clear_starts(runner: Runner, units: Sequence[str]) -> None:
    """The module load_balancer is about to start them. That would wait for a hanging start, or hit the start limit."""
    for name, state in read_units(runner, units).items():
        if not state.active:
            runner.run(["systemctl", "stop", name], timeout=kubelet_unit.TIMEOUT_SECONDS, check=False)
            runner.run(["systemctl", "reset-failed", name], check=False)


def to_restart(differences: Sequence[Difference]) -> set[str]:
    """The components that may be running with wrong settings, and so need a restart even if they look healthy (pure).

    One that runs although its file is damaged has read that file before the damage.
    """
    found = {
        difference.component
        for difference in differences
        if not difference.damaged or difference.component in (RUNTIME, KUBELET)
    }
    found |= {difference.component for difference in differences if difference.source.startswith("kubeconfig ")}
    if any(difference.path in (KEY_PLACE.cert, KEY_PLACE.key) for difference in differences):
        found.add(CONTROLLER_MANAGER)
    return found & {RUNTIME, KUBELET, *STATIC_PODS, *BALANCERS}


def _unset(runner: Runner, name: str) -> None:
    Path(paths.BACKUPS).mkdir(mode=0o700, parents=True, exist_ok=True)
    kept = f"{paths.BACKUPS}/systemd-environment.{clock.now():%Y%m%dT%H%M%S.%fZ}"
    files.write_atomic(kept, f"{name}={survey.environment(runner).get(name, '')}\n", mode=0o600)
    runner.run(["systemctl", "unset-environment", name])


def _remove(path: Path) -> None:
    """The kubelet generates its serving certificate only if the key is missing too."""
    pair = path.is_relative_to(paths.KUBELET_PKI) and path.suffix != ".pem"
    for file in (path.with_suffix(".crt"), path.with_suffix(".key")) if pair else (path,):
        files.remove(str(file), backup=True)


def _write(path: str, content: bytes, mode: int) -> None:
    Path(path).parent.resolve().mkdir(mode=0o755, parents=True, exist_ok=True)  # a link may have lost its target
    if Path(path).is_dir():
        Path(path).rmdir()  # a runtime creates an empty directory for a missing file that it mounts
    if files.read_bytes(path) != content or stat.S_IMODE(Path(path).stat().st_mode) != mode:
        files.write_atomic(path, content, mode=mode, backup=True, follow=True)


def restart(runner: Runner, group: str, repaired: Sequence[Difference]) -> list[str]:
    """Restart what is pending or still fails, and wait until it works. Returns the components."""
    began, pods, units = clock.now().timestamp(), survey.expected_pods(group), survey.units()
    ignored = set(NEEDS) - dependents({*(difference.component for difference in repaired), *survey.pending()})
    due = {*survey.pending(), *survey.failing(runner, pods)} - ignored
    runner.run(["systemctl", "daemon-reload"], timeout=kubelet_unit.TIMEOUT_SECONDS)
    try:
        for name in (name for name in (RUNTIME, *BALANCERS) if name in due and name in units):
            _restart_units(runner, units[name])
    except KubeopsError:
        in_vain.record(repaired, survey.collect(runner, group, ""))
        raise
    if due - set(BALANCERS):
        clock.until(lambda: survey.healthy(RUNTIME), HEALTH_SECONDS)
        _restart_kubelet(runner, [name for name in pods if name in due])
    files.remove(PENDING)
    left = clock.watch(
        lambda: {name: why for name, why in survey.failing(runner, pods).items() if name not in ignored},
        lambda found: not found,
        HEALTH_SECONDS,
    )
    in_vain.record(repaired, survey.collect(runner, group, ""))
    for name, why in left.items():
        fix = f"run diagnose_cluster again; the replaced files are in {paths.BACKUPS}"
        if name in (KUBELET, *pods):
            raise failure.observe(runner, name, began).error(name, f"still {why} after the repair", fix)
        raise KubeopsError(f"{name} still {why} after the repair", fix=fix)
    return sorted(due)


def _restart_units(runner: Runner, names: Sequence[str]) -> None:
    runner.run(["systemctl", "reset-failed", *names], check=False)  # a crash loop has used up its start limit
    runner.run(["systemctl", "enable", *names], check=False)
    runner.run(["systemctl", "restart", *names], timeout=kubelet_unit.TIMEOUT_SECONDS)


def _restart_kubelet(runner: Runner, pods: Sequence[str]) -> None:
    """As StaticPod.replace_offline: it forgets its back-off, and does not wait for an API server without etcd."""
    stopped = {*pods, API_SERVER} if ETCD in pods else set(pods)
    try:
        if stopped:
            kubelet_unit.stop(runner)
        for name in (name for name in reversed(STATIC_PODS) if name in stopped):
            containers.stop(name, STOP_SECONDS)
        static_pods.stop_sandboxes(sorted(stopped))
    finally:
        _restart_units(runner, [KUBELET])
