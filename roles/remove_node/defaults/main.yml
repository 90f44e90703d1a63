# SPDX-License-Identifier: GPL-3.0-or-later
---
remove_node_returning: []
remove_node_single_control_plane: false
remove_node_delete_empty_dir: false
remove_node_evict_unmanaged: false
remove_node_drain_timeout: 300
remove_node_wait_for: null
remove_node_wait_timeout: 600
remove_node_abandon_local_volumes: false
