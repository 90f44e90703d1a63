# SPDX-License-Identifier: GPL-3.0-or-later
---
major_changes:
  - New clusters encrypt Secrets at rest. Their kubelets limit each pod to 4,096 processes and threads, and reserve 512Mi
    of memory and 2,000 process IDs for the system. Existing clusters keep what they have.
breaking_changes:
  - check_cluster - the new row ``protection`` warns if a cluster lacks encryption at rest, verified kubelets or those
    limits, and prints the commands. To go without one, turn it off in the inventory, with ``false`` for its variable,
    ``podPidsLimit`` -1, or 0 for the ``memory`` in ``systemReserved``.
