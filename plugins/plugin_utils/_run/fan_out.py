# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Calls many hosts in parallel from within one task.

It forks, as Ansible does for each host: actions and connections keep state, so threads cannot share them.
"""

from __future__ import annotations

import multiprocessing
import os
import threading
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ProcessPoolExecutor
from typing import Any

from ansible.errors import AnsibleError

Call = Callable[[str], Mapping[str, Any]]

# Set in each child. A fork inherits the function, which could not be pickled.
_calls: list[Call] = []


def each(hosts: Sequence[str], call: Call, processes: int) -> dict[str, Mapping[str, Any]]:
    """Each host's result, which must be plain data. An error of one host becomes a failed result."""
    if not hosts:
        return {}
    context = multiprocessing.get_context("fork")
    with ProcessPoolExecutor(min(processes, len(hosts)), context, _remember, (call,)) as pool:
        return dict(zip(hosts, pool.map(_run, map(str, hosts))))


def _remember(call: Call) -> None:
    _calls.append(call)
    threading.Thread(target=_exit_with_parent, daemon=True).start()


def _exit_with_parent() -> None:
    """The children of a task that was killed would otherwise wait for work forever."""
    parent = multiprocessing.parent_process()
    if parent:
        parent.join()
        os._exit(1)


def _run(host: str) -> Mapping[str, Any]:
    try:
        return _calls[-1](host)
    except AnsibleError as error:
        return {"failed": True, "msg": str(error)}
