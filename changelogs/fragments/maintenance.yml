# SPDX-License-Identifier: GPL-3.0-or-later
---
major_changes:
  - >-
    Every playbook that changes a cluster takes one cluster lock. A second run is refused and names the first. The lock
    needs no API, and a killed run does not block its repetition, also from another controller.
minor_changes:
  - >-
    Changed settings, ``rotate_ca`` and ``rescue_etcd`` take a control plane out of the load balancers before its API
    server or etcd restarts. Every API server returns only after it has read from and written to etcd.
  - "``create_cluster`` returns API servers that an interrupted run left drained in haproxy."
  - "static_pods - add the states ``prepared`` and ``verified``."
  - "load_balancer_server - add the state ``observed``, and the return values ``drained`` and ``sessions``."
bugfixes:
  - "``remove_node`` stops the API server before it removes the etcd member. Pods' requests to that API server used to
    fail until its lease in the Service ``kubernetes`` expired."
  - Requests that the API server throttles with HTTP 429 are repeated after the pause that it asks for.
  - The API test client of upgrades and CA rotations no longer slows a busy API server with conflicting writes.
  - "``rescue_etcd`` with ``member`` restarts that node's API server. Its requests could time out for over a minute before."
  - >-
    ``renew_certificates`` is no longer blocked by a fault on another control plane that the renewal does not make worse,
    and reports a real obstacle within seconds.
