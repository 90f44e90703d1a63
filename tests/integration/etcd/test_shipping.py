# SPDX-License-Identifier: GPL-3.0-or-later
"""Snapshots shipped over a real sshd, and to a storage that checks what it is sent."""

from __future__ import annotations

import base64
import getpass
import hashlib
import re
import shutil
import socket
import subprocess
import threading
import time
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs, unquote, urlsplit

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError, Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.ship import argspec, s3, ship
from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

from tests.backup_files import backup, fetched, left_behind, uploaded
from tests.e2e.cluster import FULL_ONLY
from tests.ports import free_port

SSHD = shutil.which("sshd", path="/usr/sbin:/usr/local/sbin")
ACCESS_KEY, SECRET_KEY, REGION = "AKIAIOSFODNN7EXAMPLE", "secret", "eu-central-1"
RETENTION = {"daily": {"count": 2}}


def snapshots(directory: Path, count: int) -> list[Path]:
    """Files with the names of snapshots, one a day, each with a manifest."""
    directory.mkdir()
    made = []
    for day in range(count):
        path = directory / f"etcd-prod-202611{10 + day}T010000Z-daily.db"
        path.write_bytes(bytes([day]) * (200_000 + day))
        path.with_name(path.name + ".json").write_text("{}")
        made.append(path)
    return made


def send(paths: list[Path], target: dict[str, Any], host: str = "cp1") -> None:
    """Ship one after the other."""
    places = ship.places([argspec.with_defaults(target)], RETENTION, host, Runner(Programs()))
    for path in paths:
        ship.ship(str(path), places)


@dataclass
class Sshd:
    """A server for one user on the loopback address."""

    port: int
    key_file: Path
    host_key: str

    def target(self, directory: Path, **other: str) -> dict[str, Any]:
        return {
            "type": "ssh", "host": "127.0.0.1", "port": self.port, "user": getpass.getuser(),
            "directory": str(directory), "key_file": str(self.key_file), "host_key": self.host_key, **other,
        }  # fmt: skip


@pytest.fixture(scope="module")
def sshd(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Sshd]:
    if SSHD is None:
        pytest.skip("there is no sshd on this machine")
    home = tmp_path_factory.mktemp("sshd")
    for name in ("host", "user"):
        command = ["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", str(home / name)]
        subprocess.run(command, check=True)
    shutil.copy(home / "user.pub", home / "authorized")
    port = free_port()
    (home / "config").write_text(
        f"ListenAddress 127.0.0.1:{port}\nHostKey {home}/host\nAuthorizedKeysFile {home}/authorized\n"
        "StrictModes no\nUsePAM no\nPidFile none\nPermitRootLogin prohibit-password\n"
        "Subsystem sftp internal-sftp\nForceCommand internal-sftp\n"
        "KexAlgorithms curve25519-sha256\n"  # the default of OpenSSH 9 costs several times as much CPU
    )
    Path("/run/sshd").mkdir(exist_ok=True)
    process = subprocess.Popen([SSHD, "-D", "-e", "-f", str(home / "config")], stderr=subprocess.DEVNULL)
    for __ in range(100):
        with socket.socket() as probe:
            if probe.connect_ex(("127.0.0.1", port)) == 0:
                break
        time.sleep(0.1)
    yield Sshd(port, home / "user", (home / "host.pub").read_text())
    process.terminate()
    process.wait()


def test_over_ssh_complete_and_pruned(sshd: Sshd, tmp_path: Path) -> None:
    made = snapshots(tmp_path / "here", 4)
    send(made, sshd.target(tmp_path / "there" / "etcd"))
    arrived = sorted((tmp_path / "there" / "etcd" / "cp1").iterdir())
    kept = [path for snapshot in made[-2:] for path in (snapshot, snapshot.with_name(snapshot.name + ".json"))]
    assert [path.name for path in arrived] == [path.name for path in kept]
    assert [path.read_bytes() for path in arrived] == [path.read_bytes() for path in kept]
    assert {path.stat().st_mode & 0o777 for path in arrived} == {0o600}


