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
    restarted too, but need not become ready. A warning lists the
    owners of other old pods with a service account token, such as Jobs, bare pods, and workloads with the strategy
    C(OnDelete).
  - Fails if such a workload keeps ready pods with only the old CA.
  - Long-running pods of operators are evicted, one of each owner at a time. If a PodDisruptionBudget protects the
    remaining ones, their node is cordoned until the operator releases them.
  - Refuses a paused Deployment and a StatefulSet with a partition, because their pods would never be replaced.
  - Refuses to replace a pod with data in an emptyDir, unless the pod accepts that as it does for a drain.
  - Workloads restart in the same way when a new service account key signs, once for both.
extends_documentation_fragment: kubeops.cluster.attributes.reads
options:
  stage:
    description:
      - With V(published), the new CA must be published, and others may be. With V(withdrawn), only the CAs in the files
        may be published.
      - V(observed) and V(dropped) change nothing. They warn about the legacy token Secrets that stop working with the
        old service account key. V(dropped) refuses while a pod uses one, and gives clients a minute to read their new
        token files.
    type: str
    choices: [observed, published, dropped, withdrawn]
    default: withdrawn
  restart_workloads:
    description:
      - Which workloads to restart. V(system) means the namespace C(kube-system). With V(none), restart all pods that
        use the API yourself, before the old CA is removed.
    type: str
    choices: [all, system, none]
    default: all
  upcoming:
    description:
      - With O(stage=observed), those of V(ca) and V(sa) whose rotation will restart pods. The module then only refuses
        what the stage V(published) would refuse.
    type: list
    elements: str
    choices: [ca, sa]
    default: []
  at_once:
    description: Number of workloads that restart at the same time, at least 1.
    type: int
    default: 10
  timeout:
    description: Seconds to wait for a rolling restart that makes no progress.
    type: int
    default: 900
  error_budget:
    description:
      - No further workloads restart once more requests of M(kubeops.cluster.api_probe) have failed. It has no effect if
        it is negative, or if the probe does not run on the same node.
    type: int
    default: -1
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

import time
from functools import partial
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.errors import KubeopsError, Refusal
from ..module_utils._core.module_call import run_module
from ..module_utils._core.plan import Plan, Refused, refuse
from ..module_utils._core.runner import Runner
from ..module_utils._health.api_probe import judge, unit
from ..module_utils._kube import api
from ..module_utils._operations.ca_rotation import (
    key_files,
    losses,
    model,
    old_pods,
    operator_pods,
    publish,
    report,
    tokens,
)

WAS_UNREADY = (
    "these workloads were not ready before the restart, and still are not; an old pod that becomes ready without a "
    "restart cannot verify the API servers after the stage signed"
)
KEPT = (
    "these pods are not restarted, so they keep the old CAs, and cannot verify the API servers after the stage signed"
)
OLD_TOKEN = (
    "these pods are not restarted and only get a new token file; an application that reads it only at startup is "
    "rejected after the stage dropped"
)
UNREADY_TOKEN = (
    "these workloads were not ready before the restart, so the run did not wait for them; their old pods only get a "
    "new token file"
)


def main() -> None:
    """Parse options and run."""
    module = AnsibleModule(
        argument_spec={
            "stage": {
                "type": "str",
                "choices": [model.OBSERVED, report.PUBLISHED, model.DROPPED, report.WITHDRAWN],
                "default": report.WITHDRAWN,
            },
            "restart_workloads": {"type": "str", "choices": ["all", "system", "none"], "default": "all"},
            "upcoming": {"type": "list", "elements": "str", "choices": ["ca", "sa"], "default": []},
            "at_once": {"type": "int", "default": 10},
            "timeout": {"type": "int", "default": 900},
            "error_budget": {"type": "int", "default": -1},
        },
        supports_check_mode=True,
    )
    run_module(module, ensure)


