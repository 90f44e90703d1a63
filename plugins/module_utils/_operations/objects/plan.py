# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares a snapshot's objects with the live cluster, and decides what to do with each. Changes nothing."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from ..._core.errors import KubeopsError
from ..._core.finding import some
from ..._kube.api import object_path
from . import model, operators, probe, rules
from .model import Body, Entry, Item, Key, key_of, kind_of
from .references import SOURCES, References
from .store import Store

FIELDS_SHOWN = 6
TERMINATING = "it is still being deleted; wait until it is gone"


class Plan:
    """items: the chosen objects, and those that they need. new: selected objects that are only in the cluster."""

    def __init__(self, store: Store, live: probe.Live, chosen: Sequence[Entry], *, overwrite: bool) -> None:
        self.store, self.live, self._overwrite = store, live, overwrite
        self.items: dict[Key, Item] = {}
        self.new: list[Key] = []
        self._emptied: set[Key] = set()
        self._without_source: set[Key] = set()
        # Objects that are skipped because a controller creates them again.
        self._generated: set[Key] = set()
        self._references = References(store.kinds)
        self._compare_all(chosen)
        self._leave_to_operators()
        for item in self._created():
            self._add_dependencies(item)
        for item in self._created():
            item.notes += self._losses(self.store.body(item.entry.key))
        for item in self.items.values():
            if item.action in (model.CREATE, model.REPLACE):
                item.notes += self._dangling(item.entry.key)

    @property
    def steps(self) -> list[Item]:
        """The items with an action, in order. Services that need a new address follow those that keep theirs."""
        due = (item for item in self.items.values() if item.action)
        return sorted(due, key=lambda item: (self.rank(item), bool(item.notes), item.entry.key))

    def rank(self, item: Item) -> int:
        """Return the item's stage in the restore."""
        return rules.rank(item.entry.key.kind, custom=item.entry.definition in self.store.entries)

    def wanted(self, key: Key, current: Body | None = None) -> Body:
        """Return the object as it can be restored, without its owners. current: the live object."""
        body = rules.portable(self.store.body(key))
        if key.kind == model.SERVICE:
            rules.reallocate(body, self._taken(body), current)
        if key in self._emptied:
            del body["spec"]["volumeName"]
        if key in self._without_source:
            body["spec"] = {name: value for name, value in body["spec"].items() if name not in SOURCES}
        if key.kind == model.VOLUME and not current and (reference := body["spec"].get("claimRef")):
            # A claim that has outlived its volume accepts only a volume with the claim's UID.
            claim = self.live.api.get(object_path("persistentvolumeclaims", reference["name"], reference["namespace"]))
            if claim and claim["spec"].get("volumeName") == key.name:
                reference["uid"] = claim["metadata"]["uid"]
        return body

    def exported(self) -> Iterator[Body]:
        """Yield the objects that a restore would write, with references to the owners that exist."""
        for item in self.steps:
            if item.action in (model.CREATE, model.REPLACE):
                current = self.live.api.get(item.entry.path) if item.action == model.REPLACE else None
                body = self.wanted(item.entry.key, current)
                if owners := self.live.owners(self.store.body(item.entry.key)):
                    body["metadata"]["ownerReferences"] = owners
                yield body

    def _created(self) -> list[Item]:
        return [item for item in self.items.values() if item.action == model.CREATE]

    def _compare_all(self, chosen: Sequence[Entry]) -> None:
        waiting, selection = {entry.key: entry for entry in chosen}, self.store.selection
        for kind, (version, resource, namespaced) in self.store.covered.items():
            namespaces = selection.namespaces if namespaced else ()
            for current in probe.objects(self.live.api, version, resource, kind, namespaces):
                key = key_of(current)
                if key in waiting and waiting[key].version == version:
                    self.items[key] = self._compare(waiting.pop(key), current)
                elif key not in self.store.entries and selection.matches(current) and not rules.generated(current, {}):
                    self.new.append(key)
        for key, entry in waiting.items():
            listed = entry.version == self.store.covered[key.kind][0]
            self.items[key] = self._compare(entry, None if listed else self.live.api.get(entry.path))

    def _compare(self, entry: Entry, current: Body | None) -> Item:
        body = self.store.body(entry.key)
        if rules.generated(body, self.store.body(entry.key._replace(kind=model.SERVICE))):
            self._generated.add(entry.key)
            return Item(entry, model.SKIPPED)
        if current and not rules.terminating(current):
            return self._compare_existing(entry, current)
        if reason := rules.obsolete(body):
            return Item(entry, model.SKIPPED, notes=[reason])
        return Item(entry, model.MISSING, model.CREATE, obstacle=TERMINATING if current else "")

    def _compare_existing(self, entry: Entry, current: Body) -> Item:
        if model.UNFINISHED in (current["metadata"].get("annotations") or {}):
            return Item(entry, model.DIFFERS, model.FINISH, ["an interrupted run created it"])
        fields = list(rules.differences(self.wanted(entry.key, current), rules.portable(current)))
        if not fields:
            return Item(entry, model.SAME)
        item = Item(entry, model.DIFFERS, notes=[some(fields, FIELDS_SHOWN)])
        if entry.key.kind == model.CLAIM and "spec.volumeName" in fields:
            item.obstacle = self._without_its_data(entry.key)
        if self._overwrite and entry.key.kind in (model.VOLUME, model.CLAIM):
            item.notes.append("volumes and claims are never overwritten")
        elif self._overwrite:
            item.action = model.REPLACE
        return item

    def _without_its_data(self, claim: Key) -> str:
        """A GitOps controller or a StatefulSet creates a deleted claim again, and that gets an empty volume."""
        name = self.store.body(claim)["spec"].get("volumeName")
        volume = self.live.api.get(object_path("persistentvolumes", name)) if name else None
        if not (volume and rules.retained(volume) and _holder(volume) == claim):
            return ""
        return (
            f"it was created again without its data, which is in the retained volume {name}. Save what has been "
            "written since, stop its pods and whatever creates it, and delete the claim"
        )

    def _leave_to_operators(self) -> None:
        """Skip custom resources that have finished, or that their controller creates. Asking for one by name wins."""
        selection, controlled = self.store.selection, []
        for item in (candidate for candidate in self._created() if candidate.entry.definition in self.store.entries):
            body = self.store.body(item.entry.key)
            if operators.has_result(body):
                item.notes.append("it loses the result in its status, so it may run again")
            if selection.kinds and item.entry.key.name in selection.names:
                continue
            if operators.finished(body):
                _skip(item, rules.FINISHED)
            elif owner := operators.controller(body):
                controlled.append((item, owner, bool(body["metadata"].get("finalizers"))))
        while left := [pair for pair in controlled if pair[0].action and self._is_left(*pair)]:
            for item, owner, __ in left:
                self._generated.add(item.entry.key)
                _skip(item, f"it is left to its controller, {owner['kind']} {owner['name']}")

    def _is_left(self, item: Item, owner: Body, finalized: bool) -> bool:
        """An object with a finalizer may be the only record of something outside the cluster, such as a disk."""
        namespace = item.entry.key.namespace
        planned = self._planned(owner, namespace)
        if planned and planned.state == model.SKIPPED:
            return True
        return not finalized and bool(planned or self.live.owner_uid(owner, namespace))

    def _planned(self, owner: Body, namespace: str) -> Item | None:
        key = Key(kind_of(owner["apiVersion"], owner["kind"]), namespace, owner["name"])
        return self.items.get(key) or self.items.get(key._replace(namespace=""))

    def _add_dependencies(self, item: Item) -> None:
        entry = item.entry
        namespace = self._require(Key(model.NAMESPACE, "", entry.key.namespace))
        if namespace and namespace.state == model.SKIPPED:
            item.obstacle = "its namespace was being deleted when the snapshot was taken; use an older snapshot"
        definition = self._require(entry.definition)
        if not (definition and definition.action) and entry.key.kind not in self.live.kinds(entry.version):
            item.obstacle = f"the cluster does not serve it in {entry.version}; export it, and convert it"
        if entry.key.kind == model.CLAIM and (volume := self.store.body(entry.key)["spec"].get("volumeName")):
            self._add_volume(item, Key(model.VOLUME, "", volume))

    def _require(self, key: Key) -> Item | None:
        """Add an object that is not selected. It is created if it is missing, but never overwritten."""
        if key not in self.items and key in self.store.entries:
            entry = self.store.entries[key]
            item = self.items[key] = self._compare(entry, self.live.api.get(entry.path))
            if item.action == model.REPLACE:
                item.action = ""
            elif item.action == model.CREATE:
                item.notes.append("a selected object needs it")
        return self.items.get(key)

    def _add_volume(self, claim: Item, key: Key) -> None:
        volume = self._require(key)
        if not volume or volume.action == model.CREATE:
            return
        current = self.live.api.get(volume.entry.path)
        if not current:
            self._emptied.add(claim.entry.key)
            claim.notes.append(f"its volume {key.name} was deleted, so it gets {self._new_volume(claim.entry.key)}")
            return
        reference, holder = current["spec"].get("claimRef") or {}, _holder(current)
        if reference and holder != claim.entry.key:
            claim.obstacle = f"its volume {key.name} now belongs to {holder}"
        elif rules.terminating(current) or (reference.get("uid") and not rules.retained(current)):
            claim.obstacle = f"its volume {key.name} is being reclaimed; wait, or set its reclaim policy to Retain"
        elif reference.get("uid"):
            volume.state, volume.action = model.DIFFERS, model.REBIND
            volume.notes.append(f"retained; it returns to {holder.namespace}/{holder.name} with its current contents")

    def _new_volume(self, claim: Key) -> str:
        """A claim whose data source is gone would stay Pending."""
        spec = self.store.body(claim)["spec"]
        source = self._references.target("dataSource", spec.get("dataSourceRef") or spec.get("dataSource"), claim)
        if not source:
            return "a new, EMPTY volume"
        if self.live.has(source):
            return f"a new volume with the contents of {source}"
        self._without_source.add(claim)
        return f"a new, EMPTY volume; its data source {source} is gone, so that reference is removed"

    def _dangling(self, key: Key) -> Iterator[str]:
        for target in self._references.of(self.wanted(key)):
            planned = self.items.get(target)
            if target in self._generated or (planned and planned.state != model.SKIPPED):
                continue
            try:
                if not self.live.has(target):
                    yield f"it refers to {target}, which is missing and is not restored"
            except KubeopsError:  # such as a conversion webhook that is down
                yield f"it refers to {target}, which cannot be read"

    def _taken(self, service: Body) -> list[str | int]:
        key = key_of(service)
        return [address for address in rules.addresses(service) if self.live.allocated.get(address, key) != key]

    def _losses(self, body: Body) -> Iterator[str]:
        """What the restored object will not have again."""
        key = key_of(body)
        for address in self._taken(body) if key.kind == model.SERVICE else ():
            yield f"{self.live.allocated[address]} now has {address}, so it gets another"
        if key.kind == model.SECRET and body.get("type") == rules.TOKEN:
            yield "it gets a new token"
        for owner in rules.owners(body):
            kind = kind_of(owner["apiVersion"], owner["kind"])
            planned = self._planned(owner, key.namespace)
            if planned and planned.action == model.CREATE and operators.adopts(owner, body):
                yield f"it gets no owner, so that {kind} {owner['name']} can adopt it"
            elif not (planned and planned.action) and not self.live.owner_uid(owner, key.namespace):
                yield f"its owner {kind} {owner['name']} is gone, so that reference is removed"


def _holder(volume: Body) -> Key:
    reference = volume["spec"].get("claimRef") or {}
    return Key(model.CLAIM, reference.get("namespace", ""), reference.get("name", ""))


def _skip(item: Item, note: str) -> None:
    item.state, item.action, item.notes, item.obstacle = model.SKIPPED, "", [note], ""
