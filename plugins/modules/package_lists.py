#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module package_lists."""

from __future__ import annotations

DOCUMENTATION = r"""
module: package_lists
short_description: Renew signing keys of package repositories, then read the package lists (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Compares the signing keys of the repositories that this collection configured (C(kubeops-*)) with the published
    ones, and replaces keys that are missing, different, or expire earlier. Then it refreshes the package lists of all
    repositories, with apt or dnf.
  - The key of an unmanaged apt source of Kubernetes is replaced only by the same key with a later expiry date. Sources
    of the retired repositories C(apt.kubernetes.io) and C(yum.kubernetes.io) are disabled, with a backup.
  - A key that cannot be renewed and a list that cannot be read are warnings.
  - Keys are read over https or from a file. With dnf, rpm's imported copy of a republished key is removed too.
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
from ..module_utils._host.packages import refresh
from ..module_utils._host.packages.fetch import through


def run(module: AnsibleModule) -> dict[str, Any]:
    """Observe, plan, replace keys, read lists."""
    params = module.params
    with through(params["proxies"]):
        lists = refresh.Refresh.from_params(Runner(module), params, module.check_mode)
        return lists.run([], read=True)


def main() -> None:
    """Entry point."""
    run_module(AnsibleModule(refresh.OPTIONS, supports_check_mode=True), run)


if __name__ == "__main__":
    main()
