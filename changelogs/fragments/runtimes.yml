# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - >-
    ``kubeops_node_runtimes`` gives a group or host extra runtimes, such as ``crun``, gVisor's ``runsc`` or Kata. Each
    gets a RuntimeClass that selects the nodes that have it, and a test pod.
  - >-
    With ``nvidia`` in ``kubeops_node_runtimes``, nodes get NVIDIA's container toolkit, a current CDI specification and
    the device plugin. Preflight checks the driver. ``node_prep_nvidia_repository`` names a mirror. This is tested with
    a simulated driver, not with a real GPU.
  - >-
    build_bundle - ``bundle_nvidia_version`` adds NVIDIA's container toolkit and the device plugin's image.
    ``bundle_nvidia_url`` names a mirror.
  - >-
    After a patch, reboot, upgrade or drain for kubelet settings, a node is uncordoned only when it offers its extended
    resources, such as GPUs, again. Otherwise this run and later ones stop, whatever ``upgrade_cluster_max_fail`` is.
    The Node annotation ``kubeops.io/ignored-resources`` exempts resources whose counts vary.
  - >-
    node_drain - the prediction names pods whose extended resources no other node has free, and refuses if they would
    exhaust a PodDisruptionBudget. New are the option ``extended_resources`` and the state ``recorded``.
  - >-
    diagnose_cluster - the rule ``node.extended_resources`` finds nodes that have lost devices. ``stop_cluster`` and
    ``start_cluster`` warn of them.
  - >-
    node_prep - installs ``kernel-modules-extra`` on new nodes of the RHEL family that lack a required module, instead
    of refusing them. With ``kubeops_package_source=bundle``, preflight still prints the command.
  - >-
    create_cluster - existing hosts get the retries of keepalived and of the routes of ``bridge``, the cleanup of empty
    CNI results, and logind's limit if they have graceful node shutdown. The plan shows these files. Adding them
    restarts nothing, and is not drift.
  - >-
    managed_files - the service state ``untouched`` reloads systemd, and neither starts nor restarts the unit.
bugfixes:
  - >-
    container_runtime - each node's runtime tests a changed configuration before any node gets it. Overrides that it
    rejects or ignores are refused; one that a node has already causes a warning. A node whose runtime fails after the
    restart gets its previous files back, and the remaining nodes are not changed.
  - >-
    repair_cluster no longer replaces a container runtime configuration that NVIDIA's GPU Operator has edited.
  - >-
    plan_upgrade - ``gate.customisations`` no longer says that kubeadm overwrites a changed ConfigMap.
