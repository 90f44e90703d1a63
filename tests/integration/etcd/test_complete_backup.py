# SPDX-License-Identifier: GPL-3.0-or-later
"""Complete backups, and how a rebuild opens them, with real etcd and age."""

from __future__ import annotations

import base64
import io
import json
import os
import shutil
import subprocess
import sys
import tarfile
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import paths
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._core.grpc import with_field
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd import age_writer, sealed, snapshot, snapshot_store
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.packing import Packer, Packing
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.ship import status
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import encryption
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.rebuild import backup as node_backup
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.rebuild import keys, needs, stored
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.rebuild import backup
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

from tests import s3_server
from tests.e2e.cluster import FULL_ONLY
from tests.embedded_etcd import EtcdCluster
from tests.integration.etcd.test_unattended import settings

pytestmark = pytest.mark.skipif(not shutil.which("age"), reason="age is not installed")

RUNNER = Runner(Programs())
CA = "-----BEGIN CERTIFICATE-----\nb3Vycw==\n-----END CERTIFICATE-----\n"
CONFIGURATION = f"controlPlaneEndpoint: api\napiServer: {{extraArgs: {{{encryption.FLAG}: {paths.ENCRYPTION}}}}}\n"
FILES: sealed.Files = {
    **dict.fromkeys(needs.SHARED, "very secret"),
    paths.CA_CERT: CA,
    paths.ENCRYPTION: encryption.render({"secretbox:one": "very secret"}),
}


def pair(number: int, key: str, value: str) -> bytes:
    return with_field(number, with_field(1, key.encode()) + with_field(2, value.encode()))


def encoded(message: bytes) -> bytes:
    return b"k8s\0" + with_field(2, message)


def node(address: str, label: str = "node-role.kubernetes.io/control-plane") -> bytes:
    return encoded(with_field(1, pair(11, label, "")) + with_field(3, pair(5, "InternalIP", address)))


@dataclass
class Site:
    """An external etcd, to which a control plane node publishes its keys."""

    etcd: EtcdCluster
    directory: Path

    def key(self, name: str = "key") -> str:
        path = self.directory / name
        if not path.exists():
            subprocess.run(["age-keygen", "-o", path], check=True, capture_output=True)
            subprocess.run(["age-keygen", "-y", "-o", f"{path}.pub", path], check=True)
        return str(path)

    def publish(self, files: sealed.Files, key: str = "key") -> None:
        keys.publish(self.etcd.gateway(), sealed.CONTROL_PLANE, files, RUNNER, f"{self.key(key)}.pub")

    def take(self, *, complete: bool = True) -> tuple[str, dict[str, Any]]:
        recipients, directory = f"{self.key()}.pub", self.directory / str(len(list(self.directory.iterdir())))
        directory.mkdir()
        completion = keys.completion(RUNNER, recipients if complete else "")
        packing = Packing("zstd", "age") if complete else Packing()
        request = snapshot_store.Request(str(directory), "prod", "manual", packing=packing, completion=completion)
        chosen = snapshot_store.choose([self.etcd.gateway()], "")
        return snapshot_store.take(*chosen, request, packer=Packer(RUNNER, recipients))


