# SPDX-License-Identifier: GPL-3.0-or-later
# Takes over a cluster that Kubespray created, one node at a time. It needs the inventory that adopt_cluster wrote, and
# adds Kubespray's settings to it. An interrupted run can be repeated.
#
#   ansible-playbook -i inventory/prod kubeops.cluster.take_over_cluster --check --diff
#   ansible-playbook -i inventory/prod kubeops.cluster.take_over_cluster
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_takes_over: true
    playbook_needs: [control_plane, workers]
    playbook_requires: [control_plane]

- name: Lock
  ansible.builtin.import_playbook: common/lock.yml

- name: Settings - read what Kubespray configured
  hosts: &everyone "{{ ['control_plane', 'workers', 'etcd'] | kubeops.cluster.group_pattern(groups) }}"
  gather_facts: false
  any_errors_fatal: true
  vars: {__preflight_live_quiet: true, playbook_takes_over: true}
  tasks:
    - name: Given variables
      ansible.builtin.import_role: {name: kubeops.cluster.preflight, tasks_from: given}

    - name: Keep the cluster's values
      ansible.builtin.import_role: {name: kubeops.cluster.preflight, tasks_from: keep_live}

    - name: Observe the node
      kubeops.cluster.node_facts:

    - name: Refuse a cluster that cannot be taken over
      kubeops.cluster.role_plan: {function: "adopt/take_over_refusals.py:refuse_request"}
      run_once: true

    - name: Read Kubespray's settings
      kubeops.cluster.take_over:
        service_subnet: "{{ __take_over_options.service_subnet | default(omit) }}"
      vars:
        __take_over_options: "{{ lookup('kubeops.cluster.module_options', 'adopt/take_over.py:observation') }}"
      register: __take_over_found

    - name: Variables of cni
      ansible.builtin.include_role: &network
        {name: kubeops.cluster.cni, tasks_from: variables, public: true, rolespec_validate: false}

    - name: Result - turn the settings into variables
      kubeops.cluster.role_plan:
        function: adopt/take_over_inventory.py:decide
        per_host: {read: __take_over_found}
      register: __take_over
      run_once: true

    - name: Use the new variables in this run
      ansible.builtin.set_fact:
        "{{ item.key }}": "{{ item.value }}"
      loop: "{{ __take_over.facts[inventory_hostname] | dict2items }}"
      loop_control:
        label: "{{ item.key }}"

    - name: Add the hosts of an etcd that stays a service to its group
      ansible.builtin.add_host:
        name: "{{ item }}"
        groups: [etcd]
      loop: "{{ __take_over.etcd_hosts | list }}"
      changed_when: false

