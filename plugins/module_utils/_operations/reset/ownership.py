# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Names of what Kubernetes, its pod networks and this collection create on a machine (pure). Everything else is kept.

Sources: cmd/kubeadm/app/cmd/phases/reset, pkg/proxy and pkg/kubelet/kubelet_network_linux.go of Kubernetes 1.36;
pkg/trafficmngr and pkg/backend of flannel; felix/rules/rule_defs.go of Calico; cilium-dbg/cmd/cleanup.go of Cilium.
"""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import PurePosixPath

from ..._core import files, paths
from ..._etcd.ship import unit as backup_unit
from ..._host import nvidia
from ..._host.bundle import index
from ..._host.runtime import files as runtime_files
from ..._network.cni import bridge, policy_manifest
from ..._network.load_balancer.model import CHECK_SCRIPT, FIRST_STATES, HAPROXY_CONFIG, KEEPALIVED_CONFIG
from ..etcd_instance import unit as etcd_unit
from . import cilium

OURS = str(PurePosixPath(files.BACKUP_ROOT).parent)
CNI_CONFIGURATION = "/etc/cni/net.d"
CNI_STATE = "/var/lib/cni"
CALICO_STATE = "/var/lib/calico"
HOSTS = "/etc/hosts"
# It takes precedence over the unit of a package or a bundle.
LOCAL_KUBELET_UNIT = "/etc/systemd/system/kubelet.service"

# In the order in which they stop: the virtual address leaves first. One with a file is ours where that file is.
UNITS = {
    "kubeops-etcd-backup.timer": "",
    "kubeops-etcd-backup": "",
    "kubeops-etcd-keys": "",
    "kubeops-renew-certificates.timer": "",
    "kubeops-renew-certificates": "",
    "kubeops-approve-kubelets": "",
    "kubeops-api-probe": "",
    nvidia.CDI_WATCH: "",
    nvidia.CDI_SERVICE: "",
    # Kubespray's. It would restart the control plane of the next cluster that the machine joins.
    "k8s-certs-renew.timer": "",
    "keepalived": KEEPALIVED_CONFIG,
    "haproxy": HAPROXY_CONFIG,
    "kubelet": "",
    bridge.SERVICE: "",
    "kubeops-migration": "",
    "etcd": etcd_unit.SERVICE,
}

# Below these, everything that is mounted is a volume of a pod, or a cgroup file system of a pod network.
MOUNTED_FOR_PODS = (paths.KUBELET, "/run/calico", "/run/cilium")


@dataclass(frozen=True)
class Place:
    """Files and directories that match a pattern. DIRECTORY/* is what a directory has, which stays itself.

    marked: only files that say that this collection manages them. beside: only where this file says so.
    """

    pattern: str
    marked: bool = False
    beside: str = ""


# In the order of deletion. The files that tell a repeated run the machine's role come last.
PLACES = (
    Place(f"{paths.KUBELET}/*"),
    Place("/var/log/pods/*"),
    Place("/var/log/containers"),
    Place(str(PurePosixPath(paths.AUDIT_LOG).parent)),
    Place("/run/kubernetes"),
    Place(f"{CNI_STATE}/flannel"),
    Place("/run/flannel"),
    Place(policy_manifest.MARKER),
    Place(policy_manifest.STATE),
    Place("/run/calico"),
    Place(CALICO_STATE),
    Place("/var/log/calico"),
    Place(f"{CNI_CONFIGURATION}/calico-kubeconfig"),
    Place("/sys/fs/bpf/calico"),
    Place("/sys/fs/bpf/tc/globals/cali_*"),
    Place("/run/cilium"),
    Place(cilium.LINKS),
    Place(cilium.MAPS),
    Place("/etc/sysctl.d/99-zzz-override_cilium.conf"),
    # The container runtime reads its defaults at its next start. Its settings may have passwords of registries.
    Place("/etc/containerd/config.toml", marked=True),
    Place(f"{runtime_files.CERTS_DIR}/*/*", marked=True),
    Place("/etc/crio/crio.conf.d/10-kubeops.conf"),
    Place(runtime_files.CRIO_AUTH),
    Place(runtime_files.CRIO_MIRRORS),
    Place(f"{runtime_files.CRIO_CERTS}/*/kubeops.crt"),
    Place(f"{runtime_files.DOCKER_CERTS}/*/kubeops.crt"),
    Place("/etc/crictl.yaml", marked=True),
    Place("/etc/apt/sources.list.d/kubeops-*"),
    Place("/etc/apt/preferences.d/kubeops-*"),
    Place("/etc/apt/keyrings/kubeops-*"),
    Place("/etc/yum.repos.d/kubeops-*"),
    Place("/etc/pki/rpm-gpg/kubeops-*"),
    Place("/etc/modules-load.d/kubeops.conf"),
    Place("/etc/sysctl.d/00-kubeops.conf"),
    Place("/etc/sysctl.d/99-zz-kubeops.conf"),
    Place(paths.NETWORK_MANAGER),
    Place(paths.LOGIND),
    Place(paths.TMPFILES),
    Place("/etc/needrestart/conf.d/kubeops-*.conf", marked=True),
    Place(HAPROXY_CONFIG, marked=True),
    Place(FIRST_STATES),
    Place(KEEPALIVED_CONFIG, marked=True),
    Place(CHECK_SCRIPT),
    Place("/etc/systemd/system/*.service.d/*-kubeops*.conf"),
    Place("/etc/systemd/system/kubeops-*"),
    Place(str(PurePosixPath(backup_unit.PROGRAM).parent)),
    # What a killed copy of a backup to the controller has left.
    Place("/var/tmp/kubeops-etcd-copy.*"),
    Place("/etc/kubeops"),
    Place(paths.ETCD_ROLE_PKI, beside=etcd_unit.SETTINGS),
    Place(etcd_unit.STARTED),
    Place(etcd_unit.SETTINGS, marked=True),
    Place(etcd_unit.SERVICE, marked=True),
    Place(f"{paths.RUN}/*"),
    Place(f"{OURS}/*"),
    Place(paths.KUBERNETES),
)
# What a directory keeps: binaries and their index, and lost+found of a mounted file system.
KEPT = (f"{OURS}/bundle", index.PATH, paths.LOCK)
KEPT_NAMES = ("lost+found",)

