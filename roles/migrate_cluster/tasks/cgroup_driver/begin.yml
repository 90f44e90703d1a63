# SPDX-License-Identifier: GPL-3.0-or-later
# Nodes with different cgroup drivers work together.
---
[]
