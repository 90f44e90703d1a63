# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module control_plane_version."""

from __future__ import annotations

DOCUMENTATION = r"""
module: control_plane_version
short_description: Change versions of static pods for a trial upgrade, its rollback, or an etcd patch (internal)
version_added: 1.1.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Makes the version changes of C(upgrade_cluster) that C(kubeadm upgrade) cannot make.
  - Pulls missing images first. Then it replaces one manifest at a time, and waits until the component is healthy.
  - Does not check whether the cluster can spare the components. The role does that.
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
options:
  state:
    description:
      - V(observed) only reads versions.
      - V(trial) runs the API server, controller manager and scheduler of O(version). A new minor version emulates the
        previous one.
      - V(rolled_back) restores the manifests from before a trial.
      - V(etcd_patched) upgrades etcd to the image tag O(version), if it runs an older patch of that minor version.
      - V(etcd_unpinned) removes etcd's image tag from the cluster's ClusterConfiguration.
    type: str
    choices: [observed, trial, rolled_back, etcd_patched, etcd_unpinned]
    default: observed
  version:
    description: Kubernetes version for V(trial), or etcd's image tag for V(etcd_patched).
    type: str
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._core.plan import Plan
from ..module_utils._core.runner import Runner
from ..module_utils._kubeadm import journal, upgrade_manifests

LOCK_SECONDS = 1200


def main() -> None:
    """Parse options and run."""
    states = ["observed", "trial", "rolled_back", "etcd_patched", "etcd_unpinned"]
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "choices": states, "default": "observed"},
            "version": {"type": "str"},
        },
        required_if=[("state", "trial", ["version"]), ("state", "etcd_patched", ["version"])],
        supports_check_mode=True,
    )
    run_module(module, ensure)


def ensure(module: AnsibleModule) -> dict[str, Any]:
    """Plan and act while holding the node's lock."""
    state = module.params["state"]
    if state == "observed":
        return {"changed": False, **upgrade_manifests.observe()}
    with journal.exclusive(LOCK_SECONDS):
        planned = _plan(state, module.params["version"])
        if not module.check_mode:
            upgrade_manifests.act(Runner(module), planned, roll_back=state != "rolled_back")
        return planned.as_result()


def _plan(state: str, version: str) -> Plan:
    if state == "trial":
        return upgrade_manifests.plan_trial(f"v{version.lstrip('v')}")
    if state == "etcd_patched":
        return upgrade_manifests.plan_etcd_patch(version)
    return upgrade_manifests.plan_rollback() if state == "rolled_back" else upgrade_manifests.plan_unpin()


if __name__ == "__main__":
    main()
