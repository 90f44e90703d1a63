# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a stop and a start both need to know about the cluster's machines."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any

from ....module_utils._core.errors import Refusal
from ....module_utils._core.finding import some
from ....module_utils._pki.expected_certificates import OPERATOR
from ..._plan.decide import Change
from ..._run.host import Host, unique
from ..._run.inputs import PerHost, Result
from ..create.control_plane import ETCD_CLIENT

GROUPS = ("control_plane", "workers", "etcd", "load_balancers")


def of_cluster(host: Host) -> list[str]:
    """All Linux hosts."""
    return unique(*map(host.group, GROUPS))


def reachable(host: Host, *, seen: PerHost) -> dict[str, list[str]]:
    """The hosts that have responded, and the others. Without any, a run would succeed and have done nothing."""
    present = [name for name in host["ansible_play_hosts"] if "services" in seen[name]]
    if not present:
        raise Refusal(
            "no machine is reachable",
            some([f"{name}: {seen[name].get('msg')}" for name in host["ansible_play_hosts"]], 3),
            "power the machines on, or correct the inventory",
            rule="power.unreachable",
        )
    return {"present": present, "absent": [name for name in of_cluster(host) if name not in present]}


def certificates(checked: Result, *, authorities: bool = False) -> list[Result]:
    """The CAs in a result of cert_check, or the certificates that this collection renews."""
    found = [one for one in checked.get("certificates", ()) if one["certificate"]]
    if authorities:
        return [one for one in found if one["certificate"]["is_ca"]]
    # cert_check takes the client certificate for any external etcd as the operator's.
    ours = [one for one in found if one["managed_by"] != OPERATOR or one["path"] == ETCD_CLIENT["cert_file"][0]]
    return [one for one in ours if not one["certificate"]["is_ca"]]


def changes(stage: str, rows: Iterable[tuple[Sequence[str], str, str]]) -> list[dict[str, Any]]:
    """Lines of a plan, from hosts, change and reason."""
    return [
        Change(stage, name, change, reason, seconds=120, drift=False).as_dict()
        for names, change, reason in rows
        for name in names
    ]