@FULL_ONLY
def test_backups_of_a_node_that_has_left_expire(sshd: Sshd, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    left_behind(sshd.target(tmp_path / "there"), tmp_path, monkeypatch)


@pytest.mark.parametrize("name", ['it\'s "a" back\\slash $HOME %h `id` #1 größe ☃ a*[b]? ', "-rf"])
def test_a_directory_may_have_any_name(sshd: Sshd, tmp_path: Path, name: str) -> None:
    send(snapshots(tmp_path / "here", 1), sshd.target(tmp_path / "there" / name))
    assert [path.name for path in (tmp_path / "there").iterdir()] == [name]
    assert len(list((tmp_path / "there" / name / "cp1").iterdir())) == 2


@pytest.mark.parametrize(
    "wrong",
    [
        {"directory": "/tmp/a\nrm /tmp/b"},
        {"user": "-oProxyCommand=touch$IFS/tmp/a"},
        {"user": "me -v"},
        {"host": "127.0.0.1 -v"},
        {"host": "127.0.0.1\n"},
    ],
)
def test_no_value_becomes_a_command_or_an_option(sshd: Sshd, tmp_path: Path, wrong: dict[str, str]) -> None:
    with pytest.raises(KubeopsError, match=r"must be a single word|has a line break"):
        send(snapshots(tmp_path / "here", 1), {**sshd.target(tmp_path / "there"), **wrong})
    assert not (tmp_path / "there").exists()


@pytest.mark.parametrize("name", [pytest.param("etcd", marks=FULL_ONLY), 'it\'s "a" größe a*[b]?'])
def test_the_controller_downloads_over_ssh_with_its_own_key(sshd: Sshd, tmp_path: Path, name: str) -> None:
    target = sshd.target(tmp_path / name)
    made = [uploaded(backup(tmp_path, day), target, host) for day, host in ((1, ""), (2, "cp2"), (3, "old cp"))]
    of_nodes = [{**target, "key_file": str(tmp_path / "only-on-nodes")}]
    with pytest.raises(Refusal, match="set etcd_fetch_key_file"):
        fetched(tmp_path, of_nodes)
    path = fetched(tmp_path, of_nodes, key_file=str(sshd.key_file))
    assert (path.read_bytes(), path.stat().st_mode & 0o777) == (made[-1].read_bytes(), 0o600)


def test_another_host_key_is_refused(sshd: Sshd, tmp_path: Path) -> None:
    made = snapshots(tmp_path / "here", 1)
    other = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl"
    with pytest.raises(KubeopsError, match=r"REMOTE HOST IDENTIFICATION HAS CHANGED|Host key verification failed"):
        send(made, sshd.target(tmp_path / "there", host_key=other))
    assert not (tmp_path / "there").exists()


@dataclass
class Storage:
    """Objects by key, as an S3-compatible server keeps them; one page of a list has three keys.

    It answers only what is signed with its secret key, as Amazon's own library signs it.
    """

    objects: dict[str, bytes] = field(default_factory=dict)
    port: int = 0
    checksums: set[str] = field(default_factory=set)

    def target(self) -> dict[str, Any]:
        return {
            "type": "s3", "endpoint": f"http://127.0.0.1:{self.port}", "bucket": "bucket", "prefix": "a&b/prod",
            "access_key": ACCESS_KEY, "secret_key": SECRET_KEY, "region": REGION,
        }  # fmt: skip


def signature(method: str, url: str, headers: Mapping[str, str]) -> str:
    """What the Authorization header of a request has to say."""
    signed = re.search(r"SignedHeaders=([^,]*)", headers.get("Authorization", ""))
    names = signed[1].split(";") if signed else []
    request = AWSRequest(method, url, headers={name: headers[name] for name in names})
    request.context["timestamp"] = headers.get("X-Amz-Date", "")
    judge = S3SigV4Auth(Credentials(ACCESS_KEY, SECRET_KEY), "s3", REGION)
    return str(judge.signature(judge.string_to_sign(request, judge.canonical_request(request)), request))


class Handler(BaseHTTPRequestHandler):
    """The protocol, over what `store` keeps."""

    protocol_version = "HTTP/1.1"
    store: Storage

    def parse_request(self) -> bool:
        if not super().parse_request():
            return False
        url = f"http://{self.headers['Host']}{self.path}"
        if self.headers["Authorization"].endswith(f"Signature={signature(self.command, url, self.headers)}"):
            return True
        self.close_connection = True
        self.answer(403, b"SignatureDoesNotMatch")
        return False

    def answer(self, status: int, body: bytes = b"", length: int | None = None) -> None:
        self.send_response(status)
        self.send_header("Content-Length", str(len(body) if length is None else length))
        self.end_headers()
        self.wfile.write(body)

    def key(self) -> str:
        return unquote(urlsplit(self.path).path).removeprefix("/bucket").removeprefix("/")

    def do_PUT(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if hashlib.sha256(body).hexdigest() != self.headers["x-amz-content-sha256"]:
            self.answer(400, b"XAmzContentSHA256Mismatch")
            return
        if not self.has_checksum(body):
            self.answer(400, b"Content-MD5 OR x-amz-checksum- HTTP header is required for Put Object requests")
            return
        self.store.objects[self.key()] = body
        self.answer(200)

    def has_checksum(self, body: bytes) -> bool:
        """What Amazon asks for where a bucket has a default retention: the signed hash does not count."""
        wanted = {"content-md5": hashlib.md5(body), "x-amz-checksum-sha256": hashlib.sha256(body)}
        signed = self.headers["Authorization"].split("SignedHeaders=")[1].split(",")[0].split(";")
        given = [name for name in wanted if name in self.headers and name in signed]
        right = [name for name in given if base64.b64decode(self.headers[name]) == wanted[name].digest()]
        self.store.checksums.update(right)
        return bool(given) and given == right

    def do_HEAD(self) -> None:
        found = self.store.objects.get(self.key())
        self.answer(404 if found is None else 200, length=len(found or b""))

    def do_GET(self) -> None:
        if self.key():
            found = self.store.objects.get(self.key())
            self.answer(404 if found is None else 200, found or b"NoSuchKey")
            return
        query = parse_qs(urlsplit(self.path).query, keep_blank_values=True)
        after = query.get("continuation-token", [""])[0]
        keys = sorted(key for key in self.store.objects if key.startswith(query["prefix"][0]) and key > after)
        page, more = keys[:3], keys[3:]
        text = "".join(f"<Key>{key.replace('&', '&amp;')}</Key>" for key in page)
        text += f"<NextContinuationToken>{page[-1].replace('&', '&amp;')}</NextContinuationToken>" if more else ""
        self.answer(200, f"<ListBucketResult>{text}</ListBucketResult>".encode())

    def do_DELETE(self) -> None:
        self.store.objects.pop(self.key(), None)
        self.answer(204)

    def log_message(self, *_: object) -> None:
        """Be quiet."""


@pytest.fixture
def storage() -> Iterator[Storage]:
    store = Storage()
    handler = type("HandlerOfOneStore", (Handler,), {"store": store})
    server = ThreadingHTTPServer(("127.0.0.1", 0), handler)
    store.port = server.server_address[1]
    threading.Thread(target=server.serve_forever, daemon=True).start()
    yield store
    server.shutdown()
    server.server_close()


def test_to_a_bucket_complete_and_pruned(storage: Storage, tmp_path: Path) -> None:
    made = snapshots(tmp_path / "here", 4)
    send(made, storage.target())
    kept = [path for snapshot in made[-2:] for path in (snapshot, snapshot.with_name(snapshot.name + ".json"))]
    assert storage.objects == {f"a&b/prod/cp1/{path.name}": path.read_bytes() for path in kept}


def test_a_node_without_md5_sends_another_checksum(
    storage: Storage, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """As in FIPS mode."""

    def new(name: str, *_: Any, **__: Any) -> Any:
        raise ValueError(f"{name}: unsupported")

    (made,) = snapshots(tmp_path / "here", 1)
    send([made], storage.target())
    assert storage.checksums == {"content-md5"}
    monkeypatch.setattr(s3.hashlib, "new", new)
    send([made], storage.target())
    assert storage.checksums == {"content-md5", "x-amz-checksum-sha256"}


def test_a_wrong_key_or_region_is_refused(storage: Storage, tmp_path: Path) -> None:
    made = snapshots(tmp_path / "here", 1)
    for wrong in ({"secret_key": "other"}, {"region": "us-east-1"}):
        with pytest.raises(KubeopsError) as refused:
            send(made, {**storage.target(), **wrong})
        assert "SignatureDoesNotMatch" in str(refused.value) and "secret_key" in str(refused.value)
    assert not storage.objects


def test_nothing_of_another_cluster_or_host_goes(storage: Storage, tmp_path: Path) -> None:
    made = snapshots(tmp_path / "here", 4)
    others = {
        f"{folder}etcd-{cluster}-202611{day}T010000Z-daily.db": b"theirs"
        for day in ("01", "02", "03")
        for folder, cluster in (("", "prod-eu"), ("cp1/", "prod"), ("b/", "b"))
    }
    storage.objects.update(others)
    send(made, {**storage.target(), "prefix": ""}, host="")
    kept = [path for snapshot in made[-2:] for path in (snapshot, snapshot.with_name(snapshot.name + ".json"))]
    assert storage.objects == {**others, **{path.name: path.read_bytes() for path in kept}}


def test_a_name_that_tells_nothing_makes_nothing_surplus(storage: Storage, tmp_path: Path) -> None:
    (made,) = snapshots(tmp_path / "here", 1)
    copy = made.with_name("copy.db")
    for end in ("", ".json"):
        made.with_name(made.name + end).rename(f"{copy}{end}")
    send([copy], storage.target())
    assert set(storage.objects) == {"a&b/prod/cp1/copy.db", "a&b/prod/cp1/copy.db.json"}


def test_secrets_travel_over_tls_only(storage: Storage, tmp_path: Path) -> None:
    """127.1 reaches this server too, but is not one of the names that count as local."""
    target = {**storage.target(), "endpoint": f"http://127.1:{storage.port}"}
    with pytest.raises(Refusal, match="must use TLS"):
        send(snapshots(tmp_path / "here", 1), target)


def test_one_place_that_fails_keeps_no_other_from_its_copy(storage: Storage, tmp_path: Path) -> None:
    made = snapshots(tmp_path / "here", 1)
    dead = {**storage.target(), "endpoint": f"https://127.0.0.1:{storage.port}", "ca_file": str(tmp_path / "missing")}
    places = ship.places(
        [argspec.with_defaults(target) for target in (dead, storage.target())], {}, "", Runner(Programs())
    )
    with pytest.raises(KubeopsError, match="1 of 2 backup targets failed"):
        ship.ship(str(made[0]), places)
    assert f"a&b/prod/{made[0].name}" in storage.objects
