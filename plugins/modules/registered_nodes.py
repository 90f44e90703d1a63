#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Entry point of the module registered_nodes."""

from __future__ import annotations

DOCUMENTATION = r"""
module: registered_nodes
short_description: List the nodes of a cluster (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - For a comparison with the inventory, also with thousands of nodes. M(kubeops.cluster.cluster_facts) returns more.
  - Run it on a control plane.
extends_documentation_fragment: kubeops.cluster.attributes.reads
options: {}
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import clock
from ..module_utils._core.module_call import run_module
from ..module_utils._health.verify import probe
from ..module_utils._health.verify.model import unfinished
from ..module_utils._health.windows import network as windows
from ..module_utils._kube.api import admin


def run(_module: AnsibleModule) -> dict[str, Any]:
    """Ask this control plane's own API server."""
    with admin() as client:
        client.require_healthy()
        nodes = probe.nodes(client)
    addresses = {name: node.address for name, node in nodes.items()}
    interrupted = [*unfinished(nodes, clock.now()), *windows.unfinished(nodes, clock.now())]
    return {"changed": False, "nodes": addresses, "unfinished": interrupted}


def main() -> None:
    """Entry point."""
    run_module(AnsibleModule({}, supports_check_mode=True), run)


if __name__ == "__main__":
    main()
