# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ansible automatically loads the callbacks next to a playbook."""

from __future__ import annotations

from ansible_collections.kubeops.cluster.plugins.plugin_utils._output.result_callback import ResultCallback


class CallbackModule(ResultCallback):
    """The name that Ansible looks for."""
