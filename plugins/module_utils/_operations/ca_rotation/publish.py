# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Publishes the CAs in the cluster, and replaces pods that have read the old ones.

https://kubernetes.io/docs/tasks/tls/manual-rotation-of-ca-certificates/
"""

from __future__ import annotations

import base64
import operator
import re
import ssl
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Any, NamedTuple

from ..._core import clock, files, paths
from ..._core.errors import KubeopsError
from ..._core.plan import Refused, Step
from ..._kube import api_object, kubeconfig
from ..._kube.api import MERGE_PATCH, ApiClient, object_path
from ..._kube.workload import APPS, KINDS, on_delete, partition, pending, remaining, rolled_out, stall_cause
from ..._pki import load
from ..._pki.model import Certificate, Unreadable
from . import key_files
from .model import KEY_PLACE, SigningKey

ROOT_CA = "kube-root-ca.crt"
ANNOTATION = "kubeops.io/trusts-ca"
# Set on a workload that was not ready before its restart, so that no run waits for it to become ready.
UNREADY_ANNOTATION = "kubeops.io/was-not-ready"
NEVER = "~"  # after every time stamp
CLUSTER_INFO = object_path("configmaps", "cluster-info", "kube-public")
AUTHENTICATION = object_path("configmaps", "extension-apiserver-authentication", "kube-system")
# What API servers publish for aggregated API servers: key of the ConfigMap, file here.
CLIENT_CAS = {
    "client-ca-file": paths.CA_CERT,
    "requestheader-client-ca-file": f"{paths.PKI}/front-proxy-ca.crt",
}
# The controller manager that leads may just have restarted: its lease is held for 15 s.
PUBLISH_TIMEOUT = 180.0
# Time for a starting workload to become ready.
SETTLE_TIMEOUT = 60.0
POLL_SECONDS = 1.0
ROOT_CAS = f"/api/v1/configmaps?fieldSelector=metadata.name%3D{ROOT_CA}"
VARIABLE = "rotate_ca_restart_workloads"
RESUME = "then run rotate_ca again to resume"
BY_HAND = (
    f"run with -e {VARIABLE}={{scope}} -e rotate_ca_until=published, restart the pods that it names yourself, and "
    "repeat it without rotate_ca_until"
)
STUCK = "resume the workload, or set its partition to 0, during the rotation; or " + BY_HAND.format(scope="none")
# The names of legacy service account token Secrets, which also contain the CAs.
_TOKEN_SECRET = re.compile(r"-token(-[a-z0-9]{5})?$")
Item = Mapping[str, Any]


class Owner(NamedTuple):
    """The object that a pod belongs to."""

    kind: str
    namespace: str
    name: str

    def __str__(self) -> str:
        return f"{self.namespace}/{self.name} ({self.kind})"


@dataclass(frozen=True)
class Workload:
    """A Deployment, DaemonSet or StatefulSet as the API gives it."""

    kind: str
    item: Mapping[str, Any]

    def __str__(self) -> str:
        return str(self.owner)

    @property
    def owner(self) -> Owner:
        return Owner(self.kind, self.namespace, self.name)

    @property
    def namespace(self) -> str:
        return str(self.item["metadata"]["namespace"])

    @property
    def name(self) -> str:
        return str(self.item["metadata"]["name"])

    @property
    def path(self) -> str:
        return object_path(KINDS[self.kind], self.name, self.namespace, APPS)

    @property
    def mark(self) -> str:
        """The new CA that its pods have read; empty if they have no annotation."""
        return api_object.annotation(self.item["spec"]["template"], ANNOTATION)

    def was_unready(self, mark: str) -> bool:
        """Whether it was not ready before its pods were restarted for this CA."""
        return bool((self.item["metadata"].get("annotations") or {}).get(UNREADY_ANNOTATION) == mark)


@dataclass(frozen=True)
class Rule:
    """The CAs that a ConfigMap must contain.

    exact: only the CAs in the files, as at the end of a rotation. Otherwise at least the new CA, which is all that
    nodes with and without the old CA have in common.
    """

    exact: bool

    def wanted(self, path: str) -> frozenset[str]:
        """Fingerprints that have to be published for the CA of this file."""
        waiting = "" if self.exact else files.read_text(f"{path[: -len('.crt')]}-next.crt")
        return prints(waiting or files.read_text(path) or "")

    def broken(self, published: frozenset[str], wanted: frozenset[str]) -> bool:
        """Whether the published CAs violate the rule."""
        return published != wanted if self.exact else not wanted <= published


def plan(client: ApiClient, restart: str, rule: Rule) -> list[Step]:
    """Return steps for outdated ConfigMaps, and for workloads that have not read the new CAs."""
    steps = []
    if _stale_cluster_info(client, rule):
        steps.append(Step("publish", "ConfigMap kube-public/cluster-info", "joining nodes read the CAs from it"))
    behind = _namespaces_behind(client, rule)
    if behind:
        reason = f"pods read the CAs from it; outdated in {len(behind)} namespaces"
        steps.append(Step("wait", f"ConfigMaps {ROOT_CA}", reason))
    if _stale_client_cas(client, rule):
        reason = "aggregated API servers read the CAs from it"
        steps.append(Step("publish", "ConfigMap kube-system/extension-apiserver-authentication", reason))
    mark = _mark()
    return [*steps, *(restart_step(workload, mark) for workload in due(workloads(client, restart, mark), mark))]


def due_workloads(client: ApiClient, scope: str) -> tuple[list[Workload], str]:
    """Return the workloads that the rotation still restarts or waits for, and their mark, also before it begins."""
    mark = _mark() or "not begun"
    return due(workloads(client, scope, mark), mark), mark


def restarted(client: ApiClient, scope: str) -> list[Workload]:
    """Return all workloads that this rotation restarts, whether or not it has done so."""
    return workloads(client, scope, _mark())


def due(found: Sequence[Workload], mark: str) -> list[Workload]:
    """Return workloads whose pods are to be replaced or waited for, the cluster's own first."""
    left = [
        workload
        for workload in found
        if workload.mark != mark or not (workload.was_unready(mark) or rolled_out(workload.item))
    ]
    return sorted(left, key=lambda workload: (workload.namespace != "kube-system", workload.namespace))


