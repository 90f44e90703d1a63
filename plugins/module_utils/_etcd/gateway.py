# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Client for etcd's gRPC gateway (JSON over HTTPS). It uses the node's certificates and needs no etcdctl.

https://etcd.io/docs/v3.6/dev-guide/api_grpc_gateway/
"""

from __future__ import annotations

import json
import re
from binascii import a2b_base64, b2a_base64
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from dataclasses import dataclass, replace
from typing import Any

from .._core import files, grpc, http, paths, prometheus
from .._core.errors import KubeopsError, LastingError
from .._kube import static_pod
from . import quorum, tls
from .access import LOCAL, LOCAL_IPV6
from .choice import Status, is_of, min_revision, status_from_json, with_health
from .model import Member, member_from_json

TIMEOUT_SECONDS = 5.0
# A busy disk can stall etcd's stream for a while. A longer pause is a failure.
STREAM_SILENCE_SECONDS = 60.0
DEFRAGMENT_SECONDS = 600.0
# Keys in one response. A value may have 1.5 MiB.
PAGE = 100
# https://github.com/etcd-io/etcd/blob/main/api/etcdserverpb/rpc.proto, SnapshotResponse, HashKVRequest, HashKVResponse
SNAPSHOT, SNAPSHOT_BLOB = "/etcdserverpb.Maintenance/Snapshot", 3
ALL_KEYS = {"key": "AA==", "range_end": "AA=="}  # from the byte zero on, in base64
HASH_KV = "/etcdserverpb.Maintenance/HashKV"
# RangeRequest and RangeResponse in the same file, KeyValue in api/mvccpb/kv.proto
RANGE = "/etcdserverpb.KV/Range"
# LeaseGrantRequest, LeaseGrantResponse and LeaseRevokeRequest in the same file
GRANT, REVOKE, PROOF_SECONDS = "/etcdserverpb.Lease/LeaseGrant", "/etcdserverpb.Lease/LeaseRevoke", 60
COMPACTED = "required revision has been compacted"
ALARM = "/v3/maintenance/alarm"
NOT_FOUND = 404
UNAVAILABLE = 503
# https://grpc.io/docs/guides/status-codes/: retrying does not help with these.
INVALID_ARGUMENT, PERMISSION_DENIED, UNIMPLEMENTED, UNAUTHENTICATED = 3, 7, 12, 16


def loopback_url() -> str:
    """Return the loopback URL of this node's member.

    With an IPv6 node address, stacked etcd listens on ::1 instead of 127.0.0.1 (getEtcdCommand in kubeadm's
    phases/etcd/local.go).
    """
    try:
        etcd = static_pod.parse(files.read_text(f"{paths.MANIFESTS}/etcd.yaml") or "")
    except PermissionError:  # a user with their own client certificate needs no root
        return LOCAL
    listening = etcd.argument("listen-client-urls").split(",")
    return LOCAL_IPV6 if LOCAL_IPV6 in listening and LOCAL not in listening else LOCAL


@dataclass(frozen=True)
class Gateway:
    """One etcd endpoint.

    Attributes:
        url: client URL, for instance ``https://192.0.2.1:2379``.
        ca_file, cert_file, key_file: paths of PEM files on the node.
    """

    url: str
    ca_file: str
    cert_file: str
    key_file: str

    def members(self) -> list[Member]:
        """Return the member list; raises KubeopsError if etcd does not respond."""
        return [member_from_json(entry) for entry in self._post("/v3/cluster/member/list").get("members", [])]

    def members_with_health(self) -> list[Member]:
        """Return the member list, with each member's health from its own status response."""
        members = self.members()
        return with_health(members, self.statuses(members))

    def remove(self, member_id: str) -> Sequence[Member]:
        """Remove a member and return those that remain."""
        answer = self._post("/v3/cluster/member/remove", {"ID": member_id})
        return [member_from_json(entry) for entry in answer.get("members", [])]

    def members_by_quorum(self) -> list[Member]:
        """Return the member list from a linearizable read; raises KubeopsError without quorum."""
        answer = self._post("/v3/cluster/member/list", {"linearizable": True})
        return [member_from_json(entry) for entry in answer.get("members", [])]

    def add_learner(self, peer_urls: Sequence[str]) -> None:
        """Add a learner, a non-voting member."""
        self._post("/v3/cluster/member/add", {"peerURLs": list(peer_urls), "isLearner": True})

    def move(self, member_id: str, peer_urls: Sequence[str]) -> None:
        """Update a member's peer URLs."""
        self._post("/v3/cluster/member/update", {"ID": member_id, "peerURLs": list(peer_urls)})

    def promote(self, member_id: str) -> None:
        """Promote a learner to a voter; raises KubeopsError until it has caught up with the leader."""
        self._post("/v3/cluster/member/promote", {"ID": member_id})

    def move_leader(self, member_id: str) -> None:
        """Transfer leadership to another voter. Only the leader accepts this request."""
        self._post("/v3/maintenance/transfer-leadership", {"targetID": member_id})

    def defragment(self) -> None:
        """Defragment this member. It serves no requests meanwhile."""
        self._post("/v3/maintenance/defragment", timeout=DEFRAGMENT_SECONDS)

    def compact(self, revision: int) -> None:
        """Drop the revisions before this one on all members, and wait until this member has freed their pages.

        A repeated request fails, but waits all the same (updateCompactRev in server/storage/mvcc/kvstore.go).
        """
        try:
            self._post("/v3/kv/compaction", {"revision": revision, "physical": True}, timeout=DEFRAGMENT_SECONDS)
        except KubeopsError as error:
            if COMPACTED not in error.seen:
                raise

    def prove_write(self) -> None:
        """Grant and revoke a lease. The quota and the alarms treat that like any write, and it touches no key."""
        lease = grpc.number(self._call(GRANT, grpc.with_number(1, PROOF_SECONDS)), 2)
        self._call(REVOKE, grpc.with_number(1, lease))

    def alarms(self) -> list[tuple[str, str]]:
        """Return every alarm as a member's id and the alarm's name."""
        answer = self._post(ALARM, {"action": "GET"})
        return [(str(entry.get("memberID", "0")), str(entry.get("alarm", ""))) for entry in answer.get("alarms", [])]

    def append_entries(self, count: int) -> None:
        """Add entries without effect to the Raft log. Listing alarms adds one (Alarm in etcdserver/v3_server.go)."""
        self.repeat(ALARM, {"action": "GET"}, count)

    def repeat(self, path: str, body: Mapping[str, Any], count: int) -> None:
        """Send one request many times, on one connection."""
        context = http.tls_context(self.ca_file, self.cert_file, self.key_file, insecure=False)
        with closing(http.KeptConnection(self.url, context, TIMEOUT_SECONDS)) as connection:
            for __ in range(count):
                answer = connection.request("POST", path, {}, json.dumps(body))
                if answer.status != 200:
                    raise KubeopsError(f"{self.url}{path} returned HTTP {answer.status}", seen=answer.text[:500])

    def disarm(self, member_id: str, alarm: str) -> None:
        """Disarm one alarm of a member."""
        self._post(ALARM, {"action": "DEACTIVATE", "memberID": member_id, "alarm": alarm})

    def status(self) -> Mapping[str, Any]:
        """Return this member's status: version, dbSize, leader, errors."""
        return self._post("/v3/maintenance/status")

    def quota(self) -> int:
        """Return this member's storage quota in bytes; 0 if it is disabled. Before 3.6, only its metrics have it."""
        answer = http.request(f"{self.url}/metrics", **self._credentials, timeout=TIMEOUT_SECONDS)
        if answer.status != 200:
            raise KubeopsError(f"{self.url}/metrics returned HTTP {answer.status}", seen=answer.text[:500])
        return max(0, int(prometheus.gauge(answer.text, "etcd_server_quota_backend_bytes")))

    def sizes(self, start: bytes, end: bytes, limit: int) -> tuple[list[tuple[bytes, int]], int]:
        """Return the first keys of a range, each with its value's size, and how many keys it has. Needs no quorum."""
        asked = grpc.with_field(1, start) + grpc.with_field(2, end) + grpc.with_number(3, limit)
        serializable = grpc.with_number(7, 1)
        answer = self._call(RANGE, asked + serializable)
        found = [(grpc.field(pair, 1), len(grpc.field(pair, 5))) for pair in grpc.repeated(answer, 2)]
        return found, grpc.number(answer, 4)

    def cluster_version(self) -> str:
        """Return the cluster version: that of the oldest member, or ``not_decided``."""
        return str(http.get_json(f"{self.url}/version", **self._credentials).get("etcdcluster", ""))

    def hash_kv(self, revision: int) -> int:
        """Return the hash of all keys at a revision, as this member has them."""
        return self.content_at(revision)[0]

    def content_at(self, revision: int) -> tuple[int, int]:
        """Return the hash of all keys at a revision, and the revision up to which they are compacted."""
        hashed = self._hash(revision)
        return int(hashed.get("hash", 0)), int(hashed.get("compact_revision", 0))

    def _hash(self, revision: int) -> dict[str, Any]:
        """Ask for the hash of all keys. The gateway has a path for it since 3.6; gRPC always had."""
        try:
            return self._post("/v3/maintenance/hashkv", {"revision": revision}, timeout=DEFRAGMENT_SECONDS)
        except KubeopsError as error:
            if error.details.get("status") != NOT_FOUND:
                raise
        asked = grpc.with_number(1, revision)
        answer = next(grpc.stream(self.url, HASH_KV, asked, **self._credentials, timeout=DEFRAGMENT_SECONDS))
        return {"hash": grpc.number(answer, 2), "compact_revision": grpc.signed(answer, 3)}  # -1 before a compaction

    def keys_at(self, revision: int) -> dict[str, int]:
        """Return how many keys there are at a revision, and their hash; needs no quorum, and reads them all."""
        asked = {**ALL_KEYS, "revision": revision, "count_only": True, "serializable": True}
        counted = self._post("/v3/kv/range", asked, timeout=STREAM_SILENCE_SECONDS)
        hashed, compacted = self.content_at(revision)
        return {"count": int(counted.get("count", 0)), "hash": hashed, "compact_revision": compacted}

    def read(self, key: bytes, revision: int) -> dict[str, Any] | None:
        """Return a key at a revision, or the first one for an empty name: ``key``, ``mod_revision`` and ``size``."""
        name = b2a_base64(key, newline=False).decode("ascii")
        wanted = {"key": name} if key else {**ALL_KEYS, "limit": 1}
        for found in self._post("/v3/kv/range", {**wanted, "revision": revision, "serializable": True}).get("kvs", []):
            return {
                "key": a2b_base64(found["key"]).decode("utf-8", "replace"),
                "mod_revision": int(found["mod_revision"]),
                "size": len(a2b_base64(found.get("value", ""))),
            }
        return None

    def first_from(self, key: bytes) -> tuple[bytes, bytes] | None:
        """Return the first key at or after this one, with its value; None after the last key. Needs no quorum."""
        name = b2a_base64(key, newline=False).decode("ascii")
        asked = {"key": name, "range_end": ALL_KEYS["range_end"], "limit": 1, "serializable": True}
        for found in self._post("/v3/kv/range", asked).get("kvs", []):
            return a2b_base64(found["key"]), a2b_base64(found.get("value", ""))
        return None

    def get(self, key: bytes) -> bytes:
        """Return a key's value; empty if there is none. Needs neither quorum nor the gateway."""
        serializable = grpc.with_number(7, 1)
        return grpc.field(grpc.field(self._call(RANGE, grpc.with_field(1, key) + serializable), 2), 5)

    def put(self, key: bytes, value: bytes) -> None:
        """Write a key."""
        pair = {"key": key, "value": value}
        self._post("/v3/kv/put", {name: b2a_base64(raw, newline=False).decode("ascii") for name, raw in pair.items()})

    def delete(self, key: bytes) -> bool:
        """Delete a key. Returns whether it existed."""
        answer = self._post("/v3/kv/deleterange", {"key": b2a_base64(key, newline=False).decode("ascii")})
        return bool(int(answer.get("deleted", 0)))

    def below(self, directory: bytes) -> Iterator[tuple[bytes, bytes]]:
        """Yield every key that starts with directory and a slash, with its value. Reads are linearizable."""
        start, end = directory + b"/", b2a_base64(directory + b"0", newline=False).decode("ascii")
        while True:
            asked = {"key": b2a_base64(start, newline=False).decode("ascii"), "range_end": end, "limit": PAGE}
            answer = self._post("/v3/kv/range", asked, timeout=STREAM_SILENCE_SECONDS)
            for found in answer.get("kvs", []):
                key = a2b_base64(found["key"])
                start = key + b"\0"
                yield key, a2b_base64(found.get("value", ""))
            if not answer.get("more"):
                return

    def statuses(self, members: Sequence[Member]) -> list[Status]:
        """Query all members in parallel. Omits those that do not respond, or at whose URL another member responds."""
        with ThreadPoolExecutor(max_workers=max(1, len(members))) as pool:
            return [status for status in pool.map(self._status_of, members) if status]

    def of(self, member: Member) -> Gateway:
        """Return the gateway of another member of the same cluster."""
        return replace(self, url=member.client_urls[0])

    def snapshot(self) -> Iterator[bytes]:
        """Yield this member's snapshot in 32 KiB chunks; the last 32 bytes are the SHA-256 of the rest.

        Uses gRPC, and falls back to the gateway if a proxy blocks gRPC. Raises KubeopsError if etcd refuses or the
        connection breaks.
        """
        try:
            yield from self._snapshot_by_grpc()
        except grpc.NotSpokenError:
            yield from self._snapshot_by_gateway()

    def _snapshot_by_grpc(self) -> Iterator[bytes]:
        messages = grpc.stream(self.url, SNAPSHOT, b"", **self._credentials, timeout=STREAM_SILENCE_SECONDS)
        for message in messages:
            yield grpc.field(message, SNAPSHOT_BLOB)

    def _snapshot_by_gateway(self) -> Iterator[bytes]:
        url = f"{self.url}/v3/maintenance/snapshot"
        with http.open_stream(url, "{}", **self._credentials, timeout=STREAM_SILENCE_SECONDS) as answer:
            if answer.status != 200:
                raise KubeopsError(
                    f"{url} returned HTTP {answer.status}",
                    seen=answer.read(500).decode("utf-8", "replace"),
                    details={"status": answer.status},
                )
            remaining = 0
            for line in answer:
                part = _snapshot_part(line, url)
                remaining = int(part.get("remaining_bytes", 0))
                yield a2b_base64(part.get("blob", ""))
        # Python's HTTP client treats a connection closed between two lines as the end of the response.
        if remaining:
            raise _broken_off(url, f"the connection closed with {remaining} bytes remaining")

    @property
    def _credentials(self) -> dict[str, Any]:
        return {"ca_file": self.ca_file, "cert_file": self.cert_file, "key_file": self.key_file}

    def _status_of(self, member: Member) -> Status | None:
        if not member.client_urls:
            return None
        try:
            answer = self.of(member).status()
        except KubeopsError:
            return None
        return status_from_json(member, answer) if is_of(member, answer) else None

    def _call(self, method: str, request: bytes) -> bytes:
        return next(grpc.stream(self.url, method, request, **self._credentials, timeout=TIMEOUT_SECONDS))

    def _post(
        self, path: str, body: Mapping[str, Any] | None = None, timeout: float = TIMEOUT_SECONDS
    ) -> dict[str, Any]:
        try:
            answer: dict[str, Any] = http.get_json(
                self.url + path,
                method="POST",
                body=json.dumps(body or {}),
                **self._credentials,
                timeout=timeout,
            )
        except KubeopsError as error:
            raise _explained(tls.explain(error, self.url, self._credentials)) from error
        return answer


