# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probes everything on a machine that a reset may have to remove. Changes nothing."""

from __future__ import annotations

import glob
import json
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from ..._core import files, mount_table, paths
from ..._core.errors import KubeopsError
from ..._core.runner import Runner
from ..._etcd import ondisk, service_data
from ..._host import cloud_init
from ..._host.files.probe import prunable
from ..._host.firewall import manage, netlink
from ..._host.runtime import cri
from ..._host.runtime.model import RUNTIMES
from ..._host.systemd.probe import read_units
from ..._kube import static_pod
from . import cilium, kubelet_root, mounts, ownership
from .plan import Observed, Pod

TIMEOUT = 30.0
STAMP = f"{'[0-9]' * 8}T{'[0-9]' * 6}Z"
# What etcd, and a restore or a rescue of ours, have in a data directory; and the data that a reset set aside.
ETCD_DATA = (
    "/member", f"/member.{STAMP}", "/restored", "/restored.json", "/restored.[0-9]*.partial",
    f"/{paths.SALVAGE_PREFIX}*", f"/{paths.FIRST_MEMBER_PREFIX}*", f".{STAMP}",
)  # fmt: skip
# These names are ordinary words, and the directory may be shared. They count if empty, or with one of these entries.
ETCD_CONTENTS = {"member": ("snap", "wal", "wal.tmp"), "restored": ("restored.json",)}
METRICS = ("kubeops_etcd_backup*.prom", "kubeops_certificates.prom")
FAMILIES = ("-4", "-6")


@dataclass(frozen=True)
class Request:
    """Directories that variables name: of etcd's data, and of the node exporter's textfile collector."""

    etcd_data_dirs: Sequence[str] = ()
    metric_dirs: Sequence[str] = ()


def observe(runner: Runner, request: Request) -> Observed:
    """Probe the machine once."""
    certain, guessed = _etcd_data(request.etcd_data_dirs)
    kubelet_state = kubelet_root.state()
    return Observed(
        units=read_units(runner, tuple(ownership.UNITS)),
        pods=tuple(pods(runner)),
        mounts=mounted(),
        interfaces=tuple(interfaces(runner)),
        detaching=tuple(cilium.detaching(runner)),
        has_tc=bool(runner.which("tc")),
        tunnel_in_use=bool(runner.run(["ip", "-4", "address", "show", ownership.IPIP_TUNNEL], check=False).stdout),
        routes=tuple(routes(runner)),
        saved=saved_rules(runner),
        tables=netlink.tables(),
        sets=netlink.sets() if Path("/sys/module/ip_set").exists() else (),
        files=(*certain, *_metrics(request.metric_dirs), *_places(ownership.PLACES)),
        etcd_data=guessed,
        beside_etcd=tuple(sorted({*map(str, contents(paths.ETCD_DATA))} - {*certain, *guessed})),
        etcd_runs=any(service_data.is_in_use(path.removesuffix("/member")) for path in guessed),
        kubelet_state=kubelet_state,
        linked_state=kubelet_root.behind_links(kubelet_state),
        cni={str(path): files.read_text(str(path)) or "" for path in configurations()},
        cni_state=tuple(_found(f"{ownership.CNI_STATE}/{part}/*" for part in ("networks", "results"))),
        hosts=files.read_text(ownership.HOSTS) or "",
        hosts_templates={path: files.read_text(path) or "" for path in cloud_init.TEMPLATES.values()},
        kubelet_unit=files.read_text(ownership.LOCAL_KUBELET_UNIT) or "",
        opened=manage.removal(runner),
    )


def mounted() -> tuple[str, ...]:
    """Mount points as this process sees them."""
    found = mounts.points(mount_table.read())
    real = {str(Path(directory).resolve()): directory for directory in ownership.MAY_BE_LINKS}
    return mounts.renamed(found, {path: link for path, link in real.items() if path != link})


def socket(runner: Runner) -> str:
    """The one that the kubelet is told, else of a container runtime that runs; empty where there is none."""
    endpoint = cri.kubelet_socket()
    known = [runtime for runtime in RUNTIMES.values() if endpoint in ("", runtime.socket, f"/var{runtime.socket}")]
    found = (
        endpoint or runtime.socket
        for runtime in known
        if Path(runtime.socket).exists() or (endpoint and runner.which(runtime.binary))
    )
    return next(found, endpoint if endpoint and Path(endpoint).exists() else "")


def contents(directory: str) -> list[Path]:
    """What to delete from a directory that is kept."""
    try:
        found = sorted(Path(directory).iterdir())
    except (FileNotFoundError, NotADirectoryError):
        return []
    return [path for path in found if path.name not in ownership.KEPT_NAMES and str(path) not in ownership.KEPT]


