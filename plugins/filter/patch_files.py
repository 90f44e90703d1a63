# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Turns a directory of kubeadm patches into files for the nodes."""

from __future__ import annotations

DOCUMENTATION = r"""
name: patch_files
short_description: kubeadm patches as entries for managed_files (compatibility)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Reads the patches on the controller. Their directory on the node is named after a hash of names and contents, so it
    never contains outdated patches.
  - Files that kubeadm does not treat as patches, such as C(README.md), are skipped.
positional: directory
options:
  _input:
    description: Paths of the patches on the controller.
    type: list
    elements: str
    required: true
  directory:
    description: Parent directory on the node.
    type: str
    required: true
extends_documentation_fragment: kubeops.cluster.compatibility
"""

EXAMPLES = r"""
- name: Patches
  kubeops.cluster.managed_files:
    files: "{{ query('ansible.builtin.fileglob', 'patches/*') | kubeops.cluster.patch_files('/etc/kubernetes') }}"
"""

RETURN = r"""
_value:
  description: C(path), C(content) and C(mode) of each file.
  type: list
  elements: dict
"""

from typing import Any, Callable

from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create.patch_files import patch_files


class FilterModule:
    """Filters of this file."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return them by name."""
        return {"patch_files": patch_files}
