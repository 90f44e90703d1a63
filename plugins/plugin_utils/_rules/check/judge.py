# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""check_cluster: one function for each row of its table (pure)."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import replace
from datetime import date
from typing import Any

from ....module_utils._core.finding import ERROR, WARNING, Finding, merge, some
from ....module_utils._health.upgrade.assemble import Seen as Versions
from ....module_utils._health.upgrade.assemble import observation
from ....module_utils._health.verify.local import FAILURES
from ....module_utils._health.verify.paths import API_SERVICE, DNS_POD, DNS_SERVICE, ENDPOINT, LARGE
from ....module_utils._pki.policy import WARNING as SOON
from ....module_utils._version.judge import judge as judge_versions
from ..._plan.decide import NOT_CHECKED
from ..._plan.wording import readable
from .. import migration
from . import extensions, job, network_policies, patches, protection, rebuild, renewal
from .model import Check, Limits, Measure, Seen

DAY, HOUR = 86400, 3600
CLUSTER = ("cluster",)
UNMANAGED = "externally managed: the inventory has no etcd hosts"
KUBESPRAY = "not compared: Kubespray manages this cluster"
MIGRATING = "not compared: a migration is unfinished"
RESOURCES = (
    ("cpu_percent", "CPU load (15 minutes)", "see what runs there (top), move pods away, or add CPUs"),
    ("memory_percent", "Memory used", "see what uses it (ps aux --sort=-rss), or add memory"),
    ("disk_percent", "Fullest disk", "see what fills it (du, crictl images), or enlarge it"),
)
PATHS = {
    DNS_SERVICE: ("the DNS Service is not responding", "check the CoreDNS pods, and kube-proxy on this node"),
    DNS_POD: ("a pod on another node is unreachable", "check the pod network's agent, and firewalls between nodes"),
    LARGE: ("large packets do not reach a pod", "set a smaller MTU for the pod network"),
    API_SERVICE: ("the Service kubernetes is not responding", "check kube-proxy on this node"),
    ENDPOINT: ("the control plane endpoint is not responding", "check the API servers' load balancer"),
}


def check(seen: Seen, limits: Limits) -> list[Check]:
    """All checks, always in this order."""
    # Nothing can be said about the backups of an externally managed etcd.
    return [run_check(seen, limits) for run_check in CHECKS if seen.etcd_hosts or run_check is not rebuild.check]


def _unread(seen: Seen, part: str) -> str:
    """Hosts whose part could not be read, with the reason of the first."""
    missing = {host: node["notes"][part] for host, node in seen.nodes.items() if part in node["notes"]}
    return f"{some(list(missing))}: {next(iter(missing.values()))}" if missing else ""


def _not_read(seen: Seen, *parts: str) -> str:
    """Why these parts of cluster_health are missing."""
    notes = seen.cluster.get("notes", {})
    return "; ".join(f"{part}: {notes[part]}" for part in parts if part in notes)


def nodes(seen: Seen, __: Limits) -> Check:
    """Nodes and components, by the rules of cluster_verify."""
    findings = [Finding(**{**row, "hosts": tuple(row["hosts"])}) for row in seen.cluster.get("findings", ())]
    if seen.not_reached:
        fix = "start the machine, or correct ansible_host; diagnose_cluster shows the likely cause"
        findings.append(Finding("nodes.unreachable", ERROR, "the host is unreachable", fix, tuple(seen.not_reached)))
    if seen.half_changed:
        fix = f"unless it is still running, run it again: {seen.commands.playbook('migrate_cluster')}"
        findings.append(Finding(migration.PENDING, WARNING, migration.HALF_CHANGED, fix, tuple(seen.half_changed)))
    if not seen.cluster:
        fix = "run diagnose_cluster, which shows the likely cause"
        findings.append(Finding("nodes.api", ERROR, f"no API server is responding: {seen.why}", fix, CLUSTER))
        return Check("nodes", "Nodes and components", "the API is unreachable", tuple(findings))
    unread = _not_read(seen, "observed", "addresses", "versions")
    if "versions" not in seen.cluster:
        return Check("nodes", "Nodes and components", "unknown", tuple(findings), unread=unread)
    versions = seen.cluster["versions"]
    ready = sum(node["ready"] for node in versions["nodes"])
    parts = sum(pod["ready"] for pod in versions["components"])
    summary = (
        f"{ready} of {len(versions['nodes'])} nodes Ready, {parts} of {len(versions['components'])} components ready"
    )
    return Check("nodes", "Nodes and components", summary, tuple(findings), unread=unread)


