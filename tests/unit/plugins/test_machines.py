# SPDX-License-Identifier: GPL-3.0-or-later
"""What hosts bring with them: a proxy, a second Python, a new kernel, cloud-init, needrestart and SELinux."""

from __future__ import annotations

import shutil
from datetime import date
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import paths, session_proxy
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._core.plan import Plan
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._host import cloud_init
from ansible_collections.kubeops.cluster.plugins.module_utils._host.files.model import (
    ABSENT,
    FileRequest,
    FileState,
    ServiceRequest,
    with_block,
)
from ansible_collections.kubeops.cluster.plugins.module_utils._host.files.plan import (
    plan_files,
    plan_service,
    restart_due,
)
from ansible_collections.kubeops.cluster.plugins.module_utils._host.systemd.unit import UnitState
from ansible_collections.kubeops.cluster.plugins.module_utils._network.cni.installed import direct_endpoints
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.reset import plan as reset
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.model import Inventory, Surroundings
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import node_prep, service_policy
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.nodes import endpoint
from ansible_collections.kubeops.cluster.plugins.plugin_utils._plan import decide
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.preflight import rules_cni, rules_session
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.preflight.model import Observed, Thresholds
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.observed import stamped

from tests.role_variables import host

SESSION = ["HTTP_PROXY", "https_proxy", "no_proxy"]
TEMPLATE = cloud_init.TEMPLATES["redhat"]


