# SPDX-License-Identifier: GPL-3.0-or-later
"""The archive of diagnose_cluster has no secrets, and needs no API server."""

from __future__ import annotations

import tarfile
from collections.abc import Callable
from pathlib import Path

from .cluster import FULL_ONLY, Cluster
from .conftest import own_lab, pod_network

PLANT = """
mkdir -p /etc/systemd/system/containerd.service.d
printf '[Service]\\nEnvironment=HTTPS_PROXY=http://me:plantedProxy@127.0.0.1:9\\n' \\
  > /etc/systemd/system/containerd.service.d/own.conf
printf '{"auths": {"r": {"auth": "%s"}}}' $(printf me:plantedLogin | base64) > /var/lib/kubelet/config.json
echo 'error: plantedProxy and plantedLogin rejected, password=plantedLog' | tee -a /var/log/pods/*/kube-proxy/*.log
echo 'error: login admin plantedword' | tee -a /var/log/pods/*/kube-proxy/*.log
"""
BREAK = """
sed -i '/^    - kube-apiserver$/a\\    - --client-secret=plantedFlag' /etc/kubernetes/manifests/kube-apiserver.yaml
timeout 180 sh -c 'until grep -qs "unknown flag" /var/log/pods/*/kube-apiserver/*.log; do sleep 1; done'
"""


def archived(cluster: Cluster, path: Path) -> dict[str, str]:
    run = cluster.run(playbook="diagnose_cluster", extra={"diagnose_cluster_archive": str(path)})
    assert run.rc == 0 and not run.changed_hosts, run.tail()
    assert path.stat().st_mode & 0o777 == 0o600
    with tarfile.open(path) as packed:
        return {one.name.partition("/")[2]: file.read().decode() for one in packed if (file := packed.extractfile(one))}


@FULL_ONLY
def test_archive(make_cluster: Callable[[str, str, str], Cluster], version: str, tmp_path: Path) -> None:
    cluster = make_cluster(own_lab("archive"), version, "cp1:control_plane,w1:workers").created(
        kubeops_cni=pod_network()
    )
    key = cluster.sh("cp1", "grep client-key-data /etc/kubernetes/admin.conf").split()[-1]
    cluster.kubectl("cp1", "-n kube-system set env daemonset/kube-proxy ANY=plantedword")
    cluster.kubectl("cp1", "-n kube-system rollout status daemonset/kube-proxy")
    cluster.sh("w1", PLANT)
    healthy = archived(cluster, tmp_path / "healthy.tar.gz")
    cluster.sh("cp1", BREAK)
    down = archived(cluster, tmp_path / "down.tar.gz")

    assert "kube-proxy" in healthy["cp1/cluster/system-events.txt"]
    assert "system-events.txt" in down["cp1/not-collected.txt"] and "--client-secret" in down["findings.txt"]
    for found in (healthy, down):
        assert found["w1/logs/kubelet.log"] and "(hidden) and (hidden) rejected" in str(found)
        assert [name for name, text in found.items() if "planted" in text or key in text] == []
