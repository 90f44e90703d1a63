# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Connects a module's function to Ansible, so that every main() stays short."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Callable, Protocol

from ansible.module_utils.basic import AnsibleModule

from . import os_errors
from .errors import KubeopsError, Refusal


class Call(Protocol):
    """The part of AnsibleModule that module implementations use, so that other modules can call them."""

    params: dict[str, Any]
    check_mode: bool
    no_log_values: set[str]

    @property
    def tmpdir(self) -> str:
        """A directory for this call alone."""

    def get_bin_path(self, arg: str, required: bool = False, opt_dirs: list[str] | None = None) -> str | None:
        """Absolute path of an executable, or None."""


def run_module(module: AnsibleModule, function: Callable[[AnsibleModule], Mapping[str, Any]]) -> None:
    """Exit with what function(module) returns, or fail with the error it raises.

    A failure carries msg (the whole message), what, seen, fix, the error's details
    and, for a Refusal, rule.
    """
    try:
        result = function(module)
    except KubeopsError as error:
        module.fail_json(**failure(error))
    except OSError as error:
        module.fail_json(**failure(os_errors.explained(error)))
    keys = dict(result)
    # ansible-core deprecates warnings as a key of the result.
    for warning in keys.pop("warnings", ()):
        module.warn(warning)
    module.exit_json(**keys)


def failure(error: KubeopsError) -> dict[str, Any]:
    """The error as keys for fail_json."""
    keys: dict[str, Any] = dict(error.details)
    keys.update(msg=str(error), what=error.what, seen=error.seen, fix=error.fix)
    if isinstance(error, Refusal):
        keys["rule"] = error.rule
    return keys
