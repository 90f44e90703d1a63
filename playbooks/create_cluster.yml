# SPDX-License-Identifier: GPL-3.0-or-later
# Creates and verifies a Kubernetes cluster on Linux machines, with optional Windows workers. On an existing cluster, it
# applies only what changed in the inventory.
#
#   ansible-playbook -i inventory/ha kubeops.cluster.create_cluster
#
# Common variables: kubeops_on_partial, kubeops_fail_on_drift, kubeops_approved_plan.
#
# Stages: 1 check and plan, 2 lock and validate, 3 prepare the hosts, 4 control plane, 5 workers, 6 cluster-wide
# settings, 7 verify, 8 finish. The filter hosts_due leaves out the hosts for which the plan has nothing to do.
# The plan also validates the arguments of the roles, so their imports need not.
---
# Stage 1: check and plan. Nothing is changed.

- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_id: create_cluster
    playbook_needs: [control_plane, workers, windows_workers, load_balancers, etcd]

# The role preflight in three plays, because even a skipped task costs the controller as much as a ping.
- name: Variables - check them and read the cluster's settings
  # Without a control plane node, match all hosts, so that preflight can report the error.
  hosts: &checked >-
    {{ ['control_plane', 'workers', 'windows_workers', 'load_balancers', 'etcd'] | kubeops.cluster.hosts_due('always')
       if groups['control_plane'] | default([]) else 'all' }}
  gather_facts: false
  tasks:
    - name: Arguments
      ansible.builtin.import_role: {name: kubeops.cluster.preflight, tasks_from: arguments}

    - name: Given variables
      ansible.builtin.import_role: {name: kubeops.cluster.preflight, tasks_from: given}

    # With kubeops_joining, the importing playbook has already checked it.
    - name: Check that the cluster is not stopped
      ansible.builtin.import_tasks: common/tasks/refuse_stopped.yml
      when: kubeops_joining is not defined

- name: Variables - keep the cluster's values for unset variables
  hosts: >-
    {{ ['control_plane', 'workers', 'windows_workers', 'load_balancers', 'etcd']
       | kubeops.cluster.hosts_due('if_host_has_values_to_keep') }}
  gather_facts: false
  tasks:
    - name: Keep the cluster's values
      ansible.builtin.import_role: {name: kubeops.cluster.preflight, tasks_from: keep_live}

- name: Preflight - check every node and plan the changes
  hosts: *checked
  gather_facts: false
  tasks:
    - name: Check
      ansible.builtin.import_role: {name: kubeops.cluster.preflight, tasks_from: checks}

    - name: Plan
      ansible.builtin.import_role:
        name: kubeops.cluster.cluster_plan
        rolespec_validate: false  # it has no options, and the check takes as long as a task on every host

    - name: Refuse settings that a node cannot apply
      ansible.builtin.fail:
        msg: "{{ __cluster_plan.refusals | join(' ') }}"
      when: __cluster_plan.refusals | default([]) | length > 0
      run_once: true

# Stage 2: lock the cluster, and make the last checks before the first change.

- name: Lock
  ansible.builtin.import_playbook: common/lock.yml
  vars: {playbook_locks_if_due: true}

- name: External etcd - refuse to bootstrap a new cluster after total data loss
  hosts: "{{ ['etcd'] | kubeops.cluster.hosts_due('always') }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Refuse before the first change
      ansible.builtin.import_role:
        name: kubeops.cluster.etcd
        tasks_from: refuse

- name: Control plane - validate the kubeadm configuration
  hosts: "{{ ['control_plane'] | kubeops.cluster.hosts_due('if_host_changes') }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Refuse before the first change
      ansible.builtin.import_role:
        name: kubeops.cluster.control_plane
        tasks_from: validate

    - name: Check the pod network manifest
      ansible.builtin.import_role: {name: kubeops.cluster.cni, tasks_from: validate}

    - name: Check the backup settings
      ansible.builtin.import_role: {name: kubeops.cluster.etcd_backup, tasks_from: validate, rolespec_validate: false}

# Stage 3: prepare the hosts, an external etcd and the load balancers.

- name: Nodes - kernel, container runtime, Kubernetes packages
  hosts: "{{ ['control_plane', 'workers'] | kubeops.cluster.hosts_due('if_host_setup_changes') }}"
  gather_facts: false
  tasks:
    - name: Prepare the node
      ansible.builtin.import_role: {name: kubeops.cluster.node_prep, rolespec_validate: false}

    - name: Container runtime
      ansible.builtin.import_role: {name: kubeops.cluster.container_runtime, rolespec_validate: false}

    # keepalived then elects the holder of the virtual address while the packages are installed.
    - name: Start the load balancers of a new cluster
      ansible.builtin.include_role:
        name: kubeops.cluster.load_balancer
        tasks_from: configure
        apply: {any_errors_fatal: true}
      when: inventory_hostname in __cluster_plan.new_balancers

    - name: Kubernetes packages
      ansible.builtin.import_role: {name: kubeops.cluster.kubernetes_packages, rolespec_validate: false}

