# SPDX-License-Identifier: GPL-3.0-or-later
"""Which files on a full disk are offered, on real files."""

import os

from ansible_collections.kubeops.cluster.plugins.module_utils._health.diagnosis import disk


def test_the_largest_files_except_data_links_and_templates(tmp_path, monkeypatch):
    sizes = {"dump": 13, "logs/deep/held.log": 12, "member/db": 14, "small": 1, "{{ lookup }}": 15, "volumes/pv": 16}
    for name, mib in sizes.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_bytes(os.urandom(mib * disk.MIB))
    (tmp_path / "link").symlink_to(tmp_path / "member" / "db")
    with (tmp_path / "sparse").open("wb") as file:
        file.truncate(100 * disk.MIB)
    monkeypatch.setattr(disk, "DISKS", (str(tmp_path),))
    monkeypatch.setattr(disk, "SEARCHED", (str(tmp_path / "logs"), str(tmp_path / "none")))
    assert disk.collect() == {}
    monkeypatch.setattr(disk, "MIN_FREE_SHARE", 2)
    (found,) = disk.collect().values()
    assert [one["path"] for one in found] == [str(tmp_path / "dump"), str(tmp_path / "logs/deep/held.log")]
