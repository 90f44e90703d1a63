# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - drill_node_failure - with Cilium, the drill also blocked SSH, so the node stayed down until its timer expired.
