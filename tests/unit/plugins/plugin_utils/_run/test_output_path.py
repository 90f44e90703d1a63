# SPDX-License-Identifier: GPL-3.0-or-later
"""Files on the controller have one place that lasts, and a warning where they have none."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible.plugins.loader import lookup_loader
from ansible.template import Templar
from ansible_collections.kubeops.cluster.plugins.module_utils._core import mount_table
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import output_path

RUNNER = {"AWX_ISOLATED_DATA_DIR": "/runner/artifacts/7"}
AWX = {**RUNNER, "AWX_PRIVATE_DATA_DIR": "/tmp/awx_7_x"}
# Of a container that podman made for ansible-runner.
MOUNTS = r"""
1200 1100 0:120 / / rw,relatime - overlay overlay rw,lowerdir=/a
1201 1200 0:121 / /dev rw,nosuid - tmpfs tmpfs rw
1202 1200 259:1 /tmp/awx_7_x /runner rw,relatime - xfs /dev/vda1 rw
1203 1200 259:1 /srv/kubeops /srv/kubeops rw,relatime master:1 - xfs /dev/vda1 rw
1204 1200 259:1 /x /srv/my\040files rw,relatime - xfs /dev/vda1 rw
1205 1203 0:130 / /srv/kubeops/scratch rw - tmpfs tmpfs rw
""".strip()


@pytest.fixture(autouse=True)
def _mounts_of_the_container(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(mount_table, "read", lambda: mount_table.parse(MOUNTS))


@pytest.mark.parametrize(
    ("path", "environment", "expected"),
    [
        ("/home/runner/kubeconfigs/jane.conf", AWX, True),
        ("/runner/project/plan.json", AWX, True),
        ("/runner/project/plan.json", RUNNER, False),  # ansible-runner leaves its directory where it was
        ("/srv/kubeops/production/kubeconfig", AWX, False),
        ("/srv/kubeops-other/kubeconfig", AWX, True),
        ("/srv/my files/kubeconfig", AWX, False),
        ("/srv/kubeops/scratch/kubeconfig", AWX, True),
        ("/home/jane/kubeconfig", {}, False),
        ("/home/jane/kubeconfig", {"AWX_ISOLATED_DATA_DIR": "/home/jane/run/artifacts/1"}, False),
    ],
)
def test_what_ends_with_the_container_of_a_job(path: str, environment: dict[str, str], expected: bool) -> None:
    assert output_path.lost(Path(path), environment) is expected


def test_a_warning_names_the_variable(monkeypatch: pytest.MonkeyPatch) -> None:
    said: list[str] = []
    monkeypatch.setattr(output_path.display, "warning", said.append)
    monkeypatch.setenv("AWX_ISOLATED_DATA_DIR", "/runner/artifacts/7")
    output_path.warn_if_lost("/srv/kubeops/kubeconfig")
    assert said == []
    output_path.warn_if_lost("/root/kubeconfig")
    assert "/root/kubeconfig" in said[0]
    assert "kubeops_output_directory" in said[0]


def test_a_relative_path_begins_where_the_command_was_typed(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.chdir(tmp_path)
    (tmp_path / "kept.json").write_text("old")
    (tmp_path / "link.json").symlink_to("kept.json")
    output_path.write("new/report.json", "{}")
    output_path.write("link.json", "{}")
    assert [(tmp_path / name).read_text() for name in ("new/report.json", "kept.json")] == ["{}", "{}"]
    with pytest.raises(KubeopsError, match="cannot be written"):
        output_path.write("kept.json/report.json", "{}")


@pytest.mark.parametrize(
    ("variables", "expected"),
    [
        ({}, "/home/jane/requests"),
        ({"kubeops_output_directory": ""}, "/home/jane/requests"),
        ({"kubeops_output_directory": "/srv/kubeops/"}, "/srv/kubeops/kubernetes/requests"),
        ({"kubeops_output_directory": "~/kept", "kubeops_cluster_name": "prod"}, "/home/jane/kept/prod/requests"),
    ],
)
def test_defaults_of_roles(variables: dict[str, Any], expected: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HOME", "/home/jane")
    templar = Templar(loader=DataLoader(), variables=variables)
    lookup = lookup_loader.get("kubeops.cluster.output_path", loader=DataLoader(), templar=templar)
    assert lookup.run(["requests"], variables, default="~/requests") == [expected]
