#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The version_skew module: checks versions and plans the upgrade path."""

from __future__ import annotations

DOCUMENTATION = r"""
module: version_skew
short_description: Check versions against the version skew policy, and plan the upgrade path
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Takes the running version of each component, and returns a verdict for each rule. The rules cover the version skew
    policy, the support period, and a release's requirements for etcd, the container runtime, cgroups, flags and feature
    gates. Each verdict cites its source.
  - With O(target), it also plans the upgrade path to that version, one minor version at a time, with a reason for each
    step. It refuses a downgrade, and an intermediate minor version that is not available.
  - Reads nothing and needs no network, so it runs anywhere, also on the controller.
extends_documentation_fragment:
  - kubeops.cluster.attributes.reads
  - kubeops.cluster.version_policy
options:
  observed:
    description:
      - The running versions. C(nodes) is a list of C(name), C(control_plane), C(components) (version by name, for
        instance
        C(kube-apiserver), C(kubelet), C(etcd)), C(runtime), C(runtime_version), C(cgroup) (1 or 2),
        C(cgroup_v1_accepted), C(flags) and C(gates) by component, C(etcd_leader), and C(local) (components that connect
        to their own node's API server only).
      - C(coredns) is a version, C(clients) has the version of kubectl by host, C(external_etcd) versions by endpoint,
        and C(etcd_pinned) and C(coredns_pinned) say that kubeadm's configuration names a custom image.
    type: dict
    required: true
  target:
    description: Target version, for example V(1.36.3). If empty, only the running versions are checked.
    type: str
    default: ''
  available:
    description: Versions that can be installed, for intermediate upgrade steps. Empty means the newest known patch
      releases.
    type: list
    elements: str
    default: []
  workers:
    description:
      - When workers are drained. With V(last_hop), their kubelets are upgraded as late as the version skew policy
        allows.
    type: str
    choices: [every_hop, last_hop]
    default: every_hop
  fail_level:
    description: The module fails if a verdict is this or worse.
    type: str
    choices: [never, warning, error]
    default: error
"""

EXAMPLES = r"""
- name: Check whether this cluster can be upgraded to 1.36.3
  kubeops.cluster.version_skew:
    observed:
      nodes:
        - name: cp1
          control_plane: true
          components: {kube-apiserver: 1.35.6, kubelet: 1.35.6, etcd: 3.6.6}
        - name: w1
          components: {kubelet: 1.35.6, kube-proxy: 1.35.6}
    target: 1.36.3
  delegate_to: localhost
"""

