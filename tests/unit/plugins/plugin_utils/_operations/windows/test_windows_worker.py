# SPDX-License-Identifier: GPL-3.0-or-later
"""The desired state of a Windows worker, from variables, a bundle and its facts."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
from ansible.errors import AnsibleActionFail
from ansible_collections.kubeops.cluster.plugins.module_utils._host.bundle.windows_network import programs
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.windows import windows_steps, windows_worker
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import observed
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host
from ansible_collections.kubeops.cluster.plugins.plugin_utils._windows import layout, state

from tests.role_variables import host
from tests.windows import internet
from tools import paths

BARE: dict[str, Any] = {
    "features": {"Containers": "installed"},
    "pending_reboot": False,
    "files": {},
    "access": {},
    "services": {},
    "firewall": {},
    "path": [],
    "kubelet": {"version": "", "node": ""},
    "containerd": {"version": ""},
}
MEMBER = {
    **BARE,
    "files": {layout.KUBELET_CONF: "ab"},
    "kubelet": {"version": "1.35.6", "node": "win1"},
    "containerd": {"version": "2.2.7"},
}


def worker(facts: dict[str, Any] | None = None, **variables: Any) -> Host:
    facts = facts or BARE
    facts = observed.stamped({"windows": facts, "kubernetes": state.kubernetes(facts)})
    return host("windows_worker", "win1", ansible_facts={observed.FACT: facts}, **variables)


def test_a_server_that_joins_gets_the_versions_of_the_inventory() -> None:
    wanted = windows_worker.worker(worker(kubeops_container_runtime_version="2.2.5"))
    assert {archive.name: archive.version for archive in wanted.archives} == {"CNI plugins": "", "containerd": "2.2.5"}
    assert wanted.kubernetes == "1.36.3"
    assert "https://dl.k8s.io/v1.36.3/bin/windows/amd64/kubelet.exe" in [program.url for program in wanted.binaries]


def test_the_manual_names_the_pause_image_for_mirrors() -> None:
    assert f"`{windows_worker.worker(worker()).sandbox_image}`" in (paths.ROOT / "docs/windows.md").read_text()


def test_all_default_downloads_exist() -> None:
    wanted = windows_worker.worker(worker())
    urls = [url for one in (*wanted.binaries, *wanted.archives) for url in (one.url, one.digests) if url]
    assert len(urls) == 15
    assert all(map(internet.get, urls))


def test_versions_of_linux_that_are_too_old_for_windows_are_not_taken() -> None:
    (containerd,) = windows_worker.worker(
        worker(kubeops_container_runtime_version="1.7.28", kubeops_cni="none")
    ).archives
    assert containerd.version == windows_worker.support.CONTAINERD


def test_a_member_keeps_its_versions_until_an_upgrade() -> None:
    kept = windows_worker.worker(worker(MEMBER))
    assert (kept.kubernetes, [archive.name for archive in kept.archives]) == ("1.35.6", ["CNI plugins"])
    upgraded = windows_worker.worker(worker(MEMBER, windows_worker_step="install"))
    assert upgraded.kubernetes == "1.36.3" and upgraded.config_changes


def test_an_upgrade_downloads_beside_what_runs() -> None:
    coming = worker(MEMBER, windows_worker_step="download")
    assert windows_worker.prefetched(coming)["directories"] == ["C:\\k\\v1.36.3"]
    assert "kubelet" in windows_worker.prefetched(coming)["binaries"]
    there = {**MEMBER, "files": {**MEMBER["files"], "C:\\k\\v1.36.3\\kubelet.exe": "cd"}}
    kubelet = windows_worker.worker(worker(there, windows_worker_step="install")).binaries[-1]
    assert (kubelet.file, kubelet.path) == ("C:\\k\\v1.36.3\\kubelet.exe", layout.KUBELET_BINARY)


def entry(kind: str, name: str, version: str) -> dict[str, Any]:
    return {
        "path": f"{kind}/{name}",
        "kind": kind,
        "name": name,
        "version": version,
        "arch": "windows-amd64",
        "kubernetes": [],
        "size": 1,
        "sha256": "a" * 64,
    }


def test_programs_of_a_bundle(tmp_path: Path) -> None:
    tools = ["crictl", *(program.name for program in programs())]
    files = [entry("binary", name, "v1.36.3") for name in state.BINARIES]
    files += [*(entry("tool", name, "v1") for name in tools), entry("runtime", "containerd", "v2.3.4")]
    (tmp_path / "manifest.json").write_text(json.dumps({"format": 1, "files": files}))
    given = {"windows_worker_source": "bundle", "kubeops_bundle": str(tmp_path)}
    wanted = windows_worker.worker(worker(**given))
    found = {program.name: program for program in wanted.binaries}
    assert found["kubelet"].file == str(tmp_path / "binary/kubelet")
    assert found["flannel"].path == "C:\\opt\\cni\\bin\\flannel.exe"
    assert [archive.version for archive in wanted.archives] == ["2.3.4"]
    shared = windows_worker.worker(worker(**given, windows_worker_bundle_on_node="\\\\files\\bundle"))
    assert shared.binaries[-1].file == "\\\\files\\bundle\\binary\\kubelet"


def test_what_a_bundle_lacks_is_said_before_the_first_change(tmp_path: Path) -> None:
    (tmp_path / "manifest.json").write_text(json.dumps({"format": 1, "files": []}))
    joining = worker(windows_worker_source="bundle", kubeops_bundle=str(tmp_path))
    with pytest.raises(AnsibleActionFail, match=r"it has no complete Kubernetes v?1\.36\.3"):
        windows_worker.compared(joining)


@pytest.mark.parametrize(
    ("variables", "places"),
    [
        ({"kubeops_https_proxy": "http://proxy.example.com"}, []),
        ({"kubeops_https_proxy": "http://user:word@proxy.example.com"}, [windows_worker.SERVICE_KEY]),
    ],
)
def test_the_service_is_closed_when_its_proxy_has_a_password(variables: dict[str, Any], places: list[str]) -> None:
    assert windows_worker.secrets(worker(**variables)) == places


def test_the_password_of_a_proxy_has_an_option_of_its_own() -> None:
    given = worker(kubeops_https_proxy="http://user:w%40rd@proxy.example.com:3128")
    options = windows_steps.digest(given, name="kubelet")
    assert options and options["proxy_url"] == "http://proxy.example.com:3128"
    assert (options["proxy_username"], options["proxy_password"]) == ("user", "w@rd")


def test_a_mirror_in_the_own_network_is_asked_without_the_proxy() -> None:
    proxies = {"kubeops_https_proxy": "http://proxy.example.com:3128", "kubeops_no_proxy": "10.0.0.0/8,.corp.example"}
    own = worker(**proxies, windows_worker_download_url="https://mirror.corp.example")
    options = windows_steps.digest(own, name="kubelet")
    assert options and options["use_proxy"] is False and "proxy_url" not in options
