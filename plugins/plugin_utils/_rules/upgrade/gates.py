# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Upgrade gates: the checks before an upgrade, other than the version rules (pure)."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from ....module_utils._core.duration import describe
from ....module_utils._core.finding import ERROR, WARNING, Finding
from ....module_utils._core.interpreter import install_command
from ....module_utils._core.paths import MANIFESTS, RELEASES
from ....module_utils._etcd.quorum import quorum
from ....module_utils._health.upgrade.assemble import CONTROL_PLANE, Seen
from ....module_utils._health.upgrade.webhooks import blocks
from ....module_utils._kube.drain import facts as drain_facts
from ....module_utils._kube.drain import predict
from ....module_utils._kube.drain.down_nodes import GRACE_SECONDS
from ....module_utils._kubeadm.by_hand import is_of_rotation
from ....module_utils._version import skew
from ....module_utils._version.model import component_version
from ....module_utils._version.verdict import SKIPPED, Obstacle, Verdict, unread, verdict
from ....module_utils._version.version import Minor
from . import installed
from .setting_fixes import Edited, KubeletDrift

KUBEADM_UPGRADE = "https://kubernetes.io/docs/tasks/administer-cluster/kubeadm/kubeadm-upgrade/"
STATIC_PODS = "https://kubernetes.io/docs/tasks/configure-pod-container/static-pod/"
ETCD_FAQ = "https://etcd.io/docs/v3.6/faq/#what-is-failure-tolerance"
ETCD_SPACE = "https://etcd.io/docs/v3.6/op-guide/maintenance/#space-quota"
CERTIFICATES = "https://kubernetes.io/docs/tasks/administer-cluster/kubeadm/kubeadm-certs/"
DEPRECATED = "https://kubernetes.io/docs/reference/using-api/deprecation-guide/#locate-use-of-deprecated-apis"
RECONFIGURE = "https://kubernetes.io/docs/tasks/administer-cluster/kubeadm/kubeadm-reconfigure/"
WEBHOOKS = "https://kubernetes.io/releases/version-skew-policy/#supported-component-upgrade-order"
DRAIN = "https://kubernetes.io/docs/tasks/administer-cluster/safely-drain-node/"
CLOUD = "https://kubernetes.io/releases/version-skew-policy/#kube-controller-manager-kube-scheduler-and-cloud-controller-manager"
# kubeadm replaces these objects. In the ConfigMaps, it keeps or migrates changes.
WRITTEN_ANEW = ("deployments/coredns", "daemonsets/kube-proxy")
# kubeadm keeps the replica count, and the pod template's annotations only record restarts.
KEPT_FIELDS = ("metadata.", "spec.replicas", "spec.template.metadata.annotations")
SHOWN_FIELDS = 5
# An upgrade cannot run without an upgrade path, so this rule cannot be skipped.
NEVER_SKIPPED = ("road",)
ADDONS = "https://kubernetes.io/docs/tasks/administer-cluster/coredns/#upgrading-an-existing-cluster-with-kubeadm"


@dataclass(frozen=True)
class Limits:
    """disk_free_mib: minimum free space by path. certificate_seconds: minimum remaining validity of certificates."""

    disk_free_mib: Mapping[str, int] = field(default_factory=dict)
    certificate_seconds: float = 86400.0

    def lasting(self, seconds: float) -> Limits:
        """The limits for an upgrade that takes this long."""
        return replace(self, certificate_seconds=max(self.certificate_seconds, seconds))


