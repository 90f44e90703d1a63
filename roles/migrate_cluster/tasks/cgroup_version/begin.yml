# SPDX-License-Identifier: GPL-3.0-or-later
# Nodes with either version work together.
---
[]
