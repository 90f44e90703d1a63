# SPDX-License-Identifier: GPL-3.0-or-later
"""Signed apt repositories of Kubernetes' minors, as the community lays them out, served to the lab's nodes."""

from __future__ import annotations

import functools
import hashlib
import http.server
import shutil
import ssl
import subprocess
import threading
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from datetime import datetime
from pathlib import Path
from typing import ClassVar
from urllib.parse import urlsplit


@dataclass
class Keys:
    """Signing keys in a keyring of the test's own. Its path has to be short: gpg's agent listens on a socket there."""

    home: Path

    def make(self, name: str, valid: str = "never", at: datetime | None = None, kind: str = "ed25519") -> None:
        """valid: how long, as gpg takes it. at: the moment at which it is made, now if not given."""
        self.home.chmod(0o700)
        clock = [f"--faked-system-time={at:%Y%m%dT%H%M%S}"] if at else []
        self._gpg(*clock, "--passphrase", "", "--quick-generate-key", name, kind, "sign", valid)

    def extend(self, name: str, valid: str) -> None:
        """The same key with another end, counted from now."""
        listed = self._gpg("--with-colons", "--list-keys", name).splitlines()
        fingerprint = next(line for line in listed if line.startswith("fpr")).split(":")[9]
        self._gpg("--passphrase", "", "--quick-set-expire", fingerprint, valid)

    def public(self, name: str) -> str:
        return self._gpg("--armor", "--export", name)

    def clearsign(self, name: str, text: str) -> str:
        return self._gpg("--local-user", name, "--clearsign", stdin=text)

    def sign(self, name: str, text: str, at: datetime) -> str:
        """A detached signature, made at that moment."""
        clock = f"--faked-system-time={at:%Y%m%dT%H%M%S}"
        return self._gpg(clock, "--local-user", name, "--armor", "--detach-sign", stdin=text)

    def _gpg(self, *words: str, stdin: str = "") -> str:
        argv = ["gpg", "--homedir", str(self.home), "--batch", "--yes", "--pinentry-mode", "loopback", *words]
        return subprocess.run(argv, input=stdin, capture_output=True, text=True, check=True).stdout


@dataclass(frozen=True)
class Package:
    """files: by installed path, a text or a file to copy; what lies in a directory bin is a program."""

    name: str
    version: str
    files: Mapping[str, str | Path]
    depends: str = ""
    configuration: Sequence[str] = field(default=())

    def build(self, directory: Path) -> str:
        """Makes the .deb and returns its stanza for the index."""
        tree = directory / "tree"
        for path, content in self.files.items():
            _put(tree / path, content)
        control = (
            f"Package: {self.name}\nVersion: {self.version}\nArchitecture: all\nMaintainer: test <test@localhost>\n"
        )
        depends = f"Depends: {self.depends}\n" if self.depends else ""
        _put(tree / "DEBIAN/control", f"{control}{depends}Description: {self.name}\n")
        _put(tree / "DEBIAN/conffiles", "".join(f"/{path}\n" for path in self.configuration))
        deb = directory / f"{self.name}_{self.version}_all.deb"
        build = ["dpkg-deb", "--root-owner-group", "-Zgzip", "-z1", "--build", str(tree), str(deb)]
        subprocess.run(build, check=True, capture_output=True)
        shutil.rmtree(tree)
        return _stanza(deb)


@dataclass(frozen=True)
class Published:
    """A package that is there already."""

    deb: Path

    def build(self, directory: Path) -> str:
        """Puts it there and returns its stanza for the index."""
        return _stanza(Path(shutil.copy(self.deb, directory)))


def _stanza(deb: Path) -> str:
    digest = hashlib.sha256(deb.read_bytes()).hexdigest()
    fields = subprocess.run(["dpkg-deb", "--field", str(deb)], check=True, capture_output=True, text=True).stdout
    return f"{fields.strip()}\nFilename: ./{deb.name}\nSize: {deb.stat().st_size}\nSHA256: {digest}\n"


def _put(path: Path, content: str | Path) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    if isinstance(content, Path):
        shutil.copy(content, path)
    else:
        path.write_text(content)
    path.chmod(0o755 if path.parent.name == "bin" else 0o644)


def publish(root: Path, minor: str, packages: Sequence[Package | Published], keys: Keys, signer: str) -> None:
    """root/v1.36/deb/ with an index, a signed InRelease and the key."""
    deb = root / f"v{minor}/deb"
    deb.mkdir(parents=True)
    index = "\n".join(package.build(deb) for package in packages)
    (deb / "Packages").write_text(index)
    digest, size = hashlib.sha256(index.encode()).hexdigest(), len(index.encode())
    release = f"Date: Sat, 01 Aug 2026 00:00:00 UTC\nSHA256:\n {digest} {size} Packages\n"
    (deb / "InRelease").write_text(keys.clearsign(signer, release))
    (deb / "Release.key").write_text(keys.public(signer))


class Handler(http.server.SimpleHTTPRequestHandler):
    """Files of a directory, also to those who take it for a proxy and send whole URLs."""

    protocol_version = "HTTP/1.1"
    asked: ClassVar[list[str]] = []

    def do_GET(self) -> None:
        self.asked.append(self.path)
        super().do_GET()

    def translate_path(self, path: str) -> str:
        return super().translate_path(urlsplit(path).path)

    def log_message(self, *_: object) -> None:
        """Nobody reads it."""


@dataclass(frozen=True)
class Certificate:
    """Of a server at one address, signed by itself. Who reads its file trusts it. names: it also has these."""

    directory: Path
    address: str
    names: Sequence[str] = ()

    @property
    def file(self) -> Path:
        return self.directory / f"{self.address}.crt"

    def context(self) -> ssl.SSLContext:
        key = self.file.with_suffix(".key")
        alternatives = ",".join([f"IP:{self.address}", *(f"DNS:{name}" for name in self.names)])
        names = ["-subj", f"/CN={self.address}", "-addext", f"subjectAltName={alternatives}"]
        made = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-keyout", str(key), *names]
        subprocess.run([*made, "-out", str(self.file)], check=True, capture_output=True)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.file, key)
        return context


@contextmanager
def served(
    directory: Path,
    address: str,
    handler: type[Handler] = Handler,
    certificate: Certificate | None = None,
    port: int = 0,
) -> Iterator[str]:
    """The URL of the directory, over TLS where a certificate is given. port: a free one if not given."""
    handle = functools.partial(handler, directory=str(directory))
    with http.server.ThreadingHTTPServer((address, port), handle) as server:
        if certificate:
            server.socket = certificate.context().wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"{'https' if certificate else 'http'}://{address}:{server.server_port}"
        finally:
            server.shutdown()
