# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans a change of the control plane endpoint (pure).

kubeadm writes the endpoint to these places (ControlPlaneEndpoint in cmd/kubeadm/app): the API server certificate,
admin.conf, super-admin.conf, kubelet.conf, and the ConfigMaps kubeadm-config, kube-proxy and cluster-info.
controller-manager.conf and scheduler.conf point to their own node's API server, unless they were edited.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from urllib.parse import urlsplit

from ..._core import paths
from ..._core.ip import as_address
from ..._core.plan import Plan, Refused, Step
from ..._kubeadm import cluster_configuration

CERTIFICATE = "certificate"
KUBECONFIG = "kubeconfig"
RESTART = "restart"
KUBE_PROXY = "ConfigMap kube-system/kube-proxy"
PROXY_PODS = "DaemonSet kube-system/kube-proxy"
CLUSTER_INFO = "ConfigMap kube-public/cluster-info"
KUBEADM_CONFIG = "ConfigMap kube-system/kubeadm-config"
UPDATE = "update"

OLD = "kubeops_old_endpoints"
KUBELET = "kubelet"
# These may point to their own node's API server instead of the endpoint.
OF_THE_NODE = (KUBELET, "controller-manager", "scheduler")
KUBECONFIGS = ("admin", "super-admin", *OF_THE_NODE)


@dataclass(frozen=True)
class Wanted:
    """The new endpoint, and the old ones that clients may still use, as host:port.

    names: additional SANs of the API server certificates; None keeps the current ones.
    """

    endpoint: str
    old: tuple[str, ...] = ()
    names: tuple[str, ...] | None = None

    @property
    def url(self) -> str:
        """The endpoint as a kubeconfig URL."""
        return f"https://{self.endpoint}"

    def left(self, server: str) -> bool:
        """Whether this URL is an old endpoint."""
        return server in [f"https://{endpoint}" for endpoint in self.old if endpoint != self.endpoint]

    def certificate_names(self, present: Sequence[str]) -> list[str]:
        """The certSANs for kubeadm's configuration. kubeadm adds the endpoint's own name."""
        return with_hosts(present if self.names is None else self.names, self.old)


@dataclass(frozen=True)
class Node:
    """What a node has.

    Attributes:
        servers: URL by kubeconfig, as admin or kubelet.
        own_url: of its API server; empty on a worker.
        kubelet_behind: the kubelet has not read its kubeconfig since that was changed.
    """

    servers: Mapping[str, str] = field(default_factory=dict)
    own_url: str = ""
    kubelet_behind: bool = False


@dataclass(frozen=True)
class Cluster:
    """The endpoints that the cluster publishes.

    configuration: kubeadm's ClusterConfiguration.
    proxy, info: the URLs for kube-proxy and for joining nodes; empty if there is none.
    proxy_behind: kube-proxy's pods have not been replaced since its endpoint changed.
    """

    configuration: str
    proxy: str = ""
    info: str = ""
    proxy_behind: bool = False


def host(endpoint: str) -> str:
    """Name or address in host:port."""
    return urlsplit(f"//{endpoint}").hostname or ""


def with_hosts(names: Sequence[str], endpoints: Sequence[str]) -> list[str]:
    """Return the names, and those of the endpoints."""
    return list(dict.fromkeys([*names, *map(host, endpoints)]))


def certificate(wanted: Wanted, served: frozenset[str], *, can_sign: bool) -> Plan:
    """Add the missing SANs to the API server certificate."""
    known = {_same(name) for name in served}
    missing = [name for name in map(host, (wanted.endpoint, *wanted.old)) if _same(name) not in known]
    if not missing:
        return Plan()
    what = ", ".join(missing)
    if not can_sign:
        return Plan(
            refusals=(
                Refused(
                    "endpoint.certificate",
                    f"the API server certificate has no SAN for {what}, and the cluster CA key is not on this node",
                    "kubeops_endpoint",
                    f"have your CA sign a certificate that also has a SAN for {what}, and save it as "
                    f"{paths.API_SERVER_CERT}",
                ),
            )
        )
    return Plan((Step(CERTIFICATE, paths.API_SERVER_CERT, f"it has no SAN for {what}", {"names": missing}),))


