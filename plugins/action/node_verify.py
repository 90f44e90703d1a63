# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Controller side of node_verify: prints its findings so that people can read them."""

from __future__ import annotations

from ..plugin_utils._run import several_lines


class ActionModule(several_lines.ShownAction):
    """Runs the module on the node, and prints its table."""

    MODULE = "kubeops.cluster.node_verify"
