# SPDX-License-Identifier: GPL-3.0-or-later
# Moves a live cluster to the control plane endpoint in the inventory. The old one works until you remove it from
# kubeops_old_endpoints and run this again. An interrupted run can be repeated.
#
#   ansible-playbook -i inventory/ha kubeops.cluster.move_endpoint --check
#   ansible-playbook -i inventory/ha kubeops.cluster.move_endpoint
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_needs: [control_plane, workers]
    playbook_requires: [control_plane]

- name: Lock
  ansible.builtin.import_playbook: common/lock.yml

- name: Plan - find clients of the old endpoint
  hosts: "{{ ['control_plane', 'workers', 'load_balancers'] | kubeops.cluster.group_pattern(groups) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Validate the endpoints
      kubeops.cluster.role_plan: {function: "nodes/endpoint.py:refuse_malformed"}
      run_once: true

    - name: Skip unreachable nodes
      ansible.builtin.ping:
      any_errors_fatal: false

    - name: Observe the nodes
      ansible.builtin.import_role: {name: kubeops.cluster.preflight, tasks_from: observe}

    - name: Variables of load_balancer
      ansible.builtin.include_role: {name: kubeops.cluster.load_balancer, tasks_from: variables, public: true}
      run_once: true

    - name: Check the SANs of the API server certificates
      kubeops.cluster.api_endpoint:
        stage: certificate
        endpoint: "{{ kubeops_endpoint }}"
        old_endpoints: "{{ kubeops_old_endpoints | default([], true) }}"
      when: inventory_hostname in groups['control_plane']
      register: __endpoint_certificate
      check_mode: true
      changed_when: false

    - name: Check that the virtual address is unused
      kubeops.cluster.node_step:
        function: create/virtual_address.py:probe_unused
        inputs: {preflight: "{{ __preflight_reachability | default({}) }}"}

    - name: Check the firewalls of the load balancers
      kubeops.cluster.node_firewall:
        sources: "{{ __endpoint_options.sources }}"
        own_subnets: "{{ __endpoint_options.own_subnets }}"
        ports: "{{ __endpoint_options.ports }}"
        public_ports: "{{ __endpoint_options.public_ports }}"
        public: "{{ __endpoint_options.public }}"
        pod_subnets: "{{ __endpoint_options.pod_subnets }}"
        service_subnets: "{{ __endpoint_options.service_subnets }}"
        interface: "{{ __endpoint_options.interface }}"
      vars:
        __endpoint_options: "{{ lookup('kubeops.cluster.module_options', 'create/firewall.py:of_endpoint') }}"
      when: __endpoint_options | length > 0
      register: __endpoint_firewall
      check_mode: true
      changed_when: false

    - name: Check the load balancers
      kubeops.cluster.node_step: {function: "create/load_balancer.py:balancer"}
      register: __endpoint_balancer
      check_mode: true
      changed_when: false

    - name: Check the kubeconfigs of the nodes
      kubeops.cluster.api_endpoint:
        stage: node
        endpoint: "{{ kubeops_endpoint }}"
        old_endpoints: "{{ kubeops_old_endpoints | default([], true) }}"
      when: group_names | select('in', ['control_plane', 'workers']) | list | length > 0
      register: __endpoint_node
      check_mode: true
      changed_when: false

    - name: Check the endpoint in the cluster's ConfigMaps
      kubeops.cluster.node_step: {function: "nodes/endpoint.py:cluster"}
      register: __endpoint_cluster
      when: inventory_hostname == ansible_play_hosts | first
      check_mode: true
      changed_when: false

    - name: Refuse to remove the old endpoint while it may be in use
      kubeops.cluster.role_plan:
        function: nodes/endpoint.py:refuse_dropping
        per_host:
          balancers: __endpoint_balancer
          config_maps: __endpoint_cluster
      run_once: true

    - name: Variables of cni
      ansible.builtin.include_role: &network
        {name: kubeops.cluster.cni, tasks_from: variables, public: true, rolespec_validate: false}
      run_once: true

    - name: Check the endpoint in Cilium's chart
      kubeops.cluster.node_step: &cilium
        function: nodes/endpoint_cilium.py:move
        per_host: {config_maps: __endpoint_cluster}
      register: __endpoint_cilium
      when: inventory_hostname == ansible_play_hosts | first
      check_mode: true
      changed_when: false

    - name: Report the plan
      kubeops.cluster.submit_plan:
        playbook: move_endpoint
        results:
          certificates: __endpoint_certificate
          firewall: __endpoint_firewall
          load_balancer: __endpoint_balancer
          nodes: __endpoint_node
          cluster: __endpoint_cluster
          cni: __endpoint_cilium
      run_once: true

