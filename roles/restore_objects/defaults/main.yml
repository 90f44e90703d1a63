# SPDX-License-Identifier: GPL-3.0-or-later
---
restore_objects_namespaces: []
restore_objects_kinds: []
restore_objects_names: []
restore_objects_labels: ""
restore_objects_query: ""
restore_objects_overwrite: false
restore_objects_dest: ""
restore_objects_other_cluster: false
restore_objects_memory: 2048
restore_objects_timeout: 120
