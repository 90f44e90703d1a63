# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rules about the API server's files (pure)."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from ....module_utils._core import paths
from ....module_utils._core.finding import ERROR, Finding
from ....module_utils._kubeadm.component_files import KUBEADMS, SUFFIXES
from ..._inventory.live_settings import FLAG_OWNERS
from ..._inventory.model import Inventory, Surroundings

FILES = "kubeops_api_server_files"
STRUCTURED = "authentication-config"


def api_server_files(inventory: Inventory, around: Surroundings) -> Iterator[Finding]:
    """Each key is a flag that takes a file, and each value a file on the controller or a document."""
    given, flags = inventory.value(FILES), inventory.value("kubeops_api_server_extra_args")
    if not isinstance(given, Mapping) or not isinstance(flags, Mapping):
        return
    for flag, source in given.items():
        problem = _flag_problem(str(flag)) or _source_problem(source, around)
        if problem:
            yield Finding("variables.file_for_api_server", ERROR, *problem, variable=FILES, value=str(flag))
    # Validate in pkg/kubeapiserver/options/authentication.go
    others = [flag for flag, value in flags.items() if not str(value).startswith(paths.API_SERVER_FILES)]
    oidc = sorted(str(flag) for flag in (*given, *others) if str(flag).startswith("oidc-"))
    if STRUCTURED in given and oidc:
        message = f"the API server does not start with both this flag and {', '.join(oidc)}"
        fix = "move their settings into the file, and set kubeops_api_server_extra_args without them"
        yield Finding("variables.file_for_api_server", ERROR, message, fix, variable=FILES, value=STRUCTURED)


def _flag_problem(flag: str) -> tuple[str, str] | None:
    if not re.fullmatch(r"[a-z][-a-z0-9]*", flag) or not flag.endswith(SUFFIXES):
        return "is not a flag that takes a file", f"use a flag without leading dashes, such as {STRUCTURED}"
    if flag in FLAG_OWNERS or flag in KUBEADMS or flag.startswith("etcd-"):
        return f"is set by {FLAG_OWNERS.get(flag, 'kubeadm')}", "remove this entry"
    return None


def _source_problem(source: Any, around: Surroundings) -> tuple[str, str] | None:
    if isinstance(source, Mapping) and source:
        return None
    if not isinstance(source, str) or not source or "\n" in source:
        return "has neither a path nor a mapping as its value", "give the path of a file on the controller"
    return None if around.exists(source) else (f"{source} does not exist on the controller", "correct the path")


RULES = (api_server_files,)
