# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Links, addresses, routes, neighbors, queues, netfilter rules and sysctls. Read-only."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

from ...._core import paths
from ...._core.runner import Runner
from .. import rulesets
from . import settings
from .model import Link, Network, Port, Ruleset, Sysctls

# Enough for the routes to about 600 nodes.
MAX_TEXT = 32 * 1024
MAX_RULES = 400
FLANNEL_SUBNET = "/run/flannel/subnet.env"
NETWORK_FILES = (
    "/etc/systemd/network/*", "/etc/systemd/network/*.d/*", "/etc/netplan/*.yaml", "/etc/network/interfaces",
    "/etc/network/interfaces.d/*", "/etc/NetworkManager/system-connections/*", "/etc/sysconfig/network-scripts/ifcfg-*",
)  # fmt: skip
SYSCTL_FILES = ("/etc/sysctl.conf", "/etc/sysctl.d/*.conf", "/run/sysctl.d/*.conf", "/usr/lib/sysctl.d/*.conf")
SYSCTLS = (
    "net/core/*", "net/ipv4/*", "net/bridge/*", "net/netfilter/*", "net/ipv4/neigh/default/gc_thresh*",
    "net/ipv6/conf/all/forwarding", "net/ipv6/conf/all/disable_ipv6", "fs/inotify/*", "fs/file-max", "fs/nr_open",
    "fs/mount-max", "kernel/pid_max", "kernel/threads-max", "kernel/keys/*max*", "user/max_*", "vm/max_map_count",
)  # fmt: skip
PER_LINK = (
    "forwarding", "rp_filter", "arp_ignore", "arp_filter", "arp_announce", "proxy_arp", "route_localnet",
    "accept_local", "src_valid_mark", "drop_unicast_in_l2_multicast", "promote_secondaries",
)  # fmt: skip
# Keys, and counters.
NOT_SETTINGS = re.compile(r"_key$|secret|_count$(?<!map_count)")
# Each pod has one of these.
POD_LINKS = ("veth", "cali", "lxc")
# The chains for single Services and pods.
GENERATED = re.compile(r"(:|-A )(KUBE-(SVC|SEP|EXT|SVL|FW|XLB)-|CNI-|cali)|-A KUBE-(SERVICES|NODEPORTS) ")
USUAL_QDISCS = re.compile(r"qdisc (noqueue|mq|fq_codel|fq|pfifo_fast) ")


def collect(runner: Runner) -> Network:
    """A pod's result is written after its rules and its veth, and its veth is deleted first. Hence the order."""
    ports = dict(_ports())
    netfilter = list(_netfilter(runner))
    links = parse_links(runner.run(["ip", "-json", "-details", "address"], timeout=rulesets.TIMEOUT).stdout)
    tunnels = [name for name, link in links.items() if link["kind"] == "vxlan"]
    qdiscs = [line for line in rulesets.output(runner, "tc", "qdisc").splitlines() if not USUAL_QDISCS.match(line)]
    subnet = re.search(r"^FLANNEL_SUBNET=(\S+)", settings.text(FLANNEL_SUBNET), re.MULTILINE)

    def table(*argv: str, without: str = "^$") -> str | None:
        if "-6" in argv and not Path("/proc/net/if_inet6").exists():
            return ""  # the kernel runs without IPv6
        shown = runner.run(argv, timeout=rulesets.TIMEOUT, check=False)
        found = "\n".join(" ".join(line.split()) for line in shown.stdout.splitlines() if not re.search(without, line))
        return found if shown.rc == 0 and len(found) <= MAX_TEXT else None

    local = r" table local |^fe80::/64 "
    return Network(
        links=links,
        ports={name: port for name, port in ports.items() if name in links},
        routes={v: table("ip", f"-{v}", "-oneline", "route", "show", "table", "all", without=local) for v in "46"},
        rules={v: table("ip", f"-{v}", "rule") for v in "46"},
        neighbors=table("ip", "neighbor", "show", "nud", "permanent"),
        fdb=table("bridge", "fdb", "show", without=r"^(?!.* dst )") if tunnels and runner.which("bridge") else None,
        qdiscs=[line.strip() for line in qdiscs][:MAX_RULES],
        dropping_filters=list(_dropping_filters(runner, qdiscs)),
        # A part of a table would be misleading.
        netfilter=[ruleset for ruleset in netfilter if len(ruleset["lines"]) <= MAX_RULES],
        large_tables=[
            f"{ruleset['tool']} {ruleset['table']}" for ruleset in netfilter if len(ruleset["lines"]) > MAX_RULES
        ],
        flannel_subnet=subnet[1] if subnet else "",
        mtu_settings=settings.find(NETWORK_FILES, r"^\s*(MTUBytes|MTU|mtu)[ =:\"]+(\d+)"),
    )


