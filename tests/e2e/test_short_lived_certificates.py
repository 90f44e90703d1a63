# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster whose certificates last minutes keeps working without a person, also with a replaced control plane node."""

from __future__ import annotations

import time
from collections.abc import Callable

from .cluster import FULL_ONLY, KUBEADM_EXTRA, Cluster
from .conftest import own_lab
from .disaster import destroy
from .faults import KUBECTL
from .outages import until

pytestmark = FULL_ONLY

CONTROL_PLANES = ("cp1", "cp2", "cp3")
LAYOUT = "cp1:control_plane,cp2:control_plane,cp3:control_plane,w1:workers"
# The timer renews after a third of it. The rest outlasts the replacement, which holds the cluster lock.
MINUTES = 9
SHORT_LIVED = {
    KUBEADM_EXTRA: {"ClusterConfiguration": {"certificateValidityPeriod": f"{MINUTES}m0s"}},
    "kubeops_cluster_signing_duration": "5m",
}
RENEWALS = "$(journalctl -u kubeops-renew-certificates | grep -c 'renew apiserver:')"
# The kubelet keeps a file for each certificate, named after its time.
KUBELET_CERTIFICATES = "$(ls /var/lib/kubelet/pki/kubelet-server-2* | wc -l)"


def test_the_cluster_outlives_two_renewals(make_cluster: Callable[[str, str, str], Cluster], version: str) -> None:
    cluster = make_cluster(own_lab("short"), version, LAYOUT).created(**SHORT_LIVED)
    issued = int(cluster.sh("cp1", "stat -c %Y /etc/kubernetes/pki/ca.crt"))
    for node in CONTROL_PLANES:
        until(cluster, node, f"[ {RENEWALS} -ge 1 ]", 300)

    destroy(cluster, "cp3")
    cluster.up("cp3:control_plane")
    replacement = {"node": "cp3", "kubeops_confirm": "kubernetes"}
    run = cluster.run(playbook="replace_control_plane", extra=replacement)
    if run.rc != 0 and "renewal timer" in " ".join(run.output.split()):  # it held the lock
        time.sleep(30)
        run = cluster.run(playbook="replace_control_plane", extra=replacement)
    assert run.rc == 0, run.tail()

    for node, count in {"cp1": 2, "cp2": 2, "cp3": 1}.items():
        until(cluster, node, f"[ {RENEWALS} -ge {count} ]", 300)
    for node, count in {"cp1": 3, "cp2": 3, "w1": 3, "cp3": 2}.items():
        until(cluster, node, f"[ {KUBELET_CERTIFICATES} -ge {count} ]", 240)
    time.sleep(max(0, issued + MINUTES * 60 + 10 - time.time()))

    assert set(cluster.nodes()) == {*CONTROL_PLANES, "w1"}
    pods = cluster.kubectl(
        "cp1", "--namespace kube-system get pods --selector k8s-app=kube-proxy --output name"
    ).split()
    assert len(pods) == len(cluster.nodes())
    for node in CONTROL_PLANES:
        cluster.sh(node, "grep -e --kubelet-certificate-authority= /etc/kubernetes/manifests/kube-apiserver.yaml")
        server = f"--server https://{cluster.address(node)}:{cluster.inventory_vars().get('kubeops_api_port', 6443)}"
        for pod in pods:
            assert cluster.sh(node, f"{KUBECTL} {server} --namespace kube-system logs {pod}")