def gates(
    seen: Seen, limits: Limits, target: Minor, etcd_copies: int = 1, idle: bool = False, *, drained: Collection[str]
) -> list[Verdict]:
    """One verdict for each gate. etcd_copies: kubeadm's etcd backups on a node at once. idle: nothing to upgrade."""
    members = seen.cluster["etcd"]["members"]
    no_members = "" if members else "the etcd members could not be listed"
    return [
        verdict("gate.alone", "no other run is in progress", KUBEADM_UPGRADE, _alone(seen)),
        *_node_gates(seen, limits, etcd_copies, idle),
        verdict("gate.etcd", "every etcd member is healthy", ETCD_FAQ, _etcd(seen), no_members),
        verdict(
            "gate.quorum", "etcd keeps its quorum while one member restarts", ETCD_FAQ, _quorum(members), no_members
        ),
        verdict("gate.learner", "no etcd member is a learner", ETCD_FAQ, _learner(members), no_members),
        verdict("gate.alarm", "etcd has no alarm", ETCD_SPACE, _alarm(members), no_members),
        verdict(
            "gate.deprecated_apis",
            "no client uses an API that the target version removes",
            DEPRECATED,
            _apis(seen, target),
        ),
        verdict(
            "gate.drift",
            "static pod manifests and kubelet configurations have no drift",
            RECONFIGURE,
            _drift(seen),
            unread("the files", seen.unobserved),
        ),
        verdict(
            "gate.webhooks", "no admission webhook can block the upgrade", WEBHOOKS, _webhooks(seen, idle, drained)
        ),
        verdict(
            "gate.cloud_controllers",
            "no cloud-controller-manager needs a separate upgrade",
            CLOUD,
            _cloud(seen, target),
        ),
        verdict("gate.customisations", "CoreDNS and kube-proxy have no manual changes", ADDONS, _customisations(seen)),
        *([_down_skew(seen, target)] if seen.down and not idle else ()),
        *installed.gates({} if idle else seen.nodes),
    ]


def _down_skew(seen: Seen, target: Minor) -> Verdict:
    """A worker that is down may start at any time, with the kubelet that it has."""
    versions = {name: component_version(version) for name, version in seen.down.items() if version}
    behind = tuple(name for name, old in versions.items() if target > old.line.plus(skew.behind_allowed(old)))
    message = f"the worker is down, and its kubelet would be too old for the API servers of {target}"
    fix = "repair it and run the upgrade again, or remove it from the cluster with remove_node"
    found = [Finding("gate.down", ERROR, message, fix, behind)] if behind else []
    return verdict("gate.down", "workers that are down can be upgraded later", f"{skew.POLICY}#kubelet", found)


def _node_gates(seen: Seen, limits: Limits, etcd_copies: int = 1, idle: bool = False) -> list[Verdict]:
    """The gates that also work when the API is unreachable."""
    room = "there is disk space for images and for kubeadm's etcd backup"
    certificates = "no certificate expires during the run"
    unknown = unread("the files", list(dict.fromkeys((*seen.unobserved, *seen.unreachable))))
    return [
        verdict("gate.observed", "every node was checked", KUBEADM_UPGRADE, _observed(seen, idle)),
        verdict("gate.nodes", "every node is Ready and schedulable", KUBEADM_UPGRADE, _nodes(seen)),
        verdict("gate.components", "every control plane component is ready", KUBEADM_UPGRADE, _components(seen)),
        verdict("gate.manifests", "no static pod has two manifests", STATIC_PODS, _duplicate_manifests(seen), unknown),
        verdict("gate.disk", room, KUBEADM_UPGRADE, _disk(seen, limits, etcd_copies), unknown),
        verdict("gate.certificates", certificates, CERTIFICATES, _certificates(seen, limits), unknown),
    ]


def gates_without_cluster(seen: Seen, limits: Limits) -> list[Verdict]:
    """Run the gates that need only node facts, for when no API server responds."""
    found = _node_gates(replace(seen, cluster={"nodes": [], "components": []}), limits)
    return [
        verdict(entry.rule, entry.title, entry.source, entry.findings, "no API server is responding")
        if entry.rule in ("gate.nodes", "gate.components")
        else entry
        for entry in found
    ]


def no_cluster(why: str) -> Verdict:
    """The verdict that no API server responds. It cannot be skipped, because there is nothing to plan with."""
    fix = (
        "check the findings for the nodes, and repair at least one control plane node. Then plan again: all other "
        "rules need the API"
    )
    finding = Finding("cluster", ERROR, why or "no API server is responding", fix, ("cluster",))
    return verdict("cluster", "an API server is responding", KUBEADM_UPGRADE, [finding])


def drain_gate(seen: Seen, batches: Sequence[Sequence[str]], accepted: predict.Accepted) -> Verdict:
    """Predict whether these batches of nodes can be drained."""
    found = predict.by_variety(predict.blockers(drain_facts.seen(seen.cluster["drain"]), batches, accepted))
    return verdict("gate.drain", "every node can be drained in the planned batches", DRAIN, map(_blocker, found))


def is_blocked(verdicts: Sequence[Verdict]) -> bool:
    """Whether pods refuse the plan. Its text then leaves the screen to them, and does not list every node."""
    return any(entry.rule == "gate.drain" and entry.status == ERROR for entry in verdicts)


