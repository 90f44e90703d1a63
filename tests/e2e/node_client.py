# SPDX-License-Identifier: GPL-3.0-or-later
"""API clients on a worker, at 10 Hz each, that count failed requests. Every fifth request is a write."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager

from tests import quiet

from .cluster import Cluster
from .pod_client import Counted

# The endpoint client goes where the node's kubelet goes, so it follows a new endpoint. The other one is like a pod.
ENDPOINT, SERVICE = "endpoint", "service"
# Runs on the node, with the kubelet's current identity and CA.
# Each request has a new connection, and fails after five seconds.
# It writes an Event, as each change of a Node would wake the pod network and the controllers on all nodes.
PROGRAM = """
import functools, http.client, itertools, json, pathlib, re, ssl, sys, time
node, stop, *fixed = sys.argv[1:]
FILES = "/etc/kubernetes/pki/ca.crt", "/var/lib/kubelet/pki/kubelet-client-current.pem"
NAME = f"api-client-{len(fixed)}"
EVENT = f"/api/v1/namespaces/default/events/{NAME}?fieldManager=e2e"
@functools.lru_cache(1)
def load(*_contents):
    context = ssl.create_default_context(cafile=FILES[0])
    context.load_cert_chain(FILES[1])
    return context
for number in itertools.takewhile(lambda _number: not pathlib.Path(stop).exists(), itertools.count()):
    started, conf = time.monotonic(), pathlib.Path("/etc/kubernetes/kubelet.conf").read_text()
    server = fixed[0] if fixed else re.search(r"https://([\\w.:]+)", conf)[1]
    event = {"apiVersion": "v1", "kind": "Event", "metadata": {"name": NAME}, "message": str(number)}
    body = None if number % 5 else json.dumps(event)
    context = load(*(pathlib.Path(path).read_bytes() for path in FILES))
    connection = http.client.HTTPSConnection(server, timeout=5, context=context)
    try:
        headers = {"Content-Type": "application/apply-patch+yaml"}
        connection.request("PATCH" if body else "GET", EVENT if body else f"/api/v1/nodes/{node}", body, headers)
        answer = connection.getresponse()
        text = answer.read()
        failure = "" if answer.status in (200, 201) else f"HTTP {answer.status} {text[:200]}"
    except (OSError, http.client.HTTPException) as error:
        failure = type(error).__name__
    connection.close()
    took = time.monotonic() - started
    print(f"{took:.2f} {time.strftime('%X')} {server} {failure or 'ok'}", flush=True)
    time.sleep(max(0, started + 0.1 - time.monotonic()))
"""


@contextmanager
def requests(
    cluster: Cluster, node: str, step: str, names: Sequence[str] = (ENDPOINT, SERVICE), prefix: str = ""
) -> Iterator[dict[str, Counted]]:
    """The counts of these clients are complete after the block, and are printed. prefix: as from pod_client.in_pod."""
    quiet.wait()
    service = cluster.kubectl("cp1", "get service kubernetes -o jsonpath='{.spec.clusterIP}'").strip()
    counted, base = {name: Counted() for name in names}, "/run/api-client"
    cluster.sh(node, f"rm -f {base}.*; cat > {base}.py <<'EOF'\n{PROGRAM}\nEOF")
    for name in names:
        server = f"{service}:443" if name == SERVICE else ""
        start = f"systemd-run --collect --unit api-client-{name} -p StandardOutput=truncate:{base}.{name}"
        client = f"{prefix} python3 {base}.py {node} {base}.stop {server}"
        cluster.sh(node, f"systemctl stop api-client-{name}; {start} {client}")
    try:
        yield counted
    finally:
        running = cluster.sh(node, f"systemctl is-active api-client-{names[0]}; touch {base}.stop").strip()
        for name, one in counted.items():
            lines = cluster.sh(node, f"cat {base}.{name}").splitlines()
            one.requests, one.failures = len(lines), [line for line in lines if not line.endswith(" ok")]
            one.slowest, moment = max(((float(line.split()[0]), line.split()[1]) for line in lines), default=(0.0, ""))
            print(f"\n{step}, {name}: {len(one.failures)} of {one.requests} requests failed {one.failures[:10]}")
            print(f"  the slowest took {one.slowest} s, at {moment}")
    assert running == "active" and counted[names[0]].requests, "the client did not run until the end"
