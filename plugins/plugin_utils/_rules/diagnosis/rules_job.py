# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The components are running, but the cluster does not do its job (pure). _health/job has the checks."""

from __future__ import annotations

import shlex
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

from ....module_utils._core.finding import counted, some
from ....module_utils._health.job.admission import APPLICATION, DELETION, ENFORCE, MALFUNCTION, TEST_POD
from ....module_utils._kubeadm.api_service import NAME as MAINTENANCE
from .model import API_SERVER, CLUSTER, LIKELY, POSSIBLE, RETRY_SECONDS, Cause, Evidence, Row
from .remedy import (
    CREATE_CLUSTER,
    FIREWALL,
    REPAIR,
    Fix,
    container_log,
    journal,
    kubectl,
    playbook,
    query,
    shell,
)
from .rules_extensions import about_service, admission_kind, removal, scale_up

RESTART_KUBELET = shell("systemctl restart kubelet")
FINALIZER = (
    "start the controller that owns the finalizer. Only if it is gone for good, do its cleanup yourself, and remove "
    "the finalizer with kubectl edit"
)
# Their pods need the host's network.
PRIVILEGED = ("kube-system", "kube-flannel", "calico-system")
UNCHECKED = "until you undo it, requests are admitted without its checks. Review what was created meanwhile"


def _result(seen: Evidence, check: str) -> Any:
    return (seen.cluster.get("job") or {}).get(check) or {}


def _hosts(seen: Evidence, names: Iterable[str]) -> tuple[str, ...]:
    return tuple(seen.by_name[name].host if name in seen.by_name else name for name in names)


def admission(seen: Evidence) -> Iterator[Cause]:
    """A policy, webhook, quota or admission plugin rejects what the cluster needs."""
    for rejection in (
        candidate for candidate in _result(seen, "admission").get("rejections", ()) if candidate["outage"]
    ):
        lines = (f"dry run: {rejection['message']}", *(f"{name} cannot create pods" for name in rejection["workloads"]))
        what = f"{culprit(rejection)} blocks {', '.join(rejection['blocks'])}"
        kind = "job.account" if rejection["kind"] == "ServiceAccount" else admission_kind(seen, rejection["blocks"])
        yield Cause("job.admission", (CLUSTER,), what, lines, admit(rejection, rejection["message"]), kind=kind)


def culprit(rejection: Row) -> str:
    """What has rejected a request."""
    other = {
        "": "an admission plugin",
        "PodSecurity": "Pod Security admission",
        "ServiceAccount": f"the missing ServiceAccount {rejection['name']}",
    }
    return other.get(rejection["kind"], f"the {rejection['kind']} {rejection['name']}")


def admit(rejection: Row, message: str) -> Fix:
    """How to get past it. A policy that works also keeps out what it was written for, so it stays."""
    kind, name, namespace = rejection["kind"], shlex.quote(rejection["name"]), rejection["namespace"]
    exempt = "correct it, or exempt what it blocks"
    if "configuration" in rejection:
        return Fix(exempt, query(f"get {rejection['configuration']} -o yaml"))
    if kind == "PodSecurity" and namespace not in PRIVILEGED:
        return Fix(f"make the pods meet the level in {ENFORCE}, or lower it", query(f"describe namespace {namespace}"))
    if kind == "PodSecurity":
        label = f"label --overwrite namespace {namespace} {ENFORCE}"
        undo = kubectl(f"{label}={rejection['level']}" if rejection["level"] else f"{label}-")
        return Fix(f"allow all pods in {namespace}", kubectl(f"{label}=privileged"), risk=UNCHECKED, undo=undo)
    if kind == "ServiceAccount":
        return Fix("create it again", kubectl(f"-n {namespace} create serviceaccount {name}"))
    if kind in ("", "webhook"):
        text = "correct the admission plugins in kubeops_api_server_extra_args. create_cluster applies the inventory"
        return Fix(text, CREATE_CLUSTER, risk="it restarts the API servers, and reverts manual changes to their flags")
    # If all namespaces share the missing parameter, the binding admits nothing.
    if MALFUNCTION.search(message) or (rejection.get("parameter_namespace") and "no params found" in message):
        # A binding that only warns would still deny without its parameter (addConfigError in policy/validating).
        return removal("correct it, or remove it for now", UNCHECKED, kind.lower(), rejection["name"], namespace)
    return Fix(
        exempt,
        query(shlex.join(("describe", kind.lower(), rejection["name"], *(("-n", namespace) if namespace else ())))),
    )


