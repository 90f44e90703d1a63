# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - kube-vip - a joining control plane node gets the static pod of another one. Do not copy the manifest afterwards.
