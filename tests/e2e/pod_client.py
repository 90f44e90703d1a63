# SPDX-License-Identifier: GPL-3.0-or-later
"""A client that sends requests from a pod's network namespace at 10 Hz, and counts those that fail."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field

from tests import quiet

from .cluster import Cluster

# Runs on the node. Each request has a new connection, and fails after two seconds.
PROGRAM = """
import http.client, pathlib, sys, time
stop = pathlib.Path(sys.argv[2])
while not stop.exists():
    connection = http.client.HTTPConnection(sys.argv[1], 8080, timeout=2)
    try:
        connection.request("GET", "/hostname")
        print("ok" if connection.getresponse().status == 200 else "status", flush=True)
    except (OSError, http.client.HTTPException) as error:
        print(time.strftime("%X"), type(error).__name__, flush=True)
    connection.close()
    time.sleep(0.1)
"""


@dataclass
class Counted:
    requests: int = 0
    slowest: float = 0.0
    failures: list[str] = field(default_factory=list)


def address(cluster: Cluster, node: str) -> str:
    """The address of this node's pod of traffic.py."""
    pods = json.loads(cluster.kubectl("cp1", f"get pods -l app=traffic --field-selector spec.nodeName={node} -o json"))
    return str(pods["items"][0]["status"]["podIP"])


def in_pod(cluster: Cluster, node: str) -> str:
    """The prefix of a command that runs on the node, in the network namespace of its pod of traffic.py."""
    find = f"ip -n $name address | grep -q ' {address(cluster, node)}/' && echo $name"
    name = cluster.sh(node, f"for name in $(ls /run/netns); do {find}; done; true").strip()
    assert name
    return f"nsenter --net=/run/netns/{name}"


@contextmanager
def requests(cluster: Cluster, node: str, target: str, step: str) -> Iterator[Counted]:
    """Send requests from this node's pod to port 8080 of the target. The counts are complete after the block."""
    quiet.wait()
    counted, base = Counted(), f"/run/client-{target}"
    start = f"systemd-run -p StandardOutput=truncate:{base}.log {in_pod(cluster, node)} python3 {base}.py {target}"
    cluster.sh(node, f"rm -f {base}.*; cat > {base}.py <<'EOF'\n{PROGRAM}\nEOF\n{start} {base}.stop")
    try:
        yield counted
    finally:
        lines = cluster.sh(node, f"touch {base}.stop; cat {base}.log").splitlines()
        counted.requests, counted.failures = len(lines), [line for line in lines if line != "ok"]
        print(f"\n{step}: {len(counted.failures)} of {counted.requests} requests lost {counted.failures}")
