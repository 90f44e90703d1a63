# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs that restart the control plane, beside the sum of the restarts that they cause."""

from __future__ import annotations

import contextlib
import json
import threading
from collections.abc import Callable, Mapping, Sequence
from datetime import datetime, timezone
from functools import partial
from typing import Any

from tests.e2e.background import in_background
from tests.e2e.cluster import BUNDLE, KUBEADM_EXTRA, Cluster

from . import restarts
from .nodes import client_of, passed, running
from .table import Row, render, verdict

GOAL = 1.5
FOLLOW_SECONDS = 5.0


def measure(
    cluster: Cluster, title: str, playbook: str, variables: Mapping[str, object], alone: Callable[[str], float]
) -> None:
    """alone: the seconds of one restart of a component."""
    client = client_of(cluster)

    def follow(stop: threading.Event) -> None:
        while not stop.wait(FOLLOW_SECONDS):
            client.follow()

    credentials = in_background(follow) if playbook == "rotate_ca" else contextlib.nullcontext()
    with restarts.counted(cluster) as counts, client.running(), credentials:
        run = passed(cluster.run(playbook=playbook, extra=variables))
    if not counts:
        raise RuntimeError(f"{title}: nothing restarted")
    print(f"{title} took {run.seconds:.0f} s")
    print(verdict(f"failed requests, of {client.requests}", len(client.failures), 0), *client.failures[:10], sep="\n")
    baseline = restarts.total(counts, {name: alone(name) for name in counts})
    rows = [Row("the restarts alone", [baseline]), Row(f"{playbook}.yml", [run.seconds], goal=GOAL)]
    print(render(f"{title} (3 control planes, seconds)", rows))


def other_etcd(files: Sequence[Mapping[str, Any]], image: str) -> Mapping[str, Any] | None:
    """Among the files of a bundle, the newest other patch release of this etcd image."""
    found = [file for file in files if file["kind"] == "image" and "/etcd:" in file["name"]]
    now = numbers(image)
    others = [file for file in found if numbers(file["name"])[:2] == now[:2] and numbers(file["name"]) != now]
    return max(others, key=lambda file: numbers(file["name"]), default=None)


def numbers(image: str) -> list[int]:
    return [int(part) for part in image.rpartition(":")[2].partition("-")[0].split(".")]


def settings() -> None:
    with running() as cluster:
        replaced = partial(restarts.replaced, cluster)
        # Another value each time, so that a lab can be used again.
        value = 10000 + int(datetime.now(timezone.utc).timestamp()) % 10000
        cluster.extra_vars["kubeops_controller_manager_extra_args"] = {"terminated-pod-gc-threshold": str(value)}
        measure(cluster, "a flag of the controller manager", "create_cluster", {}, replaced)

        now = cluster.sh("cp1", "grep image: /etc/kubernetes/manifests/etcd.yaml").split()[-1]
        image = other_etcd(json.loads((BUNDLE / "manifest.json").read_text())["files"], now)
        if image is None:
            print("a new etcd image: skipped, the bundle has no other patch release of this etcd")
            return
        archive = f"{cluster.inventory_vars()['kubeops_bundle_on_node']}/{image['path']}"
        for node in restarts.CONTROL_PLANES:  # nodes get only the images of their Kubernetes version
            cluster.sh(node, f"ctr -n k8s.io images import {archive}")
        etcd = {"etcd": {"local": {"imageTag": image["name"].rpartition(":")[2]}}}
        variables = {KUBEADM_EXTRA: {"ClusterConfiguration": etcd}}
        measure(cluster, "a new etcd image", "create_cluster", variables, replaced)


def rotation() -> None:
    with running() as cluster:
        alone = restarts.restarted(cluster)
        now = f"{datetime.now(timezone.utc):%Y-%m-%dT%H:%M:%SZ}"
        name = cluster.extra_vars.get("kubeops_cluster_name", "kubernetes")
        variables = {"kubeops_confirm": name, "rotate_ca_made_before": now}
        measure(cluster, "new CAs", "rotate_ca", variables, alone.__getitem__)
