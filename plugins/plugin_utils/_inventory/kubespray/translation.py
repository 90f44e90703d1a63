# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Translates the Kubespray variables of one host (pure)."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from ..adoption import holds_secret
from ..schema import BY_NAME
from . import defaults, names
from .table import ENTRIES, ETCD_TYPE, SOURCES, Entry, Values

ENCRYPTED = "a value comes from Ansible Vault"
# Pod networks and container runtimes. The sample inventory has settings for all of them.
ALTERNATIVES = (
    "calico",
    "cilium",
    "flannel",
    "kube-ovn",
    "kube-router",
    "macvlan",
    "weave",
    "containerd",
    "crio",
    "docker",
)


@dataclass(frozen=True)
class Unreadable:
    """The value of a variable whose template fails, usually because it needs facts or Kubespray's defaults."""

    reason: str


@dataclass(frozen=True)
class Encrypted:
    """A value from Ansible Vault. It can be compared, but never printed or written."""

    value: Any = field(repr=False)


@dataclass(frozen=True)
class Translated:
    """sources: the entry's variables that are set. value: None if it must be translated manually.

    reason: why the value is missing or secret, if a variable is to blame.
    """

    entry: Entry
    sources: tuple[str, ...]
    value: Any
    reason: str = ""

    @property
    def secret(self) -> bool:
        """Whether the value must not be printed or written."""
        proxy = self.entry.name in ("kubeops_http_proxy", "kubeops_https_proxy")
        return proxy or self.reason == ENCRYPTED or holds_secret(self.value)

    @property
    def manual(self) -> str:
        """What to do if there is no value to print."""
        if self.value is not None and self.entry.name:
            return f"set {self.entry.name} yourself, in Ansible Vault"
        return self.entry.manual or f"set {self.entry.name} yourself"


def translated(values: Values) -> Iterator[Translated]:
    """The settings that these variables ask for."""
    plain = {name: decrypted(value) for name, value in values.items() if decrypted(value) is not None}
    for entry in ENTRIES:
        sources = tuple(name for name in entry.sources if name in plain)
        if not sources:
            continue
        inputs = [name for name in (*sources, *entry.context) if name in plain]
        failed = [name for name in inputs if isinstance(plain[name], Unreadable)]
        if failed:
            yield Translated(entry, sources, None, f"the template of {failed[0]} fails: {plain[failed[0]].reason}")
            continue
        reason = ENCRYPTED if any(isinstance(values[name], Encrypted) for name in inputs) else ""
        try:
            value = entry.convert({name: plain[name] for name in inputs})
        except (ValueError, TypeError, LookupError, AttributeError):
            yield Translated(entry, sources, None)
        else:
            if value not in (None, "", [], {}):
                yield Translated(entry, sources, value, reason)


def decrypted(value: Any) -> Any:
    """The value itself, to decide with."""
    return value.value if isinstance(value, Encrypted) else value


def left_out(values: Values) -> Iterator[tuple[str, str]]:
    """The parts of translated variables that have no equivalent, as variable.key, each with what to do."""
    for entry in ENTRIES:
        name = entry.sources[0]
        if entry.rest and values.get(name) is not None and not isinstance(values[name], Unreadable):
            try:
                yield from [(f"{name}.{key}", fix) for key, fix in entry.rest(decrypted(values[name]))]
            except (ValueError, TypeError, LookupError, AttributeError):
                continue  # translated() reports the whole variable
    own, access = (decrypted(values.get(name)) for name in ("ip", "access_ip"))
    if own and access and own != access:
        yield "access_ip", "check that the nodes reach each other at kubeops_node_ip, which has the value of ip"


def wants_stacked_etcd(values: Values) -> bool:
    """Whether kubeadm is to run etcd, although Kubespray's group etcd has hosts."""
    kind, older = (str(decrypted(values.get(name))).lower() for name in ETCD_TYPE)
    return kind == "kubeadm" or older == "true"


def combined(items: Iterable[Translated]) -> dict[str, Any]:
    """Our variables with their values, without secrets. Several entries can add to one mapping or list."""
    found: dict[str, Any] = {}
    for item in items:
        if item.value is not None and not item.secret:
            found[item.entry.name] = _merged(found.get(item.entry.name), item.value)
    return found


def _merged(old: Any, new: Any) -> Any:
    if isinstance(old, Mapping) and isinstance(new, Mapping):
        return {**old, **{key: _merged(old.get(key), value) for key, value in new.items()}}
    return [*old, *new] if isinstance(old, list) and isinstance(new, list) else new


def overridden(values: Values) -> Iterator[str]:
    """The keys that lose against another variable for the same setting, as variable.key."""
    items = [item for item in translated(values) if isinstance(item.value, Mapping) and not item.secret]
    whole = combined(items)
    for item in items:
        yield from (f"{item.sources[0]}.{key}" for key in _differing(item.value, whole[item.entry.name]))


def _differing(own: Mapping[str, Any], whole: Mapping[str, Any]) -> Iterator[str]:
    for key, value in own.items():
        if isinstance(value, Mapping) and isinstance(whole[key], Mapping):
            yield from _differing(value, whole[key])
        elif value != whole[key]:
            yield key


def is_default(name: str, value: Any) -> bool:
    """Whether one of our variables has this value anyway."""
    return bool(BY_NAME[name].default == value)


def untranslated(values: Values) -> dict[str, list[str]]:
    """The other variables, by what replaces them; "" if nothing does. Defaults and those without effect are omitted."""
    given = (values.get("kube_network_plugin", "calico"), values.get("container_manager", "containerd"))
    chosen = [decrypted(raw) for raw in given]
    unused = tuple(f"{name.replace('-', '_')}_" for name in ALTERNATIVES if name not in chosen)
    found: dict[str, list[str]] = {}
    for name, value in sorted(values.items()):
        if name not in SOURCES and not name.startswith(unused) and not defaults.is_untouched(name, value):
            found.setdefault("" if str(value).lower() == "false" else names.instead(name), []).append(name)
    return found
