# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Edits a Corefile, and keeps every line that the settings do not concern (pure).

kubeadm keeps a modified Corefile in an upgrade (createCoreDNSAddon in cmd/kubeadm/app/phases/addons/dns/dns.go), with
three limits that come from github.com/coredns/corefile-migration:

- It may reformat the file and drop its comments. So entries are compared by their words, and what this collection
  added is recorded elsewhere.
- It refuses plugins and options that it does not know, such as import.
- It overwrites a file that it takes for a default one, whatever the first argument of forward is.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from ipaddress import ip_address

from ..._core.errors import Refusal

ROOT = "."
INDENT = "    "
# Servers are tried in order, as in resolv.conf. The option also tells the file apart from kubeadm's defaults.
POLICY = ("policy", "sequential")
FALLTHROUGH = "fallthrough"
_TOKEN = re.compile(r'"(?:\\.|[^"\\])*"|#.*|\S+')


@dataclass(frozen=True)
class Settings:
    """None leaves a setting as it is. hosts: addresses by name."""

    upstreams: Sequence[str] | None = None
    stub_zones: Mapping[str, Sequence[str]] | None = None
    hosts: Mapping[str, Sequence[str]] | None = None


@dataclass(frozen=True)
class Record:
    """What earlier runs did. forward: the servers that the upstreams replaced. policy: POLICY was added."""

    forward: Sequence[str] = ()
    policy: bool = False
    zones: Sequence[str] = ()
    hosts: Mapping[str, Sequence[str]] = field(default_factory=dict)

    def during(self, after: Record) -> Record:
        """A record that fits the file both before and after a change."""
        return Record(
            self.forward or after.forward,
            self.policy or after.policy,
            sorted({*self.zones, *after.zones}),
            {**self.hosts, **after.hosts},
        )


class Part(str):
    """A part of a line that has several entries or braces. line: the whole line. parts: all of them, in order."""

    __slots__ = ("line", "parts")
    line: str
    parts: list[Part]


@dataclass
class Entry:
    """A line with its block. line, closing: the original text; a new or changed entry has no line."""

    words: list[str]
    block: list[Entry] = field(default_factory=list)
    line: str | None = None
    closing: str = ""

    def find(self, *start: str) -> Entry | None:
        """The first entry of the block that starts with these words."""
        return next((entry for entry in self.block if entry.words[: len(start)] == list(start)), None)

    def change(self, words: Sequence[str]) -> None:
        """Replace the words, if they differ."""
        if self.words != list(words):
            self.words, self.line = list(words), None

    def zones(self) -> list[str]:
        """The zones that a server block serves on port 53."""
        keys = [word.rstrip(",").lower().removeprefix("dns://").removesuffix(":53") for word in self.words]
        return [key.rstrip(".") or ROOT for key in keys]


def parse(text: str) -> Entry:
    """The file as one block. Raises Refusal if its braces do not match."""
    stack = [Entry([])]
    for line in (part for whole in text.splitlines() for part in _parts(whole)):
        words = _words(line)
        if words == ["}"] and len(stack) > 1:
            stack.pop().closing = line
            continue
        previous = stack[-1].block[-1] if stack[-1].block else Entry([])
        if words == ["{"] and previous.words and not previous.closing:
            previous.line = f"{previous.line}\n{line}"
            stack.append(previous)
            continue
        opens = len(words) > 1 and words[-1] == "{"
        entry = Entry(words[:-1] if opens else words, line=line)
        if {"{", "}"} & set(entry.words):
            raise _refusal(f"this brace belongs to no entry: {getattr(line, 'line', line).strip()}")
        stack[-1].block.append(entry)
        stack += [entry] if opens else []
    if len(stack) > 1:
        raise _refusal(f"the block {' '.join(stack[-1].words)} is not closed")
    return stack[0]


def _words(line: str) -> list[str]:
    return [word for word in _TOKEN.findall(line) if not word.startswith("#")]


