# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recognises who built a cluster, and holds the advice that fits each distribution (pure)."""

from __future__ import annotations

import re
from dataclasses import dataclass
from datetime import date
from urllib.parse import urlsplit

from ....module_utils._version.version import KubeVersion
from .model import Seen

# Vendors append their build to upstream's version. Only these suffixes are upstream's own.
_UPSTREAM = re.compile(r"v?\d+\.\d+\.\d+(?:-(?:alpha|beta|rc)\.\d+)?")
_PROVIDER = "the provider renews it: contact its support"


@dataclass(frozen=True)
class Distribution:
    """Any one of the marks identifies it.

    Attributes:
        upgrade, renew, login: how to upgrade, to renew the API server's certificate, and to get new credentials.
        version: pattern in the version of the API server or of a kubelet.
        marks: start of a node's label, annotation or provider ID, or of a control plane pod's annotation.
        host: end of the API server's host name.
        group: end of an API group.
        upstream: it runs upstream's releases, so upstream's end of life applies.
        ended: the end of life of all its versions.
    """

    name: str
    upgrade: str
    renew: str = "renew it with the tool that built the cluster"
    login: str = "log in again, or get a new kubeconfig from the cluster's administrator"
    version: str = ""
    marks: tuple[str, ...] = ()
    host: tuple[str, ...] = ()
    group: tuple[str, ...] = ()
    upstream: bool = False
    ended: date | None = None


KUBEADM = Distribution(
    "kubeadm",
    "run plan_upgrade, then upgrade_cluster; adopt_cluster writes the inventory if you have none",
    "run renew_certificates, or recover_certificates if it has expired",
    "get a new kubeconfig with issue_kubeconfig, or copy admin.conf from a control plane node again",
    marks=("kubeadm.kubernetes.io/", "kubeadm.alpha.kubernetes.io/"),
    upstream=True,
)
# The first match wins. Several are built with kubeadm, and KubeSphere can be installed on any of those before it.
KNOWN = (
    Distribution(
        "EKS", "upgrade the control plane and the node groups in Amazon EKS", _PROVIDER,
        "log in to AWS again, then run aws eks update-kubeconfig",
        version=r"-eks-[0-9a-f]{7}", host=(".eks.amazonaws.com",),
    ),
    Distribution(
        "GKE", "upgrade the control plane and the node pools with gcloud container clusters upgrade",
        "rotate the cluster's credentials in GKE",
        "run gcloud auth login, then gcloud container clusters get-credentials",
        version=r"-gke\.", marks=("cloud.google.com/gke-",),
    ),
    Distribution(
        "AKS", "upgrade the control plane and the node pools with az aks upgrade", "run az aks rotate-certs",
        "run az login, then az aks get-credentials", marks=("kubernetes.azure.com/cluster",), host=(".azmk8s.io",),
    ),
    Distribution(
        "TKE", "upgrade the control plane and the nodes in the TKE console", _PROVIDER,
        "get a new kubeconfig from the TKE console", version=r"-tke\.", host=(".ccs.tencent-cloud.com",),
    ),
    Distribution(
        "OpenShift", "upgrade with oc adm upgrade", "check the operator kube-apiserver with oc get clusteroperators",
        "run oc login", marks=("node.openshift.io/os_id",), group=(".config.openshift.io",),
    ),
    Distribution(
        "RKE2", "install a newer RKE2, first on the servers and then on the agents",
        "restart rke2-server on each server, which renews certificates that expire soon",
        "copy /etc/rancher/rke2/rke2.yaml again, or download a new kubeconfig from Rancher", version=r"\+rke2",
    ),
    Distribution(
        "k3s", "install a newer k3s, first on the servers and then on the agents",
        "restart k3s on each server, which renews certificates that expire soon",
        "copy /etc/rancher/k3s/k3s.yaml again, or download a new kubeconfig from Rancher", version=r"[+-]k3s",
    ),
    # k0sproject/k0s: embedded-bins/kubernetes/Dockerfile, static/_crds, pkg/certificate, and its page on releases.
    Distribution(
        "k0s", "install a newer k0s with k0sctl or Autopilot, first on the controllers",
        "restart k0s on each controller, which renews its certificates",
        "run k0s kubeconfig admin on a controller", version=r"\+k0s", group=(".k0sproject.io",), upstream=True,
    ),
    # https://ranchermanager.docs.rancher.com/reference-guides/cluster-configuration/downstream-cluster-configuration/node-template-configuration
    Distribution(
        "RKE", "move the workloads to RKE2 or another distribution", "run rke cert rotate",
        marks=("rke.cattle.io/internal-ip", "rke.cattle.io/external-ip"), ended=date(2025, 7, 31),
    ),
    Distribution(
        "kops", "run kops upgrade cluster, and apply it with a rolling update",
        "replace the control plane nodes with kops rolling-update cluster", "run kops export kubeconfig --admin",
        marks=("kops.k8s.io/",), upstream=True,
    ),
    Distribution(
        "minikube", "run minikube start with a newer --kubernetes-version", "run minikube start", "run minikube start",
        marks=("minikube.k8s.io/",), upstream=True,
    ),
    Distribution("kind", "create the cluster again with a newer node image", marks=("kind://",), upstream=True),
    Distribution(
        "Cluster API", "raise the version in the management cluster",
        "roll out the control plane in the management cluster", marks=("cluster.x-k8s.io/machine",), upstream=True,
    ),
    Distribution(
        "KubeSphere", "upgrade to a version that KubeSphere supports, with the tool that built the cluster (KubeKey)",
        group=(".tenant.kubesphere.io",), upstream=True,
    ),
    KUBEADM,
)  # fmt: skip
# Without a mark. The version tells whether it is upstream's release or a vendor's build.
UNKNOWN = Distribution("unknown", "upgrade with the tool that built the cluster", upstream=True)
OTHER = Distribution("other", "upgrade as the vendor describes")
ALL = (*KNOWN, UNKNOWN, OTHER)


def recognise(seen: Seen) -> Distribution:
    """The distribution of a cluster."""
    version = seen.parts.get("version", "")
    versions = {version, *(node["version"] for node in seen.nodes)}
    marks = {mark for item in (*seen.nodes, *seen.parts.get("components", ())) for mark in item["marks"]}
    host = _host(seen.context.server if seen.context else "")
    for distribution in KNOWN:
        if (
            (distribution.version and any(re.search(distribution.version, text) for text in versions))
            or any(mark.startswith(distribution.marks) for mark in marks)
            or host.endswith(distribution.host)
            or any(name.endswith(distribution.group) for name in seen.parts.get("apis", {}).get("names", ()))
        ):
            return distribution
    if version and not _UPSTREAM.fullmatch(version):
        return OTHER
    # check_cluster works only on kubeadm clusters.
    return KUBEADM if seen.saved else UNKNOWN


def is_mark(text: str) -> bool:
    """Whether a label, an annotation or a provider ID tells the distribution."""
    return text.startswith(_MARKS)


def upstream_version(text: str) -> KubeVersion | None:
    """The upstream release in a version or an image tag: 1.33.5 for v1.33.5-eks-113cf36. None if it has none."""
    found = _UPSTREAM.match(text)
    return KubeVersion.parse(found[0]) if found else None


def _host(server: str) -> str:
    try:
        return urlsplit(server).hostname or ""
    except ValueError:  # kubectl reports an invalid URL
        return ""


_MARKS = tuple(mark for distribution in KNOWN for mark in distribution.marks)
