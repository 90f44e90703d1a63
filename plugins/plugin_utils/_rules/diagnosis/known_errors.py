# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixes for well-known error messages (pure). None of them removes nodes or data."""

from __future__ import annotations

import re

from .remedy import CERTIFICATES, CREATE_CLUSTER, FIREWALL, Fix, check, container_log, inspect, limited, query

# Each entry is a pattern for the log line, and the fix. The first match wins.
Fixes = tuple[tuple[str, Fix], ...]
NO_ADDRESSES = "no IP addresses available"
CNI_FILES = inspect("ls -l /etc/cni/net.d /opt/cni/bin")
KUBELET_FILES = inspect("cat /var/lib/kubelet/kubeadm-flags.env /var/lib/kubelet/config.yaml")

# Errors of the operating system and of Go's TLS library, which any component can log.
ANY: Fixes = (
    (
        r"bind: cannot assign requested address",
        Fix(
            "the node no longer has this IP address. Restore the address, or put the new one in the inventory and "
            "run change_address",
            inspect("ip -brief address"),
        ),
    ),
    (
        r"address already in use",
        Fix("another process uses this port. Find it with ss -tlnp, and stop it", inspect("ss -tlnp")),
    ),
    (
        r"too many open files|inotify",
        Fix(
            "raise the sysctls fs.inotify.max_user_instances and fs.inotify.max_user_watches, or the open file limit",
            inspect("sysctl fs.inotify fs.file-nr"),
        ),
    ),
    (r"no space left on device", Fix("free disk space or inodes on the node (df -h; df -i)", inspect("df -h; df -i"))),
    (
        r"read-only file system",
        Fix(
            "check the kernel log (dmesg) for disk errors, and the mount options of this path",
            inspect("dmesg --level err,crit; findmnt --options ro"),
        ),
    ),
    (
        r"certificate (has|is) expired",
        Fix("check the node's clock. If it is correct, run recover_certificates", CERTIFICATES),
    ),
    (r"x509: ", Fix("run check_certificates to find the certificate that does not match", CERTIFICATES)),
)
# cmd/kubelet/app/server.go, pkg/kubelet/cm, and plugin/pkg/admission/noderestriction.
KUBELET: Fixes = (
    (
        r"swap on is not supported",
        Fix(
            "turn swap off (swapoff -a) and remove it from /etc/fstab, or run create_cluster, which applies "
            "kubeops_swap",
            CREATE_CLUSTER,
        ),
    ),
    (
        r"(cpu|memory)_manager_state",
        Fix(
            "the checkpoint file in the message does not match the kubelet's policy or the hardware. Drain the node "
            "if the API is available, move the file away, and restart the kubelet",
            inspect("grep . /var/lib/kubelet/*_manager_state"),
        ),
    ),
    (
        r"cgroup v1",
        Fix(
            "boot the node with cgroup v2, or set failCgroupV1: false in kubeops_kubelet_config",
            inspect("stat -fc %T /sys/fs/cgroup"),
        ),
    ),
    (
        r"invalid kernel flag",
        Fix(
            "set the sysctls in the message to the expected values, and restart the kubelet",
            inspect("sysctl vm.overcommit_memory vm.panic_on_oom kernel.panic kernel.panic_on_oops"),
        ),
    ),
    (
        r"unknown flag|feature gate",
        Fix(
            "remove the setting from the inventory and from the node (/var/lib/kubelet/kubeadm-flags.env and "
            "config.yaml, /etc/default/kubelet or /etc/sysconfig/kubelet), and restart the kubelet",
            KUBELET_FILES,
        ),
    ),
    (
        r"(not allowed to|cannot) modify node",
        Fix(
            "the node's name no longer matches its kubelet certificate. Restore the previous hostname, and restart "
            "the kubelet",
            inspect("hostname; grep -h client-certificate: /etc/kubernetes/kubelet.conf"),
        ),
    ),
    (
        r"system:anonymous|Unauthorized|unable to load bootstrap kubeconfig",
        Fix(
            "the kubelet has no valid client certificate. Check /etc/kubernetes/kubelet.conf, and run "
            "recover_certificates",
            limited("recover_certificates"),
        ),
    ),
)
# The plugins bridge and host-local in containernetworking/plugins, and the CNI plugins of flannel and Calico.
SANDBOX: Fixes = (
    (
        r"already has an IP address different from",
        Fix(
            "the bridge still has an address from an earlier pod subnet. Drain and reboot the node, which recreates "
            "the bridge",
            inspect("ip -brief address show type bridge"),
        ),
    ),
    (
        NO_ADDRESSES,
        Fix(
            "the node's pod subnet is exhausted. Move pods to other nodes, and check /var/lib/cni/networks for "
            "addresses of pods that no longer exist",
            inspect("ls /var/lib/cni/networks/*"),
        ),
    ),
    (r"failed to find plugin", Fix("install the CNI plugin binary that the message names in /opt/cni/bin", CNI_FILES)),
    (
        r"/var/lib/calico/nodename|subnet\.env|cilium\.sock",
        Fix(
            "the CNI plugin in the message has no running agent on this node. Start its pod. If you no longer use "
            "that plugin, move its file out of /etc/cni/net.d",
            CNI_FILES,
        ),
    ),
)
# flannel's pkg/subnet/kube and main.go, Calico's readiness check, and Cilium's pkg/node/sync.
CNI_AGENT: Fixes = (
    (
        r"pod cidr not assigned|does(n't| not) contain .*PodCIDR|PodCIDR not available",
        Fix(
            "the Node's spec.podCIDR is missing or outside the CNI plugin's network. Make sure that the controller "
            "manager's --cluster-cidr (kubeops_pod_subnet) is set and matches the plugin's configuration",
            query("get nodes -o custom-columns=NAME:.metadata.name,RANGES:.spec.podCIDRs"),
        ),
    ),
    (
        r"br_netfilter",
        Fix(
            "load the kernel module (modprobe br_netfilter), or run create_cluster, which loads it at boot",
            CREATE_CLUSTER,
        ),
    ),
    (
        r"is already using the IPv4 address",
        Fix("set Calico's IP autodetection to an interface with a unique address", inspect("ip -brief address")),
    ),
    (
        r"BIRD is not ready|BGP not established",
        Fix("allow TCP port 179 between nodes, and check Calico's IP autodetection", FIREWALL),
    ),
)
COREDNS: Fixes = (
    (
        r"Corefile|plugin/\w+: .*(parsing|not an IP)",
        Fix(
            "correct the Corefile: kubectl -n kube-system edit configmap coredns",
            query("-n kube-system get configmap coredns -o yaml"),
        ),
    ),
    (
        r"is forbidden|Unauthorized",
        Fix(
            "check the ServiceAccount coredns and the ClusterRole system:coredns",
            query("describe clusterrole system:coredns"),
        ),
    ),
    (
        r"Still waiting on|waiting for Kubernetes API|dial tcp",
        Fix(
            "CoreDNS cannot reach the API server through the Service kubernetes. Check that the node's firewall "
            "allows traffic from the pod subnet, and that the pod subnet does not overlap the node network",
            FIREWALL,
        ),
    ),
)
KUBE_VIP: Fixes = (
    (
        r"is forbidden",
        Fix(
            "kube-vip is not allowed to use its Lease. Check the RBAC permissions of its kubeconfig or "
            "ServiceAccount. During kubeadm init, admin.conf has no permissions yet, so kube-vip needs "
            "super-admin.conf",
            container_log("kube-vip"),
        ),
    ),
)
CONTROL_PLANE: Fixes = (
    (
        r"leaderelection lost|leader election lost|failed to renew lease",
        Fix(
            "the component lost its leader lease because the API server responded too slowly. Check etcd's disk "
            "latency and the node's load with check_cluster",
            check("check_cluster"),
        ),
    ),
    (
        r"no such file or directory",
        Fix(
            "restore the file that the message names. If it exists on the node, mount it in the static pod manifest",
            inspect("ls -lR /etc/kubernetes"),
        ),
    ),
)


def fix_for(line: str, fixes: Fixes, default: Fix) -> Fix:
    """The fix for a log line, from these fixes or the general ones."""
    return next((fix for pattern, fix in (*fixes, *ANY) if re.search(pattern, line)), default)
