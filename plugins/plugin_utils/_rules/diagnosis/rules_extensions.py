# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The API server cannot reach an admission webhook or an aggregated API (pure)."""

from __future__ import annotations

import re
import shlex
from collections.abc import Callable, Iterator, Sequence

from ....module_utils._core import paths
from ....module_utils._health.diagnosis.containers import NAMESPACES
from ....module_utils._health.diagnosis.parts import Backend, Webhook
from .effects import NO_NEW_PODS, WEBHOOK_CUT_OFF
from .model import CLUSTER, LIKELY, Cause, Evidence, Row
from .remedy import Command, Fix, kubectl, patch_call, query


def webhooks(seen: Evidence) -> Iterator[Cause]:
    """A webhook with failurePolicy Fail is down. If it blocks pods or Leases, it may never come back by itself."""
    suspects = seen.cluster.get("webhooks") or ()
    down = {hook["service"] or hook["configuration"] for hook in suspects if _is_down(seen, hook)}
    hooks = [hook for hook in suspects if (hook["service"] or hook["configuration"]) in down]
    if blocked := list(dict.fromkeys(write for hook in hooks for write in hook["blocks"])):
        names = ", ".join(hook["name"] for hook in hooks if hook["blocks"])
        what = f"the admission webhook {names} is not responding, and blocks {', '.join(blocked)}"
        lines = [line for hook in hooks for line in _about(hook)]
        kind = admission_kind(seen, blocked)
        ready = all(hook["backend"].get("serving") for hook in hooks if hook["blocks"])
        # The pod network's repair may need new pods, and so the bypass.
        if kind and ready and not any(f"new pods in {name}" in blocked for name in NAMESPACES):
            kind = WEBHOOK_CUT_OFF
        yield Cause("api.webhook", (CLUSTER,), what, tuple(lines), _bypass(_in_the_way(hooks)), kind=kind)
        return
    for hook in suspects:
        what = f"the admission webhook {hook['name']} is not responding, and blocks writes to {_resources([hook])}"
        shown = query(f"describe {hook['kind']} {hook['configuration']}")
        fix = scale_up(hook["backend"]) or Fix(
            "repair its pods. If it was uninstalled, delete its configuration", shown
        )
        yield Cause("api.webhook", (CLUSTER,), what, _about(hook), fix, LIKELY, "api.idle_webhook")


def _is_down(seen: Evidence, hook: Webhook) -> bool:
    """A dry run also fails in a rollout or a slow moment. Proof is a Service without endpoints, or a real write."""
    if hook["backend"].get("serving") is False:
        return not hook["backend"].get("starting")
    errors = (
        *seen.pod_test.gaps,
        *(workload["reason"] for workload in seen.cluster.get("lacking") or ()),
        *(workload["event"] for workload in seen.cluster.get("workloads") or ()),
    )
    if any(re.search(rf'calling webhook \\?"{re.escape(hook["name"])}\\?"', error) for error in errors):
        return True
    # These leave no event: a webhook's timeout that outlasts the test, and failed renewals.
    no_pods = any("has created no pod" in reason for reason in seen.pod_test.failed.values())
    silent = any(seen.status_unknown(node.name) for node in seen.reachable)
    expired = silent or bool((seen.cluster.get("job") or {}).get("leases"))
    return any(expired if "Lease" in write else no_pods and write.startswith("new pods") for write in hook["blocks"])


def admission_kind(seen: Evidence, blocked: Sequence[str]) -> str:
    """Empty if these rejected writes can break the cluster's components, whose mirror pods are in kube-system."""
    lacking = (workload["namespace"] for workload in seen.cluster.get("workloads") or () if workload["lacking"])
    needed = {"kube-system", *lacking}
    return "" if any(not write.startswith("new ") or write.split()[-1] in needed for write in blocked) else NO_NEW_PODS


def _in_the_way(hooks: Sequence[Webhook]) -> list[Webhook]:
    """A request names only the first webhook that rejects it. Others for the same resources would be next."""
    blocked = {name for hook in hooks if hook["blocks"] for name in hook["resources"]}
    return [hook for hook in hooks if hook["blocks"] or blocked.intersection(hook["resources"])]


def _about(hook: Webhook) -> tuple[str, ...]:
    about = f"{hook['kind']} {hook['configuration']}, webhook {hook['name']}"
    return (f"{about}: {hook['error'] or 'failurePolicy is Fail'}", *about_service(hook["backend"]))


