# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Selects the CAs to rotate, for use in Jinja."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ....module_utils._operations.ca_rotation import report


def ca_rotation_start(
    control_planes: Sequence[str], hostvars: Mapping[str, Mapping[str, Any]], variable: str
) -> dict[str, Any]:
    """The CAs to rotate, and the control plane node that holds the new ones.

    A rotation that has begun is finished first. Until a node trusts the new CAs, further CAs that are due are added.
    """
    return report.start(control_planes, {host: hostvars[host].get(variable) or {} for host in control_planes})
