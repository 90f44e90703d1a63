#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Entry point of the module patch_facts."""

from __future__ import annotations

DOCUMENTATION = r"""
module: patch_facts
short_description: Find newer packages for a node, and reasons for a reboot (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Lists the packages that M(kubeops.cluster.newest_packages) would upgrade. Installs nothing. With apt, it refreshes
    a copy of the package lists.
  - C(unknown) says why that list may be incomplete. C(runtime) has the versions that the repositories offer for the
    installed container runtime.
  - A reboot is needed if F(/run/reboot-required) exists, if a kernel was installed since the last boot, or if
    C(needrestart) or C(dnf needs-restarting) is installed and says so. Updates from before the last boot are ignored.
options:
  packages:
    description: Whether to look for packages.
    type: bool
    default: true
  reboot:
    description: Whether to check if the node needs a reboot.
    type: bool
    default: true
  keep:
    description: As O(kubeops.cluster.newest_packages#module:keep).
    type: list
    elements: str
    default: []
  keep_minor:
    description: As O(kubeops.cluster.newest_packages#module:keep_minor).
    type: list
    elements: str
    default: []
  proxies:
    description: Environment variables for the package manager, such as C(https_proxy).
    type: dict
    default: {}
extends_documentation_fragment:
  - kubeops.cluster.attributes.reads
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import files, paths
from ..module_utils._core.module_call import run_module
from ..module_utils._core.runner import Runner
from ..module_utils._host import reboot
from ..module_utils._host.kernel import probe, swap
from ..module_utils._host.packages import pending
from ..module_utils._host.packages.fetch import through
from ..module_utils._host.systemd import environment

KUBELET_ENVIRONMENT = ("/etc/default/kubelet", "/etc/sysconfig/kubelet")


def run(module: AnsibleModule) -> dict[str, Any]:
    """Observe what patching would change on this node."""
    runner, params = Runner(module), module.params
    found: dict[str, Any] = {"packages": [], "unknown": "", "runtime": {}, "warnings": []}
    if params["packages"]:
        with through(params["proxies"]):
            found = dict(pending.look(runner, params["keep"], params["keep_minor"]))
    after_reboot = {"swap": swap_after_reboot(), "kernels": reboot.kernels(found["packages"])}
    reasons = reboot.reasons(runner) if params["reboot"] else []
    return {"changed": False, "reboot": reasons, **after_reboot, **found}


def swap_after_reboot() -> list[str]:
    """Swap that would keep the kubelet from starting."""
    texts = (files.read_text(path) or "" for path in (paths.KUBELET_FLAGS, *KUBELET_ENVIRONMENT))
    flags = [flag for text in texts for flag in environment.flags_in(text)]
    return list(swap.stops_kubelet(probe.read_swap(), "\n".join([files.read_text(paths.KUBELET_CONFIG) or "", *flags])))


def main() -> None:
    """Entry point."""
    options = {
        "packages": {"type": "bool", "default": True},
        "reboot": {"type": "bool", "default": True},
        "keep": {"type": "list", "elements": "str", "default": []},
        "keep_minor": {"type": "list", "elements": "str", "default": []},
        "proxies": {"type": "dict", "default": {}},
    }
    run_module(AnsibleModule(options, supports_check_mode=True), run)


if __name__ == "__main__":
    main()
