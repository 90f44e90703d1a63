# SPDX-License-Identifier: GPL-3.0-or-later
"""Lines of /proc/self/mountinfo."""

from __future__ import annotations

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import mount_table
from ansible_collections.kubeops.cluster.plugins.module_utils._core.mount_table import Mount


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        (
            "36 35 98:0 / /srv rw,noexec shared:2 master:1 - ext4 /dev/vdb ro,errors=continue",
            Mount("/srv", "/", "ext4", ("rw", "noexec"), ("ro", "errors=continue")),
        ),
        (
            r"36 35 98:0 /a\011b /my\040-\040data\134040 rw - xfs /dev/vdb rw",
            Mount("/my - data\\040", "/a\tb", "xfs", ("rw",), ("rw",)),
        ),
        ("36 35 0:9 / /a\u00a0b\u2028c rw - tmpfs  rw", Mount("/a\u00a0b\u2028c", "/", "tmpfs", ("rw",), ("rw",))),
    ],
    ids=["optional fields", "escapes", "other spaces, and no source"],
)
def test_a_line(line: str, expected: Mount) -> None:
    assert mount_table.parse(f"{line}\n") == [expected]


def test_the_table_of_this_machine() -> None:
    assert ("/proc", "proc") in {(mount.point, mount.type) for mount in mount_table.read()}
