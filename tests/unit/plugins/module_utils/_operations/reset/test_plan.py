# SPDX-License-Identifier: GPL-3.0-or-later
"""What a reset removes, in which order, and what it leaves to others."""

from __future__ import annotations

import json
from dataclasses import replace

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.plan import Plan
from ansible_collections.kubeops.cluster.plugins.module_utils._host.systemd.unit import UnitState
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.etcd_instance import unit as etcd_unit
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.reset import ownership, plan
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.reset.plan import Observed, Pod

from tools import paths

FIXTURES = paths.ROOT / "tests/unit/fixtures"
FLANNEL = json.dumps({"name": "cbr0", "plugins": [{"type": "flannel"}, {"type": "portmap"}]})
NERDCTL = json.dumps({"name": "bridge", "nerdctlID": "1", "plugins": [{"type": "bridge"}, {"type": "portmap"}]})


def units(**states: str) -> dict[str, UnitState]:
    return {name: UnitState(name, loaded=True, active_state=state) for name, state in states.items()}


def targets(found: Plan, *actions: str) -> list[str]:
    return [step.target for step in found.steps if step.action in actions]


NODE = Observed(
    units={**units(kubelet="active", haproxy="active", etcd="inactive"), "keepalived": UnitState("keepalived")},
    pods=(
        Pod("a", "kube-system", "etcd-cp1", "file"),
        Pod("b", "kube-flannel", "kube-flannel-x", "api"),
        Pod("c", "shop", "cart", "api"),
    ),
    mounts=("/", "/var/lib/kubelet", "/var/lib/kubelet/pods/c/volumes/data"),
    interfaces=("lo", "eth0", "flannel.1", "cni0", "docker0"),
    routes=(("default", "dhcp"), ("10.244.2.0/24", "147"), ("10.9.0.0/16", "static")),
    tables=("ip kube-proxy", "inet office", "ip filter"),
    sets=("KUBE-CLUSTER-IP", "blocked"),
    files=("/var/lib/kubelet/*", "/etc/haproxy/haproxy.cfg", "/etc/kubernetes"),
    cni={"/etc/cni/net.d/10-flannel.conflist": FLANNEL, "/etc/cni/net.d/nerdctl-bridge.conflist": NERDCTL},
    cni_state=(
        "/var/lib/cni/networks/cbr0",
        "/var/lib/cni/networks/bridge",
        "/var/lib/cni/results/cbr0-c-eth0",
        "/var/lib/cni/results/cbr0-d-eth0",
        "/var/lib/cni/results/bridge-e-eth0",
    ),
)


def test_a_clean_machine_has_no_steps() -> None:
    others = Observed(
        units=units(haproxy="active", etcd="active"),
        mounts=("/", "/srv"),
        interfaces=("lo", "eth0", "cni0", "docker0", "tunl0"),
        tables=("inet office",),
        cni={"/etc/cni/net.d/nerdctl-bridge.conflist": NERDCTL},
        cni_state=("/var/lib/cni/networks/bridge",),
        hosts="127.0.0.1 localhost\n",
    )
    assert plan.make(others) == Plan()


def test_only_what_is_ours_goes() -> None:
    found = plan.make(NODE)
    assert targets(found, plan.STOP) == ["haproxy", "kubelet"]
    assert targets(found, plan.INTERFACE, plan.ROUTES, plan.TABLE, plan.SET) == [
        "cni0", "flannel.1", "protocol 147", "ip kube-proxy", "KUBE-CLUSTER-IP",
    ]  # fmt: skip
    assert targets(found, plan.DELETE) == [
        "/var/lib/cni/networks/cbr0",
        "/var/lib/cni/results/cbr0-*",
        "/etc/cni/net.d/10-flannel.conflist",
        "/var/lib/kubelet/*",
        "/etc/haproxy/haproxy.cfg",
        "/etc/kubernetes",
    ]


def test_pods_that_serve_others_end_last() -> None:
    (pods,) = (step for step in plan.make(NODE).steps if step.action == plan.REMOVE)
    assert pods.data["turns"] == [["c"], ["b"], ["a"]]


def test_the_diff_names_every_pod_and_mount() -> None:
    shown = str(plan.make(NODE).before).splitlines()
    assert {"remove pod shop/cart", "unmount /var/lib/kubelet/pods/c/volumes/data", "delete /etc/kubernetes"} <= {
        *shown
    }


def test_stages_come_one_after_the_other() -> None:
    found, stages = plan.make(NODE), []
    while stage := plan.next_stage(found):
        stages.append({step.action for step in stage})
        found = replace(found, steps=tuple(step for step in found.steps if step not in stage))
    assert stages == [
        {plan.STOP}, {plan.REMOVE}, {plan.UNMOUNT}, {plan.INTERFACE, plan.ROUTES, plan.TABLE, plan.SET}, {plan.DELETE},
    ]  # fmt: skip


@pytest.mark.parametrize(
    ("mounted", "refused"),
    [
        ("/var/lib/kubeops/etcd-snapshots", True),
        ("/etc/kubernetes/pki", True),
        ("/etc/kubernetes", True),
        ("/var/lib/kubeops", False),
        ("/var/lib/kubeops/bundle", False),
        ("/var/lib/kubelet/pods/x/volumes/y", False),
        ("/srv/data", False),
    ],
)
def test_file_systems_of_others_are_named(mounted: str, refused: bool) -> None:
    seen = Observed(mounts=("/", mounted), files=("/var/lib/kubelet/*", "/var/lib/kubeops/*", "/etc/kubernetes"))
    assert [mounted in refusal.evidence for refusal in plan.make(seen).refusals] == [True] * refused


