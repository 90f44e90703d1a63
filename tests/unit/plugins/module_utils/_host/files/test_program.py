# SPDX-License-Identifier: GPL-3.0-or-later
"""A timer's program is written only if it differs."""

from __future__ import annotations

import base64

from ansible_collections.kubeops.cluster.plugins.module_utils._host.files import program


def test_it_is_installed_once_and_is_executable(tmp_path):
    path = tmp_path / "lib/renew"
    old, new = (base64.b64encode(content).decode() for content in (b"\xffold", b"\xffnew"))
    assert [program.install(str(path), content) for content in (old, old, new)] == [True, False, True]
    assert (path.read_bytes(), path.stat().st_mode & 0o777) == (b"\xffnew", 0o755)
