# SPDX-License-Identifier: GPL-3.0-or-later
# Upgrades the cluster to kubeops_version, one minor version at a time. It plans first, and refuses an unsafe upgrade.
# With three or more control plane nodes, the API stays available.
#
#   ansible-playbook -i inventory/ha kubeops.cluster.upgrade_cluster -e kubeops_version=1.37.4
#
# Other variables: upgrade_cluster_at_once, upgrade_cluster_canary, kubeops_approved_plan.
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_needs: [control_plane, workers, windows_workers]
    playbook_requires: [control_plane]
    playbook_variables: [kubeops_version]

- name: Upgrade - plan, then upgrade one minor version at a time
  hosts: "{{ ['control_plane', 'workers', 'windows_workers'] | kubeops.cluster.group_pattern(groups) }}"
  gather_facts: false
  roles:
    - kubeops.cluster.upgrade_cluster

- name: Backup
  ansible.builtin.import_playbook: common/backup.yml
  vars:
    playbook_backup: "{{ upgrade_cluster_snapshot | default(true) }}"
    # The upgrade's job may lack the credentials of the backup targets.
    playbook_backup_strict: false

# kubeadm has renewed admin.conf.
- name: Upgrade - update the controller's kubeconfig
  hosts: "{{ ['control_plane'] | kubeops.cluster.group_pattern(groups) }}"
  gather_facts: false
  tasks:
    - name: Save the admin kubeconfig
      kubeops.cluster.kubeconfig:
        dest: "{{ __upgrade_kubeconfig }}"
      vars:
        __upgrade_kubeconfig: "{{ control_plane_kubeconfig_dest | default(lookup('kubeops.cluster.output_path', 'kubeconfig')) }}"
      run_once: true
      when: __upgrade_kubeconfig is truthy
