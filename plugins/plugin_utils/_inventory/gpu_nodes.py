# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which nodes get NVIDIA's container toolkit, and from where (pure)."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING

from ...module_utils._host import nvidia
from ...module_utils._host.runtime import handlers

if TYPE_CHECKING:
    from ...module_utils._core.node_model import Nvidia

REPOSITORY = "node_prep_nvidia_repository"
URL = "https://nvidia.github.io/libnvidia-container"


def has_nvidia(runtimes: object) -> bool:
    """Whether a value of kubeops_node_runtimes lists nvidia. Preflight reports an invalid value."""
    try:
        return any(handler.name == handlers.NVIDIA for handler in handlers.parse(runtimes))
    except ValueError:
        return False


def toolkit_source(found: Nvidia, package_source: object) -> str:
    """Where the node gets its toolkit; empty if the installed one is left as it is.

    A toolkit stays with the source that it came from, so that a bundle never overwrites the files of a package.
    """
    wanted = nvidia.FROM_BUNDLE if package_source == "bundle" else nvidia.FROM_REPOSITORY
    return wanted if found["toolkit"] in ("", wanted) and not found["operator"] else ""


def repository(given: object) -> tuple[str, str]:
    """The URL and the signing key, from the value of node_prep_nvidia_repository."""
    settings = given if isinstance(given, Mapping) else {}
    url = str(settings.get("url") or URL).rstrip("/")
    return url, str(settings.get("key") or f"{url}/gpgkey")