- name: External etcd - set up the members
  hosts: "{{ ['etcd'] | kubeops.cluster.hosts_due('always') }}"
  gather_facts: false
  vars:
    __cluster_plan_empty: "{{ not __cluster_plan.whole | default(true) }}"
  roles:
    - kubeops.cluster.etcd

# For add_nodes, after a take-over with kubelet_systemd_hardening. A node that is down is left to create_cluster.
- name: Existing nodes - admit the new nodes to the kubelet
  hosts: "{{ ['control_plane', 'workers'] | kubeops.cluster.hosts_due('with_address_filter') }}"
  gather_facts: false
  tasks:
    - name: Add the new nodes to the kubelet's IP address filter
      kubeops.cluster.managed_files:
        files: "{{ __kubelet_filter.files }}"
        services: "{{ __kubelet_filter.services }}"
      vars:
        __kubelet_filter: >-
          {{ lookup('kubeops.cluster.module_options', 'create/kubespray_units.py:admit_joining',
                    per_host={'plans': '__cluster_plan'}) }}
      when: __kubelet_filter | length > 0
      ignore_unreachable: true

# For add_nodes, which changes nothing else on these hosts. A new control plane node that gets no VRRP advertisements
# from the others would take over the virtual address.
- name: Existing load balancers - add joining control plane nodes
  hosts: "{{ ['control_plane', 'workers'] | kubeops.cluster.hosts_due('existing_load_balancers') }}"
  gather_facts: false
  tasks:
    - name: Observe the host
      ansible.builtin.import_role: {name: kubeops.cluster.preflight, tasks_from: observe}

    - name: Load balancer
      ansible.builtin.import_role: {name: kubeops.cluster.load_balancer}

- name: Load balancer - configure the control plane endpoint
  hosts: >-
    {{ ['load_balancers' if groups['load_balancers'] | default([]) else 'control_plane']
       | kubeops.cluster.hosts_due('if_host_setup_changes')
       + ['control_plane', 'workers'] | kubeops.cluster.hosts_due('with_local_load_balancer') }}
  gather_facts: false
  vars:
    __cluster_plan_configured: "{{ __cluster_plan.new_balancers }}"
  roles:
    - kubeops.cluster.load_balancer

- name: Virtual address - check that every node can reach it
  hosts: "{{ ['control_plane', 'workers'] | kubeops.cluster.hosts_due('if_host_changes') }}"
  gather_facts: false
  tasks:
    - name: Connect to the virtual address
      ansible.builtin.import_role: {name: kubeops.cluster.load_balancer, tasks_from: connect}

# Stage 4: create or reconfigure the control plane.

# Before the control plane nodes store the new mode, which would restart kube-proxy on all nodes.
- name: Services - change kube-proxy's mode one node at a time
  hosts: "{{ ['control_plane', 'workers'] | kubeops.cluster.hosts_due('if_anything_changes') }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Prepare for signed kubelet certificates
      ansible.builtin.import_role: {name: kubeops.cluster.kubelet_serving, tasks_from: announce, rolespec_validate: false}

    - name: Switch and test each node
      ansible.builtin.import_role: {name: kubeops.cluster.cni, tasks_from: kube_proxy}

- name: Control plane - initialize the first node, join the others
  hosts: "{{ ['control_plane'] | kubeops.cluster.hosts_due('if_host_changes') }}"
  gather_facts: false
  vars: {__cluster_verify_follows: true}
  tasks:
    - name: Control plane
      ansible.builtin.import_role: {name: kubeops.cluster.control_plane, rolespec_validate: false}

- name: Control plane - reconfigure etcd on the formerly single node
  hosts: "{{ ['control_plane'] | kubeops.cluster.hosts_due('formerly_single_node') }}"
  gather_facts: false
  tasks:
    - name: Observe the host
      ansible.builtin.import_role: {name: kubeops.cluster.preflight, tasks_from: observe}

    - name: Prevent etcd from bootstrapping a new cluster
      ansible.builtin.import_role: {name: kubeops.cluster.control_plane, tasks_from: alone}

# Stage 5: join or reconfigure the workers.

- name: Workers - join in parallel
  hosts: "{{ ['workers'] | kubeops.cluster.hosts_due('if_host_changes') }}"
  gather_facts: false
  vars: {__cluster_verify_follows: true}
  tasks:
    - name: Worker
      ansible.builtin.import_role: {name: kubeops.cluster.worker, rolespec_validate: false}

    - name: Use the local load balancer
      ansible.builtin.import_role: {name: kubeops.cluster.load_balancer, tasks_from: kubelet, rolespec_validate: false}

- name: Windows workers - install and join
  hosts: "{{ ['windows_workers'] | kubeops.cluster.hosts_due('if_host_changes') }}"
  gather_facts: false
  vars: {__cluster_verify_follows: true}
  roles:
    - kubeops.cluster.windows_worker

# Stage 6: set up what spans all nodes: labels, serving certificates and the pod network.

