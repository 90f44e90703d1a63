# SPDX-License-Identifier: GPL-3.0-or-later
"""A host's proxy stays out of the cluster, and add-ons and DNS settings arrive as they were written."""

from __future__ import annotations

import ipaddress
import json
import shlex
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock
from ansible_collections.kubeops.cluster.plugins.module_utils._core.session_proxy import COMPONENTS
from ansible_collections.kubeops.cluster.plugins.module_utils._health.verify import dns

from tests import helm_chart

from . import test_node_pools
from .cluster import FULL_ONLY, REPO, Cluster, PlaybookRun
from .faults import KUBEADM_CONFIG
from .test_node_pools import NAMES, assert_refused, succeeds

pytestmark = FULL_ONLY
pooled = test_node_pools.pooled

CASES = REPO / "tests/unit/fixtures/partial_input"
PROXY = "http://127.0.0.1:1"  # closed, so whatever uses it fails
MANIFESTS = "/etc/kubernetes/manifests"
# What an earlier release, or kubeadm in a login shell, has left.
INHERIT = f"""set -e
{KUBEADM_CONFIG}
echo no_proxy=${{ADDRESS%.*}}.0/24 >>/etc/environment
cp {MANIFESTS}/kube-*.yaml /root
env $(grep _proxy= /etc/environment) kubeadm init phase control-plane all --config /run/inherit.yaml
"""


@pytest.fixture(scope="module")
def proxied(pooled: Cluster) -> Iterator[Cluster]:
    """Every login and sudo has the proxy, also while the cluster is created."""
    for node in NAMES:
        pooled.sh(node, f"echo https_proxy={PROXY} >>/etc/environment")
        pooled.sh(node, "grep -q pam_env /etc/pam.d/sudo || echo session required pam_env.so >>/etc/pam.d/sudo")
    if not pooled.sh("cp1", f"ls {MANIFESTS}", check=False):
        succeeds(test_node_pools.run(pooled, test_node_pools.FIRST))
    pooled.version = pooled.nodes()["cp1"]["version"].removeprefix("v")
    yield pooled
    for node in NAMES:
        pooled.sh(node, "sed -i /_proxy=/d /etc/environment")


def with_proxy(cluster: Cluster) -> int:
    return len(cluster.sh("cp1", f"grep -l {PROXY} {MANIFESTS}/*", check=False).split())


def test_the_proxy_is_not_inherited(proxied: Cluster) -> None:
    assert not succeeds(proxied.run("--check", "--diff")).changed_hosts
    assert with_proxy(proxied) == 0


@helm_chart.with_helm
def test_times_reach_the_cluster_as_text(proxied: Cluster, tmp_path: Path) -> None:
    typed = {"startTime": "22:00", "notAfter": "2030-01-31T22:00:00Z", "matchType": "="}
    text = "".join(f"{key}: {value}\n" for key, value in typed.items())
    chart = {"name": "echo", "namespace": "default", "chart": str(helm_chart.echo(tmp_path)), "values": text}
    window = {"name": "window", "manifest": str(CASES / "addon-time-manifest/window.yml")}
    succeeds(proxied.run(playbook="install_addons", extra={"kubeops_extra_addons": [window, chart]}))
    assert proxied.kubectl("cp1", "get configmap window -o jsonpath={.data.start}").strip() == "22:00"
    assert json.loads(proxied.kubectl("cp1", "get configmap echo -o jsonpath={.data.values}")) == typed


def set_corefile(cluster: Cluster, text: str) -> None:
    patch = shlex.quote(json.dumps({"data": {"Corefile": text}}))
    cluster.kubectl("cp1", f"-n kube-system patch configmap coredns --field-manager=kubeadm -p {patch}")


def resolved(cluster: Cluster, name: str) -> str:
    server = cluster.kubectl("cp1", "-n kube-system get service kube-dns -o jsonpath={.spec.clusterIP}").strip()
    program = (
        "import socket; s = socket.socket(type=socket.SOCK_DGRAM); s.settimeout(2); "
        f"s.sendto({dns.query(name, 1)!r}, ({server!r}, 53)); print(s.recv(512)[-4:].hex())"
    )
    return str(
        ipaddress.ip_address(int(cluster.sh("w1", f"python3 -c {shlex.quote(program)}", check=False) or "0", 16))
    )


def test_corefiles_that_were_edited_by_hand(proxied: Cluster, tmp_path: Path) -> None:
    def apply(case: str, **options: Any) -> PlaybookRun:
        text = yaml.safe_load((CASES / f"corefile-{case}.yml").read_text())["Corefile"]
        set_corefile(proxied, text.replace("errors", "errors\n    health"))
        task = {"kubeops.cluster.cluster_dns": {**options, "timeout": 60}}
        (tmp_path / "dns.yml").write_text(json.dumps([{"hosts": "cp1", "gather_facts": False, "tasks": [task]}]))
        return proxied.run(playbook=str(tmp_path / "dns"))

    address = proxied.address("w2")
    zones, hosts = {"corp.example.com": [address]}, {"registry.example.com": address, "wiki.corp.example.com": address}
    before = proxied.kubectl("cp1", "-n kube-system get configmap coredns -o jsonpath={.data.Corefile}")
    try:
        assert_refused(
            apply("hosts-with-zone", hosts={"registry.example.com": address}), "serves only corp.example.com"
        )
        assert_refused(apply("stub-zone-hides-hosts", stub_zones=zones), "wiki.corp.example.com")
        succeeds(apply("one-line-block", stub_zones={**zones, "_msdcs.example.com": [address]}, hosts=hosts))
        assert "{ max_concurrent 1000 }" in proxied.kubectl("cp1", "-n kube-system get configmap coredns -o json")
        assert clock.until(lambda: all(resolved(proxied, name) == address for name in hosts), 20)
    finally:
        set_corefile(proxied, before)


def test_an_inherited_proxy_is_kept(proxied: Cluster) -> None:
    def restarted() -> bool:
        ready = "kubectl --kubeconfig /etc/kubernetes/admin.conf --request-timeout=3s get --raw /readyz"
        running = set(proxied.containers("cp1", *COMPONENTS))
        return len(running - old) == 3 and proxied.sh("cp1", ready, check=False).strip() == "ok"

    old = set(proxied.containers("cp1", *COMPONENTS))
    try:
        proxied.sh("cp1", f"ADDRESS={proxied.address('cp1')}\n{INHERIT}")
        assert with_proxy(proxied) == 3 and clock.until(restarted, 120, 2)
        predicted = succeeds(proxied.run("--check", "--diff", "--limit", "cp1"))
        said = " ".join(predicted.output.split())
        assert "has inherited the host's https_proxy" in said and f"{MANIFESTS}/kube-" not in said, predicted.tail()
    finally:
        proxied.sh("cp1", f"mv /root/kube-*.yaml {MANIFESTS}")
