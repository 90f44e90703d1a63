#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Server-side apply of a manifest."""

from __future__ import annotations

DOCUMENTATION = r"""
module: kube_apply
short_description: Apply a manifest with server-side apply if it differs
version_added: 1.0.0
description:
  - Reads the live objects, compares them with the result of a server-side dry run, and applies the manifest if they
    differ. Defaults that the server fills in do not count as differences.
  - The manifest's Namespaces and CustomResourceDefinitions are applied first. Objects that depend on one that does not
    exist yet are planned as C(create) without a dry run.
  - Objects that disappear from a manifest are not removed from the cluster.
  - The module refuses to change or delete an object that Argo CD manages, even with O(force_conflicts).
  - Rules of field ownership are those of
    U(https://kubernetes.io/docs/reference/using-api/server-side-apply/).
author:
  - kubeops.cluster contributors (@kubeops)
requirements:
  - kubectl on the node
options:
  src:
    description: File on the node, with one JSON object of kind C(List) (nodes need no YAML library).
    type: path
  content:
    description: The manifest as text. Either this or O(src) is required.
    type: str
    default: ''
  state:
    description:
      - With V(absent), the objects are deleted. An object that lacks one of the manifest's labels counts as externally
        managed, and is kept.
    type: str
    choices: [present, absent]
    default: present
  kubeconfig:
    description: >-
      Kubeconfig on the node. With the default, a control plane node uses its own API server if that is ready.
    type: path
    default: /etc/kubernetes/admin.conf
  field_manager:
    description: Field manager name for server-side apply.
    type: str
    default: kubeops
  force_conflicts:
    description: Take over fields that another manager has set to a different value. Otherwise this is an error.
    type: bool
    default: false
  timeout:
    description: Seconds for each request.
    type: int
    default: 60
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
"""

EXAMPLES = r"""
- name: Apply a manifest from a file on the control plane node
  kubeops.cluster.kube_apply:
    src: /run/kubeops/manifest.json
"""

RETURN = r"""
plan:
  description: One entry for each object that is (in check mode would be) created, updated or deleted.
  returned: always
  type: list
  elements: dict
  sample:
    - {action: update, target: DaemonSet kube-flannel/kube-flannel-ds, reason: it differs from the manifest}
objects:
  description: How many objects the manifest has.
  returned: always
  type: int
  sample: 6
"""

from ..module_utils._core.module_call import run_module
from ..module_utils._core.private_module import PrivateModule
from ..module_utils._modules import kube_apply


def main() -> None:
    """Entry point."""
    run_module(PrivateModule(kube_apply.OPTIONS, supports_check_mode=True), kube_apply.run)


if __name__ == "__main__":
    main()
