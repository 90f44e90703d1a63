# SPDX-License-Identifier: GPL-3.0-or-later
"""Uploads, listings and downloads, with a real S3 server and a real proxy."""

from __future__ import annotations

import filecmp
import json
import os
import re
import shutil
import socket
import subprocess
import sys
import tracemalloc
import uuid
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock, http
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError, Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd import retention
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.ship import argspec, s3, s3_client
from ansible_collections.kubeops.cluster.plugins.module_utils._health.check import offsite
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.etcd import etcd_fetch

from tests import ansible_module, s3_server
from tests.backup_files import backup, controller, fetched, left_behind, uploaded
from tests.e2e.cluster import FULL_ONLY
from tests.embedded_etcd import EtcdCluster
from tests.integration.etcd import test_unattended
from tests.ports import free_port
from tests.rehearsal import STAND_IN, Rehearsal, role
from tests.s3_server import BUCKET, DOMAIN, SECRET_KEY, S3Server

Target = dict[str, Any]
MIB = 2**20
PASSWORD = "proxy-password"


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[S3Server]:
    """Not on 127.0.0.1, which always bypasses the machine's proxy."""
    with s3_server.running(tmp_path_factory.mktemp("s3"), "127.0.0.2") as started:
        yield started


@pytest.fixture
def target(server: S3Server, monkeypatch: pytest.MonkeyPatch) -> Target:
    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
        monkeypatch.delenv(name)
    return server.target(prefix=f"{uuid.uuid4().hex}/a&b ü+%", proxy=None)


@dataclass
class Tinyproxy:
    url: str
    log: Path

    @property
    def tunnels(self) -> int:
        return self.log.read_text().count("Established connection")


@pytest.fixture
def proxy(server: S3Server, tmp_path: Path) -> Iterator[Tinyproxy]:
    if not shutil.which("tinyproxy"):
        pytest.skip("tinyproxy is not installed: python3 -m tools.prerequisites")
    port, config, log = free_port(), tmp_path / "proxy.conf", tmp_path / "proxy.log"
    config.write_text(f"Listen 127.0.0.1\nPort {port}\nConnectPort {server.port}\nBasicAuth me {PASSWORD}\n")
    with log.open("wb") as output, subprocess.Popen(["tinyproxy", "-d", "-c", config], stdout=output) as process:
        try:
            assert clock.until(lambda: "Accepting connections" in log.read_text(), 30, 0.05), log.read_text()
            yield Tinyproxy(f"http://me:{PASSWORD.replace('-', '%2D')}@127.0.0.1:{port}", log)
        finally:
            process.kill()


def round_trip(directory: Path, target: Target, size: int = 100_000) -> None:
    path = uploaded(backup(directory, 1, size), target, "cp1")
    assert filecmp.cmp(fetched(directory, [target]), path, shallow=False)


def test_snapshots_of_all_hosts_are_found_and_selected(target: Target, tmp_path: Path) -> None:
    made = [uploaded(backup(tmp_path, day), target, host) for day, host in ((1, "cp2"), (2, ""), (3, "gone"))]
    uploaded(backup(tmp_path, 4, cluster="prod-eu"), target)
    for wanted, original in zip((made[0].name, "before:2025-01-03", "newest"), made):
        path = fetched(tmp_path, [target], wanted)
        assert (path.name, path.read_bytes()) == (original.name, original.read_bytes())
        assert [one.stat().st_mode & 0o777 for one in (path, Path(f"{path}.json"), path.parent)] == [
            0o600,
            0o600,
            0o700,
        ]
    inode = path.stat().st_ino
    assert fetched(tmp_path, [target]).stat().st_ino == inode, "downloaded twice"
    with pytest.raises(Refusal, match="only of prod, prod-eu"):
        fetched(tmp_path, [target], cluster_name="production")


