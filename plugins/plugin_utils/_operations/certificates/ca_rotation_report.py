# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The CA rotation report, for use in Jinja."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ....module_utils._operations.ca_rotation import report


def ca_rotation_report(
    started: Mapping[str, Any],
    hostvars: Mapping[str, Mapping[str, Any]],
    variable: str,
    groups: Mapping[str, Sequence[str]],
    took_part: Sequence[str],
    nodes: Sequence[Mapping[str, Any]],
) -> dict[str, Any]:
    """The stage of each host in a CA rotation, and what prevents the next one."""
    control_planes = groups.get("control_plane", [])
    hosts = [*control_planes, *groups.get("workers", [])]
    results = {host: hostvars[host].get(variable) or {} for host in hosts if host in took_part}
    left_out = [host for host in hosts if host not in took_part]
    return report.report(started, results, control_planes, left_out, nodes)
