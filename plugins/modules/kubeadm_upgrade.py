#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module kubeadm_upgrade."""

from __future__ import annotations

DOCUMENTATION = r"""
module: kubeadm_upgrade
short_description: Upgrade the control plane or the kubelet configuration of a node with kubeadm
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Runs C(kubeadm upgrade apply) if the cluster's configuration has an older version, or C(kubeadm upgrade node) if
    only this node or its etcd has. Otherwise it does nothing, also after an interrupted run.
  - On a control plane, it first checks that all other control planes are up, and moves etcd's leadership away.
  - Afterwards it checks that the static pods have the new version, that this node's API server is ready, and that its
    etcd responds. If not, it restores the old manifests and fails. etcd keeps its new version. So does the last control
    plane if kubeadm has already upgraded kube-proxy, which must not be newer than an API server. On success, only the
    newest of kubeadm's etcd backups in C(/etc/kubernetes/tmp) is kept.
  - Removes kubelet flags that older versions of kubeadm wrote, and that the new kubelet does not know. The file as it
    was is kept below C(/var/lib/kubeops/backups).
  - etcd's manifest keeps the flags of a member that joined. kubeadm would write those of a new cluster, which a member
    that loses its disk must not start.
  - Installs nothing; the kubeadm of the wanted version has to be on the node already.
  - Since kubeadm 1.33, the kubelet of a control plane uses only its local API server. It would wait half a minute for
    it before it starts the new etcd (U(https://github.com/kubernetes/kubernetes/issues/139502)). So if there are other
    control planes and the cluster's endpoint responds, the kubelet uses the endpoint while kubeadm runs. It is
    restarted for this, before and after. If a run is interrupted in between, the next one restores the kubelet.
  - See U(https://kubernetes.io/docs/tasks/administer-cluster/kubeadm/kubeadm-upgrade/).
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
options:
  version:
    description: Kubernetes version, C(1.36.3) or C(v1.36.3).
    type: str
    required: true
  ignore_preflight:
    description: Names of kubeadm's preflight errors to treat as warnings.
    type: list
    elements: str
    default: []
  patches:
    description: Directory of kubeadm's patches on the node. Empty for none.
    type: path
    default: ''
  etcd_upgrade:
    description: Whether etcd is upgraded too.
    type: bool
    default: true
  certificate_renewal:
    description: Whether kubeadm renews the certificates of this control plane.
    type: bool
    default: true
  manifests_timeout:
    description:
      - Seconds that kubeadm waits for each static pod, and that the control plane then has to become ready.
    type: int
    default: 300
  lock_timeout:
    description: Seconds to wait for another run that still works on this node.
    type: int
    default: 1200
"""

EXAMPLES = r"""
- name: Upgrade this control plane
  kubeops.cluster.kubeadm_upgrade:
    version: 1.36.3
  throttle: 1
"""

RETURN = r"""
plan:
  description: The steps, each with its reason. Empty on a node that has nothing to do.
  returned: success
  type: list
  elements: dict
  sample: [{"action": "apply", "target": "v1.36.3", "reason": "this node runs kube-apiserver v1.35.6"}]
phases:
  description: kubeadm's phases in order, with the seconds each took.
  returned: when kubeadm ran
  type: list
  elements: dict
  sample: [{"name": "upgrade/staticpods", "seconds": 61.2}]
etcd_leader:
  description: The etcd member that took over the leadership. Empty if this node's member was not the leader.
  returned: when kubeadm ran
  type: str
rolled_back:
  description: The outcome of the rollback.
  returned: failure, if the old manifests were restored
  type: str
"""

from contextlib import AbstractContextManager, nullcontext
from dataclasses import replace
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.errors import KubeopsError
from ..module_utils._core.module_call import run_module
from ..module_utils._core.plan import Plan, Step, refuse
from ..module_utils._core.runner import Runner
from ..module_utils._host import static_pods
from ..module_utils._kube import api
from ..module_utils._kubeadm import (
    anonymous_access,
    command,
    journal,
    kubelet_server,
    own_etcd,
    probe,
    upgrade,
    upgrade_act,
    upgrade_rollback,
)


