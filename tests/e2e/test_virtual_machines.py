# SPDX-License-Identifier: GPL-3.0-or-later
"""Virtual machines with swap, a firewall, DHCP, two cards or SELinux join, and survive a reboot and a power cut.

Each class has one cluster with one VM, and its tests run in this order.
"""

from __future__ import annotations

import contextlib
import json
from collections.abc import Iterator
from functools import partial
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._host.kernel import swap

from tests.lab import cgroups
from tests.lab.host import missing_packages
from tests.lab.paths import Paths
from tests.virtual_machine import BOOT_SECONDS, eventually, reboot

from . import power
from .cluster import FULL_ONLY, Cluster, Probe
from .conftest import KEEP, own_lab, pod_network

pytestmark = [
    FULL_ONLY,
    pytest.mark.skipif(bool(missing_packages(vms=True)), reason="needs QEMU: python3 -m tests.lab setup --vms"),
]
FEATURES = "swap+firewalld+two-cards+two-cpus"
IMAGE = "registry.k8s.io/e2e-test-images/agnhost:2.53"
# Emulation is about twenty times slower than the host.
TIMEOUTS = (
    "controlPlaneComponentHealthCheck",
    "etcdAPICall",
    "kubeletHealthCheck",
    "kubernetesAPICall",
    "tlsBootstrap",
)
PATIENT = {
    "cluster_verify_timeout": 900,
    "load_balancer_check_interval": 10000,
    "kubeops_etcd_extra_args": {"heartbeat-interval": "500", "election-timeout": "5000"},
    "kubeops_kubeadm_extra": {
        **{kind: {"timeouts": dict.fromkeys(TIMEOUTS, "15m")} for kind in ("InitConfiguration", "JoinConfiguration")},
        "ClusterConfiguration": {"encryptionAlgorithm": "ECDSA-P256"},  # cheaper TLS handshakes
    },
}
# Probes and health checks that time out are repeated at once, and their TLS handshakes alone saturate an emulated CPU.
RARE_CHECKS = {
    "load_balancer_check_interval": 60000,
    "kubeops_api_server_extra_args": {"etcd-healthcheck-timeout": "30s", "etcd-readycheck-timeout": "30s"},
}
RARE_PROBES = {
    "livenessProbe": {"periodSeconds": 120, "timeoutSeconds": 60},
    "readinessProbe": {"periodSeconds": 15, "timeoutSeconds": 60},
}
ZONES = "firewall-cmd --permanent --list-all-zones"


def write_patches(directory: Path) -> None:
    """kubeadm patches for components on an emulated CPU: fewer probes, and less garbage collection."""
    for name in ("etcd", "kube-apiserver"):
        container = {"name": name, "env": [{"name": "GOGC", "value": "400"}], **RARE_PROBES}
        (directory / f"{name}.json").write_text(json.dumps({"spec": {"containers": [container]}}))


@contextlib.contextmanager
def with_new_machine(
    name: str, version: str, containers: str, group: str, features: str, **variables: object
) -> Iterator[Cluster]:
    """A cluster on the containers, and the virtual machine v1 in its inventory, which has not joined."""
    cluster = Cluster(own_lab(name), version, {"kubeops_cni": pod_network(), **PATIENT, **variables})
    try:
        if not (KEEP and cluster.inventory.exists()):
            cluster.remove()
            cluster.up(containers)
        if "load_balancers" in containers:  # the lab sets no virtual address for a single control plane node
            address = f"{cluster.address('cp1').rpartition('.')[0]}.100"
            cluster.extra_vars.update(kubeops_vip=address, kubeops_endpoint=f"{address}:8443")
        if "v1" not in cluster.inventory_data()["all"]["hosts"]:
            cluster.created()
        with cgroups.favored(cgroups.detect(), Paths.from_environment().scope):
            cluster.lab("up", "--id", cluster.lab_id, "--nodes", f"v1:{group}", "--vm", f"v1:{features}")
            yield cluster
    finally:
        if not KEEP:
            cluster.remove()


