#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin of the same name."""

from __future__ import annotations

DOCUMENTATION = r"""
module: windows_join
short_description: Join a Windows node to its cluster with kubeadm (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Used by the role P(kubeops.cluster.windows_worker#role), which prepares the node first.
  - As with M(kubeops.cluster.kubeadm_join), a healthy control plane creates a short-lived bootstrap token for this
    node. The token is revoked after the join, even if the join fails. M(kubeops.cluster.windows_kubeadm) runs kubeadm.
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
  - kubeops.cluster.kubeadm.node
options:
  role:
    description: Role of the node.
    type: str
    choices: [worker]
    required: true
  programs:
    description: Versions of C(kubelet) and C(kubeadm) on the node. Neither may be newer than the API servers.
    type: dict
    required: true
  left_behind:
    description: Whether an earlier join was interrupted. If so, C(kubeadm reset) runs first.
    type: bool
    default: false
  extra:
    description: Additional kubeadm settings, by document kind. Only C(JoinConfiguration) is used.
    type: dict
    default: {}
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""
