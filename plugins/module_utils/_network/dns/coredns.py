# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads and changes the Corefile of the cluster DNS, and restarts CoreDNS with it."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import asdict, dataclass
from typing import Any

from ..._core import clock
from ..._core.errors import KubeopsError
from ..._core.plan import Plan, Step, named_diff
from ..._kube.api import AS_KUBEADM, MERGE_PATCH, ApiClient, config_map_data, object_path
from . import corefile
from .cache import NAMESPACE
from .corefile import Record, Settings

DEPLOYMENT = object_path("deployments", "coredns", NAMESPACE, "apps/v1")
CONFIG = object_path("configmaps", "coredns", NAMESPACE)
# kubeadm drops annotations and other keys of the ConfigMap coredns when it migrates the Corefile.
RECORD = "kubeops-dns"
RESTARTED = "kubectl.kubernetes.io/restartedAt"


@dataclass(frozen=True)
class Observed:
    """version: the resourceVersion of the Corefile's ConfigMap. pending: a change was interrupted."""

    text: str
    version: str
    record: Record
    pending: bool


def observe(client: ApiClient) -> Observed:
    """The Corefile, and the record of earlier runs."""
    config = client.get(CONFIG) or {"metadata": {"resourceVersion": ""}}
    data = config_map_data(client, RECORD, NAMESPACE)
    record = Record(**json.loads(data.get("record", "{}")))
    text = (config.get("data") or {}).get("Corefile", "")
    return Observed(text, config["metadata"]["resourceVersion"], record, data.get("pending") == "true")


def plan(seen: Observed, wanted: Settings) -> Plan:
    """The steps, and the diff of the Corefile (pure)."""
    text, record = corefile.edit(seen.text, wanted, seen.record)
    restart = Step("restart", "Deployment kube-system/coredns", "it has to load the new Corefile")
    if text != seen.text:
        update = Step("update", "ConfigMap kube-system/coredns", "the DNS settings differ from the inventory")
        return Plan((update, restart), diffs=(named_diff("Corefile", seen.text, text),))
    if seen.pending:
        return Plan((restart,))
    stale = _text(record) != _text(seen.record)
    update = Step("update", f"ConfigMap kube-system/{RECORD}", "it lists the managed DNS entries")
    return Plan((update,) if stale else ())


def act(client: ApiClient, seen: Observed, wanted: Settings, timeout: float) -> None:
    """Apply the settings. If CoreDNS is not ready with them within the timeout, roll back; 0 does not wait."""
    text, record = corefile.edit(seen.text, wanted, seen.record)
    if text != seen.text:
        _record(client, seen.record.during(record), pending=True, previous=seen.text)
        change = {"metadata": {"resourceVersion": seen.version}, "data": {"Corefile": text}}
        client.patch(CONFIG + AS_KUBEADM, change, MERGE_PATCH)
    if (text != seen.text or seen.pending) and not _restart(client, timeout):
        client.patch(CONFIG + AS_KUBEADM, {"data": {"Corefile": seen.text}}, MERGE_PATCH)
        _restart(client, 0)
        _record(client, seen.record, pending=seen.pending)
        raise KubeopsError(
            f"CoreDNS did not become ready with the new DNS settings within {timeout:g} s",
            seen="the Corefile was restored to what it was before this run"
            + (
                f"; the one before the interrupted run is in the ConfigMap {RECORD}, key previous"
                if seen.pending
                else ""
            ),
            fix="check the pods with the label k8s-app=kube-dns in kube-system, and the kubeops_dns_* variables",
        )
    _record(client, record, pending=False)


def rolled_out(deployment: Mapping[str, Any]) -> bool:
    """Whether all replicas are current and available (pure)."""
    status, replicas = deployment.get("status") or {}, deployment["spec"]["replicas"]
    counts = {status.get(name, 0) for name in ("replicas", "updatedReplicas", "availableReplicas")}
    return bool(status.get("observedGeneration") == deployment["metadata"]["generation"] and counts == {replicas})


def _restart(client: ApiClient, timeout: float) -> bool:
    """CoreDNS would reload by itself within two minutes, but would not report a file that it rejects."""
    template = {"metadata": {"annotations": {RESTARTED: clock.now().isoformat()}}}
    client.patch(DEPLOYMENT + AS_KUBEADM, {"spec": {"template": template}})
    return not timeout or clock.until(lambda: bool((found := client.get(DEPLOYMENT)) and rolled_out(found)), timeout)


def _text(record: Record) -> str:
    return json.dumps(asdict(record), sort_keys=True)


def _record(client: ApiClient, record: Record, *, pending: bool, previous: str = "") -> None:
    data = {"record": _text(record), "pending": str(pending).lower(), **({"previous": previous} if previous else {})}
    if client.patch(object_path("configmaps", RECORD, NAMESPACE), {"data": data}, MERGE_PATCH) is None:
        client.create(object_path("configmaps", "", NAMESPACE), {"metadata": {"name": RECORD}, "data": data})
