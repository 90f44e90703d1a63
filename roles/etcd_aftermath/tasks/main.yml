# SPDX-License-Identifier: GPL-3.0-or-later
---
# Unreachable hosts leave the play here, so that nothing waits for their kubelets.
- name: Contact the hosts
  ansible.builtin.ping:

- name: Select the nodes that must reconnect
  kubeops.cluster.role_plan: {function: "etcd/etcd_aftermath.py:awaited"}
  register: __etcd_aftermath
  run_once: true

- name: Update the restored objects
  ansible.builtin.import_tasks: update.yml

# Ansible evaluates delegate_to even for a task that it skips, as in check mode.
- name: Wait for the kubelets, and find Node objects without a machine
  kubeops.cluster.stale_nodes:
    nodes: "{{ __etcd_aftermath.names }}"
    required: "{{ __etcd_aftermath.awaited }}"
    clear: "{{ etcd_aftermath_clear }}"
    timeout: "{{ etcd_aftermath_timeout }}"
  register: __etcd_aftermath_nodes
  # A missing kubelet fails the run later, after the findings for the other nodes are shown.
  failed_when: __etcd_aftermath_nodes.nodes is not defined
  delegate_to: "{{ __etcd_aftermath.asked | default(inventory_hostname) }}"
  run_once: true

- name: Find pods that the API does not know
  kubeops.cluster.phantom_pods:
    clear: "{{ etcd_aftermath_clear }}"
  register: __etcd_aftermath_pods

- name: Collect the findings of all hosts
  kubeops.cluster.role_plan:
    function: etcd/etcd_aftermath.py:summary
    inputs:
      nodes: "{{ __etcd_aftermath_nodes.nodes }}"
      wanted: "{{ __etcd_aftermath.awaited }}"
    per_host: {pods: __etcd_aftermath_pods}
  register: __etcd_aftermath_left
  run_once: true

- name: Result - list stale nodes and phantom pods
  ansible.builtin.debug:
    msg: "{{ __etcd_aftermath_left.line }}"
  run_once: true

- name: Read the versions of the control plane and of the restored data
  kubeops.cluster.control_plane_version:
  register: __etcd_aftermath_versions
  delegate_to: "{{ __etcd_aftermath.asked | default(inventory_hostname) }}"
  run_once: true

- name: Warn if the data is from another Kubernetes version
  kubeops.cluster.role_plan:
    function: etcd/etcd_aftermath.py:versions
    inputs: {seen: "{{ __etcd_aftermath_versions }}"}
  run_once: true

- name: Fail if a kubelet is not reporting
  ansible.builtin.assert:
    that: __etcd_aftermath_left.absent | length == 0
    quiet: true
    fail_msg: >-
      Some kubelets are not reporting to the API server. Seen: {{ __etcd_aftermath_left.absent | join(', ') }}. Fix: on
      those nodes, run systemctl restart kubelet (on Windows, Restart-Service kubelet) to register them again, and check
      journalctl -u kubelet.
  run_once: true

- name: Wait until every node is Ready
  kubeops.cluster.node_step:
    function: etcd/etcd_aftermath.py:readiness
    inputs: {wanted: "{{ __etcd_aftermath.awaited }}"}
  run_once: true

- name: Load the variables of the pod network
  ansible.builtin.include_role: {name: kubeops.cluster.cni, tasks_from: variables, public: true}
  run_once: true

- name: Load the variables of the test pods
  ansible.builtin.include_role: {name: kubeops.cluster.cluster_verify, tasks_from: variables, public: true}
  run_once: true

- name: Bring the pod network and the DNS settings up to date
  kubeops.cluster.node_step:
    function: etcd/restored_network.py:update
    per_host: {compared: __etcd_restore_network, seen: __etcd_aftermath_seen}
  run_once: true

- name: Delete the Nodes that were removed since the snapshot, and wait for CoreDNS and kube-proxy
  kubeops.cluster.restored_cluster:
    state: ready
    nodes: "{{ __etcd_aftermath_nodes.nodes.alive }}"
    stale: "{{ __etcd_aftermath_nodes.nodes.stale | select('in', __etcd_aftermath_updated.removed) | list }}"
    timeout: "{{ etcd_aftermath_timeout }}"
  register: __etcd_aftermath_ready
  delegate_to: "{{ __etcd_aftermath_updater.host | default(inventory_hostname) }}"
  run_once: true

- name: Update Cilium's objects that have old addresses
  kubeops.cluster.restored_cluster: &repaired
    state: repaired
    timeout: "{{ etcd_aftermath_timeout }}"
  delegate_to: "{{ __etcd_aftermath_updater.host | default(inventory_hostname) }}"
  run_once: true

- name: Wait until DNS and Services work
  kubeops.cluster.restored_cluster:
    state: verified
    targets: "{{ __etcd_aftermath_options.targets }}"
    timeout: "{{ etcd_aftermath_timeout }}"
  vars:
    __etcd_aftermath_options: >-
      {{ lookup('kubeops.cluster.module_options', 'etcd/since_snapshot.py:probes', per_host={'ready': '__etcd_aftermath_ready'}) }}
  when: __etcd_aftermath_options | length > 0

- name: Test the cluster with pods
  ansible.builtin.include_role: {name: kubeops.cluster.cluster_verify, tasks_from: try_pods}
  vars: {__cluster_verify_done: the data is restored}
  when: __etcd_aftermath_ready.targets | default({}) | length > 0

# A kubelet can renew its Lease before it has corrected the snapshot's pod status.
- name: Update Cilium's objects for addresses that were reported late
  kubeops.cluster.restored_cluster: *repaired
  delegate_to: "{{ __etcd_aftermath_updater.host | default(inventory_hostname) }}"
  run_once: true