def tokens(seen: Evidence) -> Iterator[Cause]:
    """The API servers disagree about ServiceAccount tokens. The odd one takes part in the most failures."""
    if failures := _result(seen, "tokens").get("failures"):
        counts = Counter(failure[side] for failure in failures for side in ("issuer", "server"))
        hosts = _hosts(seen, (name for name, count in counts.items() if count == max(counts.values())))
        lines = tuple(
            "{server} rejects a token that {issuer} issued: {error}".format(**failure) for failure in failures
        )
        what = "the API server's ServiceAccount keys (sa.key, sa.pub) or issuer do not match, so pods get HTTP 401"
        risk = "it restarts this API server. Pods with a token from the wrong key must be restarted"
        yield Cause("job.token", hosts, what, lines, Fix("restore them from the other nodes", REPAIR, risk=risk))


def kubelets(seen: Evidence) -> Iterator[Cause]:
    """kubectl logs, exec and port-forward fail. An API server that reaches no kubelet is itself at fault."""
    found = _result(seen, "kubelets")
    failures = found.get("failures", ())
    counts = Counter(failure["server"] for failure in failures)
    for failure in failures:
        line = "from the API server on {server} to the kubelet on {node}: {error}".format(**failure)
        fix = Fix("allow TCP port 10250 from the control plane nodes, and check the Node's address", FIREWALL)
        if any(sign in failure["error"] for sign in ("x509", "tls:", "Unauthorized", "Forbidden", "credentials")):
            fix = Fix("restore the certificates and settings with which they authenticate each other", REPAIR)
        if "tls: internal error" in failure["error"]:  # the kubelet has no serving certificate
            fix = Fix("approve the kubelet's pending CSR", playbook("approve_kubelet_certificates"))
        if counts[failure["server"]] == found["tested"] > 1:
            what = "the API server cannot use any kubelet, so kubectl logs and exec fail"
            yield Cause(
                "job.kubelet", _hosts(seen, [failure["server"]]), what, (line,), fix, LIKELY, "job.kubelet_client"
            )
        else:
            what = "the API server cannot reach the kubelet, so kubectl logs and exec fail"
            yield Cause("job.kubelet", _hosts(seen, [failure["node"]]), what, (line,), fix, LIKELY)


def controllers(seen: Evidence) -> Iterator[Cause]:
    """The controller manager or the scheduler has no leader, or its leader does nothing."""
    leases = {lease["name"]: lease for lease in _result(seen, "leases")}
    hosts = tuple(node.host for node in seen.control_planes) or (CLUSTER,)
    for name, lease in leases.items():
        line = "Lease {name}: held by {holder}, last renewed at {renewed}".format(**lease)
        if lease["blocked"]:
            risk = "if its holder is still running, there are two leaders for some seconds"
            fix = Fix("delete it, which starts an election", kubectl(f"-n kube-system delete lease {name}"), risk=risk)
            what = f"the Lease {name} is not renewed and does not expire, so there is no leader"
            yield Cause("job.leader", (CLUSTER,), what, (line,), fix, kind="job.lease")
        else:
            yield _idle(seen, "job.leader", hosts, name, f"{name} has no leader", [line])
    for controller in (row for row in _result(seen, "ignored") if row["name"] not in leases):
        lines = [f"{name} has not been processed" for name in controller["objects"]]
        yield _idle(
            seen,
            "job.controller",
            hosts,
            controller["name"],
            f"{controller['name']} does not process new objects",
            lines,
        )