@pytest.mark.parametrize(
    ("program", "in_manifests", "of_cluster", "expected"),
    [
        ("kubeadm", [], [], []),
        ("kubeadm", ["https_proxy", "OTHER", "OTHER"], [], []),
        ("kubeadm", ["https_proxy"] * 3, [], SESSION[1:]),
        ("kubeadm", ["https_proxy"] * 2, [], SESSION[1:]),
        ("kubeadm", [], SESSION[:2], SESSION),
        ("etcdctl", ["https_proxy"] * 3, [], []),
        ("apt-get", [], [], SESSION),
    ],
)
def test_who_sees_the_proxy(
    program: str, in_manifests: Any, of_cluster: Any, expected: Any, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(paths, "MANIFESTS", str(tmp_path))
    for name in SESSION:
        monkeypatch.setenv(name, "from-session")
    for component, name in zip(session_proxy.COMPONENTS, in_manifests):
        (tmp_path / f"{component}.yaml").write_text(f"    env:\n    - name: {name}\n      value: old\n")
    (tmp_path / program).symlink_to(str(shutil.which("sh")))
    lines = Runner(Programs(), of_cluster).run([str(tmp_path / program), "-c", "env"]).stdout.splitlines()
    assert [name for name in SESSION if f"{name}=from-session" in lines] == expected


def inherited(no_proxy: str) -> dict[str, Any]:
    return {"proxy": {"session": SESSION, "inherited": SESSION, "no_proxy": no_proxy}}


@pytest.mark.parametrize(
    ("facts", "expected"),
    [
        (inherited("localhost, 10.96.0.0/12"), "warning add 10.244.0.0/16,.svc to no_proxy"),
        (inherited("::1,10.0.0.0/8"), ""),
        ({"proxy": {"session": SESSION}}, "warning nothing, unless the API server needs it"),
        ({"proxy": {"session": SESSION}, "kubernetes": {"state": "complete"}}, ""),
        ({"python": {"other": "/usr/bin/python3.12"}}, "error set ansible_python_interpreter: /usr/bin/python3 "),
        ({"python": {"other": "/usr/bin/python3.12", "cryptography": "41.0.7"}}, ""),
        ({"python": {"other": ""}}, ""),
        ({"kernel": "7.2.0-1-default"}, "error use Cilium 1.19."),
        ({"kernel": "7.1.8"}, ""),
    ],
)
def test_findings(facts: dict[str, Any], expected: str) -> None:
    variables = {"cp1": {"kubeops_cni": "cilium", "kubeops_cilium": {"version": "1.19.6"}}}
    inventory = Inventory({"control_plane": ["cp1"], "etcd": ["cp1"]}, variables)
    seen = Observed(inventory, Surroundings(date(2026, 9, 1), exists=lambda __: True), {"cp1": facts})
    found = [one for rule in (*rules_session.RULES, rules_cni.cilium_kernel) for one in rule(seen, Thresholds())]
    assert [f"{one.level} {one.fix}"[: len(expected)] for one in found] == ([expected] if expected else [])


@pytest.mark.parametrize(
    ("path", "text", "expected"),
    [
        ("var/lib/cloud/instance/cloud-config.txt", "manage_etc_hosts: true", TEMPLATE),
        ("etc/cloud/cloud.cfg.d/99.cfg", "a: 1\nmanage_etc_hosts: 'template'", TEMPLATE),
        ("etc/cloud/cloud.cfg", "manage_etc_hosts: localhost\n# manage_etc_hosts: true", ""),
    ],
)
def test_the_template_of_cloud_init(tmp_path: Path, path: str, text: str, expected: str) -> None:
    for file in (tmp_path / path, tmp_path / TEMPLATE[1:]):
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
    assert cloud_init.hosts_template(tmp_path) == expected


def test_entries_go_into_the_template_until_a_reset() -> None:
    facts = {"kubeops_node": stamped({"automation": {"hosts_template": TEMPLATE}})}
    options = node_prep.hosts_entries(host("node_prep", ansible_facts=facts, node_prep_hosts_entries={"::1": "a"}))
    assert [one["path"] for one in options["files"]] == ["/etc/hosts", TEMPLATE]
    planned = reset.make(reset.Observed(hosts_templates={TEMPLATE: with_block("", "::1 a"), "/other": "::1 a"}))
    assert [step.target for step in planned.steps if step.action == reset.EDIT] == [TEMPLATE]


@pytest.mark.parametrize(
    ("step", "name", "expected"),
    [
        ("node_policy", "w1", ["kubeops-node.conf", "kubeops.conf", "15-kubeops-cni.conf"]),
        ("node_policy", "cp1", ["kubeops-node.conf", "15-kubeops-cni.conf"]),
        ("load_balancer_policy", "cp1", ["kubeops-load-balancer.conf"]),
        ("load_balancer_policy", "w1", []),
        ("etcd_policy", "cp1", ["kubeops-etcd.conf", "20-kubeops-selinux.conf"]),
    ],
)
def test_service_policies(step: str, name: str, expected: list[str]) -> None:
    found = service_policy.STEPS[step]
    joined = {"kubernetes": {"state": "complete"}, "load_balancer": "central"}
    facts = {"kubeops_node": stamped({**joined, "automation": {"needrestart": True}, "selinux": True})}
    options = found.options(host(found.role, name, ansible_facts=facts)) or {"files": []}
    assert [Path(one["path"]).name for one in options["files"]] == expected
    plain = found.options(host(found.role, name, ansible_facts={"kubeops_node": stamped(joined)})) or {"files": []}
    always = {"kubeops.conf", "15-kubeops-cni.conf"}
    assert {Path(file["path"]).name for file in plain["files"]} == always.intersection(expected)


@pytest.mark.parametrize(
    ("server", "old", "named", "refused"),
    [
        (("192.0.2.100", "8443"), ["192.0.2.100:8443"], True, False),
        (("192.0.2.100", "8443"), [], True, True),
        (("192.0.2.11", "6443"), [], True, False),
        (("2001:db8::1", "8443"), [], False, False),
        ((), [], False, False),
    ],
)
def test_an_endpoint_that_cilium_uses(server: Any, old: list[str], named: bool, refused: bool) -> None:
    env = [{"name": f"KUBERNETES_SERVICE_{name}", "value": value} for name, value in zip(("HOST", "PORT"), server)]
    node = host(
        "load_balancer",
        kubeops_endpoint="[2001:db8::1]:8443",
        kubeops_old_endpoints=old,
        kubeops_node_ip="192.0.2.11",
        ansible_play_hosts_all=["cp1"],
    )
    balancers = {name: {"plan": [{"action": "write"}]} for name in node["ansible_play_hosts"]}
    config_maps = {"cp1": {"cilium": direct_endpoints([{"spec": {"containers": [{"env": env}]}}])}}
    assert ("Cilium still uses" in endpoint.end(node, config_maps=config_maps)["line"]) == named
    if refused:
        with pytest.raises(Refusal, match="while Cilium uses it"):
            endpoint.refuse_dropping(node, balancers=balancers, config_maps=config_maps)
    else:
        endpoint.refuse_dropping(node, balancers=balancers, config_maps=config_maps)


@pytest.mark.parametrize(("found", "drift"), [(ABSENT, False), (FileState(b"edited", 0o644), True)])
def test_drop_ins_reach_a_running_host_without_a_restart(found: FileState, drift: bool) -> None:
    joined = {
        "kubernetes": {"state": "complete"},
        "load_balancer": "central",
        "automation": {"graceful_shutdown": True},
    }
    here = host("load_balancer", "cp1", ansible_facts={"kubeops_node": stamped(joined)}, kubeops_vip="10.0.0.9")
    running, parts = UnitState("unit", loaded=True, active_state="active"), {}
    for name in decide.POLICIES:
        options = service_policy.STEPS[name].options(here)
        written = [file["path"] for file in options["files"]]
        steps = plan_files([FileRequest(**file) for file in options["files"]], dict.fromkeys(written, found))
        for service in (ServiceRequest(**one) for one in options["services"]):
            steps += plan_service(service, running, written, {})
            assert not restart_due(service, running, written, {})
        parts[name] = Plan(steps).as_result()
    roles = {name: step.role for name, step in service_policy.STEPS.items()}
    planned = decide.decide([decide.Node("cp1", "control_plane", "complete", parts=parts)], {}, roles)
    assert {change.change: change.drift for change in planned.changes} == {
        **{f"write {path}": drift for path in decide.ADDITIONS if "tmpfiles" not in path},
        "daemon-reload kubelet": False,
        "daemon-reload keepalived": False,
    }
    assert planned.setup == ("cp1",)
