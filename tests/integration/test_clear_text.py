# SPDX-License-Identifier: GPL-3.0-or-later
"""What remains of an unencrypted Secret in the files of a real etcd, after each step of encrypt_secrets."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.encryption import clear_text

from tests import ansible_module, embedded_etcd
from tests.e2e.cluster import FULL_ONLY

KEY, PASSWORD = b"/registry/secrets/shop/login", b"correct-horse-battery"
SECRET = b"k8s\x00\n\x0c\n\x02v1\x12\x06Secret\x12\x15" + PASSWORD


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[embedded_etcd.EtcdCluster]:
    made = embedded_etcd.EtcdCluster.make(tmp_path, embedded_etcd.binaries()[-1:] * 3, more=("--snapshot-count=10000",))
    try:
        made.start()
        yield made
    finally:
        made.stop()


def test_a_value_counts_only_after_the_key_of_a_secret_and_across_reads(tmp_path: Path) -> None:
    assert not clear_text.has_secret(b"/registry/configmaps/shop/dump" + SECRET)
    assert not clear_text.has_secret(KEY + b"k8s:enc:secretbox:v1:key1:")
    (tmp_path / "db").write_bytes(bytes(4 * clear_text.MIB - len(KEY) - 5) + KEY + SECRET)
    assert clear_text.in_file(tmp_path / "db")


@FULL_ONLY
def test_no_file_of_any_member_keeps_the_secret(cluster: embedded_etcd.EtcdCluster) -> None:
    def run(module: str, member: embedded_etcd.EtcdMember, **options: object) -> dict[str, Any]:
        result = ansible_module.run(module, {"endpoints": [member.url], **cluster.authority.options(), **options})
        assert not result.get("failed"), result
        return result

    def holders() -> set[str]:
        found = (path for path in cluster.folder.glob("m?/**/*") if path.is_file() and PASSWORD in path.read_bytes())
        return {f"{path.relative_to(cluster.folder).parts[0]} {path.parent.name}" for path in found}

    cluster.put(KEY, SECRET)
    cluster.put(KEY, b"k8s:enc:secretbox:v1:key1:")
    revision = cluster.gateway().status()["header"]["revision"]
    for member in cluster.members:
        cluster.gateway(cluster.members.index(member)).hash_kv(0)  # commits the database
    assert holders() == {f"m{number} {place}" for number in (1, 2, 3) for place in ("snap", "wal")}
    for member in cluster.members:
        data_dir = str(cluster.folder / member.name)
        assert run("etcd_clear_text", member, state="compacted", data_dir=data_dir)["changed"]
        run("etcd_member", member, state="defragmented", name=member.name, free_share=0)
        assert f"{member.name} snap" not in holders()
        found = run("etcd_clear_text", member, state="purged", rotate=True, data_dir=data_dir)["found"]
        assert not (found["database"] or found["segments"])
        assert not run("etcd_clear_text", member, state="purged", rotate=True, data_dir=data_dir)["changed"]
    assert not holders()

    cluster.stop()
    cluster.start()
    assert cluster.gateway().status()["header"]["revision"] == revision
    assert cluster.get(KEY) == b"k8s:enc:secretbox:v1:key1:"
