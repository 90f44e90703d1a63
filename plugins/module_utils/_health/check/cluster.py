# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads what check_cluster needs about the cluster, on a control plane node. Changes nothing."""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from typing import Any

from ..._core import side_by_side
from ..._kube.api import ApiClient, object_path
from ..._kubeadm import run_record
from ..._network.cni import policies
from .. import extensions, state
from ..diagnosis.cluster import targets
from ..job import probe as job
from ..job.sample import short
from ..upgrade import cluster as upgrades
from ..verify import judge, probe
from ..verify.model import Expected

# Kubernetes has no cluster ID. The UID of this namespace is the usual substitute.
KUBE_SYSTEM = "/api/v1/namespaces/kube-system"


def look(expected: Expected) -> dict[str, Any]:
    """Return the verification findings, the versions, the aggregated APIs, and the network tests' targets.

    A part that cannot be read is left out, with the reason in notes.
    """
    with state.observe() as api:
        api.require_healthy()
        found, notes = side_by_side.read(
            {
                "observed": partial(probe.observe, api, replace(expected, node_ranges=False)),
                "addresses": partial(probe.misplaced_on, api, expected),
                "versions": partial(upgrades.versions, api),
                "webhooks": partial(extensions.webhooks, api),
                "aggregated_apis": lambda: extensions.aggregated(api.items(extensions.API_SERVICES)),
                "targets": partial(targets, api),
                "job": partial(job.observe, api),
                "network_policies": partial(policies.observe, api),
                "runs": partial(run_record.in_cluster, api),
                "images": partial(images, api),
                "uid": partial(uid, api),
            }
        )
    observed, misplaced, webhooks = (found.pop(name) for name in ("observed", "addresses", "webhooks"))
    if observed:
        findings = judge.judge(expected, replace(observed, misplaced=misplaced or {}))
        found["findings"] = [finding.as_dict() for finding in findings]
    if found["versions"] and webhooks is not None:
        found["versions"]["webhooks"] = webhooks
    read = {name: part for name, part in found.items() if name not in notes}
    return {**read, "notes": {name: short(text) for name, text in notes.items()}}


def images(api: ApiClient) -> list[dict[str, str]]:
    """The containers of all DaemonSets, and of the Deployments in kube-system."""
    lists = (object_path("daemonsets", "", "", "apps/v1"), object_path("deployments", "", "kube-system", "apps/v1"))
    fields = ("spec.template.spec.containers.name", "spec.template.spec.containers.image")
    return [
        {
            "workload": item["metadata"]["name"],
            "namespace": item["metadata"]["namespace"],
            "container": container["name"],
            "image": container.get("image", ""),
        }
        for path in lists
        for item in api.items(path, fields)
        for container in item["spec"]["template"]["spec"]["containers"]
    ]


def uid(api: ApiClient) -> str:
    """What identifies the cluster, whatever its name and address."""
    return str((api.get(KUBE_SYSTEM) or {}).get("metadata", {}).get("uid", ""))