RETURN = r"""
status:
  description: The worst verdict, V(ok), V(warning) or V(error).
  returned: always
  type: str
  sample: ok
verdicts:
  description: One entry for each rule.
  returned: always
  type: list
  elements: dict
  contains:
    rule:
      description: Stable name of the rule.
      type: str
      sample: skew.kubelet
    status:
      description: V(ok), V(warning) or V(error); V(skipped) or V(unknown) if the rule was not evaluated.
      type: str
    title:
      description: What the rule requires.
      type: str
    source:
      description: The page or KEP that the rule comes from.
      type: str
    reason:
      description: Why the rule was not evaluated; otherwise empty.
      type: str
    findings:
      description: The violations of the rule.
      type: list
      elements: dict
      contains:
        rule:
          description: Name of the rule.
          type: str
        level:
          description: V(warning) or V(error).
          type: str
        message:
          description: What is wrong.
          type: str
        fix:
          description: What to do.
          type: str
        hosts:
          description: The affected nodes.
          type: list
          elements: str
        variable:
          description: The variable at fault; empty if there is none.
          type: str
        value:
          description: That variable's value.
          type: str
road:
  description: The upgrade path. Empty without O(target).
  returned: always
  type: dict
  contains:
    target:
      description: The target version.
      returned: with O(target)
      type: str
      sample: 1.36.3
    hops:
      description: The upgrades of the whole cluster, in order. Empty if everything runs the target already, or if there
        is no supported path.
      returned: with O(target)
      type: list
      elements: dict
      contains:
        kind:
          description: V(minor), V(patch), or V(catch_up) if the API servers have this version and other components do
            not.
          type: str
        from:
          description: Version of the oldest API server before this upgrade.
          type: str
          sample: 1.35.6
        to:
          description: The version after it.
          type: str
          sample: 1.36.3
        etcd_patch:
          description: Image tag of the etcd patch release that is installed first.
          returned: if etcd requires one
          type: str
          sample: 3.5.32-0
        control_planes:
          description: The control plane nodes, in upgrade order.
          type: list
          elements: str
        kubelets:
          description: The nodes whose kubelets are upgraded, in order.
          type: list
          elements: str
        steps:
          description: The upgrade of each component, in order.
          type: list
          elements: dict
          contains:
            stage:
              description: V(etcd_patch), V(control_plane), V(addons) or V(kubelets).
              type: str
            node:
              description: The node; empty for add-ons.
              type: str
            component:
              description: The component.
              type: str
              sample: kube-apiserver
            from:
              description: Its version before; empty if unknown.
              type: str
            to:
              description: Its version afterwards.
              type: str
            why:
              description: Why the step comes at this point.
              type: str
support:
  description: Support dates of the target's minor version, or of the newest running one without a target. A date is
    empty if it is unknown.
  returned: always
  type: dict
  contains:
    minor:
      description: The minor version.
      returned: if a version is known
      type: str
      sample: "1.36"
    released:
      description: Date of its first release.
      returned: if a version is known
      type: str
      sample: "2026-04-22"
    maintenance:
      description: Date from which it gets only security fixes.
      returned: if a version is known
      type: str
      sample: "2027-04-28"
    end_of_life:
      description: Date on which its support ends.
      returned: if a version is known
      type: str
      sample: "2027-06-28"
    as_of:
      description: Date of the release data.
      returned: if a version is known
      type: str
      sample: "2026-09-12"
    age_days:
      description: Age of the release data, in days.
      returned: if a version is known
      type: str
      sample: "30"
table:
  description: The result as readable text.
  returned: always
  type: str
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import clock
from ..module_utils._core.errors import Refusal
from ..module_utils._core.module_call import run_module
from ..module_utils._version.judge import OPTIONS as JUDGED
from ..module_utils._version.judge import Judgement, judge_mapping

OPTIONS: dict[str, Any] = {
    "observed": {"type": "dict", "required": True},
    "target": {"type": "str", "default": ""},
    "available": {"type": "list", "elements": "str", "default": []},
    "workers": {"type": "str", "choices": ["every_hop", "last_hop"], "default": "every_hop"},
    "release_data": {"type": "dict", "default": {}},
    "end_of_life": {"type": "str", "choices": ["warning", "error"], "default": "warning"},
    "fail_level": {"type": "str", "choices": ["never", "warning", "error"], "default": "error"},
}


def judged(params: dict[str, Any]) -> Judgement:
    """Check the versions; raises Refusal if the input is malformed."""
    try:
        return judge_mapping(params["observed"], {name: params[name] for name in JUDGED}, clock.now().date())
    except (ValueError, KeyError, TypeError) as error:
        raise Refusal("invalid input for the version check", str(error), "correct that value", rule="input") from error


def run(module: AnsibleModule) -> dict[str, Any]:
    """Check the versions, and fail if a verdict reaches fail_level."""
    judgement = judged(module.params)
    result = judgement.as_dict()
    failing = judgement.failing(module.params["fail_level"])
    if failing:
        names = ", ".join(entry.rule for entry in failing)
        raise Refusal(
            f"the version check failed ({names}); nothing has been changed",
            result["table"],
            "apply the fixes listed in the table",
            details=result,
            rule=failing[0].rule,
        )
    return {"changed": False, **result}


def main() -> None:
    """Parse options and run."""
    run_module(AnsibleModule(argument_spec=OPTIONS, supports_check_mode=True), run)


if __name__ == "__main__":
    main()
