# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Proxies as the environment of a task."""

from __future__ import annotations

DOCUMENTATION = r"""
name: proxy_environment
short_description: Proxies as the environment of a task (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Ansible passes a task's environment on a command line on the node, where every user can read it. So values with
    credentials (containing C(@)) are omitted. Empty values are omitted too.
positional: https_proxy, no_proxy
options:
  _input:
    description: URL of the proxy for HTTP.
    type: str
    required: true
  https_proxy:
    description: URL of the proxy for HTTPS.
    type: str
    required: true
  no_proxy:
    description: Comma-separated hosts and networks that bypass the proxy.
    type: str
    required: true
"""

from typing import Any, Callable

from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.proxy_environment import proxy_environment


class FilterModule:
    """Filters of this file."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return them by name."""
        return {"proxy_environment": proxy_environment}