def restart_step(workload: Workload, mark: str) -> Step:
    """Restart a workload, or wait for a restart that an earlier run triggered."""
    data = {"mark": mark, "held": held(workload.item), "begun": workload.mark == mark}
    return Step("restart", workload.path, "its pods read the CAs and their token when they started", data)


def refusals(steps: Sequence[Step]) -> list[Refused]:
    """Return one refusal that lists the workloads whose pods would never be replaced."""
    stuck = [f"{step.target}: {step.data['held']}" for step in steps if step.action == "restart" and step.data["held"]]
    return [Refused("workload_held_back", "; ".join(stuck), VARIABLE, STUCK)] if stuck else []


def publish(client: ApiClient, rule: Rule) -> None:
    """Update the ConfigMaps from the CA files, and wait for those that the cluster writes itself."""
    text = _stale_cluster_info(client, rule)
    if text:
        encoded = base64.b64encode((files.read_text(paths.CA_CERT) or "").encode()).decode("ascii")
        text = kubeconfig.with_value(text, kubeconfig.CA_DATA, encoded)
        client.patch(CLUSTER_INFO, {"data": {"kubeconfig": text}}, MERGE_PATCH)
    _wait(lambda: _namespaces_behind(client, rule), f"the ConfigMap {ROOT_CA} is still outdated in the namespaces")
    # Every API server adds its own CAs, but none removes an old one.
    _wait(lambda: _merged(client, rule), "the ConfigMap extension-apiserver-authentication still has outdated CAs in")