def main() -> None:
    """Parse options and run."""
    module = AnsibleModule(
        argument_spec={
            "version": {"type": "str", "required": True},
            "ignore_preflight": {"type": "list", "elements": "str", "default": []},
            "patches": {"type": "path", "default": ""},
            "etcd_upgrade": {"type": "bool", "default": True},
            "certificate_renewal": {"type": "bool", "default": True},
            "manifests_timeout": {"type": "int", "default": 300},
            "lock_timeout": {"type": "int", "default": 1200},
        },
        supports_check_mode=True,
    )
    run_module(module, ensure)


def ensure(module: AnsibleModule) -> dict[str, Any]:
    """Observe, plan, refuse or act, verify, while holding the node's lock."""
    params, runner = module.params, Runner(module)
    target, name = f"v{params['version'].lstrip('v')}", probe.own_node_name()
    with journal.exclusive(params["lock_timeout"]):
        settings = upgrade.Settings(**{key: params[key] for key in upgrade.Settings.__dataclass_fields__})
        seen = upgrade_act.observe(runner, target, settings, name)
        # In check mode, assume that the target kubeadm has been installed.
        planned = upgrade.plan(target, replace(seen, kubeadm=target) if module.check_mode else seen)
        refuse(planned.refusals)
        if not planned.changed or module.check_mode:
            return planned.as_result()
        return {**planned.as_result(), **_act(runner, settings, planned, seen, name)}


def _act(
    runner: Runner, settings: upgrade.Settings, planned: Plan, seen: upgrade.Observed, name: str
) -> dict[str, Any]:
    done: dict[str, Any] = {}
    for step in planned.steps:
        if step.action == upgrade.FLAGS:
            upgrade_act.drop_flags(step.data["flags"])
        elif step.action == upgrade.SERVER:
            kubelet_server.settle(runner)
        elif step.action == upgrade.REVOKE:
            anonymous_access.finish_removal()
        else:
            own_etcd.prepare_for(seen.etcd)
            upgrade_rollback.correct_socket_annotation(name)
            leader = upgrade_act.prepare()
            private = anonymous_access.staying_removed() if step.action == upgrade.APPLY else nullcontext()
            with private, _kubelet_elsewhere(runner, seen):
                phases = _upgrade(runner, settings, step, name, last=upgrade.is_last(step.target, seen))
            done = {"phases": phases, "etcd_leader": leader}
    return done


def _kubelet_elsewhere(runner: Runner, seen: upgrade.Observed) -> AbstractContextManager[object]:
    """Only if static pods are replaced, and there is another control plane."""
    return kubelet_server.at_endpoint(runner, api.own_url()) if seen.components and seen.others else nullcontext()


def _upgrade(runner: Runner, settings: upgrade.Settings, step: Step, name: str, *, last: bool) -> list[dict[str, Any]]:
    manifest, before, addons_moved = upgrade_act.etcd_with_initial_flags(), upgrade_rollback.observe(name), False
    try:
        with upgrade_act.keeping_initial_flags(runner, step.target, settings, manifest) as patched:
            phases = upgrade_act.act(runner, step.target, step.action, patched)
        addons_moved = last
        upgrade_act.keep_initial_flags(runner, manifest)
        upgrade_act.verify(step.target, settings.manifests_timeout)
    except KubeopsError as error:
        # A killed kubeadm does not report how far it got.
        addons_moved = addons_moved or upgrade_act.kube_proxy_is(step.target)
        outcome = _why_no_rollback(addons_moved=addons_moved)
        if not outcome:
            outcome = upgrade_rollback.roll_back(before, settings.manifests_timeout)
        raise _explained(error, step.target, name, outcome) from error
    upgrade_rollback.remove_older_etcd_copies()
    return command.describe(phases)


def _why_no_rollback(*, addons_moved: bool) -> str:
    """Empty if a rollback helps. kubeadm itself rolls back only while it waits for static pods."""
    if not static_pods.active():
        return "the kubelet was not changed"
    if addons_moved:
        return "it was not rolled back: kubeadm has upgraded kube-proxy, which must not be newer than an API server"
    return ""


def _explained(error: KubeopsError, target: str, name: str, outcome: str) -> KubeopsError:
    """The failure, with the node's resulting state."""
    return KubeopsError(
        f"the upgrade of {name} to {target} failed: {error.what}",
        seen=f"{error.seen}. {name}: {outcome}",
        fix=f"{error.fix or 'check the evidence in the result'}; no other node is upgraded. Then run the same playbook "
        "again to resume",
        details={**error.details, "rolled_back": outcome},
    )


if __name__ == "__main__":
    main()