@pytest.fixture
def site(make_cluster: Callable[..., EtcdCluster], tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Site:
    monkeypatch.setattr(keys, "collect", dict)  # the machine that runs the tests may be a node
    etcd = make_cluster()
    for (key, name), text in {stored.CLUSTER: CONFIGURATION, stored.ROOT_CA: CA}.items():
        etcd.put(key, encoded(pair(2, name, text)))
    etcd.put(b"/registry/secrets/default/a", b"k8s:enc:secretbox:v1:one:data")
    return Site(etcd, tmp_path)


def opened(path: str, **given: str) -> dict[str, Any]:
    variables = {f"rebuild_cluster_{name}": given.get(name, "") for name in ("decryption_file", "keys_archive")}
    variables["kubeops_backup_key"] = given.get("identity_file", "")
    variables["kubeops_encryption_config"] = given.get("encryption_file", "")
    host = Host({**variables, "rebuild_cluster_without_hash": False, "ansible_check_mode": False})
    return backup.verified(host, path=path)


def test_only_the_private_key_opens_a_complete_backup(site: Site) -> None:
    site.etcd.write({stored.NODES + b"cp1": node("10.0.0.9"), stored.NODES + b"gone": node("10.0.0.2")})
    site.etcd.write({b"/filler/%d" % number: bytes(3000) for number in range(20)})
    site.etcd.write({stored.NODES + b"cp1": node("10.0.0.1"), stored.NODES + b"w1": node("10.0.0.3", "worker")})
    site.etcd.ask("/v3/kv/deleterange", {"key": base64.b64encode(stored.NODES + b"gone").decode()})
    site.publish(FILES)
    path, manifest = site.take()
    assert manifest["rebuild"]["missing"] == [] and "sealed" not in manifest["rebuild"]
    assert sealed.unseal(snapshot.read_manifest(path) or {}, RUNNER, site.key()) == {"control_plane": FILES}
    found = opened(path, identity_file=site.key())
    assert (found["endpoint"], found["nodes"]) == ("api:6443", {"cp1": ["10.0.0.1"]})
    assert manifest["rebuild"]["traits"] == {**found["traits"], "version": [""], "endpoint": ["api:6443"]}
    assert found["traits"]["encryption"] == ["secretbox:one"] and len(found["traits"]["ca"]) == 1
    assert "very secret" not in json.dumps(found) + Path(f"{path}.json").read_text()
    with Packer(RUNNER).opened(found["file"]) as plain:
        assert snapshot.verify(plain, None).sha256 == found["sha256"]
        assert b"very secret" not in Path(plain).read_bytes()
    with pytest.raises(KubeopsError, match=f"cannot be decrypted.*{manifest['rebuild']['recipients'][0]}"):
        opened(path, identity_file=site.key("wrong"))
    with pytest.raises(KubeopsError, match="a key instead of a path"):
        opened(path, identity_file=Path(site.key()).read_text().split()[-1])
    Path(path).write_bytes(Path(path).read_bytes()[:-1])
    with pytest.raises(KubeopsError, match="does not match its manifest"):
        opened(path, identity_file=site.key())


def test_an_incomplete_backup_is_kept_and_says_why(site: Site) -> None:
    assert "no control plane node has stored" in site.take()[1]["rebuild"]["missing"][0].lower()
    cases: dict[str, sealed.Files] = {
        f"it lacks {paths.CA_KEY}": {paths.CA_KEY: None},
        "it lacks the encryption key secretbox:one": {paths.ENCRYPTION: encryption.render({"secretbox:old": "x"})},
        "the keys belong to another CA than the data": {paths.CA_CERT: CA.replace("b3Vy", "AAAA")},
    }
    for reason, changed in cases.items():
        site.publish({**FILES, **changed})
        path, manifest = site.take()
        assert manifest["rebuild"]["missing"] == [reason]
        with pytest.raises(KubeopsError, match=reason):
            opened(path, identity_file=site.key())
    site.publish(FILES, "retired")
    assert "other recipients" in site.take()[1]["rebuild"]["missing"][0]


def test_a_snapshot_without_keys_takes_an_archive(site: Site, tmp_path: Path) -> None:
    path, manifest = site.take(complete=False)
    assert "rebuild" not in manifest
    with pytest.raises(KubeopsError, match="needs an archive of the keys"):
        opened(path)
    archive, file = tmp_path / "keys.tar.gz", tmp_path / "encryption.json"
    file.write_text(str(FILES[paths.ENCRYPTION]))
    for prefix in ("", "./", "etc/kubernetes/pki/"):
        with tarfile.open(archive, "w:gz") as packed:
            for name in (*needs.SHARED, "apiserver.crt"):
                entry, content = tarfile.TarInfo(prefix + Path(name).name), str(FILES.get(name)).encode()
                entry.size = len(content)
                packed.addfile(entry, io.BytesIO(content))
        assert opened(path, keys_archive=str(archive), encryption_file=str(file))["files"] == sorted(FILES)
    with pytest.raises(KubeopsError, match="lacks the encryption key secretbox:one"):
        opened(path, keys_archive=str(archive))
    archive.write_bytes(archive.read_bytes()[:150])
    with pytest.raises(KubeopsError, match="not a complete tar archive"):
        opened(path, keys_archive=str(archive))


def test_an_identity_works_however_it_was_saved(site: Site, tmp_path: Path) -> None:
    site.publish(FILES)
    path, text, saved = site.take()[0], Path(site.key()).read_text(), tmp_path / "saved"
    for encoding, end in (("utf-8", " \n"), ("utf-8", "\r\n"), ("utf-8-sig", "\n\t"), ("utf-8", "\xa0")):
        saved.write_bytes(text.replace("\n", end).encode(encoding))
        assert opened(path, identity_file=str(saved))["endpoint"] == "api:6443"
    for wrong in (text[:-5], text.lower(), "", Path(f"{site.key()}.pub").read_text()):
        saved.write_text(wrong)
        with pytest.raises(KubeopsError, match="not a usable age identity") as refused:
            opened(path, identity_file=str(saved))
        assert text[-30:-10] not in str(refused.value).upper()


def test_a_node_without_age_and_zstd_takes_a_complete_backup(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    with monkeypatch.context() as bare:
        bare.setattr(RUNNER, "which", lambda name: None)
        site.publish(FILES)
        path, manifest = site.take()
        bare.setitem(sys.modules, "cryptography.hazmat.primitives", None)
        with pytest.raises(KubeopsError, match="Fix: install the package age"):
            site.take()
    assert "with the keys for a rebuild, compressed with gzip (install zstd" in status.line(path, manifest)
    assert opened(path, identity_file=site.key())["files"] == sorted(FILES)


def test_age_reads_what_was_written_without_it(site: Site, tmp_path: Path) -> None:
    identities, file = [site.key(name) for name in "ab"], tmp_path / "recipients"
    first, second = (Path(f"{one}.pub").read_text() for one in identities)
    file.write_text(f"# two\n{first}\n{second}")
    for size in (*range(48), *(age_writer.CHUNK * chunks + extra for chunks in (1, 2) for extra in (-1, 0, 1))):
        data = os.urandom(size)
        text = age_writer.armored(data, age_writer.recipients(str(file)))
        assert subprocess.check_output(["age", "-d", "-i", identities[size % 2]], input=text.encode()) == data
    mistyped = second[:9] + ("p" if second[9] == "q" else "q") + second[10:]
    for wrong in ("", first + mistyped, f"{first}ssh-ed25519 AAAA"):
        file.write_text(wrong)
        with pytest.raises(KubeopsError, match="must be a valid key"):
            age_writer.recipients(str(file))


@FULL_ONLY
def test_uploads_are_encrypted_pruned_and_readable_without_age(
    site: Site, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(keys, "collect", lambda: {sealed.CONTROL_PLANE: FILES})
    key, node_directory = site.key(), tmp_path / "node"
    monkeypatch.setattr(Runner, "which", lambda *_: None)
    with s3_server.running(tmp_path / "s3") as server:
        own_key = {"recipients": [], "cluster_recipients": Path(f"{key}.pub").read_text().split()}
        given = settings(site.etcd, node_directory, targets=[server.target()], **own_key)
        for __ in range(2):
            time.sleep(1)  # names have whole seconds
            outcome = node_backup.run(given, RUNNER)
            assert not outcome.failures
        uploaded = {Path(name).name: server.get(name) for name in server.keys()}  # noqa: SIM118 - not a mapping
    name = Path(outcome.snapshot).name
    assert sorted(uploaded) == [f"{name}.age", f"{name}.age.json"]
    assert sorted(path.name for path in node_directory.glob("*etcd*")) == [name, f"{name}.json", f"{name}.keys"]
    for file, content in uploaded.items():
        assert b"very secret" not in content and b"/registry/secrets" not in content
        (tmp_path / file).write_bytes(content)
    assert opened(str(tmp_path / f"{name}.age"), identity_file=key)["encryption_keys"] == ["secretbox:one"]
    Path(f"{outcome.snapshot}.keys").unlink()
    with pytest.raises(KubeopsError, match=r"db\.keys does not exist"):
        opened(outcome.snapshot)
