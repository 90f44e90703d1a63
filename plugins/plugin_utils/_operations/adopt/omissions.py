# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Comments that name what the translation of a Kubespray inventory leaves out (pure)."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from typing import Any

from ..._inventory.groups import EVERYONE, LOCALHOST
from ..._inventory.kubespray import defaults, names, table, translation
from ..._inventory.kubespray.table import Values
from ..._inventory.kubespray.translation import Encrypted, Unreadable
from ..._inventory.schema import GROUPS, PREFIX


def is_copied(value: Any) -> bool:
    """Whether a variable that needs no translation can be written."""
    return value is not None and not isinstance(value, (Encrypted, Unreadable))


def of_variables(ours: Mapping[str, Values]) -> Iterator[str]:
    """ours: each host's variables that are not Kubespray's."""
    found: dict[str, set[str]] = {}
    for values in ours.values():
        for name, value in values.items():
            if isinstance(value, Unreadable):
                found.setdefault(f", because their template fails ({value.reason})", set()).add(name)
            elif not is_copied(value):
                found.setdefault(", because they come from Ansible Vault" if value else "", set()).add(name)
    for reason, skipped in sorted(found.items()):
        yield f"Copy these variables yourself{reason}: {', '.join(sorted(skipped))}."


def of_hosts(groups: Mapping[str, Sequence[str]], used: Collection[str]) -> Iterator[str]:
    """The hosts and groups that the new inventory lacks."""
    named = {name: hosts for name, hosts in sorted(groups.items()) if name not in EVERYONE and hosts}
    known = {*used, *LOCALHOST}
    for host in (host for host in groups.get("all", ()) if host not in known):
        own = ", ".join(name for name, hosts in named.items() if host in hosts) or "none"
        yield f"Left out: the host {host} (groups: {own}). Fix: if it is to be a node, add it to the group workers."
    for name, hosts in named.items():
        if name not in (*GROUPS, *names.GROUPS) and not name.startswith(PREFIX):
            kept = " Its hosts keep their variables." if any(host in known for host in hosts) else ""
            yield f"Left out: the group {name} ({', '.join(hosts)}).{kept}"


def without_effect(theirs: Mapping[str, Values], result: Callable[[str, Values], Any], comments: str) -> list[str]:
    """The variables, or keys of them, without which a host's result is the same. comments: those written so far."""
    named = {name.rstrip(".") for name in re.findall(r"[\w.-]+", comments)}
    idle: set[str] = set()
    tried: set[tuple[str, str]] = set()
    for host, values in theirs.items():
        new = [name for name in values if name not in named and (name, repr(values[name])) not in tried]
        tried.update((name, repr(values[name])) for name in new)
        whole = result(host, values) if new else {}
        idle.update(translation.overridden(values) if new else ())
        for name in new:
            others = {key: value for key, value in values.items() if key != name}
            if name not in table.SOURCES and defaults.is_untouched(name, values[name]):
                continue
            if translation.wants_stacked_etcd({name: values[name]}):
                continue
            if name == "ip" and whole.get("kubeops_node_ip") == values[name]:
                continue  # the first play has translated it already
            if name not in table.SOURCES or result(host, others) == whole:
                idle.add(name)
            elif name == table.BALANCER[0] and isinstance(values[name], Mapping):
                changed = {key: {**others, name: {**values[name], key: "1"}} for key in values[name]}
                idle.update(f"{name}.{key}" for key, other in changed.items() if result(host, other) == whole)
    reason = "they have default values, are overridden, or configure something that is not in use"
    return [f"Not needed, because {reason}: {', '.join(sorted(idle - named))}."] if idle - named else []
