# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The keys in the rpm database, where each is a gpg-pubkey package.

Before version 6, importing a key with a later expiry date does not update rpm's copy
(https://github.com/rpm-software-management/rpm/issues/2577). So the old copy must be erased first.
"""

from __future__ import annotations

import contextlib
from collections.abc import Iterator

from ..._core.runner import Runner
from . import openpgp
from .openpgp import PublicKey

BEGIN = "-----BEGIN PGP PUBLIC KEY BLOCK-----"
QUERY = ("rpm", "--query", "gpg-pubkey", "--queryformat", "%{NAME}-%{VERSION}-%{RELEASE}\n%{DESCRIPTION}\n\n")


def outlived(runner: Runner, key: PublicKey) -> list[str]:
    """Names of the packages that contain the same key with an earlier expiry date."""
    listed = runner.run(QUERY, check=False).stdout
    return [name for name, held in parsed(listed) if held.fingerprint == key.fingerprint and key.outlives(held)]


def parsed(listed: str) -> Iterator[tuple[str, PublicKey]]:
    """The package names with their keys. Keys in unsupported old formats are skipped."""
    before, *blocks = listed.split(BEGIN)
    for block in blocks:
        with contextlib.suppress(ValueError):
            yield before.split()[-1], openpgp.read(f"{BEGIN}{block}".encode())[0]
        before = block


def replace(runner: Runner, name: str, key: str) -> None:
    """Erase the old key, and import the new one. After an interruption in between, dnf imports the key itself."""
    runner.run(["rpm", "--erase", "--allmatches", name])
    if "://" not in key:
        runner.run(["rpm", "--import", key])
