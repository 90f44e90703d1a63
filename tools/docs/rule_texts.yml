# SPDX-License-Identifier: GPL-3.0-or-later
---
# Texts for docs/rules.md where the source has none that can be read without running it. They replace the messages.

# Ids whose last part is computed.
api.*: in check_fleet, the reason why a cluster's API cannot be read
certificates.*: in check_cluster, a problem of a certificate, named as in check_certificates
drift.*: in check_cluster, this stage of create_cluster differs from the inventory
etcd.*: in check_cluster, this measurement of etcd is above its limit
kubelet.*: the kubelet reports this condition (diskpressure, memorypressure or pidpressure)
login.*: in check_fleet, the client certificate has expired, or expires soon
network.*: in check_cluster, this network path fails
node.*: the node has too few `cpus`, or too little `memory`
protection.*: in check_cluster, the cluster lacks this protection, which a new cluster has by default
rebuild.*: >-
  in check_cluster, the newest backup is `missing`, `damaged`, `unverified`, `old` or `outdated`, or lacks `keys` or a
  `ca`; its copies are all `on_nodes`, or its only `key` is
rehearsal.*: >-
  the new version rejects `flags`, `feature_gates` or `admission` settings, does not `start`, cannot read objects of
  `stored_apis`, or has other `data` than the source
resources.*: in check_cluster, the use of this resource is above its limit
skew.*: >-
  checks that a controller manager or scheduler is not newer than its API servers, and at most one minor version older
unhealthy.*: this part of the cluster is unhealthy, and no rule explains why

# Last parts of those ids, which are no ids themselves.
admission: null
ca: null
damaged: null
feature_gates: null
flags: null
group_readable: null
keys: null
missing: null
old: null
outdated: null
world_readable: null
writable_by_others: null

