# SPDX-License-Identifier: GPL-3.0-or-later
---
# MiB that etcd and the API server of the copy may use together.
rehearse_upgrade_memory: 2048
rehearse_upgrade_fail: true
