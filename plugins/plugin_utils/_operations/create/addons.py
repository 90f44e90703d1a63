# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Add-ons: built-in manifests with pinned images, and the user's own manifests, objects and Helm charts."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml

from ....module_utils._core.errors import KubeopsError, Refusal
from ....module_utils._core.plan import Plan
from ....module_utils._kube import workload
from ....module_utils._kube.apply import plan as apply_plan
from ....module_utils._kube.apply.objects import as_list, key
from ..._plan.decide import CLUSTER
from ..._plan.sources import of_results
from ..._run.control_plane import PATIENCE_SECONDS, ControlPlanes
from ..._run.host import ROLES, Host
from ..._run.inputs import Result
from ..._run.step import COLLECTION, Steps, on_demand, procedure
from ..charts import chart as charts
from ..charts import deploy, helm, source
from ..charts.chart import ABSENT, PRESENT, Chart
from ..charts.release import Package
from . import bundle_files, hardening
from .pod_network_manifest import load, parse

VARIABLE = "kubeops_extra_addons"
APPLY = f"{COLLECTION}kube_apply"
SOURCES = ("chart", "manifest", "objects")
# Of an entry that is not a chart, besides name and state.
KEYS = {"manifest": ("manifest", "sha256"), "objects": ("objects",)}
# Removing a manifest leaves these, because deleting them would delete other objects or data.
KEPT = ("Namespace", "CustomResourceDefinition", "PersistentVolume", "PersistentVolumeClaim")
UNKNOWN_NAMESPACE = re.compile(r'namespaces "([^"]+)" not found')
FILES = ROLES / "addons" / "files"
# The image names in the built-in manifests, which are also those of their pins.
IMAGES = ("dns-autoscaler", "kube-state-metrics", "metrics-server", "node-problem-detector")
UNVERIFIED = "--kubelet-insecure-tls"
WORKLOADS = tuple(workload.KINDS)


@dataclass(frozen=True)
class Batch:
    """What one step applies or removes: a chart, or the objects of consecutive manifests."""

    names: tuple[str, ...]
    absent: bool
    chart: Chart | None = None
    entries: tuple[Mapping[str, Any], ...] = ()


def batches(wanted: Any) -> list[Batch]:
    """Removals in reverse order, then the other add-ons in order. Raises Refusal for an invalid entry."""
    single = [_batch(entry) for entry in ([wanted] if isinstance(wanted, (str, Mapping)) else wanted or ())]
    releases = Counter(batch.chart.release for batch in single if batch.chart)
    for name in (name for name, count in releases.items() if count > 1):
        raise Refusal(f"{VARIABLE} lists the {name} twice", fix="keep one entry for each release", rule="addons")
    found = [batch for batch in reversed(single) if batch.absent]
    for batch in (batch for batch in single if not batch.absent):
        if found and not (batch.chart or found[-1].chart or found[-1].absent):
            found[-1] = Batch((*found[-1].names, *batch.names), False, entries=(*found[-1].entries, *batch.entries))
        else:
            found.append(batch)
    return found


def _batch(wanted: Any) -> Batch:
    entry = wanted if isinstance(wanted, Mapping) else {"name": wanted}
    name, sources = str(entry.get("name") or ""), [field for field in SOURCES if entry.get(field)]
    if sources == ["chart"] or (entry.get("state") == ABSENT and entry.get("namespace") and not sources):
        where, values = f"{VARIABLE}, {name}", charts.plain(entry.get("values"))
        chart = charts.parse(
            {**entry, "values": charts.read_values(values, where) if isinstance(values, str) else values}, where
        )
        return Batch((name,), chart.state == ABSENT, chart)
    built_in = name in IMAGES and set(entry) <= {"name", "state"}
    if not name or not (len(sources) == 1 or built_in):
        # The values of an entry may be secret.
        keys = f" with the keys {', '.join(map(str, entry))}" if isinstance(wanted, Mapping) else ""
        raise Refusal(
            "Unknown or incomplete add-on",
            f"{VARIABLE} contains {name or 'an entry'}{keys}",
            f"use one of {', '.join(sorted(IMAGES))}, or set name and exactly one of {', '.join(SOURCES)}",
            rule="addons",
        )
    known = ("name", "state", *KEYS.get(sources[0], ())) if sources else entry
    for other in (
        field for field in entry if field not in known and (entry[field] or field not in (*SOURCES, "sha256"))
    ):
        fix = f"use only {', '.join(known)}" + ("; set it in the objects' metadata" if other == "namespace" else "")
        raise Refusal(f"Invalid add-on in {VARIABLE}, {name}", f"unknown key {other}", fix, rule="addons")
    if entry.get("state", PRESENT) not in (PRESENT, ABSENT):
        seen = f"state is {entry['state']!r}"
        raise Refusal(f"Invalid add-on in {VARIABLE}, {name}", seen, f"use {PRESENT} or {ABSENT}", rule="addons")
    return Batch((name,), entry.get("state") == ABSENT, entries=(entry,))


