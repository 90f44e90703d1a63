# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The network settings of a node that affect pods. Read-only."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

from ..._core import files
from ..._core.errors import KubeopsError
from ..._core.runner import Runner
from ..._host.firewall import netlink
from ..._kubeadm import kubelet_settings

TIMEOUT = 5.0
CONFIGURATIONS = "/etc/cni/net.d"
# The files that a runtime loads: https://github.com/containerd/go-cni, loadFromConfDir.
SUFFIXES = (".conf", ".conflist", ".json")
CHAINS = ("INPUT", "FORWARD", "OUTPUT")
BLOCKING = re.compile(r"^-P \w+ DROP$|-j (DROP|REJECT)\b")
NFT_BLOCKING = re.compile(r"\b(drop|reject)\b")
# Tables that iptables, kube-proxy and CNI plugins manage.
KNOWN_TABLES = re.compile(r"\w+ (filter|nat|mangle|raw|security|kube-proxy|flannel-\S+|cali\S*)")
MAX_RULES = 30


def collect(runner: Runner) -> dict[str, Any]:
    """CNI configuration files, MTU by interface, firewall rules that drop packets, and nameservers."""
    directory = Path(CONFIGURATIONS)
    names = sorted(path.name for path in directory.iterdir()) if directory.is_dir() else []
    return {
        "configurations": [name for name in names if name.endswith(SUFFIXES)],
        "mtus": {path.parent.name: int(path.read_text()) for path in Path("/sys/class/net").glob("*/mtu")},
        "filters": [*_iptables(runner), *_nftables(runner)][:MAX_RULES],
        "nameservers": nameservers(files.read_text(_resolv_conf()) or ""),
    }


def _resolv_conf() -> str:
    """The resolv.conf of pods with dnsPolicy Default, such as CoreDNS."""
    found = re.search(r"^resolvConf:[ \t]*[\"']?(\S+?)[\"']?$", kubelet_settings.config(), re.MULTILINE)
    return found[1] if found else "/etc/resolv.conf"


def nameservers(text: str) -> list[str]:
    """The nameservers in a resolv.conf."""
    return re.findall(r"^nameserver\s+(\S+)", text, re.MULTILINE)


def _iptables(runner: Runner) -> list[str]:
    if not runner.which("iptables"):
        return []
    shown = [_output(runner, "iptables", "--wait", "2", "-S", chain) for chain in CHAINS]
    return [line for text in shown for line in text.splitlines() if BLOCKING.search(line)]


def _nftables(runner: Runner) -> list[str]:
    """Blocking rules in tables that Kubernetes does not manage, such as firewalld's."""
    if not runner.which("nft"):
        return []
    # nft 1.0 crashes on listing all tables if a pod has created sets with a newer nft. It can list a single table.
    tables = [f"table {name}" for name in netlink.tables() if not KNOWN_TABLES.fullmatch(name)]
    found = []
    for table in tables:
        shown = _output(runner, "nft", "list", *table.split())
        found += [f"{table}: {line.strip()}" for line in shown.splitlines() if NFT_BLOCKING.search(line)]
    return found


def _output(runner: Runner, *argv: str) -> str:
    try:
        return runner.run(argv, timeout=TIMEOUT, check=False).stdout
    except KubeopsError:
        return ""
