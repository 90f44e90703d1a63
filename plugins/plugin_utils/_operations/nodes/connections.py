# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Connection defaults that every playbook sets before it contacts a host."""

from __future__ import annotations

from typing import Any

from ..._inventory.schema import GROUPS
from ..._run import local_balancers, ssh_keepalive
from ..._run.host import Host, named, unique

# Tasks are delegated to these groups, even outside --limit.
DELEGATES = ("control_plane", "etcd", "load_balancers")


def keepalive(host: Host) -> dict[str, Any]:
    """Return add_host arguments for the hosts that this playbook may contact."""
    groups, needs = host["groups"], host.get("playbook_needs")
    contacts = host.get("playbook_contacts") or ([*needs, *GROUPS] if needs else [])
    spare = host.get("drill_restore_host") or (host.get("playbook_drill") and host.get("node"))
    members = {*named(spare), *(member for name in contacts for member in groups.get(name) or ())}
    in_run = [name for name in host["ansible_play_hosts_all"] if name in members]
    delegates = (*DELEGATES, "workers") if local_balancers.in_use(host) else DELEGATES
    hosts = unique(in_run, *(groups.get(name) or () for name in delegates)) if contacts else []
    return {"hosts": ssh_keepalive.host_variables(hosts, host.hostvars)}
