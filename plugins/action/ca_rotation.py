# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Controller side of ca_rotation: fetches the new CAs from the control plane that created them."""

from __future__ import annotations

import base64
import re
import shlex
from collections.abc import Mapping, Sequence
from typing import Any

from ansible.plugins.action import ActionBase

from ..module_utils._core.errors import KubeopsError
from ..module_utils._operations.ca_rotation.model import NAMES, OBSERVED, Place, fetched
from ..plugin_utils._run.control_plane import GROUP, ControlPlanes

MODULE = "kubeops.cluster.ca_rotation"
# The brackets set the files apart from what a login script prints.
READ = 'for file; do echo "<$file $(base64 -w 0 "$file" 2>/dev/null)>"; done'


class ActionModule(ActionBase):
    """Keys go only to control planes, and certificates to all nodes. Neither appears in a result."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Return the module's result."""
        super().run(tmp, task_vars)
        variables = task_vars or {}
        pairs = self._pairs(variables)
        if isinstance(pairs, str):
            return {"failed": True, "msg": pairs}
        arguments = {**self._task.args, **({"pairs": pairs} if pairs else {})}
        result: dict[str, Any] = self._execute_module(module_name=MODULE, module_args=arguments, task_vars=variables)
        result.pop("invocation", None)
        return result

    def _pairs(self, variables: Mapping[str, Any]) -> dict[str, dict[str, str]] | str:
        """The files that this host needs from the holder, or the reason why they cannot be read."""
        arguments = self._task.args
        holder, here = str(arguments.get("holder") or ""), str(variables["inventory_hostname"])
        if not holder or holder == here:
            return {}
        if holder not in variables["hostvars"]:
            return f"holder {holder!r} is not in the inventory. Fix: set it to a control plane node."
        control_plane = here in variables["groups"].get(GROUP, [])
        stage = str(arguments.get("stage") or OBSERVED)
        needed = fetched(stage, arguments.get("authorities", NAMES), control_plane=control_plane)
        found = _read(ControlPlanes(self, variables), holder, needed, control_plane)
        lacking = [name for name, pair in found.items() if not all(pair.values())]
        # Without them a control plane would create its own CAs, and a worker would be left behind.
        if lacking and stage != OBSERVED:
            return (
                f"The new CAs {', '.join(lacking)} could not be read from {holder}. Fix: make that host reachable, "
                "then run again."
            )
        return {name: pair for name, pair in found.items() if name not in lacking}


def _read(planes: ControlPlanes, holder: str, places: Sequence[Place], with_keys: bool) -> dict[str, dict[str, str]]:
    """The holder's files, in one call. A file that cannot be read is an empty string."""
    wanted = {
        place.name: {"certificate": place.next_cert, **({"key": place.next_key} if with_keys else {})}
        for place in places
    }
    paths = [path for pair in wanted.values() for path in pair.values()]
    try:
        output = planes.shell(holder, shlex.join(["sh", "-c", READ, "sh", *paths])) if paths else ""
    except KubeopsError:  # the caller names what is missing; the error's text could contain a key
        output = ""
    found = {path: base64.b64decode(text).decode("ascii") for path, text in re.findall(r"<(/\S+) (\S+)>", output)}
    return {name: {part: found.get(path, "") for part, path in pair.items()} for name, pair in wanted.items()}
