# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - upgrade_cluster - a control plane node that is rolled back also gets its kubelet's files back. After a failed upgrade
    to 1.34, ``create_cluster`` could leave its kubelet without the container runtime's socket.
