# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Chooses the host for kubeadm init from hostvars."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import asdict
from typing import Any

from ..._run import observed
from . import init_host


def choose_init_host(hosts: Sequence[str], hostvars: Mapping[str, Mapping[str, Any]]) -> dict[str, str]:
    """The host for kubeadm init, if it was interrupted, or if all hosts were checked and none is in a cluster."""
    facts = {host: observed.node(hostvars[host].get("ansible_facts")) for host in hosts}
    seen = {host: node["kubernetes"] for host, node in facts.items() if node}
    return asdict(init_host.choose(list(hosts), seen))
