# SPDX-License-Identifier: GPL-3.0-or-later
"""What the tests of migrate_cluster share: runs under the load of load.py, and the checks after a migration.

    with migration.verified(cluster, "to systemd") as problems:
        cluster.extra_vars["kubeops_cgroup_driver"] = "systemd"
        migration.succeeds(cluster)
        problems.extend(what_else_is_wrong(cluster))

A migration takes minutes, so the checks collect all problems, and fail once. The output of each run, with the time of
each line, is in .build/e2e-runs. So are all failed requests.
"""

from __future__ import annotations

import contextlib
import ipaddress
import itertools
import json
import re
import time
import uuid
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock

from tests.lab import cgroups
from tests.lab.paths import Paths

from . import kills, load, traffic
from .cluster import REPO, Cluster, PlaybookRun
from .load import items
from .test_calico import calico_versions
from .test_diagnose import wait_until_healthy

LOGS = REPO / ".build" / "e2e-runs"
MIGRATE = "migrate_cluster"
MASK_SIZE = "node-cidr-mask-size"
ARGUMENTS = "kubeops_controller_manager_extra_args"
MARK = "example.com/owner=team-a"
# Keys of labels, annotations and taints that Kubernetes or a pod network sets and removes.
NOT_THE_USERS = re.compile(r"^node\.kubernetes\.io/(?!exclude)|cri-socket|flannel\.alpha|projectcalico")
# What each pod network calls its objects, files, devices and rules.
TRACES = {
    "bridge": re.compile(r"kubeops0|kubeops-bridge|pod-routes|proto 147"),
    "flannel": re.compile(r"flannel|FLANNEL|\bcni0\b|\bcbr0\b"),
    "calico": re.compile(r"calico|\bcali[-:0-9a-f]"),
    "cilium": re.compile(r"cilium|CILIUM|\blxc[_0-9a-f]"),
}
NODE_STATE = """
ip -o link; ip -o address; ip route show table all; iptables-save; nft list chains
find /etc/cni/net.d /opt/cni/bin /var/lib/cni /etc/systemd/system
find /run /var/lib /var/lib/kubeops /etc/sysctl.d /sys/fs/bpf /sys/fs/bpf/tc/globals -maxdepth 1
grep -rH '' /etc/cni/net.d/*.conflist /run/flannel /var/lib/kubeops/pod-routes /etc/kubernetes/manifests
"""
KINDS = "namespaces,daemonsets,deployments,configmaps,serviceaccounts,clusterroles,clusterrolebindings,crds"
CALICO_KINDS = ",".join(f"{kind}.crd.projectcalico.org" for kind in ("ippools", "ipamblocks", "blockaffinities"))
ADDRESS = re.compile(r"\b\d{1,3}(?:\.\d{1,3}){3}(?:/\d+)?")


@dataclass(frozen=True)
class Network:
    """The inventory's settings of an IPv4 pod network. size: the prefix length of a node, if the inventory sets it."""

    cni: str = "bridge"
    subnet: str = "10.244.0.0/16"
    size: str = ""

    @classmethod
    def wanted(cls, cluster: Cluster) -> Network:
        """What the next run is given."""
        given: dict[str, Any] = {**cluster.inventory_vars(), **cluster.variables()}
        size = given.get(ARGUMENTS, {}).get(MASK_SIZE, "")
        return cls(given["kubeops_cni"], given.get("kubeops_pod_subnet", cls.subnet), size)

    @classmethod
    def live(cls, cluster: Cluster) -> Network:
        """What the cluster has. During a migration, that is the network that it started from."""
        stored = cluster.kubectl("cp1", "-n kube-system get cm kubeadm-config -o jsonpath={.data.ClusterConfiguration}")
        config = yaml.safe_load(stored)
        flags = {each["name"]: each["value"] for each in config.get("controllerManager", {}).get("extraArgs", ())}
        seen = "".join(cluster.sh(node, "ls /etc/cni/net.d", check=False) for node in cluster.nodes())
        seen += cluster.kubectl("cp1", "get daemonsets -A -o name")
        cni = next((name for name, trace in TRACES.items() if trace.search(seen)), cls.cni)
        return cls(cni, config["networking"]["podSubnet"], flags.get(MASK_SIZE, ""))

    def variables(self) -> dict[str, object]:
        return {
            "kubeops_cni": self.cni,
            "cni_manifest": f"bundle:calico@{calico_versions()[-1]}" if self.cni == "calico" else "",
            "kubeops_pod_subnet": self.subnet,
            ARGUMENTS: {MASK_SIZE: self.size} if self.size else {},
        }

    def larger(self) -> Network:
        return replace(self, subnet=str(ipaddress.ip_network(self.subnet).supernet()))

    def elsewhere(self) -> Network:
        """With the next of 10.128.0.0/16, 10.136.0.0/16 and so on, which the lab and Services do not use."""
        return replace(self, subnet=f"10.{128 + (int(self.subnet.split('.')[1]) // 8 + 1) * 8 % 128}.0.0/16")


