# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - restore_etcd - a snapshot from before a CA rotation, a new endpoint, an upgrade, or a change of settings or nodes no
    longer leaves the cluster's objects at odds with its machines. The plan lists what has changed, and the run ends only
    when DNS and Services work. flannel, Calico and the DNS settings are brought up to date if they matched the inventory
    before the restore.
  - restore_etcd - bootstrap tokens and bindings of ``issue_kubeconfig`` that were deleted since the snapshot stay deleted.
  - restore_etcd - while an interrupted restore or rescue has the API servers stopped, other playbooks refuse and name it.
  - diagnose_cluster - components that are still starting after a boot are no longer findings.
