# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the restart of a container runtime stops its containers."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._host.runtime import restart

ON, OFF = '{"live-restore": true}', '{"live-restore": false}'


@pytest.mark.parametrize(
    ("unit", "active", "info", "config", "stops"),
    [
        pytest.param("docker", True, {"LiveRestoreEnabled": True}, ON, False, id="live-restore"),
        pytest.param("docker", True, {"LiveRestoreEnabled": False}, ON, True, id="adopted"),
        pytest.param("docker", True, {"LiveRestoreEnabled": True}, OFF, True, id="turned off"),
        pytest.param("docker", True, KubeopsError("no response"), ON, True, id="unknown"),
        pytest.param("docker", False, None, OFF, False, id="stopped"),
        pytest.param("containerd", True, None, OFF, False, id="containerd"),
    ],
)
def test_only_docker_without_live_restore_stops_containers(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, unit: str, active: bool, info: object, config: str, stops: bool
) -> None:
    (tmp_path / "daemon.json").write_text(config)
    monkeypatch.setattr(restart, "DOCKER_CONFIG", str(tmp_path / "daemon.json"))
    monkeypatch.setattr(restart, "read_units", lambda *_: {unit: SimpleNamespace(active=active)})
    monkeypatch.setattr(restart, "get_json", Mock(side_effect=[info]))
    assert restart.stops_containers(Mock(), restart.Target((unit,), (), "", 1.0)) is stops