Answer = tuple[Gateway, list[Member]]


def first_answer(gateways: Sequence[Gateway]) -> Answer:
    """Return the first responding endpoint and its member list; raises KubeopsError if none responds."""
    return _first_complete(_member_lists(gateways))


def current_answer(gateways: Sequence[Gateway]) -> tuple[Gateway, list[Member], tuple[str, ...]]:
    """Like first_answer, but skips the endpoints that a restore has left out, and also returns their URLs."""
    answers, statuses = _member_lists(gateways), []
    ids = {gateway.url: frozenset(member.id for member in members) for gateway, members in answers}
    if len(set(ids.values())) > 1:  # a restore changes the member IDs
        for gateway, members in answers:
            with suppress(KubeopsError):
                answer = gateway.status()
                statuses += [status_from_json(member, answer) for member in members if is_of(member, answer)]
    least = min_revision(status.revision for status in statuses if status.leader)
    current = {status.member.id for status in statuses if status.revision >= least}
    outdated = tuple(url for url in ids if least and not ids[url] & current)
    return (*_first_complete([pair for pair in answers if pair[0].url not in outdated]), outdated)


def _first_complete(answers: Sequence[Answer]) -> Answer:
    """Skip endpoints that list too few members to belong to the cluster that another lists, see quorum.outnumbered."""
    known = max(quorum.voter_count(members) for __, members in answers)
    return next(answer for answer in answers if not quorum.outnumbered(answer[1], known))


