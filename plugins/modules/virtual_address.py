#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module virtual_address."""

from __future__ import annotations

DOCUMENTATION = r"""
module: virtual_address
short_description: Hand the virtual address of this load balancer to another one (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Stops keepalived before the host reboots or leaves. Another load balancer then takes the virtual address.
  - New connections are kept away for a moment before that, so that requests under way can end. Clients that connect
    meanwhile are served by the next holder, about a second later. This needs C(nft) or C(iptables) on the host.
  - A host without keepalived is left as it is.
extends_documentation_fragment: kubeops.cluster.attributes.changes
seealso:
  - module: kubeops.cluster.load_balancer
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._core.runner import Runner
from ..module_utils._network.load_balancer import handover


def main() -> None:
    """Run."""
    run_module(AnsibleModule(argument_spec={}, supports_check_mode=True), ensure)


def ensure(module: AnsibleModule) -> dict[str, Any]:
    """Observe, plan, act."""
    runner = Runner(module)
    planned = handover.plan(runner)
    if planned.changed and not module.check_mode:
        handover.hand_over(runner)
    return planned.as_result()


if __name__ == "__main__":
    main()
