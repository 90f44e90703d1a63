# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Merges a cluster's admin.conf into a kubeconfig that may have other clusters (pure).

Names identify nothing: every kubeadm cluster has the context kubernetes-admin@kubernetes.
"""

from __future__ import annotations

import base64
import copy
import hashlib
import json
import re
from collections.abc import Collection
from dataclasses import dataclass
from itertools import count
from typing import Any

import yaml

from ...module_utils._core import saved_text
from ...module_utils._core.errors import Unreadable
from ...module_utils._kube.kubeconfig import CA_DATA, CERT_DATA, KEY_DATA
from ...module_utils._pki import load

SECTIONS = ("cluster", "user", "context")
CURRENT = "current-context"
# client-go rejects these next to embedded data (tools/clientcmd/validation.go).
EXCLUDED = {
    "cluster": ("certificate-authority", "insecure-skip-tls-verify"),
    "user": ("client-certificate", "client-key"),
}

Document = dict[str, Any]


@dataclass(frozen=True)
class Merged:
    """text: None if the file is up to date. changes: one line for each entry, without secrets."""

    text: str | None
    context: str
    current_context: str
    changes: tuple[str, ...]


def merge(existing: bytes, admin_conf: str) -> Merged:
    """Add or update one cluster, user and context. Raises Unreadable if the existing content is not a kubeconfig."""
    old, own = read(existing), read(admin_conf.encode())
    new = copy.deepcopy(old) or {"apiVersion": "v1", "kind": "Config"}
    context = _put(new, own)
    new[CURRENT] = new.get(CURRENT) or context
    if old == new:
        text = None
    elif _filled(new) == _filled(own):
        text = admin_conf
    else:
        text = _rewritten(saved_text.read(existing), old, new)
    return Merged(text, context, str(new[CURRENT]), _changes(old, new))


def read(data: bytes) -> Document:
    """Parse a kubeconfig; empty content is an empty one. Errors never quote the content."""
    try:
        text = saved_text.read(data)
    except ValueError as error:
        raise Unreadable("not_read", str(error)) from None
    try:
        document = json.loads(text) if _is_json(text) else yaml.safe_load(text)
    except (ValueError, yaml.YAMLError) as error:
        mark = getattr(error, "problem_mark", None)
        raise Unreadable("malformed", "it is not valid YAML" + (f" (line {mark.line + 1})" if mark else "")) from None
    if document is None or document == {}:
        return {}
    keys = {"kind", CURRENT, *(f"{section}s" for section in SECTIONS)}
    if not isinstance(document, dict) or document.get("kind", "Config") != "Config" or not keys & set(document):
        raise Unreadable("malformed", "it is not a kubeconfig")
    for section in SECTIONS:
        listed = document.get(f"{section}s") or []
        if not isinstance(listed, list) or not all(_is_entry(entry, section) for entry in listed):
            raise Unreadable("malformed", f"{section}s is not a list of named entries")
        if len(listed) != len(_entries(document, section)):
            raise Unreadable("malformed", f"two {section}s have the same name")
    return document


def trusts(cluster: Document, authorities: bytes) -> bool:
    """Whether a cluster entry embeds one of these CAs. During a rotation, either side may have two."""
    try:
        own, wanted = (
            {certificate.der for certificate in load.certificates(pem)}
            for pem in (_data(cluster, CA_DATA), authorities)
        )
    except Unreadable:
        return False  # an entry without a readable CA is not known to be this cluster
    return bool(own & wanted)


def _put(document: Document, own: Document) -> str:
    """Change the document, and return the name of the admin's context."""
    context = own.get(CURRENT) or next(iter(_entries(own, "context")))
    names = _entries(own, "context")[context]
    cluster, user = _entries(own, "cluster")[names["cluster"]], _entries(own, "user")[names["user"]]
    suffix = hashlib.sha256(_data(cluster, CA_DATA) + cluster["server"].encode()).hexdigest()[:8]

    def free(section: str, wanted: str) -> str:
        return _free_name(wanted, suffix, _names_in_use(document, section))

    clusters = _own_clusters(document, names["cluster"], cluster)
    found = _own_context(document, clusters, user)
    if found:
        used = _entries(document, "context")[found]
        cluster_name, user_name = used["cluster"], used["user"]
    else:
        cluster_name = clusters[0] if clusters else free("cluster", names["cluster"])
        user_name = free("user", names["user"])
        found = free("context", context if cluster_name == names["cluster"] else f"{names['user']}@{cluster_name}")
    _set(document, "cluster", cluster_name, cluster)
    _set(document, "user", user_name, user)
    _set(document, "context", found, {"cluster": cluster_name, "user": user_name})
    return found


def _own_clusters(document: Document, name: str, own: Document) -> list[str]:
    """Entries that agree in two of name, server and CA: a new endpoint, a CA rotation or a user changes only one."""
    authorities = _data(own, CA_DATA)
    generated = re.compile(rf"{re.escape(name)}(-[0-9a-f]{{8}}(-\d+)?)?")
    agrees = {
        found: (
            trusts(body, authorities),
            body.get("server") == own["server"],
            bool(generated.fullmatch(found)),
        )
        for found, body in _entries(document, "cluster").items()
    }
    return sorted((found for found in agrees if sum(agrees[found]) >= 2), key=agrees.__getitem__, reverse=True)


