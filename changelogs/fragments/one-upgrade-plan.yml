# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - plan_upgrade - the plan ends with the obstacles of all steps, in order and with commands, and says which steps can
    run before them. The result has the new keys ``obstacles`` and ``disruption.drains_saved_by_last_hop``.
  - plan_upgrade - the release data covers Kubernetes 1.29 and newer. The new rules ``removed.admission_plugins``,
    ``removed.kubeadm_gates``, ``removed.scheduler_plugins``,
    ``gate.cloud_provider``, ``gate.volumes`` and ``gate.container_runtime`` check what
    these versions remove or require.
  - plan_upgrade - ``gate.pod_network`` says before which step Calico or Cilium must be upgraded, and to which release.
  - plan_upgrade - ``gate.etcd_restore`` warns about the etcd image of Kubernetes 1.34.0 and 1.34.1, which cannot restore
    a snapshot.
bugfixes:
  - plan_upgrade - if nodes have different patch releases, a fix that needs ``create_cluster``, ``migrate_cluster`` or
    ``patch_nodes`` begins with the upgrade to a common one.
  - plan_upgrade - ``floor.container_runtime`` prints the command that upgrades containerd, and ``gate.certificates`` one
    that installs ``python3-cryptography`` even if a repository is gone.
  - plan_upgrade, version_skew - a rule that has no data, or whose nodes were not inspected, is ``unknown`` instead of
    ``ok``.
  - plan_upgrade - a release that cannot be installed no longer hides the findings about drains and binaries.
  - plan_upgrade - ``gate.drift`` advises another kubeadm binary only if one is missing.
  - plan_upgrade - ``gate.drift`` accepts files that differ only in comments, quotes or the order of keys. It refused a
    manually added volume even after ``kubeops_manual_settings=keep``.
