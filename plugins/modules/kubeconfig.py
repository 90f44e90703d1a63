#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The kubeconfig module: reads admin.conf for the action plugin."""

from __future__ import annotations

DOCUMENTATION = r"""
module: kubeconfig
short_description: Copy the admin kubeconfig to the controller
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - An action plugin that reads C(/etc/kubernetes/admin.conf) on the first healthy host in the C(control_plane) group.
  - Writes it on the controller with mode 0600. The content appears in no log and no result.
  - If the file exists, only this cluster's entries are added or updated. Entries of other clusters stay, even if they
    have the same names; this cluster's names then get a suffix. C(current-context) is set only if the file has none.
  - Before an existing file changes, it is copied to C(.kubeops-backups) in the same directory. Comments are kept only
    in that copy. A symbolic link is followed. A file that is not a kubeconfig is refused.
extends_documentation_fragment: kubeops.cluster.attributes.reads
options:
  dest:
    description: Path on the controller. Its directory is created if it is missing.
    type: path
    required: true
attributes:
  diff_mode:
    details: Names the entries that change, without their content.
"""

EXAMPLES = r"""
- name: Fetch the admin kubeconfig
  kubeops.cluster.kubeconfig:
    dest: ~/.kube/production.conf
  run_once: true
"""

RETURN = r"""
dest:
  description: Path on the controller.
  returned: success
  type: str
context:
  description: Name of this cluster's context in the file.
  returned: success, unless the cluster does not exist yet in check mode
  type: str
  sample: kubernetes-admin@kubernetes
  version_added: 1.2.0
backup:
  description: Path of the copy of the previous file. Empty if no content was replaced.
  returned: success, unless the cluster does not exist yet in check mode
  type: str
  version_added: 1.2.0
control_plane:
  description: The control plane node that the file was read from.
  returned: success
  type: str
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import files, paths
from ..module_utils._core.module_call import run_module
from ..module_utils._kube import api, kubeconfig


def main() -> None:
    """Parse options and run."""
    module = AnsibleModule(argument_spec={"dest": {"type": "path", "required": True}}, supports_check_mode=True)
    run_module(module, read)


def read(module: AnsibleModule) -> dict[str, Any]:
    """Return the content to the action plugin, which removes it from the result."""
    with api.admin() as client:
        client.require_healthy()
    content = files.read_text(paths.ADMIN_CONF) or ""
    server = kubeconfig.outside_server(kubeconfig.server(content), client.url)
    if server != kubeconfig.server(content):
        content = kubeconfig.with_server(content, server)
    return {"changed": False, "content": content, "dest": module.params["dest"]}


if __name__ == "__main__":
    main()