def parse_links(shown: str) -> dict[str, Link]:
    """From the output of ip -json -details address (pure). kube-ipvs0 has the addresses of all Services."""
    return {
        link["ifname"]: _link(link) for link in json.loads(shown) if link.get("ifname", "kube-ipvs0") != "kube-ipvs0"
    }


def _link(shown: Mapping[str, Any]) -> Link:
    info = shown.get("linkinfo") or {}
    kind, data = info.get("info_kind", ""), info.get("info_data") or {}
    addresses = (
        address
        for address in shown.get("addr_info", ())
        if "local" in address and not address["local"].startswith("fe80:")
    )
    return Link(
        kind=kind,
        mac=shown.get("address", ""),
        mtu=shown["mtu"],
        flags=[flag for flag in shown["flags"] if flag in ("UP", "NOARP")],
        master=shown.get("master", ""),
        isolated=bool((info.get("info_slave_data") or {}).get("isolated")),
        addresses=[f"{address['local']}/{address['prefixlen']}" for address in addresses],
        tunnel=f"VNI {data.get('id')}, port {data.get('port')}" if kind == "vxlan" else "",
    )


def _ports() -> Iterator[tuple[str, Port]]:
    for path in Path(paths.CNI_RESULTS).glob("*"):
        with suppress(ValueError, KeyError, TypeError):  # another plugin's result, or one that is being written
            yield parse_port(settings.text(path))


def parse_port(cached: str) -> tuple[str, Port]:
    """From libcni's cache (pure). The plugin bridge lists the bridge, the veth and the pod's interface."""
    found = json.loads(cached)
    bridge, veth, inner = found["result"]["interfaces"][:3]
    if "sandbox" in veth or "sandbox" not in inner:
        raise ValueError("not a result of the plugin bridge")
    arguments = dict(found.get("cniArgs") or ())
    return veth["name"], Port(
        pod=f"{arguments.get('K8S_POD_NAMESPACE')}/{arguments.get('K8S_POD_NAME')}",
        bridge=bridge["name"],
        mac=inner["mac"],
        addresses=[ip["address"].partition("/")[0] for ip in found["result"]["ips"]],
    )


def _netfilter(runner: Runner) -> Iterator[Ruleset]:
    """All tables, also those that cannot drop packets."""
    for tool, table, lines in rulesets.tables(runner, everything=True):
        kept = [re.sub(r" \[\d+:\d+\]$", "", line) for line in lines if not GENERATED.match(line)]
        yield Ruleset(tool=tool, table=table, lines=kept)


def _dropping_filters(runner: Runner, qdiscs: list[str]) -> Iterator[str]:
    """Each as the words that name it for tc filter."""
    hooked = re.findall(r"qdisc (ingress|clsact) \S+ dev (\S+)", "\n".join(qdiscs))
    for kind, link in [hook for hook in hooked if not hook[1].startswith(POD_LINKS)][:8]:
        for side in ("ingress", "egress") if kind == "clsact" else ("ingress",):
            shown = rulesets.output(runner, "tc", "filter", "show", "dev", link, side)
            for priority in dict.fromkeys(re.findall(r"pref (\d+)(?:(?!\nfilter ).)*action drop", shown, re.DOTALL)):
                yield f"dev {link} {side} pref {priority}"


def sysctls() -> Sysctls:
    """Those of the network, and the limits that keep containers from starting."""
    root = Path("/proc/sys")
    links = [path for path in root.glob("net/ipv4/conf/*") if not path.name.startswith(POD_LINKS)][:20]
    wanted = [
        *(path for pattern in SYSCTLS for path in root.glob(pattern)),
        *(link / setting for link in links for setting in PER_LINK),
        *(path for path in root.glob("net/ipv4/conf/lxc*/rp_filter") if settings.text(path).strip() not in ("0", "")),
    ]
    usable = (path for path in wanted if not NOT_SETTINGS.search(path.name) and path.is_file())
    return Sysctls(
        values="\n".join(f"{path.relative_to(root)}={' '.join(settings.text(path).split())}" for path in usable),
        settings=settings.find(SYSCTL_FILES, r"^\s*-?((?:net|fs|kernel|user|vm)[\w./*-]+)\s*=[ \t]*([\d \t,-]*)$"),
        connections=int(settings.text(root / "net/netfilter/nf_conntrack_count") or 0),
    )
