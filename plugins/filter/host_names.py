# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hosts that a variable names."""

from __future__ import annotations

DOCUMENTATION = r"""
name: host_names
short_description: Host names from a comma-separated string or a list (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - For variables such as C(node), which the command line gives as C(-e node=w3,w4) and a file as a list.
options:
  _input:
    description: A string or a list. An empty value gives an empty list.
    type: raw
    required: true
"""

from typing import Any, Callable

from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import named


class FilterModule:
    """Filters of this file."""

    def filters(self) -> dict[str, Callable[[Any], list[str]]]:
        """Return them by name."""
        return {"host_names": named}