# Hosts whose only changes are labels and taints have skipped the previous plays.
- name: Nodes - labels and taints
  hosts: "{{ ['control_plane', 'workers', 'windows_workers'] | kubeops.cluster.hosts_due('if_anything_changes') }}"
  gather_facts: false
  tasks:
    - name: Labels and taints
      kubeops.cluster.node_step:
        function: create/cluster.py:metadata
      run_once: true

- name: Kubelets - approve serving certificates
  hosts: "{{ ['control_plane', 'workers', 'windows_workers'] | kubeops.cluster.hosts_due('if_anything_changes') }}"
  gather_facts: false
  tasks:
    - name: Serving certificates
      ansible.builtin.import_role: {name: kubeops.cluster.kubelet_serving, rolespec_validate: false}

    - name: Make the API servers verify kubelets, once all have certificates
      ansible.builtin.include_role: {name: kubeops.cluster.control_plane, tasks_from: verify_kubelets}
      when:
        - __kubelet_serving_approved.restarts_due | default([]) | length > 0
        - "'control_plane' in group_names and kubeops_joining is not defined"

- name: Pod network
  hosts: "{{ ['control_plane', 'workers', 'windows_workers'] | kubeops.cluster.hosts_due('if_anything_changes') }}"
  gather_facts: false
  tasks:
    - name: Pod network
      ansible.builtin.import_role: {name: kubeops.cluster.cni, rolespec_validate: false}

# For add_nodes with the pod network bridge. A node that is down gets its routes from the next create_cluster.
- name: Existing nodes - add routes to the new nodes
  hosts: "{{ ['control_plane', 'workers'] | kubeops.cluster.hosts_due('without_routes') }}"
  gather_facts: false
  tasks:
    - name: Add routes to the pods of the new nodes
      kubeops.cluster.cni_bridge:
        node_name: "{{ __cni_options.node_name }}"
        nodes: "{{ __cni_options.nodes }}"
        only_routes: true
      vars:
        __cni_options: >-
          {{ lookup('kubeops.cluster.module_options', 'create/cluster.py:routes_to_new_nodes',
                    per_host={'subnets': '__cni_subnets'}) }}
      when: __cni_options | length > 0
      register: __cni_routes
      ignore_unreachable: true

# Timers come before the verification, because add_nodes resumes only nodes that have not passed it.
- name: Timers - renew certificates, schedule backups and take the first
  hosts: "{{ ['control_plane', 'etcd'] | kubeops.cluster.hosts_due('if_host_changes') }}"
  gather_facts: false
  tasks:
    - name: Renewal timer
      ansible.builtin.import_role: {name: kubeops.cluster.renew_certificates, tasks_from: timer, rolespec_validate: false}

    - name: Backup timer
      ansible.builtin.import_role: {name: kubeops.cluster.etcd_backup, tasks_from: timer, rolespec_validate: false}

# Stage 7: verify.

- name: Verify - check that the cluster matches the inventory
  hosts: "{{ ['control_plane', 'workers', 'windows_workers'] | kubeops.cluster.hosts_due('if_anything_changes') }}"
  gather_facts: false
  tasks:
    - name: Verify
      ansible.builtin.import_role: {name: kubeops.cluster.cluster_verify, rolespec_validate: false}

    - name: Spread CoreDNS replicas onto the verified nodes
      kubeops.cluster.node_step: {function: "create/cluster.py:dns"}
      run_once: true
      when: __cluster_verify_passed.untainted | default([]) | length > 0

    # With private_role_vars, the role above keeps its defaults to itself.
    - name: Variables of the test pods
      ansible.builtin.include_role: {name: kubeops.cluster.cluster_verify, tasks_from: variables, public: true}
      run_once: true

    - name: Create and test the RuntimeClasses
      kubeops.cluster.node_step: {function: "create/runtime_classes.py:classes"}
      run_once: true

    - name: Deploy NVIDIA's device plugin on GPU nodes
      kubeops.cluster.node_step: {function: "create/nvidia.py:device_plugin"}
      run_once: true

    - name: Wait until GPU nodes offer their GPUs
      kubeops.cluster.node_step: {function: "create/nvidia.py:offered"}
      run_once: true
      when: not ansible_check_mode

# Stage 8: finish.

- name: Kubeconfig - save the admin kubeconfig if requested
  hosts: "{{ ['control_plane'] | kubeops.cluster.hosts_due('always') }}"
  gather_facts: false
  tasks:
    - name: Save the admin kubeconfig
      ansible.builtin.import_role: {name: kubeops.cluster.control_plane, tasks_from: kubeconfig}

- name: Old copies - remove expired copies of replaced files, keys and etcd data
  hosts: "{{ ['control_plane', 'workers', 'etcd'] | kubeops.cluster.hosts_due('if_host_changes') }}"
  gather_facts: false
  tasks:
    - name: Old copies
      ansible.builtin.import_role: {name: kubeops.cluster.old_copies, rolespec_validate: false}

- name: Unlock
  ansible.builtin.import_playbook: common/unlock.yml
  vars: {playbook_locks_if_due: true}