def succeeds(cluster: Cluster, playbook: str, **variables: object) -> None:
    run = cluster.run(playbook=playbook, extra=variables)
    assert run.rc == 0, run.tail()


def run_pod(cluster: Cluster) -> None:
    overrides = json.dumps({"spec": {"nodeName": "v1", "terminationGracePeriodSeconds": 1}})
    cluster.kubectl("cp1", "delete pod web --ignore-not-found")
    cluster.kubectl("cp1", f"run web --image={IMAGE} --overrides='{overrides}' -- netexec --http-port=8080")


def serves(cluster: Cluster) -> bool:
    """The pod on the VM responds to another node, and its kubelet to the API server."""
    address = cluster.kubectl("cp1", "get pod web -o jsonpath={.status.podIP}")
    fetch = f"import urllib.request as r; print(r.urlopen('http://{address}:8080/hostname', timeout=5).read().decode())"
    if not address or cluster.sh("cp1", f'python3 -c "{fetch}"', check=False).strip() != "web":
        return False
    return cluster.kubectl("cp1", "get --raw /api/v1/nodes/v1/proxy/healthz") == "ok"


def assert_in_service(cluster: Cluster) -> None:
    eventually(partial(serves, cluster), BOOT_SECONDS)
    assert cluster.sh("v1", "swapon --show --noheadings") == ""
    assert cluster.sh("v1", "firewall-cmd --state || ufw status | head -1").strip() in ("running", "Status: active")


def reboot_vm(cluster: Cluster) -> None:
    """A graceful shutdown ends the test pod, which has no controller."""
    reboot(partial(cluster.sh, "v1", check=False))
    eventually(lambda: cluster.nodes()["v1"]["ready"] == "True", BOOT_SECONDS)
    run_pod(cluster)


def add(cluster: Cluster) -> None:
    succeeds(cluster, "create_cluster")
    run_pod(cluster)


def virtual_address(cluster: Cluster) -> str:
    return str({**cluster.inventory_vars(), **cluster.extra_vars}["kubeops_vip"])


def holds_address(cluster: Cluster, node: str) -> bool:
    return f" {virtual_address(cluster)}/" in cluster.sh(node, "ip address")


def assert_tunnel_at_node_ip(cluster: Cluster) -> None:
    """Not at the address of the other card, which has the default route, and not at the virtual address."""
    if pod_network() == "flannel":
        annotations = json.loads(cluster.kubectl("cp1", "get node v1 -o json"))["metadata"]["annotations"]
        assert annotations["flannel.alpha.coreos.com/public-ip"] == cluster.address("v1")


class HolderOfTheVirtualAddress:
    """OTHERS: the containers that can hold it too."""

    OTHERS: tuple[str, ...] = ()

    @pytest.fixture
    def api(self, cluster: Cluster) -> Probe:
        """A client of the virtual address, which the VM holds."""
        probe = Probe(virtual_address(cluster), 8443, of=cluster)
        for node in self.OTHERS:
            cluster.sh(node, "systemctl stop keepalived")
        eventually(lambda: holds_address(cluster, "v1") and probe.once() is None, BOOT_SECONDS)
        for node in self.OTHERS:
            cluster.sh(node, "systemctl start keepalived")
        return probe

    def holders(self, cluster: Cluster) -> list[str]:
        return [node for node in self.OTHERS if holds_address(cluster, node)]

    def assert_node_works(self, cluster: Cluster) -> None:
        assert_in_service(cluster)
        eventually(lambda: cluster.sh("v1", "systemctl is-active keepalived").strip() == "active", 60)
        assert "kubeops" not in cluster.sh("v1", "systemctl --failed")
        assert len(self.holders(cluster)) + holds_address(cluster, "v1") == 1
        assert_tunnel_at_node_ip(cluster)

    def test_it_joins_and_serves_pods(self, cluster: Cluster) -> None:
        add(cluster)
        self.assert_node_works(cluster)

    def test_reboot_with_the_virtual_address(self, cluster: Cluster, api: Probe) -> None:
        if pod_network() == "flannel":  # it chooses its address when it starts
            agent = "-n kube-flannel {} pod --field-selector spec.nodeName=v1"
            cluster.kubectl("cp1", agent.format("delete"))
            eventually(lambda: " 1/1 " in cluster.kubectl("cp1", agent.format("get")), BOOT_SECONDS)
            eventually(partial(serves, cluster), BOOT_SECONDS)
            assert holds_address(cluster, "v1")
            assert_tunnel_at_node_ip(cluster)
        reboot_vm(cluster)
        self.assert_node_works(cluster)
        assert api.once() is None

    def test_power_cut_moves_the_virtual_address(self, cluster: Cluster, api: Probe) -> None:
        assert holds_address(cluster, "v1")
        # The worst case: all pods have just started, and their CNI results have not reached the disk.
        cluster.sh("v1", "truncate --size=0 /var/lib/cni/results/* && sync /var/lib/cni/results/*")
        cluster.lab("stop", "--id", cluster.lab_id, "v1")
        eventually(lambda: api.once() is None, 60)
        assert len(self.holders(cluster)) == 1
        cluster.lab("start", "--id", cluster.lab_id, "v1")
        self.assert_node_works(cluster)


