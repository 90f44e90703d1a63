# SPDX-License-Identifier: GPL-3.0-or-later
# Importing this file makes the role's variables available to a play that plans with them. It has no tasks.
---
[]
