# SPDX-License-Identifier: GPL-3.0-or-later
"""A real S3 server for tests: SeaweedFS, with TLS from a private CA. Tests inspect it with Amazon's own client."""

from __future__ import annotations

import base64
import json
import shutil
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import datetime, timedelta, timezone
from functools import cached_property
from pathlib import Path
from typing import Any

import botocore.session
import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._pki import issue
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError

from tests.ports import free_port

BUCKET, DOMAIN = "backups", "s3.localhost"
ACCESS_KEY, SECRET_KEY = "KUBEOPSTESTKEY", "secret-of-the-test-bucket"
PARTS = ("master", "volume", "filer", "s3")
START_SECONDS = 120
EVERYTHING = {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": ["s3:*"], "Resource": ["*"]}]}
ANYONE = {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Principal": "*", "Action": ["sts:AssumeRole"]}]}
ROLE = "arn:aws:iam::role/etcd-backup"
USER = {"name": "test", "credentials": [{"accessKey": ACCESS_KEY, "secretKey": SECRET_KEY}], "actions": ["Admin"]}
IAM = {
    "sts": {
        "tokenDuration": "1h",
        "maxSessionLength": "12h",
        "issuer": "test",
        "signingKey": base64.b64encode(b"k" * 32).decode(),
    },
    "policies": [{"name": "everything", "document": EVERYTHING}],
    "roles": [{"roleName": "etcd-backup", "roleArn": ROLE, "trustPolicy": ANYONE, "attachedPolicies": ["everything"]}],
}


@dataclass
class S3Server:
    """A running server with one bucket."""

    address: str
    port: int
    ca_file: Path

    @property
    def endpoint(self) -> str:
        return f"https://{self.address}:{self.port}"

    def target(self, **other: Any) -> dict[str, Any]:
        """An entry of etcd_backup_targets. It ignores any proxy of this machine."""
        return {
            "type": "s3", "endpoint": self.endpoint, "bucket": BUCKET, "access_key": ACCESS_KEY,
            "secret_key": SECRET_KEY, "ca": self.ca_file.read_text(), "proxy": "", **other,
        }  # fmt: skip

    def keys(self, prefix: str = "") -> list[str]:
        found = self.client.list_objects_v2(Bucket=BUCKET, Prefix=prefix).get("Contents", [])
        return sorted(one["Key"] for one in found)

    def get(self, key: str) -> bytes:
        return bytes(self.client.get_object(Bucket=BUCKET, Key=key)["Body"].read())

    def put(self, key: str, content: bytes) -> None:
        self.client.put_object(Bucket=BUCKET, Key=key, Body=content)

    def session(self) -> dict[str, str]:
        """Temporary credentials from the server's STS, as options of a target."""
        given = self._client("sts").assume_role(RoleArn=ROLE, RoleSessionName="test")["Credentials"]
        names = {"access_key": "AccessKeyId", "secret_key": "SecretAccessKey", "session_token": "SessionToken"}
        return {option: given[name] for option, name in names.items()}

    @cached_property
    def client(self) -> Any:
        return self._client("s3")

    def _client(self, service: str) -> Any:
        """With credentials, region and mode given, botocore does not ask a cloud's metadata service."""
        return botocore.session.Session().create_client(
            service,
            region_name="us-east-1",
            endpoint_url=self.endpoint,
            verify=str(self.ca_file),
            aws_access_key_id=ACCESS_KEY,
            aws_secret_access_key=SECRET_KEY,
            config=Config(proxies={}, retries={"max_attempts": 0}, defaults_mode="legacy"),
        )


@contextmanager
def running(directory: Path, address: str = "127.0.0.1") -> Iterator[S3Server]:
    """Run a server that keeps its data in a subdirectory. Only the S3 API listens on the address."""
    if not shutil.which("weed"):
        pytest.skip("SeaweedFS is not installed: python3 -m tools.prerequisites")
    home = directory / "seaweedfs"
    (home / "data").mkdir(parents=True)
    _write_files(home, address)
    ports = {f"{part}.port{kind}": free_port() for part in PARTS for kind in ("", ".grpc")}
    argv = [
        "weed", "-logtostderr", "server", "-dir=data", "-ip=127.0.0.1", "-ip.bind=127.0.0.1",
        "-master.telemetry=false", "-master.peers=none", "-master.volumeSizeLimitMB=1024", "-volume.max=64",
        "-s3", f"-s3.ip.bind={address}", f"-s3.domainName={DOMAIN}", "-s3.port.iceberg=0",
        "-s3.config=users.json", "-s3.iam.config=iam.json", "-s3.cert.file=s3.crt", "-s3.key.file=s3.key",
        "-s3.localSocket=s3.sock", "-filer.localSocket=filer.sock",
        *(f"-{flag}={port}" for flag, port in ports.items()),
    ]  # fmt: skip
    with (home / "log").open("wb") as log, subprocess.Popen(argv, cwd=home, stdout=log, stderr=log) as process:
        try:
            server = S3Server(address, ports["s3.port"], home / "ca.crt")
            _create_bucket(server, process, home / "log")
            yield server
        finally:
            process.kill()
            process.wait()
            shutil.rmtree(home / "data")
            for part in PARTS:  # no option moves these sockets
                Path(f"/tmp/seaweedfs-{part}-grpc-{ports[f'{part}.port.grpc']}.sock").unlink(missing_ok=True)


def _write_files(home: Path, address: str) -> None:
    start, days = datetime.now(timezone.utc) - timedelta(hours=1), timedelta(days=2)
    ca_key = issue.make_key("ecdsa-p256")
    ca = issue.make_ca(ca_key, "s3-ca", start, 2 * days)
    leaf = issue.Leaf("s3", dns_names=(f"{BUCKET}.{DOMAIN}",), ip_addresses=(address,), usages=("server",))
    key, certificate = issue.issue(leaf, ca, ca_key, start, days, "ecdsa-p256")
    for name, content in (("ca.crt", ca), ("s3.crt", certificate), ("s3.key", key)):
        (home / name).write_bytes(content)
    (home / "users.json").write_text(json.dumps({"identities": [USER]}))
    (home / "iam.json").write_text(json.dumps(IAM))


def _create_bucket(server: S3Server, process: subprocess.Popen[bytes], log: Path) -> None:
    """The API responds before a volume can take data, so this waits for a write."""
    deadline = time.monotonic() + START_SECONDS
    while True:
        try:
            if not server.client.list_buckets()["Buckets"]:
                server.client.create_bucket(Bucket=BUCKET)
            server.put("ready", bytes(4096))
            server.client.delete_object(Bucket=BUCKET, Key="ready")
            break
        except (BotoCoreError, ClientError):
            assert process.poll() is None and time.monotonic() < deadline, log.read_text()[-3000:]
            time.sleep(0.2)
