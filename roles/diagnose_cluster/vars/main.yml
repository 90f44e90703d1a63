# SPDX-License-Identifier: GPL-3.0-or-later
---
# repair_cluster sets it: it needs the cluster's settings in more cases than a diagnosis.
__diagnose_cluster_repairing: false
# repair_cluster sets it when it has just brought back the API or a load balancer. The probes then wait longer.
__diagnose_cluster_after_outage: false
