# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Takes rules of Kubernetes and of pod networks out of what iptables-save prints, and leaves all others (pure)."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass

from . import ownership

# Of the CNI plugins, which other tools use too: a chain for each container, and some that all containers share.
CNI = "CNI-"
SHARED = "CNI-HOSTPORT-"
_TARGET = re.compile(r" -[jg] (\S+)")
# utils.FormatComment and plugins/meta/portmap of containernetworking/plugins
_NETWORK = re.compile(r'name: \\"([^"\\]+)\\"')


@dataclass(frozen=True)
class Removal:
    """What goes of one table: rules in chains of others, as saved, and chains."""

    table: str
    rules: tuple[str, ...]
    chains: tuple[str, ...]

    def script(self) -> str:
        """Input of ``iptables-restore --noflush``, which does all of it or nothing.

        To declare a chain that is there empties it, so that no rule refers to another chain that goes.
        """
        lines = [
            f"*{self.table}",
            *(f":{chain} - [0:0]" for chain in self.chains),
            *(f"-D {rule}" for rule in self.rules),
            *(f"-X {chain}" for chain in self.chains),
            "COMMIT",
        ]
        return "\n".join(lines) + "\n"


def removals(saved: str, networks: Collection[str], alone: bool) -> Iterator[Removal]:
    """What is to go of each table that has anything of ours.

    networks: names of pod networks. alone: no other tool on this machine has a CNI network.
    """
    for table, lines in _tables(saved):
        chains = [line[1:].split()[0] for line in lines if line.startswith(":")]
        rules = [line[len("-A ") :] for line in lines if line.startswith("-A ")]
        ours = {chain for chain in chains if ownership.is_chain(chain)}
        ours |= {_target(rule) for rule in rules if _network(rule) in networks and _target(rule).startswith(CNI)}
        if alone and not any(chain.startswith(CNI) for chain in {*chains} - ours if not chain.startswith(SHARED)):
            ours |= {chain for chain in chains if chain.startswith(SHARED)}
        found = Removal(
            table,
            tuple(rule for rule in rules if rule.split()[0] not in ours and _goes(rule, ours)),
            tuple(chain for chain in chains if chain in ours),
        )
        if found.rules or found.chains:
            yield found


def of_chains(saved: str, pattern: re.Pattern[str]) -> Iterator[Removal]:
    """Removals of the chains whose "TABLE CHAIN" matches, and of the rules that jump to them."""
    for table, lines in _tables(saved):
        names = (line[1:].split()[0] for line in lines if line.startswith(":"))
        chains = dict.fromkeys(name for name in names if pattern.fullmatch(f"{table} {name}"))
        rules = (line[len("-A ") :] for line in lines if line.startswith("-A "))
        jumps = tuple(rule for rule in rules if rule.split()[0] not in chains and _target(rule) in chains)
        if chains:
            yield Removal(table, jumps, tuple(chains))


def of_network(saved: str, pattern: re.Pattern[str], names: Collection[str]) -> Iterator[Removal]:
    """Removals of one pod network. pattern: how its chains and comments begin. names: of its CNI configuration."""
    for table, lines in _tables(saved):
        rules = [line[len("-A ") :] for line in lines if line.startswith("-A ")]
        own = {_target(rule) for rule in rules if _network(rule) in names and _target(rule).startswith(CNI)}
        listed = (line[1:].split()[0] for line in lines if line.startswith(":"))
        chains = dict.fromkeys(name for name in listed if name in own or pattern.match(name))
        others = (rule for rule in rules if rule.split()[0] not in chains)
        going = tuple(rule for rule in others if _target(rule) in chains or pattern.match(_comment(rule)))
        if going or chains:
            yield Removal(table, going, tuple(chains))


def _comment(rule: str) -> str:
    return rule.partition("--comment ")[2].lstrip('"')


def _goes(rule: str, chains: Collection[str]) -> bool:
    return _target(rule) in chains or ownership.is_rule(rule)


def _target(rule: str) -> str:
    found = _TARGET.search(rule)
    return found[1] if found else ""


def _network(rule: str) -> str:
    found = _NETWORK.search(rule)
    return found[1] if found else ""


def _tables(saved: str) -> Iterator[tuple[str, Sequence[str]]]:
    for block in re.split(r"^\*", saved, flags=re.MULTILINE)[1:]:
        name, *lines = block.splitlines()
        yield name.strip(), lines
