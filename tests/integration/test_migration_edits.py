# SPDX-License-Identifier: GPL-3.0-or-later
"""A migration's edits give what the real kubeadm generates, and what a real API server accepts."""

from __future__ import annotations

import json
import subprocess

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import simple_yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.api import ApiClient, object_path
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import config
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.migration import (
    flannel,
    network_settings,
    node_object,
)
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.migration.network_model import Move
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.api_session import CA, IDENTITY

from tests import api_server
from tests.e2e.cluster import BUNDLE
from tools import paths

PROGRAMS = sorted(BUNDLE.glob("kubernetes/v*/amd64/kubeadm"))
OLD, NEW = "10.244.0.0/16", "172.20.0.0/16"
MASKS = {"node-cidr-mask-size": "25"}
ENTRY = {
    "old": {"plugin": "calico", "subnets": [OLD], "prefixes": [24]},
    "new": {"plugin": "calico", "subnets": [NEW], "prefixes": [25]},
    "ranges": {"w1": {"old": ["10.244.1.0/24"], "new": ["172.20.0.0/25"]}},
    "retired_pools": [],
    "allocate": "",
    "detect_local": "",
}
ON, BACK = Move(ENTRY, True, MASKS), Move(ENTRY, False, {})
NODES = object_path("nodes", "")

pytestmark = pytest.mark.skipif(not PROGRAMS, reason=f"no kubeadm in a bundle at {BUNDLE}")


def generated(directory, subnet, flags):
    """kubeadm's ClusterConfiguration, and the controller manager's manifest."""
    component = config.Component(extra_args={"bind-address": "127.0.0.1", "v": "2", **flags})
    cluster = config.Cluster(PROGRAMS[-1].parts[-3], pod_subnet=subnet, controller_manager=component)
    documents = config.init_documents(cluster, config.Node(name="m1", ip="10.64.0.11", cri_socket="unix:///run/none"))
    (directory / "kubeadm.yaml").write_text(config.dump(documents))
    argv = [PROGRAMS[-1], "init", "phase", "control-plane", "controller-manager", "--dry-run", "--config=kubeadm.yaml"]
    environment = {"KUBEADM_INIT_DRYRUN_DIR": str(directory), "PATH": "/usr/bin:/bin"}
    subprocess.run(argv, cwd=directory, env=environment, check=True, capture_output=True)
    (manifest,) = directory.rglob("kube-controller-manager.yaml")
    text = manifest.read_text()
    manifest.unlink()
    return next(one for one in documents if one["kind"] == "ClusterConfiguration"), text


def command(manifest):
    return sorted(simple_yaml.parse(manifest)["spec"]["containers"][0]["command"])


def test_the_controller_manager_gets_the_flags_that_kubeadm_would_give_it(tmp_path):
    old = generated(tmp_path, OLD, {})
    during = generated(tmp_path, OLD, {"allocate-node-cidrs": "false"})
    steps = [(old, ON, False, during), (during, ON, True, generated(tmp_path, NEW, MASKS)), (during, BACK, True, old)]
    for (stored, manifest), move, final, expected in steps:
        assert network_settings.cluster_configuration(stored, move, final=final) == expected[0]
        edited = network_settings.controller_manager(manifest, move, final=final)
        assert command(edited) == command(expected[1])
        assert network_settings.controller_manager(edited, move, final=final) == edited


def test_a_manifest_in_another_layout_is_refused(tmp_path):
    manifest = json.dumps(simple_yaml.parse(generated(tmp_path, OLD, {})[1]))
    with pytest.raises(Refusal, match="not formatted as kubeadm writes it"):
        network_settings.controller_manager(manifest, ON, final=False)


@pytest.mark.parametrize(
    "recorded",
    sorted(paths.ROOT.glob("tests/unit/fixtures/kubeadm/*/config_print_init_defaults.txt")),
    ids=lambda path: path.parent.name,
)
def test_kube_proxy_gets_its_settings_back(recorded):
    old = recorded.read_text().replace('clusterCIDR: ""', f"clusterCIDR: {OLD}")
    during = network_settings.kube_proxy(old, ON, final=False)
    assert {"detectLocalMode: InterfaceNamePrefix", "  interfaceNamePrefix: cali"} <= set(during.splitlines())
    assert network_settings.kube_proxy(during, BACK, final=True) == old
    assert network_settings.kube_proxy(during, ON, final=True) == old.replace(OLD, NEW)