- name: Plan - check every node against the new variables
  hosts: *everyone
  gather_facts: false
  any_errors_fatal: true
  vars:
    playbook_takes_over: true
    container_runtime_adopt: true
    __container_runtime_carried: true
  tasks:
    - name: Plan the change of the inventory
      kubeops.cluster.node_step:
        function: adopt/take_over_inventory.py:inventory
        inputs: {decided: "{{ __take_over }}"}
      register: __take_over_inventory
      when: inventory_hostname == ansible_play_hosts | first
      check_mode: true
      changed_when: ansible_check_mode and __take_over_inventory.changed

    - name: Check
      ansible.builtin.import_role: {name: kubeops.cluster.preflight, tasks_from: checks}

    - name: Variables of the roles that act on the plan
      ansible.builtin.import_role: {name: kubeops.cluster.cluster_plan, tasks_from: variables, rolespec_validate: false}

    - name: Validate the kubeadm configuration
      kubeops.cluster.kubeadm_validate:
        cluster: "{{ __take_over_options.cluster }}"
        node: "{{ __take_over_options.node }}"
      vars:
        __take_over_options: "{{ lookup('kubeops.cluster.module_options', 'create/control_plane.py:documents') }}"
      when: inventory_hostname in groups['control_plane']

    - name: Plan the take-over of the node
      kubeops.cluster.take_over:
        parts: "{{ __take_over_options.parts }}"
        endpoint: "{{ __take_over_options.endpoint }}"
        old_endpoints: "{{ __take_over_options.old_endpoints }}"
        api_port: "{{ __take_over_options.api_port }}"
        unit_files: "{{ __take_over_options.unit_files }}"
        bin_dir: "{{ __take_over_options.bin_dir }}"
        cluster: "{{ __take_over_options.cluster | default(omit) }}"
        node: "{{ __take_over_options.node | default(omit) }}"
        manual: "{{ __take_over_options.manual | default(omit) }}"
        accept_losses: "{{ __take_over_options.accept_losses | default(omit) }}"
        patch_files: "{{ __take_over_options.patch_files | default(omit) }}"
        helm_release: "{{ __take_over_options.helm_release | default(omit) }}"
      vars:
        __take_over_options: >-
          {{ lookup('kubeops.cluster.module_options', 'adopt/take_over.py:everything',
                    old_endpoints=__take_over.old_endpoints) }}
      register: __take_over_parts
      check_mode: true
      changed_when: ansible_check_mode and __take_over_parts.changed

    - name: Plan the restart of a member of the group etcd
      ansible.builtin.include_role: {name: kubeops.cluster.etcd, tasks_from: of_kubespray}
      vars:
        __take_over_etcd: "{{ __take_over_found.found.etcd }}"
        __etcd_client: "{{ __take_over_etcd.client }}"
      when: inventory_hostname in groups['etcd'] | default([]) and __take_over_found.found.etcd is truthy

    - name: Plan containerd's configuration
      kubeops.cluster.managed_files:
        files: "{{ __take_over_options.files }}"
        prune: "{{ __take_over_options.prune }}"
        services: "{{ __take_over_options.services }}"
      vars:
        __take_over_options: "{{ lookup('kubeops.cluster.module_options', 'create/container_runtime.py:files') }}"
      when:
        - inventory_hostname in __take_over.runtimes
        - __take_over_options | length > 0
      register: __take_over_runtime
      check_mode: true
      changed_when: ansible_check_mode and __take_over_runtime.changed

    - name: Plan the endpoint
      when: "'control_plane' in group_names or 'workers' in group_names"
      check_mode: true
      vars: &moving {kubeops_old_endpoints: "{{ __take_over.old_endpoints }}"}
      block:
        - name: Check the load balancers
          kubeops.cluster.node_step: {function: "create/load_balancer.py:balancer"}
          register: __take_over_balancer
          changed_when: false

        - name: Check the kubeconfigs of the nodes
          kubeops.cluster.api_endpoint:
            stage: node
            endpoint: "{{ kubeops_endpoint }}"
            old_endpoints: "{{ kubeops_old_endpoints | default([], true) }}"
          register: __take_over_kubeconfigs
          changed_when: false

        - name: Check the endpoint in the cluster's ConfigMaps
          kubeops.cluster.node_step: {function: "nodes/endpoint.py:cluster"}
          register: __take_over_endpoint
          when: inventory_hostname == ansible_play_hosts | first
          changed_when: false

    - name: Plan the change of Cilium's chart
      kubeops.cluster.node_step: {function: "charts/cilium_rollout.py:apply"}
      register: __take_over_cilium
      when:
        - inventory_hostname == ansible_play_hosts | first
        - kubeops_cni | default('') == 'cilium'
      check_mode: true
      changed_when: false

    - name: Plan the nodes' nameservers
      kubeops.cluster.node_step:
        function: create/dns.py:retire_nodelocaldns
        inputs: {taking_over: true}
      register: __take_over_nameservers
      when: inventory_hostname == ansible_play_hosts | first
      check_mode: true
      changed_when: ansible_check_mode and __take_over_nameservers.changed

    - name: Decide whether anything is left to take over
      kubeops.cluster.role_plan:
        function: adopt/take_over.py:due
        inputs: {decided: "{{ __take_over }}"}
        per_host:
          read: __take_over_found
          parts: __take_over_parts
      register: __take_over_due
      run_once: true

    - name: Report the plan
      kubeops.cluster.submit_plan:
        playbook: take_over_cluster
        changes: "{{ __take_over_due.changes }}"
        results:
          inventory: __take_over_inventory
          take_over_cluster: __take_over_parts
          etcd: __etcd_planned
          container_runtime: __take_over_runtime
          load_balancer: __take_over_balancer
          nodes: __take_over_kubeconfigs
          cluster: __take_over_endpoint
          cni: __take_over_cilium
          nameservers: __take_over_nameservers
      run_once: true
      when: __take_over_due.hosts | length > 0

    - name: Choose the hosts of the following plays
      ansible.builtin.add_host:
        name: "{{ item }}"
        groups: [kubeops_taking_over]
      loop: "{{ __take_over_due.hosts }}"
      changed_when: false

