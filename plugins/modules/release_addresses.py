#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module release_addresses: frees leaked pod addresses."""

from __future__ import annotations

DOCUMENTATION = r"""
module: release_addresses
short_description: Release the IP addresses of pods that no longer exist (internal)
version_added: 1.2.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Removes the pod network's C(host-local) reservations whose sandbox the container runtime does not know, and whose
    address no process has. The files are kept in C(/var/lib/kubeops/backups).
  - Checks twice, ten seconds apart, so that a starting pod keeps its address. Fails if the runtime is not responding.
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._host.runtime import cri
from ..module_utils._operations.release_addresses import release


def run(module: AnsibleModule) -> dict[str, Any]:
    """Return the module's result."""
    released = release(cri.local(), module.check_mode)
    diff = {"before": "".join(f"{address}\n" for address in released), "after": ""}
    return {"changed": bool(released), "released": released, "diff": diff}


def main() -> None:
    """Entry point."""
    run_module(AnsibleModule({}, supports_check_mode=True), run)


if __name__ == "__main__":
    main()
