# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Load balancer for the API servers, with haproxy and keepalived
    description:
      - Runs on the hosts of the group C(load_balancers), or on the control planes where that group is empty. The
        endpoint's port must then differ from the port of the API servers.
      - With O(kubeops_load_balancer=local), it runs on every node instead, and listens only on C(127.0.0.1), without
        keepalived. Maintenance then drains an API server on all nodes, also outside C(--limit). An unreachable node
        is a warning.
      - Every host of the group C(control_plane) is a backend, checked with C(GET /livez) and C(GET /readyz) over TLS.
        The load balancer can start before the first API server.
      - If no API server is healthy, all keep getting traffic for another ten seconds.
      - An API server on a new, empty etcd is healthy too, so new connections go only to those that have the ConfigMap
        C(cluster-info). This needs anonymous access to it, and does not detect a second C(kubeadm init).
      - A host releases the virtual address if its haproxy is not responding, or has no healthy API server while a peer
        has one. The address does not move back. After a split brain, its holder sends gratuitous ARP; an older
        C(keepalived.conf) gets that setting with its next change.
      - Changed settings reload haproxy, which keeps open connections. A new host gets its VRRP priority from the
        alphabetical order of the host names, and keeps it.
      - Refuses a new virtual address that another machine uses, if all load balancers have been observed. Afterwards it
        verifies that exactly one host holds the address.
      - Does nothing if O(kubeops_load_balancer) is C(external) or C(none). It also does nothing for a single control plane
        without a virtual address and without hosts in C(load_balancers).
      - Opens firewalld or ufw for haproxy and VRRP, unless C(kubeops_firewall) is C(ignore). With SELinux, turns on the
        boolean C(haproxy_connect_any), which haproxy needs for its ports.
    author: kubeops.cluster contributors
    options:
      kubeops_load_balancer:
        type: str
        choices: [haproxy, local, external, none]
        description: Load balancer in front of the API servers.
      kubeops_endpoint:
        type: str
        description: The control plane endpoint, C(host:port). haproxy listens on this port.
      kubeops_api_port:
        type: int
        description: Port of every API server on its own address.
      kubeops_vip:
        type: str
        description: Virtual address that keepalived moves between the load balancers. Empty for haproxy alone.
      kubeops_vip_interface:
        type: str
        description: Interface of the virtual address. Empty for the one that carries the node's address.
      load_balancer_packages:
        type: list
        elements: str
        default: [haproxy, keepalived]
        description: Packages to install if the binary of the same name is missing. A local load balancer skips keepalived.
      load_balancer_bind_address:
        type: str
        default: ""
        description: Address haproxy listens on. Empty for all addresses of the host.
      load_balancer_monitor_port:
        type: int
        default: 8405
        description:
          - TCP port on which haproxy tells keepalived, here and on the other load balancers, whether it reaches an API
            server. It must be open between them.
      load_balancer_check_interval:
        type: int
        default: 2000
        description:
          - Milliseconds between two health checks of an API server, and the longest time that a check may take to
            connect. A failing server is checked four times as often. After three failures in a row, it
            gets no traffic while another one is healthy.
      load_balancer_max_connections:
        type: int
        default: 4000
        description:
          - Maximum number of concurrent connections to the API. Further clients wait. Up to 4100 more are reserved for
            health checks and etcd. Each needs two open files. haproxy does not start if that exceeds the hard limit of
            its unit.
      load_balancer_hard_stop_after:
        type: str
        default: 1h
        description: How long connections may outlive a reload, in haproxy's time format.
      load_balancer_virtual_router_id:
        type: int
        default: 0
        description: VRRP router id, 1 to 255. 0 takes the last byte of the virtual address.
      load_balancer_advertisement_interval:
        type: float
        default: 1.0
        description: Seconds between VRRP advertisements. The address moves after about three of them were missed.
