#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module managed_files."""

from __future__ import annotations

DOCUMENTATION = r"""
module: managed_files
short_description: Write files and restart the services that use them, as one transaction (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Observes all files and units, plans, validates all new contents, writes every file atomically,
    then reloads or restarts the units whose files changed.
  - If a write or a restart fails, the previous files are restored, the units are restarted with them, and the module
    fails with the end of the unit's journal.
  - A unit that is older than one of its files is restarted too. This completes a run that was interrupted between
    writing and restarting.
  - A changed file in C(logind.conf.d) reloads logind.
options:
  files:
    description: The files.
    type: list
    elements: dict
    required: true
    suboptions:
      path:
        description: Absolute path. Missing parent directories are created with mode C(0755).
        type: path
        required: true
      content:
        description:
          - The whole new content, UTF-8.
          - Never logged. It appears in diffs unless O(files[].secret) is true.
        type: str
        default: ''
      block:
        description: Whether O(files[].content) is only a block of the file, between the lines
          C(# BEGIN kubeops.cluster) and C(# END kubeops.cluster). The rest of the file stays.
        type: bool
        default: false
      format:
        description: With V(json) and V(toml), a file that differs only in the order of its keys is not rewritten.
        type: str
        choices: [text, json, toml]
        default: text
      unordered_lists:
        description: Top-level keys of lists whose order is ignored too. Only for the formats V(json) and V(toml).
        type: list
        elements: str
        default: []
      mode:
        description: Permissions, as octal digits in a string.
        type: str
        default: '0644'
      state:
        description: Whether the file must exist with this content or must not exist.
        type: str
        choices: [present, absent]
        default: present
      secret:
        description: Whether the content is a secret. It is then masked in diffs, errors and results.
        type: bool
        default: false
      validate:
        description:
          - Command that must exit with 0 for the new content; C(%s) stands for a private copy of it.
          - It runs without a shell, before any file is written, and in check mode too. Where the command
            is not installed yet, check mode warns and goes on.
        type: str
        default: ''
      backup:
        description: Whether to keep a backup of a replaced or removed file in C(/var/lib/kubeops/backups).
        type: bool
        default: true
  program:
    description: A Python zip application that needs cryptography. Check mode compares only its interpreter.
    type: dict
    suboptions:
      path:
        description: Its absolute path.
        type: path
        required: true
      content:
        description: Its content in Base64.
        type: str
        default: ""
  prune:
    description:
      - Absolute glob patterns. Matching files that are not in O(files) and whose first line carries
        C(Managed by kubeops.cluster) are removed.
    type: list
    elements: str
    default: []
  services:
    description: systemd units that depend on the files.
    type: list
    elements: dict
    default: []
    suboptions:
      name:
        description: Unit name; C(.service) may be left out.
        type: str
        required: true
      state:
        description:
          - What is done when a file changed. A unit that is not active is started too.
          - V(reported) restarts nothing. If the unit must be started or restarted, also because its binary was
            replaced, RV(restarts_due) lists it. A later task can then restart it, such as
            M(kubeops.cluster.runtime_restart) with C(throttle).
          - V(untouched) neither starts nor restarts the unit, and does not list it.
        type: str
        choices: [restarted, reloaded, reported, untouched]
        default: restarted
      when_changed:
        description: Paths that this unit depends on. Empty means all files of this call.
        type: list
        elements: path
        default: []
      enabled:
        description: Whether the unit starts at boot. Left as it is when not given.
        type: bool
      start:
        description: Whether to start, or report, a unit that is not active. Units that do not start because of their
          own conditions are left alone.
        type: bool
        default: true
      optional:
        description: Whether to skip a unit that is not installed.
        type: bool
        default: false
  runtime:
    description:
      - A container runtime whose configuration file is in O(files). If that file changes, the runtime tests it first,
        in check mode too. For containerd, a second instance with private directories must load CRI.
      - Removing a runtime handler that pods on the node use is refused.
    type: dict
    suboptions:
      name:
        description: The runtime.
        type: str
        required: true
        choices: [containerd, crio, docker]
      must_apply:
        description: The settings that must take effect, each as the list of its keys.
        type: list
        elements: list
        default: []
      adoption:
        description: For a file that someone else wrote, whether settings that protect something may be lost.
        type: str
        choices: [refuse, accept]
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

RETURN = r"""
restarts_due:
  description: Units with the state V(reported) that are stopped, or run with outdated files.
  returned: success
  type: list
  elements: str
"""

from ..module_utils._core.module_call import run_module
from ..module_utils._core.private_module import PrivateModule
from ..module_utils._modules import managed_files


def main() -> None:
    """Entry point."""
    run_module(PrivateModule(managed_files.OPTIONS, supports_check_mode=True), managed_files.run)


if __name__ == "__main__":
    main()
