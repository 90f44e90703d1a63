# SPDX-License-Identifier: GPL-3.0-or-later
# Has no tasks. A role includes it to get this role's variables.
---
[]
