# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads and edits kubeconfigs, in YAML or JSON (pure).

parse() validates the whole file. The other functions read one field of the active cluster or user, so that a
damaged credential does not hide the server. https://kubernetes.io/docs/reference/config-api/kubeconfig.v1/
"""

from __future__ import annotations

import base64
import json
import re
from collections import Counter
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field, replace
from typing import Any
from urllib.parse import urlsplit

from .._core import saved_text, simple_yaml
from .._core.errors import KubeopsError, Unreadable
from .._core.ip import bracket
from . import kubeconfig_schema

# Authentication methods without a certificate. The first group keeps its secret in the kubeconfig itself.
SECRET_WAYS = ("token", "auth-provider", "username")
OTHER_WAYS = (*SECRET_WAYS, "tokenFile", "exec")
CA_DATA, CERT_DATA, KEY_DATA = DATA = ("certificate-authority-data", "client-certificate-data", "client-key-data")

_KUBEADM_USER = re.compile(r"system:node:([a-z0-9.-]+)")
_HEALTHZ = re.compile(r"^healthz(?P<key>BindAddress|Port):\s*(?P<value>\S+)", re.MULTILINE)
_CERTIFICATE = re.compile(r"-----BEGIN CERTIFICATE-----(.+?)-----END CERTIFICATE-----", re.DOTALL)
_NODE_SUBJECT = b"system:node:"


@dataclass(frozen=True)
class User:
    """A user of a kubeconfig.

    Attributes:
        certificate, key: what is embedded, decoded; empty where it is in files. The key is secret.
        certificate_file, key_file: paths as written, relative to the kubeconfig's directory.
        other: how the user authenticates without a certificate (token, exec, ...); empty where by certificate.
    """

    name: str
    certificate: bytes = field(default=b"", repr=False)
    key: bytes = field(default=b"", repr=False)
    certificate_file: str = ""
    key_file: str = ""
    other: str = ""


@dataclass(frozen=True)
class ClusterAccess:
    """A cluster of a kubeconfig: where its API is and which CA it must show."""

    name: str
    server: str = ""
    authority: bytes = field(default=b"", repr=False)
    authority_file: str = ""


@dataclass(frozen=True)
class Kubeconfig:
    """A kubeconfig.

    Attributes:
        contexts: (cluster, user) by the context's name; namespaces: their namespaces.
        refused: (id, text) of what kubectl and the components of Kubernetes refuse in it.
    """

    clusters: Mapping[str, ClusterAccess] = field(default_factory=dict)
    users: Mapping[str, User] = field(default_factory=dict)
    contexts: Mapping[str, tuple[str, str]] = field(default_factory=dict)
    namespaces: Mapping[str, str] = field(default_factory=dict)
    current_context: str = ""
    refused: tuple[tuple[str, str], ...] = ()

    def cluster_of(self, user: str) -> ClusterAccess | None:
        """The cluster this user speaks to: of the current context if that is theirs, else of any, else the only one."""
        pairs = [self.contexts.get(self.current_context, ("", "")), *self.contexts.values()]
        for cluster, who in pairs:
            if who == user and cluster in self.clusters:
                return self.clusters[cluster]
        return next(iter(self.clusters.values()), None) if len(self.clusters) == 1 else None


@dataclass(frozen=True)
class Identity:
    """How a kubeconfig authenticates: one PEM with certificate and key, or where it lies.

    Attributes:
        pem: embedded certificate and key; empty when they are in files. Secret.
        cert_file: path of the certificate when it is not embedded.
        key_file: path of the key when it is not embedded.
    """

    pem: str = field(default="", repr=False)
    cert_file: str = ""
    key_file: str = ""

    def __bool__(self) -> bool:
        return bool(self.pem or (self.cert_file and self.key_file))


def parse(data: bytes) -> Kubeconfig:
    """Return the kubeconfig with everything that client-go rejects in it; raises Unreadable for other content."""
    if not data.strip():
        raise Unreadable("empty", "the file is empty")
    try:
        text = saved_text.read(data)
        document, typed = simple_yaml.parse(text), simple_yaml.parse(text, simple_yaml.as_typed)
    except simple_yaml.NotRead as error:
        raise Unreadable("not_read", "it is not readable by this check", str(error)) from None
    except ValueError as error:
        if saved_text.other_encoding(data):  # it may be valid: YAML allows UTF-16
            raise Unreadable("not_read", "it is not readable by this check", str(error)) from None
        raise Unreadable("malformed", "it is not a kubeconfig", "it is not UTF-8 text") from None
    if not isinstance(document, dict) or not isinstance(document.get("users") or document.get("clusters"), list):
        raise Unreadable("malformed", "it is not a kubeconfig", "it lists neither users nor clusters")
    contexts = _named(document, "contexts", "context")
    config = Kubeconfig(
        clusters={name: _cluster(name, body) for name, body in _named(document, "clusters", "cluster")},
        users={name: _user(name, body) for name, body in _named(document, "users", "user")},
        contexts={name: (_text(body, "cluster"), _text(body, "user")) for name, body in contexts},
        namespaces={name: _text(body, "namespace") for name, body in contexts},
        current_context=_text(document, "current-context"),
    )
    invalid = (("kubeconfig_invalid", text) for text in (*kubeconfig_schema.errors(typed), *_duplicates(document)))
    return replace(config, refused=(*invalid, *_wrapped(document), *_dangling(config)))


def server(kubeconfig: str) -> str:
    """Return the API server URL of the active cluster; empty if the text has none."""
    return _field(kubeconfig, "server")


def identity(kubeconfig: str, path: str) -> Identity:
    """Return the client certificate of the active user. path names the file in errors."""
    embedded = [_pem(kubeconfig, name, path) for name in (CERT_DATA, KEY_DATA)]
    if all(embedded):
        return Identity(pem="\n".join(embedded))
    return Identity(cert_file=_field(kubeconfig, "client-certificate"), key_file=_field(kubeconfig, "client-key"))


def certificate_authority(kubeconfig: str, path: str) -> str:
    """Return the embedded CA certificates of the active cluster as PEM; empty if they are in a file."""
    return _pem(kubeconfig, CA_DATA, path)


def count(kubeconfig: str, name: str) -> int:
    """Return how many clusters or users set this field."""
    return sum(bool(body.get(name)) for __, body in _entries(_document(kubeconfig), _section(name)))


def with_server(kubeconfig: str, url: str) -> str:
    """Return the kubeconfig with another API server URL for the active cluster."""
    return with_value(kubeconfig, "server", url)


def outside_server(url: str, own_url: str) -> str:
    """The URL for clients outside the cluster: that of one API server if nodes connect through loopback."""
    return own_url if is_loopback(url) else url


def is_loopback(url: str) -> bool:
    """Whether a client reaches this server on its own node."""
    return urlsplit(url).hostname in ("127.0.0.1", "localhost", "::1")


def bypasses(url: str, endpoint_url: str) -> bool:
    """Whether a client uses the endpoint's port on its own node instead of the endpoint, as Kubespray's kube-proxy."""
    return is_loopback(url) and not is_loopback(endpoint_url) and urlsplit(url).port == urlsplit(endpoint_url).port


def with_value(kubeconfig: str, name: str, value: str) -> str:
    """Replace one field of the active cluster or user, if it is set.

    Formatting and comments are kept. If the old value is wrapped or escaped, the result is JSON instead.
    """
    wanted = _document(kubeconfig, simple_yaml.as_typed)
    body = _active(wanted, _section(name))
    old = _text(body, name)
    if not old:
        return kubeconfig
    body[name] = value
    for found in re.finditer(re.escape(old), kubeconfig):
        for written in (value, json.dumps(value)):
            edited = kubeconfig[: found.start()] + written + kubeconfig[found.end() :]
            if _document(edited, simple_yaml.as_typed) == wanted:
                return edited
    return json.dumps(wanted, indent=2) + "\n"


def with_pem(kubeconfig: str, name: str, pem: bytes, path: str, fix: str) -> str:
    """Replace embedded data. Raises KubeopsError, with the file's path and this fix, unless the field occurs once."""
    text = with_value(kubeconfig, name, base64.b64encode(pem).decode("ascii"))
    if (found := count(kubeconfig, name)) != 1:
        raise KubeopsError(f"{path} is not in the format of kubeadm's kubeconfigs", f"{name} occurs {found} times", fix)
    return text