@pytest.mark.parametrize(
    ("attached", "links", "detached"), [(True, False, True), (False, True, True), (False, False, False)]
)
def test_cilium_is_detached_after_its_pods_and_before_all_else(attached: bool, links: bool, detached: bool) -> None:
    seen = replace(NODE, units={}, detaching=(("tc", "filter"),) * attached, files=("/sys/fs/bpf/cilium",) * links)
    assert [step.action for step in plan.next_stage(plan.make(seen))] == [plan.REMOVE]
    after_pods = plan.next_stage(plan.make(replace(seen, pods=())))
    assert [step.action for step in after_pods] == [plan.DETACH if detached else plan.UNMOUNT]


@pytest.mark.parametrize(
    ("pinned", "has_tc", "refused"),
    [("cilium_calls_netdev_00002", False, True), ("cilium_calls_netdev_00002", True, False), ("cali_v4", False, False)],
)
def test_ciliums_maps_stay_without_tc(pinned: str, has_tc: bool, refused: bool) -> None:
    found = plan.make(Observed(files=(f"/sys/fs/bpf/tc/globals/{pinned}",), has_tc=has_tc))
    assert [refusal.rule for refusal in found.refusals] == ["reset.tc_missing"] * refused


def test_data_of_another_etcd_stays() -> None:
    data = ("/var/lib/etcd/member",)
    others = plan.make(Observed(units=units(etcd="active"), etcd_data=data))
    assert not others.steps
    assert "kept with its data: /var/lib/etcd/member" in others.warnings[0]
    ours = plan.make(Observed(units=units(etcd="active"), etcd_data=data, files=(etcd_unit.SERVICE,)))
    assert targets(ours, plan.STOP, plan.DELETE) == ["etcd", *data, etcd_unit.SERVICE]


@pytest.mark.parametrize(("files", "flushed"), [(("/var/lib/calico",), ["tunl0"]), ((), [])])
def test_the_ipip_address_is_deleted_only_with_calico(files: tuple[str, ...], flushed: list[str]) -> None:
    assert targets(plan.make(Observed(tunnel_in_use=True, files=files)), plan.ADDRESSES) == flushed


def test_calicos_arp_table_is_deleted() -> None:
    assert targets(plan.make(Observed(tables=("arp calico-arp", "arp filter"))), plan.TABLE) == ["arp calico-arp"]


@pytest.mark.parametrize(
    ("interfaces", "who"),
    [(("cilium_host",), "Cilium"), (("kube-ipvs0",), "kube-proxy"), (("cali1", "tunl0"), "Calico"), (("tunl0",), "")],
)
def test_what_only_a_restart_ends_is_named(interfaces: tuple[str, ...], who: str) -> None:
    warnings = plan.make(Observed(interfaces=interfaces)).warnings
    assert [who in warning for warning in warnings] == ([True] if who else [])


def test_names_of_hosts_go_from_the_hosts_file() -> None:
    text = "127.0.0.1 localhost\n# BEGIN kubeops.cluster\n192.0.2.1 cp1\n# END kubeops.cluster\n192.0.2.7 nas\n"
    assert targets(plan.make(Observed(hosts=text)), plan.EDIT) == ["/etc/hosts"]
    assert ownership.without_block(text) == "127.0.0.1 localhost\n192.0.2.7 nas\n"


@pytest.mark.parametrize(
    ("configuration", "network"),
    [
        (FLANNEL, "cbr0"),
        (NERDCTL, ""),
        ('{"name": "k8s-pod-network", "plugins": [{"type": "calico"}]}', "k8s-pod-network"),
        ('{"name": "cilium", "type": "cilium-cni"}', "cilium"),
        ('{"name": "kubeops-bridge", "plugins": [{"type": "bridge"}]}', "kubeops-bridge"),
        ('{"name": "podman", "plugins": [{"type": "bridge", "bridge": "cni-podman0"}]}', ""),
        ("[]", ""),
        ("no json", ""),
    ],
)
def test_pod_networks_are_told_from_networks_of_other_tools(configuration: str, network: str) -> None:
    assert ownership.pod_network(configuration) == network


@pytest.mark.parametrize(
    "name",
    [
        "kubeops0",
        "kube-ipvs0",
        "flannel.1",
        "flannel-v6.1",
        "flannel-wg",
        "vxlan.calico",
        "cilium_host",
    ],
)
def test_interfaces_of_pod_networks(name: str) -> None:
    assert ownership.is_interface(name)


@pytest.mark.parametrize(
    "name", ["eth0", "cni0", "docker0", "veth1a2b", "cni-podman0", "nerdctl0", "calibre", "lxcbr0"]
)
def test_interfaces_of_others(name: str) -> None:
    assert not ownership.is_interface(name)


@pytest.mark.parametrize(
    ("line", "renamed"),
    [
        ("EnvironmentFile=-/etc/kubernetes/kubelet.env", True),
        ("EnvironmentFile=/etc/kubernetes/kubelet", True),
        ("#EnvironmentFile=-/etc/kubernetes/kubelet.env", False),
        ("ExecStart=/usr/local/bin/kubelet", False),
    ],
)
def test_a_kubelet_unit_that_loses_its_flags_is_set_aside(line: str, renamed: bool) -> None:
    found = plan.make(replace(NODE, kubelet_unit=f"[Service]\n{line}\n"))
    assert targets(found, plan.SET_ASIDE) == [ownership.LOCAL_KUBELET_UNIT] * renamed
    assert any("It is renamed" in warning for warning in found.warnings) == renamed


def test_the_data_of_an_etcd_with_another_unit_name_stays() -> None:
    found = plan.make(Observed(etcd_data=("/var/lib/etcd/member",), etcd_runs=True))
    assert not found.steps
    assert "/var/lib/etcd/member" in found.warnings[0]