def restart_workloads(
    client: ApiClient, steps: Sequence[Step], timeout: float, at_once: int, guard: Callable[[], None]
) -> None:
    """Trigger rolling restarts, at_once workloads at a time.

    timeout: seconds that a batch may make no progress. A workload that was not ready before is restarted too, but not
    waited for, since it may never become ready. guard: raises if the next batch must not start.
    """
    unready = _unready(client, [step for step in steps if not step.data["begun"]])
    for start in range(0, len(steps), at_once):
        guard()
        batch = steps[start : start + at_once]
        for step in batch:
            _restart(client, step, unready=step.target in unready)
        awaited = [step.target for step in batch if step.target not in unready]
        look = partial(_unfinished, client, awaited)
        if left := clock.watch(look, operator.not_, timeout, POLL_SECONDS, remaining=lambda items: remaining(*items)):
            raise _stalled(client, [Workload(item["kind"], item) for item in left], timeout)


def _unfinished(client: ApiClient, targets: Sequence[str]) -> list[dict[str, Any]]:
    return [item for item in map(client.get, targets) if item and pending(item)]


def _stalled(client: ApiClient, stalled: Sequence[Workload], timeout: float) -> KubeopsError:
    found = [
        stall_cause(workload.item, client.items(object_path("pods", "", workload.namespace))) for workload in stalled
    ]
    scope = "none" if any(in_scope(workload.namespace, "system") for workload in stalled) else "system"
    return KubeopsError(
        f"the rolling restart of {', '.join(map(str, stalled))} has made no progress for {timeout:g} s "
        "(rotate_ca_rollout_timeout)",
        seen="; ".join(f"{workload}: {cause.reason}" for workload, cause in zip(stalled, found)),
        fix=f"remove the cause (kubectl -n {stalled[0].namespace} describe {found[0].target}), {RESUME}; or "
        + BY_HAND.format(scope=scope),
    )


def unready(client: ApiClient, scope: str) -> list[str]:
    """Return the workloads that were not ready before their restart, and still are not."""
    mark = _mark()
    return [
        workload.path
        for workload in workloads(client, scope, mark)
        if workload.was_unready(mark) and not rolled_out(workload.item)
    ]


def _unready(client: ApiClient, steps: Sequence[Step]) -> list[str]:
    """The workloads that stay unready, as opposed to those that are only starting."""
    left = [step.target for step in steps]

    def still_unready() -> list[str]:
        left[:] = _not_rolled_out(client, left)
        return left

    return clock.watch(still_unready, operator.not_, SETTLE_TIMEOUT, POLL_SECONDS)


def _restart(client: ApiClient, step: Step, *, unready: bool) -> None:
    mark = step.data["mark"]
    body: dict[str, Any] = {"spec": {"template": {"metadata": {"annotations": {ANNOTATION: mark}}}}}
    if unready:
        body["metadata"] = {"annotations": {UNREADY_ANNOTATION: mark}}
    client.patch(step.target, body)


def _not_rolled_out(client: ApiClient, targets: Sequence[str]) -> list[str]:
    return [target for target in targets if not rolled_out(client.get(target))]


def workloads(client: ApiClient, scope: str, mark: str) -> list[Workload]:
    """Return the controllers of this scope whose pods hold the CAs; none where no rotation is under way."""
    if scope == "none" or not mark:
        return []
    found = [Workload(kind, item) for kind in KINDS for item in client.items(object_path(KINDS[kind], "", group=APPS))]
    return [
        workload
        for workload in found
        if in_scope(workload.namespace, scope) and holds_token(workload.item["spec"]["template"]["spec"])
    ]


def in_scope(namespace: str, scope: str) -> bool:
    """Whether the pods of a namespace are restarted. scope: all or system."""
    return scope == "all" or namespace == "kube-system"


def left_behind(
    client: ApiClient, scope: str, published: Mapping[str, str], evicted: Iterable[Owner] = ()
) -> list[str]:
    """Return the owners of running pods that are not restarted here, and older than the time of their namespace."""
    replaced = {
        (workload.kind, workload.namespace, workload.name)
        for workload in workloads(client, scope, _mark())
        if not on_delete(workload.item)
    }
    pods = client.each("/api/v1/pods?fieldSelector=status.phase%3DRunning")
    return owners(pods, replica_set_owners(client), {*replaced, *evicted}, published)


