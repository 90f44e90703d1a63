# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lookup of the options that a function of an operation computes for a task."""

from __future__ import annotations

DOCUMENTATION = r"""
name: module_options
short_description: Compute the options of a module for a host (internal)
version_added: 1.2.0
author: kubeops.cluster contributors (@kubeops)
description:
  - For the roles of this collection. Calls a Python function on the controller with the host's variables and facts.
    M(kubeops.cluster.node_compare) calls the same function for the plan.
  - Other keyword arguments, such as results of earlier tasks, are passed to the function.
  - Use it in the C(vars) of the task. The options may contain secrets, so do not store them in a fact.
options:
  _terms:
    description: The function, as C(FILE:NAME). The file is relative to C(plugins/plugin_utils/_operations).
    type: list
    elements: str
    required: true
  per_host:
    description: Names of registered variables, by parameter. The function gets the results of all hosts.
    type: dict
    default: {}
"""

import json
from collections.abc import Mapping
from datetime import date
from typing import Any

from ansible.errors import AnsibleLookupError
from ansible.plugins.lookup import LookupBase

from ..module_utils._core.errors import KubeopsError, Refusal
from ..plugin_utils._operations.registry import function
from ..plugin_utils._run import inputs
from ..plugin_utils._run.host import of_plugin


class LookupModule(LookupBase):
    """Ansible never templates what a lookup returns, so text from nodes and users stays text."""

    def run(self, terms: list[str], variables: Any = None, **kwargs: Any) -> list[dict[str, Any]]:
        """Return the options of each function."""
        search = self._loader.path_dwim_relative_stack
        host = of_plugin(self, variables, lambda path: search(variables["ansible_search_path"], "files", path))
        per_host = kwargs.pop("per_host", {})
        given = inputs.of_task(host, kwargs, per_host)
        try:
            return [_plain(function(term)(host, **given) or {}) for term in terms]
        except KubeopsError as error:
            raise AnsibleLookupError(_message(error)) from None


def _message(error: KubeopsError) -> str:
    """A lookup has no result for the key rule, so the message names it."""
    rule = error.rule if isinstance(error, Refusal) else ""
    return f"Refused by rule {rule}: {error}" if rule and f"by rule {rule}" not in error.what else str(error)


def _plain(options: Mapping[str, Any]) -> dict[str, Any]:
    """The options as a module receives them. Before ansible-core 2.19, only literals survive a template."""
    found: dict[str, Any] = json.loads(json.dumps(options, default=_literal))
    return {name: value for name, value in found.items() if value is not None}


def _literal(value: Any) -> Any:
    """What is neither a mapping nor a date is a string encrypted with ansible-vault."""
    if isinstance(value, Mapping):
        return dict(value)
    return value.isoformat() if isinstance(value, date) else str(value)
