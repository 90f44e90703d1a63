# SPDX-License-Identifier: GPL-3.0-or-later
---
rebuild_cluster_decryption_file: ""
rebuild_cluster_keys_archive: ""
rebuild_cluster_without_hash: false
rebuild_cluster_reused_addresses: []
rebuild_cluster_retired_keys: false
