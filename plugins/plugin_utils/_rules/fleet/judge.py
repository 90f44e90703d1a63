# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""check_fleet: one function for each column. They apply the rules of the other playbooks (pure)."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace
from datetime import date, datetime, time, timedelta, timezone

from ....module_utils._core.duration import describe
from ....module_utils._core.finding import ERROR, WARNING, Finding, counted, merge, some
from ....module_utils._kube.drain import predict
from ....module_utils._kube.drain.model import Budget
from ....module_utils._pki import policy
from ....module_utils._pki.model import Certificate
from ....module_utils._version import skew as skew_policy
from ....module_utils._version.judge import judge as judge_versions
from ....module_utils._version.model import APISERVER, COMPONENTS, KUBELET, Node, Observation
from ....module_utils._version.releases import KNOWN
from ....module_utils._version.verdict import OK, UNKNOWN
from ....module_utils._version.version import KubeVersion, Minor
from ..check import extensions
from ..check.judge import CLUSTER, ending_soon
from ..check.model import Check
from ..upgrade import gates
from . import saved
from .distributions import KUBEADM, Distribution, upstream_version
from .model import KUBECONFIG, LOGIN, PLUGIN, RESULT, UNREACHABLE, UNREADABLE, UNTRUSTED, Cell, Seen, Standard

FAILURES = {
    UNREACHABLE: ("the API server is unreachable", "check the cluster and your network; try {kubectl} version"),
    UNREADABLE: ("the cluster cannot be read", "check etcd and the API server; try {kubectl} get --raw=/readyz"),
    PLUGIN: ("the login plugin is not installed", "install {seen} on the controller, or correct the kubeconfig"),
    LOGIN: ("the login failed", "{login}"),
    UNTRUSTED: ("the API server's certificate is rejected", "renew it if it has expired, else get a new kubeconfig"),
    KUBECONFIG: ("the kubeconfig is not usable", "correct the kubeconfig"),
    RESULT: ("the file is not a result of check_cluster", "name the files that check_cluster wrote"),
}
# The default of cert_check.
CRITICAL = "7d,3%"
SUPPORT = "End of support"
# For so long after upstream's end of life, a vendor may well support a version. Longer terms need the user's date.
VENDOR_EXTENSION = timedelta(days=365)


def cells(seen: Seen, distribution: Distribution, standard: Standard) -> list[Cell]:
    """All checks, always in this order."""
    live = (api, support, nodes, skew, server_certificate, login, deprecated_apis, webhooks, budgets)
    return [*(check(seen, distribution, standard) for check in live), *saved.cells(seen, standard.now)]


def _unknown(name: str, title: str, why: str) -> Cell:
    return Cell(UNKNOWN, Check(name, title, UNKNOWN, unread=why))


def _count(number: int, word: str, unread: str) -> str:
    return f"{number} {word}" if number else UNKNOWN if unread else OK


def api(seen: Seen, distribution: Distribution, __: Standard) -> Cell:
    """Whether the cluster could be read at all."""
    if seen.failure:
        what, fix = FAILURES[seen.failure.kind]
        message = f"{what}: {seen.failure.seen}"
        fix = fix.format(kubectl=seen.kubectl, login=distribution.login, seen=seen.failure.seen)
        finding = Finding(f"api.{seen.failure.kind}", ERROR, message, fix, CLUSTER)
        return Cell(seen.failure.kind, Check("api", "API", message, (finding,)))
    if seen.failed:
        message = f"part of the cluster cannot be read ({', '.join(seen.failed)}): {seen.missing(seen.failed[0])}"
        fix = FAILURES[UNREADABLE][1].format(kubectl=seen.kubectl)
        finding = Finding(f"api.{UNREADABLE}", ERROR, message, fix, CLUSTER)
        return Cell(UNREADABLE, Check("api", "API", message, (finding,)))
    if why := seen.missing("version"):
        return _unknown("api", "API", why)
    return Cell(OK, Check("api", "API", f"responds with the version {seen.parts['version']}"))


def end_of_life(minor: Minor, distribution: Distribution, standard: Standard) -> date | None:
    """The user's date, the vendor's, or upstream's if it applies."""
    release = KNOWN.release(minor) if distribution.upstream else None
    given = standard.end_of_life.get((distribution.name, minor))
    return given or distribution.ended or (release.end_of_life if release else None)


