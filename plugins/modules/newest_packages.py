#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Entry point of the module newest_packages."""

from __future__ import annotations

DOCUMENTATION = r"""
module: newest_packages
short_description: Upgrade the packages of the operating system, with apt or dnf (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Renews signing keys, reads package lists, and upgrades all packages to the newest versions of the node's
    repositories. Configuration files that were changed stay.
  - Held packages, such as those of Kubernetes, and packages in O(keep) stay as they are.
options:
  keep:
    description: Names of packages that stay as they are. C(*) stands for any text.
    type: list
    elements: str
    default: []
  keep_minor:
    description: Names of packages that get only patch releases of their installed minor version. The module warns if a
      newer minor version is available.
    type: list
    elements: str
    default: []
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
  - kubeops.cluster.repositories
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._core.runner import Runner
from ..module_utils._host.packages import newest, refresh
from ..module_utils._host.packages.fetch import through

OPTIONS: dict[str, Any] = {
    "keep": {"type": "list", "elements": "str", "default": []},
    "keep_minor": {"type": "list", "elements": "str", "default": []},
    **refresh.OPTIONS,
}


def run(module: AnsibleModule) -> dict[str, Any]:
    """Renew keys, read lists, upgrade."""
    runner, params = Runner(module), module.params
    with through(params["proxies"]):
        lists = refresh.Refresh.from_params(runner, params, module.check_mode).run([], read=True)
        result = newest.upgrade(runner, params["keep"], module.check_mode, params["keep_minor"]).as_result()
    return {
        **result,
        "changed": result["changed"] or lists["changed"],
        "plan": lists["plan"] + result["plan"],
        "diff": lists["diff"],
        "warnings": lists["warnings"] + result["warnings"],
    }


def main() -> None:
    """Entry point."""
    run_module(AnsibleModule(OPTIONS, supports_check_mode=True), run)


if __name__ == "__main__":
    main()
