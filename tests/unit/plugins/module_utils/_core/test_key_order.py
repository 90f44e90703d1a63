# SPDX-License-Identifier: GPL-3.0-or-later
"""Reordered keys are no change; everything else is."""

from __future__ import annotations

import hashlib
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import key_order, paths
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._host.files.transaction import Transaction
from ansible_collections.kubeops.cluster.plugins.module_utils._host.runtime.files import config_files
from ansible_collections.kubeops.cluster.plugins.module_utils._host.runtime.model import Settings
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.static_pod import StaticPod
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import probe
from ansible_collections.kubeops.cluster.plugins.module_utils._modules.managed_files import FILE_OPTIONS
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import api_server_files

POLICY = "kind: Policy\nrules:\n- level: None\n  verbs: [get]\n- level: Metadata\n"
REORDERED = "rules:\n- verbs: [get]\n  level: None\n- level: Metadata\nkind: Policy\n"


@pytest.mark.parametrize(
    ("old", "new", "same"),
    [
        (POLICY, REORDERED, True),
        ('{"a": 1, "b": [2]}', '{"b": [2], "a": 1}', True),
        ("a:\n- x\n- z\n", "a:\n- z\n- x\n", False),
        ("a: 1\nb: 2\n", "a: 2\nb: 1\n", False),
        ("a: 1\nb: '1'\n", "a: '1'\nb: 1\n", False),
        ("a:\n  b: 1\nc: 2\n", "a:\n  b: 1\n  c: 2\n", False),
        ("a: 1\na: 2\n", "a: 2\na: 1\n", False),
        ("a: |\n  x\n  z\n", "a: |\n  z\n  x\n", False),
        ("a: &x 1\nb: *x\n", "b: &x 1\na: *x\n", False),
        ("token,user,1\n", "user,token,1\n", False),
    ],
)
def test_fingerprint(old: str, new: str, same: bool) -> None:
    assert (key_order.fingerprint(old) == key_order.fingerprint(new) != "") is same


def test_api_servers_keep_a_file_that_all_of_them_have(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(paths, "API_SERVER_FILES", str(tmp_path))
    old = tmp_path / f"audit-policy-{hashlib.sha256(POLICY.encode()).hexdigest()[:8]}.yaml"
    new = f"{tmp_path}/audit-policy-00000000.yaml"

    def chosen(text: str, other: str) -> str:
        found = probe.api_server_files(StaticPod(arguments={"audit-policy-file": [str(old)]}))
        nodes = {"cp1": {"state": "complete", "api_server_files": found}, "cp2": {"state": other}}
        host: Any = SimpleNamespace(group=lambda _name: nodes, node_of=lambda name: {"kubernetes": nodes[name]})
        return api_server_files.in_use(host, new, text)

    old.write_text(POLICY)
    assert chosen(REORDERED, "absent") == str(old)
    assert chosen(REORDERED, "partial") == new
    changed = POLICY.replace("get", "list")
    assert chosen(changed, "absent") == new
    old.write_text(changed)
    assert chosen(changed, "absent") == new, "the API server has not read a manual edit"


def reversed_keys(value: Any) -> Any:
    return {key: reversed_keys(value[key]) for key in reversed(value)} if isinstance(value, dict) else value


@pytest.mark.parametrize("runtime", ["containerd", "crio", "docker"])
def test_a_container_runtime_keeps_its_files(tmp_path: Path, runtime: str) -> None:
    names = ("docker.io", "quay.io")
    given: dict[str, Any] = {
        "overrides": {"a": 1, "b": {"c": True, "d": ["x", "y"]}, "e": [{"f": {"g": 1}}, {"f": {"g": 2}}]},
        "mirrors": {name: [{"url": f"https://{n}.{name}", "skip_verify": True} for n in "ab"] for name in names},
        "auth": {name: {"username": "user", "password": name} for name in names},
    }

    def changes(values: dict[str, Any]) -> bool:
        defaults = {name: option.get("default") for name, option in FILE_OPTIONS.items()}
        settings = Settings(name=runtime, version="", sandbox_image="pause", cgroup_driver="systemd", **values)
        wanted = [one["file"] for one in config_files(settings) if not one["file"]["path"].startswith(paths.KUBELET)]
        files = [{**defaults, **one, "path": f"{tmp_path}{one['path']}", "backup": False} for one in wanted]
        params = {"files": files, "prune": [], "services": []}
        transaction = Transaction.from_params(Runner(Programs()), params)
        plan = transaction.plan()
        transaction.apply(plan)
        return plan.changed

    assert changes(given)
    assert not changes(reversed_keys(given))
    for ordered in (given["mirrors"]["docker.io"], given["overrides"]["b"]["d"], given["overrides"]["e"]):
        ordered.reverse()
        assert changes(given)
