# SPDX-License-Identifier: GPL-3.0-or-later
"""Renewal of certificates with the default lifetime, on the shared cluster. Expiry is in test_certificates.py."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from .cluster import FULL_ONLY, Cluster
from .test_certificates import CONTROL_PLANES, check, renew


def serials(rows: list[dict[str, Any]]) -> dict[tuple[str, str], str]:
    """What each API server and etcd member serves."""
    served = [(row, one) for row in rows for one in row["served"] if row["managed_by"] == "kubeadm"]
    return {(row["host"], one["endpoint"]): one["serial"] for row, one in served}


@FULL_ONLY
def test_everything_renewed_while_the_api_answers(cluster: Cluster, tmp_path: Path) -> None:
    before = check(cluster, tmp_path)[1]
    copy, brought = "/root/.kube/owned.conf", tmp_path / "admin.conf"
    cluster.sh("cp2", f"mkdir -p /root/.kube && cp /etc/kubernetes/admin.conf {copy}")
    old = cluster.sh("cp2", f"cat {copy}")
    run, probe = renew(
        cluster,
        renew_certificates_select="all",
        renew_certificates_kubeconfigs=[copy],
        renew_certificates_kubeconfig_dest=str(brought),
    )
    assert run.rc == 0, run.tail()
    assert not probe.failures, probe.failures
    assert cluster.sh("cp2", f"cat {copy}") != old
    assert "cp2" in cluster.sh("cp2", f"kubectl --kubeconfig {copy} get nodes -o name")
    cluster.sh("cp2", f"rm {copy}")
    assert brought.read_text() in [cluster.sh(node, "cat /etc/kubernetes/admin.conf") for node in CONTROL_PLANES]
    after_run, after = check(cluster, tmp_path)
    assert after_run.rc == 0, after_run.tail()
    assert serials(before).keys() == serials(after).keys()
    assert not {at for at, serial in serials(before).items() if serials(after)[at] == serial}
    again = cluster.run(playbook="renew_certificates")
    assert (again.rc, again.changed_hosts) == (0, {}), again.tail()
