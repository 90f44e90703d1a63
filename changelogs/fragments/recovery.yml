# SPDX-License-Identifier: GPL-3.0-or-later
---
security_fixes:
  - >-
    diagnose_cluster - the archive could contain passwords from the configuration of haproxy and keepalived, and from
    logged commands of containers, probes and volume drivers. It now keeps only load balancer settings that are known to
    be safe, and hides the arguments of those commands. If you have shared an archive, search it for such passwords.
  - >-
    preflight - a finding about a role's variable could show its value from Ansible Vault.
minor_changes:
  - >-
    AWX - the survey of a restore offers ``etcd_restore_bump_revision``.
  - >-
    check_cluster - reports ``backups.restore`` if a control plane node has no binary that can restore a snapshot.
  - >-
    A timeout at the password prompt of sudo-rs names the fix, ``ansible_become_exe``.
  - >-
    A failed playbook ends with the cause and the fix, if later output has pushed them off the screen.
  - >-
    A failed wait for Ceph names the failing health checks. If only a flag such as ``noout`` remains, the wait ends at
    Rook's next status update, with the command that unsets it.
bugfixes:
  - >-
    Restores, verified backups, the backup before an upgrade, rescues, rebuilds, drills and rehearsals failed if the
    etcd image had no ``etcdutl``, as Kubernetes' images up to 3.5.21-0 and 3.6.4-0 do not. They now use ``etcdctl``
    3.5, or another etcd image on the node that has the same minor version.
  - >-
    Binaries could not be read from an image if containerd had skipped or discarded one of its layers.
  - >-
    The etcd image's binaries are now preferred to those of another minor version on the node's ``PATH``.
  - >-
    Control plane nodes that joined later got no backup timer, so backups stopped once all original nodes were replaced.
    If another control plane node has the timer, ``add_nodes``, ``replace_control_plane`` and ``create_cluster`` now
    install it when the inventory has ``etcd_backup_timer`` set to ``present``, and otherwise print the command. With
    external etcd, the same applies to the service ``kubeops-etcd-keys``.
  - >-
    drill_restore - takes the key of encrypted Secrets from a complete backup, so it no longer needs
    ``kubeops_encryption_config``. If the key is missing or in a KMS, the drill is now refused at once, also with
    ``drill_restore_fail=false``. It used to wait two minutes for the API server.
  - >-
    rehearse_upgrade - a pinned stacked etcd below kubeadm's minimum for an external etcd is a warning. The rehearsal
    said that the upgrade would fail, although it works.
  - >-
    repair_cluster no longer takes the binaries of an upgrade from a bundle for damaged ones, which made it fail.
  - >-
    upgrade_cluster - a control plane node accepts pods as soon as it is uncordoned. After a new minor version had
    restarted its API server, its kubelet could ignore them for a minute, while the next node was drained.
  - >-
    repair_cluster - after it has brought the API back, it waits until kubelets, kube-proxy and CoreDNS have
    reconnected. It reported them as faults with an unknown cause.
  - >-
    rebuild_cluster no longer fails its verification while kube-proxy on a worker still waits to reconnect to the API.
  - >-
    A refused plan of ``plan_upgrade``, ``upgrade_cluster`` or ``patch_nodes`` is printed once. A short task then fails
    with the first error and its fix. In a ``rescue``, read the whole plan from ``plan_upgrade_result``.
  - >-
    Preflight refuses an invalid option of a playbook once. Each host printed the role's whole argument spec. A refused
    restore or rescue is also printed for only one host.
  - >-
    Inline ``!vault`` values were refused as not being strings before ansible-core 2.19.
  - >-
    A missing or wrong Vault password, an unreadable target version of an upgrade and a missing ``node`` now come with
    a fix. The fix for an unquoted maintenance window has the time that was typed, instead of 05:00.
  - >-
    issue_kubeconfig - refuses a binding in a namespace that does not exist. It reported success without the binding.
  - >-
    list_backups - no longer says that it found no snapshot if a target could not be listed.
  - >-
    stop_cluster - Rook's Ceph daemons stop after their clients in any namespace, and the pod network stops after
    storage even if its namespace has a CSI driver.
  - >-
    preflight - no longer warns that Debian 13 is not tested.
  - >-
    preflight - refuses a virtual address that a host already has, also if keepalived is installed there.
  - >-
    check_cluster - no longer reports Calico's pods as outside their node's pod CIDR.
