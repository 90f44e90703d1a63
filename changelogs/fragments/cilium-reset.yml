# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - Reset - with Cilium in place of kube-proxy on Linux before 6.6, a reset cut the machine off the network. It now
    detaches Cilium's programs first, and needs ``tc`` for that.