def replica_set_owners(client: ApiClient) -> Iterable[Item]:
    """Return all ReplicaSets, with only their names and owners."""
    return client.each(object_path("replicasets", "", group=APPS), ("metadata.ownerReferences",))


def publication_times(client: ApiClient) -> dict[str, str]:
    """Return when each namespace got the new CA."""
    incoming = prints(files.read_text(f"{paths.PKI}/ca-next.crt") or "")
    return {item["metadata"]["namespace"]: published_at(item, incoming) for item in client.items(ROOT_CAS)}


def owners(
    pods: Iterable[Item],
    replica_sets: Iterable[Item],
    replaced: Collection[tuple[str, str, str]],
    published: Mapping[str, str],
) -> list[str]:
    """Return the owners of pods that began before the CAs were published in their namespace, without those replaced.

    replaced: kind, namespace and name. published: time stamps of the API, by namespace.
    """
    above = by_name(replica_sets)
    found = dict.fromkeys(owner_of(pod, above) for pod in pods if has_old_cas(pod, published))
    return [str(owner) for owner in found if owner.kind != "Node" and owner not in replaced]


def by_name(items: Iterable[Item]) -> dict[tuple[str, str], Item]:
    """Return the objects' metadata by namespace and name."""
    return {(item["metadata"]["namespace"], item["metadata"]["name"]): item["metadata"] for item in items}


def owner_of(pod: Item, replica_sets: Mapping[tuple[str, str], Item]) -> Owner:
    """Return a pod's controller, or that of its ReplicaSet, or else the pod itself."""
    namespace = pod["metadata"]["namespace"]
    kind, name = _controller(pod["metadata"]) or ("Pod", pod["metadata"]["name"])
    if kind == "ReplicaSet":
        kind, name = _controller(replica_sets.get((namespace, name), {})) or (kind, name)
    return Owner(kind, namespace, name)


def has_old_cas(pod: Item, published: Mapping[str, str]) -> bool:
    """Whether a pod mounts the CAs, and began before its namespace got the new one."""
    return holds_token(pod["spec"]) and began(pod) < published.get(pod["metadata"]["namespace"], NEVER)


def began(pod: Mapping[str, Any]) -> str:
    """The start time of a pod's oldest container; applications read the CAs at startup."""
    states = [container.get("state", {}).get("running") for container in pod["status"].get("containerStatuses", [])]
    return min((str(state["startedAt"]) for state in states if state), default=str(pod["status"].get("startTime", "")))


def published_at(config_map: Mapping[str, Any], incoming: frozenset[str]) -> str:
    """When a namespace's CA bundle got the new CA; empty once the old CA has been removed from it."""
    held = prints(config_map.get("data", {}).get("ca.crt", ""))
    if not incoming <= held:
        return NEVER
    metadata = config_map["metadata"]
    written = [str(entry.get("time", "")) for entry in metadata.get("managedFields", [])]
    return max([str(metadata.get("creationTimestamp", "")), *written]) if held != incoming else ""


def holds_token(spec: Mapping[str, Any]) -> bool:
    """Whether pods of this spec mount a token or the CAs, automatically or through their own volume."""
    if spec.get("automountServiceAccountToken") is not False:
        return True
    return any(_holds_cas(source) for volume in spec.get("volumes") or [] for source in _sources(volume))


def _sources(volume: Mapping[str, Any]) -> list[Mapping[str, Any]]:
    return [volume, *((volume.get("projected") or {}).get("sources") or [])]


def _holds_cas(source: Mapping[str, Any]) -> bool:
    """Only a Secret's name is known here."""
    config_map, secret = source.get("configMap") or {}, source.get("secret") or {}
    is_token = _TOKEN_SECRET.search(str(secret.get("secretName") or secret.get("name") or ""))
    return "serviceAccountToken" in source or config_map.get("name") == ROOT_CA or is_token is not None


