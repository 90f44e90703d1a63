# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An input of this run."""

from __future__ import annotations

DOCUMENTATION = r"""
name: run_input
short_description: Read a variable unless it comes from the inventory (internal)
version_added: 1.2.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Returns extra variables and variables of the play. An inventory may use a name such as C(node) for something else.
options:
  _terms:
    description: Names of variables.
    type: list
    elements: str
    required: true
"""

from typing import Any

from ansible.plugins.lookup import LookupBase
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.run_inputs import is_given


class LookupModule(LookupBase):
    """See DOCUMENTATION."""

    def run(self, terms: list[str], variables: dict[str, Any] | None = None, **kwargs: Any) -> list[Any]:
        """Return the values."""
        known = variables or {}
        return [self._templar.template(known[name]) for name in terms if is_given(known, name)]
