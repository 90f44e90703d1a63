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
import time
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from itertools import islice
from pathlib import Path
from typing import Any

from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock, http, paths
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.api_session import CA, IDENTITY, Session

from tests import api_server, busy_cluster
from tests.ansible_module import REPOSITORY
from tests.busy_cluster import Item

from . import large_hosts, large_proxy

SIZES = sorted(int(count) for count in os.environ.get("KUBEOPS_BENCH_NODES", "50,500").split(","))
PASSES = os.environ.get("KUBEOPS_BENCH_PASSES", "healthy,outage,hosts").split(",")
COMMIT = os.environ.get("KUBEOPS_BENCH_COMMIT", "")
CURRENT = "this checkout"
SMALLEST_POD_MB = 0.004
BLOCK, TRANSACTION = 50, 100
COSTS = ("MiB", "CPU s", "MB read", "wall s")
MEMORY = {"MiB": 200}
GOALS = {"drain simulation": {"CPU s": 5}, "node_drain drained": {**MEMORY, "MB read": 5}}
# Where the API server stores a kind, if not under its plural.
PREFIXES = {"Node": "minions", "Service": "services/specs"}
DRAIN = {"delete_empty_dir": True, "grace_period": 0, "timeout": 900}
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


def control_plane_files(root: Path, session: Session, port: int = 0) -> None:
    """port: of a proxy for the API server."""
    certificate, marker, key = (session.directory / IDENTITY).read_text().partition("-----END CERTIFICATE-----\n")
    user = f"client-certificate-data: {_base64(certificate + marker)}\n    client-key-data: {_base64(key)}"
    etcd = (session.directory / api_server.ETCD_URL).read_text()
    flags = (
        f"--advertise-address={session.address}",
        f"--secure-port={port or session.port}",
        f"--etcd-servers={etcd}",
    )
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

    def call(self, root: Path, subject: str, options: Mapping[str, Any], exit_code: int = 0) -> tuple[Costs, Item]:
        """No costs if the process was killed, for its memory or its processor time."""
        (root / "costs.json").unlink(missing_ok=True)
        argv = [sys.executable, "-P", str(Path(__file__).with_name("large_call.py")), str(root), subject]
        given, own = json.dumps({"ANSIBLE_MODULE_ARGS": options}), {**os.environ, "PYTHONPATH": self.collections}
        began = time.monotonic()
        done = subprocess.run(argv, input=given, env=own, capture_output=True, text=True, check=False)
        if done.returncode < 0:
            return {}, {}
        assert done.returncode == exit_code, (subject, done.stdout[:2000], done.stderr[-2000:])
        costs = {**json.loads((root / "costs.json").read_text()), "wall s": time.monotonic() - began}
        return costs, json.loads(done.stdout)


def checked_out(commit: str, directory: Path) -> str:
    place = directory / "ansible_collections/kubeops/cluster"
    place.mkdir(parents=True)
    archive = subprocess.run(["git", "archive", commit, "plugins"], cwd=REPOSITORY, capture_output=True, check=True)
    subprocess.run(["tar", "-xC", str(place)], input=archive.stdout, check=True)
    return str(directory)


def inventory(session: Session, size: int, optional: str = "") -> Item:
    nodes = [
        {"name": name, "address": session.address, "control_plane": name == "node-0", "required": name != optional}
        for name in (f"node-{number}" for number in range(size))
    ]
    return {"nodes": nodes, "api_port": session.port, "stacked_etcd": False, "dns": False}


def measure(code: Code, root: Path, session: Session, size: int) -> Iterator[tuple[str, Costs]]:
    """A module that read less would be cheaper, so each result is checked."""
    expected, last = inventory(session, size), f"node-{size - 1}"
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
    drain = {"batches": [[last]], **DRAIN}
    yield "node_drain drainable", code.call(root, "node_drain", {**drain, "state": "drainable"})[0]
    costs, found = code.call(root, "node_drain", drain)
    assert not costs or len(found["evicted"][last]) == 30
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