def log_file(name: str) -> Path:
    LOGS.mkdir(parents=True, exist_ok=True)
    return LOGS / f"{time.strftime('%Y%m%d-%H%M%S')}-{name}"


def _logging(cluster: Cluster, playbook: str, options: Sequence[str] = ()) -> Cluster:
    """Ansible's own log has times, grows during the run, and outlasts a kill."""
    log = log_file(f"{playbook}.log")
    print(f"\n{time.strftime('%H:%M:%S')} {' '.join((playbook, *options))}: {log}", flush=True)
    return replace(cluster, extra_environment={**cluster.extra_environment, "ANSIBLE_LOG_PATH": str(log)})


def run(cluster: Cluster, *options: str, playbook: str = MIGRATE, **extra: object) -> PlaybookRun:
    done = _logging(cluster, playbook, options).run(*options, playbook=playbook, extra=extra)
    print(f"  {done.seconds:.0f} s, exit code {done.rc}", flush=True)
    return done


def succeeds(cluster: Cluster, *options: str, playbook: str = MIGRATE, **extra: object) -> PlaybookRun:
    done = run(cluster, *options, playbook=playbook, **extra)
    assert done.rc == 0, done.refusals or done.tail()
    return done


def killed_in(cluster: Cluster, task: str) -> list[str]:
    """Kill a run in this task. Returns a problem if the run succeeded without reaching it."""
    logging = _logging(cluster, MIGRATE, [f"(to be killed in {task!r})"])
    ended = logging.run_killed_in(task, kills.SECONDS_INTO_TASK, MIGRATE)
    assert ended is None or ended.rc == 0, ended.refusals or ended.tail()
    return [f"no run was killed in {task!r}"] if ended else []


def said(done: PlaybookRun) -> str:
    """The messages of a run in one line, without the names of plays, tasks and files."""
    lines = (line for line in done.output.splitlines() if not re.match(r"TASK|PLAY|included:|Origin:", line))
    return " ".join(" ".join(lines).replace("\\n", " ").split())


def not_refused(done: PlaybookRun, what: str, reason: str) -> list[str]:
    """Empty if the run failed before any change, with a message that matches this pattern."""
    if done.rc and not done.changed_hosts and re.search(reason, said(done)):
        return []
    return [f"{what} was not refused with {reason!r}: rc {done.rc}, {done.changed_tasks}, {done.refusals[:1000]}"]


def diagnosis(cluster: Cluster) -> tuple[PlaybookRun, list[dict[str, Any]]]:
    dest = log_file("causes.json")
    done = succeeds(cluster, playbook="diagnose_cluster", diagnose_cluster_dest=str(dest))
    return done, json.loads(dest.read_text())


