# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Each run that changes the cluster under its lock leaves a record with the playbook, the user, the approver, the
    times, the collection's version, the nodes and the result. The last 50 are in ``/var/lib/kubeops/runs`` on the
    control plane nodes, and in the ConfigMap ``kubeops-runs``. ``check_cluster`` and the report show them.
  - The cluster lock names ``kubeops_run_by`` and the progress of its run. A refused run and ``check_cluster`` show
    both.
