#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module package_versions."""

from __future__ import annotations

DOCUMENTATION = r"""
module: package_versions
short_description: List the versions of Kubernetes in a package repository (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Queries the repositories of all minor versions on the upgrade path, with the node's package manager (apt or dnf).
  - Does not change the package manager's configuration or lists.
extends_documentation_fragment: kubeops.cluster.attributes.reads
options:
  repository_url:
    description: Base URL of the repositories. C(/v1.36/deb/) or C(/v1.36/rpm/) is appended.
    type: str
    required: true
  running:
    description: Versions of the API servers. The query starts at the minor version of the newest.
    type: list
    elements: str
    default: []
  target:
    description: The target version. The query ends at its minor version.
    type: str
    required: true
  proxies:
    description: Environment variables for the package manager, such as C(https_proxy).
    type: dict
    default: {}
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.errors import Refusal
from ..module_utils._core.module_call import run_module
from ..module_utils._core.runner import Runner
from ..module_utils._host.packages import listed
from ..module_utils._host.packages.fetch import through
from ..module_utils._version.version import KubeVersion


def observe(module: AnsibleModule) -> dict[str, Any]:
    """What is listed, for exit_json."""
    url = module.params["repository_url"]
    try:
        running = [KubeVersion.parse(version) for version in module.params["running"]]
        lines = listed.minors(running, KubeVersion.parse(module.params["target"]))
    except ValueError as error:
        raise Refusal(
            "invalid Kubernetes version", seen=str(error), fix="use a full version, such as 1.36.3", rule="input"
        ) from error
    with through(module.params["proxies"]):
        found, complaint = listed.versions(Runner(module), url, lines)
    warning = f"{url} lists no Kubernetes versions, so the available versions are unknown: {complaint.strip()}"
    return {
        "changed": False,
        "versions": list(map(str, found)),
        "complaint": "" if found else complaint,
        "warnings": [] if found else [warning],
    }


def main() -> None:
    """Parse options and run."""
    spec = {
        "repository_url": {"type": "str", "required": True},
        "running": {"type": "list", "elements": "str", "default": []},
        "target": {"type": "str", "required": True},
        "proxies": {"type": "dict", "default": {}},
    }
    run_module(AnsibleModule(argument_spec=spec, supports_check_mode=True), observe)


if __name__ == "__main__":
    main()