@pytest.mark.parametrize(
    ("suffix", "size", "words"), [("", 99_999, "truncated"), ("", 100_000, "corrupt"), (".json", 1, "not valid JSON")]
)
def test_a_damaged_snapshot_gives_way_to_another_copy_but_never_to_an_older_one(
    server: S3Server, target: Target, tmp_path: Path, suffix: str, size: int, words: str
) -> None:
    older, newest = (uploaded(backup(tmp_path, day), target) for day in (1, 2))
    server.put(f"{target['prefix']}/{newest.name}{suffix}", b"x" * size)
    with pytest.raises(KubeopsError, match=f"{words}.*previous snapshot, {older.name}"):
        fetched(tmp_path, [target])
    assert not list((tmp_path / "downloads").glob("etcd-*"))
    uploaded(newest, target, "cp1")
    assert fetched(tmp_path, [target]).read_bytes() == newest.read_bytes()


def test_clusters_with_one_name_keep_their_snapshots_and_cause_a_warning(target: Target, tmp_path: Path) -> None:
    target["retention"] = {"daily": {"count": 1}}
    made = [uploaded(backup(tmp_path, day, kubernetes_uid=uid), target) for day, uid in enumerate([*"aabb", ""], 1)]
    listed = etcd_fetch.listing(controller(tmp_path, [target]))["shown"]
    assert [path.name in "".join(listed) for path in made] == [False, True, False, True, True]
    for shown in (listed, etcd_fetch.fetch(controller(tmp_path, [target]))["shown"]):
        assert re.findall(r"(\S+) \(kube-system", " ".join(shown)) == [made[1].name, made[3].name]
    for wanted in (made[1].name, "before:2025-01-03"):
        (line,) = etcd_fetch.fetch(controller(tmp_path, [target], wanted))["shown"]
        assert line.startswith(f"Using {made[1].name}")


@FULL_ONLY
def test_list_backups_needs_no_node_and_shows_no_secret(target: Target, tmp_path: Path) -> None:
    path = uploaded(backup(tmp_path, 7, rebuild={"missing": []}, kubernetes_uid="a"), target, "cp1")
    uploaded(backup(tmp_path, 8, kubernetes_uid="b"), target, "cp1")
    variables = {
        "kubeops_cluster_name": "prod",
        "etcd_backup_targets": [target, {**target, "secret_key": f"not-{SECRET_KEY}"}],
        "ansible_ssh_executable": "/bin/false",
        "etcd_fetch_directory": str(tmp_path / "downloads"),
        "etcd_fetch_snapshot": path.name,
    }
    inventory, download = tmp_path / "hosts.json", tmp_path / "download.json"
    inventory.write_text(json.dumps({"control_plane": {"hosts": {"cp1": {}}, "vars": variables}}))
    download.write_text(json.dumps([{"hosts": "all", "gather_facts": False, "roles": ["kubeops.cluster.etcd_fetch"]}]))
    program = Path(sys.executable).with_name("ansible-playbook")
    argv = [program, "-vvv", "--check", "-i", inventory, download, "kubeops.cluster.list_backups"]
    done = subprocess.run(argv, cwd=ansible_module.REPOSITORY, capture_output=True, text=True, check=False)
    said = " ".join((done.stdout + done.stderr).split())
    assert f"{path.name} 0.1 MiB 7 no yes s3://{BUCKET}/{target['prefix']}/cp1" in said, said[-3000:]
    assert f"{path.name} (kube-system has UID a)" in said
    assert done.returncode != 0 and "SignatureDoesNotMatch" in said and SECRET_KEY not in said
    assert (tmp_path / "downloads" / path.name).exists()


@FULL_ONLY
def test_list_backups_takes_a_null_cluster_name_for_the_default(target: Target, tmp_path: Path) -> None:
    variables = {"kubeops_cluster_name": None, "etcd_backup_targets": [target], "ansible_ssh_executable": "/bin/false"}
    inventory = tmp_path / "hosts.json"
    inventory.write_text(json.dumps({"control_plane": {"hosts": {"cp1": {}}, "vars": variables}}))
    argv = [Path(sys.executable).with_name("ansible-playbook"), "-i", inventory, "kubeops.cluster.list_backups"]
    done = subprocess.run(argv, cwd=ansible_module.REPOSITORY, capture_output=True, text=True, check=False)
    assert "kubernetes: " in done.stdout and "None" not in done.stdout, done.stdout + done.stderr


