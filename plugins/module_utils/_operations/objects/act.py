# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes the objects of a plan to the live cluster."""

from __future__ import annotations

import json
import os
import re
from collections.abc import Callable, Sequence
from itertools import groupby
from pathlib import Path

from ..._core import clock
from ..._core.errors import KubeopsError, LastingError
from ..._core.finding import counted
from ..._kube.api import CONFLICT, MERGE_PATCH
from . import model, probe, rules
from .model import Body, Item
from .plan import Plan

AS_MANAGER = "?fieldManager=kubeops-restore"
# Other errors may pass: a definition is not established yet, or a webhook's pods are still starting.
REJECTED = (400, 403, 413, 422)
ERRORS_SHOWN = 10
_NOT_ALLOCATED = re.compile(r"failed to allocate IP (\S+): |Invalid value: (\d+): provided port")


class Restore:
    """seconds: how long each stage retries. backup: the file for replaced objects."""

    def __init__(self, plan: Plan, seconds: float, backup: Path) -> None:
        self._plan, self._api, self._seconds, self._backup = plan, plan.live.api, seconds, backup
        self._unfinished: list[Item] = []
        self._errors: dict[model.Key, str] = {}
        self.warnings: list[str] = []

    def try_replacements(self) -> None:
        """Record the replacements that the API server would reject, such as those of immutable fields."""
        for item in self._plan.steps:
            if item.action == model.REPLACE:
                try:
                    self._replace(item, dry_run=True)
                except LastingError as error:
                    item.obstacle = error.seen
                except KubeopsError:
                    continue  # the real request is retried

    def run(self) -> None:
        """Carry out the plan. Workloads do not start without their data: a StatefulSet would create empty claims."""
        for rank, items in groupby(self._plan.steps, self._plan.rank):
            if self._errors and rank >= rules.WORKLOAD_RANK:
                break
            self._retry(list(items), self._carry_out)
        if not self._errors:
            live = probe.Live(self._api)
            self._retry(self._unfinished, lambda item: self._finish(item, live))
        if self._errors:
            raise KubeopsError(
                f"{counted(len(self._errors), 'object')} could not be restored, so the restore is incomplete",
                "; ".join(f"{key}: {text}" for key, text in list(self._errors.items())[:ERRORS_SHOWN]),
                "remove the cause, or leave them out with restore_objects_query; then run again to restore the rest",
                {"changed": True},
            )

    def _retry(self, items: Sequence[Item], action: Callable[[Item], None]) -> None:
        waiting = list(items)

        def done() -> bool:
            waiting[:] = [item for item in waiting if not self._settled(item, action)]
            return not waiting

        if not done() and len(waiting) == len(self._errors):  # after a lasting error, waiting does not help
            clock.until(done, self._seconds)

    def _settled(self, item: Item, action: Callable[[Item], None]) -> bool:
        try:
            action(item)
        except KubeopsError as error:
            self._errors[item.entry.key] = error.seen
            return isinstance(error, LastingError)
        self._errors.pop(item.entry.key, None)
        return True

    def _carry_out(self, item: Item) -> None:
        actions: dict[str, Callable[[Item], None]] = {
            model.CREATE: self._create,
            model.REPLACE: self._replace,
            model.REBIND: self._rebind,
            model.FINISH: self._unfinished.append,
        }
        actions[item.action](item)

    def _create(self, item: Item) -> None:
        """Owners are added later. They may not exist yet, and the garbage collector deletes objects with old UIDs."""
        key = item.entry.key
        original, body = self._plan.store.body(key), self._plan.wanted(key)
        unfinished = bool(rules.owners(original) or rules.managers(original))
        if unfinished:
            body["metadata"].setdefault("annotations", {})[model.UNFINISHED] = "true"
        try:
            self._post(item, body)
        except KubeopsError as error:
            if error.details.get("status") != CONFLICT:
                raise
            if (key.kind, key.name) == (model.ACCOUNT, "default"):  # Kubernetes has just generated an empty one
                self._send(item, "PATCH", item.entry.path, body)
            else:
                self.warnings.append(f"{key} appeared during the restore, and was not overwritten.")
        self._unfinished += [item] if unfinished else []

    def _post(self, item: Item, body: Body) -> None:
        """A Service's address may be outside the current range, or taken since the plan."""
        try:
            self._send(item, "POST", item.entry.collection, body)
        except LastingError as error:
            found = _NOT_ALLOCATED.search(error.seen) if item.entry.key.kind == model.SERVICE else None
            address = (found[1] or int(found[2])) if found else ""
            if not address or address not in rules.addresses(body):
                raise
            rules.reallocate(body, [address])
            self._post(item, body)
            self.warnings.append(f"{item.entry.key} cannot have {address} again, and got another.")

    def _replace(self, item: Item, *, dry_run: bool = False) -> None:
        current = self._current(item)
        body = rules.overwritten(current, self._plan.wanted(item.entry.key, current))
        if not dry_run:
            self._keep(current)
        self._send(item, "PUT", item.entry.path, body, "&dryRun=All" if dry_run else "")

    def _rebind(self, item: Item) -> None:
        current = self._current(item)
        current["spec"] = rules.portable(current)["spec"]
        self._send(item, "PUT", item.entry.path, current)
        self._unfinished.append(item)

    def _finish(self, item: Item, live: probe.Live) -> None:
        original, current = self._plan.store.body(item.entry.key), self._api.get(item.entry.path)
        if not current and rules.replaceable(original):
            return
        current = current or self._current(item)
        if model.UNFINISHED not in (current["metadata"].get("annotations") or {}):
            return
        owners = {owner["uid"]: owner for owner in (*live.owners(original), *rules.owners(current))}
        metadata = {
            "resourceVersion": current["metadata"]["resourceVersion"],
            "annotations": {model.UNFINISHED: None},
            "ownerReferences": list(owners.values()) or None,
        }
        if managers := rules.managers(original):
            metadata["managedFields"] = managers
        self._send(item, "PATCH", item.entry.path, {"metadata": metadata})

    def _current(self, item: Item) -> Body:
        current = self._api.get(item.entry.path)
        if not current:
            raise LastingError(f"{item.entry.key} is gone", "it was deleted during the restore")
        return current

    def _keep(self, body: Body) -> None:
        self._backup.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        self._backup.touch(mode=0o600)
        metadata = {name: value for name, value in body["metadata"].items() if name != "resourceVersion"}
        with self._backup.open("a", encoding="ascii") as file:
            file.write(json.dumps({**body, "metadata": metadata}) + "\n")
            file.flush()
            os.fsync(file.fileno())

    def _send(self, item: Item, method: str, path: str, body: Body, options: str = "") -> None:
        headers = {"Content-Type": MERGE_PATCH} if method == "PATCH" else {}
        response = self._api.request(f"{path}{AS_MANAGER}{options}", method, body, headers)
        if response.status not in range(200, 300):
            seen = f"HTTP {response.status}: {_reason(response.text, secret=item.entry.key.kind == model.SECRET)}"
            error = LastingError if response.status in REJECTED else KubeopsError
            raise error(f"the API server rejected {item.entry.key}", seen, details={"status": response.status})


def _reason(text: str, *, secret: bool) -> str:
    """Validation errors quote whole structures, and an admission policy may quote a Secret's value."""
    try:
        status = json.loads(text)
    except ValueError:
        return "no details"
    if secret:
        return f"{status.get('reason', 'rejected')} (the message about a Secret is hidden)"
    first_line = str(status.get("message", "")).partition("\n")[0]
    return re.sub(r"\{.*\}", "{...}", first_line)[:400]
