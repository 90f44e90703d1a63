# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The evidence that a diagnosis starts from, and the causes that it finds (pure)."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from itertools import islice
from typing import TYPE_CHECKING, Any, TypedDict

from ....module_utils._core.finding import some
from ....module_utils._core.ip import bracket
from ....module_utils._health.diagnosis import parts
from ....module_utils._health.diagnosis.cilium.model import Agent, Objects
from ....module_utils._health.diagnosis.live.model import Live
from ....module_utils._health.diagnosis.model import LargeFile, NodeNetwork, NodeObject, Peer, SystemPod
from ....module_utils._health.verify import dns
from ....module_utils._health.verify.paths import Probe
from ....module_utils._kube.apply.differences import Difference
from ....module_utils._kubeadm import logs
from ..commands import Commands
from ..migration import Migration
from .remedy import Access, Fix

if TYPE_CHECKING:
    from ....module_utils._core.node_model import Kubernetes, NodeFacts, Service

CERTAIN, LIKELY, POSSIBLE = "certain", "likely", "possible"
CERTAINTY = (CERTAIN, LIKELY, POSSIBLE)
# A persistent fault is logged again within this time: the kubelet's longest back-off is five minutes.
RECENT_SECONDS = 330
# The kubelet tries to start a pod several times a minute, and logs each failure.
RETRY_SECONDS = 90
COMPLETE = "complete"
COMPONENTS = ETCD, API_SERVER, CONTROLLER_MANAGER, SCHEDULER = (
    "etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler",
)  # fmt: skip
CLUSTER = "cluster"
KUBELET_PORT = 10250
# The kind of a finding that is not known to be a cause. It explains no other finding, and its command only reads.
UNPROVEN = "unproven"
# The kind of a finding about one application, which says nothing about the cluster.
APPLICATION = "application"
# The name of the control plane endpoint among the peers of node_evidence.
ENDPOINT = "endpoint"
# The systemd units of each container runtime.
RUNTIME_UNITS = {"containerd": ("containerd",), "crio": ("crio",), "docker": ("docker", "cri-docker")}
NOT_STARTED = "its manifest exists, but the kubelet has not started its container"
_ANSWER = re.compile(rf"HTTP \d+|no record|code \d+|{'|'.join(dns.CODES.values())}")
Row = Mapping[str, Any]


@dataclass(frozen=True)
class Cause:
    """One finding of a diagnosis.

    It is not a Finding of _core, which grades a setting as an error or a warning. A cause has no level and no variable:
    it is ranked by certainty and by what it explains, and it carries the evidence from each host.

    Attributes:
        rule: the rule id, such as api.expired_certificates.
        hosts: the affected hosts; (CLUSTER,) for the whole cluster.
        what: what is wrong, as a sentence without a period.
        evidence: log lines and values, each with its origin.
        fix: what to do.
        certainty: one of CERTAINTY.
        kind: its name in effects.py, if that is more specific than the rule id. Not part of the result.
        stands_for: kinds of findings on its hosts that it explains, with their effects, unlike others of its kind.
    """

    rule: str
    hosts: tuple[str, ...]
    what: str
    evidence: tuple[str, ...]
    fix: Fix
    certainty: str = CERTAIN
    kind: str = ""
    stands_for: tuple[str, ...] = ()

    def __post_init__(self) -> None:
        object.__setattr__(self, "evidence", tuple(filter(None, self.evidence)))
        object.__setattr__(self, "kind", self.kind or self.rule)


