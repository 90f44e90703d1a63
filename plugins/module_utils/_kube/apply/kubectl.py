# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads, dry-runs and applies objects with kubectl.

The API client needs each object's URL path. For the arbitrary kinds of a manifest, kubectl finds it through API
discovery. It also supports every authentication method of a kubeconfig.

Server-side apply: https://kubernetes.io/docs/reference/using-api/server-side-apply/
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

from ..._core import clock
from ..._core.errors import KubeopsError, LastingError, Refusal
from ..._core.runner import Runner
from ..api import FIX_MANAGER
from .objects import Key, Object, as_list, custom_kinds, from_answer, key, prerequisites

# kubectl's errors when an API server has just started or etcd is busy. All calls here are safe to retry.
BUSY = ("Unable to connect", "connection refused", "unable to handle the request", "etcdserver: ", "EOF")
# kubectl wait fails while a new definition's conditions are null (kubectl's pkg/cmd/wait/condition.go).
NO_CONDITIONS = ".status.conditions accessor error"


@dataclass(frozen=True)
class Kubectl:
    """One cluster, one field manager. timeout is in seconds, for each request. server: instead of the kubeconfig's."""

    runner: Runner
    kubeconfig: str
    field_manager: str = "kubeops"
    force_conflicts: bool = False
    timeout: int = 60
    server: str = ""

    def live(self, items: Iterable[Object], *, managed_fields: bool = False) -> dict[Key, Object]:
        """Return the objects that exist. Custom resources are queried only if their definition exists."""
        wanted = list(items)
        defined, options = custom_kinds(wanted), ["--show-managed-fields"] if managed_fields else []
        custom = [item for item in wanted if (key(item).group, key(item).kind) in defined]
        found = self._get([item for item in wanted if item not in custom], *options)
        known = [item for item in custom if defined[key(item).group, key(item).kind] in found]
        return {**found, **self._get(known, *options)}

    def dry_run(self, items: Iterable[Object]) -> dict[Key, Object]:
        """The objects as the server would store them, defaults and admission included."""
        return self._apply(items, "--dry-run=server")

    def apply(self, items: Iterable[Object]) -> None:
        """Namespaces and definitions first, since the others need them."""
        wanted = list(items)
        first = prerequisites(wanted)
        self._apply(first)
        definitions = [item for item in first if item["kind"] == "CustomResourceDefinition"]
        if definitions:
            self._run("wait", "--for=condition=Established", f"--timeout={self.timeout}s", stdin=definitions)
        self._apply([item for item in wanted if item not in first])

    def delete(self, items: Iterable[Object]) -> None:
        """Delete the objects, ignoring those that are already gone."""
        self._run("delete", "--ignore-not-found", stdin=items)

    def _get(self, items: list[Object], *options: str) -> dict[Key, Object]:
        if not items:
            return {}
        return from_answer(self._run("get", "--ignore-not-found", "--output=json", *options, stdin=items))

    def _apply(self, items: Iterable[Object], *options: str, forced: bool = False) -> dict[Key, Object]:
        wanted = list(items)
        if not wanted:
            return {}
        manager = [f"--field-manager={self.field_manager}"]
        force = ["--force-conflicts"] if forced or self.force_conflicts else []
        try:
            answer = self._run("apply", "--server-side", "--output=json", *manager, *force, *options, stdin=wanted)
        except KubeopsError as error:
            if "conflict" not in error.seen:
                raise
            if not force and self._conflicts_only_with_fixes(wanted):
                return self._apply(wanted, *options, forced=True)
            raise Refusal(
                "other field managers own fields that the manifest sets differently",
                seen=error.seen,
                fix="copy their values into the manifest, or overwrite them with -e cni_force_conflicts=true for the "
                "pod network or -e addons_force_conflicts=true for add-ons (the module's option force_conflicts)",
                rule="apply.conflict",
            ) from error
        return from_answer(answer)

    def _conflicts_only_with_fixes(self, items: list[Object]) -> bool:
        """Whether a forced apply would take no field from anyone but FIX_MANAGER."""
        live = self.live(items, managed_fields=True)
        entries = (entry for item in live.values() for entry in item["metadata"].get("managedFields", ()))
        if not any(entry.get("manager") == FIX_MANAGER for entry in entries):
            return False
        existing = [item for item in items if key(item) in live]
        forced = self._apply(existing, "--dry-run=server", "--show-managed-fields", forced=True)
        return all(self._of_others(live[name]) == self._of_others(item) for name, item in forced.items())

    def _of_others(self, item: Object) -> list[Object]:
        """The entries of managedFields, except those of the status, which may change at any time."""
        own = ((self.field_manager, "Apply"), (FIX_MANAGER, "Update"))
        return [
            entry
            for entry in item["metadata"].get("managedFields", ())
            if (entry.get("manager"), entry.get("operation")) not in own and entry.get("subresource") != "status"
        ]

    def _run(self, verb: str, *options: str, stdin: Iterable[Object]) -> str:
        connection = [f"--kubeconfig={self.kubeconfig}", f"--request-timeout={self.timeout}s"]
        connection += [f"--server={self.server}"] if self.server else []
        argv = ["kubectl", verb, "--filename=-", *connection, *options]
        documents = as_list(stdin)

        def ask() -> str:
            try:
                return self.runner.run(argv, stdin=documents, timeout=4.0 * self.timeout).stdout
            except KubeopsError as error:
                if any(sign in error.seen for sign in (*BUSY, NO_CONDITIONS)):
                    raise
                raise LastingError(error.what, error.seen, error.fix, error.details) from error

        return clock.watch(ask, lambda _answer: True, self.timeout)
