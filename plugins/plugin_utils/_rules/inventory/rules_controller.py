# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rules about the machine or container that runs Ansible (pure)."""

from __future__ import annotations

from collections.abc import Iterator

from ....module_utils._core.finding import ERROR, Finding
from ....module_utils._version.version import numbers

OLDEST_CORE = (2, 16)  # as requires_ansible in meta/runtime.yml, about which Ansible only warns


def check(ansible_core: str) -> Iterator[Finding]:
    """AWX's default execution environment may have an older ansible-core than the collection needs."""
    if ansible_core and numbers(ansible_core) < OLDEST_CORE:
        yield Finding(
            "controller.ansible_core",
            ERROR,
            f"this is ansible-core {ansible_core}, and the collection needs {OLDEST_CORE[0]}.{OLDEST_CORE[1]} or newer",
            "upgrade ansible-core; in AWX, use another execution environment (configure_awx_image, docs/awx.md)",
        )
