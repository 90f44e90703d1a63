# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Names the settings that a file loses when it is replaced, and tells which of them protect something (pure).

Values are never shown, because they may be secret.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from .errors import Refusal

RULE = "settings.lost"
ACCEPT = "To accept the loss, run once with -e kubeops_accept_losses=HOSTS, the hosts that report it"
# By the names that Kubernetes, etcd and container runtimes use.
_PROTECTS = re.compile(
    # A volume protects nothing without a flag, and kubeadm mounts whichever CA directories the host has.
    r"(?!volume).*(?:auth|oidc|tls|cipher|cert|ca.?file|crypt|audit|admission|service-account|seccomp|selinux|apparmor"
    r"|security|protect|profiling|debugging|systemlog|verif|address|limit|reserved|eviction|enforce|quota"
    r"|cgroups\b|https?_proxy|userns|runtime_spec|snapshotter$|storage-driver|default.runtime|mirrors)"
    # With another directory, a container runtime loses its containers.
    r"|(root|state|data-root)$",
    re.IGNORECASE,
)
_WEAKENS = re.compile(
    r"(anonymous.*|allow-privileged|enable-bootstrap-token-auth)=true$|=AlwaysAllow$|read.?only.?port=[1-9]",
    re.IGNORECASE,
)
# What kubeadm writes for a field that is not set.
_UNSET = ("", "0", "0s", "null", "[]")
_ANY_ADDRESS = ("0.0.0.0", "::")


@dataclass(frozen=True)
class Loss:
    """A setting that is removed, or gets another value."""

    name: str
    removed: bool
    protects: bool


UNREADABLE = Loss("settings that could not be read", removed=True, protects=True)


def settings(document: object, path: str = "") -> dict[str, str]:
    """The values by their dotted path. Items of a list that have a name count as a mapping."""
    if isinstance(document, Mapping):
        parts = [settings(value, f"{path}.{key}" if path else str(key)) for key, value in document.items()]
    elif isinstance(document, list) and all(isinstance(item, Mapping) and "name" in item for item in document):
        parts = [settings({**item, "name": ""}, f"{path}[{item['name']}]") for item in document]
    else:
        return {} if str(document) in _UNSET else {path: str(document)}
    return {name: value for part in parts for name, value in part.items()}


def between(old: Mapping[str, str], new: Mapping[str, str]) -> list[Loss]:
    """What differs, apart from additions that weaken nothing."""
    found = []
    for name in sorted(name for name in {*old, *new} if old.get(name) != new.get(name)):
        was_weak = old.get(name) in _ANY_ADDRESS or _WEAKENS.search(f"{name}={old.get(name)}")
        weakens = _WEAKENS.search(f"{name}={new[name]}") if name in new else _PROTECTS.match(name)
        if name in old or weakens:
            found.append(Loss(name, name not in new, bool(weakens and not was_weak)))
    return found


def text(found: Iterable[Loss]) -> str:
    """For a plan; empty if nothing is lost."""
    names: dict[str, list[str]] = {}
    for loss in found:
        names.setdefault("removes" if loss.removed else "changes", []).append(loss.name)
    return " and ".join(f"{verb} {', '.join(listed)}" for verb, listed in sorted(names.items()))


def require_none(by_file: Mapping[str, Iterable[Loss]], variables: str) -> None:
    """Raise Refusal if a setting that protects something would be lost. variables: those that can keep it."""
    lost = {name: text(loss for loss in found if loss.protects) for name, found in by_file.items()}
    if lines := [f"in {name}, it {change}" for name, change in lost.items() if change]:
        what = "this run would undo settings that protect the cluster, and that the inventory lacks"
        raise Refusal(what, "; ".join(lines), f"add them to {variables}. {ACCEPT}", rule=RULE)
