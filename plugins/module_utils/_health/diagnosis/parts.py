# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The keys of node_evidence's result that the rules read.

A part that could not be read is missing or empty, so most of these types have no required keys.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, TypedDict

from .cilium.model import Agent, Objects
from .live.model import Live, Workload
from .model import LargeFile, NodeNetwork, NodeObject, Peer, SystemPod

if TYPE_CHECKING:
    from ..._core.node_model import NodeFacts


class LogLine(TypedDict):
    """age: in seconds."""

    age: int
    text: str


class Container(TypedDict, total=False):
    """running: None if the runtime is down. crash: the line with which it or its previous attempt exited."""

    pod: str
    running: bool | None
    attempt: int
    log: list[LogLine]
    crash: list[LogLine]


class Certificate(TypedDict):
    """One that is broken, expired or about to expire. problem: the id of the reason."""

    name: str
    path: str
    verdict: str
    reason: str
    problem: str


class Member(TypedDict):
    """Member in _etcd."""

    id: str
    name: str
    peer_urls: list[str]
    is_learner: bool
    works: bool


class Etcd(TypedDict, total=False):
    """alarms: each with its member. usage: for Usage.from_dict."""

    members: list[Member]
    alarms: list[tuple[str, str]]
    error: str
    usage: dict[str, Any]


class Damage(TypedDict):
    """The fields of a Difference."""

    path: str
    problem: str
    component: str
    remedy: str
    damaged: bool
    source: str
    lines: list[str]
    age: int
    donors: list[str]
    obstacle: str


class File(TypedDict, total=False):
    """A configuration file. added: by someone else."""

    component: str
    checksum: str
    age: int
    added: bool


class InVain(TypedDict, total=False):
    """The last repair that did not help. problems: by path."""

    problems: dict[str, str]
    age: int


class Survey(TypedDict, total=False):
    """The result of collect in _operations/repair/survey.py. failing: the symptom by component."""

    failing: dict[str, str]
    environment: list[str]
    runtime: str
    components: list[str]
    damage: list[Damage]
    files: dict[str, File]
    installed: dict[str, str]
    in_vain: InVain
    token_keys: list[str]
    rotating: bool


class Compared(TypedDict, total=False):
    """The result of node_repair's comparison with the inventory."""

    differences: list[Damage]
    errors: list[str]
    msg: str


class Request(TypedDict):
    """A kubelet's CSR that has not been issued."""

    name: str
    user: str
    age: int
    state: str


class Backend(TypedDict, total=False):
    """What is behind a Service. stopped: the workload without replicas. failure: why it has no pods.

    starting: whether all its pods are new and without errors, or have just been deleted.
    """

    name: str
    exists: bool
    serving: bool
    selector: str
    pods: list[str]
    starting: bool
    stopped: str
    failure: str


class Claim(TypedDict):
    """An external address of the Service NAMESPACE/NAME. field: where it is set. ports: those with TCP."""

    name: str
    field: str
    address: str
    ports: list[int]


class Webhook(TypedDict):
    """One that does not respond. blocks: the writes that it was seen to block."""

    kind: str
    configuration: str
    name: str
    timeout: int
    resources: list[str]
    service: str
    backend: Backend
    blocks: list[str]
    error: str


class AggregatedApi(TypedDict):
    """An APIService that is not available."""

    name: str
    service: str
    reason: str
    backend: Backend


class Kubeadm(TypedDict, total=False):
    """installed: add-ons. missing: their objects that do not exist."""

    installed: list[str]
    missing: list[dict[str, str]]
    etcd_args: dict[str, str]


class Place(TypedDict, total=False):
    """Where a pod runs."""

    name: str
    node: str
    address: str


class Targets(TypedDict, total=False):
    """sources: by Node name, a pod to probe from."""

    dns_address: str
    api_address: str
    dns_pods: list[Place]
    dns_policies: list[str]
    sources: dict[str, Place]


class Lacking(TypedDict):
    """A workload that lacks pods. pod: one that is not scheduled, if any. defaults: what a LimitRange has set in it."""

    namespace: str
    workload: str
    pods: int
    reason: str
    pod: str
    defaults: str


class Cluster(TypedDict, total=False):
    """What an API server reported. seen: why it is not ready. job: the results of _health/job/probe.py by check.

    whole: false if it has left all but nodes and steady_leader to another one.
    """

    ready: bool
    seen: str
    whole: bool
    url: str
    notes: dict[str, str]
    nodes: dict[str, NodeObject]
    pods: list[SystemPod]
    workloads: list[Workload]
    lacking: list[Lacking]
    steady_leader: str
    requests: list[Request]
    tokens: int
    service_subnets: list[str]
    idle_services: list[Backend]
    claims: list[Claim]
    webhooks: list[Webhook]
    aggregated_apis: list[AggregatedApi]
    kubeadm: Kubeadm
    targets: Targets
    cilium: Objects
    job: dict[str, Any]


class Observed(TypedDict, total=False):
    """The evidence of one host. notes: why a part is missing. logs: by systemd unit."""

    facts: NodeFacts
    logs: dict[str, list[LogLine]]
    containers: dict[str, Container]
    certificates: list[Certificate]
    survey: Survey
    compared: Compared
    etcd: Etcd
    uptime: int
    held: list[str]
    large_files: dict[str, list[LargeFile]]
    set_aside: list[str]
    cut_watch: str | None
    short_timeouts: list[str]
    cgroup_drivers: dict[str, str]
    network: NodeNetwork
    live: Live
    cilium: Agent
    memory: dict[str, int]
    peers: list[Peer]
    unfinished: dict[str, str]
    cluster: Cluster
    clock_offset: float
    notes: dict[str, str]
