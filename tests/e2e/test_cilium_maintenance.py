# SPDX-License-Identifier: GPL-3.0-or-later
"""Pods lose no API request in maintenance with Cilium.

Beside kube-proxy, Cilium picks the endpoint for each packet of a pod, and not once for a connection. That does not
apply to processes of the node, so these clients run in a pod's network namespace.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from pathlib import Path

import pytest

from . import cilium, node_client, pod_client, repairs, traffic
from .cluster import FULL_ONLY, Cluster
from .conftest import own_lab
from .outages import until

pytestmark = FULL_ONLY
NODES = ("cp1", "cp2")
CONNECTIONS = 20
# Opens its connections, and keeps using them until a file appears. Prints one line for each.
HOLD = f"""
import http.client, pathlib, ssl, sys, time
context = ssl.create_default_context(cafile="/etc/kubernetes/pki/ca.crt")
held = [http.client.HTTPSConnection(sys.argv[1], timeout=10, context=context) for _ in range({CONNECTIONS})]
while not pathlib.Path("/run/hold.stop").exists():
    for connection in list(held):
        try:
            connection.request("GET", "/version")
            connection.getresponse().read()
        except (OSError, http.client.HTTPException) as error:
            print(type(error).__name__)
            held.remove(connection)
    pathlib.Path("/run/hold.open").touch()
    time.sleep(1)
print("open\\n" * len(held))
"""


@pytest.fixture(scope="module", params=[True, False], ids=["beside_kube_proxy", "without_kube_proxy"])
def network(request: pytest.FixtureRequest, make_cluster: Callable[[str, str, str], Cluster], version: str) -> Cluster:
    variables = cilium.variables(kube_proxy=request.param)
    cluster = make_cluster(own_lab("cilium-api"), version, ",".join(f"{name}:control_plane" for name in NODES))
    cluster.extra_vars.update(variables)
    if not cluster.sh("cp2", "ls /etc/kubernetes/kubelet.conf", check=False):
        cluster.created()
    traffic.verify(cluster, NODES)
    return cluster


def test_open_connections_outlast_the_withdrawal(network: Cluster, tmp_path: Path) -> None:
    service = network.kubectl("cp1", "get service kubernetes -o jsonpath='{.spec.clusterIP}'").strip()
    client = f"{pod_client.in_pod(network, 'cp2')} python3 /run/hold.py {service}"
    start = f"systemd-run --collect --unit hold -p StandardOutput=truncate:/run/hold.log {client}"
    network.sh("cp2", f"rm -f /run/hold.*; cat > /run/hold.py <<'EOF'\n{HOLD}\nEOF\n{start}")
    until(network, "cp2", "test -e /run/hold.open")
    module = f"ansible cp1 -i {network.inventory} -m kubeops.cluster.static_pods -a 'names=kube-apiserver"
    try:
        repairs.pasted(network, f"{module} state=withdrawn others=1'", tmp_path / "out.log")
        # An API server writes the EndpointSlice every ten seconds.
        network.sh("cp1", "sleep 12")
        fresh = f"import socket, time; s = [socket.create_connection(('{service}', 443)) for _ in range({CONNECTIONS})]"
        count = f"ss -Htn state established dst {network.address('cp2')} sport = :6443 | wc -l"
        before = int(network.sh("cp1", count))
        network.sh(
            "cp2", f'systemd-run {pod_client.in_pod(network, "cp2")} python3 -c "{fresh}; time.sleep(8)"; sleep 3'
        )
        assert int(network.sh("cp1", count)) < before + CONNECTIONS / 4, "new connections avoid it"
    finally:
        network.sh("cp2", "touch /run/hold.stop")
        until(network, "cp2", "! systemctl is-active hold")
        repairs.pasted(network, f"{module} state=verified'", tmp_path / "back.log")
    assert Counter(network.sh("cp2", "cat /run/hold.log").split()) == {"open": CONNECTIONS}


def test_no_request_fails_while_the_api_servers_restart(network: Cluster) -> None:
    in_pod = pod_client.in_pod(network, "cp2")
    with node_client.requests(network, "cp2", "restart", [node_client.SERVICE], in_pod) as counted:
        run = network.run(extra={"kubeops_api_server_extra_args": {"min-request-timeout": "1801"}})
    assert run.rc == 0 and set(run.changed_hosts) == set(NODES), run.tail()
    assert not counted[node_client.SERVICE].failures
