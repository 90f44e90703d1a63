# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Saves the controller from repeating work: from one run to the next, and in each forked worker."""

from __future__ import annotations

import contextlib
import gc
import inspect
import os
import sys
from functools import cache
from pathlib import Path
from typing import Any

import ansible
from ansible import constants
from ansible.plugins.callback import CallbackBase
from ansible.plugins.loader import module_utils_loader

from . import bytecode, payloads, store

SWITCH = "KUBEOPS_NO_CACHE"
DIRECTORY = "kubeops_cache"
PLUGINS = "ansible_collections.kubeops.cluster.plugins"


@cache
def enable() -> store.Store | None:
    """Use cached bytecode for all later imports of this collection. Returns the cache, or None if there is none."""
    found = None if os.environ.get(SWITCH) else store.opened(Path(constants.ANSIBLE_HOME, DIRECTORY))
    if found:
        sys.meta_path.insert(0, bytecode.Finder([f"{PLUGINS}.module_utils", f"{PLUGINS}.plugin_utils"], found))
    return found


def sources() -> list[Path]:
    """The directories whose code goes into a module's zip file, or builds it."""
    ours, theirs = Path(__file__).parents[3], Path(ansible.__file__).parent
    overrides = [Path(path) for path in module_utils_loader.print_paths().split(os.pathsep) if path]
    others = [path for path in overrides if theirs not in path.parents]
    return [ours / "modules", ours / "module_utils", theirs / "module_utils", theirs / "executor", *others]


class CacheCallback(CallbackBase):
    """Prints nothing. It is a callback because only those run in Ansible's main process from start to end."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "kubeops_cache"
    CALLBACK_NEEDS_ENABLED = False

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self._store = enable()
        self._payloads: payloads.Payloads | None = None
        self._imported = 0

    def v2_playbook_on_start(self, playbook: Any) -> None:
        if self._store and not self._payloads:
            directory = Path(constants.DEFAULT_LOCAL_TMP, "ansiballz_cache")
            with contextlib.suppress(OSError):  # Ansible builds what is missing
                self._payloads = payloads.Payloads(self._store, directory, sources())
                self._payloads.restore()

    def v2_playbook_on_task_start(self, task: Any, is_conditional: bool) -> None:
        if len(sys.modules) != self._imported:
            self._imported = len(sys.modules)
            # For a task with an empty loop, ansible-core 2.21 inspects the stack (set_skipped in _internal/_task.py).
            # That builds an index of all imported files, in each worker again unless it inherits one.
            inspect.getmodule(None, "<none>")
            # Imported code lives to the end. A worker's garbage collector would touch it all, and so copy its pages.
            gc.freeze()

    def v2_playbook_on_stats(self, stats: Any) -> None:
        if self._payloads:
            with contextlib.suppress(OSError):  # the next run builds them again
                self._payloads.save()
        if self._store and self._store.grown:
            self._store.prune()
