# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides which rules to add to firewalld, and which of ours to remove. Pure.

Rules are added to the runtime and the permanent configuration separately, because a reload also flushes the iptables
rules of kube-proxy and the CNI plugins (Firewall.flush in firewalld 1.3), and drops the operator's runtime rules.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from ipaddress import ip_network
from typing import NamedTuple

from ..._core.plan import Plan, Step
from .model import ALLOW, NEEDED, OBSOLETE, PROTOCOLS, REMOVE, Wanted, family

SOURCE, RULE = "source", "rich-rule"
WRITE, DELETE, RELOAD = "write", "delete", "reload"
RUNTIME, PERMANENT = "runtime", "permanent"
TRUSTED = "trusted"
# Only a policy can allow forwarding from one zone to another. A new policy takes effect at the next reload.
POLICY = "kubeops-pods"
POLICY_FILE = f"/etc/firewalld/policies/{POLICY}.xml"

# What `firewall-cmd --list-all-zones` prints: {zone: {setting: values}}.
Zones = Mapping[str, Mapping[str, tuple[str, ...]]]


class Entry(NamedTuple):
    """A source or a rich rule of a zone."""

    zone: str
    kind: str
    value: str

    def __str__(self) -> str:
        return f"firewalld zone {self.zone}: {self.value if self.kind == RULE else f'source {self.value}'}"


@dataclass(frozen=True)
class Observed:
    """runtime: None if firewalld is stopped. ours: the entries that this collection added.

    policy_file: its content. policy_rules: its rules at runtime; None if it is not loaded.
    in_use: the host runs containers.
    """

    permanent: Zones
    runtime: Zones | None = None
    default_zone: str = "public"
    ours: frozenset[Entry] = frozenset()
    policy_file: str | None = None
    policy_rules: frozenset[str] | None = None
    in_use: bool = False

    def configurations(self) -> dict[str, Zones]:
        return {PERMANENT: self.permanent, **({} if self.runtime is None else {RUNTIME: self.runtime})}


def parse_listing(text: str) -> dict[str, dict[str, tuple[str, ...]]]:
    """Zones or policies. Rich rules follow their heading, one on each line."""
    found: dict[str, dict[str, tuple[str, ...]]] = {}
    settings: dict[str, tuple[str, ...]] = {}
    for line in filter(str.strip, text.splitlines()):
        if not line[0].isspace():
            settings = found.setdefault(line.split()[0], {})
        elif line.strip().startswith("rule "):
            settings[RULE] = (*settings.get(RULE, ()), line.strip())
        elif match := re.fullmatch(r"  ([a-z -]+):(.*)", line):
            settings[SOURCE if match[1] == "sources" else match[1]] = tuple(match[2].split())
    return found


def make(wanted: Wanted, seen: Observed) -> Plan:
    """New entries are added before obsolete ones are removed."""
    ours = " ".join([*(entry.value for entry in seen.ours), seen.policy_file or ""])
    wanted = wanted.widened(re.findall(r'source address="([^"]+)"', ours))
    entries = dict.fromkeys((*_trusted(wanted, seen), *_ports(wanted, seen)))
    steps = [*_additions(entries, seen), *_removals(entries, seen)]
    policy, warnings = _policy(wanted, seen)
    return Plan((*steps, *policy), warnings=warnings)


def _has(zones: Zones, entry: Entry) -> bool:
    return entry.value in zones.get(entry.zone, {}).get(entry.kind, ())


def _additions(entries: Mapping[Entry, None], seen: Observed) -> Iterator[Step]:
    for entry in entries:
        missing = [name for name, zones in seen.configurations().items() if not _has(zones, entry)]
        if missing:
            yield Step(ALLOW, str(entry), NEEDED, {"entry": entry, "in": missing})


def _removals(entries: Mapping[Entry, None], seen: Observed) -> Iterator[Step]:
    for entry in sorted(seen.ours.difference(entries)):
        present = [name for name, zones in seen.configurations().items() if _has(zones, entry)]
        yield Step(REMOVE, str(entry), OBSOLETE, {"entry": entry, "in": present})


def _trusted(wanted: Wanted, seen: Observed) -> Iterator[Entry]:
    """A source can be in only one zone, so one that the operator has bound elsewhere stays there."""
    for subnet in (*wanted.pod_subnets, *wanted.service_subnets):
        bound = {
            name for zones in seen.configurations().values() for name in zones if subnet in zones[name].get(SOURCE, ())
        }
        if bound <= {TRUSTED}:
            yield Entry(TRUSTED, SOURCE, subnet)


