# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Downloads a file on the controller."""

from __future__ import annotations

from ansible.module_utils.urls import open_url

from ..._core.errors import KubeopsError


def fetch(url: str) -> bytes:
    """The content; raises KubeopsError."""
    try:
        # Ansible's own client: it honours the environment's proxies.
        with open_url(url, timeout=60) as answer:
            return bytes(answer.read())
    except OSError as error:
        raise KubeopsError(
            what=f"cannot download {url}", seen=str(error), fix="check the version, the URL and the proxy"
        ) from error
