# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compresses, encrypts, decrypts and decompresses snapshots."""

from __future__ import annotations

import gzip
import os
import shutil
import zlib
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Callable

from .._core import files, workdir
from .._core.errors import KubeopsError, Refusal
from .._core.runner import Runner
from . import age_identity, age_reader, age_writer

# Magic numbers of the supported formats.
GZIP, ZSTD = b"\x1f\x8b", b"\x28\xb5\x2f\xfd"
# Magic numbers of unsupported formats, with the command that unpacks each. A database starts with zeros.
OTHERS = {
    b"\xfd7zXZ": "xz -d",
    b"BZh": "bzip2 -d",
    b"PK\x03\x04": "unzip",
    b"7z\xbc\xaf": "7z x",
    b"Salted__": "openssl",
}
Stage = Callable[[str, str], None]  # from one file to another

COMPRESSIONS = {"none": "", "gzip": ".gz", "zstd": ".zst"}
ENCRYPTIONS = {"none": "", "age": ".age", "openssl": ".enc"}
WORK_PREFIX = ".unpacked-"
STAGE_SECONDS = 3600.0
GZIP_LEVEL = 1  # a tenth of the time of level 9, for a file that is little larger
# https://docs.openssl.org/3.0/man1/openssl-enc/; the iterations are those OWASP asks of PBKDF2 with SHA-256.
_OPENSSL = ("openssl", "enc", "-aes-256-ctr", "-pbkdf2", "-iter", "600000", "-md", "sha256")


@dataclass(frozen=True)
class Packing:
    """How a snapshot file is stored: first compressed, then encrypted."""

    compression: str = "none"
    encryption: str = "none"

    @property
    def suffix(self) -> str:
        """The suffix that it adds to the file name."""
        return COMPRESSIONS[self.compression] + ENCRYPTIONS[self.encryption]

    def __bool__(self) -> bool:
        return bool(self.suffix)

    def as_dict(self) -> dict[str, str]:
        """Return plain data for the manifest."""
        return {"compression": self.compression, "encryption": self.encryption}


def of(path: str) -> Packing:
    """Return the packing according to the file name."""
    compression = encryption = "none"
    for name, suffix in ENCRYPTIONS.items():
        if suffix and path.endswith(suffix):
            encryption, path = name, path[: -len(suffix)]
    for name, suffix in COMPRESSIONS.items():
        if suffix and path.endswith(suffix):
            compression = name
    return Packing(compression, encryption)


def found(path: str) -> Packing:
    """Return the packing of an arbitrarily named file: by its suffix, or else by its magic number."""
    named = of(path)
    begin = _begin(path)
    for magic, program in () if named else OTHERS.items():
        if begin.startswith(magic):
            raise KubeopsError(
                f"{path} has an unsupported compression or encryption format",
                seen=f"its header indicates a file for `{program}`",
                fix=f"unpack it first ({program}), and use the resulting file",
                details={"check": "compression"},
            )
    by_content = {GZIP: Packing("gzip"), ZSTD: Packing("zstd")}
    return named or next((packing for magic, packing in by_content.items() if begin.startswith(magic)), named)


def _begin(path: str) -> bytes:
    try:
        with Path(path).open("rb") as file:
            return file.read(8)
    except FileNotFoundError:
        return b""


