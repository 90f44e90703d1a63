# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - Since earlier builds of 1.2.0 - ``rebuild_cluster`` refuses a backup whose keys were rotated, unless
    ``rebuild_cluster_retired_keys`` is set. It keeps an inherited proxy, lets reset workers join, and registers Windows
    workers that the backup lacks.
  - Since earlier builds of 1.2.0 - ``restore_objects`` skips custom resources that have finished or that a controller
    creates, lets operators adopt their claims, and removes a claim's missing data source. It names missing references,
    and what it leaves out.
  - Since earlier builds of 1.2.0 - ``check_fleet`` reports an error for a cluster whose etcd is down, whose lists fail,
    or that rejects the login. It names a missing login plugin, and warns about a vendor's version that is long past
    upstream's end of life.
  - Since earlier builds of 1.2.0 - with Windows workers in the inventory, the extra variable ``ansible_become``
    outranks the ``host_vars`` of Linux hosts again.
    ``--become`` and a play's ``become`` enable ``runas`` on Windows again.
