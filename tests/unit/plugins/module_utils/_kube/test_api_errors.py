# SPDX-License-Identifier: GPL-3.0-or-later
"""One error in any request of a drain, a verification or a check leaves the result right, or unknown."""

from __future__ import annotations

import json
import random
import re
import time
from collections.abc import Callable, Iterator
from contextlib import nullcontext
from copy import deepcopy
from dataclasses import dataclass, field
from itertools import count
from types import SimpleNamespace
from typing import Any
from urllib.parse import parse_qsl, urlsplit

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock, http
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._core.mappings import merge
from ansible_collections.kubeops.cluster.plugins.module_utils._health import state
from ansible_collections.kubeops.cluster.plugins.module_utils._health.check import cluster as check
from ansible_collections.kubeops.cluster.plugins.module_utils._health.job import probe as job
from ansible_collections.kubeops.cluster.plugins.module_utils._health.upgrade import cluster as upgrade
from ansible_collections.kubeops.cluster.plugins.module_utils._health.verify import judge, probe
from ansible_collections.kubeops.cluster.plugins.module_utils._health.verify.model import Expected, Node
from ansible_collections.kubeops.cluster.plugins.module_utils._kube import api
from ansible_collections.kubeops.cluster.plugins.modules import node_drain

from tests import busy_cluster
from tests.busy_cluster import Item

ADDRESS = "127.0.0.1:6443"
CLIENT = api.ApiClient(f"https://{ADDRESS}", "", "")
EXPECTED = Expected(
    nodes=tuple(Node(f"node-{number}", "127.0.0.1", control_plane=not number) for number in range(3)),
    stacked_etcd=False,
    dns=False,
    node_ranges=True,
)
OBJECTS = [*busy_cluster.block(0, nodes=3, pods=2, replicas=3), *list(busy_cluster.system(ADDRESS))[-4:]]
PATH = re.compile(r"/(?:api/v1|apis/[^/]+/[^/]+)(?:/namespaces/([^/]+)(?=/))?/([^/]+)(?:/([^/]+))?(/.*)?")
STRAY = "10.99.0.1"
Outcome = http.Response | KubeopsError


def _json(status: int, body: Any) -> http.Response:
    return http.Response(status, {}, json.dumps(body).encode())