def node_name(kubelet_conf: str, client_pem: str) -> str:
    """Return the Node name this kubelet authenticates as, empty when unknown.

    The client certificate decides; kubeadm init also writes the name as the user
    of ``kubelet.conf``, which serves until the kubelet has a certificate file.
    """
    from_certificate = _name_in_certificate(client_pem)
    if from_certificate:
        return from_certificate
    match = _KUBEADM_USER.search(kubelet_conf)
    return match[1] if match else ""


def kubelet_health_url(kubelet_config: str) -> str:
    """Return the kubelet's health URL from its configuration file."""
    values = {match["key"]: match["value"].strip("\"'") for match in _HEALTHZ.finditer(kubelet_config)}
    address = values.get("BindAddress", "127.0.0.1")
    return f"http://{bracket(address)}:{values.get('Port', '10248')}/healthz"


def with_one_context(
    cluster_name: str, cluster: Mapping[str, Any], user: str, credentials: Mapping[str, Any], namespace: str = ""
) -> dict[str, Any]:
    """Return a new kubeconfig. Its context has the user's name."""
    context = {"cluster": cluster_name, "user": user, **({"namespace": namespace} if namespace else {})}
    return {
        "apiVersion": "v1",
        "kind": "Config",
        "clusters": [{"name": cluster_name, "cluster": dict(cluster)}],
        "users": [{"name": user, "user": dict(credentials)}],
        "contexts": [{"name": user, "context": context}],
        "current-context": user,
    }