def plan(host: Host) -> dict[str, Any]:
    """Load and verify every add-on before the first change. Return the batches, with the workloads to wait for."""
    found, wanted = [], batches(host["kubeops_extra_addons"])
    _verify_charts(host, [batch.chart for batch in wanted if batch.chart])
    for batch in wanted:
        items = objects(host, batch)
        found.append({"label": ", ".join(batch.names), "workloads": [] if batch.absent else workloads(items)})
    return {"batches": found}


def _verify_charts(host: Host, wanted: Iterable[Chart]) -> None:
    """One run prints all missing checksums."""
    unpinned: dict[str, Path] = {}
    for chart in wanted:
        helm.major()
        try:
            _package(host, chart)
        except source.Unpinned as refusal:
            unpinned.update(refusal.archives)
    if unpinned:
        raise source.Unpinned(unpinned)


def changes(_host: Host, *, compared: Result) -> dict[str, Any]:
    """The plan to approve, from a dry run of every batch."""
    found = (change for result in compared.get("results", ()) for change in of_results("addons", {CLUSTER: result}))
    return {"changes": [change.as_dict() for change in found]}


def workloads(items: Iterable[Mapping[str, Any]]) -> list[dict[str, str]]:
    """The workloads that must become ready."""
    return [
        {"kind": item["kind"], "name": key(item).name, "namespace": key(item).namespace}
        for item in items
        if item["kind"] in WORKLOADS and item["apiVersion"] == workload.APPS
    ]


def rollout(host: Host) -> dict[str, Any]:
    """Options of nodes_ready. The task names the workloads."""
    return {"nodes": [], "timeout": host["addons_timeout"]}


def require_rolled_out(host: Host, found: Mapping[str, Any]) -> None:
    """Raise KubeopsError if nodes_ready has found an incomplete rollout."""
    if found["not_ready"]:
        raise KubeopsError(
            f"an add-on is not ready after {host['addons_timeout']} s",
            "; ".join(f"{name}: {reason}" for name, reason in found["not_ready"].items()),
            "kubectl describe pods in that namespace shows why. Correct the cause, or raise addons_timeout, then run "
            "again",
        )


def apply(planes: ControlPlanes, host: Host, options: Mapping[str, Any]) -> dict[str, Any]:
    """Apply or remove the batch whose index is in the options."""
    index = int(options["batch"])
    batch = batches(host["kubeops_extra_addons"])[index]
    if batch.chart:
        settings = deploy.Options(int(host["addons_timeout"]), host.yes("addons_force_conflicts"), planes.check_mode)
        return deploy.ensure(planes, batch.chart, _package(host, batch.chart), settings).as_result()
    items = [item for item in objects(host, batch) if not (batch.absent and item["kind"] in KEPT)]
    arguments = {"state": ABSENT if batch.absent else PRESENT, "force_conflicts": host["addons_force_conflicts"]}
    # In check mode, earlier batches have not created their definitions and namespaces.
    return _apply_objects(planes, items, arguments, lenient=batch.absent or (planes.check_mode and index > 0))


