# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Disables retired sources and renews expiring signing keys, then refreshes a node's package lists."""

from __future__ import annotations

import base64
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from ..._core import clock
from ..._core.plan import Plan
from ..._core.runner import Runner
from . import lists, repositories, retired, sources
from .fetch import fetch
from .keys import Named
from .renew import Keyring

# Options of every module that uses this file. contents: the content of key files on the controller.
OPTIONS: dict[str, Any] = {
    "keys": {"type": "dict", "default": {}, "no_log": False},
    "contents": {"type": "dict", "default": {}},
    "proxies": {"type": "dict", "default": {}},
}


@dataclass(frozen=True)
class Refresh:
    """keys: the keys that the user specifies, by repository."""

    runner: Runner
    keys: Mapping[str, Named]
    check_mode: bool

    @classmethod
    def from_params(cls, runner: Runner, params: Mapping[str, Any], check_mode: bool) -> Refresh:
        """Build the settings from the module options in OPTIONS."""
        urls, contents = params["keys"], params["contents"]
        named = {
            name: Named(urls.get(name) or "", base64.b64decode(contents.get(name) or "")) for name in {*urls, *contents}
        }
        return cls(runner, named, check_mode)

    def run(self, needed: Sequence[str], read: bool, urls: Sequence[str] = ()) -> dict[str, Any]:
        """Replace keys, refresh the package lists, and return the result.

        needed: repositories that packages will be installed from. read: if false, only renew keys that expire soon.
        urls: the URLs of needed repositories, for which an unmanaged source may stand in.
        """
        deb = bool(self.runner.which("apt-get"))
        found = repositories.of_apt(wanted=urls) if deb else repositories.of_dnf()
        standing_in = [
            repository for repository in found if sources.location(repository.url) in map(sources.location, urls)
        ]
        keyring = Keyring(self.runner, fetch, clock.now(), always=read)
        named = {
            repository.name: self.keys.get(repositories.KUBERNETES if repository.foreign else repository.name, Named())
            for repository in found
        }
        plan = keyring.plan(found, named)
        gone = retired.plan(sources.of_apt() if deb else sources.of_dnf()) if read else Plan()
        result = replace(plan, steps=gone.steps + plan.steps, before=f"{gone.before}{plan.before}").as_result()
        if not self.check_mode:
            retired.apply(gone)
            keyring.apply(plan)
            required = [repository for repository in found if repository.name in needed or repository in standing_in]
            known = [repository for repository in found if not repository.foreign or repository in required]
            required_names = [repository.name for repository in required]
            failed = lists.read(self.runner, known, required_names, plan.warnings) if read else ""
            result["warnings"] += [f"Package lists that could not be read: {failed}"] if failed else []
        return result
