# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Settings that are fixed when a cluster is created: no rollout can change them safely (pure)."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import asdict, dataclass
from ipaddress import ip_network

from .._core import paths
from .._core.plan import Refused
from .._kube.static_pod import StaticPod, local_url, uses_local_etcd
from . import cluster_configuration

STACKED = "on the control planes"
EXTERNAL = "external"
ENCRYPTION = "kubeops_encryption_at_rest"

_KUBELET_SCALAR = r"^{name}:\s*[\"']?([^\s\"']+)"


@dataclass(frozen=True)
class MadeWith:
    """The settings of a live control plane or of the inventory; each is empty if unknown.

    etcd: STACKED or EXTERNAL.
    encryption: path of the API server's EncryptionConfiguration.
    cgroup_driver: from the kubelet configuration.
    audit_policy: path of the API server's audit policy. It may change.
    shutdown: seconds that a terminating API server waits for watches, as in its flag. It may change.
    endpoint: the control plane endpoint, host:port.
    address: the address of this node's API server and etcd.
    etcd_servers: the API server's etcd URLs. They may change.
    kubelet_ca: the file with which the API server verifies kubelets. It may change.
    """

    etcd: str = ""
    service_subnet: str = ""
    pod_subnet: str = ""
    dns_domain: str = ""
    encryption: str = ""
    cgroup_driver: str = ""
    audit_policy: str = ""
    shutdown: str = ""
    endpoint: str = ""
    address: str = ""
    etcd_servers: str = ""
    kubelet_ca: str = ""

    def as_dict(self) -> dict[str, str]:
        """Return plain data for facts."""
        return asdict(self)


# Field, variable, and what a change would break. A field without a live value may be set freely.
_KEPT = (
    ("etcd", "kubeops_external_etcd", "the API servers would start with a different, empty etcd"),
    ("service_subnet", "kubeops_service_subnet", "existing Services keep their addresses, and kubelets would get a "
     "cluster DNS address that no Service has"),
    ("pod_subnet", "kubeops_pod_subnet", "existing nodes and pods keep their addresses"),
    ("dns_domain", "kubeops_dns_domain", "pods would look up Services in a domain that the cluster DNS does not serve"),
    ("cgroup_driver", "kubeops_cgroup_driver", "every pod on every node would restart, and none could start while the "
     "container runtime uses the old driver"),
    ("endpoint", "kubeops_endpoint", "nodes and clients know only the current endpoint"),
    ("address", "kubeops_node_ip", "this node's certificates and the other etcd members know only the current address"),
)  # fmt: skip
# Settings that can be changed, but not by create_cluster.
MIGRATE = "to change it, run the migrate_cluster playbook (docs/migrations.md)"
_BY_HAND = {
    "cgroup_driver": "to change it, drain one node at a time and change the runtime and the kubelet together: "
    "https://kubernetes.io/docs/tasks/administer-cluster/kubeadm/configure-cgroup-driver/",
    "endpoint": "to change it, run the move_endpoint playbook",
    "address": "to change it, run the change_address playbook",
}
_SUBNETS = ("service_subnet", "pod_subnet")


def observe(manifests: Mapping[str, StaticPod], kubelet_config: str, configuration: str = "") -> MadeWith:
    """Read it from static pods by component, and from the text of the kubelet's config.yaml.

    configuration: kubeadm's ClusterConfiguration; empty where it is not known.
    """
    apiserver = manifests.get("kube-apiserver")
    if apiserver is None:
        return MadeWith()
    return MadeWith(
        etcd=_etcd(apiserver, "etcd" in manifests, configuration),
        service_subnet=apiserver.argument("service-cluster-ip-range"),
        pod_subnet=manifests.get("kube-controller-manager", StaticPod()).argument("cluster-cidr"),
        dns_domain=_kubelet_scalar(kubelet_config, "clusterDomain"),
        encryption=apiserver.argument("encryption-provider-config"),
        cgroup_driver=_kubelet_scalar(kubelet_config, "cgroupDriver"),
        audit_policy=apiserver.argument("audit-policy-file"),
        shutdown=apiserver.argument("shutdown-watch-termination-grace-period"),
        endpoint=_endpoint(configuration, apiserver),
        address=apiserver.argument("advertise-address"),
        etcd_servers=apiserver.argument("etcd-servers"),
        kubelet_ca=apiserver.argument("kubelet-certificate-authority"),
    )


