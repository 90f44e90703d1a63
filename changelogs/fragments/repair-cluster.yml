# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - >-
    repair_cluster - new playbook that restores the manifests, certificates, keys, configuration files, binaries and API
    objects that the diagnosis names as causes. It needs no API server, copies shared keys from healthy nodes, and keeps
    what it replaces. It ends with another diagnosis.
  - diagnose_cluster - names a node that has lost its routes to other nodes' pods (``pods.routes``).
  - >-
    diagnose_cluster - compares the files of a failing component with what they should be and with healthy nodes, and
    shows what changed last. "Nothing wrong was found" lists what was tested.
