# SPDX-License-Identifier: GPL-3.0-or-later
---
load_balancer_packages:
  - haproxy
  - keepalived
load_balancer_bind_address: ""
load_balancer_monitor_port: 8405
load_balancer_check_interval: 2000
load_balancer_max_connections: 4000
load_balancer_hard_stop_after: 1h
load_balancer_virtual_router_id: 0
load_balancer_advertisement_interval: 1.0
