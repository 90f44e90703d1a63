# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Cluster-wide Pod Security defaults as the file the API server reads."""

from __future__ import annotations

DOCUMENTATION = r"""
name: pod_security_admission
short_description: AdmissionConfiguration with Pod Security defaults (compatibility)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Writes the file described in
    U(https://kubernetes.io/docs/tasks/configure-pod-container/enforce-standards-admission-controller/).
  - C(kube-system) is always exempt, because the network plugin and kube-proxy run there with the node's privileges.
options:
  _input:
    description: >-
      C(enforce), C(audit), C(warn) (each C(privileged), C(baseline) or C(restricted)), their C(*-version), and
      C(exemptions) with C(namespaces), C(usernames), C(runtimeClasses).
    type: dict
    required: true
extends_documentation_fragment: kubeops.cluster.compatibility
"""

EXAMPLES = r"""
- name: Show the file
  ansible.builtin.debug:
    msg: "{{ {'enforce': 'baseline'} | kubeops.cluster.pod_security_admission }}"
"""

RETURN = r"""
_value:
  description: JSON text.
  type: str
"""

from typing import Any, Callable

from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create.pod_security_admission import (
    pod_security_admission,
)


class FilterModule:
    """Filters of this file."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return them by name."""
        return {"pod_security_admission": pod_security_admission}