def _parts(line: str) -> Sequence[str]:
    """The line, split so that an opening brace ends a part, and a closing brace is one."""
    groups: list[list[str]] = [[]]
    for word in _words(line):
        groups += [[word], []] if word == "}" else []
        groups[-1] += [] if word == "}" else [word]
        groups += [[]] if word == "{" else []
    texts = [" ".join(words) for words in groups if words]
    if len(texts) < 2:
        return [line]
    texts[0] += "".join(f" {word}" for word in _TOKEN.findall(line) if word.startswith("#"))
    indent = line[: len(line) - len(line.lstrip())]
    parts = [Part(indent + (INDENT if number > 0 and text != "}" else "") + text) for number, text in enumerate(texts)]
    for part in parts:
        part.line, part.parts = line, parts
    return parts


def _joined(lines: Sequence[str]) -> Iterator[str]:
    """Restore the split lines that have not changed."""
    rest = list(lines)
    while rest:
        parts = rest[0].parts if isinstance(rest[0], Part) else []
        whole = bool(parts) and list(map(id, rest[: len(parts)])) == list(map(id, parts))
        yield parts[0].line if whole else rest[0]
        del rest[: len(parts) if whole else 1]


def edit(text: str, wanted: Settings, record: Record) -> tuple[str, Record]:
    """The Corefile with the settings, and the record that goes with it."""
    file = parse(text)
    before = list(_lines(file.block))
    if wanted.upstreams is not None:
        record = _upstreams(file, wanted.upstreams, record)
    if wanted.stub_zones is not None:
        _stub_zones(file, wanted.stub_zones, record.zones, {*record.hosts, *(wanted.hosts or ())})
        record = replace(record, zones=sorted(wanted.stub_zones))
    hosts = record.hosts if wanted.hosts is None else wanted.hosts
    _hosts(file, hosts, {*record.hosts, *hosts})
    after = list(_lines(file.block))
    return text if after == before else "\n".join([*_joined(after), ""]), replace(record, hosts=hosts)


def _lines(entries: Sequence[Entry], depth: int = 0) -> Iterator[str]:
    for entry in entries:
        opens = bool(entry.block or entry.closing)
        kept = entry.line is not None and opens == bool(entry.closing)
        yield (entry.line or "") if kept else INDENT * depth + " ".join([*entry.words, *(["{"] if opens else [])])
        yield from _lines(entry.block, depth + 1)
        if opens:
            yield entry.closing or INDENT * depth + "}"


def _server(file: Entry, zone: str) -> Entry | None:
    return next((entry for entry in file.block if zone in entry.zones()), None)


def _forward(server: Entry | None, zone: str) -> Entry:
    found = server and server.find("forward", ROOT)
    if not found:
        raise _refusal(f"it has no server block for the zone {zone} with a line that starts with 'forward .'")
    return found


def _upstreams(file: Entry, servers: Sequence[str], record: Record) -> Record:
    if not servers and not record.forward:
        return record
    forward = _forward(_server(file, ROOT), ROOT)
    original = record.forward or forward.words[2:]
    forward.change(["forward", ROOT, *(servers or original)])
    if not servers:
        forward.block = [entry for entry in forward.block if not (record.policy and entry.words == list(POLICY))]
        return replace(record, forward=(), policy=False)
    missing = forward.find(POLICY[0]) is None
    forward.block += [Entry(list(POLICY))] if missing else []
    return replace(record, forward=original, policy=record.policy or missing)


def _stub_zones(file: Entry, zones: Mapping[str, Sequence[str]], recorded: Sequence[str], hosts: set[str]) -> None:
    obsolete = [[zone] for zone in recorded if zone not in zones]
    file.block = [entry for entry in file.block if entry.zones() not in obsolete]
    for zone, servers in sorted(zones.items()):
        server, forward = _server(file, zone), ["forward", ROOT, *servers]
        if server is None:
            _require_nothing_hidden(file, zone, hosts)
            file.block.append(Entry([f"{zone}:53"], [Entry(["errors"]), Entry(["cache", "30"]), Entry(forward)]))
        elif server.zones() != [zone]:
            raise _refusal(f"the stub zone {zone} shares a server block with other zones")
        else:
            _forward(server, zone).change(forward)


