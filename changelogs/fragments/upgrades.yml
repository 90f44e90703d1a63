# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - upgrade_cluster - installs the etcd patch release that etcd requires before a minor upgrade, so Kubernetes 1.33 to 1.34
    and 1.36 to 1.37 take one command. ``build_bundle`` includes that image.
  - upgrade_cluster - ``upgrade_cluster_mode=trial`` upgrades only API servers, controller managers and schedulers, which
    emulate the previous minor version. ``upgrade_cluster_mode=rollback`` undoes that without losing a write. A trial that
    fails is rolled back automatically.
  - upgrade_cluster - ``upgrade_cluster_unpin_etcd`` removes etcd's image tag from the cluster's configuration. Playbooks
    warn if only the cluster has such a pin, and the upgrade plan checks it as ``gate.etcd_pin``.
  - restore_etcd - warns if the snapshot is from another Kubernetes version, and says what to run next.
  - plan_upgrade - new gates ``gate.selinux_mount``, ``gate.subordinate_ids`` and ``gate.ingress_nginx``. The release data
    has the patch releases up to 2026-11-25, and the feature gates that 1.37 and the alpha releases of 1.38 remove or
    lock.
bugfixes:
  - preflight - refuses ``etcd.local`` in ``kubeops_kubeadm_extra`` if etcd is external. kubeadm rejected it only after the
    nodes were prepared.
  - upgrade_cluster, create_cluster, etcd role - an etcd member without a Raft snapshot writes one before it goes from 3.5
    to 3.6. In a new or recently restored cluster, etcd 3.6 could otherwise lose an added member at a later restart.
  - upgrade_cluster - no longer hangs on a cluster whose etcd has many extra arguments or names.
  - upgrade_cluster - updates the container runtime's sandbox image while a node is drained, and pulls it on workers
    beforehand. ``create_cluster --check`` no longer reports that image or the kubelet flags as drift after an upgrade.
  - upgrade_cluster - upgrades kubeadm's configuration after the restore of an older snapshot, also without kube-proxy.
