#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module node_repair: compares and restores what kubeadm and packages have put on a node."""

from __future__ import annotations

DOCUMENTATION = r"""
module: node_repair
short_description: Compare and restore the files of a failing node (internal)
version_added: 1.2.0
author: kubeops.cluster contributors (@kubeops)
description:
  - The stages of C(repair_cluster). C(diagnose_cluster) uses the stages V(settings) and V(compare), which the action
    plugin runs with M(kubeops.cluster.node_evidence).
  - It needs no API server. It never generates a CA or a shared key. Replaced files are kept in
    C(/var/lib/kubeops/backups).
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
options:
  stage:
    description:
      - V(settings) returns the same as M(kubeops.cluster.live_settings). With C(no_log), it adds the manifests and
        the stored configuration of O(peer) for V(compare).
      - V(compare) lists how the files of O(components) differ from what they should be. V(write) removes
        O(differences). V(restart) restarts what needs it, and waits until the node works.
      - V(objects) restores the API objects of kubeadm and the API server.
      - V(export) is for the action plugin, which reads O(content) from a healthy node with it.
    type: str
    required: true
    choices: [settings, compare, write, restart, objects, export]
  components:
    description: The components to compare.
    type: list
    elements: str
    default: []
  facts:
    description: With O(stage=compare), the facts in the node's evidence.
    type: dict
    default: {}
  differences:
    description: The differences that the diagnosis has found to be causes.
    type: list
    elements: dict
    default: []
  peer:
    description: A healthy control plane node, whose settings count before those of the inventory.
    type: str
    default: ""
  content:
    description: Settings and files from the inventory and from other nodes. The action plugin sets it.
    type: dict
    default: {}
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from functools import cache, partial
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._core.plan import Plan, Step, refuse
from ..module_utils._core.private_module import PrivateModule
from ..module_utils._core.runner import Runner
from ..module_utils._kubeadm import config, journal
from ..module_utils._operations.repair import act, objects, wanted
from ..module_utils._operations.repair.model import Difference

LOCK_SECONDS = 60.0


def settings(module: AnsibleModule) -> wanted.Wanted:
    """What kubeadm would write here."""
    return wanted.of(Runner(module), module.params["content"])


def differences(module: AnsibleModule) -> list[Difference]:
    """Those of the option."""
    return [Difference(**given) for given in module.params["differences"]]


def write(module: AnsibleModule) -> dict[str, Any]:
    """Write the files."""
    due = differences(module)
    if not module.check_mode:
        with journal.exclusive(LOCK_SECONDS):
            act.write(Runner(module), due, module.params["content"]["copies"], cache(partial(settings, module)))
    steps = tuple(Step(difference.remedy, difference.path, f"it {difference.problem}") for difference in due)
    before = {difference.path: "; ".join((difference.problem, *difference.lines)) for difference in due}
    return Plan(steps, before=before, after={difference.path: difference.change for difference in due}).as_result()


def restart(module: AnsibleModule) -> dict[str, Any]:
    """Restart and verify."""
    due = differences(module)
    if module.check_mode:
        return {"changed": True, "restarted": sorted(act.to_restart(due))}
    with journal.exclusive(LOCK_SECONDS):
        restarted = act.restart(Runner(module), module.params["content"]["group"], due)
    return {"changed": bool(restarted), "restarted": restarted}


def restore_objects(module: AnsibleModule) -> dict[str, Any]:
    """Restore API objects."""
    own = settings(module) if module.params["content"]["settings"] else None
    planned = objects.plan(Runner(module), config.init_documents(own.cluster, own.node) if own else ())
    refuse(planned.refusals)
    if not module.check_mode:
        objects.act(Runner(module), planned)
    return planned.as_result()


def export(module: AnsibleModule) -> dict[str, Any]:
    """The files for one difference."""
    return {"changed": False, "content": act.export(differences(module)[0])}


STAGES = {"write": write, "restart": restart, "objects": restore_objects, "export": export}
OPTIONS: dict[str, Any] = {
    "stage": {"type": "str", "required": True, "choices": ["settings", "compare", *STAGES]},
    "components": {"type": "list", "elements": "str", "default": []},
    "facts": {"type": "dict", "default": {}},
    "differences": {"type": "list", "elements": "dict", "default": []},
    "peer": {"type": "str", "default": ""},
    "content": {"type": "dict", "default": {}},
}


def main() -> None:
    """Parse options and run."""
    module = PrivateModule(OPTIONS, supports_check_mode=True)
    run_module(module, STAGES[module.params["stage"]])


if __name__ == "__main__":
    main()
