# SPDX-License-Identifier: GPL-3.0-or-later
"""Memory, processor time and bytes read of the modules that read pods, against a real API server with busy nodes.

The objects are written straight into its etcd. No kubelet runs, so a drain evicts without a grace period.
"""

from __future__ import annotations

import base64
import json
import os
import socket
import subprocess
import sys
import tempfile
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from itertools import islice
from pathlib import Path
from typing import Any

from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock, http, paths
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.api_session import CA, IDENTITY, Session

from tests import api_server, busy_cluster
from tests.ansible_module import REPOSITORY
from tests.busy_cluster import Item

from . import large_hosts

SIZES = sorted(int(count) for count in os.environ.get("KUBEOPS_BENCH_NODES", "50,500").split(","))
COMMIT = os.environ.get("KUBEOPS_BENCH_COMMIT", "")
CURRENT = "this checkout"
SMALLEST_POD_MB = 0.004
BLOCK, TRANSACTION = 50, 100
COSTS = ("MiB", "CPU s", "MB read")
MEMORY = {"MiB": 200}
GOALS = {"drain simulation": {"CPU s": 5}, "node_drain drained": {**MEMORY, "MB read": 5}}
# Where the API server stores a kind, if not under its plural.
PREFIXES = {"Node": "minions", "Service": "services/specs"}
Costs = dict[str, float]


def store(directory: Path, items: Iterable[Item]) -> None:
    def put(item: Item) -> Item:
        place = (PREFIXES.get(item["kind"], f"{item['kind'].lower()}s"), item["metadata"].get("namespace"))
        key = "/".join(filter(None, ("/registry", *place, item["metadata"]["name"])))
        return {"requestPut": {"key": _base64(key), "value": _base64(json.dumps(item, separators=(",", ":")))}}

    puts, url = map(put, items), (directory / api_server.ETCD_URL).read_text()
    while chunk := list(islice(puts, TRANSACTION)):
        http.get_json(f"{url}/v3/kv/txn", method="POST", body=json.dumps({"success": chunk}), timeout=120)


