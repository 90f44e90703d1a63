# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - maintain_etcd - the new playbook and role compact and defragment etcd, clear the ``NOSPACE`` alarm and verify a write.
    If live data fills the quota, they name the resources and namespaces that take the space.
  - etcd_member - add the options ``free_mib`` and ``alarm``, and the return values ``usage`` and ``members[].quota``.
    The leader hands over its leadership before it is defragmented.
  - create_cluster - refuse a lower quota for stacked etcd that its database does not fit.
bugfixes:
  - etcd_member - ``state=defragmented`` compacts a database that is near its quota first, and fails with the reason if it
    stays full. ``state=disarmed`` refuses while a database is full or etcd has no quorum, and verifies a write.
  - create_cluster - a higher quota can be applied to a full etcd. The alarm is cleared when all members have room.
  - maintenance - a full etcd, or an admission webhook that rejects Leases, no longer blocks the restart of a control plane
    component.
  - etcd leadership is also transferred during the ``NOSPACE`` alarm, so that a restart causes no election.
