# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The keys of the fact kubeops_node, from the probes to Host.node. The module node_facts documents them.

Only mypy imports this file. Any key may be missing: a host that was not observed has none, and Windows has few.
"""

from __future__ import annotations

from typing import Any, TypedDict


class System(TypedDict, total=False):
    id: str
    version_id: str
    codename: str
    id_like: list[str]
    pretty_name: str


class Time(TypedDict, total=False):
    """service: the one that sets the clock. offset: the bounds of this clock minus the controller's."""

    unix: float
    synchronized: bool
    service: str | None
    offset: list[float]


class Cgroup(TypedDict, total=False):
    version: int
    controllers: list[str]


class Python(TypedDict, total=False):
    version: str
    cryptography: str | None
    other: str | None


class Automation(TypedDict, total=False):
    needrestart: bool
    hosts_template: str
    graceful_shutdown: bool
    pod_limits: dict[str, Any]
    serving_certificates: bool
    encryption_keys: bool
    logind: bool


class Proxy(TypedDict, total=False):
    session: list[str]
    inherited: list[str]
    no_proxy: str


class Migration(TypedDict, total=False):
    """record: its text. pending: the kinds of change that this node has not finished."""

    record: str
    pending: list[str]


class Swap(TypedDict, total=False):
    active: list[str]
    fstab: list[str]
    units: list[str]


class Address(TypedDict, total=False):
    interface: str
    address: str
    prefix: int
    family: str
    mac: str


class Listener(TypedDict):
    process: str | None
    port: int
    protocol: str
    address: str


class Binary(TypedDict, total=False):
    path: str
    version: str | None
    error: str


class Runtime(TypedDict, total=False):
    """live: whether its socket accepts connections."""

    name: str | None
    version: str | None
    socket: str | None
    live: bool
    managed: bool
    configured: bool
    drop_ins: str
    cri_drop_ins: list[str]
    base_spec: str
    programs: dict[str, str]


class Nvidia(TypedDict, total=False):
    """module, library: the versions of the loaded kernel module and of the driver's libraries; empty if missing.

    smi: whether nvidia-smi is installed. toolkit: where the toolkit came from; empty if it is not installed.
    configured: whether this collection has set up the node's GPUs.
    """

    module: str
    library: str
    gpus: int
    smi: bool
    toolkit: str
    configured: bool
    operator: bool


class Service(TypedDict, total=False):
    """A systemd unit. Only the kubelet has a state."""

    loaded: bool
    active: bool
    enabled: bool | None
    state: str


class Installation(TypedDict, total=False):
    unit: str
    config: str
    has_kubeconfig: bool
    kubeadm_drop_in: bool
    node_ip: dict[str, str]
    start_overridden: bool
    drop_in_removed: bool
    unread: list[str]
    kept_unit: str
    admitted: list[str]
    binaries: dict[str, dict[str, str]]


class MarkerData(TypedDict, total=False):
    """Markers in _kubeadm/state.py."""

    manifests: list[str]
    local_etcd: bool
    ca: bool
    admin_conf: bool
    kubelet_conf: bool
    bootstrap_conf: bool
    kubelet_config: bool
    etcd_data: bool
    etcd_service: bool
    unfinished: str
    unfinished_role: str
    running: bool
    node_registered: bool | None
    cluster_config: bool | None
    control_plane_label: bool | None
    etcd_member: bool | None
    serves: bool | None
    etcd_works: bool | None
    was_member: bool


class Kubernetes(TypedDict, total=False):
    """None means that the node has no such component.

    server: the API server's URL in the kubelet's kubeconfig. cluster_ca: the hash of the CA's public key.
    made_with: the fields of MadeWith in _kubeadm/made_with.py. etcd_member: also None if no member responds.
    """

    state: str
    role: str
    evidence: list[str]
    node_name: str
    server: str
    cluster_ca: str
    markers: MarkerData
    api_ready: bool | None
    kubelet_healthy: bool | None
    components: dict[str, dict[str, str]]
    made_with: dict[str, str]
    api_server_files: dict[str, str]
    etcd_member: bool | None
    etcd_settled: bool | None
    hardening: str
    kubespray: bool
    duplicate_manifests: list[dict[str, Any]]


class Resolver(TypedDict):
    """The nameservers of a node that may have Kubespray's DNS cache. The fact is empty on other nodes.

    kubespray: a take-over has begun. effective: those in use. files: by path. kubelet: those that new pods get.
    pods: some of the running pods, by nameserver. cache: those of nodelocaldns's pods. names: of Services, in the
    node's settings. reload_due: an edit was interrupted. old_dhclient: one runs since before an edit of its file.
    """

    kubespray: bool
    effective: list[str]
    files: dict[str, list[str]]
    reload_due: bool
    dhclient: bool
    old_dhclient: bool
    kubelet: list[str]
    pods: dict[str, str]
    cache: list[str]
    names: list[str]


class NodeFacts(TypedDict, total=False):
    """A section that could not be read is None, and notes says why.

    That is also true of os and kubernetes, but their types do not ask for a default: a step must then fail, and never
    take the node for a new one.
    """

    schema: int
    run: str
    notes: dict[str, str]
    root: bool
    hostname: str
    machine_id: str | None
    product_uuid: str | None
    boot_id: str | None
    container: str | None
    arch: str
    os: System
    kernel: str
    cpu_count: int
    memory_mib: int | None
    time: Time | None
    cgroup: Cgroup | None
    python: Python | None
    automation: Automation | None
    proxy: Proxy | None
    selinux: bool | None
    has_backups: bool | None
    resolver: Resolver | None
    migration: Migration | None
    swap: Swap | None
    kernel_modules: list[str] | None
    missing_kernel_modules: list[str] | None
    kernel_modules_offered: bool | None
    firewalls: list[str] | None
    load_balancer: str | None
    sysctls: dict[str, str] | None
    addresses: list[Address] | None
    default_route: dict[str, str] | None
    listening: list[Listener] | None
    disk: dict[str, dict[str, int]] | None
    binaries: dict[str, Binary] | None
    runtime: Runtime | None
    nvidia: Nvidia | None
    services: dict[str, Service] | None
    installation: Installation | None
    kubernetes: Kubernetes
    # Only on Windows: the result of windows_node_facts, and whether the connection uses become.
    windows: dict[str, Any]
    runas: bool
