# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""etcd leadership: transfers it, and reads from the local metrics whether this member has a leader.

A member that starts without a quorum accepts connections on its client port, but does not respond until it has been
part of a quorum (https://github.com/etcd-io/etcd/blob/v3.6.0/server/embed/serve.go). Its metrics are served from the
start, and need no certificate.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from .._core import clock, http
from .._core.errors import KubeopsError
from .choice import successor
from .gateway import Gateway

# Time allowed for an election, which takes about a second with kubeadm's and the role's settings.
ELECTION_SECONDS = 5.0
POLL_SECONDS = 0.5

_HAS_LEADER = re.compile(r"^etcd_server_has_leader (\d)", re.MULTILINE)


def leads(status: Mapping[str, Any]) -> bool:
    """Whether the member that reported this status is the leader."""
    own = status.get("header", {}).get("member_id")
    return bool(own) and status.get("leader") == own


def transfer(etcd: Gateway) -> str:
    """If this member is the leader, make another one the leader, and return its name. An election would cost writes."""
    if not leads(etcd.status()):
        return ""
    members = etcd.members()
    heir = successor(members, etcd.statuses(members))
    if heir is None:
        return ""
    etcd.move_leader(heir.id)
    return heir.name


def has_leader(url: str, seconds: float = ELECTION_SECONDS) -> bool | None:
    """True as soon as there is a leader, False if there is none after `seconds`, None if the metrics are unavailable.

    url: of listen-metrics-urls, as http://127.0.0.1:2381.
    """
    return clock.watch(lambda: _asked(f"{url}/metrics"), lambda known: known is not False, seconds, POLL_SECONDS)


def _asked(url: str) -> bool | None:
    try:
        answer = http.request(url)
    except KubeopsError:
        return None
    match = _HAS_LEADER.search(answer.text) if answer.status == 200 else None
    return match[1] != "0" if match else None
