# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster benchmarks without nodes: what the scripts send, what is shared, and what a failure leaves."""

from __future__ import annotations

import contextlib
import json
import os
import subprocess
import sys
from collections.abc import Iterator
from ipaddress import IPv4Network
from pathlib import Path

import pytest

from tests.benchmarks import __main__ as command
from tests.benchmarks import create, growth, nodes, runs, upgrade
from tests.e2e.cluster import FIVE_NODES, Cluster
from tests.lab import cgroups, inventory, model
from tests.lab.host import Host
from tests.lab.paths import Paths
from tools.lab_bundle.images import Bundle

# Records each script and checks its syntax. It runs only the one that waits for the nodes' subnets.
SSH = """#!/bin/bash
script=$(cat)
for word; do [[ $word == root@* ]] && echo "$script" >>"$SENT/${word#root@}"; done
if [[ $script == *podCIDR* ]]; then exec bash -euo pipefail <<<"$script"; fi
if [[ $script == *'upgrade apply'* ]] && mkdir "$SENT/failed" 2>/dev/null; then exit 1; fi
bash -n <<<"$script"
"""
# A node registers with each call.
KUBECTL = """#!/bin/bash
echo >>"$SENT/calls"
for number in $(seq "$(head -n 5 "$SENT/calls" | wc -l)"); do
  if [[ $* == *range* ]]; then echo "node$number 10.0.0.$number 10.244.$number.0/24"; else echo subnet; fi
done
"""
CP1, W1 = "10.64.0.11", "10.64.0.14"


