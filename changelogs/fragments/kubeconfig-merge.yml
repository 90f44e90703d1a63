# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    kubeconfig - the admin kubeconfig is merged into an existing file, such as ``~/.kube/config``, instead of replacing
    it. Other clusters and ``current-context`` stay, also if they have the same names. The previous file is copied to
    ``.kubeops-backups``, a symbolic link is followed, and a file that is not a kubeconfig is refused.
  - >-
    issue_kubeconfig - a user's kubeconfig for another cluster is backed up before it is replaced, and is not removed
    with the state ``absent``.
  - JSON reports, plans, metrics and CSRs no longer replace a file of another kind without a backup and a warning.