_CHAIN = re.compile(r"(KUBE|FLANNEL|cali)-|(OLD_)?CILIUM_")
_COMMENT = re.compile(r'--comment "?(flanneld |cali:|cilium-feeder:|cilium: )')
TABLES = frozenset(
    f"{family} {name}"
    for names in (("kube-proxy", "kube-proxy"), ("flannel-ipv4", "flannel-ipv6"), ("calico", "calico"))
    for family, name in zip(("ip", "ip6"), names)
) | {"arp calico-arp"}
_SET = re.compile(r"(inet6:)?KUBE-|cali[46]0|cilium_")
# Those of pods end with them.
_INTERFACE = re.compile(
    rf"{bridge.INTERFACE}|kube-ipvs0|nodelocaldns|flannel[.-].+|cilium_.+"
    r"|vxlan(-v6)?\.calico|(wireguard|wg-v6|bpfin|bpfout)\.cali"
)
# The kernel's own IP-in-IP interface, which cannot be deleted. Calico gives it an address from the pod subnet.
IPIP_TUNNEL = "tunl0"
# flannel's plugin lets the plugin bridge make it. Others may call theirs so, too.
FLANNEL_BRIDGE = "cni0"
# Calico's Felix, beside ours: https://docs.tigera.io/calico/latest/reference/felix/configuration (DeviceRouteProtocol)
CALICO_PROTOCOL = "80"
ROUTE_PROTOCOLS = (str(bridge.PROTOCOL), CALICO_PROTOCOL)

# Names of networks in the manifests that flannel, Calico and Cilium publish.
NETWORKS = frozenset({bridge.NETWORK, "cbr0", "k8s-pod-network", "cilium"})
_PLUGINS = frozenset(
    {
        "antrea",
        "calico",
        "cilium-cni",
        "flannel",
        "kube-ovn",
        "multus",
        "multus-shim",
        "ovn-k8s-cni-overlay",
        "weave-net",
    }
)

# Directories that a machine may have as links to another disk.
MAY_BE_LINKS = (*MOUNTED_FOR_PODS, paths.ETCD_DATA, OURS, "/var/log/pods")


def needs_deleted_flags(unit: str) -> bool:
    """Whether a kubelet unit gets its flags from a file in /etc/kubernetes, as Kubespray's does."""
    return re.search(rf"^\s*EnvironmentFile\s*=\s*-?{paths.KUBERNETES}/", unit, re.MULTILINE) is not None


def is_chain(name: str) -> bool:
    """Whether a chain of iptables is of Kubernetes or of a pod network. Those of the CNI plugins have other names."""
    return _CHAIN.match(name) is not None


def is_rule(rule: str) -> bool:
    """Whether a pod network put a rule into a chain that is not its own, by its comment."""
    return _COMMENT.search(rule) is not None


def is_set(name: str) -> bool:
    """Whether an ipset is of kube-proxy or of a pod network."""
    return _SET.match(name) is not None


def is_interface(name: str) -> bool:
    """Whether an interface is of kube-proxy or of a pod network."""
    return _INTERFACE.fullmatch(name) is not None


def pod_network(configuration: str) -> str:
    """Name of the pod network that a CNI configuration is of; empty for networks of other tools."""
    try:
        found = json.loads(configuration)
    except ValueError:
        return ""
    if not isinstance(found, Mapping):
        return ""
    plugins = [plugin for plugin in found.get("plugins") or [found] if isinstance(plugin, Mapping)]
    types = {str(plugin.get("type")) for plugin in plugins}
    name = str(found.get("name") or "unnamed")
    return name if name == bridge.NETWORK or types & _PLUGINS else ""


def without_block(hosts: str) -> str:
    """/etc/hosts without the lines that the role node_prep marks as its own."""
    return re.sub(
        r"^# BEGIN kubeops\.cluster\n.*?^# END kubeops\.cluster(\n|$)", "", hosts, flags=re.MULTILINE | re.DOTALL
    )