def _ports(wanted: Wanted, seen: Observed) -> Iterator[Entry]:
    zones = seen.runtime or seen.permanent
    by_interface = (name for name, zone in zones.items() if wanted.interface in zone.get("interfaces", ()))
    own = next(by_interface, seen.default_zone)
    public = wanted.public or any(entry.value.startswith("rule port ") for entry in seen.ours)
    for port in wanted.public_ports if public else ():
        if not _is_open(seen, own, port):
            yield Entry(own, RULE, f"rule {_element(port)} accept")
    bound = [(source, name) for name, zone in seen.permanent.items() for source in zone.get(SOURCE, ())]
    for source in wanted.sources:
        # A zone that is bound to the source takes the packet before the zone of the interface does.
        for name in dict.fromkeys((own, *(name for other, name in bound if _overlaps(source, other)))):
            for port in dict.fromkeys((*wanted.ports, *wanted.public_ports)):
                if not _is_open(seen, name, port) and not (public and name == own and port in wanted.public_ports):
                    yield Entry(name, RULE, f"{_from(source)} {_element(port)} accept")


def _is_open(seen: Observed, zone: str, port: str) -> bool:
    """The operator has opened it for the whole zone."""
    settings = seen.permanent.get(zone, {})
    return settings.get("target") == ("ACCEPT",) or port in (*settings.get("ports", ()), *settings.get("protocols", ()))


def _overlaps(source: str, other: str) -> bool:
    try:
        first, second = ip_network(source), ip_network(other, strict=False)
    except ValueError:
        return other.startswith("ipset:")  # its members are unknown; any other source is a MAC address
    return first.version == second.version and (first[0] in second or second[0] in first)


def _from(source: str) -> str:
    return f'rule family="{family(source)}" source address="{source}"'


def _element(port: str) -> str:
    if port in PROTOCOLS:
        return f'protocol value="{PROTOCOLS[port]}"'
    number, protocol = port.split("/")
    return f'port port="{number}" protocol="{protocol}"'


def policy_text(wanted: Wanted) -> str | None:
    """firewalld.policy(5); None on a host without pods."""
    rules = "".join(
        f'  <rule family="{family(source)}">'
        f'<source address="{source}"/><destination address="{pods}"/><accept/></rule>\n'
        for source, pods in wanted.routes()
    )
    if not rules:
        return None
    return (
        '<?xml version="1.0" encoding="utf-8"?>\n<policy target="CONTINUE">\n'
        "  <description>Managed by kubeops.cluster: traffic from nodes to pods.</description>\n"
        f'  <ingress-zone name="ANY"/>\n  <egress-zone name="ANY"/>\n{rules}</policy>\n'
    )


def _policy(wanted: Wanted, seen: Observed) -> tuple[list[Step], tuple[str, ...]]:
    """Steps and warnings. A policy that is loaded already gets its rules without a reload."""
    text, steps = policy_text(wanted), []
    rules = {f'{_from(source)} destination address="{pods}" accept' for source, pods in wanted.routes()}
    if text is not None and text != seen.policy_file:
        steps.append(Step(WRITE, POLICY_FILE, "other nodes have to reach this node's pods", {"content": text}))
    if seen.policy_rules is not None:
        for action, changed in ((ALLOW, rules - seen.policy_rules), (REMOVE, seen.policy_rules - rules)):
            reason = NEEDED if action == ALLOW else OBSOLETE
            steps += [
                Step(action, f"firewalld policy {POLICY}: {rule}", reason, {"rule": rule}) for rule in sorted(changed)
            ]
    if text is None and seen.policy_file is not None:
        steps.append(Step(DELETE, POLICY_FILE, OBSOLETE))
    if not rules or seen.policy_rules is not None or seen.runtime is None:
        return steps, ()
    obstacle = "containers are running" if seen.in_use else _unsaved(seen)
    if not obstacle:
        return [*steps, Step(RELOAD, "firewalld", f"activates the policy {POLICY}")], ()
    warning = (
        f"firewalld was not reloaded because {obstacle}. Until its next reload or the next boot, other nodes reach "
        "this node's pods only through a tunnel (VXLAN or IPIP)"
    )
    return steps, (warning,) if steps else ()


def _unsaved(seen: Observed) -> str:
    """Why a reload would lose something. NetworkManager binds interfaces at runtime, and does so again."""
    for name, zone in (seen.runtime or {}).items():
        for setting, values in zone.items():
            extra = set(values) - set(seen.permanent.get(name, {}).get(setting, ()))
            if extra and setting != "interfaces":
                return f"the zone {name} has runtime settings that are not permanent ({', '.join(sorted(extra))})"
    return ""
