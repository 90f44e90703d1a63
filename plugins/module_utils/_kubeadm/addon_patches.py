# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Applies changed kubeadm patches to CoreDNS's Deployment and kube-proxy's DaemonSet.

One more patch annotates the workload with a hash of the user's patches. So kubeadm itself records what it has applied,
also in an upgrade, and a workload that never had patches is left alone.
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Collection, Mapping, Sequence
from pathlib import Path
from typing import Any

from .._core import clock, mappings
from .._core.errors import KubeopsError
from .._core.plan import Plan, Step, named_diff
from .._core.runner import Runner
from .._kube import api_object, workload
from .._kube.api import AS_KUBEADM, ApiClient
from . import addons, config

TARGETS = {addons.COREDNS: "corednsdeployment", addons.KUBE_PROXY: "kubeproxydaemonset"}
ANNOTATION = "kubeops.io/patches"
# kubeadm applies patches in the order of their names.
MARK = "zz-kubeops+merge.json"
# Annotations that restart pods. Their removal would do that again.
RESTARTS = ("kubeops.io/", "kubectl.kubernetes.io/")
ROLLOUT_SECONDS, SECONDS_PER_POD = 120.0, 20.0

Item = Mapping[str, Any]


def marks(patches: Mapping[str, str]) -> dict[str, str]:
    """The patches that record these patches (pure). Both are texts by file name."""
    found = {}
    for target in TARGETS.values():
        if own := sorted(patch for patch in patches.items() if patch[0].startswith(target)):
            digest = hashlib.sha256(json.dumps(own).encode()).hexdigest()[:16]
            found[target + MARK] = json.dumps({"metadata": {"annotations": {ANNOTATION: digest}}}) + "\n"
    return found


def plan(
    runner: Runner, api: ApiClient, names: Collection[str], files: Sequence[Item], documents: Sequence[config.Document]
) -> Plan:
    """Plan to replace the workloads of these add-ons that have other patches than these entries of managed_files."""
    steps, diffs = [], []
    for addon_object in (
        candidate for candidate in addons.OBJECTS if candidate.group == addons.APPS and candidate.addon in names
    ):
        live, patches = api.get(addon_object.path), _of_target(files, TARGETS[addon_object.addon])
        mark = _mark(json.loads(patches.get(TARGETS[addon_object.addon] + MARK, "{}")))
        if not live or not addons.by_kubeadm(live) or _mark(live) == mark or (patches and not mark):
            continue
        if patched := _due(runner, api, addon_object, live, documents):
            wanted = replacement(patched, live, scales=any("replicas" in text for text in patches.values()))
            data = {"path": addon_object.path, "live": live, "wanted": wanted}
            edits = ", ".join(name for fields in addons.manual_fields(live).values() for name in fields)
            reason = "its kubeadm patches have changed" + (f"; manual edits are replaced: {edits}" if edits else "")
            steps.append(Step("update", str(addon_object), reason, data))
            diffs.append(
                named_diff(str(addon_object), _shown(live), _shown(_put(api, addon_object.path, wanted, "&dryRun=All")))
            )
    return Plan(tuple(steps), diffs=tuple(diffs))


def _due(
    runner: Runner, api: ApiClient, addon_object: addons.Object, live: Item, documents: Sequence[config.Document]
) -> Item | None:
    """The patched workload. None if this kubeadm ignores the patches, or if they were applied without a mark."""
    patched: Item = addons.printed(runner, addon_object.addon, documents)[addon_object.kind]
    if _mark(live):
        return patched if _mark(patched) != _mark(live) else None
    bare = [{name: value for name, value in document.items() if name != "patches"} for document in documents]
    plain = addons.printed(runner, addon_object.addon, bare)[addon_object.kind]
    # The API server normalizes quantities and drops empty values.
    before, after = (_put(api, addon_object.path, item, "&dryRun=All") for item in (plain, patched))
    return patched if _mark(patched) and not is_applied(*map(_settings, (before, after, live))) else None


def _settings(item: Item) -> Item:
    annotations = {**(item["metadata"].get("annotations") or {}), ANNOTATION: ""}
    return {"labels": item["metadata"].get("labels"), "annotations": annotations, "spec": item["spec"]}


def is_applied(before: Any, after: Any, live: Any) -> bool:
    """Whether live has every difference between before and after (pure). It may have more fields, such as defaults."""
    if before == after:
        return True
    if isinstance(after, dict) and isinstance(live, dict):
        old = before or {}
        return all(is_applied(old.get(name), after.get(name), live.get(name)) for name in {*old, *after})
    if isinstance(after, list) and isinstance(live, list) and len(after) == len(live):
        return all(map(is_applied, before if len(before or ()) == len(after) else [None] * len(after), after, live))
    return bool(after == live)


def replacement(patched: Item, live: Item, *, scales: bool) -> Item:
    """The workload to store (pure). As kubeadm's EnsureDNSAddon, keep the replicas unless a patch scales them."""
    annotations = live["spec"]["template"]["metadata"].get("annotations") or {}
    restarts = {name: value for name, value in annotations.items() if name.startswith(RESTARTS)}
    kept: dict[str, Any] = {"template": {"metadata": {"annotations": restarts}}} if restarts else {}
    if "replicas" in live["spec"] and not scales:
        kept["replicas"] = live["spec"]["replicas"]
    return mappings.merge(patched, {"spec": kept})


def apply(api: ApiClient, step: Step) -> None:
    """Replace a workload. If it was healthy, wait for its rollout, and roll back if that fails."""
    path, live = step.data["path"], step.data["live"]
    _put(api, path, step.data["wanted"])
    pods = live.get("status", {}).get("desiredNumberScheduled", live["spec"].get("replicas", 0))
    seconds = ROLLOUT_SECONDS + SECONDS_PER_POD * pods
    if not workload.rolled_out(live) or clock.until(lambda: workload.rolled_out(api.get(path)), seconds):
        return
    pending = workload.pending(api.get(path) or live)
    metadata = {name: live["metadata"].get(name) for name in ("name", "namespace", "labels", "annotations")}
    _put(api, path, {**live, "metadata": metadata})
    raise KubeopsError(
        f"{step.target} did not become ready with the new patches within {seconds:g} s, and was rolled back",
        seen=pending,
        fix="find the cause with kubectl -n kube-system get events, and correct the patch in kubeops_patches",
    )


def _put(api: ApiClient, path: str, item: Item, query: str = "") -> Item:
    try:
        return api.send("PUT", path + AS_KUBEADM + query, item) or item
    except KubeopsError as error:
        if error.details.get("status") in (400, 422):
            error.fix = "correct the patch in kubeops_patches"
        raise


def _of_target(files: Sequence[Item], target: str) -> dict[str, str]:
    return {name: file["content"] for file in files if (name := Path(file["path"]).name).startswith(target)}


def _mark(item: Item) -> str:
    return api_object.annotation(item, ANNOTATION)


def _shown(item: Item) -> str:
    return json.dumps({"patches": _mark(item), "spec": item["spec"]}, indent=2, sort_keys=True) + "\n"
