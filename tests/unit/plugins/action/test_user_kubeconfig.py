# SPDX-License-Identifier: GPL-3.0-or-later
"""What is looked at on the controller before a kubeconfig is left alone."""

from __future__ import annotations

import json
from datetime import timedelta
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.action import user_kubeconfig
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._pki import issue
from ansible_collections.kubeops.cluster.plugins.module_utils._pki.access import model


@pytest.mark.parametrize(("mode", "reason"), [(0o600, ""), (0o644, "the file has mode 0644 instead of 0600")])
def test_a_key_that_others_could_read_is_regenerated(tmp_path: Path, mode: int, reason: str) -> None:
    dest = tmp_path / "jane.conf"
    dest.touch()
    dest.chmod(mode)
    assert user_kubeconfig._opened(dest) == reason


def test_what_cannot_be_read_is_said(tmp_path: Path) -> None:
    assert user_kubeconfig._text_of(tmp_path / "none") == ""
    with pytest.raises(KubeopsError, match="the existing kubeconfig cannot be read to check whether it is still valid"):
        user_kubeconfig._text_of(tmp_path)


@pytest.mark.parametrize("same_cluster", [True, False])
def test_the_users_access_to_another_cluster_is_backed_up(tmp_path: Path, same_cluster: bool) -> None:
    cas = [issue.make_ca(issue.make_key("ecdsa-p256"), "kubernetes", clock.now(), timedelta(days=1)) for __ in "ab"]
    first, second = (model.Cluster("kubernetes", "https://127.0.0.1:6443", ca.decode()) for ca in cas)
    dest, old = tmp_path / "jane.conf", json.dumps(model.document(first, "jane", {"token": "secret"}, ""))
    dest.write_text(old)
    user_kubeconfig._write(dest, "new", first if same_cluster else second)
    assert dest.read_text() == "new"
    assert [path.read_text() for path in tmp_path.glob(".*/jane.conf.*")] == ([] if same_cluster else [old])
