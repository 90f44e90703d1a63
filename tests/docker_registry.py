# SPDX-License-Identifier: GPL-3.0-or-later
"""Debian's docker-registry with a login and a private CA, as a mirror that has the images of a bundle."""

from __future__ import annotations

import json
import socket
import subprocess
import tarfile
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from tests.virtual_machine import eventually
from tools import prerequisites

PORT = 5000
USER, PASSWORD = "robot", "correct-horse-battery"
BCRYPT = "$2b$04$kubeopslabregistrysaled1jX/fe/hHjFoLp3D2zNtRimaLzU.Ku"


def images(bundle: Path) -> dict[str, Path]:
    """The bundle's image archives, by reference."""
    index = bundle / "manifest.json"
    files = json.loads(index.read_text())["files"] if index.is_file() else []
    return {one["name"]: bundle / one["path"] for one in files if one["kind"] == "image"}


@dataclass(frozen=True)
class Registry:
    """Each upstream registry is a project, as in Harbor. Images and certificates stay in the directory."""

    directory: Path
    address: str

    @property
    def host(self) -> str:
        return f"{self.address}:{PORT}"

    @property
    def ca(self) -> Path:
        return self.directory / "trust/ca.crt"

    def variables(self, bundle: Path) -> dict[str, Any]:
        """What an inventory needs to pull the bundle's images from here."""
        upstreams = sorted({name.partition("/")[0] for name in images(bundle)})
        mirrors = {one: [{"url": f"https://{self.host}/v2/{one}", "ca": self.ca.read_text()}] for one in upstreams}
        login = {self.host: {"username": USER, "password": PASSWORD}}
        return {"kubeops_registry_mirrors": mirrors, "kubeops_registry_auth": login}

    @contextmanager
    def running(self) -> Iterator[Registry]:
        prerequisites.for_long_test("docker-registry")
        self._configure()
        with (
            (self.directory / "log").open("a") as log,
            subprocess.Popen(["docker-registry", "serve", "config"], cwd=self.directory, stdout=log, stderr=log) as one,
        ):
            try:
                eventually(self._listens, 30)
                yield self
            finally:
                one.kill()

    def fill(self, bundle: Path) -> None:
        """Push the images that it lacks."""
        for name, archive in images(bundle).items():
            repository, __, tag = name.rpartition(":")
            if not (self.directory / "docker/registry/v2/repositories" / repository / "_manifests/tags" / tag).exists():
                with tarfile.open(archive) as tar:
                    kind = "oci-archive" if "index.json" in tar.getnames() else "docker-archive"
                access = [f"--dest-creds={USER}:{PASSWORD}", f"--dest-cert-dir={self.ca.parent}"]
                copy = ["skopeo", "copy", "--quiet", "--dest-compress-level=1", *access]
                subprocess.run([*copy, f"{kind}:{archive}", f"docker://{self.host}/{name}"], check=True)

    def _listens(self) -> bool:
        with socket.socket() as client:
            return client.connect_ex((self.address, PORT)) == 0

    def _configure(self) -> None:
        if not self.ca.exists():
            self.ca.parent.mkdir(parents=True)
            new = "openssl req -x509 -newkey rsa:2048 -nodes -days 30"
            server = f"-addext subjectAltName=IP:{self.address} -addext basicConstraints=CA:FALSE"
            for command in (
                f"{new} -subj /CN=registry-ca -keyout ca.key -out trust/ca.crt",
                f"{new} -subj /CN=registry {server} -CA trust/ca.crt -CAkey ca.key -keyout tls.key -out tls.crt",
            ):
                subprocess.run(command.split(), cwd=self.directory, check=True, capture_output=True)
        config = {
            "version": "0.1",
            "log": {"level": "warn"},
            "storage": {"filesystem": {"rootdirectory": str(self.directory)}},
            "auth": {"htpasswd": {"realm": "images", "path": "htpasswd"}},
            "http": {"addr": self.host, "tls": {"certificate": "tls.crt", "key": "tls.key"}},
        }
        (self.directory / "htpasswd").write_text(f"{USER}:{BCRYPT}\n")
        (self.directory / "config").write_text(json.dumps(config))