@pytest.mark.parametrize("source", ["target", "file"])
@FULL_ONLY
def test_a_restore_hands_the_snapshot_to_every_member(
    make_cluster: Callable[..., EtcdCluster], target: Target, tmp_path: Path, source: str
) -> None:
    """The members are stand-ins. A restore from a file does not need the targets' secrets."""
    path = uploaded(backup(tmp_path, 1, content=b"".join(make_cluster().gateway().snapshot())), target)
    origin = {"cluster_name": "prod", "taken_at": "2025-01-01T01:00:00+00:00", "postdated": False}
    disk = {"data_dir": "/var/lib/etcd", "kubernetes_cas": [], "newest_snapshot": {}, "postdated_snapshots": []}
    answers: dict[str, Any] = {
        "etcd_data_facts": disk,
        "cert_check": {"certificates": []},
        "etcd_snapshot": {"origin": origin, "verification": {"revision": 1, "sha256": "ab"}, "manifest": {}},
        "restored_cluster": {"before": {"nodes": [], "settings": {}}},
        "etcd_restore": {"failed": True},
    }
    groups, roles = {"control_plane": ["127.0.0.3", "127.0.0.4"]}, ("etcd_restore", "etcd_fetch")
    stage = Rehearsal(tmp_path, groups, answers=answers, roles=roles, builtins=STAND_IN)
    done = stage.run(
        [role("etcd_restore")],
        kubeops_cluster_name="prod",
        kubeops_confirm="prod",
        kubeops_version="1.34.3",
        etcd_fetch_directory=str(tmp_path / "downloads"),
        etcd_restore_snapshot="newest" if source == "target" else str(path),
        etcd_backup_targets=[target if source == "target" else {**target, "secret_key": "{{ undefined }}"}],
    )
    restored = [Path(call.asked["snapshot"]).name for call in stage.calls if call.module == "etcd_restore"]
    assert restored == [path.name] * 2, done.stdout[-2000:] + done.stderr
    copied = {call.asked["src"] for call in stage.calls if call.module == "copy"}
    assert copied == {str(tmp_path / "downloads" / path.name if source == "target" else path)}


def test_the_health_check_sees_keys_and_a_truncated_file(server: S3Server, target: Target, tmp_path: Path) -> None:
    keys = {"missing": [], "kubernetes_cas": ["ab"]}
    uploaded(backup(tmp_path, 1), target)
    path = uploaded(backup(tmp_path, 2, rebuild={**keys, "sealed": {}}), target, "cp2")
    options = {"targets": [argspec.with_defaults(target)], "cluster_name": "prod"}
    newest = offsite.look(Runner(Programs()), options)["newest"]
    assert (newest["rebuild"]["kubernetes_cas"], newest["intact_on"]) == (
        ["ab"],
        [f"s3://{BUCKET}/{target['prefix']}/cp2"],
    )
    server.put(f"{target['prefix']}/cp2/{path.name}", b"short")
    assert offsite.look(Runner(Programs()), options)["newest"]["intact_on"] == []


def test_the_health_check_finds_the_last_backup_before_a_migration(target: Target, tmp_path: Path) -> None:
    options = {"targets": [argspec.with_defaults(target)], "cluster_name": "prod"}
    found = []
    for day, missing in enumerate([[], [], *[[retention.MIGRATING]] * 3], 1):
        uploaded(backup(tmp_path, day, size=1, rebuild={"missing": missing}), target, "cp1")
        found.append((offsite.look(Runner(Programs()), options)["before_migration"] or {}).get("name"))
    assert found == [None, None, *["etcd-prod-20250102T010000Z-daily.db"] * 3]


