# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - create_cluster - the first etcd member of a new cluster no longer restarts after the others have joined
    (``settle_etcd`` of ``kubeadm_init``).
  - create_cluster - reordered keys in the audit policy, API server files, etcd flags, Windows kubelet flags and the
    settings of Linux container runtimes restart nothing (``format`` of ``managed_files``).
  - rotate_ca - each etcd member restarts twice instead of three times.
security_fixes:
  - drill_restore - a complete backup is decrypted on the controller, so the spare host does not get the key that also
    opens the CAs.
