# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The certificate_metrics filter."""

from __future__ import annotations

DOCUMENTATION = r"""
name: certificate_metrics
short_description: Format a node's certificates as Prometheus metrics (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - One C(kubeops_certificate_not_after_timestamp_seconds) and one C(kubeops_certificate_verdict) for each entry, and
    C(kubeops_certificate_checked_timestamp_seconds).
positional: checked_at
options:
  _input:
    description: RV(kubeops.cluster.cert_check#module:certificates).
    type: list
    elements: dict
    required: true
  checked_at:
    description: When the certificates were checked, in seconds since the epoch.
    type: float
    required: true
  labels:
    description: Labels to add to every metric, such as the cluster and the host.
    type: dict
    default: {}
"""

from typing import Any, Callable

from ..module_utils._pki.metrics import metrics


class FilterModule:
    """Ansible's registry of filters."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Filters by name."""
        return {"certificate_metrics": metrics}
