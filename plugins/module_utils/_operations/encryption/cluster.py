# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads from etcd which key each Secret has, rewrites Secrets, and records the flag for kubeadm."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from functools import partial
from http.client import responses
from typing import Any

from ..._core import paths
from ..._core.errors import KubeopsError, Refusal
from ..._core.finding import some
from ..._etcd import envelope
from ..._etcd.gateway import Gateway, first_answer
from ..._kube.api import CONFLICT, MERGE_PATCH, METADATA, NOT_FOUND, ApiClient, object_path
from ..._kubeadm import api_service, cluster_probe, own_etcd, stored_configuration
from ..._kubeadm.encryption import FLAG
from . import flag
from .node import UNMANAGED

CONFIG_MAP = object_path("configmaps", "kubeadm-config", "kube-system")
THREADS = 4
ROUNDS = 3
# An admission webhook may take 30 s.
WRITE_SECONDS = 35.0
# A connection gives up after this many failures in a row, because each may take WRITE_SECONDS.
MOST_FAILURES = 10


def observe(api: ApiClient) -> dict[str, Any]:
    """The state of the whole cluster; the module secrets_encryption documents it."""
    stored = stored_configuration.read(api)
    path = flag.configured(stored)
    if path not in ("", paths.ENCRYPTION):
        seen = f"the kubeadm-config ConfigMap has {FLAG}: {path}"
        raise Refusal(
            "this cluster's encryption at rest is externally managed", seen, "manage it there", rule=UNMANAGED
        )
    if not path:
        flag.in_cluster_configuration(stored)  # refuses before any node is changed
    return {
        "control_planes": [node["metadata"]["name"] for node in api.items(cluster_probe.CONTROL_PLANE_NODES)],
        "addresses": sorted(api_service.addresses(api.get(api_service.SLICE))),
        "recorded": bool(path),
        "secrets": counted(api),
    }


def record(api: ApiClient) -> None:
    """Add the flag to kubeadm's ClusterConfiguration, from which joins and upgrades generate the manifest."""
    found = api.get(CONFIG_MAP) or {}
    stored = found["data"]["ClusterConfiguration"]
    if not flag.configured(stored):
        unchanged = {"resourceVersion": found["metadata"]["resourceVersion"]}
        data = {"ClusterConfiguration": flag.in_cluster_configuration(stored)}
        api.patch(CONFIG_MAP, {"metadata": unchanged, "data": data}, MERGE_PATCH)


def counted(api: ApiClient) -> dict[str, int]:
    """How many Secrets etcd has with each key. Finding none is not accepted as proof if the API lists some."""
    found = dict(Counter(key for __, key in stored_secrets()))
    if found:
        return found
    listed = api.request("/api/v1/secrets?limit=1", headers={"Accept": METADATA.format("List")})
    if listed.status != 200 or '"name"' in listed.text:
        raise KubeopsError(
            "no Secrets were found in etcd, but the API server does not confirm that there are none",
            seen=f"listing Secrets returned HTTP {listed.status}",
            fix="run again; if the error persists, check --etcd-servers and --etcd-prefix of the API server",
        )
    return found


def stored_secrets() -> Iterator[tuple[str, str]]:
    """NAMESPACE/NAME and key of every Secret, from the etcd that this node's API server uses."""
    flags = own_etcd.api_server()
    overrides = [override.partition("#") for override in flags.argument("etcd-servers-overrides").split(",")]
    own = next((servers.split(";") for resource, __, servers in overrides if resource == "/secrets"), None)
    identity = [flags.argument(f"etcd-{name}") for name in ("cafile", "certfile", "keyfile")]
    etcd = first_answer([Gateway(url, *identity) for url in own or flags.argument("etcd-servers").split(",")])[0]
    directory = "/".join(["", *filter(None, flags.argument("etcd-prefix", "registry").split("/")), "secrets"])
    for key, value in etcd.below(directory.encode()):
        yield key.decode()[len(directory) + 1 :], envelope.key_of(value)


def rewrite(api: ApiClient, key: str) -> int:
    """Rewrite Secrets until etcd has none with another key than this one; returns how many had another."""
    first = left = _without(key)
    failures: list[str] = []
    for __ in range(ROUNDS):
        if left:
            with ThreadPoolExecutor(THREADS) as pool:
                shares = pool.map(partial(_touch, api), (left[start::THREADS] for start in range(THREADS)))
                failures = [failure for share in shares for failure in share]
            left = _without(key)
    if left:
        raise KubeopsError(
            f"{len(left)} Secrets could not be rewritten with the key {key}; they are still readable",
            seen=some(failures or left, 5),
            fix="check the admission webhooks and policies for Secrets, and etcd's free space; create the namespace "
            "of a Secret that has none; then run again",
        )
    return len(first)


def _without(key: str) -> list[str]:
    return [name for name, found in stored_secrets() if found != key]


def _touch(api: ApiClient, names: Sequence[str]) -> list[str]:
    """Send an empty patch to each Secret over one connection, and return the failures.

    The API server stores an unchanged object again if it was not read with the first key (origState.stale in
    GuaranteedUpdate, k8s.io/apiserver/pkg/storage/etcd3/store.go). A patch cannot undo a concurrent update.
    """
    failures, in_a_row = list[str](), 0
    with closing(api.within(WRITE_SECONDS).kept()) as client:
        for name in names:
            failure = _patch(client, name)
            failures += [f"{name}: {failure}"] if failure else []
            in_a_row = in_a_row + 1 if failure else 0
            if in_a_row == MOST_FAILURES:
                break
    return failures


def _patch(api: ApiClient, name: str) -> str:
    namespace, __, secret = name.partition("/")
    headers = {"Content-Type": MERGE_PATCH, "Accept": METADATA.format("")}
    try:
        answer = api.request(object_path("secrets", secret, namespace), "PATCH", {}, headers)
    except KubeopsError as error:
        return error.seen
    # The body is not shown, because a webhook's message may quote the Secret.
    return (
        ""
        if answer.status in (200, NOT_FOUND, CONFLICT)
        else f"HTTP {answer.status} {responses.get(answer.status, '')}"
    )
