#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Ansible module that inspects a host's etcd data directory and snapshots."""

from __future__ import annotations

DOCUMENTATION = r"""
module: etcd_data_facts
short_description: Inspect the etcd data directory and snapshots on a host (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Reads the etcd data directory, and lists the cluster's snapshots on the host. Changes nothing.
  - Identifies the Kubernetes cluster that the data belongs to, so that a restore can refuse another cluster's snapshot
    even if no API server is reachable.
extends_documentation_fragment:
  - kubeops.cluster.attributes.reads
options:
  data_dir:
    description: etcd data directory. Empty means that the host has none.
    type: str
    default: /var/lib/etcd
  static_pod:
    description: Whether etcd runs as a kubeadm static pod. If so, the data directory and metrics URL come from its
      manifest, and O(data_dir) and O(metrics_url) are only fallbacks.
    type: bool
    default: false
  identify:
    description: Whether to identify the Kubernetes cluster that the data belongs to. This reads the whole database.
    type: bool
    default: true
  metrics_url:
    description:
      - etcd's plain HTTP metrics URL, such as V(http://127.0.0.1:2381). It is queried for up to five seconds to see
        whether the running member has a leader. Empty skips this check.
    type: str
    default: ''
  directory:
    description: Where snapshots are kept.
    type: path
    default: /var/lib/kubeops/etcd-snapshots
  ca_file:
    description: The Kubernetes cluster's CA certificate. The file may be missing.
    type: path
    default: /etc/kubernetes/pki/ca.crt
  cluster_name:
    description: Cluster name, as recorded in the snapshot manifests.
    type: str
    default: kubernetes
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import files, paths
from ..module_utils._core.module_call import run_module
from ..module_utils._etcd import identity, ondisk, restore_mark, snapshot_store
from ..module_utils._host import static_pods
from ..module_utils._host.systemd import hold
from ..module_utils._kube.static_pod import StaticPod, parse
from ..module_utils._kubeadm import encryption


def run(module: AnsibleModule) -> dict[str, Any]:
    """Inspect the data directory and the snapshots."""
    params = module.params
    data_dir, metrics_url = params["data_dir"], params["metrics_url"]
    flags = ondisk.configured_flags(by_manifest=params["static_pod"]) if data_dir else StaticPod()
    if data_dir and params["static_pod"]:
        data_dir, metrics_url = ondisk.places(flags, data_dir, metrics_url)
    data = _data(data_dir, metrics_url, identify=params["identify"])
    newest, postdated = ondisk.newest(params["directory"], params["cluster_name"])
    return {
        "changed": False,
        "data_dir": data_dir,
        "held": hold.is_held("kubelet") or hold.is_held("etcd"),
        "member": ondisk.member(flags, data_dir),
        "data": data.as_dict(),
        "clock_revision": restore_mark.by_the_clock(),
        "kubernetes_cas": list(identity.fingerprints(files.read_bytes(params["ca_file"]) or b"")),
        "encryption_keys": encryption.readable(parse(static_pods.manifest_text("kube-apiserver"))),
        "newest_snapshot": newest,
        "postdated_snapshots": postdated,
        "warnings": [snapshot_store.warning(described["path"]) for described in postdated],
    }


def _data(data_dir: str, metrics_url: str, *, identify: bool) -> ondisk.OnDisk:
    if not data_dir:
        return ondisk.OnDisk(has_data=False)
    return ondisk.observe(data_dir, identify=identify, metrics_url=metrics_url)


def main() -> None:
    """Entry point."""
    options = {
        "data_dir": {"type": "str", "default": paths.ETCD_DATA},
        "static_pod": {"type": "bool", "default": False},
        "identify": {"type": "bool", "default": True},
        "metrics_url": {"type": "str", "default": ""},
        "directory": {"type": "path", "default": "/var/lib/kubeops/etcd-snapshots"},
        "ca_file": {"type": "path", "default": paths.CA_CERT},
        "cluster_name": {"type": "str", "default": "kubernetes"},
    }
    run_module(AnsibleModule(options, supports_check_mode=True), run)


if __name__ == "__main__":
    main()
