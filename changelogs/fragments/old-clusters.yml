# SPDX-License-Identifier: GPL-3.0-or-later
---
major_changes:
  - >-
    Existing clusters can be adopted, changed, restored and upgraded from Kubernetes 1.29 on. New clusters still need
    1.33. See ``docs/old_clusters.md``.
breaking_changes:
  - >-
    On a cluster older than 1.29, playbooks that change it are refused (``version.too_old``), except ``backup_etcd``,
    ``recover_certificates`` and ``start_cluster``.
minor_changes:
  - >-
    adopt_cluster - if no API server responds, it writes an inventory of the given control plane nodes, and prints the
    command that finds the cause.
  - >-
    plan_upgrade - the plan ends with the obstacles of all steps, in order and with commands, and says which steps can
    run before them. The result has the new keys ``obstacles`` and ``disruption.drains_saved_by_last_hop``.
  - >-
    plan_upgrade - the release data covers Kubernetes 1.29 and newer. The new rules ``removed.admission_plugins``,
    ``removed.kubeadm_gates``, ``removed.scheduler_plugins``, ``gate.cloud_provider``, ``gate.volumes`` and
    ``gate.container_runtime`` check what these versions remove or require.
  - >-
    plan_upgrade - ``gate.pod_network`` says before which step Calico or Cilium must be upgraded, and to which release.
  - >-
    plan_upgrade - ``gate.etcd_restore`` warns about the etcd image of Kubernetes 1.34.0 and 1.34.1, which cannot
    restore a snapshot.
  - >-
    Before package lists are refreshed, sources of the retired repositories ``apt.kubernetes.io`` and
    ``yum.kubernetes.io`` are disabled. The old file is kept.
  - >-
    plan_upgrade - the new rule ``gate.packages`` names retired sources and expired signing keys. It refuses if apt
    cannot read its sources, if dpkg was interrupted, or if no valid signing key can be found.
  - >-
    preflight - the rule ``variables.one_node`` refuses a shared setting with one node's address or name if other nodes
    would fail with it, such as ``bind-address``. It warns of the others, such as ``advertise-address``.
  - >-
    kube-vip, as a static pod in ARP mode, gives up the virtual address before its node's maintenance, and starts again
    afterwards.
bugfixes:
  - >-
    upgrade_cluster - no longer installs kube-proxy or CoreDNS in a cluster that runs without them.
  - >-
    The check of a restarted API server requested beta APIs, so ``gate.deprecated_apis`` could refuse the next upgrade.
  - >-
    plan_upgrade - ``gate.drift`` no longer refuses a node whose kubeadm has another patch release than its control
    plane.
  - >-
    etcd's data directory is now read from its volume, which a manual restore often changes without ``--data-dir``. A
    restore wrote to the wrong directory then. A manifest that would start etcd without its data is refused.
  - >-
    upgrade_cluster - no longer fails for a Corefile with plugins that kubeadm does not know, or for a control plane
    Node with a wrong or missing ``cri-socket`` annotation.
  - >-
    upgrade_cluster - repeats ``kubeadm upgrade apply`` for two minutes if only its test Job is too slow, as it is soon
    after a restart of the only API server.
  - >-
    plan_upgrade - if nodes have different patch releases, a fix that needs ``create_cluster``, ``migrate_cluster`` or
    ``patch_nodes`` begins with the upgrade to a common one.
  - >-
    plan_upgrade - ``floor.container_runtime`` prints the command that upgrades containerd, and ``gate.certificates``
    one that installs ``python3-cryptography`` even if a repository is gone.
  - >-
    plan_upgrade, version_skew - a rule that has no data, or whose nodes were not inspected, is ``unknown`` instead of
    ``ok``.
  - >-
    plan_upgrade - a release that cannot be installed no longer hides the findings about drains and binaries.
  - >-
    plan_upgrade - ``gate.drift`` advises another kubeadm binary only if one is missing.
  - >-
    plan_upgrade - ``gate.drift`` accepts files that differ only in comments, quotes or the order of keys. It refused a
    manually added volume even after ``kubeops_manual_settings=keep``.
  - >-
    upgrade_cluster - cri-tools is upgraded together with kubeadm, which may require a newer one than the held version.
  - >-
    A renewed signing key is searched in the repositories of all later minor versions, not only the next three.
  - >-
    The key file of an unmanaged Kubernetes source no longer gains or loses other keys when it is renewed. It is also
    renewed for a mirror, for a source in ``sources.list``, and from ``kubeops_repository_key``.
  - >-
    A disabled apt source, or a file such as ``kubernetes.list.save``, no longer keeps the repository from being added.
  - >-
    With dnf, Kubernetes packages are upgraded despite excludes in ``dnf.conf`` and unreachable unrelated repositories.
    An interrupted run no longer loses a lock of the versionlock plugin.
  - >-
    With apt, a run also waits if another process has locked the downloads, or has dpkg's lock when packages are to be
    held.
  - >-
    node_drain - a drain ends when the pods that it began with are gone. Replacements that tolerate the cordon, as those
    of tigera-operator do, are named in a warning and in ``returned``. They were evicted again until the timeout.
  - >-
    adopt_cluster, create_cluster - keep the cluster's own ``resolvConf``, kube-proxy's ``clusterCIDR``, an external
    etcd's ``httpEndpoints``, the API server's shutdown flags, and kubelet settings that differ from what kubeadm
    derives. ``adopt_cluster`` names every stored field that it cannot keep.
  - >-
    adopt_cluster - does not write a component's flags or volumes if its manifest has manual ones. These variables undid
    the manual changes, even with ``kubeops_manual_settings=keep``, which now warns of a variable that does so.
  - >-
    preflight - if a cluster-wide variable differs only in each host's address or name, the fix says what to write
    instead.
  - >-
    Static pods that kubeadm did not create, such as kube-vip, kept their old credentials after a renewal, a CA rotation
    or an upgrade. Those that mount a replaced certificate, key or kubeconfig are now restarted, one node at a time. The
    plans of ``renew_certificates``, ``recover_certificates`` and ``rotate_ca`` name them.
