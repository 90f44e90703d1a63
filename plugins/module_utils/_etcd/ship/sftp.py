# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A directory on another host as a backup target, through OpenSSH's sftp.

Only file transfer is used, so the account can be restricted with ``ForceCommand internal-sftp`` and
``ChrootDirectory``.
"""

from __future__ import annotations

import tempfile
from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from ..._core.errors import KubeopsError
from ..._core.ip import bracket
from ..._core.one_line import one_line, one_word
from ..._core.runner import Runner
from .. import snapshot_store

TIMEOUT_SECONDS = 3600.0
PARTIAL_SUFFIX = ".partial"
# The host key is recorded under this alias, whatever the address and port.
_ALIAS = "kubeops-target"
_OPTIONS = (
    "BatchMode=yes", "IdentitiesOnly=yes", "StrictHostKeyChecking=yes", "GlobalKnownHostsFile=/dev/null",
    f"HostKeyAlias={_ALIAS}", "ConnectTimeout=10", "ServerAliveInterval=15", "LogLevel=ERROR",
)  # fmt: skip


@dataclass(frozen=True)
class Account:
    """An account on another host.

    host_key: the host's public key, as in ``ssh_host_ed25519_key.pub``: type and base64.
    key_file: the private key on this node that logs in there.
    """

    runner: Runner
    host: str
    port: int
    user: str
    directory: str
    key_file: str
    host_key: str

    @property
    def label(self) -> str:
        """The name used in messages."""
        return f"{self.user}@{self.host}:{self.directory}"

    def check(self) -> None:
        """Reject values that would inject commands or options. ssh itself reports missing ones."""
        one_line(f"directory of {self.host}", self.directory)
        for name, value in (("user", self.user), ("host", self.host)):
            one_word(f"{name} of {self.host}", value)

    def put(self, path: str, name: str) -> None:
        """Upload a file under a temporary name, sync it, rename it, and compare its size.

        Temporary files of earlier runs are removed first, because they may fill the disk.
        """
        final = f"{self.directory}/{name}"
        self._batch([f"-mkdir {_quoted(above)}" for above in _ancestors(self.directory)])
        listing = self._batch(
            [
                *(
                    f"-rm {_quoted(f'{self.directory}/{left}')}"
                    for left in snapshot_store.abandoned(self.names(), name)
                ),
                f"put -f {_quoted(path)} {_quoted(final + PARTIAL_SUFFIX)}",
                f"chmod 600 {_quoted(final + PARTIAL_SUFFIX)}",
                f"rename {_quoted(final + PARTIAL_SUFFIX)} {_quoted(final)}",
                f"ls -ln {_quoted(final)}",
            ]
        )
        size = Path(path).stat().st_size
        stored = _size(listing)
        if stored != size:
            raise KubeopsError(
                f"the upload of {name} to {self.label} is incomplete",
                seen=f"{size} bytes were sent, {stored} are stored",
            )

    def names(self) -> list[str]:
        """Return the names in the directory."""
        listing = self._batch([f"ls -1 {_quoted(self.directory)}"])
        return [line.rpartition("/")[2] for line in listing]

    def folders(self) -> list[Account]:
        """Return the subdirectories. Only root can read lost+found."""
        listing = self._batch([f"ls -ln {_quoted(self.directory + '/')}"])
        names = (line.rpartition("/")[2] for line in listing if line.startswith("d"))
        return [replace(self, directory=f"{self.directory}/{name}") for name in names if name != "lost+found"]

    def size(self, name: str) -> int:
        """Return a file's size in bytes."""
        return _size(self._batch([f"ls -ln {_quoted(f'{self.directory}/{name}')}"]))

    def get(self, name: str, path: str) -> None:
        """Download a file."""
        self._batch([f"get {_quoted(f'{self.directory}/{name}')} {_quoted(path)}"])

    def read(self, name: str) -> bytes:
        """Return the content of a small file."""
        with tempfile.TemporaryDirectory(prefix="kubeops-read-") as private:
            copy = Path(private, "file")
            self.get(name, str(copy))
            return copy.read_bytes()

    def remove(self, name: str) -> None:
        """Delete a file, if it exists. Errors are ignored: the caller checks names() afterwards."""
        self._batch([f"-rm {_quoted(f'{self.directory}/{name}')}"])

    def _batch(self, commands: Sequence[str]) -> list[str]:
        """Run sftp commands and return the lines they print, without the echo of the commands."""
        # Drop the key's comment, which may contain anything.
        host_key = " ".join(self.host_key.split()[:2])
        with tempfile.NamedTemporaryFile("w", encoding="utf-8", prefix="kubeops-known-") as known:
            known.write(f"{_ALIAS} {host_key}\n")
            known.flush()
            # With -q, ssh would not print why the connection failed.
            argv = ["sftp", "-b", "-", "-i", self.key_file, "-P", str(self.port), "-F", "/dev/null"]
            for option in (*_OPTIONS, f"UserKnownHostsFile={known.name}"):
                argv += ["-o", option]
            argv += ["--", f"{self.user}@{bracket(self.host)}"]
            try:
                done = self.runner.run(argv, stdin="\n".join(commands) + "\n", timeout=TIMEOUT_SECONDS)
            except KubeopsError as error:
                fix = "check host, user, key_file, host_key, directory, and the free space on the target"
                raise KubeopsError(f"sftp to {self.label} failed", seen=error.seen, fix=fix) from error
        return [line.strip() for line in done.stdout.splitlines() if line.strip() and not line.startswith("sftp>")]


def _size(listing: Sequence[str]) -> int:
    return next((int(line.split()[4]) for line in reversed(listing) if line.startswith("-")), 0)


def _ancestors(directory: str) -> list[str]:
    """The directory and those above it, from the top."""
    path = Path(directory)
    return [str(above) for above in reversed((path, *path.parents)) if above.name]


def _quoted(path: str) -> str:
    escaped = path.replace("\\", "\\\\").replace('"', '\\"')
    return f'"{escaped}"'
