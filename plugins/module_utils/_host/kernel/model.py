# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Kernel settings of a node: desired state, observed state, and file formats. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field

from .accept_ra import Routing
from .swap import Swap

FILE_HEADER = "# Managed by kubeops.cluster\n"

# Paths that prove a module is there when it is built in, or when the node is a container.
EVIDENCE = {
    "br_netfilter": "/proc/sys/net/bridge",
    "nf_conntrack": "/proc/sys/net/netfilter",
    "ip_vs": "/proc/net/ip_vs",
}

# It sorts first, so that it never lowers a value that another file sets at boot.
MINIMUM_FILE = "/etc/sysctl.d/00-kubeops.conf"


@dataclass(frozen=True)
class Wanted:
    """`swap_off` False leaves swap alone. Sysctl values are text as ``sysctl`` prints them.

    `autoloaded_modules` are listed in `modules_file` only if they have to be loaded.
    `minimum_sysctls` are listed in `minimum_file` only if they have to be raised.
    """

    swap_off: bool
    modules: tuple[str, ...]
    modules_file: str
    sysctls: Mapping[str, str]
    sysctl_file: str
    optional_sysctls: frozenset[str] = frozenset()
    autoloaded_modules: tuple[str, ...] = ()
    minimum_sysctls: Mapping[str, int] = field(default_factory=dict)
    minimum_file: str = ""


@dataclass(frozen=True)
class Sysctl:
    """A live key; `value` is None where the kernel does not have it."""

    value: str | None
    writable: bool = True


@dataclass(frozen=True)
class Observed:
    """File contents are None if the file is missing."""

    swap: Swap = field(default_factory=Swap)
    routing: Routing = field(default_factory=Routing)
    effective_modules: frozenset[str] = frozenset()
    sysctls: Mapping[str, Sysctl] = field(default_factory=dict)
    modules_file: str | None = None
    sysctl_file: str | None = None
    minimum_file: str | None = None


def modules_text(modules: tuple[str, ...]) -> str:
    """Content for modules-load.d(5)."""
    return FILE_HEADER + "".join(f"{name}\n" for name in modules)


def sysctl_text(sysctls: Mapping[str, str]) -> str:
    """Content for sysctl.d(5)."""
    return FILE_HEADER + "".join(f"{name} = {sysctls[name]}\n" for name in sorted(sysctls))


def sysctl_path(name: str) -> str:
    """Path below /proc/sys by the rule of sysctl(8): the first separator decides, the other one is literal."""
    dot, slash = name.find("."), name.find("/")
    if slash != -1 and (dot == -1 or slash < dot):
        return "/proc/sys/" + name
    return "/proc/sys/" + name.translate(str.maketrans("./", "/."))


def same_value(left: str | None, right: str) -> bool:
    """Whether two sysctl values are equal; the kernel prints several numbers with tabs."""
    return left is not None and left.split() == right.split()