@dataclass(frozen=True)
class Packer:
    """Packs with the node's tools. key_file: age recipients, age identity or openssl passphrase file."""

    runner: Runner
    key_file: str = ""

    def available(self, packing: Packing) -> Packing:
        """Return the packing for a new snapshot: gzip replaces a missing zstd. Raises Refusal if it cannot encrypt."""
        if packing.compression == "zstd" and not self.runner.which("zstd"):
            packing = replace(packing, compression="gzip")
        self.refuse(packing)
        if packing.encryption == "age" and not self.runner.which("age"):
            age_writer.recipients(self.key_file)
        return packing

    def refuse(self, packing: Packing) -> None:
        """Raise Refusal if a binary or key file is missing. Call this before any change."""
        programs = [name for name in (packing.compression, packing.encryption) if name not in ("none", "gzip", "age")]
        for name in programs:
            if self.runner.which(name) is None:
                raise Refusal(
                    f"{name} is not installed on this node", seen="not found in PATH",
                    fix=f"install {name}, or choose another compression or encryption method", rule="packing_program",
                )  # fmt: skip
        if packing.encryption != "none" and not Path(self.key_file or "/").is_file():
            raise Refusal(
                f"{packing.encryption} needs a key file",
                seen=f"the file {self.key_file!r} does not exist",
                fix="to read a snapshot, set kubeops_backup_key (module option decryption_file); to take one, set "
                "etcd_backup_encryption_file (module option encryption_file)",
                rule="packing_key",
            )

    def pack(self, source: str, target: str, packing: Packing) -> None:
        """Write source, compressed and encrypted, to target (0600, synced)."""
        self._stages(source, target, [*self._compressing(packing), *self._encrypting(packing)])

    def unpack(self, source: str, target: str, packing: Packing) -> None:
        """Write the snapshot itself to target (0600)."""
        self._stages(source, target, [*self._decrypting(packing), *self._decompressing(packing)])

    @contextmanager
    def opened(self, path: str) -> Iterator[str]:
        """Yield the path of the plain snapshot: path itself, or a temporary unpacked copy."""
        packing = found(path)
        if not packing:
            yield path
            return
        self.refuse(packing)
        with workdir.work_directory(_room_beside(path), WORK_PREFIX) as work:
            plain = str(Path(work, "snapshot.db"))
            self.unpack(path, plain, packing)
            yield plain

    def _stages(self, source: str, target: str, stages: list[Stage]) -> None:
        for number, stage in enumerate(stages, 1):
            to = target if number == len(stages) else f"{target}.{number}.partial"
            os.close(os.open(to, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600))
            stage(source, to)
            if number > 1:
                Path(source).unlink()
            source = to
        files.sync(target)

    def _compressing(self, packing: Packing) -> list[Stage]:
        known: dict[str, list[Stage]] = {"none": [], "gzip": [_gzip], "zstd": [self._zstd("-1")]}
        return known[packing.compression]

    def _decompressing(self, packing: Packing) -> list[Stage]:
        unzstd = self._zstd("--decompress")
        known: dict[str, list[Stage]] = {
            "none": [], "gzip": [_expecting(GZIP, _gunzip)], "zstd": [_expecting(ZSTD, unzstd)],
        }  # fmt: skip
        return known[packing.compression]

    def _encrypting(self, packing: Packing) -> list[Stage]:
        known: dict[str, list[Stage]] = {
            "none": [],
            "age": [self._age_encrypt],
            "openssl": [self._openssl("-e", "-salt")],
        }
        return known[packing.encryption]

    def _decrypting(self, packing: Packing) -> list[Stage]:
        known: dict[str, list[Stage]] = {
            "none": [],
            "age": [self._age_decrypt],
            "openssl": [self._openssl("-d")],
        }
        return known[packing.encryption]

    def _age_encrypt(self, source: str, target: str) -> None:
        if self.runner.which("age"):
            self._run(("age", "--encrypt", "--recipients-file", self.key_file, "-o", target, source))
            return
        with Path(source).open("rb") as plain, Path(target).open("wb") as encrypted:
            age_writer.encrypt(plain, encrypted, age_writer.recipients(self.key_file))

    def _age_decrypt(self, source: str, target: str) -> None:
        if not self.runner.which("age"):
            with Path(source).open("rb") as encrypted, Path(target).open("wb") as plain:
                age_reader.decrypt(encrypted, plain, age_identity.native(self.key_file))
            return
        done = age_identity.decrypt(self.runner, self.key_file, "-o", target, source, timeout=STAGE_SECONDS)
        # age quotes the file's first line, which may be a private key: Parse in age's internal/format/format.go.
        if done.rc and "failed to read header" in done.stderr:
            fix = "check that the snapshot and its key are not swapped, or use another snapshot"
            raise KubeopsError(f"age failed to decrypt {source}", "it has no valid age header", fix)
        if done.rc:
            fix = "use the private key of one of its recipients"
            seen = done.stderr.partition("\n")[0]
            raise KubeopsError(f"age failed to decrypt {source}", seen, fix if "no identity matched" in seen else "")

    def _zstd(self, option: str) -> Stage:
        return lambda source, target: self._run(("zstd", "--quiet", "--force", option, "-o", target, source))

    def _openssl(self, *words: str) -> Stage:
        secret = ("-pass", f"file:{self.key_file}")
        return lambda source, target: self._run((*_OPENSSL, *words, *secret, "-in", source, "-out", target))

    def _run(self, argv: tuple[str, ...]) -> None:
        self.runner.run(argv, timeout=STAGE_SECONDS)


def _gzip(source: str, target: str) -> None:
    with Path(source).open("rb") as plain, gzip.GzipFile(target, "wb", GZIP_LEVEL) as writer:
        shutil.copyfileobj(plain, writer, files.CHUNK)


def _expecting(magic: bytes, stage: Stage) -> Stage:
    """Wrap a stage so that it first checks the file's magic number."""

    def expect(source: str, target: str) -> None:
        begin = _begin(source)[: len(magic)]
        if begin != magic:
            raise _damaged(source, f"it starts with the bytes {begin.hex()}, expected {magic.hex()}")
        stage(source, target)

    return expect


def _gunzip(source: str, target: str) -> None:
    try:
        with gzip.open(source, "rb") as packed, Path(target).open("wb") as plain:
            shutil.copyfileobj(packed, plain, files.CHUNK)
    except (EOFError, gzip.BadGzipFile, zlib.error) as error:
        raise _damaged(source, str(error)) from error


def _damaged(path: str, seen: str) -> KubeopsError:
    return KubeopsError(
        f"{path} cannot be unpacked", seen=seen, fix="use another snapshot", details={"check": "compression"}
    )


def _room_beside(path: str) -> str:
    folder = Path(path).absolute().parent
    return str(folder) if os.access(folder, os.W_OK) else workdir.room()
