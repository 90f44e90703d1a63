# SPDX-License-Identifier: GPL-3.0-or-later
"""A rehearsal on a disk that the kubelet uses too."""

from __future__ import annotations

import shutil
from contextlib import nullcontext
from types import SimpleNamespace

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import kubelet_settings
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.rehearsal import copy

MIB = 2**20


class DownloadError(Exception):
    """The snapshot was requested."""


@pytest.mark.parametrize(
    ("config", "free", "refused"),
    [
        # The disk has 40,000 MiB. The copy needs 4576 MiB.
        ("", 8000, True),
        ("", 10576, False),
        ("evictionHard: null\n", 8000, True),
        ("evictionHard: {}\n", 4576, False),
        ("evictionHard:\n  imagefs.available: 1%\n  nodefs.available: 0.5%\n", 4976, False),
        ("evictionHard:\n  nodefs.available: 5Gi\n", 9695, True),
        ("evictionHard:\n  nodefs.available: 5Gi\n", 9696, False),
        ("evictionHard:\n  nodefs.available: 100%\n", 4576, False),
        ("evictionHard:\n  memory.available: 1Gi\n", 4576, False),
        ("evictionHard:\n  memory.available: 1Gi\nmergeDefaultEvictionSettings: true\n", 8000, True),
    ],
)
def test_the_data_must_fit_above_the_eviction_threshold(tmp_path, monkeypatch, config, free, refused):
    def download():
        raise DownloadError

    member = SimpleNamespace(snapshot=download), SimpleNamespace(status=SimpleNamespace(db_size=2000 * MIB))
    monkeypatch.setattr(shutil, "disk_usage", lambda _: SimpleNamespace(total=40000 * MIB, free=free * MIB))
    monkeypatch.setattr(kubelet_settings, "config", lambda: config)
    monkeypatch.setattr(copy, "_gateways", lambda _: [])
    monkeypatch.setattr(copy.snapshot_store, "reachable", lambda *_: nullcontext())
    monkeypatch.setattr(copy.snapshot_store, "choose", lambda *_: member)
    with pytest.raises(Refusal if refused else DownloadError):
        copy._copy_data(None, None, tmp_path, {}, external=False)