def held(item: Mapping[str, Any]) -> str:
    """Why a controller would not replace its pods; empty if it would."""
    spec = item["spec"]
    if spec.get("replicas") == 0:
        return ""
    return "it is paused" if spec.get("paused") else f"its partition is {partition(item)}" if partition(item) else ""


def prints(pem: str) -> frozenset[str]:
    """Fingerprints of the certificates in a text, none where it holds none."""
    return frozenset(certificate.fingerprint for certificate in _certificates(pem))


def _certificates(pem: str) -> tuple[Certificate, ...]:
    try:
        return load.certificates(pem.encode("utf-8"))
    except Unreadable:
        return ()


def switched_key() -> str:
    """The ID of the new service account key, once it signs; empty outside its rotation."""
    key = key_files.observe() if files.read_text(KEY_PLACE.next_cert) else SigningKey()
    return key.incoming if key.incoming == key.signing else ""


def new_ca() -> bool:
    """Whether the cluster's CA is being rotated."""
    return bool(files.read_text(f"{paths.PKI}/ca-next.crt"))


def _mark() -> str:
    """The annotation value for pods that have read the new CA and a new token; empty if neither is due."""
    text = files.read_text(f"{paths.PKI}/ca-next.crt")
    marks = (_certificates(text)[0].fingerprint if text else "", switched_key())
    return "+".join(mark[:16] for mark in marks if mark)


def _stale_cluster_info(client: ApiClient, rule: Rule) -> str:
    """The kubeconfig in cluster-info if it is outdated, else empty."""
    found = client.get(CLUSTER_INFO)
    text = str((found or {}).get("data", {}).get("kubeconfig", ""))
    published = kubeconfig.certificate_authority(text, "ConfigMap kube-public/cluster-info")
    stale = text and rule.broken(prints(published), rule.wanted(paths.CA_CERT))
    return text if stale else ""


def _namespaces_behind(client: ApiClient, rule: Rule) -> list[str]:
    wanted = rule.wanted(paths.CA_CERT)
    return [
        item["metadata"]["namespace"]
        for item in client.items(ROOT_CAS)
        if rule.broken(prints(item.get("data", {}).get("ca.crt", "")), wanted)
    ]


def _stale_client_cas(client: ApiClient, rule: Rule) -> dict[str, str]:
    """The ConfigMap entries to write, by key, with the CAs from the files."""
    data = (client.get(AUTHENTICATION) or {}).get("data", {})
    return {
        key: files.read_text(path) or ""
        for key, path in CLIENT_CAS.items()
        if key in data and rule.broken(prints(data[key]), rule.wanted(path))
    }


def _merged(client: ApiClient, rule: Rule) -> list[str]:
    stale = _stale_client_cas(client, rule)
    if stale:
        pems = {
            key: "".join(ssl.DER_cert_to_PEM_cert(certificate.der) for certificate in _certificates(text))
            for key, text in stale.items()
        }
        client.patch(AUTHENTICATION, {"data": pems}, MERGE_PATCH)
    return list(stale)


def _controller(metadata: Mapping[str, Any]) -> tuple[str, str] | None:
    """Kind and name of its controller. A static pod's is a Node, and it has no token."""
    owned = [owner for owner in metadata.get("ownerReferences", []) if owner.get("controller")]
    return (str(owned[0]["kind"]), str(owned[0]["name"])) if owned else None


def _wait(left: Callable[[], Sequence[str]], what: str) -> None:
    behind = clock.watch(left, operator.not_, PUBLISH_TIMEOUT, POLL_SECONDS)
    if behind:
        raise KubeopsError(
            f"{what} {', '.join(behind[:10])}",
            seen=f"waited {PUBLISH_TIMEOUT:g} s",
            fix=f"check the logs of kube-controller-manager; {RESUME}",
        )
