# SPDX-License-Identifier: GPL-3.0-or-later
"""The comparison runs other modules' code in its own process, and must change nothing."""

from types import SimpleNamespace

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.repair import comparison, model
from ansible_collections.kubeops.cluster.plugins.modules import node_evidence
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations import registry


@pytest.fixture
def module(tmp_path, monkeypatch):
    monkeypatch.setattr(comparison.installed, "recorded", lambda *_: {})
    return SimpleNamespace(
        params={}, check_mode=False, no_log_values=set(), tmpdir=str(tmp_path), get_bin_path=lambda *_, **__: None
    )


def runtime_files(*files):
    part = {"name": "container_runtime_files", "module": "managed_files", "options": {"files": list(files)}}
    return {"components": [model.RUNTIME], "parts": [part]}


def test_a_file_is_compared_but_not_written(module, tmp_path):
    path = tmp_path / "config.toml"
    path.write_text("edited\n")
    content = runtime_files({"path": str(path), "content": "password = hunter2hunter2\n", "secret": True})
    found = comparison.compare(module, content, node_evidence.code_of)
    (one,) = found["differences"]
    assert (one["path"], one["component"], one["source"]) == (str(path), model.RUNTIME, "container_runtime_files")
    assert one["age"] > 0
    assert found["errors"] == []
    assert path.read_text() == "edited\n"
    assert any("hunter2" in text for text in module.no_log_values)
    assert (module.params, module.check_mode) == ({}, False)


def test_a_part_that_refuses_hides_no_other(module):
    def refuse(_call):
        raise KubeopsError("refused")

    steps = [{"action": action, "target": "swap", "reason": "it is on"} for action in ("disable", "restart")]
    code = {"cni_bridge": refuse, "node_settings": lambda _call: {"plan": steps}}
    parts = [{"name": name, "module": one, "options": {}} for name, one in zip(("bridge", "kernel"), code)]
    content = {"components": [model.NETWORK], "parts": parts}
    found = comparison.compare(module, content, lambda name: SimpleNamespace(OPTIONS={}, run=code[name]))
    assert [one["problem"] for one in found["differences"]] == ["differs from the inventory (it is on)"]


def test_the_load_balancer_step_is_split_by_daemon():
    plan = [{"action": "write", "target": f"/etc/{name}/x", "reason": ""} for name in model.BALANCERS]
    assert tuple(one.component for one in comparison.differences_of("load_balancer", plan)) == model.BALANCERS


def test_inotify_limits_are_not_blamed_for_the_pod_network():
    targets = ("/etc/sysctl.d/00-kubeops.conf", "fs.inotify.max_user_instances", "net.ipv4.ip_forward")
    plan = [{"action": "set", "target": target, "reason": "is 0"} for target in targets]
    assert [found.path for found in comparison.differences_of("kernel", plan)] == ["net.ipv4.ip_forward"]


def test_kubeadm_files_need_a_version(module):
    content = {"components": [model.SCHEDULER], "parts": [], "settings": {}}
    (error,) = comparison.compare(module, content, node_evidence.code_of)["errors"]
    assert "version is unknown" in error


@pytest.mark.parametrize("step", sorted({name for names in model.STEPS_OF.values() for name in names}))
def test_the_node_gets_the_code_of_every_compared_step(step):
    name = registry.STEPS[step].module
    assert node_evidence.code_of(name).__name__.endswith(f"._modules.{name}")
