# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs that restart the control plane, beside the sum of the restarts that they cause."""

from __future__ import annotations

import json
from collections.abc import Mapping
from datetime import datetime, timezone

from tests.e2e.cluster import BUNDLE, KUBEADM_EXTRA, Cluster

from . import restarts
from .nodes import passed, running
from .table import Row, render

GOAL = 1.5


def measure(cluster: Cluster, title: str, playbook: str, variables: Mapping[str, object]) -> None:
    with restarts.counted(cluster) as counts:
        run = passed(cluster.run(playbook=playbook, extra=variables))
    if not counts:
        raise RuntimeError(f"{title}: nothing restarted")
    print(f"{title} restarted:")
    baseline = restarts.total(counts, {name: restarts.alone(cluster, name) for name in counts})
    rows = [Row("the restarts alone", [baseline]), Row(f"{playbook}.yml", [run.seconds], goal=GOAL)]
    print(render(f"{title} (3 control planes, seconds)", rows))


def newer_etcd(cluster: Cluster) -> str:
    """The tag of a later patch of the running etcd in the bundle; empty if it has none."""
    files = json.loads((BUNDLE / "manifest.json").read_text())["files"]
    tags = [file["name"].rpartition(":")[2] for file in files if file["kind"] == "image" and "/etcd:" in file["name"]]
    now = numbers(cluster.sh("cp1", "grep image: /etc/kubernetes/manifests/etcd.yaml").strip().rpartition(":")[2])
    return next((tag for tag in tags if numbers(tag)[:2] == now[:2] and numbers(tag) > now), "")


def numbers(tag: str) -> list[int]:
    return [int(part) for part in tag.partition("-")[0].split(".")]


def settings() -> None:
    with running() as cluster:
        # Another value each time, so that a lab can be used again.
        value = 10000 + int(datetime.now(timezone.utc).timestamp()) % 10000
        cluster.extra_vars["kubeops_controller_manager_extra_args"] = {"terminated-pod-gc-threshold": str(value)}
        measure(cluster, "a flag of the controller manager", "create_cluster", {})
        if tag := newer_etcd(cluster):
            image = {KUBEADM_EXTRA: {"ClusterConfiguration": {"etcd": {"local": {"imageTag": tag}}}}}
            measure(cluster, "a new etcd image", "create_cluster", image)
        else:
            print("a new etcd image: skipped, the bundle has no later patch of this etcd")


def rotation() -> None:
    with running() as cluster:
        now = f"{datetime.now(timezone.utc):%Y-%m-%dT%H:%M:%SZ}"
        name = cluster.extra_vars.get("kubeops_cluster_name", "kubernetes")
        measure(cluster, "new CAs", "rotate_ca", {"kubeops_confirm": name, "rotate_ca_made_before": now})
