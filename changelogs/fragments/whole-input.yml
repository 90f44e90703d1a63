# SPDX-License-Identifier: GPL-3.0-or-later
---
security_fixes:
  - adopt_cluster and take_over_cluster no longer write values from Ansible Vault in clear text. Check the inventories
    that they wrote from one with encrypted values. Preflight hides such values in its findings.
minor_changes:
  - adopt_cluster - the translation of a Kubespray inventory names every variable, key, host and group that it leaves
    out. It translates the bastion, ``ansible_ssh_host``, and old and new group names in one inventory.
  - install_addons - ``values`` can be the text of a values file.
  - Fields and patch targets of a Kubernetes version that is newer than the collection's data are passed on, with a
    warning.
bugfixes:
  - A variable whose template fails is reported with the reason, and no longer as not set.
  - install_addons - unknown keys of a manifest's entry are refused, and a time such as ``22:00`` in a manifest stays a
    string. An unquoted time or timestamp in the inventory is refused.
  - take_over_cluster - every previous version of ``group_vars/all.yml`` is kept.
  - DNS names can have underscores, and a Corefile can have blocks on one line. A change after which a name would not
    resolve is refused.
  - create_cluster, rebuild_cluster - preflight refuses a version for the group ``etcd`` that ``kubeadm init`` would
    reject, unless ``kubeops_ignore_preflight`` has ``ExternalEtcdVersion``.
