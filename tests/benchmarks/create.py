# SPDX-License-Identifier: GPL-3.0-or-later
"""create_cluster.yml on bare nodes, beside a plain shell script with the same steps, in alternating rounds."""

from __future__ import annotations

import json

from tests.e2e.cluster import Cluster
from tests.e2e.conftest import wanted_versions

from . import runs
from .nodes import ROUNDS, Lab, bundle_files, script_nodes
from .table import Row, render

KUBELET = {"apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration"}
KUBE_PROXY = {"apiVersion": "kubeproxy.config.k8s.io/v1alpha1", "kind": "KubeProxyConfiguration"}


def script_settings(cluster: Cluster) -> dict[str, str]:
    """What create.sh is told: the same nodes, bundle and node settings as the playbook."""
    variables = cluster.inventory_vars()
    files = bundle_files(cluster.version)
    paths = {file.name: file.path for file in files}
    settings = {
        **script_nodes(cluster, files),
        "BINARIES": " ".join(file.path for file in files if file.kind in ("binary", "tool")),
        "CNI_PLUGINS": " ".join(file.path for file in files if file.kind == "cni_plugins"),
        "CONTAINERD": paths.get("containerd", ""),
        "RUNC": paths.get("runc", ""),
        "PAUSE": max(name for name in paths if "/pause:" in name),
        "VIP_ENDPOINT": str(variables["kubeops_endpoint"]),
        "KUBERNETES_VERSION": cluster.version,
        "CGROUP_DRIVER": str(variables.get("kubeops_cgroup_driver", "systemd")),
        "KUBE_PROXY": json.dumps({**KUBE_PROXY, **variables.get("kubeops_kube_proxy_config", {})}),
    }
    # Without the lab's eviction thresholds, a nearly full disk would taint the nodes.
    kubelet = {**KUBELET, "cgroupDriver": settings["CGROUP_DRIVER"], **variables.get("kubeops_kubelet_config", {})}
    settings["KUBELET"] = json.dumps(kubelet)
    if "container_runtime_config_overrides" in variables:
        settings["RESTRICT_OOM"] = "true"
    extra = variables.get("kubeops_kubeadm_extra", {}).get("ClusterConfiguration", {})
    return {**settings, "ETCD": json.dumps(extra.get("etcd", {"local": {}}))}


def main(lab: Lab) -> None:
    version = wanted_versions()[-1]
    script, create = [], []
    for __ in range(ROUNDS):
        script.append(runs.script("create.sh", script_settings(lab.fresh(version))).seconds)
        cluster = lab.fresh(version)
        run = runs.playbook(cluster)
        print("create_cluster.yml:", run.profile(), sep="\n")
        create.append(run.seconds)
        lab.share(cluster)
    rows = [
        Row("shell script, bare nodes to Ready", script),
        Row("create_cluster.yml, bare nodes to verified", create, goal=1.7),
    ]
    print(render(f"create (Kubernetes {version}, 3 control planes + 2 workers, seconds)", rows))