class TestWorker(HolderOfTheVirtualAddress):
    """It is also a load balancer."""

    OTHERS = ("cp1",)

    @pytest.fixture(scope="class")
    @classmethod
    def cluster(cls, version: str) -> Iterator[Cluster]:
        containers = "cp1:control_plane+load_balancers"
        with with_new_machine("vm-worker", version, containers, "workers+load_balancers", FEATURES) as made:
            made.sh("v1", f"test -e /root/zones || {ZONES} > /root/zones")
            yield made

    def test_a_second_run_changes_nothing(self, cluster: Cluster) -> None:
        again = cluster.run()
        assert (again.rc, again.changed_tasks) == (0, set()), again.tail()

    def test_a_reboot_waits_longer_than_unattended_upgrades_allows(self, cluster: Cluster) -> None:
        inhibitors = cluster.sh("v1", "systemd-inhibit --list")
        assert "kubelet" in inhibitors and "Unattended Upgrades" in inhibitors
        power.create(cluster, power.pod("slow", "v1", 40, power.ON_HOST))
        reboot_vm(cluster)
        assert power.events(cluster, ["v1"]) == ["slow-hook", "slow-stopped"]
        cluster.kubectl("cp1", "delete pod slow")

    def test_swap_that_release_1_0_left_is_reported_and_repaired(self, cluster: Cluster) -> None:
        """That release only commented out the line in fstab."""
        cluster.sh("v1", f"systemctl unmask {swap.TARGET}; rm {swap.DROP_IN}; systemctl daemon-reload")
        assert swap.AT_BOOT in " ".join(cluster.run(playbook="check_cluster").output.split())
        succeeds(cluster, "create_cluster")
        reboot_vm(cluster)
        assert_in_service(cluster)
        assert "ExecStartPre" in cluster.sh("v1", f"cat {swap.DROP_IN}")
        assert cluster.sh("v1", f"systemctl is-enabled {swap.TARGET}", check=False).strip() == "masked"

    def test_removal_restores_the_firewall(self, cluster: Cluster) -> None:
        assert cluster.sh("v1", ZONES) != cluster.sh("v1", "cat /root/zones")
        cluster.kubectl("cp1", "delete pod web")
        succeeds(cluster, "remove_node", node="v1", kubeops_confirm="kubernetes")
        assert cluster.sh("v1", ZONES) == cluster.sh("v1", "cat /root/zones")

    def test_a_firewall_that_blocks_pods_and_the_kubelet_fails_the_join(self, cluster: Cluster) -> None:
        cluster.sh("v1", "firewall-cmd --add-port=8472/udp")
        run = cluster.run(playbook="add_nodes", extra={"kubeops_firewall": "ignore"})
        assert run.rc != 0
        assert "cannot connect to the kubelet" in run.refusals, run.tail()
        assert "cannot reach the test pod" in run.refusals, run.tail()
        assert "kubeops.io/unverified" in cluster.kubectl("cp1", "get node v1 -o jsonpath={.spec.taints}")


