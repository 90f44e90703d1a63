# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Playbooks no longer cache compiled code on the controller, because that changed how Python and Ansible load it. Each
    run takes a few seconds longer. You can delete ``~/.ansible/kubeops_cache``; ``KUBEOPS_NO_CACHE`` is still accepted,
    and has no effect.
  - A run stops before any change if its ansible-core lacks something that the cluster lock or the masking of secrets
    needs, and names what is missing.
bugfixes:
  - With ansible-core 2.22, ``managed_files`` did not mask lines of secret files in errors, and public paths, addresses
    and file contents were shown as ``$REDACTED$``.
  - A task that asked a control plane outside of ``--limit`` gave its own host the Python that was discovered there.
