# SPDX-License-Identifier: GPL-3.0-or-later
"""Settings fixed at cluster creation: read from the files, and refused if a run would change them."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._kube import static_pod
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import drift, made_with
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.drift import Live
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.generate import Generated
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.made_with import EXTERNAL, STACKED, MadeWith

LIVE = MadeWith(
    STACKED, "10.96.0.0/12", "10.244.0.0/16", "cluster.local", "/etc/kubernetes/e.json", "cgroupfs",
    etcd_servers="https://127.0.0.1:2379",
)  # fmt: skip
KUBELET = "cgroupDriver: cgroupfs\nclusterDNS:\n- 10.96.0.10\nclusterDomain: cluster.local\n"
APISERVER = "    - --etcd-servers=https://{etcd}:2379\n    - --service-cluster-ip-range=10.96.0.0/12\n{more}"
ENCRYPTION = "    - --encryption-provider-config=/etc/kubernetes/e.json\n"


def manifests(etcd: str = "127.0.0.1", more: str = ENCRYPTION) -> dict[str, str]:
    local = {"etcd": "    - --name=cp1\n"} if etcd == "127.0.0.1" else {}
    return {
        "kube-apiserver": APISERVER.format(etcd=etcd, more=more),
        "kube-controller-manager": "    - --cluster-cidr=10.244.0.0/16\n",
        **local,
    }


def observed(texts: dict[str, str], kubelet: str) -> MadeWith:
    return made_with.observe({name: static_pod.parse(text) for name, text in texts.items()}, kubelet)


def test_it_is_read_from_the_files_of_a_control_plane() -> None:
    assert observed(manifests(), KUBELET) == LIVE
    audited = manifests(more=f"{ENCRYPTION}    - --audit-policy-file=/etc/kubernetes/audit.yaml\n")
    assert observed(audited, KUBELET) == replace(LIVE, audit_policy="/etc/kubernetes/audit.yaml")
    assert observed(manifests("192.0.2.31"), "").etcd == EXTERNAL
    assert observed({}, "clusterDomain: cluster.local\n") == MadeWith()


@pytest.mark.parametrize(
    ("wanted", "variable", "seen"),
    [
        pytest.param({"etcd": EXTERNAL}, "kubeops_external_etcd", "empty etcd", id="another etcd"),
        pytest.param({"service_subnet": "10.32.0.0/16"}, "kubeops_service_subnet", "10.96.0.0/12", id="services"),
        pytest.param({"pod_subnet": "10.32.0.0/16"}, "kubeops_pod_subnet", "10.244.0.0/16", id="pods"),
        pytest.param({"pod_subnet": ""}, "kubeops_pod_subnet", "inventory wants none", id="no pods any more"),
        pytest.param({"dns_domain": "k8s.example"}, "kubeops_dns_domain", "cluster.local", id="domain"),
        pytest.param({"cgroup_driver": "systemd"}, "kubeops_cgroup_driver", "is cgroupfs", id="cgroup driver"),
        pytest.param({"encryption": ""}, "kubeops_encryption_at_rest", "e.json", id="encryption ends"),
    ],
)
def test_another_is_refused(wanted: dict[str, str], variable: str, seen: str) -> None:
    (refused,) = made_with.refusals(replace(LIVE, **wanted), LIVE)
    assert (refused.rule, refused.variable) == ("made_with", variable)
    assert seen in refused.evidence
    assert refused.fix


@pytest.mark.parametrize(
    ("wanted", "live"),
    [
        pytest.param({}, {}, id="the same"),
        pytest.param({"etcd": EXTERNAL}, {"etcd": EXTERNAL}, id="endpoints of an external etcd may change"),
        pytest.param({}, {"pod_subnet": ""}, id="none was given when the cluster was made"),
        pytest.param({"pod_subnet": "10.244.0.0/16,fd00::/56"}, {}, id="a second family"),
        pytest.param({"pod_subnet": "fd00:0::/56"}, {"pod_subnet": "fd00::/56"}, id="written otherwise"),
        pytest.param({}, {"encryption": ""}, id="encryption begins"),
        pytest.param({"encryption": "/other.json"}, {}, id="another encryption file"),
        pytest.param({"etcd": "", "cgroup_driver": ""}, {}, id="not known"),
        pytest.param({"audit_policy": "/other.yaml"}, {}, id="another audit policy"),
    ],
)
def test_what_may_be(wanted: dict[str, str], live: dict[str, str]) -> None:
    assert made_with.refusals(replace(LIVE, **wanted), replace(LIVE, **live)) == ()


@pytest.mark.parametrize(
    ("configuration", "endpoint"),
    [
        pytest.param("controlPlaneEndpoint: 192.0.2.100:8443\n", "192.0.2.100:8443", id="given"),
        pytest.param("clusterName: kubernetes\n", "192.0.2.11:6443", id="the only control plane is it"),
        pytest.param("", "", id="nobody could be asked"),
    ],
)
def test_endpoint(configuration: str, endpoint: str) -> None:
    pods = {"kube-apiserver": static_pod.parse("    - --advertise-address=192.0.2.11\n")}
    assert made_with.observe(pods, "", configuration).endpoint == endpoint


def test_another_endpoint_has_a_playbook_of_its_own() -> None:
    """Judged before the load balancer would leave the present one."""

    def made(endpoint: str) -> dict[str, dict[str, str]]:
        return {"kubeadm-config": {"ClusterConfiguration": f"controlPlaneEndpoint: {endpoint}:8443\n"}}

    live = Live(manifests=manifests(), config_maps=made("192.0.2.100"))
    assert drift.refuse_remaking(Generated(manifests=manifests(), config_maps=made("192.0.2.100")), live) == ()
    (refused,) = drift.refuse_remaking(Generated(manifests=manifests(), config_maps=made("192.0.2.200")), live)
    assert refused.variable == "kubeops_endpoint"
    assert "192.0.2.100:8443" in refused.fix
    assert "move_endpoint playbook" in refused.fix


def test_dual_stack_does_not_end() -> None:
    live = replace(LIVE, service_subnet="10.96.0.0/12,fd00::/108")
    assert [refused.variable for refused in made_with.refusals(LIVE, live)] == ["kubeops_service_subnet"]


def test_files_that_kubeadm_would_write_are_judged_by_the_same_rule() -> None:
    live = Live(manifests=manifests())
    assert drift.refuse_remaking(Generated(manifests=manifests()), live) == ()
    refused = drift.refuse_remaking(Generated(manifests=manifests("192.0.2.31", more="")), live)
    assert [entry.variable for entry in refused] == ["kubeops_external_etcd", "kubeops_encryption_at_rest"]


@pytest.mark.parametrize(
    ("endpoint", "has_manifest", "ca", "expected"),
    [
        pytest.param("10.0.0.11", True, "/etc/kubernetes/ssl/etcd/ca.crt", STACKED, id="the end of a take-over"),
        pytest.param("", False, "/etc/kubernetes/ssl/etcd/ca.crt", "", id="a lost manifest after a take-over"),
        pytest.param("", False, "/etc/kubernetes/pki/etcd/ca.crt", "", id="a lost manifest"),
        pytest.param("127.0.0.1", True, "/etc/kubernetes/pki/etcd/ca.crt", EXTERNAL, id="an external static pod"),
        pytest.param("10.0.0.11", False, "/etc/kubernetes/pki/etcd/ca.crt", EXTERNAL, id="a service, stored"),
        pytest.param("", False, "/etc/ssl/etcd/ssl/ca.pem", EXTERNAL, id="a service with other file names"),
    ],
)
def test_an_etcd_on_the_loopback_address(endpoint: str, has_manifest: bool, ca: str, expected: str) -> None:
    texts = manifests(more=f"    - --client-ca-file=/etc/kubernetes/ssl/ca.crt\n    - --etcd-cafile={ca}\n")
    pods = {name: static_pod.parse(text) for name, text in texts.items() if has_manifest or name != "etcd"}
    configuration = endpoint and f"etcd:\n  external:\n    endpoints:\n    - https://{endpoint}:2379\n"
    assert made_with.observe(pods, KUBELET, configuration).etcd == expected


@pytest.mark.parametrize(
    ("name", "old", "new", "migrates"),
    [
        ("pod_subnet", "10.244.0.0/16", "10.244.0.0/15", True),
        ("pod_subnet", "10.244.0.0/16", "fd00::/56", False),
        ("pod_subnet", "10.244.0.0/16,fd00::/56", "10.244.0.0/16", False),
        ("cgroup_driver", "cgroupfs", "systemd", True),
        ("cgroup_driver", "systemd", "cgroupfs", False),
        ("dns_domain", "cluster.local", "corp.local", False),
    ],
)
def test_the_fix_names_migrate_cluster_where_it_helps(name: str, old: str, new: str, migrates: bool) -> None:
    (refused,) = made_with.refusals(made_with.MadeWith(**{name: new}), made_with.MadeWith(**{name: old}))
    assert ("migrate_cluster" in refused.fix) == migrates
