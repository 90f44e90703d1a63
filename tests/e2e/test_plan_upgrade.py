# SPDX-License-Identifier: GPL-3.0-or-later
"""plan_upgrade on a live cluster: it changes nothing, and refuses what a node really has."""

from __future__ import annotations

import json
from pathlib import Path

from .cluster import FULL_ONLY, Cluster

MANIFEST = "/etc/kubernetes/manifests/kube-apiserver.yaml"
DROP_IN = "/etc/systemd/system/kubelet.service.d/90-flag.conf"


def planned(cluster: Cluster, tmp_path: Path, **variables: object) -> dict[str, object]:
    dest = tmp_path / "plan.json"
    run = cluster.run(playbook="plan_upgrade", extra={"plan_upgrade_dest": str(dest), **variables})
    assert run.rc == 0, run.tail()
    assert not run.changed_hosts.keys() - {"cp1"}, "only the file on the controller is written"
    found: dict[str, object] = json.loads(dest.read_text())
    return found


def statuses(plan: dict[str, object]) -> dict[str, str]:
    verdicts = plan["verdicts"]
    assert isinstance(verdicts, list)
    return {entry["rule"]: entry["status"] for entry in verdicts}


@FULL_ONLY
def test_the_running_version_needs_no_step_and_is_not_refused(cluster: Cluster, tmp_path: Path) -> None:
    cluster.sh("cp1", f"cp -p {MANIFEST} /root/unchanged && echo '# a comment is no drift' >> {MANIFEST}")
    try:
        plan = planned(cluster, tmp_path)
    finally:
        cluster.sh("cp1", f"mv /root/unchanged {MANIFEST}")
    assert plan["road"] == {"target": cluster.version, "hops": []}
    assert plan["allowed"], plan["table"]
    assert statuses(plan)["gate.drift"] == "ok"


@FULL_ONLY
def test_a_downgrade_and_a_manifest_changed_by_hand_are_refused_and_a_kubelet_is_named(
    cluster: Cluster, tmp_path: Path
) -> None:
    line = "changedByHand: true"  # the kubelet ignores an unknown field, so nothing restarts
    changed = {"cp1": MANIFEST, "w1": "/var/lib/kubelet/config.yaml"}
    for node, file in changed.items():
        cluster.sh(node, f"cp -p {file} /root/unchanged && echo '{line}' >> {file}")
    try:
        plan = planned(cluster, tmp_path, kubeops_version="1.33.0")
    finally:
        for node, file in changed.items():
            cluster.sh(node, f"mv /root/unchanged {file}")
    assert not plan["allowed"]
    assert {rule for rule, status in statuses(plan).items() if status == "error"} >= {"road", "gate.drift"}
    diffs = plan["diffs"]
    assert isinstance(diffs, dict) and diffs.keys() == changed.keys(), "what our own settings wrote is no drift"
    assert all(line in str(diff) for diff in diffs.values())


@FULL_ONLY
def test_a_removed_flag_in_a_drop_in_of_the_kubelet_is_refused(cluster: Cluster, tmp_path: Path) -> None:
    """The flag is unknown since 1.35, so the target is at least that. The kubelet is not restarted."""
    target = cluster.version if int(cluster.version.split(".")[1]) >= 35 else "1.35.0"
    text = "[Service]\\nEnvironment=KUBELET_EXTRA_ARGS=--pod-infra-container-image=x\\n"
    cluster.sh("w1", f"mkdir -p $(dirname {DROP_IN}); printf '{text}' > {DROP_IN} && systemctl daemon-reload")
    try:
        plan = planned(cluster, tmp_path, kubeops_version=target)
    finally:
        cluster.sh("w1", f"rm {DROP_IN}; systemctl daemon-reload")
    assert statuses(plan)["removed.flags"] == "error", plan["table"]
    assert "--pod-infra-container-image" in str(plan["table"])


@FULL_ONLY
def test_another_runtime_socket_of_a_worker_is_no_drift(cluster: Cluster, tmp_path: Path) -> None:
    """Both paths lead to the same socket."""
    edit = "sed -i 's,unix://{}/containerd,unix://{}/containerd,' /var/lib/kubelet/*config.yaml"
    cluster.sh("w1", edit.format("/var/run", "/run"))
    try:
        assert not planned(cluster, tmp_path)["diffs"]
    finally:
        cluster.sh("w1", edit.format("/run", "/var/run"))