def node_settings(cluster: Cluster) -> set[str]:
    """A line for each label, annotation, taint and cordon."""
    found = set()
    for node in items(cluster, "nodes"):
        metadata, spec = node["metadata"], node["spec"]
        parts = {
            "label": metadata["labels"],
            "annotation": metadata.get("annotations", {}),
            "taint": {each["key"]: f"{each.get('value', '')}:{each['effect']}" for each in spec.get("taints", ())},
            "cordon": {"unschedulable": True} if spec.get("unschedulable") else {},
        }
        found |= {
            f"{metadata['name']}: {part} {key}={value}"
            for part, values in parts.items()
            for key, value in values.items()
            if not NOT_THE_USERS.search(key)
        }
    return found


@dataclass(frozen=True)
class Before:
    """What a migration must keep."""

    settings: set[str]
    data: Mapping[str, str]

    @classmethod
    def marked(cls, cluster: Cluster, cordon: str = "") -> Before:
        """Give the nodes a user's settings, and the volumes new data. What an interrupted run has set may go."""
        for command in (f"label nodes --all {MARK}", f"annotate nodes --all {MARK}"):
            cluster.kubectl("cp1", f"{command} --overwrite")
        replicas = load.replicas(cluster)
        cluster.kubectl("cp1", f"taint nodes {replicas['store-0']} {MARK}:PreferNoSchedule --overwrite")
        data = {pod: uuid.uuid4().hex for pod in replicas}
        for pod, node in replicas.items():
            cluster.sh(node, f"echo {data[pod]} > {load.VOLUME}/row")
        if cordon:
            cluster.kubectl("cp1", f"cordon {cordon}")
        settings = {line for line in node_settings(cluster) if "kubeops" not in line}
        return cls({line for line in settings if ": cordon " not in line or line.startswith(f"{cordon}:")}, data)

    def changed_settings(self, cluster: Cluster) -> list[str]:
        now = node_settings(cluster)
        lost, new = self.settings - now, {line for line in now - self.settings if ": annotation " not in line}
        return [*(f"lost on {line}" for line in sorted(lost)), *(f"left on {line}" for line in sorted(new))]

    def lost_data(self, cluster: Cluster) -> list[str]:
        read = {pod: cluster.kubectl("cp1", f"exec {pod} -- cat /data/row 2>&1; true").strip() for pod in self.data}
        return [f"{pod} reads {text!r} from its volume" for pod, text in read.items() if text != self.data[pod]]


def traces(text: str, old: Network, new: Network) -> list[str]:
    """The lines that name the old pod network, the old subnet, or an address that only the old subnet has."""

    def is_old(word: str) -> bool:
        with contextlib.suppress(ValueError):
            address = ipaddress.ip_interface(word).ip
            inside = [address in ipaddress.ip_network(each.subnet) for each in (old, new)]
            return word == old.subnet or inside == [True, False]
        return False

    return [
        line.strip()[:200]
        for line in text.splitlines()
        if (old.cni != new.cni and TRACES[old.cni].search(line))
        or (old.subnet != new.subnet and any(map(is_old, ADDRESS.findall(line))))
    ]


def _left_in_api(cluster: Cluster, old: Network, new: Network) -> list[str]:
    names, nodes = cluster.kubectl("cp1", f"get {KINDS} -A -o name"), items(cluster, "nodes")
    keys = [
        f"{node['metadata']['name']}: {key}={value}"
        for node in nodes
        for part in ("labels", "annotations")
        for key, value in node["metadata"].get(part, {}).items()
    ]
    left = traces("\n".join([names, *keys]), old, new) + [key for key in keys if "migrat" in key]
    if old.subnet != new.subnet:
        # The record of past runs quotes their plans.
        others = f"metadata.name!={load.NAME},metadata.name!=kubeops-runs"
        contents = cluster.kubectl("cp1", f"get configmaps,daemonsets -A --field-selector {others} -o yaml")
        # The old IP pool stays in use as a part of a larger subnet.
        if new.cni == "calico" and not ipaddress.ip_network(old.subnet).overlaps(ipaddress.ip_network(new.subnet)):
            contents += cluster.kubectl("cp1", f"get {CALICO_KINDS} -o yaml")
        left += traces(contents, replace(old, cni=new.cni), new)
    subnet = ipaddress.ip_network(new.subnet)
    for node in nodes:
        cidr = ipaddress.ip_network(node["spec"].get("podCIDR", "0.0.0.0/0"))
        if cidr.network_address not in subnet or cidr.prefixlen != int(new.size or 24):
            left.append(f"{node['metadata']['name']} has the pod CIDR {node['spec'].get('podCIDR')}")
    for pod in items(cluster, "pods -A --field-selector status.phase=Running"):
        if not pod["spec"].get("hostNetwork") and ipaddress.ip_address(pod["status"].get("podIP", 0)) not in subnet:
            left.append(f"{pod['metadata']['name']} has the address {pod['status'].get('podIP')}")
    return left


