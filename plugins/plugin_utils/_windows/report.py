# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The report of verify_windows: plain text for a bug report, without secrets (pure)."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ...module_utils._core import columns
from . import state
from .state import Facts

Check = Mapping[str, str]
# Of a check's result and name.
WIDTHS = (5, 19)


def of_server(node: str, facts: Facts | None, error: str) -> list[Check]:
    """Checks that need only the server's facts, in the format of windows_verify."""
    if facts is None:
        detail = f"cannot gather facts: {' '.join(error.split())}"
        return [_check(node, "connection", detail, "check that the server is up, and its Ansible connection variables")]
    denied = state.denied_to_system(facts)
    stopped = [name for name in state.SERVICES if not state.running(facts, name)]
    permissions = f"SYSTEM may not run {', '.join(denied)}" if denied else "SYSTEM may run all installed binaries"
    services = f"not running: {', '.join(stopped)}" if stopped else "containerd and kubelet are running"
    return [
        _check(node, "permissions", permissions, "run create_cluster" if denied else ""),
        _check(node, "services", services, "run create_cluster" if stopped else ""),
    ]


def _check(node: str, name: str, detail: str, fix: str) -> Check:
    return {"node": node, "name": name, "detail": detail, "fix": fix}


def text(heading: str, servers: Mapping[str, Facts | None], checks: Sequence[Check]) -> str:
    """servers: facts by node name, None for an unreachable server."""
    by_node: dict[str, list[Check]] = {node: [] for node in servers}
    for check in checks:
        by_node[check["node"]].append(check)
    lines = [heading]
    for node, facts in servers.items():
        lines += ["", f"{node}: {_describe(facts)}" if facts else f"{node}:", *_lines(by_node[node])]
    return "\n".join(lines) + "\n"


def _describe(facts: Mapping[str, Any]) -> str:
    networks = "unknown" if facts["networks"] is None else ", ".join(facts["networks"]) or "none"
    versions = ", ".join(f"{name} {facts[name]['version'] or 'missing'}" for name in state.SERVICES)
    return (
        f"{facts['product']}, build {facts['build']}.{facts['revision']}, PowerShell {facts['powershell']}\n"
        f"  {versions}, HNS networks: {networks}"
    )


def _lines(checks: Sequence[Check]) -> Iterator[str]:
    for check in checks:
        yield "  " + columns.padded(("FAIL" if check["fix"] else "ok", check["name"], check["detail"]), WIDTHS)
        if check["fix"]:
            yield f"        Fix: {check['fix']}"
