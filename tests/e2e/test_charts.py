# SPDX-License-Identifier: GPL-3.0-or-later
"""install_addons with a Helm chart: helm on the controller reaches the cluster through SSH."""

from __future__ import annotations

from pathlib import Path

from tests import helm_chart

from .cluster import FULL_ONLY, Cluster

pytestmark = helm_chart.with_helm
LOGIN = "correct-horse-battery"


@FULL_ONLY
def test_a_chart_is_predicted_installed_and_removed(cluster: Cluster, tmp_path: Path) -> None:
    entry = {"name": "greeter", "namespace": "default", "chart": str(helm_chart.archive(tmp_path))}
    inline = {"name": "inline", "objects": [{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "inline"}}]}

    def changes(*options: str, **keys: object) -> set[tuple[str, str]]:
        wanted = {"kubeops_extra_addons": [{**entry, "values": {"login": LOGIN}, **keys}, {**inline, **keys}]}
        run = cluster.run("--diff", *options, playbook="install_addons", extra=wanted)
        assert run.rc == 0, run.tail()
        assert LOGIN not in run.output
        return run.changed_tasks

    def login() -> str:
        return cluster.kubectl("cp1", "get configmap greeter --ignore-not-found --output 'jsonpath={.data.login}'")

    predicted = changes("--check")
    assert len(predicted) == 2 and not login()
    assert changes("-v") == predicted and LOGIN in login()
    assert not changes()
    assert changes(state="absent") == predicted and not login()