def node(wanted: Wanted, seen: Node) -> Plan:
    """Point a node's kubeconfigs to the endpoint, and restart the components that read them."""
    strange = {name: server for name, server in seen.servers.items() if _strange(wanted, seen, server)}
    if strange:
        return Plan(refusals=(_not_named(strange),))
    targets = {name: _target(wanted, seen, name) for name in seen.servers}
    moved = {name: url for name, url in targets.items() if url != seen.servers[name]}
    steps = [
        Step(
            KUBECONFIG,
            f"{paths.KUBERNETES}/{name}.conf",
            f"it points to {seen.servers[name]}",
            {"name": name, "url": url},
        )
        for name, url in moved.items()
    ]
    if seen.kubelet_behind and KUBELET not in moved and seen.servers.get(KUBELET) == wanted.url:
        steps.append(Step(RESTART, KUBELET, "it still uses the old endpoint"))
    return Plan(
        tuple(steps),
        before={name: seen.servers[name] for name in moved},
        after=moved,
    )


def cluster(wanted: Wanted, seen: Cluster) -> Plan:
    """Update kube-proxy and cluster-info. kubeadm's configuration comes last, and marks the move as complete."""
    text = seen.configuration
    present, names = cluster_configuration.endpoint(text), cluster_configuration.names(text)
    known = {KUBE_PROXY: seen.proxy, CLUSTER_INFO: seen.info, KUBEADM_CONFIG: f"https://{present}" if present else ""}
    strange = {name: server for name, server in known.items() if _unknown(wanted, server)}
    if strange:
        return Plan(refusals=(_not_named(strange),))
    steps = []
    if wanted.left(seen.proxy):
        steps.append(Step(UPDATE, KUBE_PROXY, f"it points to {seen.proxy}"))
    if wanted.left(seen.proxy) or seen.proxy_behind:
        steps.append(Step(RESTART, PROXY_PODS, "its pods still use the old endpoint"))
    if wanted.left(seen.info):
        steps.append(Step(UPDATE, CLUSTER_INFO, f"it points to {seen.info}"))
    wanted_names = wanted.certificate_names(names)
    if (present, names) != (wanted.endpoint, wanted_names):
        after = cluster_configuration.changed(text, wanted.endpoint, wanted_names)
        steps.append(Step(UPDATE, KUBEADM_CONFIG, "its controlPlaneEndpoint or certSANs differ", {"text": after}))
    if not steps:
        return Plan()
    return Plan(
        tuple(steps),
        before={"endpoint": present, "names": names},
        after={"endpoint": wanted.endpoint, "names": wanted_names},
    )


def _target(wanted: Wanted, seen: Node, name: str) -> str:
    """A component stays with its node's API server, because during an upgrade the others may be older.

    Up to 2.30, Kubespray names that server by its loopback address (kubeadm-fix-apiserver.yml).
    """
    server = seen.servers[name]
    if not wanted.left(server):
        return server
    same_port = bool(seen.own_url) and urlsplit(server).port == urlsplit(seen.own_url).port
    own = server == seen.own_url or (_is_loopback(server) and same_port)
    return seen.own_url if name in OF_THE_NODE and own else wanted.url


def _strange(wanted: Wanted, seen: Node, server: str) -> bool:
    """Whether the server is not the new endpoint, a listed old one, or this node."""
    return server != seen.own_url and _unknown(wanted, server)


def _unknown(wanted: Wanted, server: str) -> bool:
    return bool(server) and server != wanted.url and not wanted.left(server) and not _is_loopback(server)


def _is_loopback(server: str) -> bool:
    """A node-local proxy, as other installers set up, is left alone."""
    name = urlsplit(server).hostname or ""
    address = as_address(name)
    return address.is_loopback if address else name == "localhost"


def _not_named(places: Mapping[str, str]) -> Refused:
    endpoints = sorted({server.partition("//")[2] for server in places.values()})
    where = "; ".join(f"{name} points to {server}" for name, server in places.items())
    return Refused(
        "endpoint.old",
        f"clients use an endpoint that would no longer be served: {where}",
        OLD,
        f"add it to {OLD} in the inventory ({OLD}: ['{endpoints[0]}']), so that it works until all clients have moved",
    )


def _same(name: str) -> str:
    """Normalize an address or a name for comparison."""
    return str(as_address(name) or name.lower())
