# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which hosts restart their container runtime together."""

from __future__ import annotations

from collections.abc import Collection, Sequence


def runtime_restart_batches(
    due: Sequence[str], members: Collection[str], control_planes: Collection[str], at_once: int = 10
) -> list[list[str]]:
    """Hosts that have not joined, then each control plane node, then the first worker, then at_once workers at a time.

    So a broken configuration affects only one node of the cluster. Raises ValueError if at_once is less than 1.
    """
    if at_once < 1:
        raise ValueError(f"at_once is {at_once}, but must be at least 1")
    workers = [host for host in due if host in members and host not in control_planes]
    rest = workers[1:]
    batches = [
        [host for host in due if host not in members],
        *([host] for host in due if host in members and host in control_planes),
        workers[:1],
        *(rest[start : start + at_once] for start in range(0, len(rest), at_once)),
    ]
    return [batch for batch in batches if batch]
