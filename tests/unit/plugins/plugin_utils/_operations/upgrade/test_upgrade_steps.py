# SPDX-License-Identifier: GPL-3.0-or-later
"""The module options of an upgrade. Options may be strings, as with -e name=value."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible.errors import AnsibleActionFail
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.static_pod import KUBERNETES
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import cluster_configuration
from ansible_collections.kubeops.cluster.plugins.modules import bundle_install
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.upgrade import upgrade_steps as steps
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.maintenance import Disruption

from tools import paths, role_tasks
from tools.roles import Role

PLAN = {
    "road": {"hops": [{"to": "1.36.3"}]},
    "order": {"control_planes": ["cp1", "cp2"], "drains": [["cp1"], ["w1"]]},
    "verdicts": [],
}


def host(role: str = "upgrade_cluster", **given: Any) -> Host:
    """The first control plane, with the role's defaults as they are written."""
    hosts = ["cp1", "cp2", "w1"]
    known = {
        "inventory_hostname": "cp1",
        "groups": {"control_plane": ["cp1", "cp2"]},
        "hostvars": {name: {} for name in hosts},
        "ansible_play_hosts": hosts,
        "plan_upgrade_result": PLAN,
        "upgrade_cluster_group": "control_plane",
    }
    return Host({**Role(role, paths.ROOT / "roles" / role).defaults, **known, **given})


@pytest.mark.parametrize(("skipped", "tried"), [("", True), ("gate.nodes", True), ("gate.drain", False)])
def test_a_gate_that_is_switched_off_does_not_ask_again(skipped: str, tried: bool) -> None:
    here = host(plan_upgrade_result={**PLAN, "verdicts": [{"rule": skipped, "status": "skipped"}]})
    assert (steps.drainable(here) is not None) == tried


@pytest.mark.parametrize(("unpin", "tag"), [("false", "3.5.16-0"), ("true", "")])
def test_the_etcd_image_that_will_run_is_pulled(unpin: str, tag: str) -> None:
    pin = {"imageRepository": "mirror", "imageTag": "3.5.16-0"}
    here = host(
        kubeops_kubeadm_extra={"ClusterConfiguration": {"etcd": {"local": pin}}},
        upgrade_cluster_hop={"to": "1.34.3"},
        kubeops_container_runtime="containerd",
        upgrade_cluster_unpin_etcd=unpin,
    )
    __, cluster = yaml.safe_load_all(steps.images(here)["configuration"])
    assert cluster["etcd"]["local"] == {**pin, "imageTag": tag}


@pytest.mark.parametrize("pin", [{}, {"imageTag": "3.5.16-0"}])
def test_the_clusters_images_count_and_not_the_inventorys(pin: dict[str, str]) -> None:
    stored = {"imageRepository": "mirror", "dns": {}, "etcd": {"local": {"dataDir": "/var/lib/etcd", **pin}}}
    extra = {"ClusterConfiguration": {"etcd": {"local": {"imageTag": "3.6.1-0"}}}}
    here = host(kubeops_kubeadm_extra=extra, upgrade_cluster_hop={"to": "1.34.3"})
    found = steps.images(here, stored=cluster_configuration.images(yaml.safe_dump(stored)))
    __, cluster = yaml.safe_load_all(found["configuration"])
    assert (cluster["imageRepository"], cluster["etcd"]["local"]) == ("mirror", pin)


ALL_IMAGES = {"kube-apiserver", "kube-controller-manager", "kube-scheduler", "etcd", "coredns", "kube-proxy", "pause"}
BUNDLE = {"kubeops_package_source": "bundle"}
EXTERNAL = {"kubeops_external_etcd": {"endpoints": ["https://192.0.2.9:2379"], "on_nodes": True}}


