# SPDX-License-Identifier: GPL-3.0-or-later
---
major_changes:
  - stop_cluster, start_cluster - new playbooks that back up a cluster and shut it down in order, and start it again,
    also after a power cut or with expired certificates. Other changes to a stopped cluster are refused, except resets
    and rebuilds.
minor_changes:
  - Availability - an API server leaves the Service ``kubernetes`` before it or its etcd member restarts, so that
    requests from pods do not fail. The ValidatingAdmissionPolicy ``kubeops-maintenance`` exists for that time.
    ``upgrade_cluster``, ``patch_nodes`` and ``rotate_ca`` report failed requests to that Service.
  - upgrade_cluster, patch_nodes - watch the applications in ``upgrade_cluster_urls``, and start no further node once
    one exceeds ``upgrade_cluster_url_budget``. The plan warns if a PodDisruptionBudget protects the only instance that
    an operator runs.
  - upgrade_cluster, patch_nodes - with ``upgrade_cluster_at_once=auto``, a batch of workers stays within one zone, and
    is as large as PodDisruptionBudgets and free capacity allow.
  - rotate_ca - with ``sa`` in ``rotate_ca_authorities``, rotates the key that signs service account tokens. Running
    pods keep a valid token. The plan names the legacy token Secrets that would stop working, and the old key stays
    while a pod uses one.
  - Speed - maintenance updates load balancers in parallel, and does not wait for the kubelet's back-off. ``rotate_ca``
    restarts each etcd member twice instead of three times, and overlaps the restarts on a node.
  - Speed - upgrades no longer wait 10 to 15 seconds before each new static pod starts.
  - Speed - a new cluster's first etcd member no longer restarts. Reordered keys in the audit policy, API server files,
    etcd flags, Windows kubelet flags and Linux container runtime settings restart nothing.
bugfixes:
  - Drains - no longer evict an operator such as CloudNativePG during the switchover that the cordon has started.
  - Maintenance - a full etcd, or a webhook that rejects Leases, no longer blocks the restart of a control plane
    component. etcd's leadership is also transferred during a ``NOSPACE`` alarm.
  - rotate_ca - evicts the pods that operators such as CloudNativePG create, one at a time. They used to keep the old CA
    and lose their access to the API. If a PodDisruptionBudget never allows that, the run stops before the new CA signs.
  - Upgrades - a control plane node that is rolled back gets its kubelet's files back, and the ``cri-socket``
    annotation that kubeadm 1.33 needs. ``create_cluster`` then reinstalls the cluster's kubeadm, instead of refusing.
  - Upgrades - the gates read kubelet and kube-proxy settings that are JSON or flow mappings. A webhook behind an
    ``ExternalName`` Service no longer counts as having no endpoints.
  - renew_certificates - repeating an interrupted restore restarts the components that still use the replaced files.
  - recover_certificates - waits for the API servers before it approves CSRs. If a kubelet has restarted since its
    pending CSR, its next one is approved too.
