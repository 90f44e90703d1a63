# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds roles and bindings that lack something. A difference counts only if a SubjectAccessReview is denied."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import islice, product
from typing import NamedTuple

from ..._kube.api import ApiClient
from ..._kubeadm import addons
from ..state import uncached
from . import default_roles
from .model import ADMIN, ADMINS, CONTROL_PLANE, DISCOVERY, JOIN, MISSING, Fault, Item, Key

REVIEWS = "/apis/authorization.k8s.io/v1/subjectaccessreviews"
MAX_REVIEWS = 12  # for one object
ANONYMOUS, UNAUTHENTICATED, AUTHENTICATED = "system:anonymous", "system:unauthenticated", "system:authenticated"
# By subject. Any other belongs to the control plane.
AREAS = {
    ADMINS.name: ADMIN,
    ANONYMOUS: DISCOVERY,
    UNAUTHENTICATED: DISCOVERY,
    "system:nodes": JOIN,
    "system:bootstrappers:kubeadm:default-node-token": JOIN,
    "bootstrap-signer": JOIN,
    addons.COREDNS: addons.COREDNS,
    addons.KUBE_PROXY: addons.KUBE_PROXY,
}


class Permission(NamedTuple):
    """resource is a URL if it starts with a slash."""

    verb: str
    group: str
    resource: str
    name: str

    def __str__(self) -> str:
        return "use the API" if self.verb == "*" else f"{self.verb} {self.resource} {self.name}".strip()


def faults(api: ApiClient, by_kubeadm: Mapping[Key, Item]) -> Iterator[Fault]:
    """The repair of kubeadm's objects only adds, so it keeps rules and subjects that someone else has added."""
    wanted = {key: item for key, item in (*by_kubeadm.items(), *default_roles.objects()) if "Role" in key.kind}
    kinds = {key._replace(name="") for key in wanted}
    live = {kind._replace(name=item["metadata"]["name"]): item for kind in kinds for item in api.items(kind.path)}
    for key in wanted:
        own = live.get(key)
        if key not in by_kubeadm and own and _is_intended(key, own):
            continue
        compare = _binding if key.kind.endswith("Binding") else _role
        difference, repaired, needs = compare(api, key, own, wanted)
        for subject, namespace, permission in islice(needs, MAX_REVIEWS):
            if not allowed(api, subject, namespace, permission):
                symptom = f"the {subject['kind']} {subject['name']} cannot {permission}"
                area = AREAS.get(subject["name"], CONTROL_PLANE)
                yield Fault(key, area, difference, symptom, own, repaired if key in by_kubeadm else None)
                break


def _is_intended(key: Key, live: Item) -> bool:
    """Whether a default object has the rules that the API server wrote, or was restricted in the documented way."""
    metadata = live["metadata"]
    writers = [
        entry.get("manager") for entry in metadata.get("managedFields", ()) if "f:rules" in entry.get("fieldsV1", {})
    ]
    protected = (metadata.get("annotations") or {}).get(default_roles.AUTOUPDATE) == "false"
    for_users = not key.name.startswith(("system:controller:", "system:kube-", "system:node-", "system:volume-"))
    return "kube-apiserver" in writers or (protected and for_users)


class Comparison(NamedTuple):
    """needs: subject, namespace and permission of each request that the difference could deny."""

    difference: str
    repaired: Item
    needs: Iterable[tuple[Item, str, Permission]]


def _binding(_api: ApiClient, key: Key, live: Item | None, wanted: Mapping[Key, Item]) -> Comparison:
    new = wanted[key]
    difference, subjects, role = MISSING, new["subjects"], _role_of(new, key.namespace)
    if live and _role_of(live, key.namespace) != role:
        difference = f"refers to {live['roleRef']['name']} instead of {role.name}"
    elif live:
        present = live.get("subjects") or []
        subjects = [subject for subject in subjects if _identity(subject) not in map(_identity, present)]
        difference = f"lacks the subject {', '.join(subject['name'] for subject in subjects)}"
        new = {**live, "subjects": [*present, *subjects]}
    return Comparison(difference, new, product(subjects, [key.namespace], permissions(wanted.get(role))))


def _role(api: ApiClient, key: Key, live: Item | None, wanted: Mapping[Key, Item]) -> Comparison:
    granted = set(permissions(live))
    lacking = [permission for permission in permissions(wanted[key]) if permission not in granted]
    needs = (
        (subject, namespace, permission) for permission in lacking for subject, namespace in _bound(api, key, wanted)
    )
    if live is None:
        return Comparison(MISSING, wanted[key], needs)
    rules = live.get("rules") or []
    repaired = {**live, "rules": [*rules, *(rule for rule in wanted[key]["rules"] if rule not in rules)]}
    return Comparison("lacks some of its rules" if rules else "has no rules", repaired, needs)


def _bound(api: ApiClient, role: Key, wanted: Mapping[Key, Item]) -> Sequence[tuple[Item, str]]:
    """Who has this role in a new cluster, and where. Otherwise, who has it in this cluster."""

    def among(bindings: Iterable[tuple[Item, str]]) -> list[tuple[Item, str]]:
        own = ((item, namespace) for item, namespace in bindings if _role_of(item, namespace) == role)
        return [(subject, namespace) for item, namespace in own for subject in item.get("subjects") or ()]

    paths = (Key("ClusterRoleBinding", "").path, f"{Key('RoleBinding', '').path}?limit=500")
    live = ((item, item["metadata"].get("namespace", "")) for path in paths for item in api.items(path))
    return among((item, key.namespace) for key, item in wanted.items() if "roleRef" in item) or among(live)


def _role_of(item: Item, namespace: str) -> Key:
    role = item["roleRef"]
    return Key(role["kind"], role["name"], namespace if role["kind"] == "Role" else "")


def _identity(subject: Item) -> Key:
    return Key(subject["kind"], subject["name"], subject.get("namespace", ""))


def permissions(role: Item | None) -> Iterator[Permission]:
    """Every combination in a role's rules (pure). Wildcards are not expanded."""
    for rule in (role or {}).get("rules") or ():
        targets = rule.get("resources") or rule["nonResourceURLs"]
        groups, names = rule.get("apiGroups") or [""], rule.get("resourceNames") or [""]
        yield from map(Permission._make, product(rule["verbs"], groups, targets, names))


def allowed(api: ApiClient, subject: Item, namespace: str, permission: Permission) -> bool:
    """Ask the API server's authorizers. A review is not stored."""
    user = subject["name"]
    groups = [UNAUTHENTICATED if user in (ANONYMOUS, UNAUTHENTICATED) else AUTHENTICATED]
    if subject["kind"] == "Group":
        user, groups = "", [*groups, user]
    elif subject["kind"] == "ServiceAccount":
        home = subject.get("namespace") or namespace
        user = f"system:serviceaccount:{home}:{user}"
        groups += ["system:serviceaccounts", f"system:serviceaccounts:{home}"]
    resource, _slash, subresource = permission.resource.partition("/")
    request = {"nonResourceAttributes": {"verb": permission.verb, "path": permission.resource}}
    if resource:
        target = {"resource": resource, "subresource": subresource, "namespace": namespace}
        request = {"resourceAttributes": {**permission._asdict(), **target}}
    review = uncached(api).create(REVIEWS, {"spec": {"user": user, "groups": groups, **request}}) or {}
    return bool(review["status"]["allowed"])
