# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Observes a Helm release, plans its change, carries it out and verifies it."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from ....module_utils._core.errors import KubeopsError
from ....module_utils._core.plan import Plan, Step, named_diff
from ....module_utils._kube import api_object, argo_cd
from ....module_utils._kube.api import FIX_MANAGER, METADATA, object_path
from ....module_utils._kube.apply.objects import Object, key
from ..._run import api_session
from ..._run.api_session import Session
from ..._run.control_plane import ControlPlanes
from . import diff, helm, release
from .chart import Chart
from .redact import Redactor
from .release import Package, Release

METADATA_OR_ALL = f"{METADATA},application/json"
# They are deleted when they have finished.
TRANSIENT = ("Job", "Pod")
UNKNOWN_KIND = re.compile(r'no matches for kind \\?"(\w+)')
# Parts of helm's messages, and what to do about them.
FIXES = {
    helm.UNREACHABLE: "check the load on the controller and the control plane, and run again",
    "invalid ownership metadata": "another release or a manifest has installed these objects. Keep managing them that "
    "way: turn them off in values, or do not list the chart. For Cilium, keep cni_manifest or set kubeops_cni to none",
    "Apply failed with": "another field manager owns these fields. Put its settings into values, or overwrite them "
    "with -e addons_force_conflicts=true (for Cilium, -e cni_force_conflicts=true)",
    "no matches for kind": "install the CustomResourceDefinitions first, with an earlier entry of kubeops_extra_addons",
}


@dataclass(frozen=True)
class Options:
    """timeout: seconds to wait for pods. force: overwrite fields of other field managers.

    guard: raises a Refusal if the installed release must not be changed. wait: until the pods are ready.
    trusts_others: a revision that others created needs no upgrade if its version and values match.
    """

    timeout: int
    force: bool = False
    check_mode: bool = False
    guard: Callable[[Release], None] | None = None
    wait: bool = True
    trusts_others: bool = False


def ensure(planes: ControlPlanes, chart: Chart, package: Package | None, options: Options) -> Plan:
    """Plan, and act unless in check mode. Without a package, the release is removed.

    The data of an upgrade's step has the previous values, and as restarted the DaemonSets whose pod template changes.
    """
    with api_session.opened(planes, helm.longest(options.timeout) + helm.SECONDS) as session:
        return Deployment(session, chart, options).ensure(package)


def installed(planes: ControlPlanes, chart: Chart) -> Release | None:
    """The release with the chart's name and namespace."""
    with api_session.opened(planes, helm.SECONDS) as session:
        return Deployment(session, chart, Options(0)).installed()


def installation(chart: Chart, package: Package, objects: list[Object]) -> Plan:
    """The plan for a new release. Its diff has only the names of the objects."""
    step = Step("install", chart.release, f"{package.name} {package.version} is not installed")
    return Plan((step,), diffs=tuple(diff.between(chart.release, [], objects, str)))


