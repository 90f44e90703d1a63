# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The note on plugins that were released, and that the collection itself does not call."""

from __future__ import annotations


class ModuleDocFragment:
    """For plugins whose ``short_description`` ends with ``(compatibility)``."""

    DOCUMENTATION = r"""
options: {}
notes:
  - Kept for compatibility with existing playbooks. The collection's own roles do not call it. Do not use it in new
    playbooks.
"""
