# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether a node must reboot to use its installed updates."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import TypedDict

from .._core import files
from .._core.errors import KubeopsError
from .._core.runner import Runner
from .._version.version import numbers, sort_key

# On Debian and Ubuntu, packages request a reboot with the first file, and add their name to the second.
FLAG, FLAG_PACKAGES = "/run/reboot-required", "/run/reboot-required.pkgs"
DPKG_STATUS = "/var/lib/dpkg/status"
KERNEL = "vmlinuz-"
# A package and its change. A Debian package has the kernel's version in its name, and an RPM package as its version.
KERNEL_PACKAGE = re.compile(
    r"(?:linux-image|proxmox-kernel)(?:-unsigned)?-(\d+\.\d+\S*) "
    r"|kernel(?:-(?:ml|lt|uek|rt|64k))?(?:-core)? to (?:\d+:)?(\S+)"
)
TIMEOUT_SECONDS = 120.0
# https://github.com/liske/needrestart/blob/master/README.batch.md
NEEDRESTART = ("needrestart", "-b", "-k", "-w", "-l", "-r", "l")
NEEDRESTART_DROP_INS = "/etc/needrestart/conf.d"
# dnf/cli/cli.py in dnf 4, and libdnf5-cli/argument_parser.cpp in dnf 5.
NO_PLUGIN = re.compile("No such command|Unknown argument")
SAYS = {
    "NEEDRESTART-KSTA: 2": "needrestart: a newer build of the kernel is installed",
    "NEEDRESTART-KSTA: 3": "needrestart: a newer kernel is installed",
    "NEEDRESTART-UCSTA: 2": "needrestart: newer microcode is installed",
    # needrestart may not restart these. A container runtime is left out: it is listed for as long as old pods run.
    "NEEDRESTART-SVC: haproxy.service": "needrestart: haproxy uses outdated libraries",
    "NEEDRESTART-SVC: keepalived.service": "needrestart: keepalived uses outdated libraries",
}


class Kernels(TypedDict):
    """The kernel's release now, and after a reboot."""

    running: str
    next: str


def reasons(runner: Runner) -> list[str]:
    """Why the node must reboot; empty if it need not.

    Updates from before the last boot are ignored, because another reboot would not change anything.
    """
    return [*_flagged(), *_newer_kernel(), *(_needrestart(runner) if _has_apt(runner) else _needs_restarting(runner))]


def _has_apt(runner: Runner) -> bool:
    return runner.which("apt-get") is not None


def _flagged() -> Iterator[str]:
    if Path(FLAG).exists():
        packages = sorted(set((files.read_text(FLAG_PACKAGES) or "").split()))
        yield f"{FLAG}: {', '.join(packages)}" if packages else f"{FLAG} exists"


def _installed() -> dict[str, float]:
    return {path.name[len(KERNEL) :]: path.stat().st_ctime for path in Path("/boot").glob(f"{KERNEL}*")}


def kernels(packages: Iterable[Mapping[str, str]]) -> Kernels:
    """packages: the steps of a package update that is still to come."""
    return {"running": os.uname().release, "next": newest_kernel(_installed(), packages)}


def newest_kernel(installed: Iterable[str], packages: Iterable[Mapping[str, str]]) -> str:
    """The kernel that boot loaders choose by default; empty if the node has none of its own (pure)."""
    steps = (f"{step['target']} {step['reason']}" for step in packages if step["action"] != "remove")
    coming = [found[1] or found[2] for found in map(KERNEL_PACKAGE.match, steps) if found]
    return max([*installed, *coming], key=numbers, default="")


def _newer_kernel() -> Iterator[str]:
    kernel = newer_kernel(os.uname().release, _installed(), started_at())
    if kernel:
        yield f"kernel {kernel} was installed since the last boot"


def newer_kernel(running: str, installed: Mapping[str, float], started: float) -> str:
    """The newest kernel installed since boot, unless a newer one is running; empty if there is none (pure).

    installed: installation time by version. A new build may have the same version as the running kernel.
    """
    came = [version for version, at in installed.items() if at > started and sort_key(version) >= sort_key(running)]
    return max(came, key=sort_key, default="")


def _needrestart(runner: Runner) -> list[str]:
    if not runner.which(NEEDRESTART[0]) or Path(DPKG_STATUS).stat().st_mtime < started_at():
        return []
    return parse_needrestart(runner.run(NEEDRESTART, timeout=TIMEOUT_SECONDS).stdout)


def parse_needrestart(output: str) -> list[str]:
    """Reasons in the output of its batch mode (pure)."""
    return [SAYS[line.strip()] for line in output.splitlines() if line.strip() in SAYS]


def _needs_restarting(runner: Runner) -> list[str]:
    """Ask dnf's needs-restarting plugin, which may not be installed. That of dnf 5 would load all repositories."""
    result = runner.run(
        ["dnf", "--disablerepo=*", "needs-restarting", "--reboothint"], check=False, timeout=TIMEOUT_SECONDS
    )
    found = parse_needs_restarting(result.stdout)
    if result.rc and not found and not NO_PLUGIN.search(result.stderr):
        raise KubeopsError(
            "it is unknown whether this node needs a reboot",
            seen=f"dnf needs-restarting exited with {result.rc}: {result.stderr.strip()}",
            fix="correct that error on the node, and run again",
        )
    return found


def parse_needs_restarting(output: str) -> list[str]:
    """Reasons in the output of dnf needs-restarting --reboothint (pure)."""
    if "Reboot is required" not in output:
        return []
    return [f"updated since the last boot: {', '.join(re.findall(r'^ +[*] (.+)$', output, re.MULTILINE))}"]


def started_at() -> float:
    """The start time of PID 1 of the machine or the node container, in seconds since the epoch."""
    started = int((files.read_text("/proc/1/stat") or "").rpartition(")")[2].split()[19])
    boot = re.search(r"^btime (\d+)", files.read_text("/proc/stat") or "", re.MULTILINE)
    return int(boot[1] if boot else 0) + started / os.sysconf("SC_CLK_TCK")