def etcd(seen: Seen, limits: Limits) -> Check:
    """Speed and size of each member."""
    metrics = {host: seen.nodes[host]["etcd"] for host in seen.etcd_hosts if seen.nodes.get(host, {}).get("etcd")}
    rules = (
        ("write_ms", "Slow writes (p99)", "ms", limits.etcd_write_ms, "move etcd to a faster, dedicated disk"),
        ("size_mib", "Database", "MiB", None, ""),
        (
            "quota_percent", "Quota used", "%", limits.etcd_quota_percent,
            "run maintain_etcd; it frees what it can, and names the objects that take the space",
        ),
        (
            "fragmentation_percent", "Fragmentation", "%", limits.etcd_fragmentation_percent,
            "run maintain_etcd",
        ),
    )  # fmt: skip
    measures, findings = [], []
    for name, title, unit, limit, fix in rules:
        for host, values in metrics.items():
            # A small database is often fragmented, and defragmenting it is not worth a pause.
            small = name == "fragmentation_percent" and values["size_mib"] < 100
            measures.append(Measure(f"etcd_{name}", title, unit, host, values[name], None if small else limit))
            if limit is not None and values[name] > limit and not small:
                findings.append(_above(f"etcd.{name}", title, values[name], unit, limit, fix, host, f"etcd_{name}"))
    slowest = max((values["write_ms"] for values in metrics.values()), default=0.0)
    largest = max((values["size_mib"] for values in metrics.values()), default=0.0)
    summary = f"{len(metrics)} members, 99 % of disk writes within {slowest:g} ms, {largest:g} MiB"
    if not seen.etcd_hosts:
        return Check("etcd", "etcd", UNMANAGED)
    unread = _unread(seen, "etcd") or ("" if metrics else "no member was checked")
    return Check("etcd", "etcd", summary if metrics else "unknown", tuple(merge(findings)), tuple(measures), unread)


def _above(rule: str, title: str, value: float, unit: str, limit: float, fix: str, host: str, name: str) -> Finding:
    variable = f"check_cluster_{name}"
    return Finding(rule, WARNING, f"{title}: {value:g} {unit}", fix, (host,), variable, f"{limit:g}")


def certificates(seen: Seen, limits: Limits) -> Check:
    """Certificates, by the rules of check_certificates."""
    findings, measures, count = [*renewal.findings(seen)], [], 0
    for host, node in seen.nodes.items():
        rows = node["certificates"] or ()
        count += len(rows)
        for row in rows:
            for reason in row["reasons"]:
                level = WARNING if reason["level"] == SOON else ERROR
                message = f"{row['name']} ({row['path']}): {reason['message']}"
                findings.append(Finding(f"certificates.{reason['id']}", level, message, reason["fix"], (host,)))
        ends = [row["seconds_left"] / DAY for row in rows if row["seconds_left"] is not None]
        if ends:
            first = round(min(ends), 1)
            measures.append(
                Measure("certificate_days", "First to expire", "days", host, first, limits.certificate_days)
            )
    soonest = min((measure.value for measure in measures), default=0.0)
    summary = f"{count} certificates, the first expires in {soonest:g} days" if measures else "none was read"
    return Check(
        "certificates",
        "Certificates",
        summary,
        tuple(merge(findings)),
        tuple(measures),
        _unread(seen, "certificates") or _unread(seen, "renewal"),
    )


def backups(seen: Seen, limits: Limits) -> Check:
    """Whether there is a recent snapshot, and whether every member has the binary that restores it."""
    found = _snapshots(seen, limits)
    unable = merge(
        Finding("backups.restore", WARNING, f"a restore would fail: {problem['message']}", problem["fix"], (host,))
        for host, node in seen.nodes.items()
        if (problem := node.get("restore"))
    )
    return replace(found, findings=(*unable, *found.findings), unread=found.unread or _unread(seen, "restore"))


