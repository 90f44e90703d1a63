#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module upgrade_cluster_facts."""

from __future__ import annotations

DOCUMENTATION = r"""
module: upgrade_cluster_facts
short_description: Read what an upgrade needs to know about the cluster (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - An action that runs the module on the first healthy host of the group C(control_plane), whichever host the task is
    for.
  - Reads each API server's version and the deprecated APIs that clients use, the etcd members' versions, nodes, control
    plane pods, add-ons and admission webhooks. Never changes anything.
extends_documentation_fragment: kubeops.cluster.attributes.reads
options:
  settle_timeout:
    description:
      - Seconds to retry while a node, a control plane pod or an etcd member is not healthy. A worker that has not
        been Ready for five minutes is not waited for, unless a run has left it cordoned.
      - If a control plane pod is still missing after that, the module waits two more minutes, unless this is V(0).
        After a minor upgrade, a kubelet can take that long to recreate its mirror pods.
    type: int
    default: 0
  capacity:
    description: Whether to also read the nodes' zones and free resources, and the pods' requests.
    type: bool
    default: false
  only_down:
    description:
      - Return only C(not_ready), the nodes that are not Ready, and C(down), the workers among them that are not waited
        for. C(down) is empty unless most workers are up.
    type: bool
    default: false
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

RETURN = r"""
cluster:
  description:
    - C(nodes), C(components), C(api_servers) (version by node), C(deprecated_apis), C(kube_proxies) (version by
      node), C(proxy_gates) (kube-proxy's feature gates), C(coredns) (version), C(customisations) (C(object),
      C(manager) and C(fields) that it wrote), C(cloud_controllers) (C(node) and C(image)), C(webhooks), C(etcd),
      C(configured) (the version in kubeadm's configuration), C(ingress_nginx) (its namespaces),
      C(selinux_conflicts) (by claim, the pods that use different SELinux labels),
      C(etcd_pinned) and C(coredns_pinned) (kubeadm's configuration names an image tag of its own),
      C(images) (its fields that name images), C(run) (C(holder) of the Lease that
      M(kubeops.cluster.api_probe) writes, and for how many seconds it has been C(silent)),
      C(evicted_pods) (how many pods a drain would take from each node), and C(drain) (nodes, disruption budgets, the
      pods that could stop a drain, and those that are the only ones of their workloads).
    - C(proxy_mode) (of kube-proxy), C(proxy_mode_changing) (whether a change of it is unfinished), and C(pod_networks)
      (C(name), C(version) and C(namespace) of Calico, Cilium, flannel and Weave Net).
    - C(configured_settings) (by component, the flags, feature gates and admission plugins in kubeadm's configuration),
      and C(removed_volumes) (by volume type that Kubernetes has removed, what uses it).
    - C(capacity), with O(capacity).
  returned: success
  type: dict
"""

from functools import partial
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._health.upgrade import cluster, settle
from ..module_utils._health.upgrade.assemble import absent_components


def main() -> None:
    """Parse options and run."""
    switch = {"type": "bool", "default": False}
    spec = {"settle_timeout": {"type": "int", "default": 0}, "capacity": switch, "only_down": switch}
    run_module(AnsibleModule(argument_spec=spec, supports_check_mode=True), observe)


def observe(module: AnsibleModule) -> dict[str, Any]:
    """The cluster, for exit_json."""
    if module.params["only_down"]:
        nodes = cluster.health()["nodes"]
        not_ready = [node["name"] for node in nodes if not node["ready"]]
        return {"changed": False, **settle.DownNodes(down=settle.down_workers(nodes), not_ready=not_ready)}
    timeout = module.params["settle_timeout"]
    if timeout and absent_components(settle.settled(cluster.health, settle.cluster_is_healthy, timeout)):
        settle.settled(cluster.health, settle.cluster_is_healthy, settle.MIRROR_PODS_SECONDS)
    probe = partial(cluster.probe, with_capacity=module.params["capacity"])
    return {"changed": False, "cluster": settle.settled(probe, bool, timeout)}


if __name__ == "__main__":
    main()