def leftovers(cluster: Cluster, old: Network) -> list[str]:
    """Objects, files, devices, routes and rules of the old network. Deleting a namespace takes some seconds."""
    new = Network.wanted(cluster)
    if old == new:
        return []
    found = {"the API": clock.watch(lambda: _left_in_api(cluster, old, new), lambda left: not left, 20, 3)}
    for node in cluster.nodes():
        state = cluster.sh(node, NODE_STATE, check=False)
        assert "/etc/cni/net.d/" in state, state
        found[node] = traces(state, old, new)
    return [f"left in {place}: " + "\n    ".join(["", *lines[:20]]) for place, lines in found.items() if lines]


def unsettled(cluster: Cluster) -> list[str]:
    """Empty if create_cluster plans nothing, a second migration changes nothing, and the diagnosis finds nothing."""
    problems = []
    plan = run(cluster, "--check", playbook="create_cluster")
    if plan.rc or plan.changed_hosts or "Nothing to do" not in plan.output:
        problems.append(f"create_cluster --check is not empty: {plan.changed_tasks}\n{plan.refusals or plan.tail(30)}")
    again = run(cluster)
    if again.rc or again.changed_hosts:
        problems.append(f"the second run: rc {again.rc}, changed {again.changed_tasks} {again.refusals}")
    return problems + [f"the diagnosis finds {json.dumps(cause)}" for cause in diagnosis(cluster)[1]]


@contextlib.contextmanager
def verified(cluster: Cluster, step: str, cordon: str = "", old: Network | None = None) -> Iterator[list[str]]:
    """The block edits extra_vars and migrates, under load. It may add problems, which fail the test at the end.

    cordon: a node without a replica of the application, which the user has cordoned. Its requests do not count.
    old: the network that must be gone afterwards, if it is not the one that the variables have before the block.
    """
    old, started = old or Network.wanted(cluster), time.monotonic()
    problems: list[str] = []
    load.deploy(cluster)
    before = Before.marked(cluster, cordon)
    try:
        favored = cgroups.favored(cgroups.detect(), Paths.from_environment().scope)
        with favored, load.running(cluster, step, log_file("requests.log")) as account:
            yield problems
        problems += account.missed_goals() + before.changed_settings(cluster)
        if cordon:
            cluster.kubectl("cp1", f"uncordon {cordon}")
        wait_until_healthy(cluster)
        problems += before.lost_data(cluster) + leftovers(cluster, old)
        traffic.verify(cluster, list(cluster.nodes()))
        problems += unsettled(cluster)
    finally:
        print(f"\n{step}: {time.monotonic() - started:.0f} s with all checks", *problems, sep="\nPROBLEM: ", flush=True)
    assert not problems, "\n".join(problems)


def new_node_joins(cluster: Cluster) -> str:
    """Add a worker, whose pods must reach all others. Returns its name."""
    nodes = list(cluster.nodes())
    name = next(name for name in map("w{}".format, itertools.count(1)) if name not in nodes)
    cluster.up(f"{name}:workers")
    succeeds(cluster, playbook="add_nodes")
    traffic.verify(cluster, [*nodes, name])
    return name