@dataclass(frozen=True)
class Node:
    """An inventory host.

    Attributes:
        name: the name of its Node object, according to the inventory.
        member: whether it should be a Kubernetes node; dedicated etcd hosts are not.
        observed: the result of node_evidence.
        unreachable: why no evidence was collected; empty if it was.
        kubeadm_output: the output of kubeadm that the user provided.
    """

    host: str
    name: str
    control_plane: bool = False
    member: bool = True
    observed: parts.Observed = field(default_factory=parts.Observed)
    unreachable: str = ""
    kubeadm_output: str = ""
    address: str = ""

    @property
    def facts(self) -> NodeFacts:
        """Facts in the format of node_facts."""
        return self.observed.get("facts") or {}

    @property
    def live(self) -> Live:
        """The state of its kernel and its processes."""
        return self.observed.get("live") or {}

    @property
    def network(self) -> NodeNetwork:
        """Its CNI files, interfaces, nameservers, ports and firewall rules."""
        return self.observed.get("network") or {}

    @property
    def cilium(self) -> Agent:
        """What its Cilium agent reported; empty without one."""
        return self.observed.get("cilium") or {}

    @property
    def large_files(self) -> Mapping[str, Sequence[LargeFile]]:
        """The largest files of each path whose file system is full."""
        return self.observed.get("large_files") or {}

    @property
    def survey(self) -> parts.Survey:
        """Its failing components and its files; empty unless kubeadm has set the node up."""
        return self.observed.get("survey") or {}

    @property
    def etcd(self) -> parts.Etcd:
        """What its API server's etcd reported; empty on workers."""
        return self.observed.get("etcd") or {}

    @property
    def cluster(self) -> parts.Cluster:
        """What its own API server reported; empty on workers."""
        return self.observed.get("cluster") or {}

    @property
    def containers(self) -> Mapping[str, parts.Container]:
        """The newest system container of each name."""
        return self.observed.get("containers") or {}

    @property
    def kubernetes(self) -> Kubernetes:
        """The node's kubeadm state."""
        return self.facts.get("kubernetes") or {}

    @property
    def runtime(self) -> str:
        """The name of its container runtime; empty if unknown."""
        return str((self.facts.get("runtime") or {}).get("name") or "")

    @property
    def runtime_units(self) -> tuple[str, ...]:
        """The systemd units of its container runtime."""
        return RUNTIME_UNITS.get(self.runtime, ())

    @property
    def kubeadm_failure(self) -> str:
        """The output of a failed kubeadm run: provided by the user, or recorded on the node."""
        return "\n".join(
            filter(None, (self.kubeadm_output, str((self.observed.get("unfinished") or {}).get("failure", ""))))
        )

    @property
    def joined(self) -> bool:
        """Whether kubeadm init or kubeadm join has completed."""
        return self.kubernetes.get("state") == COMPLETE

    @property
    def absent(self) -> bool:
        """Whether kubeadm has never run on it."""
        return self.kubernetes.get("state") == "absent"

    @property
    def held(self) -> bool:
        """Whether stop_cluster keeps its services from starting."""
        return bool(self.observed.get("held"))

    @property
    def half_changed(self) -> list[str]:
        """The kinds of change that a migration has begun on it, and has not tested."""
        found = self.facts.get("migration")
        return found["pending"] if found else []

    @property
    def api_ready(self) -> bool:
        """Whether its own API server is ready and can read from etcd."""
        return bool(self.kubernetes.get("api_ready") and self.cluster.get("ready", True))

    def service(self, name: str) -> Service:
        """Whether a systemd unit is active and enabled; empty if unknown."""
        return (self.facts.get("services") or {}).get(name) or {}

    def stopped(self, service: str) -> bool:
        """Whether a systemd unit is enabled but not running."""
        return bool(self.service(service).get("enabled") and not self.service(service).get("active"))

    def has_manifest(self, component: str) -> bool:
        """Whether the component's static pod manifest exists."""
        return component in (self.kubernetes.get("components") or ())

    def container(self, name: str) -> parts.Container:
        """The newest container with this name, with the end of its log."""
        return self.containers.get(name) or {}

    def exited(self, name: str) -> bool:
        """Whether the newest container with this name has exited."""
        return self.container(name).get("running") is False

    def not_started(self, component: str) -> bool:
        """Whether a static pod has a manifest, but no container."""
        return self.has_manifest(component) and bool(self.containers) and not self.container(component)

    def restarting(self, name: str) -> bool:
        """Whether a component has crashed recently, and has been started again but does not work."""
        crashes = [line["text"] for line in self.container(name).get("crash") or () if line["age"] <= RECENT_SECONDS]
        if name == CONTROLLER_MANAGER:  # it looks healthy while it waits for its next turn as the leader
            return any(re.search(logs.LEADER_FAILED, line) for line in crashes) and not self.cluster.get(
                "steady_leader"
            )
        works = {ETCD: not self.etcd.get("error"), API_SERVER: self.api_ready}.get(name, True)
        return not works and bool(crashes)

    def crashed(self, name: str) -> bool:
        """Whether the container has exited, or is between two crashes."""
        return self.exited(name) or self.restarting(name)

    def log(self, source: str, within: float = RECENT_SECONDS) -> list[str]:
        """The recent errors of a systemd unit, and the log of a container with that name; oldest first."""
        lines = [line for line in (self.observed.get("logs") or {}).get(source) or () if line["age"] <= within]
        lines = [line for line in lines if not self._outdated(line)]
        lines += self.container(source)["crash"] if self.restarting(source) else ()
        own = self.container(source).get("log") or []
        if within < RECENT_SECONDS and self.container(source).get("running"):  # it may have logged an earlier outage
            own = [line for line in own if line["age"] <= within]
        return [line["text"] for line in (*lines, *own)]

    def _outdated(self, line: parts.LogLine) -> bool:
        """Whether a log line is about a file that has been written since."""
        files = self.survey.get("files") or {}
        named = (files[path] for path in re.findall(r"(?:/[\w.-]+)+", line["text"]) if path in files)
        return any(0 < file["age"] < line["age"] - 1 for file in named)

    def search(self, source: str, *signs: str, within: float = RECENT_SECONDS, about: str = "") -> str:
        """Quote the newest log line with the first sign that occurs. about: a pattern that the line must match."""
        lines = [line for line in reversed(self.log(source, within)) if re.search(about, line)]
        found = next((line for sign in signs for line in lines if sign.lower() in line.lower()), "")
        return self.quote(f"{source} log", found) if found else ""

    def last_error(self, source: str, within: float = RECENT_SECONDS) -> str:
        """Quote the log line that best explains why a process exited or is unhealthy."""
        found = logs.failure_reason(self.log(source, within))
        return self.quote(f"{source} log", found) if found else ""

    def pod_error(self, pod: SystemPod, *containers: str) -> str:
        """Quote the error of one of these containers, or of another container of the pod, such as an init container."""
        own = [name for name, found in self.containers.items() if found.get("pod") == pod.get("name")]
        failed = [name for name in own if logs.errors(map(dict, self.container(name).get("log") or ()))]
        return next(filter(None, map(self.last_error, (*containers, *failed))), "")

    def quote(self, origin: str, text: Any) -> str:
        """A line of evidence from this host."""
        return f"{self.host}, {origin}: {text}"


