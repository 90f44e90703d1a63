#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ansible module that copies a control plane and tests the copy in isolation."""

from __future__ import annotations

DOCUMENTATION = r"""
module: control_plane_copy
short_description: Copy a control plane, and start the copy without a network (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Tests etcd and an API server with a cluster's data and flags, without affecting the cluster.
  - The copy is in a directory that only root can read. Its processes see no other files, and have only a loopback
    interface. They exit with the module, even if it is killed.
  - If a run does not remove the copy, systemd does, 15 minutes after the last module that used it. After a reboot, the
    next run does.
options:
  state:
    description:
      - V(present) copies this control plane's binaries, flags and files, and with O(data) an etcd snapshot. With
        O(archive), it instead creates a control plane from the archived binaries, with new certificates and no data.
        That also works on a host without Kubernetes.
      - V(packed) writes this control plane's binaries to O(archive), which contains no secrets.
      - V(started) restores the data, starts etcd and the API server, reads all objects of built-in kinds, and stops
        both. With C(--check) it only checks the available memory.
      - V(absent) removes the copy.
    type: str
    choices: [present, packed, started, absent]
    required: true
  path:
    description: Directory of the copy.
    type: path
    default: /var/lib/kubeops/control-plane-copy
  version:
    description:
      - For O(state=present), the Kubernetes version whose binaries and flags are copied, such as C(1.36.3) or
        C(v1.36.3). Its images must be on this node.
      - Empty means the running version.
    type: str
    default: ""
  kubeadm:
    description: The kubeadm binary of O(version), which generates the flags.
    type: path
    default: kubeadm
  patches:
    description: Directory of kubeadm's patches on this node. Empty for none.
    type: path
    default: ""
  data:
    description: Whether to copy etcd's data.
    type: bool
    default: true
  archive:
    description: Archive of binaries, as written by V(packed).
    type: path
    default: ""
  snapshot:
    description: For O(state=started), a snapshot on this host to restore instead of the copied data.
    type: path
    default: ""
  decryption_file:
    description: Key file that decrypts O(snapshot), see M(kubeops.cluster.etcd_restore).
    type: path
  encryption_file:
    description: The EncryptionConfiguration with which the Secrets in O(snapshot) were encrypted.
    type: path
    default: ""
  memory_mib:
    description: Combined memory limit for the copy's etcd and API server, in MiB. This much memory must be available.
    type: int
    default: 2048
extends_documentation_fragment:
  - kubeops.cluster.attributes.reads
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._core.runner import Runner
from ..module_utils._etcd import stored_snapshot
from ..module_utils._etcd.packing import Packer
from ..module_utils._operations.rehearsal import binaries_archive, copy, place, trial

MIB = 1024 * 1024
OPTIONS: dict[str, Any] = {
    "state": {"type": "str", "choices": ["present", "packed", "started", "absent"], "required": True},
    "path": {"type": "path", "default": place.DIRECTORY},
    "version": {"type": "str", "default": ""},
    "kubeadm": {"type": "path", "default": "kubeadm"},
    "patches": {"type": "path", "default": ""},
    "data": {"type": "bool", "default": True},
    "archive": {"type": "path", "default": ""},
    "snapshot": {"type": "path", "default": ""},
    "decryption_file": {"type": "path", "no_log": False},
    "encryption_file": {"type": "path", "default": "", "no_log": False},
    "memory_mib": {"type": "int", "default": 2048},
}


def run(module: AnsibleModule) -> dict[str, Any]:
    """Apply the requested state."""
    options, runner = module.params, Runner(module)
    if options["state"] == "absent":
        there = Path(options["path"]).exists()
        return {"changed": there if module.check_mode else place.remove(runner, options["path"])}
    if options["state"] == "started":
        trial.require_memory(options["memory_mib"] * MIB)
    if module.check_mode:
        return {"changed": False}
    if options["state"] == "packed":
        return {"changed": True, "version": binaries_archive.pack(runner, options["archive"])}
    return present(module, runner) if options["state"] == "present" else started(module, runner)


def present(module: AnsibleModule, runner: Runner) -> dict[str, Any]:
    """Create the copy."""
    options = module.params
    if options["archive"]:
        made = binaries_archive.unpack(runner, options["archive"], options["path"])
        return {"changed": True, "version": made.version, "etcd_version": made.etcd_version}
    version = f"v{options['version'].removeprefix('v')}" if options["version"] else ""
    made = copy.make(
        copy.Request(options["path"], version, options["kubeadm"], options["patches"], options["data"]), runner
    )
    return {"changed": True, "version": made.version, "etcd_version": made.etcd_version}


def started(module: AnsibleModule, runner: Runner) -> dict[str, Any]:
    """Start the copy, test it, and stop it."""
    options = module.params
    with place.held(runner, options["path"]) as directory:
        known = copy.Copy.load(directory).opening(options["encryption_file"], directory)
        source = options["snapshot"] or str(directory / copy.SNAPSHOT)
        with stored_snapshot.opened(source, Packer(runner, options["decryption_file"] or "")) as (plain, facts):
            copy.require_room(str(directory), facts.size)
            done = trial.Trial(directory, runner, options["memory_mib"] * MIB, known)
            found = done.run(plain, hashed=facts.proven_by == "trailer")
    findings = [finding.as_dict() for finding in found.pop("findings")]
    return {
        "changed": False,
        "version": known.version,
        "etcd_version": known.etcd_version,
        "findings": findings,
        **found,
    }


def main() -> None:
    """Parse options and run."""
    run_module(AnsibleModule(OPTIONS, supports_check_mode=True), run)


if __name__ == "__main__":
    main()
