# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The confirmation that init and join need before they reset a former cluster member."""

from __future__ import annotations

from typing import TYPE_CHECKING

from .._core.plan import Plan, refuse
from . import identity, plan

if TYPE_CHECKING:
    from .._core.node_model import Kubernetes


def require_confirmation(observed: Kubernetes, planned: Plan, confirm: str, cluster_name: str) -> None:
    """Raise Refusal when a node that was a member of a cluster would be reset, unless that was confirmed."""
    if plan.empties(planned):
        refuse(plan.refuse_unconfirmed(observed, confirm, cluster_name, identity.here(cluster_name)))
