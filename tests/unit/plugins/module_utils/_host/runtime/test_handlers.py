# SPDX-License-Identifier: GPL-3.0-or-later
"""Extra runtimes: their entries, their configuration, their RuntimeClasses, and the rules about them."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._host.runtime import classes, effective, files, handlers
from ansible_collections.kubeops.cluster.plugins.module_utils._host.runtime.model import Settings
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import adoption_probe
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.adoption import Adopted
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.adopt import node_runtimes
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import container_runtime_program
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import observed

from tests.role_variables import host
from tests.unit.plugins.plugin_utils._rules.preflight.test_rules_node import found_about

CRUN = handlers.parse(["crun"])


@pytest.mark.parametrize(
    ("entries", "problem"),
    [
        ("crun", "must be a list"),
        (["crun", {"name": "crun"}], "crun more than once"),
        (["gvisor"], "not one of crun, runsc, kata, nvidia"),
        (["runc"], "every node has"),
        ([{"name": "A_b", "path": "/a"}], "DNS label"),
        ([None], "DNS label"),
        ([{"name": "crun", "binary": "/a"}], "unknown key binary"),
        ([{"name": "crun", "path": "crun"}], "absolute"),
        ([{"name": "crun", "default": "no"}], "true or false"),
        ([{"name": "crun", "default": True}, {"name": "kata", "default": True}], "more than one default"),
    ],
)
def test_invalid_entries(entries: object, problem: str) -> None:
    with pytest.raises(ValueError, match=problem):
        handlers.parse(entries)


@pytest.mark.parametrize(("version", "plugin"), [("1.6.20", effective.OLD_CRI), ("2.1.4", effective.RUNTIME)])
def test_containerd_gets_them_in_its_own_section(version: str, plugin: str) -> None:
    extra = handlers.parse([{"name": "crun", "default": True}, {"name": "runsc", "path": "/opt/shim"}])
    found = files.containerd_config(Settings("containerd", version, "p", handlers=extra))["plugins"][plugin][
        "containerd"
    ]
    assert found["default_runtime_name"] == "crun"
    assert found["runtimes"]["crun"]["options"] == {"SystemdCgroup": True, "BinaryName": "crun"}
    assert found["runtimes"]["runc"]["options"] == {"SystemdCgroup": True}
    assert found["runtimes"]["runsc"]["runtime_path"] == "/opt/shim"


def test_crio_keeps_the_binaries_of_its_package() -> None:
    programs = {"crun": "/usr/libexec/crio/crun", "conmon": "/usr/libexec/crio/conmon"}
    found = files.crio_config(Settings("crio", "1.34.0", "p", handlers=CRUN, programs=programs))["crio"]["runtime"]
    assert "default_runtime" not in found
    assert [found["runtimes"]["crun"][key] for key in ("runtime_path", "monitor_path")] == list(programs.values())


def node(entries: list[Any], *, tested: bool = True, ready: str = "True") -> dict[str, Any]:
    own = handlers.parse(entries)
    names = [classes.RECORDED, *([classes.TESTED] if tested else [])] if own else []
    labels = {handlers.label(one.name): "true" for one in own}
    metadata = {"name": "w1", "labels": labels, "annotations": dict.fromkeys(names, classes.record(own))}
    return {"metadata": metadata, "status": {"conditions": [{"type": "Ready", "status": ready}]}}


@pytest.mark.parametrize(
    ("wanted", "nodes", "exists", "actions"),
    [
        ([], {"w1": node([])}, False, []),
        (["crun"], {"w1": node([])}, False, ["apply", "label", "test"]),
        (["crun"], {"w1": node(["crun"])}, True, []),
        (["crun"], {"w1": node(["crun"], tested=False)}, True, ["test"]),
        (["crun"], {"w1": node(["crun"], tested=False, ready="False")}, True, []),
        ([{"name": "crun", "path": "/a"}], {"w1": node(["crun"])}, True, ["label", "test"]),
        ([], {"w1": node(["crun"])}, True, ["label", "delete"]),
        ([], {"w1": node(["crun"]), "outside the run": node(["crun"])}, True, ["label"]),
    ],
)
def test_steps(wanted: list[Any], nodes: dict[str, Any], exists: bool, actions: list[str]) -> None:
    present = {"crun": classes.runtime_class("crun")} if exists else {}
    assert [step.action for step in classes.decide({"w1": handlers.parse(wanted)}, nodes, present).steps()] == actions


@pytest.mark.parametrize(("version", "tests"), [("1.7.24", {}), ("v2.1.4", {"w1": ["crun"]})])
def test_another_major_version_is_tested_again(version: str, tests: dict[str, list[str]]) -> None:
    item = node(["crun"])
    item["metadata"]["annotations"][classes.TESTED_WITH] = "containerd://1"
    item["status"]["nodeInfo"] = {"containerRuntimeVersion": f"containerd://{version}"}
    assert classes.decide({"w1": CRUN}, {"w1": item}, {}).tests == tests


def test_a_runtime_class_of_others_is_never_changed() -> None:
    theirs, nodes = {"metadata": {}, "handler": "crun"}, {"w1": node(["crun"])}
    kept = classes.decide({"w1": CRUN}, nodes, {"crun": theirs})
    assert not list(kept.steps()) and "any node" in kept.warnings[0]
    assert not classes.decide({"w1": ()}, nodes, {"crun": theirs}).unused
    with pytest.raises(Refusal, match="another handler"):
        classes.decide({"w1": CRUN}, nodes, {"crun": {**theirs, "handler": "other"}})


@pytest.mark.parametrize(
    ("entries", "programs", "absent"),
    [
        (["crun"], [], "crun"),
        (["crun", "nvidia"], ["crun"], ""),
        (["runsc"], ["runsc"], "containerd-shim-runsc-v1"),
        ([{"name": "crun", "path": "/opt/crun"}], ["crun"], "/opt/crun"),
    ],
)
def test_preflight_names_a_missing_binary(entries: list[Any], programs: list[str], absent: str) -> None:
    facts = {"runtime": {"name": "containerd", "programs": dict.fromkeys(programs, "/a")}}
    found = [one for one in found_about(facts, kubeops_node_runtimes=entries) if one.rule == "node.runtime_binary"]
    assert [one.message.split()[4].rstrip(",") for one in found] == absent.split()


def test_adoption_writes_its_own_runtimes_and_names_the_others() -> None:
    entries = ["crun", {"name": "runsc", "default": True}]
    item = node(entries)
    item["status"]["runtimeHandlers"] = [{"name": name} for name in ("", "runc", "crun", "runsc", "kata-qemu")]
    seen = {"nodes": [adoption_probe.node(item)], "runtime_classes": {"vm": "kata-qemu"}}
    found = node_runtimes.added(Adopted({"workers": {"w1": {}}}, []), seen)
    assert found.groups["workers"]["w1"] == {"kubeops_node_runtimes": entries}
    (setting,) = found.settings
    assert "kata-qemu (RuntimeClass vm; on w1)" in setting.comment


@pytest.mark.parametrize(
    ("containerd", "crun", "refused"), [("2.1.4", "1.8.1", True), ("2.1.4", "1.21", False), ("1.7.24", "1.8.1", False)]
)
def test_containerd_2_needs_a_recent_crun(containerd: str, crun: str, refused: bool) -> None:
    binaries = {"containerd": {"version": containerd}, "crun": {"version": crun, "path": "/usr/bin/crun"}}
    facts = {"kubeops_node": observed.stamped({"binaries": binaries})}
    here = host("container_runtime", ansible_facts=facts, kubeops_node_runtimes=["crun"])
    assert [one.rule for one in container_runtime_program.refusals(here)] == ["crun-version"] * refused


@pytest.mark.parametrize(("place", "stranded"), [("w1", True), ("w2", False), (None, False)])
def test_a_pod_keeps_the_runtime_on_its_own_node(place: str | None, stranded: bool) -> None:
    nodes, pod = {"w1": node(["crun"]), "w2": node(["crun"])}, {"spec": {"runtimeClassName": "crun", "nodeName": place}}
    assert classes.stranded(pod, classes.decide({"w1": ()}, nodes, {"crun": classes.runtime_class("crun")})) == stranded
    assert not classes.stranded(pod, classes.decide({"w1": ()}, nodes, {"crun": {"metadata": {}, "handler": "crun"}}))


@pytest.mark.parametrize("comment", ["", "# "])
def test_what_crio_prints(comment: str) -> None:
    printed = (
        f'[crio]\n# root = ""\n[crio.runtime]\n{comment}default_runtime = "crun"\n[crio.image]\n# pause_image = ""\n'
    )
    assert effective.crio_default(printed) == "crun"
    read = ("root", "runtime.default_runtime", "runtime.runtimes.a.b", "stats.included_pod_metrics")
    ignored = ("runtime.default_runtim", "runtime.pause_image", "pause_image", "runtimes.a.b")
    settings = [("crio", *name.split(".")) for name in (*read, *ignored)]
    assert effective.ignored_by_crio(settings, printed) == settings[len(read) :]


def test_settings_that_containerd_renames_or_omits_are_not_ignored() -> None:
    otlp = "io.containerd.tracing.processor.v1.otlp"
    loaded = {"version": 4, "plugins": {"io.containerd.server.v1.grpc-tcp": {"tls_ca": "/ca"}, otlp: {}}}
    settings = [("grpc", "tcp_tls_ca"), ("plugins", otlp, "insecure"), ("plugins", otlp, "insecur")]
    assert effective.ignored_by_containerd(settings, 3, loaded, loaded) == settings[2:]


@pytest.mark.parametrize(("binaries", "refused"), [({}, True), ({"runc": {"version": "1.1.5"}}, False)])
def test_nvidia_under_crio_needs_an_oci_runtime_in_path(binaries: dict[str, Any], refused: bool) -> None:
    facts = {"runtime": {"name": "crio", "programs": {"crun": "/usr/libexec/crio/crun"}}, "binaries": binaries}
    found = found_about(facts, kubeops_node_runtimes=["nvidia"], kubeops_container_runtime="crio")
    assert any(one.rule == "node.runtime_binary" for one in found) == refused


@pytest.mark.parametrize(("overhead", "applied"), [({}, ["kata"]), ({"overhead": {"podFixed": {"memory": "1Gi"}}}, [])])
def test_kata_gets_an_overhead_unless_it_has_one(overhead: dict[str, Any], applied: list[str]) -> None:
    found = classes.runtime_class("kata")
    assert found.pop("overhead")["podFixed"]["memory"] == "320Mi"
    assert classes.decide({"w1": handlers.parse(["kata"])}, {}, {"kata": {**found, **overhead}}).classes == applied
