# SPDX-License-Identifier: GPL-3.0-or-later
---
drill_node_failure_node: "{{ node | default('') }}"
# Targets in seconds.
drill_node_failure_restart_target: 60
drill_node_failure_move_target: 300
drill_node_failure_leader_target: 30
# tolerationSeconds of the test pod; -1 means the cluster default.
drill_node_failure_toleration: -1
drill_node_failure_image: registry.k8s.io/e2e-test-images/agnhost:2.53
drill_node_failure_fail: true
