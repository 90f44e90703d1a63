# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs that restart the control plane, beside the sum of the restarts that they cause."""

from __future__ import annotations

import contextlib
import json
import threading
from collections.abc import Callable, Mapping, Sequence
from datetime import datetime, timezone
from functools import cache, partial
from typing import Any

from tests.e2e.background import in_background
from tests.e2e.cluster import BUNDLE, Cluster

from . import restarts, runs
from .nodes import Lab, client_of, etcd_image, pin_etcd, settled
from .table import Row, render, verdict

GOALS = {"create_cluster": 1.5, "rotate_ca": 3.5}
FOLLOW_SECONDS = 5.0


def measure(cluster: Cluster, title: str, playbook: str, alone: Callable[[str], float], **variables: object) -> None:
    """alone: measures one restart of a component. That is done after the run, so that it cannot affect the run."""
    client = client_of(cluster)

    def follow(stop: threading.Event) -> None:
        while not stop.wait(FOLLOW_SECONDS):
            client.follow()

    credentials = in_background(follow) if playbook == "rotate_ca" else contextlib.nullcontext()
    with restarts.counted(cluster) as counts, client.running(), credentials:
        run = runs.playbook(cluster, playbook, **variables)
    print(f"{title}, with restarts of {dict(counts)}:", run.profile(), sep="\n")
    print(verdict(f"failed requests, of {client.requests}", len(client.failures), 0), *client.failures[:10], sep="\n")
    if not counts:
        raise RuntimeError(f"{title}: nothing restarted")
    settled(cluster)
    baseline = restarts.total(counts, {name: alone(name) for name in restarts.HEALTH if name in counts})
    rows = [Row("the restarts alone", [baseline]), Row(f"{playbook}.yml", [run.seconds], goal=GOALS[playbook])]
    print(render(f"{title} (3 control planes, seconds)", rows))


def other_etcd(files: Sequence[Mapping[str, Any]], image: str) -> Mapping[str, Any] | None:
    """Among the files of a bundle, the newest other patch release of this etcd image."""
    found = [file for file in files if file["kind"] == "image" and "/etcd:" in file["name"]]
    now = numbers(image)
    others = [file for file in found if numbers(file["name"])[:2] == now[:2] and numbers(file["name"]) != now]
    return max(others, key=lambda file: numbers(file["name"]), default=None)


def numbers(image: str) -> list[int]:
    return [int(part) for part in image.rpartition(":")[2].partition("-")[0].split(".")]


def settings(lab: Lab) -> None:
    cluster = lab.running()
    replaced = cache(partial(restarts.replaced, cluster))
    # Another value each time, so that a lab can be used again.
    value = 10000 + int(datetime.now(timezone.utc).timestamp()) % 10000
    cluster.extra_vars["kubeops_controller_manager_extra_args"] = {"terminated-pod-gc-threshold": str(value)}
    measure(cluster, "a flag of the controller manager", "create_cluster", replaced)

    image = other_etcd(json.loads((BUNDLE / "manifest.json").read_text())["files"], etcd_image(cluster))
    if image is None:
        print("a new etcd image: skipped, the bundle has no other patch release of this etcd")
        return
    archive = f"{cluster.inventory_vars()['kubeops_bundle_on_node']}/{image['path']}"
    for node in restarts.CONTROL_PLANES:  # nodes get only the images of their Kubernetes version
        cluster.sh(node, f"ctr -n k8s.io images import {archive}")
    pin_etcd(cluster, image["name"])
    measure(settled(cluster), "a new etcd image", "create_cluster", replaced)


def rotation(lab: Lab) -> None:
    cluster = lab.running()
    restarted = cache(partial(restarts.restarted, cluster))
    variables = {
        "kubeops_confirm": cluster.extra_vars.get("kubeops_cluster_name", "kubernetes"),
        "rotate_ca_made_before": f"{datetime.now(timezone.utc):%Y-%m-%dT%H:%M:%SZ}",
        "rotate_ca_error_budget": -1,  # failed requests are printed, and do not stop the run
    }
    measure(cluster, "new CAs", "rotate_ca", lambda name: restarted()[name], **variables)
