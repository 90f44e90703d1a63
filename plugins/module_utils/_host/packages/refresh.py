# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Renews expiring signing keys, then refreshes the package lists of a node's repositories."""

from __future__ import annotations

import base64
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..._core import clock
from ..._core.runner import Runner
from . import lists, repositories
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

    def run(self, needed: Sequence[str], read: bool) -> dict[str, Any]:
        """Replace keys, refresh the package lists, and return the result.

        needed: repositories that packages will be installed from. read: if false, only renew keys that expire soon.
        """
        found = repositories.of_apt() if self.runner.which("apt-get") else repositories.of_dnf()
        keyring = Keyring(self.runner, fetch, clock.now(), always=read)
        plan = keyring.plan(found, {one.name: self.keys.get(one.name, Named()) for one in found})
        result = plan.as_result()
        if not self.check_mode:
            keyring.apply(plan)
            failed = lists.read(self.runner, found, needed, plan.warnings) if read else ""
            result["warnings"] += [f"Package lists that could not be read: {failed}"] if failed else []
        return result