def _blocker(blocker: predict.Blocker) -> Finding:
    # Temporary blockers are waited for and checked again right before the first drain.
    wait = f". The run waits up to {GRACE_SECONDS // 60} minutes for {blocker.awaited}, and stops if this lasts"
    message = blocker.message + (wait if blocker.awaited else "")
    return Finding("gate.drain", blocker.level, message, blocker.fix, blocker.hosts)


def without_skipped(verdicts: Sequence[Verdict], skip: Mapping[str, str]) -> list[Verdict]:
    """Mark the rules in skip as skipped, with the reason. skip names a rule (skew.kubelet) or a family (skew)."""
    return [_skipped(entry, skip.get(entry.rule) or skip.get(entry.rule.partition(".")[0], "")) for entry in verdicts]


def _skipped(entry: Verdict, reason: str) -> Verdict:
    wanted = reason and entry.rule not in NEVER_SKIPPED
    return replace(entry, status=SKIPPED, reason=str(reason)) if wanted else entry


def _limit(hosts: Sequence[str]) -> str:
    return f"--limit '{':'.join(f'!{host}' for host in hosts)}'"


def _alone(seen: Seen) -> Iterator[Finding]:
    if seen.other_run:
        fix = "wait for it to finish; if it was killed, set plan_upgrade_skip: {gate.alone: it was killed}"
        yield Finding("gate.alone", ERROR, f"another run is changing the cluster: {seen.other_run}", fix, ("cluster",))


def _observed(seen: Seen, idle: bool) -> Iterator[Finding]:
    if seen.unreachable:
        fix = (
            "restore the connection, or remove the host from the cluster and the inventory; a worker can be excluded "
            "with "
        )
        yield Finding(
            "gate.observed", ERROR, "the host is unreachable", fix + _limit(seen.unreachable), seen.unreachable
        )
    if seen.unjoined:
        fix = f"join it first (create_cluster.yml), or exclude it with {_limit(seen.unjoined)}"
        level = WARNING if idle else ERROR
        yield Finding(
            "gate.observed", level, "the host is in the inventory, but has not joined the cluster", fix, seen.unjoined
        )
    if unmanaged := tuple(name for name, facts in seen.nodes.items() if facts.get("unmanaged")):
        message = "another tool installed this Windows node, so it would be drained but not upgraded"
        fix = f"upgrade it with that tool afterwards, and exclude its host, as in {_limit(unmanaged)}"
        yield Finding("gate.observed", WARNING if idle else ERROR, message, fix, unmanaged)
    names = {node["name"] for node in seen.cluster["nodes"]}
    missing = tuple(sorted(names - set(seen.nodes) - set(seen.unreachable)))
    if missing:
        fix = "add it to the inventory, run without --limit, or skip this gate"
        yield Finding(
            "gate.observed", WARNING, "the node is in the cluster, but was not checked in this run", fix, missing
        )


def _nodes(seen: Seen) -> Iterator[Finding]:
    if seen.down:
        fix = "when it is Ready again, run the same playbook to catch it up"
        yield Finding("gate.nodes", WARNING, "the worker is down, so the run goes on without it", fix, tuple(seen.down))
    for name, facts in seen.nodes.items():
        if facts["busy"]:
            message = "another run, or a kubeadm process left by one, is still changing this node"
            yield Finding("node.busy", ERROR, message, "wait for it to finish, then run the playbook again", (name,))
        if facts["kubelet_healthy"] is False:
            fix = "check journalctl -u kubelet on the node, and repair the kubelet"
            yield Finding("gate.nodes", ERROR, "the kubelet's health check fails", fix, (name,))
    for node in seen.cluster["nodes"]:
        if not node["ready"]:
            fix = "check journalctl -u kubelet and repair the node, or remove it from the cluster"
            # A worker excluded by --limit does not block the upgrade. Without --limit, gate.observed reports it.
            left_out = node["name"] not in seen.nodes and CONTROL_PLANE not in node["roles"]
            yield Finding("gate.nodes", WARNING if left_out else ERROR, "the node is not Ready", fix, (node["name"],))
        elif node["unschedulable"]:
            fix = "run kubectl uncordon if this is not intended; the run leaves the node cordoned"
            yield Finding("gate.nodes", WARNING, "the node is cordoned", fix, (node["name"],))