- name: Certificates - add the new endpoint to the API server SANs
  hosts: control_plane
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Reissue the API server certificate
      kubeops.cluster.api_endpoint:
        stage: certificate
        endpoint: "{{ kubeops_endpoint }}"
        old_endpoints: "{{ kubeops_old_endpoints | default([], true) }}"
      throttle: 1

- name: Load balancers - serve both endpoints
  hosts: >-
    {{ ['load_balancers' if groups['load_balancers'] | default([]) else 'control_plane'] | kubeops.cluster.hosts_due('always')
       + ['control_plane', 'workers'] | kubeops.cluster.hosts_due('with_local_load_balancer') }}
  gather_facts: false
  any_errors_fatal: true
  roles:
    - kubeops.cluster.load_balancer

- name: Nodes - test the new endpoint
  hosts: control_plane:workers
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Add the endpoint to the kubelet's IP address filter
      kubeops.cluster.managed_files:
        files: "{{ __kubelet_filter.files }}"
        services: "{{ __kubelet_filter.services }}"
      vars:
        __kubelet_filter: "{{ lookup('kubeops.cluster.module_options', 'create/kubespray_units.py:admit') }}"
      when: __kubelet_filter | length > 0

    - name: Connect to an API server at the new endpoint
      kubeops.cluster.api_endpoint:
        stage: reached
        endpoint: "{{ kubeops_endpoint }}"
        old_endpoints: "{{ kubeops_old_endpoints | default([], true) }}"

# Control planes and the first worker one at a time, then the other workers in batches of 25%.
- name: Nodes - use the new endpoint
  hosts: control_plane:workers
  gather_facts: false
  serial: "{{ [1] * (groups['control_plane'] | default([]) | length + 1) + ['25%'] }}"
  any_errors_fatal: true
  tasks:
    - name: Update the kubeconfigs and the kubelet
      kubeops.cluster.api_endpoint:
        stage: node
        endpoint: "{{ kubeops_endpoint }}"
        old_endpoints: "{{ kubeops_old_endpoints | default([], true) }}"

    - name: Restart static pods that mount a replaced file, one node at a time
      kubeops.cluster.static_pods: {state: refreshed, names: []}
      throttle: 1

- name: Cluster - update the endpoint for kube-proxy, joining nodes and kubeadm
  hosts: control_plane
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Update the ConfigMaps
      kubeops.cluster.node_step: {function: "nodes/endpoint.py:cluster"}
      run_once: true

    - name: Save the admin kubeconfig
      ansible.builtin.import_role: {name: kubeops.cluster.control_plane, tasks_from: kubeconfig}

# The rollout replaces only the agents of the play's hosts.
- name: Cilium - use the new endpoint, one node at a time
  hosts: "{{ ['control_plane', 'workers'] | kubeops.cluster.group_pattern(groups) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Move Cilium
      when: __endpoint_cilium.plan | default([]) | length > 0
      run_once: true
      block:
        - name: Variables of cni
          ansible.builtin.include_role: *network

        - name: Variables of the test pods
          ansible.builtin.include_role: {name: kubeops.cluster.cluster_verify, tasks_from: variables, public: true}

        - name: Deploy Cilium's chart
          kubeops.cluster.node_step: *cilium

    - name: Find the endpoints that Cilium and kube-proxy use now
      kubeops.cluster.node_step: {function: "nodes/endpoint.py:cluster"}
      register: __endpoint_left
      run_once: true
      check_mode: true
      changed_when: false

- name: Summary - list the remaining manual steps
  hosts: "{{ ['control_plane', 'workers'] | kubeops.cluster.group_pattern(groups) }}"
  gather_facts: false
  tasks:
    - name: Find nodes that were not moved
      kubeops.cluster.role_plan:
        function: nodes/endpoint.py:end
        per_host: {config_maps: __endpoint_left}
      run_once: true
      register: __endpoint_end

    - name: Result - list the remaining manual steps
      ansible.builtin.debug:
        msg: "{{ __endpoint_end.line }}"
      run_once: true
      when: not ansible_check_mode

- name: Unlock
  ansible.builtin.import_playbook: common/unlock.yml

- name: Backup
  ansible.builtin.import_playbook: common/backup.yml
