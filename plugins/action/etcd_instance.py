# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Controller side of etcd_instance: prints a failure's lines as they are, and its log only with -v."""

from __future__ import annotations

from ..plugin_utils._run.several_lines import ShownAction


class ActionModule(ShownAction):
    """Runs the module on the node."""

    MODULE = "kubeops.cluster.etcd_instance"