@dataclass(frozen=True)
class PodTest:
    """How the test pods have started.

    Attributes:
        skipped: why the test did not run at all.
        failed: by Node name, why a pod does not start there.
        untested: by Node name, why the test could not run there.
        nodes: the Nodes that have run both pods.
        dns_endpoints: False if the DNS Service has none.
    """

    skipped: str = ""
    failed: Mapping[str, str] = field(default_factory=dict)
    untested: Mapping[str, str] = field(default_factory=dict)
    nodes: frozenset[str] = frozenset()
    dns_endpoints: bool = True

    @property
    def gaps(self) -> list[str]:
        """What was not tested, and why."""
        by_reason: dict[str, list[str]] = {}
        for name, reason in self.untested.items():
            by_reason.setdefault(re.sub(r"\b(echo|client)-\w{5}\b", r"\1", reason), []).append(name)
        return [self.skipped] if self.skipped else [f"{some(names)}: {why}" for why, names in by_reason.items()]


class NetworkObjects(TypedDict, total=False):
    """How the pod network's objects differ from its manifest. msg: why they could not be compared."""

    differences: list[Difference]
    msg: str


@dataclass(frozen=True)
class Evidence:
    """Everything that was observed.

    Attributes:
        nodes: the hosts of the run.
        cluster: what an API server reported; empty if none could.
        paths: the results of node_paths by host.
        endpoint: the control plane endpoint.
        load_balancer: the value of kubeops_load_balancer.
        manages_cni: whether this collection installs the CNI plugin.
        wants_kube_proxy: whether kubeops_addons includes kube-proxy.
        partial: whether --limit excluded a control plane node or an etcd host.
        commands: how printed commands reach the hosts.
        variables: those of the inventory that printed commands need, if they are set.
        migration: an unfinished one, during which nodes differ from each other and from the inventory.
    """

    nodes: Sequence[Node]
    cluster: parts.Cluster = field(default_factory=parts.Cluster)
    paths: Mapping[str, Sequence[Probe]] = field(default_factory=dict)
    endpoint: str = ""
    load_balancer: str = ""
    manages_cni: bool = True
    wants_kube_proxy: bool = True
    partial: bool = False
    commands: Commands = field(default_factory=Commands)
    variables: Row = field(default_factory=dict)
    pod_test: PodTest = field(default_factory=PodTest)
    network_objects: NetworkObjects = field(default_factory=NetworkObjects)
    migration: Migration | None = None

    @cached_property
    def access(self) -> Access:
        """How printed commands reach the cluster: through an API server that works, not through the load balancer."""
        best = max(self.nodes, key=lambda node: (node.api_ready, node.control_plane))
        others = (node for node in self.reachable if node.member and not node.control_plane)
        known = (self.node_objects.get(node.name) or {} for node in (*self.control_planes[:3], *islice(others, 3)))
        kubelets = [f"{bracket(address)}:{KUBELET_PORT}" for item in known for address in item.get("addresses", ())[:1]]
        given = [f"{bracket(node.address)}:{KUBELET_PORT}" for node in self.reachable[:6] if node.address]
        peers = tuple(filter(None, (self.endpoint, *(kubelets or given))))
        return Access(self.commands, best.host, best.cluster.get("url", ""), peers)

    @property
    def confirmation(self) -> dict[str, str]:
        """The variable that a playbook needs before it replaces data."""
        return {"kubeops_confirm": str(self.variables.get("kubeops_cluster_name", "kubernetes"))}

    @cached_property
    def reachable(self) -> list[Node]:
        """The hosts that returned evidence."""
        return [node for node in self.nodes if not node.unreachable]

    @cached_property
    def unreachable_hosts(self) -> set[str]:
        """The hosts that returned no evidence."""
        return {node.host for node in self.nodes if node.unreachable}

    @cached_property
    def control_planes(self) -> list[Node]:
        """The reachable control plane nodes."""
        return [node for node in self.reachable if node.control_plane]

    @cached_property
    def by_name(self) -> Mapping[str, Node]:
        """All hosts by Node name."""
        return {node.name: node for node in self.nodes}

    @cached_property
    def migrating_subnets(self) -> list[str]:
        """The pod subnets of both states. The controller managers have only one until the migration ends."""
        return self.migration.pod_subnets if self.migration else []

    @property
    def api_available(self) -> bool:
        """Whether any API server is ready."""
        return any(node.api_ready for node in self.control_planes)

    @property
    def node_objects(self) -> Mapping[str, NodeObject]:
        """Node objects by name."""
        return self.cluster.get("nodes") or {}

    @property
    def cilium(self) -> Objects:
        """Cilium's API objects; empty with another pod network."""
        return self.cluster.get("cilium") or {}

    def registered(self) -> Iterator[tuple[Node, NodeObject]]:
        """The reachable hosts that have a Node object, with that object."""
        return ((node, self.node_objects[node.name]) for node in self.reachable if node.name in self.node_objects)

    def status_unknown(self, name: str) -> bool:
        """Whether a kubelet stopped posting its status. Its pods are then not ready, even if they are running."""
        return "NodeStatusUnknown" in (self.node_objects.get(name) or {}).get("reason", "")

    def unhealthy(self, node: Node, *, ignore_starting: bool = False) -> bool:
        """Whether something on the node is failing now, so that errors in its logs are relevant.

        ignore_starting: pods that have not failed yet, as in a rollout, do not count.
        """
        unready = (pod["reason"] for pod in self.pods_on(node) if not pod["ready"])
        found = self.node_objects.get(node.name)
        return node.member and (
            not node.joined
            or node.kubernetes.get("kubelet_healthy") is False
            or (node.control_plane and (not node.api_ready or any(map(node.exited, COMPONENTS))))
            or any(map(node.not_started, COMPONENTS))
            or (found is not None and not found["ready"])
            or any(not (ignore_starting and _is_starting(reason)) for reason in unready)
        )

    def pods(self, app: str) -> list[SystemPod]:
        """The system pods of an application."""
        return [pod for pod in self.cluster.get("pods") or () if pod["app"] == app]

    def pods_on(self, node: Node, app: str = "") -> list[SystemPod]:
        """The system pods on a node, optionally of one application."""
        return [pod for pod in self._pods_by_node.get(node.name, ()) if app in ("", pod["app"])]

    @cached_property
    def _pods_by_node(self) -> Mapping[str, list[SystemPod]]:
        found: dict[str, list[SystemPod]] = {}
        for pod in self.cluster.get("pods") or ():
            found.setdefault(pod.get("node", ""), []).append(pod)
        return found

    def failed_paths(self, *kinds: str) -> list[tuple[str, Probe]]:
        """The failed probes of these kinds, each with its host."""
        every = ((host, path) for host, paths in self.paths.items() for path in paths)
        return [(host, path) for host, path in every if path["kind"] in kinds and path["seen"]]

    def unanswered_paths(self, *kinds: str) -> list[tuple[str, Probe]]:
        """Those of failed_paths that say something about the network."""
        return [(host, path) for host, path in self.failed_paths(*kinds) if is_unanswered(path)]

    def path_works(self, host: str, kind: str) -> bool:
        """Whether any probe of this kind succeeded from the host."""
        return any(path["kind"] == kind and not path["seen"] for path in self.paths.get(host, ()))


def is_unanswered(path: Probe) -> bool:
    """Whether the probe has failed without an answer. Even an error proves that its server is reachable."""
    return bool(path["seen"]) and not _ANSWER.match(path["seen"])


def _is_starting(reason: str) -> bool:
    """The reason lists what each container waits for."""
    return all(re.search("ContainerCreating|PodInitializing", part) for part in reason.split("; "))


def quote_pod(pod: SystemPod) -> str:
    """The status of a pod as a line of evidence."""
    return f"pod {pod['name']}: {pod.get('unscheduled') or pod['reason']}"


def quote_path(host: str, path: Probe) -> str:
    """A failed probe as a line of evidence."""
    return f"{host}, from {path['source']} to {path['target']}: {path['seen']}"


def quote_peer(node: Node, peer: Peer) -> str:
    """A failed connection as a line of evidence."""
    target = f"connection to {peer['host']} ({peer['address']}, port {peer['port']})"
    return node.quote(target, f"{peer['result']}, {peer['detail']}")
