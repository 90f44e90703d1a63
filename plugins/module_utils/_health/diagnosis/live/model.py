# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The live state of a node: what its kernel holds, as opposed to its files (pure).

Tables that grow with the cluster are kept as the text that iproute2 prints, which is much smaller than rows.
"""

from __future__ import annotations

from typing import Any, TypedDict


class Setting(TypedDict):
    """A line of a file that is applied at boot."""

    path: str
    name: str
    value: str


class Link(TypedDict):
    """A network interface. addresses: with their prefix length. tunnel: the VNI and port of a VXLAN device."""

    kind: str
    mac: str
    mtu: int
    flags: list[str]
    master: str
    isolated: bool
    addresses: list[str]
    tunnel: str


class Port(TypedDict):
    """How the CNI plugin bridge has attached a pod."""

    pod: str
    bridge: str
    mac: str
    addresses: list[str]


class Ruleset(TypedDict):
    """A table of iptables or nftables, with the tool that manages it and its lines as that tool lists them."""

    tool: str
    table: str
    lines: list[str]


class Network(TypedDict):
    """ports: by the name of the veth. routes, rules: by IP version.

    A text is None if it could not be read, or is too long. large_tables: those left out of netfilter.
    """

    links: dict[str, Link]
    ports: dict[str, Port]
    routes: dict[str, str | None]
    rules: dict[str, str | None]
    neighbors: str | None
    fdb: str | None
    qdiscs: list[str]
    dropping_filters: list[str]
    netfilter: list[Ruleset]
    large_tables: list[str]
    flannel_subnet: str
    mtu_settings: list[Setting]


class Sysctls(TypedDict):
    """values: lines of PATH=VALUE, with the path below /proc/sys. connections: the entries in the conntrack table."""

    values: str
    settings: list[Setting]
    connections: int


class Mount(TypedDict):
    """options: those of the mount point. read_only: whether the file system itself is."""

    point: str
    type: str
    root: str
    options: list[str]
    read_only: bool


class Directory(TypedDict):
    """mount: the mount point that it is on. crowded: where most inodes are, if none is free."""

    mount: str
    empty: bool
    immutable: bool
    total_kib: int
    free_kib: int
    inodes: int
    free_inodes: int
    crowded: str


class Storage(TypedDict):
    """mounts: in the order in which they were mounted. fstab: the options by mount point."""

    mounts: list[Mount]
    directories: dict[str, Directory]
    fstab: dict[str, list[str]]


class Process(TypedDict):
    """state: STOPPED, FROZEN, BLOCKED or empty. freezer: the file that froze it. max_files: its soft limit."""

    name: str
    pid: int
    state: str
    freezer: str
    files: int
    max_files: int


class Unit(TypedDict):
    """limits: by systemd's property, only those that are set. settings: the drop-ins that set them."""

    limits: dict[str, int]
    tasks: int
    memory: int
    settings: list[Setting]


class Names(TypedDict):
    """node_name: the name that a starting kubelet would use. hosts: the addresses of some names in /etc/hosts."""

    hostname: str
    static_hostname: str
    node_name: str
    hosts: dict[str, list[str]] | None
    resolver: str


class FullCgroup(TypedDict):
    """A limit on processes that is reached. pods: the counts of those with the most, by NAMESPACE/NAME."""

    path: str
    limit: int
    of_one_pod: bool
    pods: dict[str, int]


class Live(TypedDict, total=False):
    """A part that could not be read is missing."""

    network: Network
    sysctls: Sysctls
    storage: Storage
    processes: list[Process]
    units: dict[str, Unit]
    full_cgroups: list[FullCgroup]
    names: Names


class Workload(TypedDict):
    """A system DaemonSet or Deployment.

    lacking: how many pods its controller has not created. rejection: why a dry run of its pod fails.
    event: its newest FailedCreate event. excluded: the Linux nodes that its selector or tolerations leave out.
    """

    kind: str
    namespace: str
    name: str
    app: str
    lacking: int
    rejection: str
    culprit: dict[str, str]
    event: str
    selector: dict[str, str]
    tolerations: list[dict[str, Any]]
    excluded: dict[str, Exclusion]


class Exclusion(TypedDict):
    """labels: the Node's values for the labels of the selector that do not match. taints: those not tolerated."""

    labels: dict[str, str | None]
    taints: list[str]


STOPPED, FROZEN, BLOCKED = "stopped", "frozen", "blocked"