def _components(seen: Seen) -> Iterator[Finding]:
    for name, facts in seen.nodes.items():
        if facts["api_ready"] is False:
            fix = "on the node, run crictl ps -a --name kube-apiserver, then crictl logs for the newest container"
            yield Finding("gate.components", ERROR, "the node's API server fails its /readyz check", fix, (name,))
    for pod in seen.cluster["components"]:
        if not pod["ready"]:
            fix = f"on the node, run crictl ps -a --name {pod['component']}, then crictl logs for the newest container"
            yield Finding("gate.components", ERROR, f"{pod['component']} is not ready", fix, (pod["node"],))
    for node, component in seen.absent:
        fix = f"restore {MANIFESTS}/{component}.yaml; if the file exists, check journalctl -u kubelet"
        yield Finding("gate.components", ERROR, f"the static pod {component} is missing", fix, (node,))


def _duplicate_manifests(seen: Seen) -> Iterator[Finding]:
    """The kubelet runs the last manifest by file name, but kubeadm replaces only its own."""
    for name, facts in seen.nodes.items():
        for pod in facts.get("duplicate_manifests", ()):
            message = f"{pod['pod']} has several manifests, and the kubelet runs only {pod['runs']}"
            fix = (
                f"keep one of these files and move the others out of {MANIFESTS}: "
                f"{', '.join([pod['runs'], *pod['others']])}"
            )
            yield Finding("gate.manifests", ERROR, message, fix, (name,))


def _etcd(seen: Seen) -> Iterator[Finding]:
    etcd = seen.cluster["etcd"]
    if etcd["error"]:
        yield Finding(
            "gate.etcd", ERROR, f"cannot list the etcd members: {etcd['error']}", "check the etcd logs", ("cluster",)
        )
    for member in etcd["members"]:
        if not member["healthy"]:
            seen_errors = "; ".join(member["errors"])
            yield Finding(
                "gate.etcd", ERROR, f"etcd: {seen_errors}", "check this member's log", (member["name"] or member["id"],)
            )


def _quorum(members: Sequence[Mapping[str, Any]]) -> Iterator[Finding]:
    voters = [member for member in members if not member["is_learner"]]
    working = [member for member in voters if member["works"]]
    if 0 < len(working) == len(voters) < 3:
        message = (
            "the API is unavailable while an etcd member restarts: keeping quorum needs 3 members, and etcd has "
            f"{len(voters)}"
        )
        yield Finding(
            "gate.quorum", WARNING, message, "add control plane nodes, or announce the downtime", ("cluster",)
        )
    elif voters and len(working) - 1 < quorum(len(voters)):
        message = (
            f"{len(working)} of {len(voters)} etcd members are healthy: restarting one would lose quorum "
            f"({quorum(len(voters))} needed)"
        )
        yield Finding("gate.quorum", ERROR, message, "repair the unhealthy members first", ("cluster",))


def _learner(members: Sequence[Mapping[str, Any]]) -> Iterator[Finding]:
    for member in members:
        if member["is_learner"]:
            fix = "wait until it is promoted, or remove it"
            yield Finding(
                "gate.learner", ERROR, "the etcd member is still a learner", fix, (member["name"] or member["id"],)
            )


def _alarm(members: Sequence[Mapping[str, Any]]) -> Iterator[Finding]:
    for member in members:
        alarms = [error for error in member["errors"] if "alarm" in error.lower()]
        if alarms:
            fix = "for NOSPACE, run maintain_etcd; for CORRUPT, diagnose_cluster"
            yield Finding("gate.alarm", ERROR, "; ".join(alarms), fix, (member["name"],))


def _disk(seen: Seen, limits: Limits, etcd_copies: int) -> Iterator[Finding]:
    for name, facts in seen.nodes.items():
        wanted = dict(limits.disk_free_mib)
        if facts.get("etcd_data_mib"):
            # kubeadm copies etcd's data to /etc/kubernetes/tmp each time it may replace etcd.
            wanted["/"] = wanted.get("/", 0) + etcd_copies * facts["etcd_data_mib"]
        for path, least in wanted.items():
            free = facts["disk"].get(path, {}).get("free_mib")
            if free is None:
                fix = "add the path to the option disk_paths of upgrade_node_facts"
                yield Finding(
                    "gate.disk",
                    WARNING,
                    f"free space on {path} was not measured; {least} MiB are required",
                    fix,
                    (name,),
                )
            elif free < least:
                message = f"{path} has {free} MiB free, but {least} MiB are required"
                yield Finding("gate.disk", ERROR, message, "free up space there, or enlarge the disk", (name,))