def ensure(module: AnsibleModule) -> dict[str, Any]:
    """Publish, then restart: pods read what is published by then."""
    params = module.params
    if params["at_once"] < 1:
        raise KubeopsError(f"at_once is {params['at_once']}", fix="set rotate_ca_restart_at_once to 1 or more")
    if params["stage"] == model.OBSERVED and params["upcoming"]:
        return _check_restarts(params)
    if params["stage"] in (model.OBSERVED, model.DROPPED):
        return _check_tokens(module)
    rule = publish.Rule(exact=params["stage"] == report.WITHDRAWN)
    with api.admin() as client:
        client.require_healthy()
        steps = publish.plan(client, params["restart_workloads"], rule)
        due = [step for step in steps if step.action == "restart"]
        operated = _evictions(client, params).observe()
        if due or operated:
            refuse(_refusals(client, params["restart_workloads"] if due else "none", operated))
        steps += operator_pods.steps(operated)
        named = [] if rule.exact else _not_restarted(client, params["restart_workloads"], operated)
        if not module.check_mode:
            publish.publish(client, rule)
            guard = partial(_require_budget, Runner(module), params["error_budget"])
            publish.restart_workloads(client, due, params["timeout"], params["at_once"], guard)
            _evictions(client, params).run(guard)
            if publish.new_ca():
                restarted = publish.restarted(client, params["restart_workloads"])
                old_pods.wait(client, restarted, publish.publication_times(client), params["timeout"])
        unready = publish.unready(client, params["restart_workloads"])
    named.append((WAS_UNREADY if publish.new_ca() else UNREADY_TOKEN, unready))
    warnings = tuple(f"{what}: {', '.join(targets)}" for what, targets in named if targets)
    return Plan(tuple(steps), warnings=warnings).as_result()


def _check_restarts(params: dict[str, Any]) -> dict[str, Any]:
    with api.admin() as client:
        client.require_healthy()
        operated = _evictions(client, params).observe()
        refuse(_refusals(client, params["restart_workloads"], operated))
    return Plan().as_result()


def _refusals(client: api.ApiClient, scope: str, operated: list[operator_pods.Member]) -> list[Refused]:
    due, mark = publish.due_workloads(client, scope)
    pods = client.each(api.object_path("pods", ""))
    replica_sets = publish.replica_set_owners(client)
    replaced = [*losses.restarted(due, mark, pods, replica_sets), *(member.pod for member in operated if member.old)]
    return [*publish.refusals([publish.restart_step(workload, mark) for workload in due]), *losses.refusals(replaced)]


def _require_budget(runner: Runner, budget: int) -> None:
    """Without a running probe, this node's statistics are those of an earlier run."""
    if not unit.why_blind(runner):
        judge.require_budget(unit.account(), budget, "")


def _evictions(client: api.ApiClient, params: dict[str, Any]) -> operator_pods.Restart:
    scope = params["restart_workloads"]
    times = publish.publication_times(client) if publish.new_ca() and scope != "none" else {}
    if model.CLUSTER in params["upcoming"] and not publish.new_ca() and scope != "none":
        times = dict.fromkeys(publish.publication_times(client), publish.NEVER)
    published = {name: at for name, at in times.items() if publish.in_scope(name, scope)}
    return operator_pods.Restart(client, published, params["timeout"], params["at_once"])


def _not_restarted(
    client: api.ApiClient, scope: str, operated: list[operator_pods.Member]
) -> list[tuple[str, list[str]]]:
    """Nothing in the cluster shows since when pods get new tokens, so all that are not restarted are named."""
    evicted = {member.owner for member in operated}
    of_cas = publish.left_behind(client, scope, publish.publication_times(client), evicted) if publish.new_ca() else []
    of_key = publish.left_behind(client, scope, {}, evicted) if publish.switched_key() else []
    return [(KEPT, of_cas), (OLD_TOKEN, of_key)]


def _check_tokens(module: AnsibleModule) -> dict[str, Any]:
    key = key_files.observe()
    with api.admin() as client:
        client.require_healthy()
        secrets = tokens.old_in_secrets(client, key)
    dropping = module.params["stage"] == model.DROPPED and key.reached == model.SIGNED
    if dropping and (used := [secret for secret in secrets if secret.pods]):
        commands = "\n".join(f"  {secret.renewal}" for secret in used)
        raise Refusal(
            "pods use legacy token Secrets that would stop working, so the old service account key stays valid",
            seen="; ".join(map(str, used)),
            fix=f"renew their tokens, which invalidates the old ones at once:\n{commands}\n"
            "Then restart these pods, and run rotate_ca again to resume",
            rule="sa_legacy_token_in_use",
        )
    if dropping and not module.check_mode:
        time.sleep(tokens.REREAD_SECONDS)
    warnings = [
        f"The legacy token Secret {secret} stops working in the stage dropped"
        + (", and the run stops before that while a pod uses it" if secret.pods else "")
        + f". Fix: after the stage switched, get a new token with: {secret.renewal}"
        for secret in secrets
    ]
    return Plan(warnings=tuple(warnings)).as_result()


if __name__ == "__main__":
    main()
