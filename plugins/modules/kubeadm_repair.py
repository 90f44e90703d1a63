# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The kubeadm_repair module: restores what a working control plane is missing."""

from __future__ import annotations

DOCUMENTATION = r"""
module: kubeadm_repair
short_description: Restore missing manifests, kubeconfigs and the Node object of a control plane node (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - A control plane node whose API server or etcd member works is part of its cluster, even if some of its files were
    deleted. This module regenerates a missing C(admin.conf) or C(kubelet.conf), and has the kubelet register its Node
    again if that was deleted.
  - If the RBAC binding for C(admin.conf) is missing too, it creates C(super-admin.conf), with which kubeadm restores
    it.
  - Regenerates static pod manifests that are missing or invalid, also while no API server responds. An invalid one is
    kept in C(/var/lib/kubeops/backups). etcd's manifest is regenerated only if the member still has its data.
  - Removes nothing, and skips workers.
  - Refuses if a kubeconfig is missing and the cluster CA key is not on the node (external CA).
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
  - kubeops.cluster.kubeadm.cluster
  - kubeops.cluster.kubeadm.node
  - kubeops.cluster.kubeadm.lock
seealso:
  - name: kubeadm init phase
    description: The phases that it runs.
    link: https://kubernetes.io/docs/reference/setup-tools/kubeadm/kubeadm-init-phase/
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from dataclasses import replace
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._core.plan import refuse, require_done
from ..module_utils._core.private_module import PrivateModule
from ..module_utils._core.runner import Runner
from ..module_utils._kubeadm import argspec, config, journal, lost_manifests, probe, repair


def ensure(module: AnsibleModule) -> dict[str, Any]:
    """Observe, plan, act, verify, while holding the node's lock."""
    runner, node = Runner(module), argspec.node(module.params["node"])
    cluster = argspec.cluster(module.params["cluster"])
    with journal.exclusive(module.params["lock_timeout"]):
        manifests = lost_manifests.observe(runner, probe.probe_kubernetes(runner), cluster, node)
        refuse(manifests.refusals)
        if manifests.changed and not module.check_mode:
            lost_manifests.act(runner, manifests.steps)
        planned = repair.observe(runner, node.name)
        refuse(planned.refusals)
        if planned.changed and not module.check_mode:
            repair.act(runner, planned, config.init_documents(cluster, node))
            require_done(
                repair.observe(runner, node.name),
                "the control plane is still incomplete after the repair",
                "check journalctl -u kubelet on this node, then run again",
            )
        return replace(planned, steps=(*manifests.steps, *planned.steps), diffs=manifests.diffs).as_result()


def main() -> None:
    """Entry point."""
    options = {
        "cluster": {"type": "dict", "required": True, "options": argspec.CLUSTER},
        "node": {"type": "dict", "required": True, "options": argspec.NODE},
        "lock_timeout": journal.LOCK_TIMEOUT,
    }
    run_module(PrivateModule(argument_spec=options, supports_check_mode=True), ensure)


if __name__ == "__main__":
    main()