@pytest.fixture(autouse=True)
def logs(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(runs, "LOGS", tmp_path / "logs")


@pytest.fixture
def cluster(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Cluster:
    """The inventory of five nodes, with a bundle that pins etcd and has no crictl."""
    bundle = Bundle(tmp_path / "bundle")
    for version in ("v1.33.4", "v1.34.3"):
        for name in ("kubeadm", "kubelet", "kubectl"):
            bundle.add(f"kubernetes/{version}/amd64/{name}", b"", "binary", name, version, [version])
        bundle.add_image(f"k8s/kube-apiserver:{version}", "control_plane", [], kubernetes=[version])
        bundle.add_image(f"k8s/pause:{version}", "node", [], kubernetes=[version])
    bundle.add("cni.tgz", b"", "cni_plugins", "cni-plugins", "v1.3.0")
    bundle.save()
    pin = {"kubeops_kubeadm_extra": {"ClusterConfiguration": {"etcd": {"local": {"imageTag": "3.5.16-0"}}}}}
    (bundle.directory / "lab-variables.json").write_text(json.dumps(pin))
    for name, text in (("ssh", SSH), ("kubectl", KUBECTL)):
        (tmp_path / name).write_text(text)
        (tmp_path / name).chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    monkeypatch.setenv("SENT", str(tmp_path))
    monkeypatch.setenv("KUBEOPS_LAB_DIR", str(tmp_path))
    monkeypatch.setenv("KUBEOPS_BUNDLE", str(bundle.directory))
    monkeypatch.setattr(nodes, "BUNDLE", bundle.directory)
    lab = model.Lab("bench", IPv4Network("10.64.0.0/24")).with_nodes(model.parse_nodes(FIVE_NODES))
    made = Cluster(lab.id, "1.34.3")
    made.inventory.parent.mkdir()
    host = Host(cgroups.Layout(1, ()), has_sys_resource=False)
    made.inventory.write_text(inventory.render(Paths.from_environment(), lab, host, "/bundle"))
    return made


def test_create_installs_what_the_playbook_does(cluster: Cluster, tmp_path: Path) -> None:
    bundle = Bundle(tmp_path / "bundle")
    bundle.add("old.tar.gz", b"", "runtime", "containerd", "v2.2.9")
    bundle.add("new.tar.gz", b"", "runtime", "containerd", "v2.10.0")
    bundle.add("runtime/runc/v1.4.0/amd64/runc.amd64", b"", "runtime", "runc", "v1.4.0")
    bundle.save()
    runs.script("create.sh", create.script_settings(cluster))
    control_plane, worker = ((tmp_path / address).read_text() for address in (CP1, W1))
    assert 'tar -xzf "new.tar.gz"' in worker
    assert '"runtime/runc/v1.4.0/amd64/runc.amd64" /usr/local/bin/runc' in worker
    assert '"imageTag": "3.5.16-0"' in control_plane
    assert "kube-apiserver_v1.34.3" in control_plane and "kube-apiserver" not in worker
    assert "v1.33.4" not in control_plane and "crictl" not in control_plane


def test_create_waits_for_nodes_that_register_late(cluster: Cluster, tmp_path: Path) -> None:
    runs.script("create.sh", create.script_settings(cluster))
    assert "node5 10.0.0.5 10.244.5.0/24" in (tmp_path / W1).read_text()


def test_upgrade_reports_retries_and_the_time_of_images(
    cluster: Cluster, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    settings = nodes.script_nodes(cluster, nodes.bundle_files("1.34.3"))
    run = runs.script("upgrade.sh", {**settings, "KUBERNETES_VERSION": "1.34.3"})
    assert "retry: kubeadm upgrade apply --yes v1.34.3" in capsys.readouterr().out
    assert "kubeadm upgrade node" in (tmp_path / W1).read_text()
    assert " s  images\n" in run.output
    assert runs.stage_seconds("  0 s  start\n  31 s  images\n  200 s  API servers\n", "images") == 31.0


@pytest.mark.parametrize(("target", "step"), [("1.35.6", ("1.34.9", "1.35.6")), ("1.34.9", None)])
def test_an_upgrade_is_one_minor_step(target: str, step: object, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(upgrade, "bundle_versions", lambda: ["1.34.3", "1.34.9", "1.35.6", "1.36.3"])
    monkeypatch.setenv("KUBEOPS_E2E_VERSIONS", target)
    assert upgrade.step() == step


def test_time_is_summed_by_play_and_by_task() -> None:
    lines = {1: "PLAY [a] ***", 2: "TASK [r : x] ***", 5: "ok: [cp1]", 6: "TASK [y] ***", 7: "PLAY [b] ***"}
    lines |= {8: "TASK [r : x] ***", 18: "PLAY RECAP ***"}
    run = runs.Run(0, "\n".join(lines.values()), 20.0, 3.0, list(lines), Path("log"))
    assert run.spent("PLAY") == {"(start of Ansible)": 1, "a": 6, "b": 11, "(end of Ansible)": 2}
    assert run.spent("TASK").most_common(1) == [("r : x", 14)]


def test_a_run_has_the_cpu_time_of_its_children_and_a_log() -> None:
    busy = f"{sys.executable} -c 'import time\nwhile time.process_time() < 0.2: pass'; echo done"
    run = runs.measured("busy", ["sh", "-c", busy], os.environ)
    assert run.cpu >= 0.2
    assert run.log.read_text().split() == [f"{run.times[0]:.1f}", "done"]
    with pytest.raises(RuntimeError, match=r"(?s)broken.*-failing\.log"):
        runs.measured("failing", ["sh", "-c", "echo broken; exit 2"], os.environ)


def test_what_is_not_ready() -> None:
    states = {
        "ready": {"conditions": [{"type": "Ready", "status": "True"}]},
        "lost": {"conditions": [{"type": "Ready", "status": "Unknown"}]},
        "job": {"phase": "Succeeded"},
        "pending": {"phase": "Pending"},
    }
    items = [{"metadata": {"name": name}, "status": status} for name, status in states.items()]
    assert nodes.unready(items) == ["lost", "pending"]


@pytest.fixture
def events(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """What happens to a simulated lab, which cannot carry eight workers."""
    seen: list[str] = []

    def lab(self: Cluster, *argv: str) -> None:
        if "w8:" in argv[-1]:
            raise subprocess.TimeoutExpired("up", 90)
        seen.append(argv[0])

    @contextlib.contextmanager
    def favored(*group: object) -> Iterator[None]:
        seen.append("favor")
        yield
        seen.append("unfavor")

    def playbook(cluster: Cluster) -> runs.Run:
        seen.append("playbook")
        return runs.Run(0, "", 60.0, 1.0, [], Path("log"))

    monkeypatch.setenv("KUBEOPS_E2E_VERSIONS", "1.34.3")
    monkeypatch.setattr(Cluster, "lab", lab)
    monkeypatch.setattr(Cluster, "kubectl", lambda *arguments: '{"items": []}')
    monkeypatch.setattr(cgroups, "detect", lambda: None)
    monkeypatch.setattr(cgroups, "favored", favored)
    monkeypatch.setattr(os, "sync", lambda: None)
    monkeypatch.setattr(nodes, "KEEP", False)
    monkeypatch.setattr(runs, "playbook", playbook)
    monkeypatch.setattr(command, "why_not", str)
    monkeypatch.setitem(command.ON_A_CLUSTER, "idle", nodes.Lab.running)
    return seen


def test_benchmarks_in_a_row_share_one_favored_cluster(events: list[str]) -> None:
    assert command.main(["idle", "idle"]) == 0
    assert events == ["down", "up", "favor", "playbook", "unfavor", "down"]


def test_a_failure_loses_neither_smaller_clusters_nor_the_next_benchmark(
    events: list[str], monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(growth, "WORKERS", [2, 8])
    assert command.main(["growth", "idle"]) == 1
    assert "2 workers" in capsys.readouterr().out.partition("growth (bare nodes to verified")[2]
    assert events[-4:] == ["favor", "playbook", "unfavor", "down"]
