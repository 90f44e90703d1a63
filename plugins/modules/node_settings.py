#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module node_settings: swap, kernel modules and sysctls in one call."""

from __future__ import annotations

DOCUMENTATION = r"""
module: node_settings
short_description: Swap, kernel modules and sysctls of a Kubernetes node (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Configures swap, kernel modules and sysctls, both in the running kernel and in the files that are read at boot.
  - A module that is built into the kernel, or that a container's host has loaded, counts as loaded.
  - Before it turns on C(net.ipv6.conf.all.forwarding), it sets C(accept_ra=2) on the interfaces that get their routes
    from router advertisements. Otherwise the kernel would delete these routes.
  - A sysctl that the kernel does not have or keeps read-only is refused by name before anything is changed,
    unless it is listed in O(optional_sysctls).
options:
  swap:
    description:
      - V(off) turns swap off and keeps it off after a reboot. On a node with swap, it comments swap out in
        C(/etc/fstab), masks C(swap.target), disables swap services such as dphys-swapfile and zramswap, and adds
        C(swapoff) to the start of the kubelet.
      - V(tolerate) leaves swap alone, and removes that mask and that C(swapoff). The kubelet must then run with
        C(failSwapOn) false
        (U(https://kubernetes.io/docs/concepts/cluster-administration/swap-memory-management/)).
    type: str
    choices: ['off', tolerate]
    default: 'off'
  modules:
    description: Kernel modules.
    type: list
    elements: str
    default: []
  autoloaded_modules:
    description: Kernel modules that are loaded, now and at boot, only if they are not loaded yet.
    type: list
    elements: str
    default: []
  sysctls:
    description: Keys and values, as sysctl(8) writes them.
    type: dict
    default: {}
  minimum_sysctls:
    description:
      - Keys that are raised to these numbers if they are lower, unless O(sysctls) has them. A read-only key is skipped
        with a warning. At boot, other files in C(sysctl.d) take precedence.
    type: dict
    default: {}
  optional_sysctls:
    description: Keys of O(sysctls) that are skipped, with a warning, if this kernel cannot set them.
    type: list
    elements: str
    default: []
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._modules import node_settings


def main() -> None:
    """Entry point."""
    run_module(AnsibleModule(node_settings.OPTIONS, supports_check_mode=True), node_settings.run)


if __name__ == "__main__":
    main()