def _apply_objects(
    planes: ControlPlanes, items: list[dict[str, Any]], arguments: Mapping[str, Any], lenient: bool
) -> dict[str, Any]:
    """lenient: objects of an unknown kind or in a missing namespace are not an error; they just do not exist."""
    if not items:
        return Plan().as_result()
    name, result = planes.run(APPLY, {**arguments, "content": as_list(items)}, patience=PATIENCE_SECONDS)
    seen = str(result.get("seen", "")) if lenient and result.get("failed") else ""
    kinds, namespaces = deploy.UNKNOWN_KIND.findall(seen), UNKNOWN_NAMESPACE.findall(seen)
    missing = [item for item in items if item["kind"] in kinds or key(item).namespace in namespaces]
    if not missing:
        return {**result, "control_plane": name}
    result = _apply_objects(planes, [item for item in items if item not in missing], arguments, lenient)
    if result.get("failed") or arguments["state"] == ABSENT:
        return result
    new = apply_plan.make(missing, {}, {}).as_result()
    diff = {side: result["diff"][side] + new["diff"][side] for side in ("before", "after")}
    return {**result, "changed": True, "plan": [*result["plan"], *new["plan"]], "diff": diff}


def _package(host: Host, chart: Chart) -> Package | None:
    offline = host.get("kubeops_package_source") == "bundle"
    return None if chart.state == ABSENT else source.package(chart, host["kubeops_bundle"], host.find, offline)


def objects(host: Host, batch: Batch) -> list[dict[str, Any]]:
    """The objects of a batch's manifests."""
    return [item for entry in batch.entries for item in _of(host, entry)]


def _of(host: Host, given: Mapping[str, Any]) -> Iterable[dict[str, Any]]:
    if given.get("objects"):
        return _inline(given)
    if not given.get("manifest"):
        return pinned(host, yaml.safe_load((FILES / f"{given['name']}.yml").read_text(encoding="utf-8"))["items"])
    origin = str(given["manifest"])
    bundle = Path(host["kubeops_bundle"]).expanduser()
    try:
        return parse(load(origin, str(given.get("sha256") or ""), bundle), origin)
    except KubeopsError as error:
        what = f"{VARIABLE}, {given['name']}: {error.what}"
        raise KubeopsError(what, _named(error.seen), _named(error.fix), error.details) from error


def _inline(given: Mapping[str, Any]) -> list[dict[str, Any]]:
    found = charts.plain(given["objects"])
    if not isinstance(found, list) or not all(map(_is_object, found)):
        fix = "write a list of Kubernetes objects, each with apiVersion, kind and metadata.name"
        raise Refusal(f"Invalid objects in {VARIABLE}, {given['name']}", fix=fix, rule="addons")
    return found


def _is_object(item: Any) -> bool:
    named = isinstance(item, dict) and isinstance(item.get("metadata"), dict) and item["metadata"].get("name")
    return bool(named and item.get("apiVersion") and item.get("kind"))


def _named(text: str) -> str:
    """Replace the pod network's variable names in a message with the keys of an add-on."""
    return text.replace("cni_manifest_sha256", "its sha256").replace("cni_manifest", "its manifest")


def pinned(host: Host, found: Iterable[dict[str, Any]]) -> Iterator[dict[str, Any]]:
    """Set the pinned images, and whether metrics-server verifies kubelet certificates."""
    for item in found:
        if item["kind"] in WORKLOADS:
            for container in item["spec"]["template"]["spec"]["containers"]:
                name = container["image"]
                container["image"] = image(host, name)
                if name == "metrics-server" and not hardening.serving_certificates(host):
                    container["args"].append(UNVERIFIED)
        yield item


def image(host: Host, name: str) -> str:
    """The full image reference."""
    pinned = bundle_files.image(host, name)
    if not host["kubeops_image_repository"]:
        fix = "set kubeops_image_repository to your mirror, or remove its line"
        raise Refusal(f"The image repository of {name} has no value", fix=fix, rule="addons")
    reference = f"{host['kubeops_image_repository']}/{pinned.image.partition('/')[2]}"
    return f"{reference}@sha256:{pinned.sha256}" if host.yes("addons_image_digests") else reference


STEPS: Steps = {
    "addons": procedure("addons", apply),
    "addons_rollout": on_demand("addons", "nodes_ready", rollout, refuse=require_rolled_out),
}
