# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The filter container_runtime_upstream."""

from __future__ import annotations

DOCUMENTATION = r"""
name: container_runtime_upstream
short_description: Package sources for CRI-O and cri-dockerd (compatibility)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Names the package repository of the CRI-O project, or a released package of cri-dockerd, for a node whose own
    repositories do not have them.
positional: runtime, manager
options:
  _input:
    description: What C(apt-cache policy) or C(dnf repoquery) says about the package.
    type: str
    required: true
  runtime:
    description: The container runtime.
    type: str
    choices: [containerd, crio, docker]
    required: true
  manager:
    description: Package manager of the node; all but V(apt) count as dnf.
    type: str
    required: true
  version:
    description: Version of CRI-O or Kubernetes. CRI-O has a repository for each minor version.
    type: str
    required: true
  system:
    description: C(ID) of the node's C(/etc/os-release).
    type: str
    required: true
  arch:
    description: Architecture of the node, as Go and Debian name it.
    type: str
    required: true
extends_documentation_fragment: kubeops.cluster.compatibility
"""

EXAMPLES = r"""
- name: Show the repository
  ansible.builtin.debug:
    msg: >-
      {{ '' | kubeops.cluster.container_runtime_upstream('crio', 'apt', version='1.36.3', system='debian',
                                                         arch='amd64') }}
"""

RETURN = r"""
_value:
  description: C(repository), a mapping of C(url), C(suite) and C(key), and C(package), a URL. Both are empty where
    nothing has to be added.
  type: dict
"""

from collections.abc import Callable
from dataclasses import asdict
from typing import Any

from ansible.errors import AnsibleFilterError

from ..plugin_utils._rules.runtime_upstream import source


def container_runtime_upstream(
    listed: str, runtime: str, manager: str, version: str, system: str, arch: str
) -> dict[str, Any]:
    try:
        return asdict(source(runtime, manager, str(listed), str(version), system, arch))
    except ValueError as error:
        raise AnsibleFilterError(f"container_runtime: no repository for version {version!r}: {error}") from error


class FilterModule:
    def filters(self) -> dict[str, Callable[..., Any]]:
        return {"container_runtime_upstream": container_runtime_upstream}
