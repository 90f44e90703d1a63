# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads from etcd which key each Secret has, rewrites Secrets, and records the flag for kubeadm."""

from __future__ import annotations

import math
from collections import Counter, deque
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from functools import partial
from http.client import responses
from typing import Any

from ..._core import clock, paths
from ..._core.errors import KubeopsError, Refusal
from ..._core.finding import some
from ..._etcd import envelope, usage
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
# A rewrite gives up after failing for this long. A count would end it at the first namespace that a policy protects.
FAILING_SECONDS = 300.0
# A batch's share of the room below etcd's quota. The old revisions of two batches exist at once, in partly used pages.
BATCH_SHARE = 0.25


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
    found = dict(Counter(envelope.key_of(value) for __, value in _stored(_etcd())))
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


def _etcd() -> Gateway:
    """The etcd in which this node's API server keeps Secrets."""
    flags = own_etcd.api_server()
    overrides = [override.partition("#") for override in flags.argument("etcd-servers-overrides").split(",")]
    own = next((servers.split(";") for resource, __, servers in overrides if resource == "/secrets"), None)
    identity = [flags.argument(f"etcd-{name}") for name in ("cafile", "certfile", "keyfile")]
    return first_answer([Gateway(url, *identity) for url in own or flags.argument("etcd-servers").split(",")])[0]


def _stored(etcd: Gateway) -> Iterator[tuple[str, bytes]]:
    """NAMESPACE/NAME and stored value of every Secret."""
    prefix = own_etcd.api_server().argument("etcd-prefix", "registry")
    directory = "/".join(["", *filter(None, prefix.split("/")), "secrets"])
    for key, value in etcd.below(directory.encode()):
        yield key.decode()[len(directory) + 1 :], value


def rewrite(api: ApiClient, key: str) -> int:
    """Rewrite Secrets until etcd has none with another key than this one; returns how many had another."""
    etcd = _etcd()
    first = left = _without(etcd, key)
    failures: list[str] = []
    for __ in range(ROUNDS):
        if left:
            failures = []
            with ThreadPoolExecutor(THREADS) as pool:
                for batch in _batches(etcd, left):
                    shares = pool.map(partial(_touch, api), (batch[start::THREADS] for start in range(THREADS)))
                    failures += [failure for share in shares for failure in share]
            left = _without(etcd, key)
    if left:
        raise _not_rewritten(f"{len(left)} Secrets", failures or [*left])
    return len(first)


def _without(etcd: Gateway, key: str) -> dict[str, int]:
    """The Secrets that have another key, with their sizes."""
    return {name: len(value) for name, value in _stored(etcd) if envelope.key_of(value) != key}


def _not_rewritten(subject: str, failures: Sequence[str]) -> KubeopsError:
    return KubeopsError(
        f"{subject} could not be rewritten with the current key; they are still readable",
        seen=some(failures, 5),
        fix="check the admission webhooks and policies for Secrets, and etcd's free space; create the namespace "
        "of a Secret that has none; then run again",
    )


def _batches(etcd: Gateway, sizes: Mapping[str, int]) -> Iterator[list[str]]:
    """Yield as many names at a time as etcd has room for, and compact it in between.

    A rewritten Secret takes twice its space until then, and the API server keeps old revisions for 5 to 10 minutes
    (k8s.io/apiserver/pkg/storage/etcd3/compact.go). The newest batch keeps them, so that slow watchers can catch up.
    """
    waiting, quota, previous = deque(sizes), etcd.quota(), 0
    while waiting:
        if previous:
            etcd.compact(previous)
        status = etcd.status()
        previous = int(status["header"]["revision"])
        # Any member raises the alarm, by the size of its own file (Available in etcd's server/storage/quota.go).
        size = max([int(status["dbSize"]), *(member.db_size for member in etcd.statuses(etcd.members()))])
        if quota and quota - size < usage.ROOM_SHARE * quota:  # a compaction copies pages, so it needs room too
            raise KubeopsError(
                "etcd is too close to its quota to rewrite more Secrets; all are still readable",
                seen=f"its database has {usage.in_words(size)}, and its quota is {usage.in_words(quota)}",
                fix="run maintain_etcd, or raise quota-backend-bytes; then run again",
            )
        batch, room = list[str](), BATCH_SHARE * (quota - size) if quota else math.inf
        while waiting and room > 0:
            batch.append(waiting.popleft())
            room -= sizes[batch[-1]]
        yield batch


def _touch(api: ApiClient, names: Sequence[str]) -> list[str]:
    """Send an empty patch to each Secret over one connection, and return the failures.

    The API server stores an unchanged object again if it was not read with the first key (origState.stale in
    GuaranteedUpdate, k8s.io/apiserver/pkg/storage/etcd3/store.go). A patch cannot undo a concurrent update.
    """
    failures, succeeded_at = list[str](), clock.monotonic()
    with closing(api.within(WRITE_SECONDS).kept()) as client:
        for name in names:
            failure = _patch(client, name)
            failures += [f"{name}: {failure}"] if failure else []
            if not failure:
                succeeded_at = clock.monotonic()
            elif clock.monotonic() - succeeded_at >= FAILING_SECONDS:
                raise _not_rewritten("the remaining Secrets", failures)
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
