# SPDX-License-Identifier: GPL-3.0-or-later
---
trivial:
  - A long test runs seeded sequences of operations on one cluster, with killed runs and power cuts.
