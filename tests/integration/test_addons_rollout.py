# SPDX-License-Identifier: GPL-3.0-or-later
"""The role addons waits for workloads on a real API server. Deployments and DaemonSets are simulated."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from tests import bare_cluster
from tests.e2e.cluster import FULL_ONLY

pytestmark = FULL_ONLY


def workload(kind: str, **spec: Any) -> dict[str, Any]:
    labels = {"app": kind.lower()}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "web", "image": "web"}]}}
    spec = {"selector": {"matchLabels": labels}, "template": template, **spec}
    return {"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": "web"}, "spec": spec}


def test_only_the_workload_that_does_not_roll_out_is_reported(tmp_path: Path) -> None:
    objects = [workload("Deployment"), workload("DaemonSet", updateStrategy={"type": "OnDelete"})]
    wanted = [{"name": "web", "objects": [*objects, workload("StatefulSet")]}]
    with bare_cluster.running(tmp_path, ["cp1"]) as cluster:
        run = cluster.run("addons", kubeops_extra_addons=wanted, addons_timeout=5)
    output = " ".join(run.output.split())
    assert run.rc != 0 and "StatefulSet default/web: its controller has not seen the change" in output, run.tail()
    assert output.count("ok: [cp1] => (item=web)") == len(objects), run.tail()
