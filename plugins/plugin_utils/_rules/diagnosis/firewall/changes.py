# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Shell commands that let blocked traffic pass, each with the command that takes it back (pure)."""

from __future__ import annotations

import re
import shlex
from dataclasses import dataclass
from zlib import crc32

from .....module_utils._health.diagnosis.rulesets import NFT
from .....module_utils._host.firewall.model import PROTOCOLS
from ..remedy import Step
from .model import Block

FIREWALLD, UFW = "firewalld", "ufw"
COMMENT = "kubeops-diagnosis"
# The chain of a zone, with firewalld's backends nftables and iptables.
_ZONE = re.compile(r"(?:filter_)?IN_(?!policy_|allow-host-ipv6)(.+)")


@dataclass(frozen=True)
class Opening:
    """Traffic to allow, with the fields of Packet. An empty one allows any value."""

    protocol: str = ""
    saddr: str = ""
    daddr: str = ""
    sport: int = 0
    dport: int = 0

    def words(self, **names: str) -> list[str]:
        """Each of these fields that is set, after the word that a tool has for it."""
        values = {**vars(self), "protocol": PROTOCOLS.get(self.protocol, self.protocol)}
        return [word for field, name in names.items() if values[field] for word in (name, str(values[field]))]


def manager(block: Block) -> str:
    """The firewall service that wrote the rule; empty if there is none."""
    if block.table.name.endswith(FIREWALLD) or any(chain.endswith("_ZONES") for chain in block.chains):
        return FIREWALLD
    return UFW if any(re.match(r"ufw6?-user-", chain) for chain in block.chains) else ""


def exception(block: Block, opening: Opening) -> Step | None:
    """Accept this traffic before the rule is reached; None if no single command does that."""
    if manager(block) == FIREWALLD:
        return _firewalld(block, opening)
    # Older versions of ufw know no VRRP, and none knows IP-in-IP.
    if manager(block) == UFW and opening.protocol not in PROTOCOLS:
        return _ufw(block, opening)
    return _nft(block, opening) if block.table.tool == NFT else _iptables(block, opening)


def _iptables(block: Block, opening: Opening) -> Step:
    words = opening.words(protocol="-p", saddr="-s", daddr="-d", sport="--sport", dport="--dport")
    tool, rule = f"{block.table.tool} -w -t {block.table.name}", shlex.join([block.chains[0], *words, "-j", "ACCEPT"])
    shows = f"{tool} -S {shlex.quote(block.chains[0])}"
    return Step(f"{tool} {'-A' if block.by_default else '-I'} {rule}", f"{tool} -D {rule}", shows)


def _nft(block: Block, opening: Opening) -> Step:
    ip = "ip6" if block.packet.family == "ipv6" else "ip"
    words = opening.words(
        protocol="meta l4proto", saddr=f"{ip} saddr", daddr=f"{ip} daddr", sport="th sport", dport="th dport"
    )
    chain = shlex.join([*block.table.name.split(), block.chains[0]])
    # The comment tells the rule from those of other repairs.
    comment = f"{COMMENT}-{crc32(' '.join(words).encode()):08x}"
    shows = f"nft -a list chain {chain} | grep {comment}"
    undo = f"{shows} | grep -m1 -o '[0-9]*$' | xargs -r nft delete rule {chain} handle"
    return Step(f"nft insert rule {chain} {' '.join(words)} accept comment {comment}", undo, shows)


def _ufw(block: Block, opening: Opening) -> Step:
    """ufw skips a rule that differs from another only in its action, so the destination is always given."""
    hook, place = block.hook, "" if block.by_default else " prepend"
    source = opening.saddr or (block.packet.saddr if hook == "output" and opening.protocol else "any")
    target = opening.daddr or (block.packet.daddr if hook == "input" and opening.protocol else "any")
    words = [*opening.words(protocol="proto"), "from", source, *opening.words(sport="port")]
    rule = shlex.join([*words, "to", target, *opening.words(dport="port")])
    tool, allow = "ufw route" if hook == "forward" else "ufw", "allow out" if hook == "output" else "allow"
    return Step(f"{tool}{place} {allow} {rule}", f"{tool} delete {allow} {rule}", "ufw show added")


def _firewalld(block: Block, opening: Opening) -> Step | None:
    """A rich rule with the lowest priority comes first in its zone: firewalld.richlanguage(5)."""
    zone = next((found[1] for found in map(_ZONE.fullmatch, block.chains) if found), "")
    if not zone:
        return None
    rule = f"rule priority=-32768 family={block.packet.family}"
    if opening.saddr:
        rule += f" source address={opening.saddr}"
    if opening.dport:
        rule += f" port port={opening.dport} protocol={opening.protocol}"
    elif opening.protocol:
        rule += f" protocol value={PROTOCOLS.get(opening.protocol, opening.protocol)}"
    tool, quoted = f"firewall-cmd --zone {shlex.quote(zone)}", shlex.quote(f"{rule} accept")
    return Step(f"{tool} --add-rich-rule {quoted}", f"{tool} --remove-rich-rule {quoted}", f"{tool} --list-rich-rules")
