#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module upgrade_node_facts."""

from __future__ import annotations

DOCUMENTATION = r"""
module: upgrade_node_facts
short_description: Read what an upgrade needs to know about a node (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Reads versions of binaries, flags and feature gates in use, disk space, certificates, and how the kubelet's
    configuration and a control plane's static pod manifests differ from what kubeadm would write from the cluster's own
    configuration.
  - If another run, or a kubeadm process left by an interrupted run, is still changing the node, the module waits for it
    to finish first.
  - Never changes anything.
extends_documentation_fragment: kubeops.cluster.attributes.reads
options:
  patches:
    description: Directory of kubeadm's patches on the node. Empty for none.
    type: path
    default: ''
  patch_files:
    description:
      - The kubeadm patches, each with C(path) and C(content). If given, they are read instead of O(patches).
    type: list
    elements: dict
    default: []
  disk_paths:
    description: Additional absolute paths whose free space is measured.
    type: list
    elements: str
    default: []
  target:
    description: The C(source) and C(bin_dir) of the binaries that the upgrade installs. It is added to the facts.
    type: dict
    default: {}
  repository:
    description:
      - With apt, checks that the upgrade will find a valid signing key. The key is downloaded, but not installed.
      - Has the base C(url), the target C(version), the key's file C(signed_by), and C(keys), C(contents) and C(proxies)
        as in M(kubeops.cluster.packages).
    type: dict
    default: {}
  settle_timeout:
    description: Seconds to retry while the node's kubelet or API server is not healthy.
    type: int
    default: 0
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import clock
from ..module_utils._core.errors import Refusal
from ..module_utils._core.module_call import run_module
from ..module_utils._core.private_module import PrivateModule
from ..module_utils._core.runner import Runner
from ..module_utils._health.upgrade import node
from ..module_utils._health.upgrade.settle import node_is_healthy, settled
from ..module_utils._host.packages import refresh, survey
from ..module_utils._host.packages.fetch import fetch, through
from ..module_utils._host.packages.keys import Named
from ..module_utils._kubeadm import journal, staged_patches


def required_absolute(disk_paths: list[str]) -> list[str]:
    """Return the paths; raises Refusal if one is not absolute."""
    wrong = [path for path in disk_paths if not path.startswith("/")]
    if wrong:
        raise Refusal(
            "a disk path is not absolute", seen=wrong[0], fix="start each path in disk_paths with /", rule="input"
        )
    return disk_paths


def package_sources(runner: Runner, given: dict[str, Any], kubelet: str) -> survey.Survey:
    """given: the option repository. kubelet: its installed version. Only apt is certain to reject an expired key."""
    found = survey.of_node(runner, clock.now())
    checked = given and runner.which("apt-get")
    first = survey.first_repository(given["url"], kubelet, given["version"], given["signed_by"]) if checked else None
    if first:
        named = refresh.Refresh.from_params(runner, given, check_mode=True).keys.get(first.name, Named())
        with through(given["proxies"]):
            found["unsigned"] = survey.unsigned(first, named, fetch, clock.now())
    return found


# How long to wait for another run that is still changing this node.
LOCK_SECONDS = 1200


def observe(module: AnsibleModule) -> dict[str, Any]:
    """The facts, for exit_json."""
    runner, target = Runner(module), module.params["target"]
    disks = required_absolute(module.params["disk_paths"])
    busy = not journal.settle(LOCK_SECONDS)
    with staged_patches.directory(module.params["patches"], module.params["patch_files"]) as patches:
        facts = settled(lambda: node.probe(runner, patches, disks), node_is_healthy, module.params["settle_timeout"])
    facts = {**facts, "busy": busy, "target": target}
    if target.get("source") == "repository":
        kubelet = facts["binaries"].get("kubelet") or ""
        facts["packages"] = package_sources(runner, module.params["repository"], kubelet)
    return {"changed": False, "ansible_facts": {"kubeops_upgrade": facts}}


def main() -> None:
    """Parse options and run."""
    spec = {
        "patches": {"type": "path", "default": ""},
        "patch_files": staged_patches.OPTION,
        "disk_paths": {"type": "list", "elements": "str", "default": []},
        "target": {"type": "dict", "default": {}},
        "repository": {"type": "dict", "default": {}},
        "settle_timeout": {"type": "int", "default": 0},
    }
    run_module(PrivateModule(argument_spec=spec, supports_check_mode=True), observe)


if __name__ == "__main__":
    main()
