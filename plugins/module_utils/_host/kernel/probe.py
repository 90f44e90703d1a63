# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the kernel settings of this node."""

from __future__ import annotations

import os
import platform
from collections.abc import Iterable
from pathlib import Path

from ..._core.files import read_text
from .. import parse
from . import accept_ra, swap
from .model import EVIDENCE, Observed, Sysctl, Wanted, sysctl_path

UNITS = Path("/etc/systemd/system")
GENERATED_UNITS = Path("/run/systemd")


def observe(wanted: Wanted) -> Observed:
    routing = read_routing() if accept_ra.FORWARDING in wanted.sysctls else accept_ra.Routing()
    names = (*wanted.sysctls, *wanted.minimum_sysctls, *map(accept_ra.key, routing.accept_ra))
    return Observed(
        swap=read_swap(),
        routing=routing,
        effective_modules=frozenset(filter(is_effective, (*wanted.modules, *wanted.autoloaded_modules))),
        sysctls={name: read_sysctl(name) for name in names},
        modules_file=read_text(wanted.modules_file),
        sysctl_file=read_text(wanted.sysctl_file),
        minimum_file=read_text(wanted.minimum_file) if wanted.minimum_file else None,
    )


def read_swap() -> swap.Swap:
    """From files alone, because every run on every node reads it."""
    enabled = {link.name for link in UNITS.glob("*.wants/*") if link.suffix == ".swap" or link.name in swap.SERVICES}
    return swap.Swap(
        active=swap.parse_swaps(read_text("/proc/swaps") or ""),
        fstab=read_text(swap.FSTAB) or "",
        generated=tuple(sorted({link.name for link in GENERATED_UNITS.glob(f"generator*/{swap.TARGET}.*/*.swap")})),
        enabled=tuple(sorted(name for name in enabled if not _masked(name))),
        target_masked=_masked(swap.TARGET),
        drop_in=read_text(swap.DROP_IN),
    )


def _masked(unit: str) -> bool:
    return (UNITS / unit).resolve() == Path(os.devnull)


def read_routing() -> accept_ra.Routing:
    routes6 = read_text("/proc/net/ipv6_route") or ""
    default4, default6 = parse.default_route(read_text("/proc/net/route") or ""), parse.default_route6(routes6)
    # A pod's interface may be deleted between the two calls, so a missing file counts as 0.
    paths = Path("/proc/sys/net/ipv6/conf").glob("*/accept_ra")
    return accept_ra.Routing(
        accept_ra={path.parent.name: (read_text(str(path)) or "0").strip() for path in paths},
        advertised=accept_ra.advertised(routes6),
        default4=default4["interface"] if default4 else "",
        default6=default6["interface"] if default6 else "",
    )


def unavailable(modules: Iterable[str]) -> list[str]:
    """Modules that the running kernel neither has nor can load."""
    absent = [name for name in modules if not is_effective(name)]
    loadable = _listed("modules.dep") if absent else set()
    return [name for name in absent if name not in loadable]


def is_effective(module: str) -> bool:
    """Whether the module is loaded, built in, or its function is there without either being visible."""
    name = module.replace("-", "_")
    evidence = EVIDENCE.get(name)
    return (
        Path("/sys/module", name).is_dir()
        or (evidence is not None and Path(evidence).exists())
        or name in _file_systems()
        or name in _listed("modules.builtin")
    )


def _file_systems() -> set[str]:
    return {line.split()[-1] for line in (read_text("/proc/filesystems") or "").splitlines() if line.strip()}


def _listed(index: str) -> set[str]:
    return parse.module_names(read_text(f"/lib/modules/{platform.release()}/{index}") or "")


def read_sysctl(name: str) -> Sysctl:
    path = Path(sysctl_path(name))
    try:
        value = path.read_text().strip()
    except (FileNotFoundError, NotADirectoryError):
        return Sysctl(value=None)
    return Sysctl(value=value, writable=_writable(path))


def _writable(path: Path) -> bool:
    """Root can write every sysctl, unless the kernel, a container's mount or a user namespace keeps it read-only."""
    read_only_mount = bool(os.statvfs(path).f_flag & os.ST_RDONLY)
    return not read_only_mount and bool(path.stat().st_mode & 0o222) and (os.geteuid() != 0 or os.access(path, os.W_OK))
