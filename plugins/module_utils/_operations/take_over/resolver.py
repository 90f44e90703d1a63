# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Removes a nameserver from a node's resolver."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from ..._core import clock, files, paths
from ..._core.errors import KubeopsError
from ..._core.runner import Runner
from ..._health import nameservers
from ..._host.systemd.probe import read_units
from . import model

RELOADS = (("reload", "NetworkManager"), ("restart", "systemd-resolved"))
SETTLE_SECONDS = 15.0


def remove(runner: Runner, address: str, instead: Sequence[str]) -> None:
    """Replace a nameserver in all files. They are restored if that leaves the node without one."""
    before = {
        path: nameservers.text_of(path)
        for path in nameservers.editable()
        if address in nameservers.servers(nameservers.text_of(path), nameservers.FILES[path])
    }
    Path(paths.RUN).mkdir(mode=0o700, parents=True, exist_ok=True)
    if nameservers.DHCLIENT in map(nameservers.FILES.get, before):
        files.write_atomic(nameservers.OLD_DHCLIENTS, " ".join(nameservers.dhclient_processes()))
    for path in before:
        if not Path(model.KEPT, path.lstrip("/")).exists():
            model.keep(path)
    _write(
        runner,
        {path: nameservers.without(text, nameservers.FILES[path], address, instead) for path, text in before.items()},
    )
    if not clock.until(lambda: any(map(nameservers.is_remote, nameservers.effective())), SETTLE_SECONDS):
        _write(runner, before)
        fix = "give the node a second nameserver, then run again"
        raise KubeopsError(f"the node has no nameserver but {address}, so its files were restored", fix=fix)


def _write(runner: Runner, texts: dict[str, str]) -> None:
    files.write_atomic(nameservers.RELOAD_DUE, "")
    for path, text in texts.items():
        files.write_atomic(path, text, mode=Path(path).stat().st_mode & 0o777, follow=True)
    for action, unit in RELOADS:
        if read_units(runner, [unit])[unit].active:
            runner.run(["systemctl", action, unit], timeout=model.SYSTEMCTL_SECONDS)
    files.remove(nameservers.RELOAD_DUE)
