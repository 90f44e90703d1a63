# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The filter container_runtime_files."""

from __future__ import annotations

DOCUMENTATION = r"""
name: container_runtime_files
short_description: Configuration files of a container runtime (compatibility)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Builds the files that containerd, CRI-O or Docker Engine with cri-dockerd read, and C(/etc/crictl.yaml),
    from the typed variables of the role P(kubeops.cluster.container_runtime#role).
  - containerd gets configuration version 3 from 2.0 on and version 2 before.
options:
  _input:
    description:
      - Mapping with C(name), C(version) (output of C(--version), empty when not installed), C(kubernetes_version),
        C(image_repository), C(sandbox_image) (empty for kubeadm's), C(cgroup_driver), C(cni_bin_dir), C(cni_conf_dir),
        C(mirrors), C(auth), C(http_proxy), C(https_proxy), C(no_proxy), C(unit) (text of
        containerd's systemd unit, empty where a package brings it) and C(overrides).
      - The optional key C(given) lists the names of the host's variables. Mirrors, credentials and proxies from an
        earlier run are removed only if their variable is set and empty.
    type: dict
    required: true
extends_documentation_fragment: kubeops.cluster.compatibility
"""

EXAMPLES = r"""
- name: Show the files
  ansible.builtin.debug:
    msg: "{{ settings | kubeops.cluster.container_runtime_files }}"
"""

RETURN = r"""
_value:
  description:
    - C(files), C(prune) and C(services) for M(kubeops.cluster.managed_files), C(units), C(socket) and C(version).
  type: dict
"""

from typing import Any, Callable

from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create.container_runtime_files import (
    container_runtime_files,
)


class FilterModule:
    def filters(self) -> dict[str, Callable[..., Any]]:
        return {"container_runtime_files": container_runtime_files}
