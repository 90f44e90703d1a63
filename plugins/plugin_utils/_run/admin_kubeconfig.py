# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Saves the admin kubeconfig on the controller, in a file that may have other clusters."""

from __future__ import annotations

import shlex
from contextlib import nullcontext
from pathlib import Path
from typing import Any

from ...module_utils._core import files
from ...module_utils._core.errors import Refusal, Unreadable
from ...module_utils._core.finding import ERROR, Finding
from . import controller_file, kubeconfig_merge, secret_file

VARIABLE, RULE = "control_plane_kubeconfig_dest", "kubeconfig.file"
FIX = "repair the file, move it away, or choose another path"


def findings(file: str) -> list[Finding]:
    """Why admin.conf could not be merged into this file. It is checked before the run changes anything."""
    try:
        kubeconfig_merge.read(files.read_bytes(str(Path(file).expanduser())) or b"" if file else b"")
    except (Unreadable, OSError) as error:
        return [Finding(RULE, ERROR, f"cannot be updated: {_reason(error)}", FIX, variable=VARIABLE, value=file)]
    return []


def save(dest: Path, admin_conf: str, *, dry: bool) -> dict[str, Any]:
    """Merge admin.conf into the file, and return the task's result. With dry, nothing is written."""
    try:
        with nullcontext() if dry else controller_file.locked(dest):
            return _save(dest, admin_conf, dry=dry)
    except (Unreadable, OSError) as error:
        raise Refusal(f"the admin kubeconfig cannot be saved in {dest}", _reason(error), FIX, rule=RULE) from None


def _save(dest: Path, admin_conf: str, *, dry: bool) -> dict[str, Any]:
    existing = files.read_bytes(str(dest)) or b""
    merged = kubeconfig_merge.merge(existing, admin_conf)
    opened = dest.exists() and dest.stat().st_mode & 0o777 != secret_file.MODE
    changes = [*merged.changes, *(["set mode 0600"] if opened else [])]
    result = {
        "changed": bool(changes),
        "context": merged.context,
        "backup": "",
        "diff": {"prepared": "".join(f"{dest}: {change}\n" for change in changes)},
    }
    if f"add context {merged.context}" in changes and merged.context != merged.current_context:
        command = f"kubectl --kubeconfig {shlex.quote(str(dest))} config use-context {shlex.quote(merged.context)}"
        result["warnings"] = [f"{dest} keeps its current context, {merged.current_context}. To switch: {command}"]
    if not dry:
        controller_file.expire(dest)
    if dry or not changes:
        return result
    if merged.text is None:
        dest.chmod(secret_file.MODE)
        return result
    backup = str(controller_file.back_up(dest)) if existing.strip() else ""
    secret_file.write(dest, merged.text)
    return {**result, "backup": backup}


def _reason(error: Exception) -> str:
    return error.what if isinstance(error, Unreadable) else str(error)
