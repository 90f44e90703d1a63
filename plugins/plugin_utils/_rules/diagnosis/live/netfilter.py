# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster's own netfilter rules are gone, or a failing node has rules that no healthy node has (pure).

rules_firewall.py follows packets through filter rules. This also covers address translation, and conditions and
families that it does not understand.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from .....module_utils._core.finding import some
from .....module_utils._health.diagnosis.rulesets import NFT
from ..firewall import changes, iptables, nftables
from ..firewall.model import DROP, Packet, Rule, Table
from ..model import LIKELY, Cause, Node
from ..remedy import Fix, Step, inspect
from ..rules_pods import PROXY
from . import steps
from .scene import BRIDGE, TRAFFIC, Scene, subnet, within

# pkg/proxy/iptables/proxier.go and pkg/proxy/ipvs/proxier.go. A partial sync does not write the first three again.
PROXY_RULES = (
    ("PREROUTING", "KUBE-SERVICES"), ("OUTPUT", "KUBE-SERVICES"), ("POSTROUTING", "KUBE-POSTROUTING"),
    ("KUBE-POSTROUTING", "MASQUERADE"), ("KUBE-MARK-MASQ", "MARK"),
)  # fmt: skip
# Rules that Kubernetes, CNI plugins and Docker write.
OWN = re.compile(r"-[jg] (KUBE-|CNI-|FLANNEL-|DOCKER)|-A (DOCKER|FLANNEL-)|\"(kubernetes|flanneld) |docker0|kubeops")
OWN_IN_KUBE_CHAINS = re.compile(r"-A KUBE-.*(--comment|--ctstate INVALID|--mark |--set-xmark|--or-mark)")
# It keeps the addresses of pods in both networks: _commands in migration/network_node.py.
OF_MIGRATION = re.compile(r"POSTROUTING -s \S+ -d \S+ -m mark --mark 0x0/0xffff -j ACCEPT$")
HARMFUL = re.compile(
    r"-j (DROP|REJECT|DNAT|SNAT|REDIRECT|NETMAP|TPROXY|NFQUEUE|NOTRACK|CT --notrack|TCPMSS|TTL|MARK|MASQUERADE)\b"
    r"|\b(drop|reject|dnat|snat|redirect|notrack|queue)\b"
)
# ufw, Tailscale, libvirt and fail2ban.
MANAGED_CHAINS = ("ufw", "ts-", "LIBVIRT_", "f2b-")
MAX_NAMED = 6
# The families of nftables that filter frames.
FRAMES = ("bridge", "netdev", "arp")


def _nat(node: Node) -> list[str]:
    tables = node.live["network"]["netfilter"] if "network" in node.live else []
    return [
        line for table in tables if table["table"] == "nat" and "ip6" not in table["tool"] for line in table["lines"]
    ]


def flushed(scene: Scene) -> Iterator[Cause]:
    """kube-proxy notices deleted chains, but not emptied ones."""
    for node, __ in scene.networks:
        lines = _nat(node)
        if not any(line.startswith(":KUBE-SERVICES ") for line in lines):
            continue
        lost = [
            node.quote(f"table nat, chain {chain}", f"no rule with the target {target}")
            for chain, target in PROXY_RULES
            if not any(line.startswith(f"-A {chain} ") and f" -j {target}" in line for line in lines)
        ]
        if lost and (restart := steps.restart(scene.seen, node, PROXY)):
            text = f"restart {PROXY} on this node. Check whether a firewall script flushes the table"
            what = f"{PROXY}'s rules were removed from the table nat, so Services do not work on this node"
            yield Cause("pods.kube_proxy", (node.host,), what, tuple(lost), Fix(text, restart), kind="live.services")