- name: Preparation - the CA, binaries and certificates of an etcd that stays a service
  hosts: &etcd "{{ groups['etcd'] | default([]) if 'kubeops_taking_over' in groups and not ansible_check_mode else [] }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Variables of etcd
      ansible.builtin.include_role: {name: kubeops.cluster.etcd, tasks_from: variables, public: true}

    - name: Copy Kubespray's etcd CA
      kubeops.cluster.take_over:
        parts: "{{ __take_over_options.parts }}"
      vars:
        __take_over_options: "{{ lookup('kubeops.cluster.module_options', 'adopt/etcd_hosts.py:preparation') }}"

    - name: Install etcd's binaries and certificates
      ansible.builtin.include_role: {name: kubeops.cluster.etcd, tasks_from: prepare}

# Adds only files that nothing reads yet, so a missing image stops the run while the inventory still fits the cluster.
- name: Preparation - etcd's image and certificates, then the inventory
  hosts: &control_planes >-
    {{ [] if ansible_check_mode else groups['kubeops_taking_over'] | default([])
       | select('in', groups['control_plane'] | default([])) | list }}
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Variables of kubernetes_packages
      ansible.builtin.include_role: &packages
        {name: kubeops.cluster.kubernetes_packages, tasks_from: variables, public: true}

    - name: Variables of control_plane
      ansible.builtin.include_role: &settings {name: kubeops.cluster.control_plane, tasks_from: variables, public: true}

    - name: Import the images of the bundle
      kubeops.cluster.bundle_install:
        kinds: "{{ __take_over_options.kinds }}"
        bundle: "{{ __take_over_options.bundle }}"
        bundle_on_node: "{{ __take_over_options.bundle_on_node | default(omit) }}"
        kubernetes_version: "{{ __take_over_options.kubernetes_version }}"
        control_plane: "{{ __take_over_options.control_plane }}"
        test_images: "{{ __take_over_options.test_images | default(omit) }}"
        runtime: "{{ __take_over_options.runtime }}"
        socket: "{{ __take_over_options.socket }}"
        tools: "{{ __take_over_options.tools | default(omit) }}"
        bin_dir: "{{ __take_over_options.bin_dir }}"
        cni_bin_dir: "{{ __take_over_options.cni_bin_dir }}"
        allow_version_change: "{{ __take_over_options.allow_version_change }}"
      vars:
        __take_over_options: "{{ lookup('kubeops.cluster.module_options', 'adopt/take_over.py:images') }}"
      when: __take_over_options | length > 0

    - name: Write files that kubeadm and the API server read
      kubeops.cluster.managed_files:
        files: "{{ __take_over_options.files }}"
      vars:
        __take_over_options: "{{ lookup('kubeops.cluster.module_options', 'create/control_plane.py:files') }}"
      when: __take_over_options | length > 0

    - name: Pull etcd's image, and issue its certificates
      kubeops.cluster.take_over:
        parts: [etcd_files]
        cluster: "{{ __take_over_options.cluster }}"
        node: "{{ __take_over_options.node }}"
      vars:
        __take_over_options: "{{ lookup('kubeops.cluster.module_options', 'create/control_plane.py:documents') }}"

    - name: Write the new variables to the inventory
      kubeops.cluster.node_step:
        function: adopt/take_over_inventory.py:inventory
        inputs: {decided: "{{ __take_over }}"}
      run_once: true

    # Before any pod is recreated, because some copy the node's nameservers.
    - name: Remove nodelocaldns from the nodes' nameservers
      kubeops.cluster.node_step:
        function: create/dns.py:retire_nodelocaldns
        inputs: {taking_over: true}
      run_once: true

    - name: Disable Kubespray's renewal timer
      kubeops.cluster.take_over:
        parts: [timer]