def measure_outage(code: Code, root: Path, session: Session, size: int) -> Iterator[tuple[str, Costs]]:
    """The last node but one is down. The last one, which is drained, has replicas of the same workloads."""
    down, last = f"node-{size - 2}", f"node-{size - 1}"

    def call(subject: str, options: Item, exit_code: int = 0) -> tuple[Costs, Item]:
        """No result if the process was killed, or says that it could not read the pods or Nodes."""
        with large_proxy.running(session) as proxy:
            control_plane_files(root, session, proxy.server_port)
            costs, found = code.call(root, subject, options, exit_code)
        assert not costs or sorted(proxy.sent) == [429, 500], (subject, proxy.sent)
        if unknown := found.get("notes", {}).keys() & {"observed", "addresses", "targets", "nodes"}:
            print(f"{subject} at {size} nodes, unknown:", {name: found["notes"][name] for name in unknown})
            return costs, {}
        assert not costs or proxy.offered == proxy.served, f"{subject} did not read all pages of pods"
        return costs, found

    def names_the_node(found: Item) -> bool:
        return [(finding["rule"], finding["hosts"]) for finding in found["findings"]] == [("node_not_ready", [down])]

    expected = inventory(session, size)
    others = {node["name"] for node in expected["nodes"]} - {down}
    costs, found = call("cluster_health", {"expected": expected})
    assert not found or (names_the_node(found) and set(found["targets"]["sources"]) == others), found["findings"]
    yield "cluster_health", costs
    costs, found = call("diagnosis", {})
    assert not found or [name for name, node in found["nodes"].items() if not node["ready"]] == [down]
    assert not found or set(found["targets"]["sources"]) == others
    yield "diagnosis", costs
    costs, found = call("cluster_verify", {**expected, "timeout": 0}, exit_code=1)
    assert not found or ("findings" in found and names_the_node(found)), found
    yield "cluster_verify", costs
    # With the default timeout. A node that is not required must cost no waiting.
    costs, found = call("cluster_verify", inventory(session, size, optional=down))
    assert not found or names_the_node(found), found
    yield "cluster_verify optional", costs
    costs, found = call("upgrade_cluster_facts", {"capacity": True})
    if facts := found.get("cluster"):
        unready = [(node["name"], node["long_down"]) for node in facts["nodes"] if not node["ready"]]
        assert unready == [(down, True)], unready
        # With the replacements, and the control plane's pods, which have no owner here.
        pods = sum(facts["evicted_pods"].values())
        assert pods == 30 * size + 30 + len(busy_cluster.COMPONENTS), pods
    yield "upgrade_cluster_facts", costs
    yield "node_drain drainable", call("node_drain", {"batches": [[last]], **DRAIN, "state": "drainable"})[0]
    costs, found = call("node_drain", {"batches": [[last]], **DRAIN})
    assert not found or len(found["evicted"][last]) == 30
    yield "node_drain drained", costs


MEASURES = {"healthy": measure, "outage": measure_outage}


def restore(directory: Path, session: Session, items: list[Item]) -> None:
    """Write the last block, which also undoes a drain, and wait until the API server has it."""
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


@contextmanager
def cluster(size: int, *, outage: bool) -> Iterator[tuple[Session, list[Item]]]:
    """Yield an API server with all blocks but the last, and that block."""
    loopback = (api_server.LOOPBACK, 0)
    with tempfile.TemporaryDirectory() as name, socket.socket() as kubelet, socket.create_server(loopback) as silent:
        kubelet.bind(loopback)  # this port refuses connections; the silent one never responds
        directory, port = Path(name), kubelet.getsockname()[1]
        *blocks, last = (busy_cluster.block(number, kubelet_port=port) for number in range(size // BLOCK))
        with api_server.running(directory) as session:
            control_plane_files(directory / "node", session)
            for items in (busy_cluster.system(f"{session.address}:{session.port}"), *blocks):
                store(directory, items)
            yield session, list(busy_cluster.with_outage(last, size - 2, silent.getsockname()[1]) if outage else last)


def run_pass(name: str, codes: list[Code]) -> None:
    found: dict[Code, dict[str, dict[int, Costs]]] = {code: {} for code in codes}
    for size in SIZES:
        with cluster(size, outage=name == "outage") as (session, last_block):
            for code in codes:
                restore(session.directory, session, last_block)
                for subject, costs in MEASURES[name](code, session.directory / "node", session, size):
                    found[code].setdefault(subject, {})[size] = costs
    for code in codes:
        print(*render(f"{code.name}, {name}", found[code]), sep="\n", flush=True)


def main() -> None:
    assert set(PASSES) <= {*MEASURES, "hosts"}, f"KUBEOPS_BENCH_PASSES is {PASSES}; choose from healthy,outage,hosts"
    with tempfile.TemporaryDirectory() as earlier:
        codes = [Code(CURRENT, os.environ["ANSIBLE_COLLECTIONS_PATH"])]
        codes += [Code(COMMIT, checked_out(COMMIT, Path(earlier)))] if COMMIT else []
        for name in PASSES:
            if name in MEASURES:
                run_pass(name, codes)
            else:
                large_hosts.main()
