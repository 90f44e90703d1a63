# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The protections that a new cluster has and an existing one may lack, as a row of check_cluster (pure)."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from ....module_utils._core import paths
from ....module_utils._core.finding import WARNING, Finding
from ....module_utils._host.hardening.profiles import KUBELET_CA
from ....module_utils._kubeadm.pod_limits import DEFAULTS, PIDS, RESERVED
from ..._inventory import reading
from ..._inventory.live_settings import KUBELET
from ..._inventory.schema import NODE_KUBELET
from ..commands import Commands
from . import network_policies
from .model import Check, Limits, Seen

NAME, TITLE = "protection", "Protection"
DECLINED = "turned off in the inventory"
ENCRYPTED, SERVING = "kubeops_encryption_at_rest", "kubeops_kubelet_serving_certificates"
VARIABLES = (ENCRYPTED, SERVING, network_policies.VARIABLE, KUBELET, NODE_KUBELET)


@dataclass(frozen=True)
class Rule:
    """name: as the nodes report it. loss: what happens without it."""

    name: str
    title: str
    loss: str
    fix: str


def _rules(commands: Commands, *, signed: bool) -> tuple[Rule, ...]:
    """signed: all kubelets have certificates of the cluster CA already, so only the API server's flag is missing."""
    create = commands.playbook("create_cluster")
    sign = (
        f"set {SERVING}: true in the inventory, and run {create}. Kubelets and API servers restart one at a time. With "
        "metrics-server, then run install_addons. With a cloud provider, first list the names and addresses that it "
        "gives each Node in kubelet_serving_extra_names"
    )
    verify = (
        f"add {KUBELET_CA}: {paths.CA_CERT} (ca.crt in your certificatesDir) to kubeops_api_server_extra_args in the "
        f"inventory, and run {create}. API servers restart one at a time"
    )
    kubelets = f"to {KUBELET} in the inventory, and run {create}. Kubelets restart, and pods keep running"
    return (
        Rule(
            "encryption",
            "encryption of Secrets",
            "Secrets are stored in clear text: whoever gets etcd's disk or a copy of it can read them",
            f"run {commands.playbook('encrypt_secrets')}. API servers restart one at a time",
        ),
        Rule(
            "kubelet_verification",
            "verification of kubelets",
            "the API server does not verify kubelets: an attacker on the node network can take over exec sessions",
            verify if signed else sign,
        ),
        Rule(
            "process_limit",
            "process limit for pods",
            "one pod can use all process IDs, and stop its node",
            f"add {PIDS}: {DEFAULTS[PIDS]} {kubelets}",
        ),
        Rule(
            "memory_reservation",
            "memory reservation for the system",
            "pods can use the memory that the kubelet, the container runtime and sshd need",
            f"check that each node has {DEFAULTS[RESERVED]['memory']} that no pod requests, "
            f"add {RESERVED}: {json.dumps(DEFAULTS[RESERVED])} {kubelets}",
        ),
    )


def declined(variables: Mapping[str, Any]) -> Iterator[str]:
    """The protections that a host's variables turn off."""
    switches = {"encryption": ENCRYPTED, "kubelet_verification": SERVING, "network_policies": network_policies.VARIABLE}
    for name, variable in switches.items():
        if str(variables.get(variable)).lower() in reading.SWITCHES[False]:
            yield name
    kubelet = {**(variables.get(KUBELET) or {}), **(variables.get(NODE_KUBELET) or {})}
    if str(kubelet.get(PIDS)) in ("-1", "0"):
        yield "process_limit"
    if str((kubelet.get(RESERVED) or {}).get("memory")) == "0":
        yield "memory_reservation"


def check(seen: Seen, __: Limits) -> Check:
    """A protection that the inventory turns off is named, but is no finding."""
    reported = {host: node["protection"] for host, node in seen.nodes.items() if node.get("protection")}
    findings = []
    states: dict[str, list[str]] = {"missing": [], DECLINED: [], "on": []}
    unread = [f"{host}: {node['notes'][NAME]}" for host, node in seen.nodes.items() if NAME in node["notes"]][:1]
    signed = all(found.get("signed_kubelet", True) for found in reported.values())
    for rule in _rules(seen.commands, signed=signed):
        values = {host: found[rule.name] for host, found in reported.items() if rule.name in found}
        off = [host for host, is_on in values.items() if not is_on]
        missing = tuple(host for host in off if rule.name not in seen.declined.get(host, ()))
        if missing:
            findings.append(Finding(f"{NAME}.{rule.name}", WARNING, rule.loss, rule.fix, missing))
        if values:
            states["missing" if missing else DECLINED if off else "on"].append(rule.title)
        else:
            unread.append(f"no node was checked for the {rule.title}")
    summary = "; ".join(f"{state}: {', '.join(titles)}" for state, titles in states.items() if titles)
    return Check(NAME, TITLE, summary or "unknown", tuple(findings), unread="; ".join(unread))
