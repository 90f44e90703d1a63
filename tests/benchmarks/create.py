# SPDX-License-Identifier: GPL-3.0-or-later
"""create_cluster.yml on bare nodes, beside a plain shell script with the same steps, in alternating rounds."""

from __future__ import annotations

import json
import os
import tempfile
from pathlib import Path

from tests.e2e.cluster import Cluster, PlaybookRun
from tests.e2e.conftest import wanted_versions

from .nodes import ROUNDS, fresh, passed, remove, script_nodes, script_seconds
from .table import Row, render

KUBELET = {"apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration"}
KUBE_PROXY = {"apiVersion": "kubeproxy.config.k8s.io/v1alpha1", "kind": "KubeProxyConfiguration"}


def script_settings(cluster: Cluster) -> dict[str, str]:
    """What create.sh is told: the same nodes, bundle and node settings as the playbook."""
    variables = cluster.inventory_vars()
    settings = {
        **script_nodes(cluster),
        "VIP_ENDPOINT": str(variables["kubeops_endpoint"]),
        "KUBERNETES_VERSION": cluster.version,
        "CGROUP_DRIVER": str(variables.get("kubeops_cgroup_driver", "systemd")),
        "IGNORE_PREFLIGHT": ",".join(variables.get("kubeops_ignore_preflight", [])),
        "KUBE_PROXY": json.dumps({**KUBE_PROXY, **variables.get("kubeops_kube_proxy_config", {})}),
    }
    # Without the lab's eviction thresholds, a nearly full disk would taint the nodes.
    kubelet = {**KUBELET, "cgroupDriver": settings["CGROUP_DRIVER"], **variables.get("kubeops_kubelet_config", {})}
    settings["KUBELET"] = json.dumps(kubelet)
    if "container_runtime_config_overrides" in variables:
        settings["RESTRICT_OOM"] = "true"
    extra = variables.get("kubeops_kubeadm_extra", {}).get("ClusterConfiguration", {})
    return {**settings, "ETCD": json.dumps(extra.get("etcd", {"local": {}}))}


def playbook(cluster: Cluster, stats: Path) -> PlaybookRun:
    os.environ["KUBEOPS_STAGE_TIMER_JSON"] = str(stats)
    run = passed(cluster.run())
    stages = [stage for stage in json.loads(stats.read_text())["stages"] if stage["seconds"] >= 0.5]
    print("create_cluster.yml:", *(f"  {stage['seconds']:.0f} s  {stage['name']}" for stage in stages), sep="\n")
    return run


def main() -> None:
    version = wanted_versions()[-1]
    script, create = [], []
    try:
        with tempfile.TemporaryDirectory() as scratch:
            for __ in range(ROUNDS):
                script.append(script_seconds("create.sh", script_settings(fresh(version)))[0])
                create.append(playbook(fresh(version), Path(scratch, "stats.json")).seconds)
    finally:
        remove()
    rows = [
        Row("shell script, bare nodes to Ready", script),
        Row("create_cluster.yml, bare nodes to verified", create, goal=1.15),
    ]
    print(render(f"create (Kubernetes {version}, 3 control planes + 2 workers, seconds)", rows))
