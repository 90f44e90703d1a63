#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The kubeadm_validate module: has kubeadm validate the desired configuration."""

from __future__ import annotations

DOCUMENTATION = r"""
module: kubeadm_validate
short_description: Validate the kubeadm configuration before anything is changed (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Runs C(kubeadm config validate) if the node has kubeadm in the wanted version, and fails with what it rejects.
    Otherwise it does nothing.
  - On a running control plane node, it also refuses encryption at rest if the C(EncryptionConfiguration) is missing.
extends_documentation_fragment:
  - kubeops.cluster.attributes.reads
  - kubeops.cluster.kubeadm.cluster
  - kubeops.cluster.kubeadm.node
seealso:
  - module: kubeops.cluster.kubeadm_init
  - module: kubeops.cluster.preflight
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._core.private_module import PrivateModule
from ..module_utils._core.runner import Runner
from ..module_utils._kubeadm import argspec, command, config, encryption, journal, reconfigure


def main() -> None:
    """Parse options and run."""
    module = PrivateModule(
        argument_spec={
            "cluster": {"type": "dict", "required": True, "options": argspec.CLUSTER},
            "node": {"type": "dict", "required": True, "options": argspec.NODE},
        },
        supports_check_mode=True,
    )
    run_module(module, judged)


def judged(module: AnsibleModule) -> dict[str, Any]:
    """Validate only with the wanted kubeadm version, because other versions know other fields."""
    runner = Runner(module)
    cluster, node = argspec.cluster(module.params["cluster"]), argspec.node(module.params["node"])
    if cluster.encryption_file and reconfigure.own_version() and not journal.unfinished():
        encryption.require(cluster.encryption_file)
    if not runner.which("kubeadm"):
        return {"changed": False, "asked": False}
    installed = runner.run(["kubeadm", "version", "-o", "short"], check=False, timeout=30).stdout.strip()
    if installed != cluster.version:
        return {"changed": False, "asked": False}
    with command.config_file(config.dump(config.init_documents(cluster, node))) as path:
        command.validate(runner, path)
    return {"changed": False, "asked": True}


if __name__ == "__main__":
    main()