def support(seen: Seen, distribution: Distribution, standard: Standard) -> Cell:
    """The rule support of version_skew, with the distribution's date."""
    version, today = upstream_version(seen.parts.get("version", "")), standard.now.date()
    if version is None:
        return _unknown("support", "Support", seen.missing("version") or "the version cannot be parsed")
    end = end_of_life(version.line, distribution, standard)
    if end is None and not (distribution.upstream and version.line < KNOWN.releases[0].minor):
        return _without_date(version.line, distribution, today)
    catalogue, release = KNOWN, KNOWN.release(version.line)
    if end and not (distribution.upstream and release and release.end_of_life == end):
        dates = dict.fromkeys(("released", "maintenance", "end_of_life"), end)
        catalogue = KNOWN.with_overrides({"releases": {str(version.line): dates}})
    judged = judge_versions(Observation((_server(version),)), today, catalogue=catalogue)
    found = ending_soon(judged.support, today, standard.limits) or [
        finding for finding in judged.findings if finding.rule == "support"
    ]
    findings = tuple(
        replace(finding, fix=distribution.upgrade, hosts=CLUSTER, variable="", value="") for finding in found
    )
    if end is None:
        return Cell("ended", Check("support", "Support", f"{version.line} is end of life", findings))
    left = (end - today).days
    summary = f"{version.line} {'is supported until' if left >= 0 else 'has been end of life since'} {end}"
    if catalogue is KNOWN:
        summary += " (upstream's date)"
    expiries = {SUPPORT: datetime.combine(end, time.max.replace(microsecond=0), timezone.utc)}
    return Cell(
        counted(left, "day") if left >= 0 else "ended", Check("support", "Support", summary, findings), expiries
    )


def _without_date(minor: Minor, distribution: Distribution, today: date) -> Cell:
    """A version from before the release data ended before the oldest one in it."""
    release = KNOWN.release(max(minor, KNOWN.releases[0].minor))
    if not release or (release.minor == minor and today <= release.end_of_life + VENDOR_EXTENSION):
        return _unknown("support", "Support", _no_date(minor, distribution))
    message = (
        f"upstream's support of {minor} ended {'on' if release.minor == minor else 'before'} {release.end_of_life}"
    )
    fix = f"{distribution.upgrade}; if your vendor still supports it, enter the date in check_fleet_end_of_life"
    finding = Finding("support", WARNING, message, fix, CLUSTER)
    return Cell("ended upstream", Check("support", "Support", message, (finding,)))


def _no_date(minor: Minor, distribution: Distribution) -> str:
    how = "enter it in check_fleet_end_of_life"
    if distribution.upstream:
        return f"{minor} is newer than the release data of {KNOWN.as_of}; look up its date and {how}"
    release = KNOWN.release(minor)
    upstream = f" (upstream's is {release.end_of_life})" if release else ""
    return f"the vendor sets the end of life of {minor}{upstream}; look it up and {how}"


def _server(version: KubeVersion) -> Node:
    """The API server that responded. In a hosted control plane it is on no Node."""
    return Node("API server", control_plane=True, components={APISERVER: version})


def nodes(seen: Seen, distribution: Distribution, __: Standard) -> Cell:
    """Nodes that are not Ready."""
    if why := seen.missing("nodes"):
        return _unknown("nodes", "Nodes", why)
    down, total = tuple(node["name"] for node in seen.nodes if not node["ready"]), len(seen.nodes)
    fix = f"see its conditions with {seen.kubectl} describe node {down[0]}" if down else ""
    if distribution is KUBEADM:
        fix += "; diagnose_cluster shows the likely cause"
    findings = (Finding("nodes.not_ready", ERROR, "the node is not Ready", fix, down),) if down else ()
    ready = total - len(down)
    return Cell(f"{ready}/{total}", Check("nodes", "Nodes", f"{ready} of {total} nodes Ready", findings))


def skew(seen: Seen, distribution: Distribution, __: Standard) -> Cell:
    """The version skew policy, for the components that the API shows."""
    version = upstream_version(seen.parts.get("version", ""))
    if version is None:
        return _unknown("skew", "Skew", seen.missing("version") or "the version cannot be parsed")
    running: dict[str, dict[str, KubeVersion]] = {}
    texts = [(node["name"], KUBELET, node["version"]) for node in seen.nodes]
    texts += [(pod["node"], pod["component"], pod["tag"]) for pod in seen.parts.get("components", ())]
    for name, component, text in texts:
        if component in COMPONENTS and (parsed := upstream_version(text)):
            running.setdefault(name, {})[component] = parsed
    observed = Observation(
        (_server(version), *(Node(name, APISERVER in components, components) for name, components in running.items()))
    )
    found = [finding for verdict in skew_policy.verdicts(observed) for finding in verdict.findings]
    findings = found if distribution is KUBEADM else [replace(finding, fix=distribution.upgrade) for finding in found]
    silent = [node["name"] for node in seen.nodes if KUBELET not in running.get(node["name"], {})]
    unread = seen.missing("nodes", "components") or (f"no kubelet version of {some(silent)}" if silent else "")
    kubelets = some([str(kubelet) for kubelet in observed.versions(KUBELET)]) or "none"
    check = Check("skew", "Skew", f"API server {version}, kubelets {kubelets}", tuple(findings), unread=unread)
    return Cell("too wide" if findings else check.status, check)


def server_certificate(seen: Seen, distribution: Distribution, standard: Standard) -> Cell:
    """The certificate at the kubeconfig's server address."""
    name, title = "server_certificate", "Certificate"
    if why := seen.missing("served"):
        return _unknown(name, title, why)
    # An API server has no path in its URL.
    gateway = seen.context and seen.context.server.rpartition("://")[2].partition("/")[2]
    fix = "renew the certificate of the gateway in front of the cluster, such as Rancher" if gateway else ""
    return _certificate(name, title, "Server certificate", seen.parts["served"], fix or distribution.renew, standard)


