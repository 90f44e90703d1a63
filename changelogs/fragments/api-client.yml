# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - "``restore_etcd`` and ``rescue_etcd`` wait until every API server can read from and write to etcd, not only for ``/readyz``."
bugfixes:
  - Add-ons with a DaemonSet or StatefulSet whose update strategy is ``OnDelete`` no longer fail after they are applied.
  - >-
    Restarting Docker Engine without ``live-restore`` stops etcd and the API server. ``create_cluster`` now checks that
    the cluster can spare that control plane, and takes it out of the load balancers first.
