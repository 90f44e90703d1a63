# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Documentation - new recipes for an inventory from OpenTofu's output, and for handing add-ons to Argo CD.
bugfixes:
  - Add-ons - a run could overwrite or delete objects that Argo CD had taken over. It now refuses, also for the pod
    network.
  - Adoption - a Cilium that Helm had installed and Argo CD had taken over was adopted. It now stays unmanaged.
  - Add-ons - on a busy API server, a manifest with a CustomResourceDefinition could fail with ``accessor error``.
