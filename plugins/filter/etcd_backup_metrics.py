# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter that formats a backup's Prometheus metrics."""

from __future__ import annotations

DOCUMENTATION = r"""
name: etcd_backup_metrics
short_description: Format the metrics of an etcd backup for Prometheus (compatibility)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - For a successful backup, returns C(kubeops_etcd_backup_last_success_timestamp_seconds), C(_size_bytes),
    C(_duration_seconds) and C(_revision). After a test restore, also C(_restore_seconds) and
    C(_data_age_when_proven_seconds).
  - For any snapshot, returns C(kubeops_etcd_backup_last_timestamp_seconds), and C(_unproven) and C(_quorum_lost), which
    are 0 or 1. Write these to a separate file, so that the metrics of the last success are kept.
options:
  _input:
    description: RV(kubeops.cluster.etcd_snapshot#module:manifest).
    type: dict
    required: true
  success:
    description: Whether to return the metrics for a successful backup, or those for any snapshot.
    type: bool
    default: true
extends_documentation_fragment: kubeops.cluster.compatibility
"""

EXAMPLES = r"""
- name: Show the metric
  ansible.builtin.debug:
    msg: "{{ taken.manifest | kubeops.cluster.etcd_backup_metrics }}"

- name: Show the metrics for any snapshot, tested or not
  ansible.builtin.debug:
    msg: "{{ taken.manifest | kubeops.cluster.etcd_backup_metrics(success=false) }}"
"""

RETURN = r"""
_value:
  description: Content of the file for the node exporter's textfile collector.
  type: str
"""

from typing import Any, Callable

from ..module_utils._etcd.ship import status


class FilterModule:
    """Ansible's registry of filters."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Filters by name."""
        return {"etcd_backup_metrics": status.metrics}
