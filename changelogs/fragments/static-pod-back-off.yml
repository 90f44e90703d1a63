# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Upgrades and changed settings replace control plane pods sooner. Kubelets up to 1.35 no longer wait 10 to 15 seconds
    between the old pod and the new one, if they can reach an API server.
