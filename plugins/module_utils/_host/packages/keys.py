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
# The search for a renewed key ends after this many minor versions in a row without a repository.
GAP = 3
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
    # For apt: keep the earlier copies of a renewed key in its file.
    keep_copies: bool = False
    complaints: list[str] = field(default_factory=list)
    offered: list[bytes] = field(default_factory=list)

    def renewal(self, named: Named) -> Renewal | None:
        """The key to write; None to keep the node's key."""
        path = "" if "://" in self.repository.key else self.repository.key
        held = held_key(path)
        if self.repository.foreign:
            return self._extension(path, held, named)
        if named.content:
            given = self._renewal(path, named.content, openpgp.read(named.content)[0])
            return None if read_bytes(path) == given.content else given
        if not self.always and (not path or (held is not None and held.valid_at(self.moment + EARLY))):
            return None
        found = self._newest([named.url] if named.url else self.repository.key_urls(), held)
        if found:
            return self._renewal(path, *found)
        if held is None:
            return None
        # The node may have only the renewed copy, and the repository the one that was valid when it was signed.
        content = read_bytes(path) or b""
        kept = self._renewal(path, content, held)
        return kept if len(openpgp.read(kept.content)) > len(openpgp.read(content)) else None

    def _renewal(self, path: str, content: bytes, key: PublicKey) -> Renewal:
        if self.keep_copies:
            held = [read_bytes(path) or b""] if held_key(path) else []
            content = openpgp.with_older_copies(content, [*held, *self.offered])
        return Renewal(path, openpgp.as_named(path, content), key)

    def _extension(self, path: str, held: PublicKey | None, named: Named) -> Renewal | None:
        """An unmanaged file gets only a later expiry date: it neither gains nor loses a key."""
        if held is None or held.valid_at(self.moment + EARLY):
            return None
        if not _only(held, read_bytes(path) or b""):
            self.complaints.append(f"{path} also has other keys, so it is not replaced")
            return None
        given = openpgp.read(named.content)[0] if named.content else None
        found = (named.content, given) if given and _only(held, named.content) and given.outlives(held) else None
        for urls in ([named.url] if named.url else [], self.repository.key_urls()):
            found = found or self._newest(urls, held)
        return self._renewal(path, *found) if found else None

    def _newest(self, urls: Iterable[str], held: PublicKey | None) -> tuple[bytes, PublicKey] | None:
        """Only the first source of a managed repository may supply a different key. Others may only extend it."""
        best, content, answered = held, b"", 0
        for place, url in enumerate(urls):
            if place > answered + GAP:
                break
            try:
                offered = self._fetched(url)
            except HTTPError as error:
                self.complaints.append(f"{url}: {error}")
                continue
            except (OSError, ValueError) as error:
                self.complaints.append(f"{url}: {error}")
                break
            key, answered, trusted = openpgp.read(offered)[0], place, place == 0 and not self.repository.foreign
            another = trusted and best is not None and best.fingerprint != key.fingerprint
            if best is None or another or (key.outlives(best) and (trusted or _only(best, offered))):
                best, content = key, offered
            if best.valid_at(self.moment + EARLY):
                break
        return (content, best) if content and best is not None else None

    def _fetched(self, url: str) -> bytes:
        if not url.startswith(SAFE):
            raise ValueError("a signing key is fetched over https only")
        content = self.fetch(url)
        openpgp.read(content)
        self.offered.append(content)
        return content


def _only(key: PublicKey, content: bytes) -> bool:
    """Whether a file has this key and no other. apt trusts every key in it."""
    return {found.fingerprint for found in openpgp.read(content)} == {key.fingerprint}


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
