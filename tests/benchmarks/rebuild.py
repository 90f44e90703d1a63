# SPDX-License-Identifier: GPL-3.0-or-later
"""rebuild_cluster on three new machines, beside the creation of the same control plane."""

from __future__ import annotations

import tempfile
from pathlib import Path

from tests.e2e import disaster
from tests.e2e.conftest import wanted_versions

from . import runs
from .nodes import Lab
from .table import Row, render


def main(lab: Lab) -> None:
    cluster = lab.fresh(wanted_versions()[-1], f"{disaster.control_planes(disaster.OLD)},w1:workers")
    cluster.extra_vars.update(kubeops_encryption_at_rest=True, etcd_backup_recipients=[disaster.recipient(cluster)])
    created = runs.measured("create_cluster", cluster.command("--limit", "control_plane"), cluster.environment)
    runs.playbook(cluster)
    disaster.install_age(cluster)
    with tempfile.TemporaryDirectory() as directory:
        runs.playbook(cluster, "backup_etcd", etcd_backup_controller_directory=directory)
        cluster.up(disaster.control_planes(disaster.NEW))
        disaster.destroy(cluster, *disaster.OLD)
        rebuilt = runs.playbook(
            cluster,
            "rebuild_cluster",
            kubeops_confirm="kubernetes",
            kubeops_snapshot=str(next(Path(directory).glob("*.db.age"))),
            kubeops_backup_key=str(disaster.identity(cluster)),
        )
    print("rebuild_cluster.yml:", rebuilt.profile(), sep="\n")
    rows = [
        Row("create_cluster.yml --limit control_plane", [created.seconds]),
        Row("rebuild_cluster.yml", [rebuilt.seconds], goal=disaster.GOAL),
    ]
    print(render(f"rebuild (Kubernetes {cluster.version}, 3 control planes + 1 worker, seconds)", rows))
