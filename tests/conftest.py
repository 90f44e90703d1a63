# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps code that runs inside pytest from writing into this machine's /var/lib/kubeops."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import files


@pytest.fixture(scope="session", autouse=True)
def _backups_in_a_temporary_directory(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """Patching BACKUP_ROOT is not enough, because it is already the default value of several parameters."""
    keep_aside, default, temporary = files.keep_aside, files.BACKUP_ROOT, str(tmp_path_factory.mktemp("backups"))

    def redirected(path: str, backup_root: str = default) -> str | None:
        return keep_aside(path, temporary if backup_root == default else backup_root)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(files, "keep_aside", redirected)
        yield
