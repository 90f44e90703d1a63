#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module etcd_clear_text."""

from __future__ import annotations

DOCUMENTATION = r"""
module: etcd_clear_text
short_description: Find and remove unencrypted Secrets in the files of an etcd member (internal)
version_added: 1.3.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Searches the database, the write-ahead log, and old copies of the data on the member's host.
  - The playbook C(encrypt_secrets) defragments the member between V(compacted) and V(purged).
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
  - kubeops.cluster.etcd
options:
  state:
    description:
      - V(observed) changes nothing.
      - V(compacted) drops all old revisions, if the database has unencrypted Secrets.
      - V(purged) removes kubeadm's copies of the data that have unencrypted Secrets.
    type: str
    choices: [observed, compacted, purged]
    default: observed
  data_dir:
    description: The member's data directory, unless its manifest or its unit's settings name one.
    type: path
    default: /var/lib/etcd
  stacked:
    description: Whether the member is a static pod, and not a systemd unit.
    type: bool
    default: true
  rotate:
    description:
      - Whether V(purged) also makes etcd delete the log segments that have unencrypted Secrets. Every member then
        writes about 350 MB of log entries that change nothing.
    type: bool
    default: false
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import paths
from ..module_utils._core.module_call import run_module
from ..module_utils._etcd import argspec, ondisk
from ..module_utils._operations.encryption import clear_text
from ..module_utils._operations.old_copies import act


def run(module: AnsibleModule) -> dict[str, Any]:
    """Observe, act, and observe again."""
    params, etcd = module.params, argspec.gateways(module.params)[0]
    flags = ondisk.configured_flags(by_manifest=params["stacked"])
    member = clear_text.Member.of(flags, flags.argument("data-dir") or params["data_dir"])
    found = clear_text.observe(member)
    compacts, purges = params["state"] == "compacted" and found["database"], params["state"] == "purged"
    segments = found["segments"] if purges and params["rotate"] else []
    copies = found["upgrade_copies"] if purges else []
    changed = bool(compacts or segments or copies)
    if changed and not module.check_mode:
        if compacts:
            etcd.compact(int(etcd.status()["header"]["revision"]))
        for path in copies:
            act.remove(path)
        if segments:
            clear_text.rotate(etcd, member, Path(segments[-1]))
        found = clear_text.observe(member)
    return {"changed": changed, "found": found}


def main() -> None:
    """Entry point."""
    module = AnsibleModule(
        argument_spec={
            **argspec.CONNECTION,
            "state": {"type": "str", "choices": ["observed", "compacted", "purged"], "default": "observed"},
            "data_dir": {"type": "path", "default": paths.ETCD_DATA},
            "stacked": {"type": "bool", "default": True},
            "rotate": {"type": "bool", "default": False},
        },
        supports_check_mode=True,
    )
    run_module(module, run)


if __name__ == "__main__":
    main()