def _member_lists(gateways: Sequence[Gateway]) -> list[Answer]:
    """Return each responding endpoint with its member list; raises KubeopsError if none responds."""
    with ThreadPoolExecutor(max_workers=max(1, len(gateways))) as pool:
        replies = list(pool.map(_members_or_error, gateways))
    errors = [reply for reply in replies if isinstance(reply, KubeopsError)]
    answers = [(gateway, reply) for gateway, reply in zip(gateways, replies) if not isinstance(reply, KubeopsError)]
    if any(quorum.voter_count(members) for __, members in answers):
        return answers
    raise KubeopsError(
        "no etcd endpoint responded",
        seen=" ".join(str(error) for error in errors),
        fix="check that etcd is running, and check endpoints, ca_file, cert_file and key_file",
        details={"gateway": "off"} if any(error.details.get("status") == NOT_FOUND for error in errors) else {},
    )


def _members_or_error(gateway: Gateway) -> list[Member] | KubeopsError:
    try:
        return gateway.members()
    except KubeopsError as error:
        return error


def _snapshot_part(line: bytes, url: str) -> Mapping[str, Any]:
    """Parse one SnapshotResponse from a line of the gateway's response."""
    try:
        message = json.loads(line)
    except ValueError as error:
        raise _broken_off(url, str(error)) from error
    if "result" not in message:
        raise KubeopsError(f"{url} aborted the snapshot", seen=str(message.get("error", message))[:500])
    part: Mapping[str, Any] = message["result"]
    return part


