# SPDX-License-Identifier: GPL-3.0-or-later
"""What the module take_over finds on a cluster with Kubespray's default settings, and a few of an operator.

The values are a selection from a cluster that Kubespray 2.31.0 created, with other addresses and names.
"""

from __future__ import annotations

import json
from collections.abc import Sequence
from typing import Any

import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._host.runtime import toml
from ansible_collections.kubeops.cluster.plugins.module_utils._network.cni.calico_settings import Live

ADDRESSES = {"cp0": "10.8.0.2", "cp1": "10.8.0.3", "cp2": "10.8.0.4", "w3": "10.9.0.5"}
# With a host that is no node.
MACHINES = {**ADDRESSES, "e4": "10.9.0.6"}
CONTROL_PLANES = ("cp0", "cp1", "cp2")
RUNTIME, IMAGES = "io.containerd.cri.v1.runtime", "io.containerd.cri.v1.images"
PKI = "/etc/ssl/etcd/ssl"
RESERVED = {"cpu": "100m", "memory": "256Mi", "pid": "1000"}
MIRROR = "http://192.0.2.9:5000"
ENDPOINTS = [f"https://{ADDRESSES[name]}:2379" for name in CONTROL_PLANES]
CONTAINERD = f"""\
version = 3
root = "/var/lib/containerd"
oom_score = 0

[debug]
  level = "info"
[plugins]
  [plugins."{RUNTIME}"]
    enable_unprivileged_ports = false
    enable_selinux = false
     [plugins."{RUNTIME}".containerd.runtimes.runc]
       runtime_type = "io.containerd.runc.v2"
       base_runtime_spec = "/etc/containerd/cri-base.json"
       [plugins."{RUNTIME}".containerd.runtimes.runc.options]
         SystemdCgroup = true
         BinaryName = "/usr/local/bin/runc"
  [plugins."{IMAGES}".pinned_images]
    sandbox = "registry.k8s.io/pause:3.10"
  [plugins."{IMAGES}".registry]
    config_path = "/etc/containerd/certs.d"
"""
DNS_CACHE = "".join(
    f"{zone}:53 {{\n  cache 30\n  reload\n  bind 169.254.25.10\n  forward . {server}\n}}\n"
    for zone, server in {"cluster.local": "10.233.0.3", "in-addr.arpa": "10.233.0.3", ".": "10.8.0.1"}.items()
)
# As adopt_cluster writes them.
VARIABLES: dict[str, Any] = {
    "kubeops_endpoint": "10.8.0.2:6443",
    "kubeops_load_balancer": "local",
    "kubeops_api_server_extra_sans": ["localhost", "127.0.0.1", "10.8.0.2"],
    "kubeops_kubelet_config": {"clusterDNS": ["169.254.25.10"]},
    "kubeops_kubeadm_extra": {
        "ClusterConfiguration": {"certificatesDir": "/etc/kubernetes/ssl", "dns": {"imageTag": "v1.12.0"}}
    },
    "kubeops_external_etcd": {
        "endpoints": ENDPOINTS, "ca_file": f"{PKI}/ca.pem", "cert_file": f"{PKI}/node-cp0.pem",
        "key_file": f"{PKI}/node-cp0-key.pem", "on_nodes": True,
    },
    "kubeops_addons": ["kube-proxy"],
}  # fmt: skip


def kubelet(host: str, **fields: Any) -> dict[str, Any]:
    config = {
        "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration", "address": MACHINES[host],
        "cgroupDriver": "systemd", "clusterDNS": ["169.254.25.10"], "clusterDomain": "cluster.local", "maxPods": 110,
        "failSwapOn": True, "protectKernelDefaults": True, "resolvConf": "/etc/resolv.conf", "kubeReserved": RESERVED,
        "authorization": {"mode": "Webhook"}, **fields,
    }  # fmt: skip
    return {"config": yaml.safe_dump(config), "bound": "address" not in fields}


