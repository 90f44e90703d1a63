# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - role_plan, node_step - the option ``function`` names the Python function that a task runs. The values of ``role``
    and ``name`` keep working.
bugfixes:
  - A refusal that is raised while a task's options are computed names its rule.
  - verify_pods - report a change when the taint ``kubeops.io/unverified`` is removed.
