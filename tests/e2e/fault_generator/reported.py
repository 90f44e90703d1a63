# SPDX-License-Identifier: GPL-3.0-or-later
"""Outages from public reports, chosen without knowledge of the diagnosis rules, and adapted to the lab."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator

from tests.e2e.faults import MANIFESTS

from .access import API_PORT, RBAC, SYSTEM, Access, Object
from .damage import Fault, NodeDamage, ObjectDamage

Report = tuple[str, "NodeDamage | ObjectDamage", list[str]]


def reported(access: Access) -> Iterator[Fault]:
    for number, (issue, damage, names) in enumerate([*_kubelet(), *_host(), *_addons(access)], 1):
        yield Fault(f"reported-{number}", "reported", damage, names, source=f"https://github.com/{issue}")


def _kubelet() -> Iterator[Report]:
    # A flag that a newer kubelet no longer has.
    file = "/var/lib/kubelet/kubeadm-flags.env"
    damage = NodeDamage("w1", f"""sed -i 's/ARGS="/&--network-plugin=cni /' {file}""", [file], ["kubelet"])
    yield "kubernetes/website/issues/34755", damage, ["--network-plugin|kubeadm-flags"]

    # A checkpoint with the checksum of another version.
    file = "/var/lib/kubelet/cpu_manager_state"
    damage = NodeDamage("w2", f"""sed -i -E 's/("checksum":)[0-9]+/\\142/' {file}""", [file], ["kubelet"])
    yield "kubernetes/kubernetes/issues/86676", damage, ["cpu_manager_state"]

    # A proxy in the environment of systemd itself.
    script = "systemctl set-environment HTTPS_PROXY=socks5://127.0.0.1:23033"
    damage = NodeDamage("w1", script, units=["kubelet"], revert="systemctl unset-environment HTTPS_PROXY")
    yield "kubernetes/kubeadm/issues/2370", damage, ["HTTPS_PROXY|23033"]


def _host() -> Iterator[Report]:
    # The configuration that Docker's containerd package installs.
    file = "/etc/containerd/config.toml"
    damage = NodeDamage("w2", f"""echo 'disabled_plugins = ["cri"]' > {file}""", [file], ["containerd"])
    yield "containerd/containerd/issues/4581", damage, [r"disabled_plugins|config\.toml"]

    # An audit policy that exists on the node, but is not mounted into the pod.
    file, policy = f"{MANIFESTS}/kube-apiserver.yaml", "/root/audit.yaml"
    rules = json.dumps({"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "rules": [{"level": "Metadata"}]})
    edit = f"sed 's#- --allow-privileged=true#&\\n    - --audit-policy-file={policy}#' {file} > /root/edited"
    script = f"echo '{rules}' > {policy}; {edit}; chmod 600 /root/edited; mv /root/edited {file}"
    damage = NodeDamage("cp2", script, [file], pods=["kube-apiserver"], revert=f"rm -f {policy}")
    yield "kubernetes/website/issues/9760", damage, [r"audit-policy-file|audit\.yaml"]

    # The configuration of a former pod network sorts first.
    file = "/etc/cni/net.d/10-antrea.conflist"
    network = json.dumps({"cniVersion": "0.3.0", "name": "antrea", "plugins": [{"type": "antrea"}]})
    damage = NodeDamage("w1", f"echo '{network}' > {file}", [file], ["containerd"])
    yield "kubernetes/kubernetes/issues/107127", damage, ["antrea"]

    # A link to the file of systemd-resolved, which does not run.
    file = "/etc/resolv.conf"
    servers = f"sed -n 's/^nameserver /DNS=/p' {file} >> /etc/systemd/resolved.conf"  # the lab has no DHCP
    damage = NodeDamage("w1", f"{servers}; ln -sf /run/systemd/resolve/resolv.conf {file}", [file])
    yield "kubernetes/kubernetes/issues/103110", damage, [r"resolv\.conf"]

    # Docker and ufw set this policy.
    damage = NodeDamage("w2", "iptables -w -P FORWARD DROP", revert="iptables -w -P FORWARD ACCEPT")
    yield "kubernetes/kubernetes/issues/39823", damage, [r"\bFORWARD\b", "DROP"]


def _addons(access: Access) -> Iterator[Report]:
    def older_role(role: Object) -> Object:
        return {"rules": [rule for rule in role["rules"] if "endpointslices" not in rule["resources"]]}

    damage = ObjectDamage(f"{RBAC}/clusterroles/system:coredns", older_role, ["kube-dns"])
    yield "aws/eks-distro/issues/545", damage, ["system:coredns", "endpointslices|ClusterRole"]

    # kube-proxy has the address of one machine, which runs no API server any more.
    server = f"{access.addresses['w2']}:{API_PORT}"

    def former_server(item: Object) -> Object:
        return {"data": {key: text.replace(access.endpoint, server) for key, text in item["data"].items()}}

    damage = ObjectDamage(f"{SYSTEM}/configmaps/kube-proxy", former_server, ["kube-proxy"])
    yield "kubernetes/kubeadm/issues/590", damage, ["kube-proxy", f"ConfigMap|{re.escape(server)}"]
