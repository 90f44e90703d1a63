# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Where swap comes from, and the steps that keep it off after a reboot. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass

from ..._core.plan import Step
from .actions import DISABLE, MASK, REMOVE, SWAPOFF, UNMASK, WRITE

FSTAB = "/etc/fstab"
FSTAB_MARK = "# swap off (kubeops.cluster): "
# systemd-gpt-auto-generator and zram-generator attach their units to this target. The former activates a swap
# partition only if fstab lists no swap (add_partition_swap in systemd's gpt-auto-generator.c). Its unit may have
# another name after each boot, so the target is masked instead of the unit.
TARGET = "swap.target"
# Services that run swapon themselves: Raspberry Pi OS, Debian's zram-tools, Ubuntu, and Fedora before 33.
SERVICES = ("dphys-swapfile.service", "zramswap.service", "zram-config.service", "zram-swap.service")
# For swap from any other source, such as rc.local or a cloud agent.
DROP_IN = "/etc/systemd/system/kubelet.service.d/15-kubeops-swap.conf"
DROP_IN_TEXT = "# Managed by kubeops.cluster\n[Service]\nExecStartPre=-/sbin/swapoff --all\n"
AT_BOOT = "would turn swap on at the next boot, and the kubelet does not start with swap"
# In the kubelet's configuration, or among its flags.
TOLERATED = re.compile(r"""^\s*"?failSwapOn"?: *false|^[^#\n]*--fail-swap-on=false""", re.MULTILINE)


@dataclass(frozen=True)
class Swap:
    """active: devices and files in /proc/swaps. generated: units that generators attach to TARGET.

    enabled: swap units and SERVICES that are enabled. drop_in: content of DROP_IN, None if it is missing.
    """

    active: tuple[str, ...] = ()
    fstab: str = ""
    generated: tuple[str, ...] = ()
    enabled: tuple[str, ...] = ()
    target_masked: bool = False
    drop_in: str | None = None

    @property
    def at_boot(self) -> tuple[str, ...]:
        """Units that would turn swap on at the next boot."""
        return (*(() if self.target_masked else self.generated), *self.enabled)


def turn_off(seen: Swap) -> Iterator[Step]:
    """No steps on a node without any swap. The target is masked first, so an interrupted run is safe to reboot."""
    configured = fstab_swaps(seen.fstab)
    if not (seen.active or configured or seen.at_boot or seen.drop_in is not None):
        return
    if not seen.target_masked:
        yield Step(MASK, TARGET, f"{', '.join(seen.generated) or 'a systemd generator'} {AT_BOOT}")
    for unit in seen.enabled:
        yield Step(DISABLE, unit, f"it {AT_BOOT}")
    if seen.drop_in != DROP_IN_TEXT:
        yield Step(WRITE, DROP_IN, "turns swap off each time the kubelet starts", {"content": DROP_IN_TEXT})
    if configured:
        yield Step(WRITE, FSTAB, "has swap: " + ", ".join(configured), {"content": without_swap(seen.fstab)})
    for name in seen.active:
        yield Step(SWAPOFF, name, "swap is active")


def stops_kubelet(seen: Swap, kubelet_config: str) -> tuple[str, ...]:
    """The swap that would keep a kubelet with this configuration and these flags from starting after a reboot."""
    if seen.drop_in is not None or TOLERATED.search(kubelet_config):
        return ()
    return (*(() if seen.target_masked else fstab_swaps(seen.fstab, at_boot=True)), *seen.at_boot)


def tolerate(seen: Swap) -> Iterator[Step]:
    """Undo what would block the operator's swap. The drop-in shows that the mask is ours, so it is removed last."""
    if seen.drop_in is None:
        return
    if seen.target_masked:
        yield Step(UNMASK, TARGET, "swap is tolerated")
    yield Step(REMOVE, DROP_IN, "swap is tolerated")


def parse_swaps(text: str) -> tuple[str, ...]:
    """Devices and files in /proc/swaps."""
    return tuple(line.split()[0].replace("\\040", " ") for line in text.splitlines()[1:] if line.strip())


def fstab_swaps(text: str, *, at_boot: bool = False) -> tuple[str, ...]:
    """First fields of the swap lines in fstab(5). at_boot: without those that have the option noauto."""
    lines = [line.split() for line in text.splitlines() if _is_swap(line)]
    return tuple(fields[0] for fields in lines if not (at_boot and "noauto" in "".join(fields[3:4]).split(",")))


def without_swap(text: str) -> str:
    """fstab(5) with its swap lines commented out, and all other lines unchanged."""
    lines = text.splitlines(keepends=True)
    return "".join(FSTAB_MARK + line if _is_swap(line) else line for line in lines)


def _is_swap(line: str) -> bool:
    fields = line.split()
    return len(fields) >= 3 and not fields[0].startswith("#") and fields[2] == "swap"
