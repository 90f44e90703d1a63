# SPDX-License-Identifier: GPL-3.0-or-later
# kube-proxy serves any address, so no node is drained.
---
[]
