# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Prepare the replacement of kube-proxy
  when: __migrate_cluster_proxy.forward
  run_once: true
  block:
    - name: Let Cilium's next agents reach the API without kube-proxy
      kubeops.cluster.node_step: {function: "migration/cilium_release.py:connect_directly"}
      register: __migrate_cluster_agent

    - name: Let a Node's label choose between kube-proxy and Cilium
      kubeops.cluster.node_step:
        function: migration/steps.py:in_cluster
        options:
          step: accept_proxies
          settings: {options: "{{ __migrate_cluster_agent.options }}"}
