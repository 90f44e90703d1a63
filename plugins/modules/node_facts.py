#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: node_facts
short_description: Read everything that the collection needs to know about a node
version_added: 1.0.0
description:
  - Reads what preflight, the roles and the playbooks decide by, and sets the fact C(kubeops_node).
    It stands in for C(ansible.builtin.setup), which the playbooks do not run.
  - Where another run, or what a killed run left behind, still works on the node (kubeadm goes on when its
    controller dies), the module waits until that has ended, and sees the node as it is then.
  - What cannot be read is V(null), with the reason under C(notes); the module does not fail for it.
author:
  - kubeops.cluster contributors (@kubeops)
options:
  gather_subset:
    description:
      - Sections to read, by their keys in C(kubeops_node); V(all) stands for every one.
    type: list
    elements: str
    default: [all]
    choices:
      - all
      - root
      - hostname
      - machine_id
      - product_uuid
      - boot_id
      - container
      - arch
      - os
      - kernel
      - cpu_count
      - memory_mib
      - time
      - cgroup
      - python
      - automation
      - proxy
      - selinux
      - has_backups
      - resolver
      - migration
      - swap
      - kernel_modules
      - missing_kernel_modules
      - kernel_modules_offered
      - firewalls
      - load_balancer
      - sysctls
      - addresses
      - default_route
      - listening
      - disk
      - binaries
      - runtime
      - nvidia
      - services
      - installation
      - kubernetes
  disks:
    description: Additional paths to report in C(disk).
    type: list
    elements: str
    default: []
  programs:
    description: More binaries to report in C(runtime.programs). By default, the paths in C(kubeops_node_runtimes).
    type: list
    elements: str
    default: []
    version_added: 1.3.0
  reachability:
    description:
      - Name of a variable with options for M(kubeops.cluster.reachability). On a node that has not joined completely,
        that module runs too, and its return values are added to the result.
      - The variable is read only on such a node. If it is empty, nothing is tested.
    type: str
    version_added: 1.1.0
extends_documentation_fragment:
  - kubeops.cluster.kubeadm.lock
  - kubeops.cluster.attributes.reads
"""

EXAMPLES = r"""
- name: Observe the node
  kubeops.cluster.node_facts:

- name: Observe only Kubernetes and the clock
  kubeops.cluster.node_facts:
    gather_subset: [kubernetes, time]
