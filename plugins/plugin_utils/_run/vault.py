# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which variables have a value from Ansible Vault.

Ansible does not mark a value that it has decrypted. So a variable counts as encrypted if any of its definitions is: as
an inline value, in an encrypted file, or as a template that uses such a variable. If in doubt, it counts.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from functools import cached_property
from pathlib import Path
from typing import Any

import yaml
from ansible import constants, context
from ansible.errors import AnsibleError

from .._ansible import inline_vault
from .._inventory.secret_text import strings
from . import inventory_sources, observed
from .host import Host
from .templating import leaves

HEADER = b"$ANSIBLE_VAULT;"
NOT_THE_USERS = ("groups", "ansible_facts", "vars")
# playbooks/common/inventory.yml derives this variable, and stores its plain value.
DERIVED = {"kubeops_node_ip": "{{ ip }} {{ access_ip }}"}
_JINJA = re.compile(r"\{[{%].*?[}%]\}", re.DOTALL)
# A lookup can decrypt a file, and a computed name can be that of any variable.
_OPAQUE = re.compile(
    r"""\b(lookup|query|q)\s*\((?!\s*["'](ansible\.builtin\.)?env["'])|\bvars\b|\bhostvars\b.*[~+%](?!\})""", re.DOTALL
)


class Vault:
    """Answers for all hosts of the inventory. Nothing is read before the first question."""

    def __init__(self, host: Host) -> None:
        self._host = host

    def __contains__(self, name: object) -> bool:
        return name in self._names

    def texts(self, host: str, names: Iterable[str]) -> set[str]:
        """The decrypted strings in those of a host's variables that are encrypted."""
        return {text for name in names if name in self for text in self._strings(host, name)}

    def _strings(self, host: str, name: str) -> list[str]:
        try:
            return list(strings(self._host.hostvars[host].get(name)))
        except AnsibleError:
            return []  # a value that cannot be decrypted or templated cannot be shown either

    @cached_property
    def _names(self) -> frozenset[str]:
        # These variables have since been replaced by facts with their plain values.
        found = {*self._host.live.get("encrypted", ())}
        uses: dict[str, set[str]] = {}
        for name, value in self._definitions():
            code = " ".join(part for leaf in leaves(value) if isinstance(leaf, str) for part in _JINJA.findall(leaf))
            words = set(re.findall(r"\w+", code))
            uses.setdefault(name, set()).update(words)
            if inline_vault.is_in(value) or "unvault" in words or (_OPAQUE.search(code) and _has_password()):
                found.add(name)
        found.update(self._in_files())
        while more := {name for name, words in uses.items() if name not in found and words & found}:
            found |= more
        return frozenset(found)

    def _definitions(self) -> Iterator[tuple[str, Any]]:
        for host in self._host.group("all"):
            own = observed.raw(self._host.hostvars, host)
            yield from ((name, own[name]) for name in own if name not in NOT_THE_USERS and not name.startswith("__"))
            yield from ((name, text) for name, text in DERIVED.items() if name in own)

    def _in_files(self) -> Iterator[str]:
        """Without a password, no file has been decrypted."""
        for path in filter(_is_encrypted, inventory_sources.files(self._host.variables)) if _has_password() else ():
            yield from _defined(
                self._text(path), has_groups={*path.parts[-3:]}.isdisjoint(inventory_sources.DIRECTORIES)
            )

    def _text(self, path: Path) -> str:
        try:
            return self._host.read(str(path.absolute()))
        except (AnsibleError, OSError, ValueError):
            return ""  # Ansible has taken no variables from a file that it cannot read or decrypt


def _has_password() -> bool:
    given = (context.CLIARGS.get(name) for name in ("vault_ids", "vault_password_files", "ask_vault_pass"))
    configured = ("DEFAULT_VAULT_PASSWORD_FILE", "DEFAULT_VAULT_IDENTITY_LIST", "DEFAULT_ASK_VAULT_PASS")
    return any(given) or any(getattr(constants, name) for name in configured)


def _is_encrypted(path: Path) -> bool:
    with path.open("rb") as file:
        return file.read(len(HEADER)) == HEADER


def _defined(text: str, *, has_groups: bool) -> list[str]:
    """The variables in a file. In one that may be an inventory, every key counts."""
    if has_groups:
        return re.findall(r"""(\w+)["']?[ \t]*[:=]""", text)
    try:
        document = yaml.compose(text, Loader=yaml.SafeLoader)
    except yaml.YAMLError:
        return _defined(text, has_groups=True)
    keys = [key for key, __ in document.value] if isinstance(document, yaml.MappingNode) else []
    return _defined(text, has_groups=True) if any(key.value == "<<" for key in keys) else [key.value for key in keys]