def _document(text: str, resolve: simple_yaml.Resolver = simple_yaml.as_string) -> dict[str, Any]:
    """Empty if the text is not a YAML mapping; parse() reports why."""
    with suppress(simple_yaml.NotRead):
        document = simple_yaml.parse(text.removeprefix("\ufeff"), resolve)
        if isinstance(document, dict):
            return document
    return {}


def _section(name: str) -> str:
    return "user" if name.startswith("client-") else "cluster"


def _entries(document: Mapping[str, Any], section: str) -> list[tuple[Any, dict[str, Any]]]:
    """Name and body of each well-formed cluster, user or context."""
    listed = document.get(f"{section}s")
    entries = [entry for entry in listed if isinstance(entry, dict)] if isinstance(listed, list) else []
    return [(entry.get("name"), entry[section]) for entry in entries if isinstance(entry.get(section), dict)]


def _active(document: Mapping[str, Any], section: str) -> dict[str, Any]:
    """The cluster or user of the current context, or else the first. Users without a certificate do not count."""
    context = next(
        (body for name, body in _entries(document, "context") if name == document.get("current-context")), {}
    )
    entries = [
        (name, body)
        for name, body in _entries(document, section)
        if section == "cluster" or any(key.startswith("client-") for key in body)
    ]
    return next((body for name, body in entries if name == context.get(section)), entries[0][1] if entries else {})


def _field(text: str, name: str) -> str:
    return _text(_active(_document(text), _section(name)), name)


def _pem(text: str, name: str, path: str) -> str:
    try:
        return _decoded(_active(_document(text), _section(name)), name).decode("ascii")
    except (Unreadable, ValueError):
        # Without its cause, which would quote a key.
        raise KubeopsError(
            f"{name} in {path} is not base64-encoded PEM",
            fix="restore the file from a backup, or regenerate it with kubeadm init phase kubeconfig",
        ) from None