def masquerade(scene: Scene) -> Iterator[Cause]:
    """The plugin bridge writes a pod's rule only when the pod starts: pkg/ip/ipmasq in containernetworking/plugins."""
    for node, network in scene.networks:
        tool = next(
            (table["tool"] for table in network["netfilter"] if table["table"] == "nat" and "6" not in table["tool"]),
            "",
        )
        cidrs = [cidr for cidr in scene.pod_cidrs(node) if ":" not in cidr]
        if not (tool and cidrs and scene.plugin(node) == BRIDGE):
            continue
        sources = re.findall(r"^-A POSTROUTING -s (\S+) .*-j (?:CNI-|MASQ)", "\n".join(_nat(node)), re.MULTILINE)
        pods = [
            port["pod"]
            for port in network["ports"].values()
            if port["bridge"] == scene.bridge(node)
            and not any(within(address, source) for address in port["addresses"] for source in sources)
        ]
        if pods:
            rule = f"POSTROUTING -s {cidrs[0]} ! -d {cidrs[0]} -m comment --comment {changes.COMMENT} -j MASQUERADE"
            nat = f"{tool} -w -t nat"
            step = Step(f"{nat} -A {rule}", f"{nat} -D {rule}", f"{nat} -S POSTROUTING | grep {changes.COMMENT}")
            fix = steps.network_fix(
                "add one rule for all pods of the node. New pods get their own rules", [step], risk=""
            )
            line = node.quote("table nat, chain POSTROUTING", f"no rule for {some(pods)}")
            what = "the masquerade rules of pods were removed, so these pods cannot reach hosts outside the cluster"
            yield Cause("pods.firewall", (node.host,), what, (line,), fix, LIKELY, "live.services")


def _foreign(node: Node) -> dict[tuple[str, str, str], tuple[Table, Rule]]:
    """The rules that can drop or change packets, by table, chain and text."""
    found = {}
    for ruleset in node.live["network"]["netfilter"] if "network" in node.live else ():
        table = (nftables.parse if ruleset["tool"] == NFT else iptables.parse)(
            ruleset["tool"], ruleset["table"], ruleset["lines"]
        )
        for rule in (rule for chain in table.chains.values() for rule in chain):
            # In the table nat, ACCEPT and RETURN skip the translation of Services.
            skips = table.name == "nat" and rule.chain in table.hooks and re.search("-j (ACCEPT|RETURN)", rule.text)
            own = OWN.search(rule.text) or OWN_IN_KUBE_CHAINS.match(rule.text) or OF_MIGRATION.search(rule.text)
            managed = "firewalld" in table.name or rule.chain.startswith(MANAGED_CHAINS)
            if (skips or HARMFUL.search(rule.text)) and not (own or managed):
                found[table.name, rule.chain, rule.text] = table, rule
    return found


def _may_match(scene: Scene, node: Node, table: Table, rule: Rule) -> bool:
    """False for a rule about other networks or interfaces, and for one that rules_firewall.py can follow."""
    if rule.verdict == DROP and all(match.field for match in rule.matches) and table.name.split()[0] not in FRAMES:
        return False
    nodes = (node, *scene.cut_from(node))
    pods = (str(subnet(cidr)[2]) for peer in nodes for cidr in scene.pod_cidrs(peer))
    services = (str(subnet(cidr)[1]) for cidr in scene.ranges("service_subnet"))
    addresses = [*(address for peer in nodes for address in scene.addresses(peer)), *pods, *services]
    packets = [
        Packet("", address, address, iif=name, oif=name) for address in addresses for name in scene.roles(node).values()
    ]
    places = (match for match in rule.matches if match.field in ("saddr", "daddr", "iif", "oif"))
    return all(any(match.holds(packet) is not False for packet in packets) for match in places)


def foreign(scene: Scene) -> Iterator[Cause]:
    """Many such rules are a firewall of the node's own, of which no single rule can be blamed."""
    for node, keys in scene.extra(_foreign, *TRAFFIC):
        rules = [found for found in map(_foreign(node).__getitem__, keys) if _may_match(scene, node, *found)]
        if 0 < len(rules) <= MAX_NAMED and scene.explained_by((node.host,)):
            lines = [
                node.quote(f"{table.tool}, table {table.name}, chain {rule.chain}", rule.text) for table, rule in rules
            ]
            what = "the node has netfilter rules that drop or rewrite packets, and that no healthy node has"
            cause = Cause("pods.firewall", (node.host,), what, tuple(lines), Fix("", None))
            tools = dict.fromkeys(
                "nft list ruleset" if table.tool == NFT else f"{table.tool}-save -c" for table, __ in rules
            )
            yield steps.unproven(cause, inspect(f"({'; '.join(tools)}) | grep -v KUBE-"))
