# SPDX-License-Identifier: GPL-3.0-or-later
"""Outages that no list of known error messages explains."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace

from tests.e2e.faults import MANIFESTS

from .access import Object
from .damage import AddedObjects, Fault, NodeDamage

PKI = "/etc/kubernetes/pki"
ADMISSION = "/apis/admissionregistration.k8s.io/v1"
PODS = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}
POLICY = {
    "paramKind": {"apiVersion": "v1", "kind": "ConfigMap"},
    "matchConstraints": {"resourceRules": [PODS]},
    "validations": [{"expression": "size(object.spec.containers) <= int(params.data.containers)"}],
}
BINDING = {
    "policyName": "pod-limits",
    "validationActions": ["Deny"],
    "paramRef": {"name": "limits", "namespace": "default", "parameterNotFoundAction": "Deny"},
}
# A pod that is being deleted would free an address, so this waits for the last trial's pod.
FILL_SUBNET = r"""
timeout 10 sh -c 'while pgrep -f "agnhos[t] netexec"; do sleep 0.2; done'; sleep 2
cd $(dirname $(ls /var/lib/cni/networks/*/last_reserved_ip.0)); subnet=$(cut -d. -f1-3 last_reserved_ip.0)
for i in $(seq 2 254); do [ -e $subnet.$i ] || printf 'deaddead%056x\r\neth0' $i > $subnet.$i; done
"""
FREE_SUBNET = "grep -rl ^deaddead /var/lib/cni/networks | xargs -r rm"


def listed(generated: Mapping[str, Fault]) -> Iterator[Fault]:
    policy: dict[str, Object] = {
        f"{ADMISSION}/validatingadmissionpolicies/pod-limits": {"spec": POLICY},
        f"{ADMISSION}/validatingadmissionpolicybindings/pod-limits": {"spec": BINDING},
    }
    yield Fault("policy-without-parameter", "listed", AddedObjects(policy), ["pod-limits"], delay=2)

    for name, same in (
        ("blocked-kubelet-port", "block:w1:10250"),
        ("deleted-admin-binding", "delete:api:clusterrolebinding/kubeadm:cluster-admins"),
        ("unreadable-proxy-config", "corrupt:api:configmap/kube-proxy"),
        ("empty-kubelet-config", "empty:w2:/var/lib/kubelet/config.yaml"),
    ):
        yield replace(generated[same], name=name, category="listed")

    damage = NodeDamage("cp3", f"rm {PKI}/apiserver.{{crt,key}}", [f"{PKI}/apiserver.crt"], pods=["kube-apiserver"])
    yield Fault("lost-serving-certificate", "listed", damage, [r"apiserver\.(crt|key)"])

    script = f"cd {PKI}; openssl genrsa -traditional -out sa.key 2048; openssl rsa -in sa.key -pubout -out sa.pub"
    damage = NodeDamage("cp2", script, [f"{PKI}/sa.key"], pods=["kube-apiserver", "kube-controller-manager"])
    yield Fault("other-service-account-key", "listed", damage, [r"\bsa\.(key|pub)"], delay=5)

    # An identical copy has no effect, so this one has a flag that was removed from Kubernetes.
    file = f"{MANIFESTS}/kube-apiserver.yaml"
    script = f"sed 's/- --allow-privileged=true/&\\n    - --insecure-port=0/' {file} > {file}.bak"
    damage = NodeDamage("cp1", script, [file, f"{file}.bak"], pods=["kube-apiserver"])
    yield Fault("manifest-backup", "listed", damage, [r"kube-apiserver\.yaml\.bak"])

    damage = NodeDamage("w1", FILL_SUBNET, revert=FREE_SUBNET)
    yield Fault("leaked-pod-addresses", "listed", damage, ["no IP addresses available|/var/lib/cni/networks"])