def _duplicates(document: Mapping[str, Any]) -> Iterator[str]:
    """client-go rejects a name that a list has twice: tools/clientcmd/api/v1/conversion.go."""
    for section in ("cluster", "user", "context"):
        names = Counter(name for name, __ in _named(document, f"{section}s", section))
        yield from (f"{section}s has the name {name[:60]} {times} times" for name, times in names.items() if times > 1)


def _wrapped(document: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    """Data over several lines without quotes: YAML joins them with spaces, which Go's base64 does not take.

    https://pkg.go.dev/encoding/base64#Encoding.Decode passes over carriage returns and line feeds alone.
    """
    for kind, key in (("clusters", "cluster"), ("users", "user")):
        for name, body in _named(document, kind, key):
            for data in DATA:
                if " " in _text(body, data).strip():
                    yield "kubeconfig_wrapped", f"{data} of {name[:60]} has spaces or is wrapped over several lines"


def _dangling(config: Kubeconfig) -> Iterator[tuple[str, str]]:
    """What the current context names and the file lacks: ConfirmUsable in client-go, clientcmd/validation.go."""
    current = config.current_context
    if not current:
        return
    if current not in config.contexts:
        yield "context_missing", f"its current-context, {current[:60]}, is not one of its contexts"
        return
    cluster, user = config.contexts[current]
    if cluster not in config.clusters:
        yield "context_missing", f"its current-context names a cluster that it does not have: {cluster[:60] or 'none'}"
    elif not config.clusters[cluster].server:
        yield "context_missing", f"the cluster of its current-context, {cluster[:60]}, has no server"
    if user not in config.users:
        yield "context_missing", f"its current-context names a user that it does not have: {user[:60] or 'none'}"


def _named(document: Mapping[str, Any], kind: str, key: str) -> list[tuple[str, Mapping[str, Any]]]:
    entries = document.get(kind) or []
    if not isinstance(entries, list):
        raise Unreadable("malformed", f"{kind} is not a list")
    found: list[tuple[str, Mapping[str, Any]]] = []
    for entry in entries:
        if not isinstance(entry, dict) or not isinstance(entry.get("name"), str):
            raise Unreadable("malformed", f"an entry of {kind} has no name")
        body = entry.get(key) or {}
        if not isinstance(body, dict):
            raise Unreadable("malformed", f"{key} of {entry['name'][:60]} is not a mapping")
        found.append((entry["name"], body))
    return found


def _cluster(name: str, body: Mapping[str, Any]) -> ClusterAccess:
    return ClusterAccess(
        name,
        server=_text(body, "server"),
        authority=_decoded(body, "certificate-authority-data"),
        authority_file=_text(body, "certificate-authority"),
    )


def _user(name: str, body: Mapping[str, Any]) -> User:
    return User(
        name,
        certificate=_decoded(body, "client-certificate-data"),
        key=_decoded(body, "client-key-data"),
        certificate_file=_text(body, "client-certificate"),
        key_file=_text(body, "client-key"),
        other=next((way for way in OTHER_WAYS if body.get(way)), ""),
    )


def _decoded(body: Mapping[str, Any], key: str) -> bytes:
    try:
        return base64.b64decode("".join(_text(body, key).split()), validate=True)
    except ValueError:
        raise Unreadable("malformed", f"{key} is not valid base64") from None


def _text(body: Mapping[str, Any], key: str) -> str:
    value = body.get(key)
    return value if isinstance(value, str) else ""


def _name_in_certificate(pem: str) -> str:
    """Find the common name: DER writes its length in the byte before the text."""
    match = _CERTIFICATE.search(pem)
    if not match:
        return ""
    try:
        der = base64.b64decode(match[1])
    except ValueError:  # also for non-ASCII text
        return ""
    start = der.find(_NODE_SUBJECT)
    if start < 1:
        return ""
    common_name = der[start : start + der[start - 1]]
    return common_name[len(_NODE_SUBJECT) :].decode("ascii", "replace")