def calico(mtu: int = 0) -> Live:
    """The pool has VXLAN, although the DaemonSet has no encapsulation. mtu: Kubespray's calico_mtu."""
    env = {
        "CALICO_IPV4POOL_IPIP": "Off", "CALICO_IPV4POOL_VXLAN": "Never", "FELIX_DEFAULTENDPOINTTOHOSTACTION": "RETURN",
        "FELIX_CHAININSERTMODE": "Insert", "NODEIP": "", "IP_AUTODETECTION_METHOD": "can-reach=$(NODEIP)",
        **({"CNI_MTU": str(mtu), "FELIX_VXLANMTU": str(mtu)} if mtu else {}),
    }  # fmt: skip
    node = {
        "name": "calico-node", "env": [{"name": name, "value": value} for name, value in env.items()],
        "resources": {"requests": {"cpu": "150m", "memory": "64M"}},
    }  # fmt: skip
    pods = {
        "calico-node": {"containers": [node]},
        "calico-kube-controllers": {"containers": [{"name": "calico-kube-controllers"}]},
    }
    daemon_set, controllers = (
        {
            "metadata": {"name": name, "managedFields": [{"manager": "kubectl-client-side-apply"}]},
            "spec": {"template": {"metadata": {}, "spec": pod}},
        }
        for name, pod in pods.items()
    )
    plugins = [{"ipam": {"type": "calico-ipam"}, **({"mtu": mtu} if mtu else {})}, {"type": "bandwidth"}]
    config = {"cluster_type": "kubespray", "calico_backend": "vxlan"}
    pool = {"metadata": {"name": "default-pool"}, "spec": {"cidr": "10.233.64.0/18", "vxlanMode": "Always"}}
    return Live(daemon_set, {**config, "cni_network_config": json.dumps({"plugins": plugins})}, [pool], controllers)


def etcd_flags(host: str) -> dict[str, str]:
    address = MACHINES[host]
    return {
        "name": f"etcd-{host}", "data-dir": "/var/lib/etcd", "advertise-client-urls": f"https://{address}:2379",
        "initial-advertise-peer-urls": f"https://{address}:2380", "trusted-ca-file": f"{PKI}/ca.pem",
        "peer-trusted-ca-file": f"{PKI}/ca.pem", "cert-file": f"{PKI}/member-{host}.pem", "proxy": "off",
        "peer-client-cert-auth": "True", "election-timeout": "5000", "experimental-initial-corrupt-check": "True",
    }  # fmt: skip


def members(hosts: Sequence[str] = CONTROL_PLANES) -> list[dict[str, Any]]:
    return [
        {
            "id": "1",
            "name": f"etcd-{name}",
            "peer_urls": [f"https://{MACHINES[name]}:2380"],
            "client_urls": [f"https://{MACHINES[name]}:2379"],
            "healthy": True,
        }
        for name in hosts
    ]


def service(host: str, hosts: Sequence[str] = CONTROL_PLANES) -> dict[str, Any]:
    """The member on one of these hosts."""
    client = {"ca_file": f"{PKI}/ca.pem", "cert_file": f"{PKI}/admin.pem", "key_file": f"{PKI}/admin-key.pem"}
    return {
        "flags": etcd_flags(host), "version": "3.5.29", "client": client, "interrupted": False,
        "members": members(hosts), "names": ["localhost", "etcd.kube-system", *hosts, MACHINES[host]],
    }  # fmt: skip


def found(host: str) -> dict[str, Any]:
    registries = {
        name: {"server": f"https://{name}", "mirrors": [{"url": url, "capabilities": ["pull", "resolve"], "ca": ""}]}
        for name, url in {"docker.io": "https://registry-1.docker.io", "quay.io": MIRROR}.items()
    }
    runtime = {"config": toml.loads(CONTAINERD), "logins": [], "registries": registries, "proxy": False}
    node = {"kubespray": True, "kubelet": kubelet(host), "runtime": runtime, "patches": {}, "timer": False}
    if host not in CONTROL_PLANES:
        return node
    cluster = {
        "endpoint": VARIABLES["kubeops_endpoint"], "nodes": list(ADDRESSES), "etcd_tag": "3.6.5-0",
        "calico_uses_etcd": False, "coredns": {"stays": ""}, "calico": None, "dns_cache": None,
    }  # fmt: skip
    return {**node, "etcd": service(host), "stacked": False, "cluster": cluster}
