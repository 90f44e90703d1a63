#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Entry point of the module packages."""

from __future__ import annotations

DOCUMENTATION = r"""
module: packages
short_description: Install packages in the wanted versions, with apt or dnf (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Compares installed packages with the wanted ones. If some are missing, it configures their repository, renews
    signing keys, reads package lists, and installs them.
  - Before it reads package lists, it disables sources of the retired repositories C(apt.kubernetes.io) and
    C(yum.kubernetes.io), and keeps a backup of their files.
  - If everything is installed, no repository is contacted, unless a signing key expires within 30 days.
  - Waits up to five minutes for another apt. Held packages stay held, even if the run is killed.
options:
  packages:
    description: Wanted packages.
    type: list
    elements: dict
    required: true
    suboptions:
      name:
        description: Name, as the package manager takes it. For apt it may have an exact version, as in
          C(docker-ce=5:29.1.0-1).
        type: str
        required: true
      dnf_name:
        description: Package name for dnf, if it differs.
        type: str
        default: ""
      version:
        description: Version without the revision that a distribution adds. Without it, any version will do.
        type: str
        default: ""
      prefer:
        description: Without a version, a missing package is installed in the first of these that a repository has.
          C(2.3) stands for the newest 2.3. If there is none of them, the package manager chooses.
        type: list
        elements: str
        default: []
      newest:
        description: For a package without a version. If any package has to be installed or downloaded, this one is
          upgraded along with it, to the newest release in the repositories. O(replace) must allow that.
        type: bool
        default: false
      state:
        description: V(downloaded) only downloads the package, so that it can be installed later without its repository.
          This does not count as a change.
        type: str
        choices: [present, downloaded]
        default: present
      deb:
        description: File that apt installs for this package, as an https URL or a path on the node.
        type: str
        default: ""
  hold:
    description: Packages that updates of the system must not change. With dnf, O(repository) excludes them.
    type: list
    elements: str
    default: []
  replace:
    description: Which installed versions may be replaced by the wanted one. The module refuses to replace others.
    type: str
    choices: [nothing, older, any]
    default: nothing
  repository:
    description: Repository to configure, unless another apt source already has it.
    type: dict
    suboptions: &repository
      name:
        description: Name of its file.
        type: str
        required: true
      url:
        description: URL. C({format}) in it stands for C(deb) or C(rpm).
        type: str
        required: true
      title:
        description: Description, for dnf.
        type: str
        default: ""
      suite:
        description: Suite, for apt.
        type: str
        default: /
      components:
        description: Components, for apt.
        type: str
        default: ""
      signed_by:
        description: File for the signing key, with apt.
        type: path
        default: ""
      gpgkey:
        description: URL of the signing key, for dnf. C({format}) stands for C(rpm).
        type: str
        default: ""
  fallback:
    description: What to do if no repository of the node has a package.
    type: dict
    suboptions:
      package:
        description: Name of that package.
        type: str
        required: true
      repository:
        description: Repository to add.
        type: dict
        suboptions: *repository
      deb:
        description: File that apt installs instead, as an https URL.
        type: str
        default: ""
      advice:
        description: Advice for the error if there is neither.
        type: str
        default: ""
  read_lists:
    description: Whether to configure O(repository), renew keys and read package lists. If not, only packages that are
      already downloaded, or that are in the present lists, can be installed.
    type: bool
    default: true
  services:
    description: Whether the installation may start and restart services. dnf ignores this.
    type: bool
    default: true
  program:
    description: Program that must have a certain version after the installation.
    type: dict
    suboptions:
      name:
        description: Name of the program. It is called with C(--version).
        type: str
        required: true
      version:
        description: Text that its output must contain.
        type: str
        required: true
  advice:
    description: Advice for errors about versions.
    type: str
    default: ""
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
  - kubeops.cluster.repositories
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._modules import packages


def main() -> None:
    """Entry point."""
    run_module(AnsibleModule(packages.OPTIONS, supports_check_mode=True), packages.run)


if __name__ == "__main__":
    main()
