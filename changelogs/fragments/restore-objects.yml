# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - restore_objects - the new playbook and role compare an etcd snapshot with the running cluster, and re-create or export
    missing objects, such as a deleted namespace.