LEADER_CHANGED = _json(500, {"message": "etcdserver: leader changed"})
# Whether the server has processed the request, and what the client gets instead of its response.
FAULTS: dict[str, tuple[bool, Callable[[Any], Outcome]]] = {
    "HTTP 500": (False, lambda _answer: LEADER_CHANGED),
    "HTTP 500 after the write": (True, lambda _answer: LEADER_CHANGED),
    "HTTP 429": (False, lambda _answer: http.Response(429, {"retry-after": "1"}, b"")),
    "reset": (True, lambda _answer: KubeopsError("no response", details={"interrupted": True})),
    "truncated": (True, lambda answer: http.Response(answer.status, {}, answer.body[: len(answer.body) // 2])),
}


def _matches(item: Item, query: dict[str, str]) -> bool:
    labels, spec = item["metadata"].get("labels", {}), item.get("spec", {})
    values = {"spec.nodeName": spec.get("nodeName"), "spec.hostNetwork": json.dumps(spec.get("hostNetwork", False))}
    values |= {"status.phase": item.get("status", {}).get("phase"), **labels}
    terms = re.findall(r"([^,!=]+)(!?)=([^,]*)", f"{query.get('labelSelector', '')},{query.get('fieldSelector', '')}")
    return all((values.get(key) == value) != bool(negated) for key, negated, value in terms)


@dataclass
class Server:
    """Serves lists in pages of four. One pod has an address outside its node's range."""

    fault: str = ""
    target: tuple[str, str, int] | None = None
    lasting: bool = False
    objects: list[Item] = field(default_factory=lambda: deepcopy(OBJECTS))
    requests: list[tuple[str, str, int]] = field(default_factory=list)

    def __post_init__(self) -> None:
        next(item for item in self.objects if item["kind"] == "Pod")["status"]["podIP"] = STRAY

    def request(self, url: str, *, method: str, body: str | None, headers: dict[str, str], **_: Any) -> http.Response:
        self.requests.append(this := (method, url, sum(earlier[:2] == (method, url) for earlier in self.requests)))
        if not self.target or (this[:2] != self.target[:2] if self.lasting else this != self.target):
            return self._serve(method, url, body, headers)
        processed, instead = FAULTS[self.fault]
        outcome = instead(self._serve(method, url, body, headers) if processed else None)
        if isinstance(outcome, KubeopsError):
            raise outcome
        return outcome

    def _serve(self, method: str, url: str, body: str | None, headers: dict[str, str]) -> http.Response:
        parts = urlsplit(url)
        if not (path := PATH.fullmatch(parts.path)):
            return _json(200, {"gitVersion": busy_cluster.VERSION})
        (namespace, resource, name, __), query = path.groups(), dict(parse_qsl(parts.query))
        found = [
            item
            for item in self.objects
            if f"{item['kind'].lower()}s" == resource and _matches(item, query)
            if namespace in (None, item["metadata"].get("namespace")) and name in (None, item["metadata"]["name"])
        ]
        if not name:
            return self._page(found, int(query.get("continue", 0)), table="as=Table" in headers["Accept"])
        if not found:
            return _json(404, {})
        if method == "POST":
            self.objects.remove(found[0])
        elif method == "PATCH":
            self._patch(found[0], json.loads(body or ""))
        return _json(200, found[0])

    def _page(self, found: list[Item], start: int, *, table: bool) -> http.Response:
        page, metadata = found[start : start + 4], {"continue": str(start + 4)} if found[start + 4 :] else {}
        if not table:
            return _json(200, {"items": page, "metadata": metadata})
        rows = [{"cells": [pod["status"]["podIP"], pod["spec"]["nodeName"]]} for pod in page]
        return _json(200, {"columnDefinitions": [{"name": "IP"}, {"name": "Node"}], "rows": rows, "metadata": metadata})

    def _patch(self, node: Item, patch: Item) -> None:
        node.update(merge(node, patch))
        for part in (node["spec"], node["metadata"]["annotations"]):
            for key in [key for key, value in part.items() if value is None]:
                del part[key]
        annotations = {f"f:{key}": {} for key in node["metadata"]["annotations"]}
        written = {"f:spec": {"f:unschedulable": {}}, "f:metadata": {"f:annotations": annotations}}
        node["metadata"]["managedFields"] = [{"fieldsV1": written}] if node["spec"].get("unschedulable") else []


Install = Callable[[Server], Server]


@pytest.fixture(name="install")
def server_installer(monkeypatch: pytest.MonkeyPatch) -> Install:
    ticks, now = count(), clock.now()
    monkeypatch.setattr(time, "sleep", lambda _seconds: None)
    monkeypatch.setattr(clock, "monotonic", lambda: next(ticks) / 1000)
    monkeypatch.setattr(clock, "now", lambda: now)
    for module in (api, state):
        monkeypatch.setattr(module, "admin", lambda: nullcontext(CLIENT))
    monkeypatch.setattr(upgrade, "_etcd", dict)
    monkeypatch.setattr(upgrade.lock_record, "held", dict)
    monkeypatch.setattr(job, "_just_started", bool)
    # These need kubeadm, or send writes in a dry run.
    monkeypatch.setattr(job, "_objects", lambda _api: [])
    monkeypatch.setattr(job.admission, "check", lambda _api: {})
    for name in ("groups", "kubelets", "tokens"):
        monkeypatch.setattr(job.api_servers, name, lambda _api: {})

    def install(server: Server) -> Server:
        monkeypatch.setattr(http, "request", server.request)
        return server

    return install


def drain(server: Server) -> Any:
    options = {
        "batches": [["node-2"]], "beside": [], "reason": "test", "delete_empty_dir": True, "evict_unmanaged": False,
        "grace_period": -1, "timeout": 60, "settle_timeout": 0, "removing": [], "abandon_local_volumes": False,
        "wait_for": None, "wait_timeout": 0, "extended_resources": True, "pod_network": True, "report_offline": False,
    }  # fmt: skip
    seen = []
    for wanted in ("drainable", "drained", "schedulable"):
        module: Any = SimpleNamespace(params={**options, "state": wanted}, check_mode=False)
        changed = node_drain.ensure(module)["changed"]
        pods = sum(item.get("spec", {}).get("nodeName") == "node-2" for item in server.objects)
        seen.append((changed, pods, "unschedulable" in server.objects[2]["spec"]))
    assert seen == [(False, 2, False), (True, 0, True), (True, 0, False)]
    return seen


def verification(_server: Server) -> Any:
    findings = judge.judge(EXPECTED, probe.observe(CLIENT, EXPECTED))
    assert any(STRAY in finding.message for finding in findings)
    return findings


def health(_server: Server) -> Any:
    return check.look(EXPECTED)


def upgrade_facts(_server: Server) -> Any:
    return upgrade.probe(with_capacity=True)


def targets(server: Server) -> Iterator[tuple[str, str, int]]:
    """A failed /readyz?verbose is a finding, which no retry may hide."""
    return (request for request in sorted(server.requests) if "/readyz?" not in request[1])


@pytest.mark.parametrize("run", [drain, verification, health, upgrade_facts])
def test_one_error_changes_nothing(install: Install, run: Callable[[Server], Any]) -> None:
    right, chance = run(healthy := install(Server())), random.Random(1)
    assert len(healthy.requests) > 5
    for target in targets(healthy):
        # A write gets every fault.
        for fault in FAULTS if target[0] != "GET" else [chance.choice(list(FAULTS))]:
            server = install(Server(fault, target))
            assert run(server) == right, (fault, target)
            assert target in server.requests


def test_a_lasting_error_fails_a_verification(install: Install) -> None:
    verification(healthy := install(Server()))
    for target in (request for request in targets(healthy) if "/api/" in request[1]):
        with pytest.raises(KubeopsError, match="leader changed"):
            verification(install(Server("HTTP 500", target, lasting=True)))


def test_a_lasting_error_leaves_out_only_the_checks_that_need_it(install: Install) -> None:
    right = health(healthy := install(Server()))
    assert not right["notes"] and not right["job"]["notes"]
    for target in (request for request in targets(healthy) if "/api" in request[1]):
        found = health(install(Server("HTTP 500", target, lasting=True)))
        notes = {*found["notes"], *found["job"]["notes"]}
        assert notes, target
        affected = {"notes", "job", *notes}
        affected |= {"findings"} if notes & {"observed", "addresses"} else set()
        affected |= {"versions"} if "webhooks" in notes else set()
        assert all(found[name] == right[name] for name in right.keys() - affected), target
        assert all(found["job"][name] == right["job"][name] for name in right["job"].keys() - affected), target


def test_the_declared_fields_are_all_that_is_read(install: Install, monkeypatch: pytest.MonkeyPatch) -> None:
    server = install(Server())
    pods = [item for item in server.objects if item["kind"] == "Pod"]
    apart = [{"topologyKey": "kubernetes.io/hostname", "labelSelector": {}}]
    claim = {"name": "data", "persistentVolumeClaim": {"claimName": "data"}}
    for level, pod in enumerate(pods[:2]):
        pod["spec"]["volumes"] += [claim, {"name": "old", "rbd": {}}, {"name": "own", "ephemeral": {}}]
        pod["spec"]["containers"][0] |= {"name": "calico-node", "volumeMounts": [{"name": "data"}]}
        pod["spec"]["containers"][0]["resources"]["requests"]["example.com/gpu"] = "1"
        pod["spec"]["securityContext"] = {"seLinuxOptions": {"level": f"s{level}"}}
        pod["spec"]["affinity"] = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": apart}}
    pods[2]["metadata"]["managedFields"].append({"fieldsV1": {"f:spec": {"f:nodeName": {}}}})
    pods[2]["spec"]["nodeSelector"] = {"topology.kubernetes.io/zone": "zone-1"}
    for pod in pods[2:4]:
        pod["metadata"] |= {"deletionTimestamp": busy_cluster.CREATED, "finalizers": ["example.com/hold"]}
    declared = health(server), upgrade_facts(server)
    assert declared[0]["job"]["deletion"] and declared[1]["removed_volumes"] and declared[1]["pod_networks"]
    monkeypatch.setattr(api, "reduced", lambda items, _fields: items)
    assert (health(server), upgrade_facts(server)) == declared
