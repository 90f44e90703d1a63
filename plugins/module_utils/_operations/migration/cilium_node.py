# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a node needs to start Cilium's agent beside another pod network, and to be rid of it again."""

from __future__ import annotations

import json
from collections.abc import Iterator
from ipaddress import ip_address, ip_network
from pathlib import Path

from ..._core import files
from ..._core.runner import Runner
from ..reset import ownership
from ..reset import probe as reset_probe
from .network_model import CHOICE_NAME, NETWORK_NAMES, Side

# The suffixes of CNI configurations that are out of use: ours, and that of Cilium's cni-exclusive.
HIDDEN, EXCLUDED = ".kubeops_hidden", ".cilium_bak"
RP_FILTER = Path("/proc/sys/net/ipv4/conf")
STRICT, LOOSE = "1", "2"
# systemd applies it to each interface that appears, as flannel's does after a boot.
LOOSE_FILE = "/run/sysctl.d/99-zzz-kubeops-migration.conf"


def hide_configurations() -> None:
    """No pod may start until the agent has written its own. CRI-O would skip a placeholder that does not work."""
    files.remove(f"{ownership.CNI_CONFIGURATION}/{CHOICE_NAME}")
    for path in reset_probe.configurations():
        path.rename(f"{path}{HIDDEN}")


def show_configurations() -> None:
    """A file that has been written meanwhile is the newer one."""
    for path in Path(ownership.CNI_CONFIGURATION).glob(f"*{HIDDEN}"):
        if path.with_suffix("").exists():
            path.unlink()
        else:
            path.rename(path.with_suffix(""))


def remove_excluded(plugin: str) -> None:
    """The configurations of this pod network, and the migration's copy, that the agent has renamed."""
    for path in Path(ownership.CNI_CONFIGURATION).glob(f"*{EXCLUDED}"):
        if path.stem == CHOICE_NAME:
            files.remove(str(path))
        elif NETWORK_NAMES.get(ownership.pod_network(files.read_text(str(path)) or "")) == plugin:
            files.remove(str(path), backup=True)


def commands(runner: Runner, old: Side) -> Iterator[tuple[str, str]]:
    """For the migration's service, each with the command that reverts it.

    Of the two routes to a changed node, the one that was set last wins. So a host's request may arrive through flannel,
    and its reply leave through Cilium. Such requests come from the first address of a pod CIDR. They are masqueraded,
    or conntrack would miss the reply, and the NetworkPolicy controller would drop the rest as invalid.
    """
    subnet = ip_network(old["subnets"][0])
    mask = ip_address(int(subnet.netmask) | (1 << (subnet.max_prefixlen - old["prefixes"][0])) - 1)
    nat = f"{runner.which('iptables') or 'iptables'} --wait -t nat"
    rule = f"POSTROUTING -s {subnet.network_address}/{mask} -o cilium_host -j MASQUERADE"
    yield f"{nat} -I {rule}", f"{nat} -D {rule}"
    # The agent sets rp_filter to 0 for all, so that each interface's value counts.
    shown = runner.run(["ip", "-json", "route", "show", "root", str(subnet)]).stdout
    routes = json.loads(shown.strip() or "[]")
    overall = _mode("all")
    for name in sorted({route["dev"] for route in routes if "gateway" in route}):
        if STRICT in (own := _mode(name), overall):
            setting = f"net/ipv4/conf/{name}/rp_filter"
            keep = f"mkdir -p {Path(LOOSE_FILE).parent}; echo {setting}={LOOSE} >> {LOOSE_FILE}"
            yield (
                f"-/bin/sh -c '{keep}; echo {LOOSE} > /proc/sys/{setting}'",
                f"/bin/sh -c 'rm -f {LOOSE_FILE}; echo {own} > /proc/sys/{setting}'",
            )


def _mode(interface: str) -> str:
    return (files.read_text(f"{RP_FILTER}/{interface}/rp_filter") or "").strip()


def restore_rp_filter(runner: Runner) -> None:
    """After the agent's file in /etc/sysctl.d has been removed."""
    runner.run(["sysctl", "--system", "--pattern", r"^net\.ipv4\.conf\.all\.rp_filter"], check=False)