def _snapshots(seen: Seen, limits: Limits) -> Check:
    """The age of the backup on any host, and whether a recent snapshot was verified by a test restore."""
    found = [
        {**backup, "host": host}
        for host, node in seen.nodes.items()
        for backup in node["backups"] or ()
        if backup["complete"]
    ]
    title, unread = "etcd backups", _unread(seen, "backups")
    run = f"run {seen.commands.playbook('backup_etcd')}"
    if not found and not seen.etcd_hosts:
        return Check("backups", title, UNMANAGED)
    if not found:
        finding = Finding("backups.missing", WARNING, "no host has an etcd snapshot", run, CLUSTER)
        return Check("backups", title, "none", (finding,), unread=unread)
    good = [backup for backup in found if backup["counts"]]
    newest = min(good or found, key=lambda backup: backup["age_seconds"])
    age, limit = round(newest["age_seconds"] / HOUR, 1), limits.backup_hours
    measure = Measure("backup_age_hours", "Newest backup", "hours", newest["host"], age, limit)
    findings = []
    if good and age > limit:
        findings.append(_above("backups.old", "Newest backup", age, "hours old", limit, run, "cluster", "backup_hours"))
    elif not any(backup["proven"] and round(backup["age_seconds"] / HOUR, 1) <= limit for backup in good):
        message = f"no snapshot of the last {limit:g} hours has been verified by a test restore"
        findings.append(Finding("backups.unproven", WARNING, message, run, CLUSTER))
    summary = f"the newest one is {age:g} hours old ({newest['host']})"
    return Check("backups", title, summary, tuple(findings), (measure,), unread)


def versions(seen: Seen, limits: Limits) -> Check:
    """Skew and support, by the rules of version_skew."""
    title = "Versions and support"
    if "versions" not in seen.cluster:
        return Check("versions", title, "unknown", unread=_not_read(seen, "versions") or "the API is unreachable")
    running = {seen.names[host]: node["running"] for host, node in seen.nodes.items() if node["running"]}
    judged = judge_versions(observation(Versions(seen.cluster["versions"], running), {}), seen.now.date())
    findings = [*judged.findings, *patches.findings(seen.patches)]
    support = judged.support
    end = support.get("end_of_life", "")
    if soon := ending_soon(support, seen.now.date(), limits):
        findings = [*(finding for finding in findings if finding.rule != "support"), *soon]  # it names the same date
    summary = f"Kubernetes {support.get('minor', '?')}, supported until {end or 'an unknown date'}"
    return Check("versions", title, summary, tuple(merge(findings)), unread=_unread(seen, "running"))


def ending_soon(support: Mapping[str, str], today: date, limits: Limits) -> list[Finding]:
    """A finding if the end of life is near. support: as version_skew returns it."""
    days = (date.fromisoformat(support["end_of_life"]) - today).days if support.get("end_of_life") else -1
    if not 0 <= days < limits.support_days:
        return []
    message = f"Kubernetes {support['minor']} reaches end of life in {days} days"
    fix, value = "run plan_upgrade, then upgrade_cluster", f"{limits.support_days:g}"
    return [Finding("versions.support", WARNING, message, fix, CLUSTER, "check_cluster_support_days", value)]


def drift(seen: Seen, __: Limits) -> Check:
    """What create_cluster would change."""
    if seen.kubespray:
        return Check("drift", "Drift", KUBESPRAY)
    if seen.migration:
        return Check("drift", "Drift", f"{MIGRATING} ({seen.migration.text}); {seen.migration.advice(seen.commands)}")
    if seen.changes is None:
        return Check("drift", "Drift", "not compared", unread="drift could not be checked")
    changes = [change for change in seen.changes if change.drift]
    fix = "review create_cluster --check --diff; then run create_cluster, or correct the inventory"
    fixes = {NOT_CHECKED: "follow the fix in the message, then run check_cluster again"}
    findings = merge(
        Finding(
            f"drift.{change.stage}",
            WARNING,
            f"{readable(change.change)}: {change.reason}",
            fixes.get(change.change, fix),
            (change.host,),
        )
        for change in changes
    )
    count = sum(change.change != NOT_CHECKED for change in changes)
    summary = f"{count} difference{'s' if count != 1 else ''} from the inventory"
    if not count:
        summary = NOT_CHECKED if changes else "the cluster matches the inventory"
    return Check("drift", "Drift", summary, tuple(findings))


