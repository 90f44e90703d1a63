# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - diagnose_cluster - reports every unhealthy observation, even without a known cause, instead of "Nothing wrong was found".
  - diagnose_cluster - lists causes before their effects, and no longer suggests ``rescue_etcd`` for a stopped kubelet or a
    cgroup driver mismatch.
  - diagnose_cluster - quotes the reason of a Go panic instead of its stack trace.
  - diagnose_cluster - fixes fit the cluster's load balancer, CNI plugin, Service proxy and container runtime, and do not need crictl.
  - diagnose_cluster - quotes the previous crash of etcd or the API server while the container is restarting, and no longer
    blames a pending CoreDNS pod for the log of another pod.
  - plans - changes are shown as phrases, such as "update the static pod manifest". Plan files are unchanged.
  - approval - in AWX, the email address of the user who launched the job also counts as that user's name.
  - preflight - the fixes of ``node.version``, ``node.made_with`` and ``node.network_overlap`` suggest only values that are then accepted.
  - kubeops_report - a failure of ``check_cluster`` or ``check_certificates`` itself is listed in the report.
  - diagnose_cluster - no longer reports CNI errors of system pods that have become ready since, as just after ``create_cluster``.
  - check_cluster - does not count drift that could not be checked as differences from the inventory.
