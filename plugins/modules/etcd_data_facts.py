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
- name: Inspect the etcd data on this host
  kubeops.cluster.etcd_data_facts:
    cluster_name: prod
  register: on_disk
"""

RETURN = r"""
held:
  description: Whether C(stop_cluster) keeps the kubelet or etcd from starting.
  returned: success
  type: bool
  version_added: 1.2.0
data_dir:
  description: The data directory that was inspected.
  returned: success
  type: str
  sample: /var/lib/etcd
member:
  description:
    - The member's settings, from its static pod manifest or from the unit of the C(etcd) role. They are C(name),
      C(peer_urls), and C(wal_dir) if the write-ahead log is outside the data directory. Values that are not configured
      are empty.
  returned: success
  type: dict
  sample: {"name": "cp1", "peer_urls": ["https://192.0.2.11:2380"], "wal_dir": ""}
data:
  description:
    - C(has_data) is whether a member's database exists, and C(running) whether an etcd process has it open.
    - C(kubernetes_uid) is the UID of the kube-system namespace, and C(kubernetes_cas) the SHA-256 of the CA
      certificates in the data.
    - If etcd is not running, there are also C(revision) and C(raft_index); C(served_revision), the highest revision
      that clients may have seen; C(restored_revision), the snapshot's revision if the data was restored and etcd has
      not started since, or else 0; C(voters), the number of voting members; and C(members), all member names. C(damage)
      is the error if the database cannot be read.
    - C(unnamed_peers) has a peer URL of each member whose name the database lacks, as with etcd up to 3.5.19.
    - C(has_leader) is whether the running member has a leader. It is null if it was not queried (O(metrics_url)) or is
      unknown.
  returned: success
  type: dict
  sample: {"damage": "", "has_data": true, "has_leader": null, "kubernetes_cas": [],
           "kubernetes_uid": "8f14e45f-ceea-467f-a0e6-1c2d3e4f5a6b", "members": ["cp1", "cp2", "cp3"],
           "raft_index": 1304, "restored_revision": 0, "revision": 1301, "running": false,
           "served_revision": 1301, "unnamed_peers": [], "voters": 3}
kubernetes_cas:
  description: SHA-256 of the certificates in O(ca_file).
  returned: success
  type: list
  elements: str
  sample: [e3599eebf86b9cab260091a28926f9e14a4e2d2128a961be4c74a406dfa63236]
encryption_keys:
  description:
    - The keys with which this host's API server can read Secrets, as C(PROVIDER:NAME), and C(identity) for plain text.
      Null if the host has no API server, or its C(EncryptionConfiguration) is not understood.
  returned: success
  type: list
  elements: str
  version_added: 1.1.0
newest_snapshot:
  description:
    - The cluster's newest complete snapshot, as M(kubeops.cluster.etcd_snapshot) lists it. Empty if there is none.
  returned: success
  type: dict
postdated_snapshots:
  description:
    - The cluster's complete snapshots that are dated in the future, because the host's clock was or is wrong. Each
      causes a warning, and none is used as RV(newest_snapshot).
  returned: success
  type: list
  elements: dict
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import files, paths
from ..module_utils._core.module_call import run_module
from ..module_utils._etcd import identity, ondisk, snapshot_store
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
