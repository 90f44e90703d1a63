# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Translates Kubespray's bastion host into SSH options (pure)."""

from __future__ import annotations

import shlex
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from ..._inventory.kubespray.names import BASTION
from ..._inventory.kubespray.table import Values
from .omissions import is_copied

OPTIONS = "ansible_ssh_common_args"
READ = ("ansible_host", "ansible_user", "ansible_port", "ansible_ssh_private_key_file")


@dataclass(frozen=True)
class Jump:
    """hosts: the bastion, if there is one. variables: for all other hosts."""

    hosts: Sequence[str] = ()
    variables: Values = field(default_factory=dict)
    remarks: Sequence[str] = ()


def find(groups: Mapping[str, Sequence[str]]) -> list[str]:
    """The bastion, if there is one. Kubespray uses only the first."""
    return [*groups.get(BASTION, ()), *(host for host in groups.get("all", ()) if host == BASTION)][:1]


def connection(groups: Mapping[str, Sequence[str]], ours: Mapping[str, Values]) -> Jump:
    """ours: each host's connection variables. As in Kubespray, a host's own SSH options take precedence."""
    if not find(groups):
        return Jump()
    (host,) = find(groups)
    given = {name: value for name, value in ours[host].items() if name in READ}
    if not all(map(is_copied, given.values())):
        fix = f'set {OPTIONS} to "-o ProxyJump=USER@ADDRESS"'
        return Jump([host], remarks=[f"Not translated: the bastion {host}, whose login cannot be copied. Fix: {fix}."])
    own = [name for name, values in ours.items() if OPTIONS in values and name != host]
    remarks = [f"Check that {OPTIONS} leads through the bastion {host}: it was set, and is not changed."] if own else []
    return Jump([host], {OPTIONS: _options({"ansible_host": host, **given})}, remarks)


def _options(given: Values) -> str:
    address, user, port, key = (str(given.get(name) or "") for name in READ)
    login = f"{user}@" if user else ""
    if not key:
        return f"-o ProxyJump={login}{f'[{address}]' if ':' in address else address}{f':{port}' if port else ''}"
    # ProxyJump would not use the key for the bastion itself.
    command = f'ssh -W "[%h]:%p" -p {port or 22} -i "{key}" {login}{address}'
    return f"-o ProxyCommand={shlex.quote(command)}"
