# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides which repository signing keys must be replaced, and finds their replacements.

pkgs.k8s.io keeps its key and republishes it with a later expiry date. Repositories of end-of-life minor versions keep
the old copy, but the key of a later minor version verifies them too
(https://github.com/kubernetes/release/issues/3818).
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from urllib.error import HTTPError

from ..._core.files import read_bytes
from . import openpgp
from .openpgp import PublicKey
from .repositories import Repository

# A key that expires sooner than this should be replaced.
EARLY = timedelta(days=30)
SAFE = ("https://", "file://")


@dataclass(frozen=True)
class Named:
    """The key that the user names for a repository: a URL, or a file's content. Empty means the repository's own."""

    url: str = ""
    content: bytes = b""


@dataclass(frozen=True)
class Renewal:
    """A key to write. path is empty if the package manager downloads the key itself."""

    path: str
    content: bytes
    key: PublicKey


@dataclass
class Search:
    """Finds a valid key for one repository. complaints: why each source had none."""

    repository: Repository
    fetch: Callable[[str], bytes]
    moment: datetime
    # Look for a later expiry date even if the key does not expire soon.
    always: bool = True
    complaints: list[str] = field(default_factory=list)

    def renewal(self, named: Named) -> Renewal | None:
        """The key to write; None to keep the node's key."""
        path = "" if "://" in self.repository.key else self.repository.key
        held = held_key(path)
        if named.content and not self.repository.foreign:
            content = openpgp.as_named(path, named.content)
            return None if read_bytes(path) == content else Renewal(path, content, openpgp.read(content)[0])
        if not self.always and (not path or (held is not None and held.valid_at(self.moment + EARLY))):
            return None
        found = self._newest([named.url] if named.url else self.repository.key_urls(), held)
        if found is None or (self.repository.foreign and (held is None or found[1].fingerprint != held.fingerprint)):
            return None
        return Renewal(path, openpgp.as_named(path, found[0]), found[1])

    def _newest(self, urls: Iterable[str], held: PublicKey | None) -> tuple[bytes, PublicKey] | None:
        """Only the first source may supply a different key. The others may only extend the expiry of the same key."""
        best, content = held, b""
        for place, url in enumerate(urls):
            try:
                offered = self._fetched(url)
            except HTTPError as error:
                self.complaints.append(f"{url}: {error}")
                continue
            except (OSError, ValueError) as error:
                self.complaints.append(f"{url}: {error}")
                break
            key = openpgp.read(offered)[0]
            same = best is not None and best.fingerprint == key.fingerprint
            if best is None or (key.outlives(best) if same else place == 0):
                best, content = key, offered
            if best.valid_at(self.moment + EARLY):
                break
        return (content, best) if content and best is not None else None

    def _fetched(self, url: str) -> bytes:
        if not url.startswith(SAFE):
            raise ValueError("a signing key is fetched over https only")
        content = self.fetch(url)
        openpgp.read(content)
        return content


def held_key(path: str) -> PublicKey | None:
    """The longest-valid key in a file; None if the file has no readable key."""
    try:
        keys = openpgp.read((read_bytes(path) or b"") if path else b"")
    except ValueError:
        return None
    best = None
    for key in keys:
        best = key if best is None or key.outlives(best) else best
    return best


def described(key: PublicKey | None) -> str:
    """The key's fingerprint and expiry date."""
    if key is None:
        return "no key"
    return f"{key.fingerprint}, valid {f'until {key.expires:%Y-%m-%d %H:%M} UTC' if key.expires else 'indefinitely'}"
