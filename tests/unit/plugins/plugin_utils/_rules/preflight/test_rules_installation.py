# SPDX-License-Identifier: GPL-3.0-or-later
"""Kubelet units and binaries that another tool installed: from the node's files to preflight and the upgrade gates."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import files, paths
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import installation, kubelet_settings
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.node_address import plan as address
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.upgrade import installed

from .test_rules import complete, found, play

KUBEADM = """\
ExecStart={ path=BIN/kubelet ; argv[]=BIN/kubelet $KUBELET_KUBECONFIG_ARGS $KUBELET_CONFIG_ARGS $KUBELET_KUBEADM_ARGS \
$KUBELET_EXTRA_ARGS ; ignore_errors=no ; start_time=[n/a] ; stop_time=[n/a] ; pid=0 ; code=(null) ; status=0/0 }
Environment="KUBELET_KUBECONFIG_ARGS=--bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf \
--kubeconfig=/etc/kubernetes/kubelet.conf" KUBELET_CONFIG_ARGS=--config=/var/lib/kubelet/config.yaml
EnvironmentFiles=/var/lib/kubelet/kubeadm-flags.env (ignore_errors=yes)
EnvironmentFiles=/etc/default/kubelet (ignore_errors=yes)
LoadState=loaded
FragmentPath=/usr/lib/systemd/system/kubelet.service
DropInPaths=/usr/lib/systemd/system/kubelet.service.d/10-kubeadm.conf
"""
KUBESPRAY = """\
ExecStart={ path=BIN/kubelet ; argv[]=BIN/kubelet $KUBELET_ADDRESS $KUBELET_ARGS ; ignore_errors=no ; pid=0 }
Environment=
EnvironmentFiles=/etc/kubernetes/kubelet.env (ignore_errors=yes)
LoadState=loaded
FragmentPath=/etc/systemd/system/kubelet.service
DropInPaths=
"""
ENV = {
    "/etc/kubernetes/kubelet.env": 'KUBELET_ADDRESS="--node-ip=10.0.0.5"\nKUBELET_ARGS="--v=2 \\\n'
    '--config=/etc/kubernetes/kubelet-config.yaml \\\n--kubeconfig=/etc/kubernetes/kubelet.conf \\\n "\n'
}
FLAGS = {paths.KUBELET_FLAGS: 'KUBELET_KUBEADM_ARGS="--node-ip=10.0.0.5"\n'}
DEFAULT, LOCAL = "/etc/default/kubelet", "/usr/local/bin"
OVERRIDE = "/etc/systemd/system/kubelet.service.d/override.conf"
# The unit, its environment files, the directory of its kubelet, and that of the binaries on the path.
NODES: dict[str, tuple[str, dict[str, str], str, str]] = {
    "ours": (KUBEADM, FLAGS, "/usr/bin", "/usr/bin"),
    "comment": (KUBEADM, {**FLAGS, DEFAULT: "# KUBELET_EXTRA_ARGS=--config=/etc/k.yaml\n"}, "/usr/bin", "/usr/bin"),
    "bare": ("LoadState=not-found\nFragmentPath=\n", {}, "", ""),
    "no unit": ("LoadState=not-found\nFragmentPath=\n", {}, "", LOCAL),
    "kubespray": (KUBESPRAY, ENV, LOCAL, LOCAL),
    "kubespray after a reset": (KUBESPRAY, {}, LOCAL, LOCAL),
    "own config": (KUBEADM, {**FLAGS, DEFAULT: "KUBELET_EXTRA_ARGS=--config /etc/k.yaml\n"}, "/usr/bin", "/usr/bin"),
    "own address": (KUBEADM, {**FLAGS, DEFAULT: "KUBELET_EXTRA_ARGS='--node-ip=10.0.0.5'"}, "/usr/bin", "/usr/bin"),
    "no package manager": (KUBEADM, FLAGS, LOCAL, LOCAL),
    "stray binaries": (KUBEADM, FLAGS, "/usr/bin", LOCAL),
    "package with own unit": (KUBESPRAY, ENV, "/usr/bin", "/usr/bin"),
    "override": (
        KUBESPRAY.replace("DropInPaths=", f"DropInPaths={OVERRIDE}"),
        {**ENV, OVERRIDE: "[Service]\nExecStart=\nExecStart=/usr/bin/kubelet $KUBELET_ADDRESS $KUBELET_ARGS\n"},
        "/usr/bin",
        "/usr/bin",
    ),
    "override of a packaged unit": (
        KUBESPRAY.replace("=/etc/systemd/", "=/usr/lib/systemd/").replace("DropInPaths=", f"DropInPaths={OVERRIDE}"),
        {**ENV, OVERRIDE: "[Service]\nExecStart=\nExecStart=/opt/k8s/kubelet $KUBELET_ADDRESS $KUBELET_ARGS\n"},
        "/opt/k8s",
        "/usr/bin",
    ),
    "wrapper": (KUBESPRAY.replace("/kubelet ", "/start-kubelet "), {}, LOCAL, "/usr/bin"),
}


def observed(node: str) -> dict[str, Any]:
    unit, texts, started, on_path = NODES[node]
    runner: Any = SimpleNamespace(
        run=lambda *_argv, **_options: SimpleNamespace(stdout=unit.replace("BIN", started), rc=int(on_path == LOCAL)),
        which=lambda name: f"{on_path}/{name}" if on_path else None,
    )
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(files, "read_text", texts.get)
        patch.setattr(kubelet_settings, "running_flags", list)
        patch.setattr(Path, "resolve", lambda path: path)
        return installation.observe(runner)


@pytest.mark.parametrize(
    ("node", "joined", "source", "version", "expected"),
    [
        ("ours", True, "repository", "1.36.3", {}),
        ("comment", True, "bundle", "1.36.3", {}),
        ("wrapper", True, "preinstalled", "1.36.3", {}),
        ("bare", False, "bundle", "", {}),
        ("no unit", False, "preinstalled", "1.36.3", {"node.kubelet_unit": "error"}),
        ("kubespray", True, "preinstalled", "1.36.3", {"node.kubelet_files": "warning"}),
        ("kubespray", True, "repository", "1.36.3", {"node.kubelet_replaced": "error", "node.shadowed": "warning"}),
        ("package with own unit", True, "repository", "1.36.3", {"node.kubelet_files": "warning"}),
        ("package with own unit", True, "bundle", "1.36.3", {"node.kubelet_replaced": "error"}),
        ("override of a packaged unit", True, "bundle", "1.36.3", {"node.kubelet_replaced": "error"}),
        ("override", True, "bundle", "1.36.3", {"node.kubelet_files": "warning"}),
        ("kubespray after a reset", False, "preinstalled", "1.36.3", {"node.kubelet_unit": "error"}),
        ("kubespray after a reset", False, "bundle", "1.36.3", {"node.shadowed": "warning"}),
        ("kubespray after a reset", False, "repository", "1.35.1", {"node.shadowed": "error"}),
        ("own config", True, "repository", "1.36.3", {"node.kubelet_files": "warning"}),
        ("no package manager", True, "preinstalled", "1.36.3", {}),
        ("stray binaries", True, "repository", "1.36.3", {"node.shadowed": "warning"}),
    ],
)
def test_preflight(node: str, joined: bool, source: str, version: str, expected: dict[str, str]) -> None:
    given = play()
    given["inventory"].variables["w1"]["kubeops_package_source"] = source
    if joined:
        complete(given)
    binaries = {name: {"version": version} for name in ("kubeadm", "kubelet") if version}
    given["facts"]["w1"].update(installation=observed(node), binaries=binaries)
    assert found(given) == {(rule, level, "w1") for rule, level in expected.items()}


def test_a_bundle_may_go_to_the_directory_of_the_other_binaries() -> None:
    given = play()
    given["inventory"].variables["w1"].update(kubeops_package_source="bundle", kubernetes_packages_bin_dir=LOCAL)
    given["facts"]["w1"]["installation"] = observed("kubespray after a reset")
    assert found(given) == set()


@pytest.mark.parametrize(
    ("node", "source", "bin_dir", "refusal", "files_status"),
    [
        ("ours", "repository", "/usr/bin", "", "ok"),
        ("ours", "bundle", "/usr/bin/", "", "ok"),
        ("ours", "bundle", LOCAL, "upgrade_cluster_bin_dir=/usr/bin", "ok"),
        ("kubespray", "bundle", LOCAL, "", "warning"),
        ("kubespray", "bundle", "/usr/bin", "upgrade_cluster_bin_dir=/usr/local/bin", "warning"),
        ("kubespray", "repository", LOCAL, "lose the settings in /etc/kubernetes/kubelet-config.yaml", "warning"),
        ("kubespray", "", "", "", "warning"),
        ("override of a packaged unit", "repository", "/usr/bin", "still run /opt/k8s/kubelet", "warning"),
        (
            "no package manager",
            "repository",
            LOCAL,
            "still run /usr/local/bin/kubeadm and /usr/local/bin/kubelet",
            "ok",
        ),
        ("stray binaries", "bundle", "/usr/bin", "remove what the kubelet unit does not use", "ok"),
    ],
)
def test_upgrade(node: str, source: str, bin_dir: str, refusal: str, files_status: str) -> None:
    facts = {"installation": observed(node), "target": {"source": source, "bin_dir": bin_dir}}
    binaries, unread = installed.gates({"w1": facts, "windows": {}})
    assert (binaries.status, unread.status) == ("error" if refusal else "ok", files_status)
    assert all(refusal in f"{one.message} {one.fix}" for one in binaries.findings)


@pytest.mark.parametrize(
    ("node", "wanted", "source"),
    [
        ("ours", "10.0.0.6", ""),
        ("kubespray", "10.0.0.5", ""),
        ("kubespray", "10.0.0.6", "/etc/kubernetes/kubelet.env"),
        ("own address", "10.0.0.6", DEFAULT),
    ],
)
def test_a_new_address_that_the_kubelet_would_ignore(node: str, wanted: str, source: str) -> None:
    seen = address.Node(frozenset({wanted}), other_node_ip=observed(node)["node_ip"])
    refusals = address.plan([wanted], "", seen).refusals
    assert [source in one.evidence for one in refusals] == ([True] if source else [])
