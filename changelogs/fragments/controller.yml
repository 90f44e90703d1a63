# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Controller - playbooks no longer cache compiled code, so each run takes a few seconds longer. You can delete
    ``~/.ansible/kubeops_cache``. ``KUBEOPS_NO_CACHE`` has no effect.
  - Controller - a run stops before any change if its ansible-core lacks something that the cluster lock or the masking
    of secrets needs.
  - Documentation - ``make docs`` builds a site with search. ``SECURITY.md`` says what is trusted and where secrets are.
    Rules, options and formats have moved to ``docs/details``, and ``docs/taking_over_a_cluster.md`` is now
    ``docs/adopting_a_cluster.md``.
  - Modules - new options ``kubeadm_init.settle_etcd`` and ``format`` of ``managed_files``, and the state ``settled`` of
    ``node_drain``.
  - Roles - tasks call their modules directly, or name their Python function in the option ``function`` of ``role_plan``
    and ``node_step``. The options ``role`` and ``name`` keep working.
security_fixes:
  - managed_files - masks the lines of secret files in errors with ansible-core 2.22 too.
  - Copies of keys and kubeconfigs on nodes are private from the start. They had mode 0644 for a moment, inside a
    private directory.
bugfixes:
  - Certificates - no longer need the module ``dsa`` of ``cryptography``, which is deprecated.
  - Kubeconfigs - the admin kubeconfig is merged into an existing file, such as ``~/.kube/config``, instead of replacing
    it. The previous file is copied to ``.kubeops-backups``, a symbolic link is followed, and a file that is not a
    kubeconfig is refused.
  - Kubeconfigs - ``issue_kubeconfig`` backs up another cluster's kubeconfig before it replaces it, and does not remove
    it with the state ``absent``.
  - Output - JSON reports, plans, metrics and CSRs no longer replace a file of another kind without a backup and a
    warning.
  - Output - if the kubelet or a static pod does not start, the message begins with the reason that it logged. ``-v``
    shows the rest of the log. If a second Python lacks ``cryptography``, the message names
    ``ansible_python_interpreter``.
  - Output - only ``create_cluster`` says that a cluster matches the inventory. With ansible-core 2.22, public paths,
    addresses and file contents are no longer shown as ``$REDACTED$``.
  - A task that calls a control plane node outside of ``--limit`` no longer gives that node's Python to its own host.
  - Documentation - the examples for upgrade hooks, a registry's CA and ``kubeops_repository_url`` are corrected.
