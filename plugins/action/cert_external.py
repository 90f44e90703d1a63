# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Action plugin for cert_external: keeps one directory of CSRs and certificates for each host."""

from __future__ import annotations

import ssl
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleActionFail
from ansible.plugins.action import ActionBase

from ..module_utils._core import saved_text
from ..plugin_utils._run import controller_file
from ..plugin_utils._run.output_path import warn_if_lost

MODULE = "kubeops.cluster.cert_external"
SEQUENCE = b"\x30"
BEGIN = b"-----BEGIN "


class ActionModule(ActionBase):
    """Writes requests, reads certificates; both are public."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Return the module's result and the paths of the CSRs on the controller."""
        super().run(tmp, task_vars)
        variables = task_vars or {}
        arguments = self._task.args
        directory = Path(str(arguments.get("directory", ""))).expanduser() / str(variables["inventory_hostname"])
        signed = _signed(directory) if arguments.get("state") == "installed" else {}
        result: dict[str, Any] = self._execute_module(
            module_name=MODULE, module_args={**arguments, "signed": signed}, task_vars=variables
        )
        result.pop("invocation", None)
        written, changed = _write(directory, result.pop("requests", {}), dry=self._task.check_mode)
        return {**result, "changed": result.get("changed", False) or changed, "written": written}


def _signed(directory: Path) -> dict[str, str]:
    return {path.stem: _as_pem(path) for path in sorted(directory.glob("*.crt"))}


def _as_pem(path: Path) -> str:
    """Some CAs return DER, which starts with a SEQUENCE tag. Components read only PEM."""
    data = path.read_bytes()
    if data[:1] == SEQUENCE and BEGIN not in data:
        return ssl.DER_cert_to_PEM_cert(data)
    try:
        return saved_text.of_file(str(path), data)
    except ValueError as error:
        raise AnsibleActionFail(str(error)) from None


def _write(directory: Path, requests: dict[str, str], *, dry: bool) -> tuple[list[str], bool]:
    """Return the CSR paths and whether any file changed. With dry, nothing is written."""
    changed = False
    warn_if_lost(directory)
    for name, csr in requests.items():
        path = directory / f"{name}.csr"
        if not path.is_file() or path.read_bytes() != csr.encode():
            changed = True
            if not dry:
                directory.mkdir(mode=0o755, parents=True, exist_ok=True)
                controller_file.write_output(path, csr)
    return [str(directory / f"{name}.csr") for name in requests], changed