def _base64(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def control_plane_files(root: Path, session: Session) -> None:
    certificate, marker, key = (session.directory / IDENTITY).read_text().partition("-----END CERTIFICATE-----\n")
    user = f"client-certificate-data: {_base64(certificate + marker)}\n    client-key-data: {_base64(key)}"
    etcd = (session.directory / api_server.ETCD_URL).read_text()
    flags = (f"--advertise-address={session.address}", f"--secure-port={session.port}", f"--etcd-servers={etcd}")
    command = "".join(f"    - {word}\n" for word in ("kube-apiserver", *flags))
    for path, text in {
        paths.CA_CERT: (session.directory / CA).read_text(),
        paths.ADMIN_CONF: f"users:\n- user:\n    {user}\n",
        f"{paths.MANIFESTS}/kube-apiserver.yaml": f"spec:\n  containers:\n  - command:\n{command}",
    }.items():
        Path(f"{root}{path}").parent.mkdir(parents=True, exist_ok=True)
        Path(f"{root}{path}").write_text(text)


@dataclass(frozen=True)
class Code:
    """One version of the collection."""

    name: str
    collections: str

    def call(self, root: Path, subject: str, options: Mapping[str, Any]) -> tuple[Costs, Item]:
        """No costs if the process was killed, for its memory or its processor time."""
        (root / "costs.json").unlink(missing_ok=True)
        argv = [sys.executable, "-P", str(Path(__file__).with_name("large_call.py")), str(root), subject]
        given, own = json.dumps({"ANSIBLE_MODULE_ARGS": options}), {**os.environ, "PYTHONPATH": self.collections}
        done = subprocess.run(argv, input=given, env=own, capture_output=True, text=True, check=False)
        if done.returncode < 0:
            return {}, {}
        assert done.returncode == 0, (subject, done.stdout[:2000], done.stderr[-2000:])
        return json.loads((root / "costs.json").read_text()), json.loads(done.stdout)


def checked_out(commit: str, directory: Path) -> str:
    place = directory / "ansible_collections/kubeops/cluster"
    place.mkdir(parents=True)
    archive = subprocess.run(["git", "archive", commit, "plugins"], cwd=REPOSITORY, capture_output=True, check=True)
    subprocess.run(["tar", "-xC", str(place)], input=archive.stdout, check=True)
    return str(directory)


def measure(code: Code, root: Path, session: Session, size: int) -> Iterator[tuple[str, Costs]]:
    """A module that read less would be cheaper, so each result is checked."""
    names = [f"node-{number}" for number in range(size)]
    nodes = [{"name": name, "address": session.address, "control_plane": name == names[0]} for name in names]
    expected = {"nodes": nodes, "api_port": session.port, "stacked_etcd": False, "dns": False}
    costs, found = code.call(root, "cluster_health", {"expected": expected})
    assert not costs or (found["findings"], len(found["targets"]["sources"])) == ([], size), found["findings"]
    yield "cluster_health", costs
    costs, found = code.call(root, "diagnosis", {})
    assert not costs or (len(found["nodes"]), len(found["targets"]["sources"])) == (size, size), found["notes"]
    yield "diagnosis", costs
    yield "cluster_verify", code.call(root, "cluster_verify", {**expected, "timeout": 0})[0]
    costs, facts = code.call(root, "upgrade_cluster_facts", {"capacity": True})
    assert not costs or sum(facts["cluster"]["evicted_pods"].values()) >= 30 * size
    yield "upgrade_cluster_facts", costs
    costs, found = code.call(root, "simulation", facts["cluster"]["drain"]) if facts else ({}, {})
    assert not costs or len(found["blockers"]) == 10 * size
    yield "drain simulation", costs
    if code.name == CURRENT:  # these call functions, which another commit may lack
        yield from measure_parts(code, root, size)
    drain = {"batches": [[names[-1]]], "delete_empty_dir": True, "grace_period": 0, "timeout": 900}
    yield "node_drain drainable", code.call(root, "node_drain", {**drain, "state": "drainable"})[0]
    costs, found = code.call(root, "node_drain", drain)
    assert not costs or len(found["evicted"][names[-1]]) == 30
    yield "node_drain drained", costs


def measure_parts(code: Code, root: Path, size: int) -> Iterator[tuple[str, Costs]]:
    """The other places that list all pods. Each must have seen them."""
    costs, found = code.call(root, "pod_addresses_info", {"node_ranges": True})
    assert not costs or found["pods"] == {}
    yield "pod_addresses_info", costs
    for subject in ("rotate_ca", "migrate_cluster", "runtime_classes", "check_fleet"):
        costs, __ = code.call(root, subject, {})
        assert not costs or costs["MB read"] > 30 * size * SMALLEST_POD_MB, (subject, costs)
        yield subject, costs


def restore(directory: Path, session: Session, size: int, kubelet_port: int) -> None:
    """Write the last block, which also undoes a drain, and wait until the API server has it."""
    items = list(busy_cluster.block(size // BLOCK - 1, kubelet_port=kubelet_port))
    store(directory, items)
    last = next(item["metadata"] for item in reversed(items) if item["kind"] == "Pod")
    cached = f"/api/v1/namespaces/{last['namespace']}/pods/{last['name']}?resourceVersion=0"
    assert clock.until(lambda: session.request(cached) is not None, 600)


def render(title: str, found: Mapping[str, Mapping[int, Costs]]) -> Iterator[str]:
    few, many = SIZES[0], SIZES[-1]
    yield f"{title:34} {f'{few} nodes':>10} {f'{many} nodes':>10} {'growth':>7}  goal"
    for subject, by_size in found.items():
        for cost in COSTS:
            small, large = by_size[few].get(cost), by_size[many].get(cost)
            goal = GOALS.get(subject, MEMORY).get(cost)
            verdict = f"<= {goal}: {'met' if large is not None and large <= goal else 'MISSED'}" if goal else ""
            cells = ("killed" if value is None else f"{value:.1f}" for value in (small, large))
            growth = f"{large / small:.1f}" if small and large else ""
            yield f"  {subject:24}{cost:8} {next(cells):>10} {next(cells):>10} {growth:>7}  {verdict}"


def main() -> None:
    with tempfile.TemporaryDirectory() as name, socket.socket() as kubelet:
        directory, root = Path(name), Path(name, "node")
        kubelet.bind((api_server.LOOPBACK, 0))  # a port that refuses connections
        port = kubelet.getsockname()[1]
        codes = [Code(CURRENT, os.environ["ANSIBLE_COLLECTIONS_PATH"])]
        codes += [Code(COMMIT, checked_out(COMMIT, directory / "earlier"))] if COMMIT else []
        found: dict[Code, dict[str, dict[int, Costs]]] = {code: {} for code in codes}
        with api_server.running(directory) as session:
            control_plane_files(root, session)
            store(directory, busy_cluster.system(f"{session.address}:{session.port}"))
            for filled, size in zip([0, *SIZES], SIZES):
                for number in range(filled // BLOCK, size // BLOCK - 1):
                    store(directory, busy_cluster.block(number, kubelet_port=port))
                restore(directory, session, size, port)
                for code in codes:
                    for subject, costs in measure(code, root, session, size):
                        found[code].setdefault(subject, {})[size] = costs
                    restore(directory, session, size, port)
    for code in codes:
        print(*render(code.name, found[code]), sep="\n", flush=True)
    large_hosts.main()