def flow_control(seen: Evidence) -> Iterator[Cause]:
    """API Priority and Fairness rejects the requests of a controller."""
    for schema in _result(seen, "flow_control"):
        names = [user.rpartition(":")[2] for user in schema["users"]]
        shown = query(
            shlex.join(
                ("get", f"flowschema/{schema['schema']}", f"prioritylevelconfiguration/{schema['level']}", "-oyaml")
            )
        )
        fix = Fix("give its priority level more shares, or take these clients out of the FlowSchema", shown)
        if schema["only_system"]:
            risk = "these clients get their default share of the API server again"
            fix = removal("delete it", risk, "flowschema", schema["schema"])
        what = f"a FlowSchema rejects the requests of controllers: {schema['schema']} starves {some(names)}"
        line = f"requests as {some(schema['users'])}: HTTP 429 from the priority level {schema['level']}"
        yield Cause("job.flow_control", (CLUSTER,), what, (line,), fix)


def _idle(seen: Evidence, rule: str, hosts: tuple[str, ...], name: str, what: str, lines: Sequence[str]) -> Cause:
    fix = Fix("read its log. repair_cluster restores its files and permissions", container_log(name), REPAIR)
    logged = (node.last_error(name, RETRY_SECONDS) for node in seen.control_planes)
    return Cause(rule, hosts, what, (*lines, *logged), fix, LIKELY, f"{name}.idle")


def scheduling(seen: Evidence) -> Iterator[Cause]:
    """Every node that could run ordinary pods is cordoned or tainted."""
    groups: dict[str, list[str]] = {}
    closed = {row["node"]: (*row["taints"], *([""] if row["cordoned"] else ())) for row in _result(seen, "scheduling")}
    # A node with obstacles of its own is kept for something, and the outage ends without it.
    usual = min(closed.values(), key=lambda own: (len(own), own != ("",), -[*closed.values()].count(own)), default=())
    for name in (name for name, own in closed.items() if own == usual):
        for taint in usual:
            groups.setdefault(taint, []).append(name)
    if groups:
        text = "remove the taint with kubectl taint node NAME KEY-, unless it reserves these nodes. Uncordon them too"
        fix = Fix(text, query("get nodes -o custom-columns=NAME:.metadata.name,TAINTS:.spec.taints"))
        if usual == ("",):
            nodes, risk = " ".join(groups[""]), "someone may be keeping pods off them on purpose, for maintenance"
            fix = Fix("uncordon them", kubectl(f"uncordon {nodes}"), risk=risk, undo=kubectl(f"cordon {nodes}"))
        lines = tuple(f"{some(own)}: {f'taint {taint}' if taint else 'cordoned'}" for taint, own in groups.items())
        what = "new pods cannot be scheduled, because every Ready node is cordoned or tainted"
        yield Cause("job.scheduling", (CLUSTER,), what, lines, fix)


def starting(seen: Evidence) -> Iterator[Cause]:
    """A Ready node does not start its pods."""
    for row in _result(seen, "starting"):
        fix = Fix("the kubelet has not reported on them: restart it. Running pods are not affected", RESTART_KUBELET)
        if row["error"]:
            fix = Fix(
                "fix the error in the event. repair_cluster restores the node's files", journal("kubelet"), REPAIR
            )
        lines = (f"Pending: {some(row['pods'])}", row["error"])
        what = "pods do not start on this node"
        yield Cause("job.starting", _hosts(seen, [row["node"]]), what, lines, fix, POSSIBLE)


def deletion(seen: Evidence) -> Iterator[Cause]:
    """Pods of several applications stay Terminating."""
    for row in _result(seen, "deletion"):
        lines = (f"Terminating: {some(row['pods'])}",)
        if not row["finalizer"]:
            fix = Fix("restart it. Running pods are not affected", journal("kubelet"), RESTART_KUBELET)
            what = "the kubelet does not remove deleted pods"
            yield Cause("job.deletion", _hosts(seen, [row["node"]]), what, lines, fix, POSSIBLE)
            continue
        fix = Fix(FINALIZER, query("-n {} describe pod {}".format(*row["pods"][0].split("/"))))
        what = f"the finalizer {row['finalizer']} keeps pods of several applications from being deleted"
        yield Cause("job.deletion", (CLUSTER,), what, lines, fix, LIKELY)