# Ids that come from a table, or whose messages are computed or show only a special case.
addons.downgrade: a Helm release would be downgraded
api.expired_certificates: certificates have expired
api.wrong_flag: a control plane component does not start because of a flag
approval.signature: the plan's signature is unreadable, or the plan was changed or signed for another purpose
approval.unknown: the signing key is not in kubeops_approvers, or that file is invalid
archive_unfit: the certificate backup to restore has unusable certificates
backups.old: the newest backup is too old
backups.restore: a restore would fail
bundle.signers.signature: the bundle is not signed, or its signature is invalid
bundle.signers.unknown: the bundle's signer is not allowed, or the file of allowed signers is invalid
bundle.unreadable: the bundle is missing or cannot be read
ca_incoming_key_missing: the new CA's certificate is on the node, but its key is not
ca_unreadable: the CA's certificate or key cannot be read
certificate_linked: the certificate is a symbolic link, whose target another tool may manage
certificate_misplaced: the file holds a certificate that does not belong there
certificate_not_as_asked: the signed certificate does not match its certificate signing request
certificate_unknown: no certificate has this name
certificate_unreadable: the certificate cannot be read
cilium.addresses: a node's pod CIDR, or Cilium's pool of pod CIDRs, is exhausted
cilium.api: Cilium's agent cannot reach the API server
cilium.operator: Cilium's operator is not running, or an agent waits for it
cilium.plugin: Cilium's CNI plugin is missing on a node
cilium.policy: a Cilium policy blocks DNS
cilium.services: Cilium's maps for Services are full
cilium.setting: Cilium's agent exits because of a setting
cilium.tunnel: another VXLAN device has the port of Cilium's tunnel
cluster_name: the cluster's name cannot be used for snapshots
component_not_ready: a control plane component is not ready
components.etcd: etcd does not start with this setting
components.removed: this version of Kubernetes has removed the setting, and does not start with it
dns.invalid: a DNS setting is invalid
dns_no_answer: names cannot be resolved with the cluster DNS
drain.budget_batch: the batch evicts more pods than a PodDisruptionBudget allows, and no other node can run them
drain.budget_deadlock: a PodDisruptionBudget does not allow the eviction of a pod
drain.extended_resources: evicted pods need extended resources, such as GPUs, that other nodes do not have
drain.local_volume: a bound PersistentVolume exists only on the nodes that are drained
drain.node_down: a workload cannot spare a pod, because another of its replicas is on a node that is down
duplicate_manifests: a static pod has several manifests
etcd_setting: etcd_settings has an invalid setting
job.admission: a policy, webhook, quota or admission plugin rejects what the cluster needs
job.list: a resource cannot be listed
join.ca_hash: kubeadm join failed because the CA certificate hash does not match this cluster
join.certificate_key: kubeadm join failed because the certificate key has expired or is wrong
join.never: the host has not joined the cluster
join.token: kubeadm join failed because the bootstrap token has expired or is from another cluster
kubeadm.audit_policy: the audit policy is invalid
kubeadm.pod_security: the Pod Security configuration is invalid
kubelet.runtime: the container runtime is down, hangs, or does not serve the CRI
kubelet_serving.off: kubelets do not request serving certificates, so there is nothing to approve
kubespray.untranslated: variables of Kubespray differ from its defaults, and have no effect here
leader: etcd's leadership cannot be transferred
load_balancer.not_running: haproxy is not running
login.token: the token has expired, or expires soon
maintenance-window: a time or the time zone of the maintenance window is invalid
migration.cgroup_version: the node's kernel, boot loader, runtime or cgroup driver does not allow this cgroup version
migration.runtime_socket: pods mount a socket or a directory of the old container runtime
namespace_missing: the namespace of a binding does not exist
network.service_subnets: the additional Service ranges of a running cluster differ from the inventory
network.cilium: kubeops_cilium is invalid
network.flannel_address: dual-stack flannel needs an IPv4 and an IPv6 address on one interface
network.invalid_subnet: a subnet is invalid
network.overlap: the pod subnet overlaps with the Service subnet
network.subnet_size: a subnet is too large or too small
node.extended_resources: the node has lost extended resources, such as GPUs
node.files: files of a component differ from what kubeadm and the roles would write
node.kubelet_files: the kubelet does not read kubeadm's files, so the inventory's kubelet settings have no effect
node.kubelet_replaced: packages or a bundle would replace the kubelet's own settings
node.kubelet_unit: a new node with preinstalled binaries has no usable kubelet unit
node.made_with: a setting differs that create_cluster cannot change; the fix names the playbook that can
node.process: a component's process is stopped, frozen or blocked
node.role: the node has another role in the cluster than in the inventory
node_version: the kubelet runs another version than expected
nodes.hostname: several hosts have the same host name
nodes.mac: several hosts have the same MAC address
nodes.machine_id: several hosts have the same machine-id
nodes.path: a node cannot reach a port of another node
nodes.product_uuid: several hosts have the same product_uuid
nodes.source: a new node cannot reach a source of packages or images
objects.changed: a system object was changed · the objects to restore have changed since the plan
objects.confirm: restore_objects_overwrite needs a confirmation
objects.missing: a system object was deleted
partial_init: the node did not finish bootstrapping a new cluster
partial_join: the node did not finish joining a cluster
partial_node: Kubernetes is only partly installed on the node
pods.forwarding: IP forwarding is disabled, so pod traffic is dropped
read_only: the directory for the restored data is not writable
rebuild.timer: the backup timer is missing, stopped or failing
rehearsal.etcd_version: a member is too old for the new Kubernetes or etcd version
report.file: the file of kubeops_report cannot be used for this cluster's report
role_missing: the role to bind does not exist
service_unreachable: a Service cannot be reached from this node
start.kubeadm: kubeadm has failed on this node
take_over.cluster: the cluster's state does not allow a take-over
take_over.etcd: etcd's state does not allow a take-over
take_over.request: the inventory or the nodes do not allow a take-over
too_old: the snapshot is too old
unhealthy.network: a network path of the test pods fails, and no rule explains why
unhealthy.not_inspected: a host was not inspected
unhealthy.pod: a test pod does not start, and no rule explains why
upgrade.downgrade: a component is newer than the target version
urls.valid: a URL of upgrade_cluster_urls is invalid
user_name: the user name is invalid
valid_for_too_short: new certificates would be due for renewal as soon as they are issued
variables.external_etcd: kubeops_external_etcd is invalid
variables.health: a setting would break a component's health probes
variables.label: a node label is invalid, or YAML has changed its value
variables.patches: a kubeadm patch is invalid, or kubeadm would skip it
variables.registry_mirror: a registry mirror is invalid
variables.size: a size or a quantity is invalid
variables.taint: a taint is invalid, or YAML has changed its value
variables.type: a variable has the wrong type
version.malformed: kubeops_version is neither an upstream Kubernetes release nor a minor version
version.missing: kubeops_version is not set
vip.in_subnet: the virtual address is inside the pod or Service subnet
vip.no_holder: no load balancer holds the virtual address
vip.several_holders: several machines hold the virtual address
vip.unreachable: a node cannot connect to the virtual address
windows.containerd: containerd is too old for Windows workers
windows.other_kubelet: the host has another kubelet, and a join would replace it without a drain
windows.pause_image: the pause image is too old for Windows workers
windows_not_ready: a check of a Windows worker has failed
workload_held_back: a workload cannot be restarted to trust the new CA
workload_loses_data: restarting a workload would lose the data in an emptyDir
