# SPDX-License-Identifier: GPL-3.0-or-later
---
start_cluster_timeout: 600