def namespaces(seen: Evidence) -> Iterator[Cause]:
    """A namespace stays Terminating, usually because an operator was removed before its objects."""
    for namespace in _result(seen, "namespaces"):
        name, kinds = namespace["name"], shlex.quote(",".join(namespace["resources"]))
        columns = "custom-columns=KIND:.kind,NAME:.metadata.name,FINALIZERS:.metadata.finalizers"
        fix = Fix(FINALIZER, query(f"-n {name} get {kinds} -o {columns}"))
        what = f"the namespace {name} stays Terminating because of the finalizer {some(namespace['finalizers'])}"
        yield Cause("job.namespace", (CLUSTER,), what, (f"remaining: {some(namespace['resources'])}",), fix, LIKELY)


def groups(seen: Evidence) -> Iterator[Cause]:
    """Stored objects cannot be read. That also stops garbage collection and the deletion of namespaces."""
    for failure in _result(seen, "groups").get("failures", ()):
        text = "if they cannot be decrypted, put the missing key back into the encryption configuration"
        fix = Fix(text, container_log(API_SERVER))
        if "conversion webhook" in failure["error"]:
            text = "repair or reinstall the conversion webhook. Turning conversion off could corrupt these objects"
            fix = scale_up(failure["backend"]) or Fix(text, query(f"describe crd {failure['resource']}"))
        lines = (failure["error"], *about_service(failure["backend"]))
        yield Cause("job.list", (CLUSTER,), f"{failure['resource']} cannot be listed", lines, fix, LIKELY)


def maintenance(seen: Evidence) -> Iterator[Cause]:
    """An interrupted run has left the policy of _kubeadm/api_service.py behind."""
    if found := _result(seen, "maintenance"):
        server = f"the API server on {found['node']}" if found["node"] else "an API server"
        what = f"the leftover ValidatingAdmissionPolicy {MAINTENANCE} keeps {server} out of the Service kubernetes"
        kinds = "validatingadmissionpolicybinding,validatingadmissionpolicy"
        fix = Fix(
            "run the interrupted playbook again, or delete the policy",
            kubectl(f"delete {kinds} {MAINTENANCE} --ignore-not-found"),
            risk="pods use that API server again as soon as it runs",
        )
        line = f"it was created at {found['created']}, and no run holds the cluster lock"
        yield Cause("job.maintenance", (CLUSTER,), what, (line,), fix, LIKELY)


def causes(seen: Evidence) -> Iterator[Cause]:
    """The findings of all these rules."""
    rules = (
        admission, tokens, flow_control, controllers, scheduling, kubelets, groups, starting, deletion, namespaces,
        maintenance,
    )  # fmt: skip
    for rule in rules:
        yield from rule(seen)


def tested(seen: Evidence) -> list[str]:
    """What the checks have covered, as noun phrases. A check that did not run is not listed."""
    job, dry_runs = seen.cluster.get("job") or {}, _result(seen, "admission")
    accepted, found = dry_runs.get("accepted", ()), []
    limits = [
        f"{culprit(rejection)} rejects {', '.join(rejection['blocks'])}" for rejection in dry_runs.get("rejections", ())
    ]
    if limits or TEST_POD in accepted or APPLICATION in accepted:
        writes = "admission and deletion" if DELETION in accepted else "admission"
        found.append(f"{writes} of pods ({'; '.join(['dry runs', *limits])})")
    whole = {
        "scheduling": "cordons and taints",
        "starting": "pods that do not start",
        "deletion": "pods that stay Terminating",
        "leases": "the Leases of the controller manager and the scheduler",
        "flow_control": "FlowSchemas that starve controllers",
        "objects": "kubeadm's objects and the default RBAC roles",
        "maintenance": "leftover maintenance policies",
    }
    counts = {
        "groups": ("lists of", "API group"),
        "kubelets": ("connections from the API servers to", "kubelet"),
        "tokens": ("ServiceAccount tokens on", "API server"),
    }
    found += [text for name, text in whole.items() if name in job]
    for name, (text, noun) in counts.items():
        if count := _result(seen, name).get("tested"):
            found.append(f"{text} {counted(count, noun)}")
    return found