def about_service(backend: Backend) -> tuple[str, ...]:
    """Why a Service has no endpoints, as evidence."""
    if backend.get("serving", True):
        return ()
    if not backend["exists"]:
        return (f"the Service {backend['name']} does not exist",)
    stopped = backend["stopped"] and f"{backend['stopped']} has no replicas"
    why = "; ".join(backend["pods"]) or stopped or backend["failure"] or "no pod matches its selector"
    return (f"the Service {backend['name']} has no endpoints: {why}",)


def _resources(hooks: Sequence[Webhook]) -> str:
    return ", ".join(sorted({name for hook in hooks for name in hook["resources"]}))


def scale_up(backend: Backend) -> Fix | None:
    """Starts the workload behind a Service; None unless it was scaled to zero. kubectl scale has no --field-manager."""
    if not backend.get("stopped"):
        return None
    workload, namespace = backend["stopped"], backend["name"].partition("/")[0]
    start, stop = (kubectl(patch_call(workload, {"spec": {"replicas": count}}, namespace)) for count in (1, 0))
    return Fix(f"scale {workload} up again", start, risk="someone may have stopped it on purpose", undo=stop)


def _bypass(hooks: Sequence[Webhook]) -> Fix:
    """Webhooks cannot intercept their own configuration. An ignored one still delays each request by its timeout."""
    return Fix(
        "let requests pass while the webhook is down. Repair its pods, then undo this",
        _patched(hooks, lambda _hook: ("Ignore", 1)),
        risk=f"until you undo it, {_resources(hooks)} are admitted without the webhook's checks and changes whenever "
        "it does not respond within a second. If it enforces a security policy, review what was created meanwhile",
        undo=_patched(hooks, lambda hook: ("Fail", hook["timeout"])),
    )


def _patched(hooks: Sequence[Webhook], settings: Callable[[Webhook], tuple[str, int]]) -> Command:
    """One strategic merge patch for each configuration; its webhooks are merged by name."""
    patches: dict[str, list[Row]] = {}
    for hook in hooks:
        policy, seconds = settings(hook)
        entry = {"name": hook["name"], "failurePolicy": policy, "timeoutSeconds": seconds}
        patches.setdefault(f"{hook['kind']} {hook['configuration']}", []).append(entry)
    return kubectl(*(patch_call(name, {"webhooks": own}) for name, own in patches.items()))


def aggregated_apis(seen: Evidence) -> Iterator[Cause]:
    """Discovery is incomplete, and namespaces cannot be deleted (pkg/controller/namespace/deletion)."""
    for api in seen.cluster.get("aggregated_apis") or ():
        what = f"the aggregated API {api['name']} is unavailable, so deleted namespaces stay Terminating"
        lines = (f"APIService {api['name']}: {api['reason']}", *about_service(api["backend"]))
        if api["backend"]["serving"]:
            text = "its pods are ready, so check their logs, and that the control plane nodes can reach pods"
            fix = Fix(text, query(f"describe apiservice {api['name']}"))
        elif api["backend"].get("pods"):
            namespace = api["backend"]["name"].partition("/")[0]
            fix = Fix("repair its pods", query(f"-n {namespace} describe pods -l {api['backend']['selector']}"))
        else:
            fix = scale_up(api["backend"]) or _unregister(api["name"])
        kind = "api.aggregated_pods" if api["backend"]["serving"] or api["backend"].get("pods") else ""
        yield Cause("api.aggregated", (CLUSTER,), what, lines, fix, kind=kind)


def _unregister(name: str) -> Fix:
    risk = (
        "namespaces that are being deleted then go without this API's objects being cleaned up, and its clients, "
        "such as autoscalers, keep failing until you repair its pods and undo this"
    )
    return removal("repair its pods, or unregister the API", risk, "apiservice", name)


def removal(text: str, risk: str, kind: str, name: str, namespace: str = "") -> Fix:
    """Deletes an object, and keeps a copy for the undo. The first call keeps a repeated command from emptying it."""
    kept = shlex.quote(f"{paths.KUBERNETES}/{'-'.join(filter(None, (kind, namespace, name)))}.yaml")
    target = shlex.join([kind, name, *(("-n", namespace) if namespace else ())])
    return Fix(
        f"{text}. Its definition is kept in {kept}",
        kubectl(f"get {target}", f"get {target} -o yaml > {kept}", f"delete {target}"),
        risk=risk,
        undo=kubectl(f"create -f {kept}"),
    )