"""

RETURN = r"""
ansible_facts:
  description: The facts.
  returned: always
  type: dict
  contains:
    kubeops_node:
      description: The node as it is now. Sizes are MiB.
      returned: always
      type: dict
      contains:
        schema:
          description: Version of this structure.
          type: int
          returned: always
          sample: 1
        run:
          description: Which run of Ansible read the facts; a cache may keep those of earlier ones.
          type: str
          returned: always
          sample: controller 4711 123456
        notes:
          description: Why a section is V(null), by section.
          type: dict
          returned: always
          sample: {}
        hostname:
          description: The kernel's host name.
          type: str
          returned: always
        machine_id:
          description: C(/etc/machine-id).
          type: str
          returned: always
        product_uuid:
          description: The hardware's UUID; V(null) where the platform has none.
          type: str
          returned: always
        boot_id:
          description: Changes with every boot.
          type: str
          returned: always
        container:
          description: What kind of system container the node is (systemd-nspawn, lxc); V(null) on a machine.
          type: str
          returned: always
        arch:
          description: Architecture by Kubernetes' name.
          type: str
          returned: always
          sample: amd64
        os:
          description: From C(os-release).
          type: dict
          returned: always
          sample:
            {id: debian, version_id: "12", codename: bookworm, id_like: [], pretty_name: Debian GNU/Linux 12 (bookworm)}
        kernel:
          description: Kernel release.
          type: str
          returned: always
          sample: 6.1.0-28-amd64
        cpu_count:
          description: CPUs that processes here may use.
          type: int
          returned: always
        memory_mib:
          description: Memory of the machine.
          type: int
          returned: always
        time:
          description: Seconds since the epoch, whether the kernel calls the clock synchronised, and what keeps it.
          type: dict
          returned: always
          sample: {unix: 1795262400.1, synchronized: true, service: systemd-timesyncd}
        cgroup:
          description: The cgroup version, and the enabled controllers. The hybrid layout counts as version 1.
          type: dict
          returned: always
          sample: {version: 2, controllers: [cpuset, cpu, io, memory, pids]}
        automation:
          description:
            - C(needrestart) says whether that program is installed.
            - C(hosts_template) is the file from which cloud-init renders C(/etc/hosts); empty if it does not.
            - C(graceful_shutdown) says that the kubelet has the collection's default shutdown periods, and C(logind)
              that the node has the collection's drop-in for logind.
            - C(pod_limits) has the collection's default limits of pods that the kubelet has, and
              C(serving_certificates) says that it requests its serving certificate from the cluster.
            - C(encryption_keys) says that the node has the collection's keys for encryption at rest.
          type: dict
          returned: always
        proxy:
          description:
            - Names of the proxy variables in the login C(session), and of those that the control plane C(inherited).
            - C(no_proxy) is the value of that variable.
          type: dict
          returned: always
        selinux:
          description: Whether SELinux is enabled, in any mode.
          type: bool
          returned: always
        resolver:
          description: The nameservers of the node and its pods, if it may have Kubespray's DNS cache. Otherwise empty.
          type: dict
          returned: always
          version_added: 2.0.0
          sample: {}
        has_backups:
          description: Whether C(/var/lib/kubeops/backups) exists, where copies of replaced files are kept.
          type: bool
          returned: always
        migration:
          description:
            - What an unfinished C(migrate_cluster) has stored. C(record) is the text of a control plane node's record.
            - C(pending) lists the changes of this node that have begun, and have not passed their test.
          type: dict
          returned: always
          sample: {record: "", pending: []}
          version_added: 1.3.0
        python:
          description:
            - The Python that modules run in, and the library C(cryptography) in it; V(null) without it.
            - C(other) is its path, unless it is the distribution's default Python.
          type: dict
          returned: always
          sample: {version: 3.11.2, cryptography: 38.0.4}
        swap:
          description: Swap in use, and the entries of C(/etc/fstab) and the systemd units that turn swap on at boot.
          type: dict
          returned: always
          sample: {active: [], fstab: [/dev/sda2], units: [zramswap.service]}
        kernel_modules:
          description: Modules of interest that are loaded or built in.
          type: list
          elements: str
          returned: always
          sample: [overlay, br_netfilter]
        missing_kernel_modules:
          description: Modules of interest that the running kernel neither has nor can load.
          type: list
          elements: str
          returned: always
          version_added: 1.1.0
          sample: [vxlan]
        kernel_modules_offered:
          description: Whether dnf has the running kernel's C(kernel-modules-extra). Null if none is needed.
          type: bool
          returned: always
          version_added: 1.3.0
        nvidia:
          description: NVIDIA's driver, container toolkit and GPU Operator. A missing version or toolkit is empty.
          type: dict
          returned: always
          version_added: 1.3.0
          sample: {module: "580.65.06", library: "580.65.06", gpus: 2, smi: true, toolkit: repository,
                   configured: true, operator: false}
        firewalls:
          description: Which of firewalld and ufw are running or enabled.
          type: list
          elements: str
          returned: always
          version_added: 1.1.0
          sample: [firewalld]
        load_balancer:
          description:
            - V(local) or V(central) for a haproxy of this collection, V(static_pod) for that of Kubespray or kubekey.
              Otherwise empty.
          type: str
          returned: always
          version_added: 1.1.0
          sample: local
        sysctls:
          description: Settings of interest; one that the kernel does not have is absent.
          type: dict
          returned: always
          sample: {net.ipv4.ip_forward: "1"}
        addresses:
          description: Addresses without loopback and link-local ones.
          type: list
          elements: dict
          returned: always
          sample: [{interface: eth0, address: 192.0.2.11, prefix: 24, family: ipv4, mac: "02:00:00:00:00:01"}]
        default_route:
          description: The default route, IPv4 before IPv6, and the address packets leave from; V(null) without one.
          type: dict
          returned: always
          sample: {interface: eth0, gateway: 192.0.2.1, address: 192.0.2.11}
        listening:
          description: Sockets that wait for connections; process is V(null) where the owner is not visible.
          type: list
          elements: dict
          returned: always
          sample: [{port: 22, protocol: tcp, address: 0.0.0.0, process: sshd}]
        disk:
          description: Size and space left where Kubernetes writes; a path that is not there yet counts with its parent.
          type: dict
          returned: always
          sample: {/var/lib/etcd: {total_mib: 20480, free_mib: 15000}}
        binaries:
          description:
            - Installed binaries by name, with C(path) and C(version). Missing ones are omitted.
            - One that could not be run, or did not answer in time, also has C(error).
          type: dict
          returned: always
          sample: {kubelet: {path: /usr/bin/kubelet, version: 1.36.3}}
        runtime:
          description:
            - The container runtime, its CRI socket and whether it responds. Name is V(null) without one.
            - C(managed) says whether this collection wrote its configuration, and C(configured) whether it ever did.
            - C(drop_ins) says whether containerd's C(conf.d) is V(imported), V(ignored), or neither imported nor used
              (V(none)). C(cri_drop_ins) lists its files that configure the CRI plugin of containerd 1.x.
            - C(base_spec) is the path of Kubespray's OCI specification, if containerd uses it.
          type: dict
          returned: always
          sample: {name: containerd, version: 2.1.4, socket: /run/containerd/containerd.sock, live: true, managed: true}
        services:
          description:
            - systemd units of interest.
            - The kubelet's C(state) is V(running) (also in a crash loop), V(down), or V(held) by C(stop_cluster).
          type: dict
          returned: always
          sample: {kubelet: {loaded: true, active: true, enabled: true, state: running}}
        installation:
          description:
            - The kubelet's systemd C(unit), the C(config) file that it reads, and the files of kubeadm that it does not
              read (C(unread)). C(node_ip) is a C(--node-ip) flag that does not come from kubeadm.
            - C(binaries) has the kubeadm and kubelet that modules run, and the kubelet that the unit starts.
            - C(kept_unit) is the drop-in with the settings of Kubespray's unit. C(admitted) has the cluster's addresses
              that were added to its C(IPAddressAllow).
          type: dict
          returned: always
          version_added: 1.1.0
          sample: {unit: /etc/systemd/system/kubelet.service, config: /etc/kubernetes/kubelet-config.yaml,
                   unread: [/var/lib/kubelet/config.yaml], has_kubeconfig: true, kubeadm_drop_in: false, node_ip: {},
                   binaries: {unit: {path: /usr/local/bin/kubelet, real: /usr/local/bin/kubelet}}}
        kubernetes:
          description:
            - How far Kubernetes is on this node. C(state) is V(absent), V(partial) or V(complete), from several
              markers; C(evidence) says what led to it.
            - C(made_with) is what a control plane's cluster keeps from its making.
            - C(api_server_files) has fingerprints of the API server's files, which ignore the order of keys.
            - C(hardening) is the profile that the node has, as C(kubeops_hardening) names it.
            - C(duplicate_manifests) lists static pods with several manifests, of which the kubelet runs one.
            - C(kubespray) says that Kubespray installed the kubelet.
            - C(etcd_settled) says that the etcd of kubeadm's static pod does not start without its data. A member of
              several that is not settled would bootstrap a new cluster.
          type: dict
          returned: always
          sample:
            state: complete
            role: control_plane
            node_name: cp1
            server: https://192.0.2.100:8443
            markers: {}
            evidence: []
            api_ready: true
            kubelet_healthy: true
            components: {kube-apiserver: {image: "registry.k8s.io/kube-apiserver:v1.36.3", version: 1.36.3}}
            made_with: {etcd: on the control planes, service_subnet: 10.96.0.0/12, pod_subnet: 10.244.0.0/16,
                        dns_domain: cluster.local, encryption: ""}
            etcd_member: true
            etcd_settled: true
            duplicate_manifests: []
            kubespray: false
peers:
  description: As M(kubeops.cluster.reachability) returns it, like C(names), C(sources) and C(virtual_address).
  returned: if O(reachability) tested the node
  type: list
  elements: dict
  version_added: 1.1.0
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._core.runner import Runner
from ..module_utils._health.node_facts import SECTIONS, probe_node
from ..module_utils._kubeadm import journal


def observe(module: AnsibleModule) -> dict[str, Any]:
    """The facts, as exit_json wants them."""
    journal.settle(module.params["lock_timeout"])
    node = probe_node(Runner(module), module.params["gather_subset"], module.params["disks"], module.params["programs"])
    return {"changed": False, "ansible_facts": {"kubeops_node": node}}


def main() -> None:
    spec = {
        "gather_subset": {"type": "list", "elements": "str", "default": ["all"], "choices": ["all", *SECTIONS]},
        "disks": {"type": "list", "elements": "str", "default": []},
        "programs": {"type": "list", "elements": "str", "default": []},
        "reachability": {"type": "str"},  # for the action plugin
        "lock_timeout": journal.LOCK_TIMEOUT,
    }
    run_module(AnsibleModule(argument_spec=spec, supports_check_mode=True), observe)


if __name__ == "__main__":
    main()