def test_backups_of_a_node_that_has_left_expire(
    target: Target, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    left_behind(target, tmp_path, monkeypatch)


def test_a_private_ca(server: S3Server, target: Target, tmp_path: Path) -> None:
    with pytest.raises(KubeopsError, match=r"CERTIFICATE_VERIFY_FAILED.*set ca or ca_file"):
        round_trip(tmp_path, {**target, "ca": None})
    round_trip(tmp_path, {**target, "ca": None, "ca_file": str(server.ca_file)})
    round_trip(tmp_path, {**target, "ca": f"# Főtanúsítvány\n{target['ca']}"})
    assert fetched(tmp_path, [{**target, "ca": None, "ca_file": "/only/on/nodes"}], ca_file=str(server.ca_file))


def test_a_session_token(server: S3Server, target: Target, tmp_path: Path) -> None:
    temporary = {**target, **server.session()}
    round_trip(tmp_path, temporary)
    with pytest.raises(KubeopsError, match="HTTP 403"):
        round_trip(tmp_path, {**temporary, "session_token": None})


def test_a_virtual_hosted_bucket(
    server: S3Server, target: Target, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    names, resolve = {f"{BUCKET}.{DOMAIN}": server.address, server.address: server.address}, socket.getaddrinfo
    monkeypatch.setattr(socket, "getaddrinfo", lambda host, *rest: resolve(names[host], *rest))
    for host in (DOMAIN, f"{BUCKET}.{DOMAIN}"):
        target["endpoint"] = f"https://{host}:{server.port}"
        round_trip(tmp_path, {**target, "addressing": "virtual"})
    assert len(server.keys(target["prefix"])) == 2
    with pytest.raises(KubeopsError, match=r"nothing was uploaded.*set addressing to virtual"):
        round_trip(tmp_path, target)


@pytest.mark.parametrize("bucket", ["backups/production", "s3://backups/production/"])
def test_a_folder_after_the_bucket_is_a_prefix(server: S3Server, target: Target, tmp_path: Path, bucket: str) -> None:
    for day in (1, 2):
        path = uploaded(backup(tmp_path, day), {**target, "bucket": bucket, "retention": {"daily": {"count": 1}}})
    folder = f"production/{target['prefix']}"
    assert server.keys(folder) == [f"{folder}/{path.name}", f"{folder}/{path.name}.json"]


@pytest.mark.parametrize(("bucket", "rest"), [("backups", "."), ("production", ", and start prefix with production.")])
def test_a_bucket_in_the_endpoint_is_refused(
    server: S3Server, target: Target, tmp_path: Path, bucket: str, rest: str
) -> None:
    before = server.keys()
    with pytest.raises(KubeopsError) as refused:
        round_trip(tmp_path, {**target, "endpoint": f"{server.endpoint}/backups", "bucket": bucket})
    assert f"set endpoint to {server.endpoint} and bucket to backups{rest}" in str(refused.value)
    assert server.keys() == before


def test_a_targets_proxy_is_never_bypassed(proxy: Tinyproxy, target: Target, tmp_path: Path) -> None:
    round_trip(tmp_path, {**target, "proxy": proxy.url})
    assert proxy.tunnels
    with pytest.raises(KubeopsError, match=r"through the proxy 127\S* ConnectionError: the proxy returned HTTP 40"):
        round_trip(tmp_path, {**target, "proxy": proxy.url.replace("me:", "you:")})


@pytest.mark.parametrize("case", ["option", "environment", "bypassed", "rejected"])
def test_the_machines_proxy(
    proxy: Tinyproxy, target: Target, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, case: str
) -> None:
    options = {
        "option": {"https_proxy": proxy.url},
        "bypassed": {"https_proxy": proxy.url, "no_proxy": ".internal, 127.0.0.0/8"},
        "rejected": {"https_proxy": proxy.url.replace("me:", "you:")},
    }.get(case, {})
    if case == "environment":
        monkeypatch.setenv("HTTPS_PROXY", proxy.url)
    result = ansible_module.run("etcd_ship", {"path": str(backup(tmp_path, 1)), "targets": [target], **options})
    assert not result["failed"] and "2Dpassword" not in str(result), result
    assert bool(proxy.tunnels) == (case in ("option", "environment"))


@FULL_ONLY
def test_the_timer_uses_the_proxy(single: EtcdCluster, proxy: Tinyproxy, target: Target, tmp_path: Path) -> None:
    test_unattended.run(test_unattended.settings(single, tmp_path / "node", targets=[target], https_proxy=proxy.url))
    assert proxy.tunnels
    assert fetched(tmp_path, [target]).name.endswith("-hourly.db.age")


@pytest.fixture
def small_parts(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(s3, "LARGEST_REQUEST", MIB)
    monkeypatch.setattr(s3, "PART", 5 * MIB)


def unfinished(server: S3Server, target: Target) -> list[str]:
    uploads = server.client.list_multipart_uploads(Bucket=BUCKET).get("Uploads", [])
    return [one["Key"] for one in uploads if one["Key"].startswith(target["prefix"])]


@pytest.mark.usefixtures("small_parts")
@pytest.mark.parametrize("fips", [False, True])
def test_an_upload_in_parts_removes_only_its_own_leftovers(
    server: S3Server, target: Target, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, fips: bool
) -> None:
    left = [f"{target['prefix']}/cp1/etcd-{cluster}-20240101T010000Z-daily.db" for cluster in ("prod", "other")]
    for key in left:
        server.client.create_multipart_upload(Bucket=BUCKET, Key=key)
    if fips:
        new = s3.hashlib.new
        monkeypatch.setattr(s3.hashlib, "new", lambda name, *data, **__: new(name.replace("md5", "disabled"), *data))
    round_trip(tmp_path, target, 11 * MIB)
    assert unfinished(server, target) == left[1:]


@pytest.mark.usefixtures("small_parts")
def test_a_lost_part_is_sent_again_or_the_upload_is_aborted(
    server: S3Server, target: Target, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    losses, request = [KubeopsError("lost", "connection reset")] * 2, http.request

    def unreliable(url: str, **options: Any) -> http.Response:
        if "partNumber=2" in url and losses:
            raise losses.pop()
        return request(url, **options)

    monkeypatch.setattr(http, "request", unreliable)
    with monkeypatch.context() as impatient:
        impatient.setattr(s3, "RETRY_SECONDS", 0)
        with pytest.raises(KubeopsError, match="connection reset"):
            round_trip(tmp_path, target, 6 * MIB)
    assert not unfinished(server, target)
    round_trip(tmp_path, target, 6 * MIB)
    assert not losses


@pytest.mark.parametrize("status", [500, 503, 429, 0])
def test_every_request_is_repeated_after_a_temporary_error(
    target: Target, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, status: int
) -> None:
    """The server gets every request, and every other response is replaced. 0 stands for a broken connection."""
    methods, request = [], http.request

    def unreliable(url: str, **options: Any) -> http.Response:
        methods.append(options["method"])
        answer = request(url, **options)
        if len(methods) % 2 and not status:
            raise KubeopsError("no response") from ConnectionResetError()
        return http.Response(status, {}, b"") if len(methods) % 2 else answer

    monkeypatch.setattr(http, "request", unreliable)
    monkeypatch.setattr(s3_client, "PAUSES", (0,))
    round_trip(tmp_path, target)
    assert {"PUT", "HEAD", "GET"} <= set(methods)
    monkeypatch.setattr(http, "request", lambda *__, **___: http.Response(503, {}, b""))
    with pytest.raises(KubeopsError, match=r"HTTP 503.*health of the S3 service"):
        round_trip(tmp_path, target)


@FULL_ONLY
def test_more_than_5_gib(target: Target, tmp_path: Path) -> None:
    tracemalloc.start()
    try:
        round_trip(tmp_path, target, 5121 * MIB)
        assert tracemalloc.get_traced_memory()[1] < 128 * MIB
    finally:
        tracemalloc.stop()
        shutil.rmtree(tmp_path)
