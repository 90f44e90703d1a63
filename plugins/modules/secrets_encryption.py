#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module secrets_encryption."""

from __future__ import annotations

DOCUMENTATION = r"""
module: secrets_encryption
short_description: Inspect and change encryption at rest on one control plane (internal)
version_added: 1.1.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Carries out the steps of the playbook C(encrypt_secrets), which decides their order across control planes. B(Used in
    another order, it can make Secrets unreadable.)
  - Keys are named C(PROVIDER:NAME). C(identity) stands for plain text.
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
options:
  state:
    description:
      - V(observed) returns RV(node), and RV(cluster) if requested.
      - V(exported) returns the secrets of O(names). Use it with C(no_log).
      - V(configured) restarts the API server with the keys O(names). It refuses to remove a key that etcd still uses.
      - V(recorded) adds the API server flag to the C(kubeadm-config) ConfigMap.
      - V(rewritten) rewrites Secrets until etcd has only the first key of O(names).
    type: str
    choices: [observed, exported, configured, recorded, rewritten]
    required: true
  cluster:
    description: Whether V(observed) also reads the cluster, including all Secrets in etcd.
    type: bool
    default: false
  names:
    description: Names of keys. The API server encrypts with the first.
    type: list
    elements: str
    default: []
  secrets:
    description: The secrets of keys that this node does not have yet, by name.
    type: dict
    default: {}
  checksum:
    description: For V(configured), the file's SHA-256 when it was observed. A file that has changed since is refused.
    type: str
    default: ""
  audited:
    description: Whether a new file is written as YAML, which tools for the CIS benchmark need.
    type: bool
    default: false
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

RETURN = r"""
node:
  description:
    - The Node's C(name), and the API server's C(address). C(enabled) is whether its manifest has the flag, and
      C(loaded) whether it runs with the current manifest and file.
    - C(keys) in the file, in order, their C(fingerprints), and the file's C(checksum).
  returned: state is observed
  type: dict
cluster:
  description:
    - The Nodes that are C(control_planes), the C(addresses) of all API servers, whether the flag is C(recorded) for
      kubeadm, and the number of C(secrets) in etcd by key.
  returned: state is observed, and O(cluster) is true
  type: dict
secrets:
  description: The secrets of the keys, by name.
  returned: state is exported
  type: dict
rewritten:
  description: Number of Secrets that had another key.
  returned: state is rewritten
  type: int
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import clock, files, paths
from ..module_utils._core.errors import Refusal
from ..module_utils._core.module_call import run_module
from ..module_utils._core.private_module import PrivateModule
from ..module_utils._core.runner import Runner
from ..module_utils._kube.api import ApiClient, admin
from ..module_utils._kubeadm import journal
from ..module_utils._operations.encryption import cluster, node

LOCK_SECONDS = 1200.0
READY_SECONDS = 30.0


def observed(module: AnsibleModule, api: ApiClient) -> dict[str, Any]:
    """Read this node, and the cluster if requested."""
    whole = {"cluster": cluster.observe(api)} if module.params["cluster"] else {}
    return {"changed": False, "node": node.observe(api), **whole}


def exported(module: AnsibleModule, _api: ApiClient) -> dict[str, Any]:
    """Return secrets for another control plane."""
    return {
        "changed": False,
        "secrets": {name: key for name, key in node.keys().items() if name in module.params["names"]},
    }


def configured(module: AnsibleModule, api: ApiClient) -> dict[str, Any]:
    """Restart the API server with other keys. etcd is read once more if it would lose one."""
    params = module.params
    if (files.sha256(paths.ENCRYPTION) or "") != params["checksum"]:
        raise Refusal(
            f"{paths.ENCRYPTION} was changed during this run",
            fix="make sure that nothing else changes it, then run again",
            rule="encryption_file_changed",
        )
    in_use = cluster.counted(api) if {*node.keys()} - {*params["names"]} else {}
    wanted = node.texts(params["names"], params["secrets"], in_use, audited=params["audited"])
    if not module.check_mode:
        node.restart(Runner(module), api, wanted)
    return {"changed": True}


def recorded(module: AnsibleModule, api: ApiClient) -> dict[str, Any]:
    """Add the flag to kubeadm's configuration."""
    if not module.check_mode:
        cluster.record(api)
    return {"changed": True}


def rewritten(module: AnsibleModule, api: ApiClient) -> dict[str, Any]:
    """Rewrite Secrets, and verify the result in etcd."""
    key = module.params["names"][0]
    if module.check_mode:
        count = sum(number for name, number in cluster.counted(api).items() if name != key)
    else:
        count = cluster.rewrite(api, key)
    return {"changed": bool(count), "rewritten": count}


STATES = {function.__name__: function for function in (observed, exported, configured, recorded, rewritten)}


def run(module: AnsibleModule) -> dict[str, Any]:
    """Take the node's lock first, because the module of a killed run may still be working."""
    with journal.exclusive(LOCK_SECONDS), admin() as api:
        if not clock.until(api.ready, READY_SECONDS):
            api.require_healthy()
        return STATES[module.params["state"]](module, api)


def main() -> None:
    """Entry point."""
    module = PrivateModule(
        argument_spec={
            "state": {"type": "str", "choices": list(STATES), "required": True},
            "cluster": {"type": "bool", "default": False},
            "names": {"type": "list", "elements": "str", "default": []},
            "secrets": {"type": "dict", "default": {}, "no_log": True},
            "checksum": {"type": "str", "default": ""},
            "audited": {"type": "bool", "default": False},
        },
        required_if=[("state", state, ["names"]) for state in ("configured", "rewritten")],
        supports_check_mode=True,
    )
    run_module(module, run)


if __name__ == "__main__":
    main()
