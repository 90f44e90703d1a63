#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module bundle_install."""

from __future__ import annotations

DOCUMENTATION = r"""
module: bundle_install
short_description: Install Kubernetes from a bundle directory (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Selects the files of a bundle (see C(docs/bundle.md)) that a node needs, by architecture, Kubernetes version and
    role. Copies the missing ones, verifies size and SHA-256, installs binaries and CNI plugins atomically, and imports
    images into the container runtime.
  - Installed files are compared by their SHA-256. A file whose inode, size, modification time and change time are the
    same as last time is not read again.
  - Never changes the version of C(kubeadm), C(kubelet) or C(kubectl) on a member of a cluster, unless
    O(allow_version_change) is true.
options:
  bundle:
    description: Bundle directory on the controller. Only its manifest is read there when O(bundle_on_node) is given.
    type: path
    required: true
  bundle_on_node:
    description: Directory on the node that has the same bundle, so that nothing is copied. Empty means none.
    type: str
    default: ''
  kubernetes_version:
    description: Exact version, with or without the leading C(v).
    type: str
    required: true
  control_plane:
    description: Whether the node needs the images of the control plane.
    type: bool
    default: false
  test_images:
    description: Whether the images that verification uses are imported too.
    type: bool
    default: true
  kinds:
    description: Kinds of files to install.
    type: list
    elements: str
    choices: [binary, tool, cni_plugins, image, runtime]
    default: [binary, tool, cni_plugins, image]
  tools:
    description: Tools to install, by name.
    type: list
    elements: str
    default: [crictl]
  runtimes:
    description: Files of kind V(runtime) to install - name to version, empty for the newest that the bundle has.
    type: dict
    default: {}
  runtime:
    description: Container runtime that images are imported into.
    type: str
    choices: [containerd, crio, docker]
    default: containerd
  socket:
    description: Its CRI socket.
    type: path
    default: /run/containerd/containerd.sock
  bin_dir:
    description: Directory for binaries and tools.
    type: path
    default: /usr/bin
  cni_bin_dir:
    description: Directory for CNI plugins.
    type: path
    default: /opt/cni/bin
  allow_version_change:
    description: Whether Kubernetes binaries of a cluster member may change their version. For upgrades.
    type: bool
    default: false
  files:
    description: The selected manifest entries. Set by the action plugin.
    type: list
    elements: dict
    default: []
  sources:
    description: Paths on the node by path in the bundle. Set by the action plugin; empty means only observe.
    type: dict
    default: {}
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._modules import bundle_install


def main() -> None:
    """Entry point."""
    run_module(AnsibleModule(bundle_install.OPTIONS, supports_check_mode=True), bundle_install.run)


if __name__ == "__main__":
    main()