def _own_context(document: Document, clusters: Collection[str], own: Document) -> str:
    """The context whose user is this cluster's admin, unless another cluster needs that user's credentials."""
    contexts, users = _entries(document, "context"), _entries(document, "user")
    for cluster in clusters:
        authorities = _data(_entries(document, "cluster")[cluster], CA_DATA)
        same = {cluster, *(name for name, body in _entries(document, "cluster").items() if trusts(body, authorities))}
        for name, body in contexts.items():
            user = users.get(body.get("user", ""), {})
            if body.get("cluster") != cluster or not _common_name(user) or _common_name(user) != _common_name(own):
                continue
            shared = any(
                context.get("user") == body["user"] and context.get("cluster") not in same
                for context in contexts.values()
            )
            if not shared or user.get(KEY_DATA) == own.get(KEY_DATA):
                return name
    return ""


def _names_in_use(document: Document, section: str) -> set[str]:
    """A name that is only referred to may be defined in another file of KUBECONFIG."""
    referred = [document.get(CURRENT)] if section == "context" else []
    referred += [body.get(section) for body in _entries(document, "context").values()]
    return {*_entries(document, section), *map(str, filter(None, referred))}


def _free_name(wanted: str, suffix: str, taken: Collection[str]) -> str:
    for name in (wanted, f"{wanted}-{suffix}"):
        if name not in taken:
            return name
    return next(name for number in count(2) if (name := f"{wanted}-{suffix}-{number}") not in taken)


def _set(document: Document, section: str, name: str, fields: Document) -> None:
    """Fields that admin.conf does not have stay, such as namespace and proxy-url."""
    kept = _entries(document, section).get(name, {})
    body = {**{key: value for key, value in kept.items() if key not in EXCLUDED.get(section, ())}, **fields}
    listed = document.get(f"{section}s") or []
    updated = [{**entry, section: body} if str(entry["name"]) == name else entry for entry in listed]
    known = name in _entries(document, section)
    document[f"{section}s"] = updated if known else [*listed, {"name": name, section: body}]


def _changes(old: Document, new: Document) -> tuple[str, ...]:
    found = [
        f"{'update' if name in _entries(old, section) else 'add'} {section} {name}"
        for section in SECTIONS
        for name, body in _entries(new, section).items()
        if body != _entries(old, section).get(name)
    ]
    return (*found, *([f"set {CURRENT} to {new[CURRENT]}"] if old.get(CURRENT) != new[CURRENT] else []))


def _rewritten(text: str, old: Document, new: Document) -> str:
    """Unchanged values keep their spelling, because kubectl and PyYAML disagree about some, such as "y" and "1e3"."""
    if _is_json(text):
        return json.dumps(new, indent=2) + "\n"
    node = _edited(yaml.compose(text, yaml.SafeLoader), old, new)
    written: str = yaml.serialize(node, width=1_000_000, allow_unicode=True)
    if yaml.safe_load(written) != new:
        raise Unreadable("unsupported", "its YAML merge keys (<<) prevent an update of this cluster's entries")
    return written


def _edited(node: yaml.Node | None, old: Any, new: Any) -> yaml.Node:
    if node is not None and old == new:
        return node
    if isinstance(node, yaml.SequenceNode) and isinstance(new, list):
        items = [_edited(*versions) for versions in zip(node.value, old, new)]
        return yaml.SequenceNode(node.tag, [*items, *map(_node, new[len(old) :])])
    if isinstance(node, yaml.MappingNode) and isinstance(new, dict):
        pairs = [
            (key, _edited(value, old.get(key.value), new.get(key.value)))
            for key, value in node.value
            if key.value in new or key.value not in old
        ]
        written = {key.value for key, __ in pairs}
        added = [key for key in new if key not in written and (key not in old or old[key] != new[key])]
        return yaml.MappingNode(node.tag, [*pairs, *((_node(key), _node(new[key])) for key in added)])
    return _node(new)


def _node(value: Any) -> yaml.Node:
    node: yaml.Node = yaml.representer.SafeRepresenter(sort_keys=False).represent_data(value)
    return node


def _filled(document: Document) -> Document:
    return {key: value for key, value in document.items() if value}


def _is_json(text: str) -> bool:
    """JSON may be indented with tabs, which YAML forbids."""
    try:
        return isinstance(json.loads(text), dict)
    except ValueError:
        return False


def _is_entry(entry: object, section: str) -> bool:
    return isinstance(entry, dict) and "name" in entry and isinstance(entry.get(section) or {}, dict)


def _entries(document: Document, section: str) -> dict[str, Document]:
    return {str(entry["name"]): entry.get(section) or {} for entry in document.get(f"{section}s") or []}


def _data(body: Document, key: str) -> bytes:
    try:
        return base64.b64decode(str(body.get(key) or ""))
    except ValueError:
        return b""  # damaged data identifies nothing


def _common_name(user: Document) -> str:
    try:
        return load.certificates(_data(user, CERT_DATA))[0].common_name
    except Unreadable:
        return ""  # a token, or a certificate in a file: not written by this collection
