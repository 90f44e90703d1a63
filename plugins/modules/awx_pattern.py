#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module awx_pattern."""

from __future__ import annotations

DOCUMENTATION = r"""
module: awx_pattern
short_description: Apply a pattern to AWX or Automation Platform (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Creates projects, inventories, credential types, job templates with surveys, workflows and schedules through the
    REST API. Existing objects are changed only where they differ.
  - Nothing is deleted. Users' own variables, survey questions, prompts, labels, credentials, workflow steps and
    schedule times are kept.
  - Waits until AWX has fetched the repositories and read the inventories, and fails if it cannot.
options:
  url:
    description: Address of AWX, without a path.
    type: str
    required: true
  token:
    description: OAuth2 token with the scope C(write). Or else give O(username) and O(password).
    type: str
    default: ''
  username:
    description: Name of an administrator of the organization.
    type: str
    default: ''
  password:
    description: Password of O(username).
    type: str
    default: ''
  ca_file:
    description: PEM file with the CA that verifies AWX's certificate. Defaults to the system's CAs.
    type: path
  validate_certs:
    description: Whether to check the certificate.
    type: bool
    default: true
  organization:
    description: Organization that owns all objects. It must exist.
    type: str
    default: Default
  playbooks_url:
    description: Git repository that jobs run in. It is the one of O(inventories_url), or a copy of this collection.
      Required unless AWX has the project already.
    type: str
  playbooks_branch:
    description: Its branch, tag or commit. Empty means the default branch.
    type: str
    default: ''
  inventories_url:
    description: Git repository with the inventories. Empty means that AWX has inventories named as in O(clusters).
    type: str
    default: ''
  inventories_branch:
    description: Its branch. Empty means the default branch.
    type: str
    default: ''
  scm_credential:
    description: Credential in AWX for these repositories. Empty if they are public.
    type: str
    default: ''
  clusters:
    description: Path of each cluster's inventory in O(inventories_url), by the name of the cluster. Each gets its own
      schedules.
    type: dict
    default: {}
  credentials:
    description: Names of credentials in AWX that every job gets, such as the one with the SSH key for the nodes. A
      template that has another of the same type keeps that.
    type: list
    elements: str
    default: []
  image:
    description: Image of an execution environment. Empty means that of the organization or of AWX.
    type: str
    default: ''
  approvers:
    description: Allowed signers file that every job template gets as C(kubeops_approvers). A relative path starts at
      the root of the repository. Prompts that could override it are switched off.
    type: str
    default: ''
  pattern:
    description: Content of C(meta/pattern.json).
    type: dict
    required: true
  setup:
    description: Content of C(setup.yml), with credential types, workflows and schedules.
    type: dict
    default: {}
extends_documentation_fragment:
  - kubeops.cluster.attributes.reads
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.errors import KubeopsError
from ..module_utils._core.module_call import run_module
from ..module_utils._operations.awx import verify
from ..module_utils._operations.awx.api import Api, Login
from ..module_utils._operations.awx.reconcile import Reconciler
from ..module_utils._operations.awx.wanted import Pattern, Settings, objects

SAME = (
    "organization", "playbooks_url", "playbooks_branch", "inventories_url", "inventories_branch", "scm_credential",
    "clusters", "image", "approvers",
)  # fmt: skip


def run(module: AnsibleModule) -> dict[str, Any]:
    """Reconcile one object after the other."""
    given = module.params
    if not given["url"].startswith(("https://", "http://")):
        fix = (
            "set configure_awx_url or the environment variable CONTROLLER_HOST, for example to https://awx.example.com"
        )
        raise KubeopsError("the address of AWX is not an http or https URL", repr(given["url"]), fix)
    login = Login(given["token"], given["username"], given["password"])
    api = Api(given["url"], login, given["ca_file"], insecure=not given["validate_certs"])
    settings = Settings(credentials=tuple(given["credentials"]), **{name: given[name] for name in SAME})
    pattern = Pattern(given["pattern"]["name"], given["pattern"]["aap_resources"], given["setup"])
    reconciler = Reconciler(api, settings.organization, check_mode=module.check_mode)
    settings = verify.completed(api, reconciler, pattern, settings)
    for warning in verify.warnings(reconciler, pattern, settings):
        module.warn(warning)
    verify.refuse_unusable(api, reconciler, settings)
    for wanted in objects(pattern, settings):
        reconciler.ensure(wanted)
    if not module.check_mode:
        verify.wait_for_projects(api, reconciler, pattern, settings)
        verify.wait_for_inventories(api, reconciler, settings)
    steps = [{"action": step.action, "target": step.target, "reason": step.reason} for step in reconciler.steps]
    return {"changed": bool(steps), "plan": steps}


def main() -> None:
    """Parse options and run."""
    text = {"type": "str", "default": ""}
    module = AnsibleModule(
        argument_spec={
            "url": {"type": "str", "required": True},
            "token": {**text, "no_log": True},
            "username": text,
            "password": {**text, "no_log": True},
            "ca_file": {"type": "path"},
            "validate_certs": {"type": "bool", "default": True},
            "organization": {"type": "str", "default": "Default"},
            "playbooks_url": {"type": "str"},
            "playbooks_branch": text,
            "inventories_url": text,
            "inventories_branch": text,
            "scm_credential": text,
            "clusters": {"type": "dict", "default": {}},
            "credentials": {"type": "list", "elements": "str", "default": []},
            "image": text,
            "approvers": text,
            "pattern": {"type": "dict", "required": True},
            "setup": {"type": "dict", "default": {}},
        },
        supports_check_mode=True,
    )
    run_module(module, run)


if __name__ == "__main__":
    main()
