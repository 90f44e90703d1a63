# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - >-
    ``create_cluster`` refuses to remove a sidecar, variable, security context or other volume that was added manually
    to a static pod manifest. Put it into ``kubeops_patches``, or set ``kubeops_manual_settings`` to ``drop``.
  - >-
    The first change to a node that was adopted, or was created by an earlier release, is refused if it removes a flag
    or field that protects something, such as ``--anonymous-auth=false``. So are ``container_runtime_adopt`` and
    ``take_over_cluster``. To accept the loss, run once with ``-e kubeops_accept_losses=HOSTS``.
bugfixes:
  - The plan names every setting that an adopted node loses.
  - A change of kube-proxy's settings keeps manual edits of its DaemonSet.
  - >-
    ``create_cluster`` no longer installs a second flannel or Calico beside one in another namespace. It refuses field
    conflicts of the pod network before any change, and names the settings that flannel would lose, such as WireGuard.
  - Resets, runtime migrations and certificate checks read the kubelet's flags as systemd does.
  - The upgrade plan prints a command that disables a broken stanza of a ``.sources`` file.
minor_changes:
  - The translation of a Kubespray inventory leaves out Kubespray's defaults, and says what other values provided.