def network(seen: Seen, __: Limits) -> Check:
    """DNS, pods elsewhere, Services and the load balancer, as each node and a pod on it see them."""
    tried = [(host, path) for host, node in seen.nodes.items() for path in node["paths"] or ()]
    findings = [
        *merge(_path(host, path) for host, path in tried if path["seen"]),
        *(
            Finding("network.pod_start", ERROR, f"a new pod does not start: {reason}", "run diagnose_cluster", (name,))
            for name, reason in seen.pod_test.failed.items()
        ),
    ]
    works = sum(not path["seen"] for _host, path in tried)
    from_pods = len({path["source"] for _host, path in tried if path["source"] != "node"})
    summary = f"{works} of {len(tried)} paths work (DNS, API, load balancer; from {from_pods} pods too). "
    summary += (
        f"New pods on {len(seen.pod_test.nodes)} nodes have called each other and a new Service"
        if seen.pod_test.nodes
        else "New pods and the paths between nodes were not tested: set cluster_verify_depth to full"
    )
    unread = (
        _not_read(seen, "targets", "versions")
        or _unread(seen, "paths")
        or ("" if tried else "the API is unreachable, so there are no pods or Services to test")
    )
    unread = unread or "; ".join(seen.pod_test.gaps)
    found = Check("network", "DNS, pods and load balancer", summary, tuple(findings), unread=unread)
    return network_policies.added_to(found, seen)


def _path(host: str, path: Mapping[str, Any]) -> Finding:
    __, failed, fix = FAILURES[path["kind"]]
    what, fix = PATHS.get(path["kind"], (f"cannot {failed}", fix))
    where = "" if path["source"] == "node" else f" from {path['source']}"
    return Finding(f"network.{path['kind']}", ERROR, f"{what}{where}: {path['target']}, {path['seen']}", fix, (host,))


def webhooks(seen: Seen, __: Limits) -> Check:
    """Admission webhooks and aggregated APIs."""
    if not seen.cluster:
        return extensions.check((), (), "the API is unreachable")
    hooks, apis = seen.cluster.get("versions", {}).get("webhooks", ()), seen.cluster.get("aggregated_apis", ())
    return extensions.check(hooks, apis, _not_read(seen, "versions", "webhooks", "aggregated_apis"))


def resources(seen: Seen, limits: Limits) -> Check:
    """CPU, memory and disks."""
    measures = list(_used(seen, limits))
    findings = [
        _above(
            f"resources.{measure.name}",
            _named(measure, seen),
            measure.value,
            "%",
            measure.limit,
            fix,
            measure.host,
            measure.name,
        )
        for measure in measures
        for name, _title, fix in RESOURCES
        if name == measure.name and measure.limit is not None and measure.value > measure.limit
    ]
    most = {
        name: max((measure.value for measure in measures if measure.name == name), default=0.0)
        for name, *_rest in RESOURCES
    }
    shown = ", ".join(f"{most[name]:g} % {what}" for name, what in zip(most, ("CPU load", "memory", "disk")))
    return Check(
        "resources", "Resources", f"at most {shown}", tuple(merge(findings)), tuple(measures), _unread(seen, "use")
    )


def _used(seen: Seen, limits: Limits) -> Iterator[Measure]:
    for host, node in seen.nodes.items():
        for name, title, _fix in RESOURCES if node["use"] else ():
            yield Measure(name, title, "%", host, node["use"][name], getattr(limits, name))


def _named(measure: Measure, seen: Seen) -> str:
    return (
        f"{measure.title} ({seen.nodes[measure.host]['use']['disk']})"
        if measure.name == "disk_percent"
        else measure.title
    )


CHECKS: Iterable[Callable[[Seen, Limits], Check]] = (
    nodes,
    etcd,
    certificates,
    backups,
    versions,
    drift,
    network,
    resources,
    webhooks,
    rebuild.check,
    job.check,
    protection.check,
)
