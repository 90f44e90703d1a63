# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ansible automatically loads the callbacks next to a playbook, in the order of their names. This one must be first."""

from __future__ import annotations

from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.cache.callback import CacheCallback, enable

enable()


class CallbackModule(CacheCallback):
    """The name that Ansible looks for."""
