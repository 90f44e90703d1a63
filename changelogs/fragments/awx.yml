# SPDX-License-Identifier: GPL-3.0-or-later
---
security_fixes:
  - configure_awx - the default of ``configure_awx_playbooks_url`` was a repository that does not belong to this project.
    A new installation has to set the variable, and one that still has that URL gets a warning.
minor_changes:
  - configure_awx - waits until AWX has fetched projects and inventories, works for an administrator of an organization, and
    refuses an organization without a Galaxy credential.
  - configure_awx - ``configure_awx_approvers`` enforces signed plans in all job templates.
  - configure_awx - jobs can run in the repository of the inventories, and then find files through ``inventory_dir``.
  - The upgrade workflow of AWX runs only the plan that was approved (``kubeops_plan_fingerprint``).
  - Playbooks refuse an ansible-core older than 2.16 (rule ``controller.ansible_core``).
  - Alert rules name their page of the manual in the annotation ``runbook``. ``runbook_url`` is gone, because it pointed
    to a repository of others.
bugfixes:
  - configure_awx - a second run keeps the variables, survey questions, prompts and schedule times that users changed.
  - A drift check no longer replaces a signed plan. With ``kubeops_approvers``, it writes ``plans/drift.json``.
