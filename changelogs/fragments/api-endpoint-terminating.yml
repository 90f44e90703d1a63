# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - With Cilium beside kube-proxy, the maintenance of a control plane node reset the open connections of pods to its API
    server. Its endpoint in the Service ``kubernetes`` is now marked as terminating instead of being removed.
