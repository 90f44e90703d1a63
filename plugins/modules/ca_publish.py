#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module ca_publish."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ca_publish
short_description: Publish the control plane's CAs in the cluster, and restart pods to load them (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Runs on the first healthy host of the group C(control_plane), and publishes the CAs in that host's files.
  - Updates C(cluster-info), which joining nodes trust, and C(extension-apiserver-authentication), which aggregated API
    servers trust, as O(stage) requires. Waits until the controller manager has updated C(kube-root-ca.crt), which pods
    trust, in every namespace.
  - During a CA rotation, it triggers one rolling restart of Deployments, DaemonSets and StatefulSets with a pod
    template annotation, because applications read the CA only at startup. O(at_once) workloads restart at the same
    time, those in kube-system first. A workload that was not ready before, and is not ready within a minute, is
    restarted too, but neither this run nor later runs of the rotation wait for it (RV(unready)). A warning lists the
    owners of other old pods with a service account token, such as Jobs, bare pods, and workloads with the strategy
    C(OnDelete).
  - Refuses a paused Deployment and a StatefulSet with a partition, because their pods would never be replaced.
extends_documentation_fragment: kubeops.cluster.attributes.reads
options:
  stage:
    description:
      - With V(published), the new CA must be published, and others may be. With V(withdrawn), only the CAs in the files
        may be published.
    type: str
    choices: [published, withdrawn]
    default: withdrawn
  restart_workloads:
    description:
      - Which workloads to restart. V(system) means the namespace C(kube-system). With V(none), restart all pods that
        use the API yourself, before the old CA is removed.
    type: str
    choices: [all, system, none]
    default: all
  at_once:
    description: Number of workloads that restart at the same time, at least 1.
    type: int
    default: 10
  timeout:
    description: Seconds to wait for each batch of workloads to become ready.
    type: int
    default: 900
"""

EXAMPLES = r"""
- name: Pods trust both CAs
  kubeops.cluster.ca_publish:
    stage: published
    restart_workloads: all
  run_once: true
"""

RETURN = r"""
plan:
  description: The steps, each with its reason. Empty where everything is published and read.
  returned: success
  type: list
  elements: dict
  sample: [{"action": "publish", "target": "ConfigMap kube-public/cluster-info", "reason": "joining nodes read it"}]
unready:
  description:
    - Workloads that were not ready before the restart, and are still not ready. Their pods may still trust only the old
      CAs.
  returned: success
  type: list
  elements: str
  sample: [/apis/apps/v1/namespaces/shop/deployments/import]
control_plane:
  description: The control plane node that ran the module.
  returned: success
  type: str
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.errors import KubeopsError
from ..module_utils._core.module_call import run_module
from ..module_utils._core.plan import Plan
from ..module_utils._kube import api
from ..module_utils._kubeadm import safety
from ..module_utils._operations.ca_rotation import publish, report

WAS_UNREADY = (
    "these workloads were not ready before the restart, so the run did not wait for them; their old pods keep the "
    "old CAs, and cannot verify the API servers after the stage signed"
)
KEPT = (
    "these pods are not restarted, so they keep the old CAs, and cannot verify the API servers after the stage signed"
)


def main() -> None:
    """Parse options and run."""
    module = AnsibleModule(
        argument_spec={
            "stage": {"type": "str", "choices": [report.PUBLISHED, report.WITHDRAWN], "default": report.WITHDRAWN},
            "restart_workloads": {"type": "str", "choices": ["all", "system", "none"], "default": "all"},
            "at_once": {"type": "int", "default": 10},
            "timeout": {"type": "int", "default": 900},
        },
        supports_check_mode=True,
    )
    run_module(module, ensure)


def ensure(module: AnsibleModule) -> dict[str, Any]:
    """Publish, then restart: pods read what is published by then."""
    params = module.params
    if params["at_once"] < 1:
        raise KubeopsError(f"at_once is {params['at_once']}", fix="set rotate_ca_restart_at_once to 1 or more")
    rule = publish.Rule(exact=params["stage"] == report.WITHDRAWN)
    with api.admin() as client:
        client.require_healthy()
        steps = publish.plan(client, params["restart_workloads"], rule)
        due = [step for step in steps if step.action == "restart"]
        safety.refuse(publish.refusals(due))
        left = [] if rule.exact else publish.left_behind(client, params["restart_workloads"])
        if not module.check_mode:
            publish.publish(client, rule)
            publish.restart_workloads(client, due, params["timeout"], params["at_once"])
        unready = publish.unready(client, params["restart_workloads"])
    named = ((KEPT, left), (WAS_UNREADY, unready))
    warnings = tuple(f"{what}: {', '.join(targets)}" for what, targets in named if targets)
    return {**Plan(tuple(steps), warnings=warnings).as_result(), "unready": unready}


if __name__ == "__main__":
    main()