def _within(name: str, zone: str) -> bool:
    return zone.strip(".") == "" or f".{name.lower().rstrip('.')}".endswith(f".{zone.lower().strip('.')}")


def _serving(file: Entry, name: str) -> Entry | None:
    """A query goes to the server block with the longest matching zone."""
    zones = [name.split(".", labels)[-1] for labels in range(name.count(".") + 1)]
    return next(filter(None, (_server(file, zone) for zone in (*zones, ROOT))), None)


def _require_nothing_hidden(file: Entry, zone: str, managed: set[str]) -> None:
    """A new server block takes all queries for its zone from the block that had them."""
    plugins = (_serving(file, zone) or Entry([])).block
    records = [
        name
        for directive in plugins
        if directive.words[:1] == ["hosts"]
        for line in directive.block
        for name in _names(line)
    ]
    # The last word of a rewrite is its result.
    others = [
        word
        for directive in plugins
        if directive.words[:1] != ["hosts"]
        for word in directive.words[1 : -1 if directive.words[:1] == ["rewrite"] else None]
    ]
    for names, fix in (
        ({name for name in records if name.lower().rstrip(".") not in managed}, "add them to kubeops_dns_hosts"),
        (others, f"move their lines to a block for {zone}, with kubectl -n kube-system edit configmap coredns"),
    ):
        hidden = sorted(
            {name for name in names if _within(name, zone) and _serving(file, name) is _serving(file, zone)}
        )
        if hidden:
            raise _refusal(f"the stub zone {zone} would hide its entries for {', '.join(hidden)}", fix)


def _require_served(server: Entry, name: str) -> None:
    """The plugin hosts ignores names outside its zones, and a block can have it only once (plugin/hosts/setup.go)."""
    zones = (server.find("hosts") or Entry([])).words[2:]
    if zones and not any(_within(name, zone) for zone in zones):
        fix = f"add {name} to the zones in that line, with kubectl -n kube-system edit configmap coredns"
        raise _refusal(f"its hosts block serves only {', '.join(zones)}, so {name} would not resolve", fix)


def _hosts(file: Entry, hosts: Mapping[str, Sequence[str]], managed: set[str]) -> None:
    """Each entry has to be in the server block that gets its queries."""
    lines: dict[int, list[list[str]]] = {}
    for name in sorted(hosts):
        server = _serving(file, name)
        if server is None:
            raise _refusal(f"no server block serves {name}")
        _require_served(server, name)
        # kubeadm's pattern for these lines does not match all short forms of IPv6 addresses, such as fd00::1.
        lines.setdefault(id(server), []).extend([ip_address(address).exploded, name] for address in hosts[name])
    for server in file.block:
        _hosts_of(server, lines.get(id(server), []), managed)


def _hosts_of(server: Entry, lines: list[list[str]], managed: set[str]) -> None:
    plugin = server.find("hosts")
    if plugin is None:
        server.block += [Entry(["hosts"], [*map(Entry, lines), Entry([FALLTHROUGH])])] if lines else []
        return
    wanted = set(map(tuple, lines))
    stale = [line for line in plugin.block if _names(line) & managed and tuple(line.words) not in wanted]
    for entry in stale:
        entry.change([word for word in entry.words if word not in managed])
    kept = [entry for entry in plugin.block if len(entry.words) != 1 or not _is_address(entry.words[0])]
    present = {tuple(entry.words) for entry in kept}
    plugin.block = [*(Entry(line) for line in lines if tuple(line) not in present), *kept]
    if stale and plugin.words == ["hosts"] and [entry.words for entry in plugin.block] == [[FALLTHROUGH]]:
        server.block.remove(plugin)


def _names(entry: Entry) -> set[str]:
    return set(entry.words[1:]) if entry.words and _is_address(entry.words[0]) else set()


def _is_address(word: str) -> bool:
    return word[0].isdigit() or ":" in word


def _refusal(seen: str, fix: str = "correct it with kubectl -n kube-system edit configmap coredns") -> Refusal:
    return Refusal(
        "the Corefile cannot be edited safely",
        seen,
        f"{fix}, or unset the kubeops_dns_* variable",
        rule="dns.corefile",
    )
