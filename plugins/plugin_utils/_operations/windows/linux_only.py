# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Refusals for playbooks that would cut Windows workers off, or that cannot connect to them."""

from __future__ import annotations

from ....module_utils._core.errors import Refusal
from ....module_utils._core.finding import some
from ..._inventory.schema import LEFT_ALONE
from ..._run.host import WINDOWS, Host, named, unique


def windows_workers(host: Host) -> list[str]:
    """Those of the inventory, with or without connection variables; else those of the cluster, if it has been read."""
    return unique(host.group(WINDOWS), host.group(LEFT_ALONE)) or list(host.live.get("windows_nodes") or ())


def refuse_windows(host: Host, playbook: str, harm: str = "they would lose their connection to the API server") -> None:
    """Raise a Refusal if there are Windows workers."""
    names = windows_workers(host)
    if names:
        raise Refusal(
            f"{playbook} cannot update Windows workers, so {harm}",
            f"the Windows workers are {some(names)}",
            "remove them with remove_node, or with the tool that manages them, and delete them from the inventory; "
            "join them again afterwards",
            rule="windows.left_out",
        )


def refuse_unconnected(host: Host) -> None:
    """Raise a Refusal if the variable node names a Windows worker without connection variables."""
    if names := [name for name in named(host.get("node")) if name in host.group(LEFT_ALONE)]:
        raise Refusal(
            "this playbook must log in to the Windows workers that it changes",
            f"node names {some(names)}, without connection variables",
            "for SSH, write ansible_shell_type: powershell; otherwise set ansible_connection to psrp or winrm",
            rule="windows.connection",
        )
