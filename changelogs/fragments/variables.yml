# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Playbooks refuse an unknown extra variable with their own prefix, and suggest the right name. Other misspelled
    variables, and extra variables that the playbook does not read, get a warning at the start and the end of the run.
  - A changed ``kubeops_cluster_name`` is shown as a rename in the plan and in a warning, with the old name, the API
    address, the CA fingerprint and the nodes.
  - Inventory findings and variable descriptions use the standard Kubernetes terms. Rule ids are unchanged.
bugfixes:
  - Labels and taints no longer get the values ``None`` or ``True``, a taint value of ``0`` is kept, and ``12.10`` no
    longer becomes ``12.1``. Preflight refuses unquoted booleans, decimal numbers and null labels, and shows the fix.
  - A worker that is also in the group ``etcd`` can join, and ``kubeops_on_partial=reset`` leaves the data of an etcd
    service alone. With the groups of Kubespray, such a worker's ``etcd_data_dir`` is now ``/var/lib/etcd-service``. If
    its member already runs in another directory, the run is refused and names the value to set.
  - Blank survey answers (``""`` and null) no longer override the inventory. ``-e name=`` still sets an empty value.
  - Subnets, endpoints, groups and other values that preflight suggests are now accepted when typed as printed.
  - A single control plane node without haproxy may use the API server's port in ``kubeops_endpoint``.
  - A failed request to the API server during a drift check is no longer blamed on a variable.
  - A reset unmounts the volumes and removes the state of a kubelet that has a ``--root-dir``.
  - Preflight refuses label and taint values that YAML reads as another integer, such as ``007``.