# Control planes and the first worker one at a time, then the other workers in batches of 25%.
- name: Kubelets - use kubeadm's unit and files
  hosts: &nodes "{{ [] if ansible_check_mode else groups['kubeops_taking_over'] | default([]) }}"
  gather_facts: false
  serial: &in_turn "{{ [1] * (groups['control_plane'] | default([]) | length + 1) + ['25%'] }}"
  any_errors_fatal: true
  tasks:
    - name: Restart the kubelet with kubeadm's unit
      kubeops.cluster.take_over:
        parts: [kubelet]
        unit_files: "{{ __take_over_options.unit_files }}"
      vars:
        __take_over_options: "{{ lookup('kubeops.cluster.module_options', 'adopt/take_over.py:kubelet') }}"

- name: Nodes - kernel, Kubernetes packages, container runtime, load balancer
  hosts: *nodes
  gather_facts: false
  any_errors_fatal: true
  vars:
    <<: *moving
    container_runtime_adopt: "{{ inventory_hostname in __take_over.runtimes }}"
    __container_runtime_carried: true
  roles:
    - kubeops.cluster.node_prep
    - kubeops.cluster.kubernetes_packages
    - kubeops.cluster.container_runtime
    - kubeops.cluster.load_balancer
  tasks:
    - name: Variables of kubernetes_packages
      ansible.builtin.include_role: *packages

    - name: Remove Kubespray's binaries if others replace them
      kubeops.cluster.take_over:
        parts: [binaries]
        bin_dir: "{{ __take_over_options.bin_dir }}"
      vars:
        __take_over_options: "{{ lookup('kubeops.cluster.module_options', 'adopt/take_over.py:binaries') }}"
      throttle: 1

    - name: Reissue the API server certificate
      kubeops.cluster.api_endpoint:
        stage: certificate
        endpoint: "{{ kubeops_endpoint }}"
        old_endpoints: "{{ kubeops_old_endpoints | default([], true) }}"
      when: inventory_hostname in groups['control_plane']
      throttle: 1

    - name: Connect to an API server at the new endpoint
      kubeops.cluster.api_endpoint:
        stage: reached
        endpoint: "{{ kubeops_endpoint }}"
        old_endpoints: "{{ kubeops_old_endpoints | default([], true) }}"

- name: Nodes - use the new endpoint
  hosts: *nodes
  gather_facts: false
  serial: *in_turn
  any_errors_fatal: true
  vars: *moving
  tasks:
    - name: Update the kubeconfigs and the kubelet
      kubeops.cluster.api_endpoint:
        stage: node
        endpoint: "{{ kubeops_endpoint }}"
        old_endpoints: "{{ kubeops_old_endpoints | default([], true) }}"

    - name: Restart static pods that mount a replaced file, such as kube-vip
      kubeops.cluster.static_pods: {state: refreshed, names: []}
      when: inventory_hostname in groups['control_plane']

# The rollout replaces only the agents of the play's hosts.
- name: Cilium - use the new endpoint, one node at a time
  hosts: *nodes
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Variables of cni
      ansible.builtin.include_role: *network

    - name: Variables of the test pods
      ansible.builtin.include_role: {name: kubeops.cluster.cluster_verify, tasks_from: variables, public: true}

    - name: Deploy Cilium's chart
      kubeops.cluster.node_step: {function: "charts/cilium_rollout.py:apply"}
      run_once: true
      when: kubeops_cni | default('') == 'cilium'

