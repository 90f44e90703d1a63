# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads a node's addresses and where they are configured. Works while etcd and the API server are down."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from ..._core import clock, files, paths
from ..._core.errors import KubeopsError
from ..._core.runner import Runner
from ..._etcd import quorum
from ..._etcd.gateway import Gateway, first_answer
from ..._etcd.model import Member
from ..._health.diagnosis.cilium import agent
from ..._kube import api_object, kubeconfig, static_pod
from ..._kubeadm import installation, local_health, probe
from ..._network.load_balancer.probe import addresses
from ..._pki import issue
from . import plan

PUBLIC_IP = "flannel.alpha.coreos.com/public-ip"
# A slow response must not be mistaken for a lost address.
READY_SECONDS = 10.0
KUBECONFIGS = ("controller-manager", "scheduler", "kubelet")
# With the CA that signs them.
CERTIFICATES = {
    "apiserver": f"{paths.PKI}/ca",
    "etcd/server": f"{paths.PKI}/etcd/ca",
    "etcd/peer": f"{paths.PKI}/etcd/ca",
}
MANIFESTS = (plan.ETCD, plan.API_SERVER)


def observe(runner: Runner, others: Sequence[str]) -> plan.Node:
    """Inspect this node. others: addresses of the other control planes, whose etcd may be queried."""
    node = probe.own_node() or {}
    manifests = files.read_named(paths.MANIFESTS, MANIFESTS, ".yaml")
    kubeconfigs = files.read_named(paths.KUBERNETES, KUBECONFIGS, ".conf")
    return plan.Node(
        present=frozenset(addresses(runner)),
        registered=tuple(api_object.internal_ips(node)),
        flannel=api_object.annotation(node, PUBLIC_IP),
        cilium=agent.node_addresses(),
        cilium_server=server["address"] if (server := agent.collect().get("server")) else "",
        kubelet_flags=files.read_text(paths.KUBELET_FLAGS) or "",
        other_node_ip=installation.observe(runner)["node_ip"],
        manifests=manifests,
        servers={name: kubeconfig.server(text) for name, text in kubeconfigs.items()},
        certificates={name: _names(name) for name in CERTIFICATES if manifests and Path(certificate(name)).exists()},
        peer_urls=_peer_urls(manifests, others),
        serves=not manifests or clock.until(lambda: local_health.healthy(plan.API_SERVER), READY_SECONDS),
        unsigned=tuple(name for name, authority in CERTIFICATES.items() if not Path(f"{authority}.key").exists()),
    )


def certificate(name: str) -> str:
    """Path of one of kubeadm's certificates."""
    return f"{paths.PKI}/{name}.crt"


def member(manifest: str, others: Sequence[str]) -> tuple[Gateway, Member] | None:
    """This node's etcd member and the gateway that listed it; None if none did."""
    pod = static_pod.parse(manifest)
    identity = (paths.ETCD_CA, paths.ETCD_CLIENT_CERT, paths.ETCD_CLIENT_KEY)
    try:
        gateway, members = first_answer([Gateway(url, *identity) for url in static_pod.etcd_urls(pod, others)])
    except KubeopsError:
        return None
    own = quorum.find(members, pod.argument("name"), "")
    return (gateway, own) if own else None


def _peer_urls(manifests: dict[str, str], others: Sequence[str]) -> Sequence[str] | None:
    found = member(manifests[plan.ETCD], others) if plan.ETCD in manifests else None
    return found[1].peer_urls if found else None


def _names(name: str) -> Sequence[str]:
    return issue.leaf_of(files.read_bytes(certificate(name)) or b"").ip_addresses