def _broken_off(url: str, seen: str) -> KubeopsError:
    return KubeopsError(f"the snapshot download from {url} was interrupted", seen=seen)


def _explained(error: KubeopsError) -> KubeopsError:
    """Translate gateway errors whose cause is not evident from their text."""
    code = _grpc_code(error.seen)
    if error.details.get("status") == NOT_FOUND and code is None:  # with a gRPC code, 404 means an unknown member
        fix = "start etcd without --enable-grpc-gateway=false, or install etcdctl on this node"
        return LastingError("etcd's gRPC gateway is disabled", error.seen, fix, error.details)
    if code in (INVALID_ARGUMENT, PERMISSION_DENIED, UNIMPLEMENTED, UNAUTHENTICATED):
        return LastingError(error.what, error.seen, error.fix, error.details)
    if error.details.get("status") == UNAVAILABLE and re.search(r"connection error|(read|write) tcp ", error.seen):
        # The gateway connects to its own etcd, using the server certificate as its client certificate. With TLS 1.3 the
        # rejection comes after the handshake, so the gateway may see only a broken connection.
        return KubeopsError(
            "etcd's gRPC gateway cannot connect to its own etcd server",
            error.seen,
            "make sure that etcd's server certificate has the key usage clientAuth as well as serverAuth, as "
            "kubeadm's does",
            error.details,
        )
    return error


def _grpc_code(body: str) -> int | None:
    """Return the gRPC status code in a response body; None if the body is not from the gateway."""
    try:
        answer = json.loads(body)
    except ValueError:
        return None
    code = answer.get("code") if isinstance(answer, dict) else None
    return code if isinstance(code, int) else None