def _certificates(seen: Seen, limits: Limits) -> Iterator[Finding]:
    for name, facts in seen.nodes.items():
        if facts["certificates_note"]:
            fix = (
                "if python3-cryptography is installed, set ansible_python_interpreter. Otherwise run this as root on "
                f"the node; errors about a retired repository do not stop it:\n{install_command(apt=facts['apt'])}"
            )
            yield Finding(
                "gate.certificates",
                WARNING,
                f"certificates could not be read: {facts['certificates_note']}",
                fix,
                (name,),
            )
        for row in facts["certificates"]:
            if row["seconds_left"] < limits.certificate_seconds:
                left = row["seconds_left"]
                when = f"expired {describe(-left)} ago" if left < 0 else f"expires in {describe(left)}"
                # renew_certificates needs the API, which may not work with an expired certificate.
                fix = f"run {'recover' if left < 0 else 'renew'}_certificates.yml first"
                yield Finding("gate.certificates", ERROR, f"certificate {row['name']} {when}", fix, (name,))


def _apis(seen: Seen, target: Minor) -> Iterator[Finding]:
    unread = tuple(seen.cluster["deprecated_apis_unread"])
    if unread:
        message = "cannot read from this node's API server which deprecated APIs are in use"
        fix = (
            "allow control plane nodes to reach each other's API server port, or check "
            "apiserver_requested_deprecated_apis in kubectl get --raw /metrics"
        )
        yield Finding("gate.deprecated_apis", WARNING, message, fix, unread)
    yield from removed_apis(seen.cluster["deprecated_apis"], target)


def api_name(api: Mapping[str, str]) -> str:
    """The name that kubectl accepts: resource.version.group."""
    return f"{api['resource']}.{api['version']}.{api['group']}".rstrip(".")


def removed_apis(used: Sequence[Mapping[str, str]], target: Minor | None = None) -> Iterator[Finding]:
    """The deprecated APIs in use that the target version does not serve, or without a target any future one."""
    for api in used:
        if api["removed_release"] and (target is None or Minor.parse(api["removed_release"]) <= target):
            message = f"clients still request {api_name(api)}, which Kubernetes {api['removed_release']} removes"
            fix = (
                "find the clients in the audit log (annotation k8s.io/deprecated) and migrate them to a newer API "
                "version. A request counts until its API server restarts, so then skip this gate in plan_upgrade_skip"
            )
            since = Minor.parse(api["removed_release"])
            yield Obstacle("gate.deprecated_apis", ERROR, message, fix, ("cluster",), since=since)


def _drift(seen: Seen) -> Iterator[Finding]:
    for name, facts in seen.nodes.items():
        if facts["drift_note"]:
            message = (
                "static pod manifests could not be checked for drift, so manual changes could be lost: "
                f"{facts['drift_note']}"
            )
            yield Finding("gate.drift", ERROR, message, _not_compared(facts["drift_note"]), (name,))
        for component, diff in facts["drift"].items():
            message = (
                f"{component}.yaml differs from what kubeadm generates; the upgrade would overwrite it (see the diff)"
            )
            if is_of_rotation(diff):  # the rotation removes its file, so that must not get into the inventory
                message, fix = f"a CA rotation is unfinished, and {message}", "finish it first: run rotate_ca again"
                yield Finding("gate.drift", ERROR, message, fix, (name,))
            else:
                moved = facts.get("etcd_data_moved", "") if component == "etcd" else ""
                message += f", and etcd would start without its data in {moved}" if moved else ""
                yield replace(Edited("gate.drift", ERROR, message, "", (name,)), component=component, data_dir=moved)
        for reason in facts.get("kubelet_resets", ()):
            message = f"the kubelet would not start after the upgrade, because {reason}"
            fix = "put the node's settings into kubeops_node_kubelet_config, or run create_cluster before the upgrade"
            yield KubeletDrift("gate.drift", ERROR, message, fix, (name,))
    for name in seen.compared_kubelets:
        yield from _kubelet_drift(name, seen.nodes[name])


def _not_compared(note: str) -> str:
    """Only a missing kubeadm is solved by another binary. It needs no package, whose repository may be gone."""
    skip = "skip this gate with a reason in plan_upgrade_skip, which accepts the loss of manual changes"
    missing = re.search(r"generated by kubeadm (\S+), which is not on the node", note)
    if not missing:
        return f"correct the cause of this error and plan again, or {skip}"
    return (
        f"copy kubeadm {missing[1]} to {RELEASES}/{missing[1]}/kubeadm on the node and make it executable (for amd64: "
        f"https://dl.k8s.io/release/{missing[1]}/bin/linux/amd64/kubeadm), or {skip}"
    )


