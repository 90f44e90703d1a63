# SPDX-License-Identifier: GPL-3.0-or-later
# Importing this empty task list loads the role's variables into a play that plans with them.
---
[]
