# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Install the new software on Linux
  when: not __upgrade_cluster_windows
  block:
    - name: Set the sandbox image of the new version
      ansible.builtin.replace:
        path: "{{ __upgrade_cluster_options.path }}"
        regexp: "{{ __upgrade_cluster_options.regexp }}"
        # ansible-lint takes the lookup's result for a string, which has a method of this name.
        replace: "{{ __upgrade_cluster_options.replace }}"  # noqa: jinja[invalid]
      vars:
        __upgrade_cluster_options: >-
          {{ lookup('kubeops.cluster.module_options', 'upgrade/upgrade_steps.py:sandbox') }}
      register: __upgrade_cluster_sandbox
      when:
        - not upgrade_cluster_runtime | bool
        - __upgrade_cluster_options | length > 0

    # Not a handler: it must run while this node is drained, before its kubelet restarts.
    - name: Restart the container runtime with the new sandbox image  # noqa: no-handler
      kubeops.cluster.runtime_restart:
        units: "{{ __upgrade_cluster_options.units }}"
        sockets: "{{ __upgrade_cluster_options.sockets }}"
      vars:
        __upgrade_cluster_options: >-
          {{ lookup('kubeops.cluster.module_options', 'upgrade/upgrade_steps.py:runtime_restart') }}
      when: __upgrade_cluster_sandbox is changed

    - name: Install the target kubeadm
      ansible.builtin.import_tasks: install_kubeadm.yml

    - name: Update the kubelet's configuration
      kubeops.cluster.kubeadm_upgrade:
        version: "{{ __upgrade_cluster_options.version }}"
        patches: "{{ __upgrade_cluster_options.patches }}"
        etcd_upgrade: "{{ __upgrade_cluster_options.etcd_upgrade }}"
        ignore_preflight: "{{ __upgrade_cluster_options.ignore_preflight }}"
        certificate_renewal: "{{ __upgrade_cluster_options.certificate_renewal }}"
        manifests_timeout: "{{ __upgrade_cluster_options.manifests_timeout }}"
      vars:
        __upgrade_cluster_options: >-
          {{ lookup('kubeops.cluster.module_options', 'upgrade/upgrade_steps.py:kubeadm') }}

    - name: Install the target kubelet and kubectl
      ansible.builtin.import_tasks: install_binaries.yml
      vars:
        __upgrade_cluster_programs: [kubelet, kubectl]

    # All are in place now, so this only reads them. repair_cluster compares the binaries with these checksums.
    - name: Record the checksums of the new binaries
      kubeops.cluster.bundle_install:
        bundle: "{{ __upgrade_cluster_bundle }}"
        bundle_on_node: "{{ kubeops_bundle_on_node | default('', true) }}"
        kubernetes_version: "{{ upgrade_cluster_hop.to }}"
        kinds: [binary]
        bin_dir: "{{ __upgrade_cluster_options.bin_dir }}"
        tools: "{{ __upgrade_cluster_options.tools | default(omit) }}"
        cni_bin_dir: "{{ __upgrade_cluster_options.cni_bin_dir | default(omit) }}"
        allow_version_change: true
      vars:
        __upgrade_cluster_options: "{{ lookup('kubeops.cluster.module_options', 'upgrade/upgrade_steps.py:tools') }}"
      when: __upgrade_cluster_from_bundle and not ansible_check_mode

- name: Install the new software on Windows
  ansible.builtin.include_role:
    name: kubeops.cluster.windows_worker
    tasks_from: upgrade
  vars:
    windows_worker_version: "{{ upgrade_cluster_hop.to }}"
    windows_worker_step: install
    windows_worker_allow_runtime_change: "{{ upgrade_cluster_runtime | bool }}"
  when: __upgrade_cluster_windows
  run_once: "{{ __rolling_update_only_linux }}"

# A node that is down uses up the one unavailable pod that the rollout of kube-proxy allows, so the rollout stalls
# (rollingUpdate in pkg/controller/daemon/update.go). That includes a node that --limit leaves out.
- name: Replace the node's outdated kube-proxy
  kubeops.cluster.node_step: {function: "upgrade/upgrade_steps.py:kube_proxy"}
  vars:
    __upgrade_cluster_stalls: "{{ (__plan_upgrade_found.not_ready | default([]) + __rolling_update_readiness.dead) | length > 0 }}"
  when: __upgrade_cluster_stalls and not __upgrade_cluster_windows
  run_once: "{{ not __upgrade_cluster_stalls }}"