def _etcd(apiserver: StaticPod, has_manifest: bool, configuration: str) -> str:
    """Without its manifest, a stacked etcd looks like an external one on this host that has kubeadm's file names."""
    if not uses_local_etcd(apiserver):
        return EXTERNAL
    # A take-over updates kubeadm-config last. Until then, it lists etcd endpoints that the API server no longer uses.
    stored = any(f"- {url}" in configuration for url in apiserver.argument("etcd-servers").split(","))
    if "\n  external:" in configuration and (stored or not has_manifest):
        return EXTERNAL
    if has_manifest:
        return STACKED
    # certificatesDir may differ from the default, as in Kubespray's clusters.
    directory = apiserver.argument("client-ca-file").rpartition("/")[0]
    return "" if apiserver.argument("etcd-cafile") in (paths.ETCD_CA, f"{directory}/etcd/ca.crt") else EXTERNAL


def _endpoint(configuration: str, apiserver: StaticPod) -> str:
    """Without an endpoint of its own, the cluster is reached at its only control plane."""
    if not configuration:
        return ""
    return cluster_configuration.endpoint(configuration) or local_url(apiserver).partition("//")[2]


def _kubelet_scalar(config: str, name: str) -> str:
    found = re.search(_KUBELET_SCALAR.format(name=name), config, re.MULTILINE)
    return found[1] if found else ""


def refusals(wanted: MadeWith, live: MadeWith) -> tuple[Refused, ...]:
    """Refuse changes to the fixed settings. The endpoints of an external etcd may change."""
    return (*_kept(wanted, live), *_encryption(wanted, live))


def _kept(wanted: MadeWith, live: MadeWith) -> list[Refused]:
    refused = []
    for name, variable, harm in _KEPT:
        new, old = str(getattr(wanted, name)), str(getattr(live, name))
        # A service subnet without a pod subnet means that no pod subnet is wanted.
        known = new or (name == "pod_subnet" and wanted.service_subnet)
        if known and old and not _goes_on(name, new, old):
            what = name.replace("_", " ")
            fix = f"set {variable} back to {old}; {_how_to_change(name, new, old)}"
            if name == "etcd":
                fix = (
                    "empty the etcd group and kubeops_external_etcd"
                    if old == STACKED
                    else "restore the hosts of the etcd group, or kubeops_external_etcd, in the inventory"
                ) + "; switching between stacked and external etcd requires a new cluster"
            evidence = f"the running cluster's {what} is {old}, but the inventory wants {new or 'none'}: {harm}"
            refused.append(Refused("made_with", evidence, variable, fix))
    return refused


def _how_to_change(name: str, new: str, old: str) -> str:
    """A migration keeps the IP families, and never leads to cgroupfs."""
    families = [[":" in part for part in subnet.split(",") if part] for subnet in (new, old)]
    if (name, new) == ("cgroup_driver", "systemd") or (name == "pod_subnet" and families[0] == families[1]):
        return MIGRATE
    if name == "service_subnet":
        return (
            "replacing it requires a new cluster, but the migrate_cluster playbook adds the ranges in "
            "kubeops_extra_service_subnets (docs/migrations.md)"
        )
    return _BY_HAND.get(name, "changing it requires a new cluster")


def _goes_on(name: str, new: str, old: str) -> bool:
    """Adding a second IP family after the first makes a cluster dual-stack."""
    if name not in _SUBNETS:
        return new == old
    networks = [_network(part) for part in old.split(",")]
    return [_network(part) for part in new.split(",")][: len(networks)] == networks


def _network(text: str) -> str:
    try:
        return str(ip_network(text.strip(), strict=False))
    except ValueError:
        return text.strip()


def _encryption(wanted: MadeWith, live: MadeWith) -> list[Refused]:
    if wanted.encryption or not live.encryption:
        return []
    return [
        Refused(
            "made_with",
            f"the API server encrypts Secrets with {live.encryption}, and this run would disable that: the encrypted "
            "Secrets would become unreadable",
            ENCRYPTION,
            f"set {ENCRYPTION} to true; to disable encryption, put the identity provider first in that file on every "
            "control plane, restart the API servers, rewrite every resource that the file lists (kubectl get secrets "
            "-A -o json | kubectl replace -f -, and so on), then remove --encryption-provider-config from the API "
            "server manifest on every control plane",
        )
    ]