@pytest.fixture(scope="module")
def api(tmp_path_factory):
    with api_server.running(tmp_path_factory.mktemp("api")) as session:
        yield ApiClient(session.url, str(session.directory / CA), str(session.directory / IDENTITY))


def cordoned_node(api, name):
    metadata = {"name": name, "labels": {"disk": "ssd"}, "annotations": {"owner": "db"}}
    taints = [{"key": "gpu", "effect": "NoSchedule"}]
    spec = {"podCIDRs": ["10.244.1.0/24"], "unschedulable": True, "taints": taints, "providerID": "metal://7"}
    status = {"conditions": [{"type": "Ready", "status": "True"}], "capacity": {"example.com/fpga": "2"}}
    return api.create(NODES, {"metadata": metadata, "spec": spec, "status": status})


def assert_only_the_range_differs(api, old):
    new = api.get(object_path("nodes", old["metadata"]["name"]))
    assert new["spec"] == {**old["spec"], "podCIDR": "172.20.0.0/25", "podCIDRs": ["172.20.0.0/25"]}
    assert [new["metadata"][key] for key in ("labels", "annotations")] == [{"disk": "ssd"}, {"owner": "db"}]
    assert new["status"] == old["status"]
    assert not node_object.restore(api)


def test_a_node_is_created_again_with_all_that_it_had(api):
    old = cordoned_node(api, "w1")
    assert node_object.recreate(api, "w1", ["172.20.0.0/25"])
    assert_only_the_range_differs(api, old)
    assert not node_object.recreate(api, "w1", ["172.20.0.0/25"])


@pytest.mark.parametrize("registered", [False, True])
def test_a_node_comes_back_after_a_kill_between_its_deletion_and_its_creation(api, monkeypatch, registered):
    old = cordoned_node(api, f"killed-{registered}".lower())
    name = old["metadata"]["name"]

    def killed(client, _saved):
        client.delete(object_path("nodes", name))

    with monkeypatch.context() as patch:
        patch.setattr(node_object, "_create", killed)
        node_object.recreate(api, name, ["172.20.0.0/25"])
    if registered:
        api.create(NODES, {"metadata": {"name": name}})
    assert node_object.restore(api)
    assert_only_the_range_differs(api, old)


def test_each_flannel_agent_has_its_own_subnet_meanwhile(api):
    api.create(object_path("namespaces", ""), {"metadata": {"name": "kube-flannel"}})
    data = {"net-conf.json": json.dumps({"Network": OLD, "Backend": {"Type": "vxlan"}})}
    api.create(flannel.CONFIG_MAP.rpartition("/")[0], {"metadata": {"name": flannel.CONFIG}, "data": data})
    containers = [{"name": flannel.CONTAINER, "image": "flannel", "env": [{"name": "POD_NAME", "value": "a"}]}]
    template = {"metadata": {"labels": {"a": "b"}}, "spec": {"containers": containers}}
    spec = {"selector": {"matchLabels": {"a": "b"}}, "template": template}
    api.create(flannel.DAEMON_SET.rpartition("/")[0], {"metadata": {"name": "kube-flannel-ds"}, "spec": spec})

    def variables():
        return [one["name"] for one in api.get(flannel.DAEMON_SET)["spec"]["template"]["spec"]["containers"][0]["env"]]

    flannel.set_subnets(api, ["w1"], [NEW], replace=True)
    for __ in range(2):
        flannel.set_subnets(api, ["w1", "w2"], [OLD], replace=False)
        flannel.use_own_configurations(api)
    found = {key: json.loads(text)["Network"] for key, text in api.get(flannel.CONFIG_MAP)["data"].items()}
    assert found == {"net-conf.json": OLD, "node-w1": NEW, "node-w2": OLD}
    assert variables() == ["POD_NAME", flannel.NODE, flannel.PATH]
    flannel.use_shared_configuration(api, [NEW])
    flannel.remove_own_configurations(api)
    assert (variables(), api.get(flannel.CONFIG_MAP)["data"]) == (["POD_NAME"], data)
