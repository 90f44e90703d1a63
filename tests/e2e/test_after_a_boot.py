# SPDX-License-Identifier: GPL-3.0-or-later
"""What a boot can bring: a network interface that appears late, and files that a power cut has left empty."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from . import repairs
from .cluster import FULL_ONLY, Cluster
from .conftest import own_lab
from .faults import KUBECTL
from .outages import AGNHOST, Outage, create, until

pytestmark = FULL_ONLY
SERVING = "/var/lib/kubelet/pki/kubelet-server-current.pem"


@pytest.fixture(scope="module")
def signed(make_cluster: Callable[[str, str, str], Cluster], version: str) -> Cluster:
    cluster = make_cluster(own_lab("boot"), version, "cp1:control_plane+load_balancers,w1:workers+load_balancers")
    address = f"{cluster.address('cp1').rpartition('.')[0]}.100"
    cluster.extra_vars.update(kubeops_cni="bridge", kubeops_vip=address, kubeops_endpoint=f"{address}:8443")
    return cluster.created(kubeops_kubelet_serving_certificates=True)


def test_hosts_of_an_earlier_release_get_the_files_without_a_restart(signed: Cluster) -> None:
    units = "keepalived kubeops-pod-routes kubelet haproxy containerd"
    files = f"systemctl cat {units}; cat /etc/systemd/logind.conf.d/zz-kubeops.conf"
    states = f"systemctl show --property=Id,InvocationID,Restart,NeedDaemonReload {units}"

    def observed() -> list[str]:
        return [signed.sh(node, command) for node in ("cp1", "w1") for command in (files, states)]

    before = observed()
    for node in ("cp1", "w1"):
        signed.sh(node, "cd /etc/systemd; rm system/*.d/*-kubeops-retry.conf system/*.d/*-kubeops-cni.conf")
        signed.sh(node, "cd /etc/systemd; rm logind.conf.d/zz-kubeops.conf")
        signed.sh(node, "sed -i /^Restart/d /etc/systemd/system/kubeops-pod-routes.service; systemctl daemon-reload")
    predicted = signed.run("--check", extra={"kubeops_fail_on_drift": True})
    assert predicted.rc == 0, predicted.tail()
    run = signed.run()
    assert (run.rc, run.changed_tasks) == (0, predicted.changed_tasks), run.tail()
    assert observed() == before
    again = signed.run()
    assert (again.rc, again.changed_tasks) == (0, set()), again.tail()


def test_services_start_when_their_interface_appears(signed: Cluster) -> None:
    name = signed.sh("w1", f"ip -brief address show to {signed.address('w1')}").split()[0].partition("@")[0]
    units = "keepalived kubeops-pod-routes kubelet"
    signed.sh("w1", f"ip route save default > /run/routes; systemctl stop {units}; ip link set {name} down")
    signed.sh("w1", f"ip link set {name} name late")
    signed.sh("w1", f"timeout 30 systemctl start {units}; sleep 12", check=False)
    states = signed.sh("w1", f"systemctl is-active {units}", check=False).split()
    signed.sh("w1", f"ip link set late name {name}; ip link set {name} up; ip route restore < /run/routes")
    assert states == ["activating", "activating", "active"]
    until(signed, "w1", "systemctl is-active keepalived && systemctl is-active kubeops-pod-routes", 30)
    again = signed.run()
    assert (again.rc, again.changed_tasks) == (0, set()), again.tail()


def empty_cni_result(cluster: Cluster) -> Iterator[float]:
    spec = {"nodeName": "w1", "containers": [{"name": "main", "image": AGNHOST, "args": ["pause"]}]}
    create(cluster, {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "young"}, "spec": spec})
    cluster.kubectl("cp1", "wait --for=condition=Ready pod/young --timeout=90s")
    cluster.sh("w1", "truncate --size=0 $(grep -l young /var/lib/cni/results/*)")
    yield 0
    cluster.kubectl("cp1", "delete pod young --grace-period=1 --timeout=90s")


def empty_serving_certificate(cluster: Cluster) -> Iterator[float]:
    cluster.sh("w1", f"truncate --size=0 {SERVING} && systemctl restart kubelet")
    yield 10
    run = cluster.run(playbook="approve_kubelet_certificates")
    assert run.rc == 0, run.tail()
    until(cluster, "cp1", f"{KUBECTL} get --raw /api/v1/nodes/w1/proxy/healthz")


@pytest.mark.parametrize(
    "outage",
    [
        Outage("cni", ("node.files",), empty_cni_result, "can keep its pod from restarting"),
        Outage("certificate", (), empty_serving_certificate, f"{SERVING} is empty"),
    ],
    ids=lambda outage: outage.name,
)
def test_the_printed_command_repairs_it(signed: Cluster, outage: Outage, tmp_path: Path) -> None:
    repairs.end(signed, outage, tmp_path)