@pytest.mark.parametrize(
    ("name", "given", "needed"),
    [
        ("cp1", BUNDLE, ALL_IMAGES),
        ("w1", BUNDLE, {"coredns", "kube-proxy", "pause"}),
        ("w1", {"kubeops_addons": ["coredns"]}, {"coredns", "pause"}),
        ("cp1", {**BUNDLE, "upgrade_cluster_etcd": False}, ALL_IMAGES),
        ("cp1", {**BUNDLE, **EXTERNAL}, ALL_IMAGES - {"etcd"}),
        ("cp1", EXTERNAL, ALL_IMAGES),
        ("cp1", {**BUNDLE, "kubeops_ignore_preflight": ["ImagePull"]}, set()),
    ],
)
def test_the_images_that_a_node_needs(name: str, given: dict[str, Any], needed: set[str]) -> None:
    groups = {"control_plane": ["cp1"], "workers": ["w1"]}
    here = host(inventory_hostname=name, groups=groups, upgrade_cluster_hop={"to": "1.34.3"}, **given)
    assert ALL_IMAGES - {*steps.images(here)["unused"]} == needed


def test_nodes_that_are_not_drained() -> None:
    here = host(upgrade_cluster_drain="false")
    assert steps.drainable(here) is None
    idle = {**PLAN, "order": {**PLAN["order"], "drains": []}}
    assert steps.drainable(host(plan_upgrade_result=idle)) is None


def test_all_of_a_bundle_comes_with_an_upgrade() -> None:
    """What stays old is a change that the next create_cluster reports."""
    tasks = role_tasks.below("roles/upgrade_cluster/tasks/*.yml")
    kinds = {kind for task in tasks if task.module.endswith(".bundle_install") for kind in task.options["kinds"]}
    assert kinds == set(yaml.safe_load(bundle_install.DOCUMENTATION)["options"]["kinds"]["default"])
    assert steps.runtime_socket(host(kubeops_container_runtime="crio")) == {"socket": "/run/crio/crio.sock"}
    assert steps.tools(host()) == {"tools": None, "bin_dir": "/usr/bin", "cni_bin_dir": None}
    told = {"kubernetes_packages_tools": ["crictl", "ctr"], "kubernetes_packages_cni_bin_dir": "/usr/lib/cni"}
    assert list(steps.tools(host(**told)).values()) == [["crictl", "ctr"], "/usr/bin", "/usr/lib/cni"]


@pytest.mark.parametrize(
    ("state", "api_ready", "disruption"),
    [
        ("etcd_patched", True, Disruption(["etcd"], load_balancers=["lb1"])),
        ("trial", True, Disruption(KUBERNETES, load_balancers=["lb1"])),
        ("rolled_back", True, Disruption(KUBERNETES)),
        ("rolled_back", False, Disruption(KUBERNETES, repair=True)),
    ],
)
def test_what_stops_with_static_pods(state: str, api_ready: bool, disruption: Disruption) -> None:
    """A rollback does not depend on the load balancers, nor on the guard for an API server that is down."""
    found = steps.static_pods_disruption(host(), dict, state=state, api_ready=api_ready, load_balancers=["lb1"])
    assert found == disruption


def test_what_the_plan_gets(tmp_path: Path) -> None:
    (tmp_path / "manifest.json").write_text('{"files": []}')
    (tmp_path / "broken.yml").write_text("a: b: c")
    bundle = {"kubeops_package_source": "bundle", "kubeops_bundle": str(tmp_path)}
    dest = {"plan_upgrade_dest": "plan.json"}
    found = steps.plan(host("plan_upgrade", **bundle, **dest))
    assert found["bundle"] == {"files": []}
    assert steps.on_errors(host("plan_upgrade", **dest))["fail"] is False, "the file reports the refusal"
    with pytest.raises(AnsibleActionFail, match=r"broken\.yml cannot be read. Seen: .*Fix: "):
        steps.plan(host("plan_upgrade", **bundle, **dest, plan_upgrade_release_data=f"{tmp_path}/broken.yml"))


def test_an_upgrade_has_to_know_where_programs_come_from() -> None:
    with pytest.raises(Refusal, match="kubeops_package_source=bundle"):
        steps.refuse_request(host(kubeops_package_source="preinstalled"))


@pytest.mark.parametrize("blank", [None, ""])
def test_a_blank_directory_means_the_default(blank: str | None) -> None:
    found = steps.tools(host(upgrade_cluster_bin_dir=blank, kubernetes_packages_cni_bin_dir=blank))
    assert (found["bin_dir"], found["cni_bin_dir"]) == ("/usr/bin", None)
