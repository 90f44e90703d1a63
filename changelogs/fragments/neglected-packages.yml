# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Before package lists are refreshed, sources of the retired repositories ``apt.kubernetes.io`` and
    ``yum.kubernetes.io`` are disabled. The old file is kept.
  - plan_upgrade - the new rule ``gate.packages`` names retired sources and expired signing keys. It refuses if apt
    cannot read its sources, if dpkg was interrupted, or if no valid signing key can be found.
bugfixes:
  - upgrade_cluster - cri-tools is upgraded together with kubeadm, which may require a newer one than the held version.
  - A renewed signing key is searched in the repositories of all later minor versions, not only the next three.
  - The key file of an unmanaged Kubernetes source no longer gains or loses other keys when it is renewed. It is also
    renewed for a mirror, for a source in ``sources.list``, and from ``kubeops_repository_key``.
  - A disabled apt source, or a file such as ``kubernetes.list.save``, no longer keeps the repository from being added.
  - With dnf, Kubernetes packages are upgraded despite excludes in ``dnf.conf`` and unreachable unrelated repositories.
    An interrupted run no longer loses a lock of the versionlock plugin.
  - With apt, a run also waits if another process has locked the downloads, or has dpkg's lock when packages are to be
    held.