def _kubelet_drift(name: str, facts: Mapping[str, Any]) -> Iterator[Finding]:
    """Every node gets the cluster's configuration with its own settings. Most differences are harmless."""
    fix = "move the change into kubeops_kubelet_config or kubeops_node_kubelet_config, and run create_cluster.yml"
    if lost := facts.get("kubelet_losses"):
        message = f"the upgrade overwrites the kubelet's config.yaml, which {lost}"
        yield KubeletDrift("gate.drift", ERROR, message, fix, (name,))
    elif facts["kubelet_drift"]:
        message = "the kubelet's config.yaml differs from the cluster's: the upgrade overwrites it (see the diff)"
        yield KubeletDrift("gate.drift", WARNING, message, fix, (name,))
    elif facts["kubelet_drift_note"]:
        message = f"the kubelet's config.yaml was not compared with the cluster's: {facts['kubelet_drift_note']}"
        yield KubeletDrift("gate.drift", WARNING, message, fix, (name,))


def _webhooks(seen: Seen, idle: bool, drained: Collection[str]) -> Iterator[Finding]:
    """A webhook's pod may need a node that an interrupted run has left cordoned. The run uncordons it, and waits."""
    resumes = any(node.get("cordoned_by") == "upgrade_cluster" for node in seen.cluster["drain"]["nodes"])
    for hook in seen.cluster["webhooks"]:
        if not (hook["fails_closed"] and hook["touches"]):
            continue
        about = f"admission webhook {hook['name']} (failurePolicy Fail) intercepts {', '.join(hook['touches'])}"
        if lost := [(pod, node) for pod, node in hook.get("irreplaceable", {}).items() if node in drained]:
            pod, node = lost[0]
            message = (
                f"{about}, including the creation of its only ready pod {pod}: after the drain of {node}, neither "
                "that pod nor any other that it intercepts could be created"
            )
            fix = (
                "scale it to two ready replicas, or exclude its namespace in the webhook's namespaceSelector: "
                f"{{key: kubernetes.io/metadata.name, operator: NotIn, values: [{pod.partition('/')[0]}]}}"
                " in matchExpressions"
            )
            yield Finding("gate.webhooks", ERROR, message, fix, (node,))
        elif blocks(hook):
            fix = "repair its Service, or set failurePolicy: Ignore for this run"
            level = WARNING if resumes else ERROR
            yield Finding("gate.webhooks", level, f"{about}, and its Service has no ready endpoint", fix, ("cluster",))
        elif not idle:
            fix = (
                "run several replicas with a PodDisruptionBudget, and check that it supports the target version's APIs"
            )
            yield Finding("gate.webhooks", WARNING, about, fix, ("cluster",))


def _cloud(seen: Seen, target: Minor) -> Iterator[Finding]:
    """Only warnings: vendors use their own version numbers, so an image tag does not show the version skew."""
    for entry in seen.cluster["cloud_controllers"]:
        message = f"the node runs the cloud-controller-manager {entry['image']}, whose version skew cannot be checked"
        fix = (
            f"upgrade it to the vendor's release for {target} after the API servers; it may be at most one minor "
            "version behind"
        )
        yield Finding("gate.cloud_controllers", WARNING, message, fix, (entry["node"],))


def _customisations(seen: Seen) -> Iterator[Finding]:
    for entry in seen.cluster["customisations"]:
        lost = [field for field in entry["fields"] if not field.startswith(KEPT_FIELDS)]
        level = ERROR if lost and entry["object"] in WRITTEN_ANEW else WARNING
        named = ", ".join(lost[:SHOWN_FIELDS]) + (
            f" and {len(lost) - SHOWN_FIELDS} more" if len(lost) > SHOWN_FIELDS else ""
        )
        effect = "kubeadm overwrites it"
        fix = "save your changes, skip this gate with a reason, and reapply them after the upgrade"
        if entry["object"] not in WRITTEN_ANEW:
            effect, fix = "kubeadm keeps or migrates its settings", "save it, and compare it after the upgrade"
        message = f"{entry['object']} was changed by {entry['manager']}; {effect}"
        yield Finding("gate.customisations", level, f"{message}{named and ': ' + named}", fix, ("cluster",))
