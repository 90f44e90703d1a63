# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The identity under which helm on the controller uses the API. Audit logs show this name."""

from __future__ import annotations

from ..issue import Leaf

# kubeadm binds this group to cluster-admin: EnsureAdminClusterRoleBinding in cmd/kubeadm/app/phases/kubeconfig.
HELM_USER = Leaf("kubeops:helm", ("kubeadm:cluster-admins",))
