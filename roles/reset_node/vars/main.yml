# SPDX-License-Identifier: GPL-3.0-or-later
---
# The callers of keep_backup.yml set it.
__reset_node_wiped: []