def login(seen: Seen, distribution: Distribution, standard: Standard) -> Cell:
    """The user's own credentials."""
    if not seen.context or seen.context.login.unread:
        return _unknown("login", "Login", seen.context.login.unread if seen.context else seen.missing("login"))
    user = seen.context.login
    if user.certificate:
        return _certificate("login", "Login", "Your client certificate", user.certificate, distribution.login, standard)
    if user.valid:
        start, end = user.valid
        soon = end - standard.now <= _warning(standard).of(end - start)
        summary = f"your token {_expiry(end, standard.now)}"
        level = ERROR if end <= standard.now else WARNING
        findings = (Finding("login.token", level, summary, distribution.login, CLUSTER),) if soon else ()
        return Cell(_left(end, standard.now), Check("login", "Login", summary, findings), {"Your token": end})
    if user.kind == "plugin" and "version" in seen.parts and not seen.failure:
        return Cell("plugin", Check("login", "Login", "a plugin gets new credentials when they are needed"))
    # The credentials may have no expiry at all, so this must not keep the cluster from being ok.
    unread = seen.missing("version") or "the credentials do not state when they expire"
    return replace(_unknown("login", "Login", unread), counts=False)


def _warning(standard: Standard) -> policy.Threshold:
    return policy.threshold(standard.limits.certificate_warning, "check_fleet_certificate_days")


def _certificate(name: str, title: str, what: str, certificate: Certificate, fix: str, standard: Standard) -> Cell:
    """The expiry rule of check_certificates."""
    reasons = policy.expiry(
        certificate, policy.Standard(standard.now, _warning(standard), policy.threshold(CRITICAL, ""))
    )
    findings = tuple(
        Finding(
            f"{name}.{reason.id}",
            WARNING if reason.level == policy.WARNING else ERROR,
            f"{what}: {reason.message}",
            fix,
            CLUSTER,
        )
        for reason in reasons
    )
    end = certificate.not_after
    summary = f"{certificate.common_name or what} {_expiry(end, standard.now)}"
    return Cell(_left(end, standard.now), Check(name, title, summary, findings), {what: end})


def _left(end: datetime, now: datetime) -> str:
    return describe(end - now) if end > now else "expired"


def _expiry(end: datetime, now: datetime) -> str:
    return f"{'expires' if end > now else 'expired'} on {end:%Y-%m-%d at %H:%M} UTC"


def _before_maintenance(findings: Iterable[Finding]) -> tuple[Finding, ...]:
    """What stops an upgrade or a drain is not an outage."""
    return tuple(
        merge(Finding(finding.rule, WARNING, finding.message, finding.fix, finding.hosts) for finding in findings)
    )


def deprecated_apis(seen: Seen, __: Distribution, ___: Standard) -> Cell:
    """The upgrade gate, for all future versions. An API without a removal date is only listed."""
    name, title = "deprecated_apis", "Old APIs"
    if why := seen.missing(name):
        return _unknown(name, title, why)
    used = seen.parts[name]
    findings = _before_maintenance(gates.removed_apis(used))
    summary = f"deprecated APIs in use: {some([gates.api_name(request) for request in used]) or 'none'}"
    return Cell(_count(len(findings), "in use", ""), Check(name, title, summary, findings))


def webhooks(seen: Seen, __: Distribution, ___: Standard) -> Cell:
    """The rule of check_cluster."""
    apis = seen.parts.get("apis", {}).get("aggregated", ())
    check = extensions.check(seen.parts.get("webhooks", ()), apis, seen.missing("webhooks", "apis"), seen.kubectl)
    return Cell(_count(len(check.findings), "down", check.unread), replace(check, title="Webhooks"))


def budgets(seen: Seen, __: Distribution, ___: Standard) -> Cell:
    """The drain prediction of upgrade_cluster, as far as it is about PodDisruptionBudgets."""
    if why := seen.missing("budgets"):
        return _unknown("budgets", "Budgets", why)
    drain: predict.Seen = seen.parts["budgets"]
    findings = _before_maintenance(_blockers(drain))
    summary = f"{counted(len(drain.budgets), 'PodDisruptionBudget')}, {len(findings) or 'none'} would block a drain"
    return Cell(_count(len(findings), "blocking", ""), Check("budgets", "Budgets", summary, findings))


def _blockers(drain: predict.Seen) -> Iterator[Finding]:
    """One for each budget, which names its first pod."""
    named: set[tuple[str, ...]] = set()
    by_namespace: dict[str, list[Budget]] = {}
    for budget in drain.budgets:
        by_namespace.setdefault(budget.namespace, []).append(budget)
    for pod in drain.pods:
        covering = tuple(candidate for candidate in by_namespace.get(pod.namespace, ()) if candidate.covers(pod))
        keys = tuple(candidate.key for candidate in covering)
        if keys not in named:
            # Other losses of a drain are the operator's choice at that time.
            found = predict.blockers(predict.Seen((), (pod,), covering), [[pod.node]], predict.Accepted(True, True))
            named.update([keys] if found else ())
            yield from found
