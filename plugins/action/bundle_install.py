# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Controller side of bundle_install: selects files from the manifest and copies the missing ones to the node."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleActionFail
from ansible.plugins.action import ActionBase

from ..module_utils._core.errors import KubeopsError
from ..module_utils._core.module_call import failure
from ..module_utils._host.bundle.manifest import BundleFile
from ..plugin_utils._ansible import actions
from ..plugin_utils._operations.create.bundle_files import selected
from ..plugin_utils._operations.create.signatures import SIGNERS, require_signed
from ..plugin_utils._run import host

MODULE = "kubeops.cluster.bundle_install"


class ActionModule(ActionBase):
    """Asks the node what is missing, transfers only that, lets the node verify and install it."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        super().run(tmp, task_vars)
        arguments = {name: value for name, value in self._task.args.items() if name not in ("files", "sources")}
        bundle = Path(arguments.get("bundle") or "")
        if (task_vars or {}).get(SIGNERS):  # also for roles that run without preflight
            try:
                require_signed(host.of_task(self, task_vars or {}), bundle.expanduser())
            except KubeopsError as error:
                return {"failed": True, **failure(error)}
        files = selected(arguments)
        arguments["files"] = [file.as_dict() for file in files]

        on_node = str(arguments.get("bundle_on_node") or "")
        if on_node:
            sources = {file.path: str(Path(on_node, file.path)) for file in files}
            return self._call({**arguments, "sources": sources}, task_vars)
        seen = self._call(arguments, task_vars)
        if seen.get("failed") or not seen.get("changed") or self._task.check_mode:
            return seen
        needed = [file for file in files if file.path in seen["needed"]]
        return self._call({**arguments, "sources": dict(self._transfer(bundle, needed))}, task_vars)

    def _call(self, arguments: Mapping[str, Any], task_vars: dict[str, Any] | None) -> dict[str, Any]:
        # Later calls find the files in the directory that an earlier one must not remove.
        result: dict[str, Any] = self._execute_module(
            module_name=MODULE, module_args=dict(arguments), task_vars=task_vars
        )
        return result

    def _transfer(self, bundle: Path, files: Sequence[BundleFile]) -> Iterator[tuple[str, str]]:
        """Copy files into a directory on the node that only its owner may enter; yields where each one went."""
        for file in files:
            _require_size(bundle, file)
        for number, file in enumerate(files):
            yield file.path, actions.upload(self, bundle / file.path, f"{number}-{Path(file.path).name}")


def _require_size(bundle: Path, file: BundleFile) -> None:
    path = bundle / file.path
    size = path.stat().st_size if path.exists() else None
    if size != file.size:
        raise AnsibleActionFail(
            f"The bundle {bundle} is damaged. Seen: {file.path} has {size if size is not None else 'no'} bytes, the "
            f"manifest says {file.size} bytes with sha256 {file.sha256}. Fix: copy the bundle again, or build it again."
        )