class Deployment:
    """One release in one cluster."""

    def __init__(self, session: Session, chart: Chart, options: Options) -> None:
        self._session, self._chart, self._options = session, chart, options
        self._live = self._observe()
        self._redact = Redactor(chart.values, self._live.values if self._live else {})
        self._helm = helm.Helm(session, chart, self._redact, options.timeout, options.force)

    def ensure(self, package: Package | None) -> Plan:
        """Plan, and act unless in check mode."""
        plan = self._plan(package) if package else self._plan_removal()
        if plan.changed and not self._options.check_mode:
            try:
                self._act(package)
            except KubeopsError as error:
                fix = (
                    f"kubectl --namespace {self._chart.namespace} get pods,events shows what is not ready. Correct the "
                    "cause, or restore the previous version and values in the inventory, and run again"
                )
                raise _with_fix(error, fix) from error
        return plan

    def _observe(self) -> Release | None:
        secrets = object_path("secrets", "", self._chart.namespace)
        selected = f"{secrets}?labelSelector=owner%3Dhelm,name%3D{self._chart.name}"
        listed = (self._session.request(selected, accept=METADATA_OR_ALL.format("List")) or {}).get("items") or ()
        newest = max((int(record["metadata"]["labels"]["version"]) for record in listed), default=0)
        secret = self._session.request(self._record(newest)) if newest else None
        return release.from_secret(secret) if secret else None

    def _record(self, revision: int) -> str:
        return object_path("secrets", f"sh.helm.release.v1.{self._chart.name}.v{revision}", self._chart.namespace)

    def installed(self) -> Release | None:
        """helm uninstall --keep-history leaves a record."""
        return self._live if self._live and self._live.status != release.UNINSTALLED else None

    def _plan_removal(self) -> Plan:
        live = self.installed()
        if live is None:
            return Plan()
        before = helm.objects(self._chart, live.manifest)
        self._refuse_argo_cd(before)
        kept = [item for item in before if api_object.annotation(item, "helm.sh/resource-policy") == "keep"]
        diffs = diff.between(self._chart.release, before, kept, self._redact)
        return Plan((Step("uninstall", self._chart.release, "its state is absent"),), diffs=tuple(diffs))

    def _plan(self, package: Package) -> Plan:
        chart, live = self._chart, self.installed()
        if live is None:
            rendered = self._render(package)
            self._refuse_argo_cd(rendered)  # helm would adopt the objects of a release whose Secrets were deleted
            return installation(chart, package, rendered)
        release.refuse_unsafe(chart, package, live)
        before = helm.objects(self._chart, live.manifest)
        reason = release.difference(chart, package, live)
        missing = [] if reason else [item for item, __, found in self._in_cluster(before) if found is None]
        if not reason and not missing and (live.ours or self._options.trusts_others):
            return Plan()
        self._refuse_argo_cd(before)
        present, after = [item for item in before if item not in missing], self._render(package)
        diffs = diff.between(chart.release, present, after, self._redact)
        if missing:
            reason = f"objects are missing: {', '.join(str(key(item)) for item in missing)}"
        elif not reason and diffs:  # a revision from helm itself has no checksum to compare
            reason = "the rendered objects differ"
        if reason and self._options.guard:
            self._options.guard(live)
        values = diff.fields(live.values, chart.values, self._redact)
        diffs += [named_diff(f"{chart.release}, values", *values)] if any(values) else []
        data = {"values": live.values, "restarted": _restarted(present, after)}
        return Plan((Step("upgrade", chart.release, reason, data),), diffs=tuple(diffs)) if reason else Plan()

    def _render(self, package: Package) -> list[Object]:
        """A dry run fails for a pending release, and for kinds whose definitions are not installed yet."""
        try:
            if not (self._live and self._live.pending):
                return helm.objects(self._chart, self._helm.dry_run(package))
        except KubeopsError as error:
            if not UNKNOWN_KIND.search(error.seen):
                raise _with_fix(error, "correct the chart's values") from error
        version = (self._session.request("/version") or {})["gitVersion"]
        groups = (self._session.request("/apis") or {})["groups"]
        served = ",".join(served_version["groupVersion"] for group in groups for served_version in group["versions"])
        return helm.objects(
            self._chart, helm.template(self._chart, package, version, "--no-hooks", f"--api-versions={served}")
        )

    def _refuse_argo_cd(self, objects: list[Object]) -> None:
        argo_cd.refuse([str(key(item)) for item, __, found in self._in_cluster(objects) if argo_cd.manages(found)])

    def _in_cluster(self, objects: list[Object]) -> Iterator[tuple[Object, str, Object | None]]:
        """Each object with its path and its live metadata; None if it does not exist."""
        served: dict[str, Mapping[str, Any]] = {}
        for item in (candidate for candidate in objects if candidate["kind"] not in TRANSIENT):
            version = item["apiVersion"]
            group = "" if version == "v1" else version
            if version not in served:
                listed = (self._session.request(f"/apis/{group}" if group else "/api/v1") or {}).get("resources") or ()
                served[version] = {entry["kind"]: entry for entry in listed if "/" not in entry["name"]}
            resource = served[version].get(item["kind"])
            if resource is None:
                yield item, "", None
                continue
            namespace = (item["metadata"].get("namespace") or self._chart.namespace) if resource["namespaced"] else ""
            path = object_path(resource["name"], key(item).name, namespace, group)
            yield item, path, self._session.request(path, accept=METADATA_OR_ALL.format(""))

    def _disown_fixes(self, objects: list[Object]) -> None:
        """A field without a manager causes no conflict. helm could only force those of all managers at once."""
        for __, path, found in self._in_cluster(objects):
            entries = found["metadata"].get("managedFields", []) if found else []
            others = [entry for entry in entries if entry.get("manager") != FIX_MANAGER]
            if others != entries:
                self._session.patch(path, {"metadata": {"managedFields": others}})

    def _act(self, package: Package | None) -> None:
        if package is None:
            self._helm.uninstall()
            return
        revision = self._live.revision + 1 if self._live else 1
        if self._live and self._live.pending:
            # An interrupted run left this record, and helm refuses to continue. The objects stay, and are reused.
            revision = self._live.revision
            self._session.request(self._record(revision), "DELETE")
        self._disown_fixes(helm.objects(self._chart, self._live.manifest) if self._live else [])
        self._helm.upgrade(package, release.labels(package, revision), self._options.wait)
        after = self._observe()
        left = release.difference(self._chart, package, after) if after else "the release does not exist"
        if left:
            raise KubeopsError(f"{self._chart.release} differs from the inventory right after its deployment", left)


def _restarted(before: list[Object], after: list[Object]) -> set[str]:
    old, new = (
        {key(item): (item.get("spec") or {}).get("template") for item in objects if item["kind"] == "DaemonSet"}
        for objects in (before, after)
    )
    return {daemon_set.name for daemon_set in old.keys() & new.keys() if old[daemon_set] != new[daemon_set]}


def _with_fix(error: KubeopsError, default: str) -> KubeopsError:
    fix = next((fix for sign, fix in FIXES.items() if sign in error.seen), default)
    return KubeopsError(error.what, error.seen, error.fix or fix)