def matching(target: str) -> list[Path]:
    """What the target of a step stands for."""
    if target.endswith("/*"):
        return contents(target[:-2])
    return [Path(path) for path in _found([target])] if target.endswith("*") else [Path(target)]


def pods(runner: Runner) -> Iterator[Pod]:
    """Those of the container runtime's CRI, which has no other containers than those of pods."""
    endpoint = socket(runner)
    if not endpoint:
        return
    try:
        listed = cri.Client(endpoint).sandboxes()
    except KubeopsError as error:
        # Without a kubelet's configuration, a runtime may well be without its CRI, as Docker's containerd is.
        if cri.kubelet_socket():
            raise KubeopsError(
                "the container runtime is not responding, so pods may still be running on this node",
                seen=f"{endpoint}: {error.seen}",
                fix="start it (systemctl start containerd), then run again",
            ) from error
        return
    yield from (Pod(found.id, found.namespace, found.name, found.source) for found in listed)


def interfaces(runner: Runner) -> list[str]:
    """The names of all network interfaces."""
    return [link["ifname"] for link in json.loads(runner.run(["ip", "-json", "link", "show"]).stdout or "[]")]


def routes(runner: Runner) -> Iterator[tuple[str, str]]:
    """The destination and the protocol of each route."""
    for family in FAMILIES:
        shown = runner.run(["ip", "-json", family, "route", "show"], check=False).stdout
        for entry in json.loads(shown.strip() or "[]"):
            yield entry["dst"], str(entry.get("protocol", ""))


def saved_rules(runner: Runner) -> dict[str, str]:
    """Both of iptables' backends, where a machine has both: a pod network may have taken the other one."""
    found = {}
    for family in ("iptables", "ip6tables"):
        both = [name for name in (f"{family}-nft", f"{family}-legacy") if runner.which(f"{name}-save")]
        for name in both or [name for name in (family,) if runner.which(f"{name}-save")]:
            found[name] = runner.run([f"{name}-save"], check=False, timeout=TIMEOUT).stdout
    return found


def _etcd_data(given: Iterable[str]) -> tuple[tuple[str, ...], tuple[str, ...]]:
    """Data that kubeadm's manifest or the settings of our unit name, and what else looks like data of etcd."""
    ours = prunable([ondisk.ENVIRONMENT], ())
    flag_sets = [
        ondisk.configured_flags(by_manifest=True),
        ondisk.configured_flags(by_manifest=False) if ours else static_pod.StaticPod(),
    ]
    named = [flags.data_dir for flags in flag_sets if flags.data_dir]
    logs = [f"{flags.argument('wal-dir')}/*.wal" for flags in flag_sets if flags.argument("wal-dir")]
    certain = (*etcd_files(named), *_found(logs))
    guessed = etcd_files([paths.ETCD_DATA, *given])
    return certain, tuple(path for path in guessed if path not in certain)


def etcd_files(directories: Iterable[str]) -> Iterator[str]:
    """What belongs to etcd in and beside these data directories. A blank variable names no directory."""
    unique = dict.fromkeys(directory.rstrip("/") for directory in directories if directory)
    for path in _found(f"{glob.escape(directory)}{pattern}" for directory in unique for pattern in ETCD_DATA):
        expected, names = ETCD_CONTENTS.get(Path(path).name), {entry.name for entry in contents(path)}
        if not expected or names.intersection(expected) or not (names or Path(path).is_file()):
            yield path


def _metrics(directories: Iterable[str]) -> Iterator[str]:
    return _found(f"{glob.escape(directory)}/{name}" for directory in directories if directory for name in METRICS)


def configurations() -> list[Path]:
    """As libcni reads them."""
    found = Path(ownership.CNI_CONFIGURATION).glob("*")
    return sorted(path for path in found if path.suffix in (".conf", ".conflist", ".json"))


def _places(places: Iterable[ownership.Place]) -> Iterator[str]:
    for place in places:
        if place.beside and not prunable([place.beside], ()):
            continue
        if place.pattern.endswith("/*") and not place.marked:
            if contents(place.pattern[:-2]):
                yield place.pattern
        else:
            yield from prunable([place.pattern], ()) if place.marked else _found([place.pattern])


def _found(patterns: Iterable[str]) -> Iterator[str]:
    """Broken links are found, too."""
    for pattern in patterns:
        yield from sorted(glob.glob(pattern))  # noqa: PTH207 - patterns are absolute