class TestUfwAndNetworkManager(HolderOfTheVirtualAddress):
    OTHERS = ("cp1",)

    @pytest.fixture(scope="class")
    @classmethod
    def cluster(cls, version: str) -> Iterator[Cluster]:
        containers, features = "cp1:control_plane+load_balancers", "ufw+network-manager+two-cards+two-cpus"
        with with_new_machine("vm-ufw", version, containers, "workers+load_balancers", features) as made:
            yield made

    def assert_node_works(self, cluster: Cluster) -> None:
        super().assert_node_works(cluster)
        bridge = "cni0" if pod_network() == "flannel" else "kubeops0"
        assert "unmanaged" in cluster.sh("v1", f"nmcli -g GENERAL.STATE device show {bridge}")


class TestExternalEtcd:
    @pytest.fixture(scope="class")
    @classmethod
    def cluster(cls, version: str) -> Iterator[Cluster]:
        containers = "e1:etcd,e2:etcd,cp1:control_plane"
        settings = {"ETCD_HEARTBEAT_INTERVAL": "500", "ETCD_ELECTION_TIMEOUT": "5000"}
        variables: dict[str, object] = {"kubeops_etcd_extra_args": {}, "etcd_settings": settings}
        # The package bundle's etcd is older than kubeadm accepts for an external one.
        variables["kubeops_ignore_preflight"] = ["SystemVerification", "ExternalEtcdVersion"]
        with with_new_machine("vm-etcd", version, containers, "etcd", "firewalld+two-cards", **variables) as made:
            yield made

    def test_a_member_behind_firewalld_votes_and_serves_after_a_reboot(self, cluster: Cluster) -> None:
        succeeds(cluster, "create_cluster")
        reboot(partial(cluster.sh, "v1", check=False))
        assert cluster.sh("v1", "firewall-cmd --state").strip() == "running"
        cluster.lab("stop", "--id", cluster.lab_id, "e1")
        cluster.sh("cp1", f"ip route add prohibit {cluster.address('e2')}")
        eventually(lambda: "created" in cluster.kubectl("cp1", "create configmap through-v1"), 300)


class TestSelinux:
    """A machine of its own, because Debian 12's policy stops firewalld."""

    @pytest.fixture(scope="class")
    @classmethod
    def cluster(cls, version: str) -> Iterator[Cluster]:
        with with_new_machine("vm-selinux", version, "cp1:control_plane", "workers", "selinux") as made:
            yield made

    def test_it_joins_and_serves_pods(self, cluster: Cluster) -> None:
        add(cluster)
        eventually(partial(serves, cluster), BOOT_SECONDS)
        assert cluster.sh("v1", "getenforce").strip() == "Enforcing"

    def test_installed_files_have_their_labels(self, cluster: Cluster) -> None:
        assert not cluster.sh(
            "v1", "restorecon -nv /usr/bin/kube* /opt/cni/bin/{bridge,portmap} /usr/lib/systemd/system/kubelet.service"
        )


class TestControlPlane(HolderOfTheVirtualAddress):
    OTHERS = ("cp1", "cp2")

    @pytest.fixture(scope="class")
    @classmethod
    def cluster(cls, version: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
        containers, patches = "cp1:control_plane,cp2:control_plane", tmp_path_factory.mktemp("patches")
        write_patches(patches)
        variables = {**RARE_CHECKS, "kubeops_patches": str(patches)}
        with with_new_machine("vm-cp", version, containers, "control_plane", FEATURES, **variables) as made:
            yield made

    def assert_node_works(self, cluster: Cluster) -> None:
        super().assert_node_works(cluster)
        ready = f"get --raw /readyz --server https://{cluster.address('v1')}:6443"
        eventually(lambda: cluster.kubectl("cp1", ready) == "ok", BOOT_SECONDS)
