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
  description: For each rule C(rule), C(status), C(title), C(source), C(findings) and C(reason).
  returned: always
  type: list
  elements: dict
road:
  description:
    - The upgrade path, as C(target) and C(hops). Each hop has C(kind), C(from), C(to), C(control_planes) and
      C(kubelets) (nodes in upgrade order), and C(steps) (C(stage), C(node), C(component), C(from), C(to), C(why)).
      Empty without O(target).
  returned: always
  type: dict
support:
  description:
    - Support dates of the target C(minor), or of the newest running one without a target. These are C(released),
      C(maintenance) (security fixes only from then on), C(end_of_life), and C(as_of), the date of the release data.
      Dates are YYYY-MM-DD, or empty if unknown.
  returned: always
  type: dict
  sample:
    as_of: '2026-09-12'
    minor: '1.36'
    released: '2026-04-22'
    maintenance: '2027-04-28'
    end_of_life: '2027-06-28'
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
