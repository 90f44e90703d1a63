# SPDX-License-Identifier: GPL-3.0-or-later
"""Queries etcd on a node through its gateway, with the node's own certificates."""

from __future__ import annotations

import json
import shlex
import time
from collections.abc import Sequence
from dataclasses import dataclass

import pytest

from .cluster import Cluster

# With the standard library: nodes have neither curl nor, on their PATH, etcdctl.
_ASK = """
import ssl, sys, urllib.request
ca, certificate, key, path, body = sys.argv[1:]
context = ssl.create_default_context(cafile=ca)
context.load_cert_chain(certificate, key)
url = "https://127.0.0.1:2379" + path
print(urllib.request.urlopen(url, data=body.encode(), context=context, timeout=10).read().decode())
"""

# In the file itself, which etcd has mapped into its memory: a page of another content, as a disk may give it back.
# A commit can copy the page between the search and the write, so the search is repeated.
_DIVERGE = """
import mmap, time
path, agreed, other = "/var/lib/etcd/member/snap/db", b"as-all-have-it", b"as-one-has-it-"
for _ in range(5):
    with open(path, "r+b") as file, mmap.mmap(file.fileno(), 0) as content:
        while (at := content.find(agreed)) >= 0:
            content[at : at + len(other)] = other
    time.sleep(0.05)
"""


@dataclass(frozen=True)
class Pki:
    """Paths on the node: CA, client certificate, its key."""

    ca: str
    certificate: str
    key: str


EXTERNAL = Pki("/etc/etcd/pki/ca.crt", "/etc/etcd/pki/client.crt", "/etc/etcd/pki/client.key")
STACKED = Pki(
    "/etc/kubernetes/pki/etcd/ca.crt",
    "/etc/kubernetes/pki/apiserver-etcd-client.crt",
    "/etc/kubernetes/pki/apiserver-etcd-client.key",
)


def ask(cluster: Cluster, host: str, pki: Pki, path: str, body: str = "{}") -> dict[str, object]:
    """The answer of the member on this host."""
    command = ["python3", "-c", _ASK, pki.ca, pki.certificate, pki.key, path, body]
    decoded = json.loads(cluster.sh(host, shlex.join(command)))
    assert isinstance(decoded, dict)
    return decoded


def assert_same_content(cluster: Cluster, hosts: Sequence[str], pki: Pki) -> None:
    """The hash of all keys at the same revision is the same on every member."""
    header = ask(cluster, hosts[0], pki, "/v3/kv/range", '{"key": "AA=="}')["header"]
    assert isinstance(header, dict)
    at = json.dumps({"revision": header["revision"]})
    hashes = {host: str(ask(cluster, host, pki, "/v3/maintenance/hashkv", at)["hash"]) for host in hosts}
    assert len(set(hashes.values())) == 1, hashes


def diverge(cluster: Cluster, hosts: Sequence[str], host: str, pki: Pki) -> None:
    """Give one member another content than the others have."""
    cluster.kubectl("cp1", "create configmap agreed --from-literal=value=as-all-have-it")
    time.sleep(2)
    cluster.sh(host, shlex.join(["python3", "-c", _DIVERGE]))
    with pytest.raises(AssertionError, match=host):
        assert_same_content(cluster, hosts, pki)
