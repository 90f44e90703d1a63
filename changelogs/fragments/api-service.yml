# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Before an API server or its etcd member restarts, it leaves the Service ``kubernetes``, so that requests of pods do not
    fail. The ValidatingAdmissionPolicy ``kubeops-maintenance`` exists for that time.
