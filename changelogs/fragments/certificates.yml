# SPDX-License-Identifier: GPL-3.0-or-later
---
major_changes:
  - Certificates renew themselves. ``create_cluster`` installs the renewal timer on control plane and etcd hosts, also of
    existing clusters, without a restart. ``renew_certificates_timer=absent`` turns it off. The timer follows a
    ``certificateValidityPeriod`` of less than a year.
  - In new clusters, the API server and metrics-server verify kubelets. Control plane nodes approve kubelet CSRs by
    themselves, so you can remove ``approve_kubelet_certificates`` from cron after the next ``create_cluster``.
minor_changes:
  - With ``kubeops_kubelet_serving_certificates=true`` or the profile ``cis``, one ``create_cluster`` gives the kubelets
    of an existing cluster signed certificates, and then makes the API servers verify them.
  - The add-on metrics-server no longer blocks drains with its ``emptyDir``. Run ``install_addons`` to update it.
  - The playbook ``check_cluster`` reports a missing or failing renewal timer.
breaking_changes:
  - In a new cluster, ``kubectl logs`` and ``exec`` do not work for a node that joined without the collection until you
    add it to the inventory and run ``create_cluster``. If an autoscaler adds nodes, run a CSR approver for them, or
    create the cluster with ``kubeops_kubelet_serving_certificates=false``.
  - The next ``create_cluster`` writes the renewal timer's settings from the inventory. Add to the inventory those that
    you have passed to ``renew_certificates`` with ``-e``.
