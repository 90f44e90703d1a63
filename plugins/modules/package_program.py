#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Entry point of the module package_program."""

from __future__ import annotations

DOCUMENTATION = r"""
module: package_program
short_description: Extract a binary from a package without installing the package (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Downloads a package with apt or dnf, and writes its binary to a file. The installed version of the package is not
    changed.
  - An existing file is not replaced.
options:
  name:
    description: Name of the package, and of its binary in C(/usr/bin).
    type: str
    required: true
  version:
    description: Version without the revision that a distribution adds.
    type: str
    required: true
  repository:
    description: Repository for dnf that excludes the package.
    type: str
    default: ""
  path:
    description: File to write. Its directory must exist.
    type: path
    required: true
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._core.plan import Plan, Step
from ..module_utils._core.runner import Runner
from ..module_utils._host.packages.model import Package
from ..module_utils._host.packages.unpack import unpack

OPTIONS: dict[str, Any] = {
    "name": {"type": "str", "required": True},
    "version": {"type": "str", "required": True},
    "repository": {"type": "str", "default": ""},
    "path": {"type": "path", "required": True},
}


def run(module: AnsibleModule) -> dict[str, Any]:
    """Unpack it unless it is there."""
    name, version, path = module.params["name"], module.params["version"], module.params["path"]
    steps = () if Path(path).exists() else (Step("unpack", path, f"{name} {version} has not been extracted yet"),)
    if steps and not module.check_mode:
        unpack(Runner(module), Package(name, version), module.params["repository"], path)
    return Plan(steps=steps).as_result()


def main() -> None:
    """Entry point."""
    run_module(AnsibleModule(OPTIONS, supports_check_mode=True), run)


if __name__ == "__main__":
    main()
