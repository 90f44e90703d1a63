# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Configures a package repository: its files, signing key and package lists."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from ..._core.errors import Refusal
from ..._core.runner import Runner
from ..files.transaction import Transaction
from .keys import SAFE, Named
from .manager import Manager
from .model import Source, Wanted
from .refresh import Refresh
from .repositories import key_setting


@dataclass(frozen=True)
class Configuration:
    """The package repositories of one node."""

    runner: Runner
    manager: Manager
    refresh: Refresh

    def apply(self, wanted: Wanted, due: bool) -> Iterator[dict[str, Any]]:
        """Return the results for files, then for keys and lists. due: whether packages will be installed from them.

        An up-to-date node contacts no repository unless a key expires soon, so an unreachable one causes no failure.
        """
        source = wanted.source
        transaction = Transaction(self.runner, self.manager.files(source, wanted) if source else [])
        plan = transaction.plan()
        if source and (due or plan.changed):
            require_protection(source, self.refresh.keys.get(source.name, Named()))
        if not self.refresh.check_mode:
            transaction.apply(plan)
        yield transaction.result(plan)
        needed = [source] if source and due else []
        urls = [repository.url.replace("{format}", "deb") for repository in needed]
        yield self.refresh.run([repository.name for repository in needed], due or plan.changed, urls)


def require_protection(source: Source, key: Named) -> None:
    """Refuse a signing key that could be tampered with in transit. The default key is next to the package lists."""
    place = "" if key.content else key.url or source.url
    if "://" in place and not place.startswith(SAFE):
        raise Refusal(
            "a repository signing key must not be downloaded over plain HTTP",
            seen=f"the key would come from {place}",
            fix=f"set {key_setting(source.name)} to a file on the controller or to an https URL",
            rule="protected-key",
        )