- name: Cluster - use the new endpoint, and take a snapshot
  hosts: *control_planes
  gather_facts: false
  any_errors_fatal: true
  vars: *moving
  tasks:
    - name: Variables of control_plane
      ansible.builtin.include_role: *settings

    - name: Update the ConfigMaps
      kubeops.cluster.node_step: {function: "nodes/endpoint.py:cluster"}
      run_once: true

    - name: Point Calico at the new endpoint
      kubeops.cluster.take_over:
        parts: [clients]
        endpoint: "{{ kubeops_endpoint }}"
        old_endpoints: "{{ __take_over.old_endpoints }}"
        cluster: "{{ __take_over_options.cluster }}"
        node: "{{ __take_over_options.node }}"
      vars:
        __take_over_options: "{{ lookup('kubeops.cluster.module_options', 'create/control_plane.py:documents') }}"
      run_once: true

    - name: Choose the member for the backup
      kubeops.cluster.role_plan:
        function: adopt/take_over.py:backup
        per_host: {read: __take_over_found}
      register: __take_over_backup
      run_once: true

    - name: Take a backup
      ansible.builtin.include_role: {name: kubeops.cluster.etcd_backup, tasks_from: take}
      vars:
        __etcd_backup_hosts: "{{ __take_over_backup.hosts }}"
        __etcd_backup_connection: "{{ __take_over_backup.connection }}"

- name: Members of etcd - become static pods, one at a time
  hosts: *control_planes
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Variables of control_plane
      ansible.builtin.include_role: *settings

    - name: Replace the etcd service with a static pod
      kubeops.cluster.node_step:
        function: adopt/take_over.py:etcd_member
        inputs: {old_endpoints: "{{ __take_over.old_endpoints }}"}

- name: Members in the group etcd - restart with the collection's unit, one at a time
  hosts: *etcd
  gather_facts: false
  any_errors_fatal: true
  vars: {__take_over_replaces_etcd: true}
  roles:
    - kubeops.cluster.etcd
  tasks:
    - name: Remove Kubespray's etcd files
      kubeops.cluster.take_over:
        parts: [etcd_remains]

- name: API servers - use their node's etcd, one at a time
  hosts: *control_planes
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Variables of control_plane
      ansible.builtin.include_role: *settings

    - name: Client certificate for the group etcd
      ansible.builtin.include_role: {name: kubeops.cluster.control_plane, tasks_from: etcd_client}

    - name: Point the API server at its node's etcd
      kubeops.cluster.node_step:
        function: adopt/take_over.py:api_server
        inputs: {old_endpoints: "{{ __take_over.old_endpoints }}"}

- name: Control planes - CoreDNS and kubeadm's configuration
  hosts: *control_planes
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Variables of control_plane
      ansible.builtin.include_role: *settings

    - name: Replace CoreDNS with kubeadm's
      kubeops.cluster.take_over:
        parts: [dns]
        cluster: "{{ __take_over_options.cluster }}"
        node: "{{ __take_over_options.node }}"
      vars:
        __take_over_options: "{{ lookup('kubeops.cluster.module_options', 'create/control_plane.py:documents') }}"

    - name: Start the DNS cache before kubelets use it
      kubeops.cluster.node_step: {function: "create/dns.py:before_kubelets"}

    # The manual edits that the start of the run saw were the previous etcd flags, or are in the patches.
    - name: Store the cluster's new configuration
      kubeops.cluster.node_step: {function: "create/control_plane.py:settings", options: {manual: {}}}

- name: Workers - remove nginx-proxy
  hosts: *nodes
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Remove nginx-proxy once it has no clients
      kubeops.cluster.take_over:
        parts: [proxy]
        endpoint: "{{ kubeops_endpoint }}"
        api_port: "{{ kubeops_api_port | default(6443, true) }}"

- name: Apply the inventory to the cluster, and verify it
  ansible.builtin.import_playbook: create_cluster.yml
  vars:
    # It cannot compare a cluster that a dry run has not taken over.
    playbook_skipped: "{{ ansible_check_mode and 'kubeops_taking_over' in groups }}"
    playbook_took_over: "{{ 'kubeops_taking_over' in groups }}"

- name: Summary - list the remaining manual steps
  hosts: *control_planes
  gather_facts: false
  tasks:
    - name: Result - list the remaining manual steps
      kubeops.cluster.role_plan: {function: "adopt/take_over.py:summary"}
      run_once: true

- name: Unlock
  ansible.builtin.import_playbook: common/unlock.yml
