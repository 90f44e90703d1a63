# SPDX-License-Identifier: GPL-3.0-or-later
"""The role's scripts and windows_node_facts, run by pwsh against the simulated server."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.windows import (
    windows_reachability,
    windows_reset,
    windows_steps,
)
from ansible_collections.kubeops.cluster.plugins.plugin_utils._windows import layout, plan, reset, state
from ansible_collections.kubeops.cluster.plugins.plugin_utils._windows.model import Worker

from tests.role_variables import host
from tests.windows import acl, cmdlets, internet, kubernetes, powershell, services
from tests.windows.machine import FailureError, Machine, Service
from tools import paths

pytestmark = pytest.mark.skipif(not powershell.PWSH, reason="pwsh is not installed")
WORKER = Worker("win1", "192.0.2.31", "1.36.3", "pause")
ARCHIVE = "C:\\k\\containerd.tar.gz"
UNPACK = {"Archive": ARCHIVE, "Directory": layout.CONTAINERD, "Last": "containerd.exe"}
# How the collection's first release installed binaries.
UNPACK_BY_MOVING = r"""
param([string]$Archive, [string]$Directory, [string]$Last)

$new = Join-Path -Path $Ansible.Tmpdir -ChildPath 'programs'
New-Item -ItemType Directory -Path $new | Out-Null
tar.exe --extract --file $Archive --directory $new
if ($LASTEXITCODE -ne 0) {
    throw "tar.exe ended with $LASTEXITCODE for $Archive"
}
$files = @(Get-ChildItem -LiteralPath $new -File -Recurse | Sort-Object -Property { $_.Name -eq $Last })
foreach ($file in $files) {
    $target = Join-Path -Path $Directory -ChildPath $file.Name
    # Windows lets nobody overwrite a program that runs, but it can be renamed.
    if (Test-Path -LiteralPath $target) {
        Move-Item -LiteralPath $target -Destination "$target.old" -Force
    }
    Move-Item -LiteralPath $file.FullName -Destination $target
}
Remove-Item -LiteralPath $Archive
"""


def run(machine: Machine, options: Mapping[str, Any]) -> dict[str, Any]:
    return powershell.run_script(machine, options["script"], options["parameters"])


def gather(machine: Machine) -> dict[str, Any]:
    facts: dict[str, Any] = kubernetes.windows_node_facts(
        machine, {**state.facts_options({}), "features": ["Containers"]}, False
    )["windows"]
    return facts


def due(machine: Machine, stage: str) -> list[str]:
    return plan.stages(plan.plan(WORKER, gather(machine)))[stage]


def download(machine: Machine, version: str = "2.3.4") -> None:
    machine.write(ARCHIVE, internet.archive(("bin/containerd.exe", "bin/containerd-shim-runhcs-v1.exe"), version))


@pytest.fixture
def machine() -> Machine:
    """A server with the role's directories, containerd's archive and its service."""
    made = Machine(english=False, features={"Containers": "installed"})
    run(made, windows_steps.private((layout.BIN_DIR, layout.CONTAINERD)))
    download(made)
    made.services["containerd"] = Service(f'"{layout.CONTAINERD_BINARY}" --run-service')
    made.make_key("HKLM:\\SYSTEM\\CurrentControlSet\\Services\\containerd")
    return made


def test_system_can_run_extracted_binaries(machine: Machine) -> None:
    run(machine, windows_steps.script("unpack", UNPACK))
    services.start(machine, "containerd")
    facts = gather(machine)
    assert facts["access"][layout.CONTAINERD_BINARY] == {"system": True, "users": False}
    assert facts["containerd"] == {"version": "2.3.4"}
    assert not machine.exists(ARCHIVE)


def test_moved_binaries_are_denied_to_system_and_get_repaired(machine: Machine) -> None:
    powershell.run_script(machine, UNPACK_BY_MOVING, UNPACK)
    with pytest.raises(FailureError, match="Access is denied"):
        services.start(machine, "containerd")
    denied = due(machine, "permissions")
    assert denied == [layout.CONTAINERD_BINARY, layout.CONTAINERD_SHIM]
    for path in denied:
        run(machine, windows_steps.permissions(host("windows_worker"), path=path))
    services.start(machine, "containerd")
    assert due(machine, "permissions") == []


def test_a_shim_can_keep_running_through_two_upgrades(machine: Machine) -> None:
    run(machine, windows_steps.script("unpack", UNPACK))
    machine.file(layout.CONTAINERD_SHIM).used_by = "a HostProcess pod"
    for version in ("2.3.5", "2.3.6"):
        download(machine, version)
        run(machine, windows_steps.script("unpack", UNPACK))
    versions = sorted(machine.files[path].version for path in machine.below(layout.CONTAINERD)[1:])
    assert versions == ["2.3.4", "2.3.6", "2.3.6"]


@pytest.mark.parametrize(
    ("content", "message"),
    [
        (b"<html>Sign in</html>", "Cannot extract"),
        (internet.archive(["README"], ""), "does not contain containerd.exe"),
    ],
    ids=["not an archive", "another archive"],
)
def test_a_wrong_archive_installs_nothing(machine: Machine, content: bytes, message: str) -> None:
    machine.write(ARCHIVE, content)
    with pytest.raises(FailureError, match=message):
        run(machine, windows_steps.script("unpack", UNPACK))
    assert len(machine.below(layout.CONTAINERD)) == 1


def test_open_directories_are_restricted_and_containers_keep_their_volumes(machine: Machine) -> None:
    volume, config = f"{layout.PODS}\\uid\\volumes\\data", f"{layout.KUBELET}\\config.yaml"
    machine.make_directory(volume)
    machine.write(f"{volume}\\token", b"")
    machine.write(config, b"")
    machine.set_acl(layout.KUBELET, [acl.entry(acl.EVERYONE, "(OI)(CI)M")], protected=False)
    directories = due(machine, "directories")
    assert {layout.KUBELET, layout.PODS, layout.MANIFESTS} <= set(directories)
    run(machine, windows_steps.private(directories))
    assert due(machine, "directories") == []
    for path in (layout.KUBELET, layout.PODS, layout.MANIFESTS, config):
        assert not any(machine.allows(path, acl.USER_TOKEN, right) for right in (acl.READ, acl.WRITE, acl.APPEND))
    assert machine.allows(f"{volume}\\token", acl.USER_TOKEN, acl.READ)
    assert machine.allows(volume, acl.USER_TOKEN, acl.READ | acl.WRITE | acl.APPEND)


def test_firewall_rules_apply_to_all_networks(machine: Machine) -> None:
    machine.firewall["kubeops-kubelet"] = {
        "Enabled": "True",
        "Protocol": "TCP",
        "LocalPort": "10250",
        "Profile": "Private",
    }
    names = due(machine, "firewall")
    assert "kubeops-kubelet" in names
    run(machine, windows_steps.firewall(host("windows_worker"), names=names))
    assert due(machine, "firewall") == []


@pytest.mark.parametrize("build", [20348, 26100])
def test_the_documented_preparation_allows_ssh_on_public_networks(build: int) -> None:
    machine = Machine(build=build, english=False)
    commands = re.findall(r"```powershell\n(.*?)```", (paths.ROOT / "docs/windows.md").read_text(), re.DOTALL)[0]
    powershell.run_script(machine, commands, {})
    assert machine.services["sshd"].state == "running"
    assert machine.firewall[cmdlets.SSH_RULE]["Profile"] == "Any"
    assert not machine.allows("C:\\ProgramData\\ssh\\administrators_authorized_keys", acl.USER_TOKEN, acl.READ)


def test_facts_need_an_administrator() -> None:
    with pytest.raises(FailureError, match=r"no administrator privileges\. Fix: set ansible_user"):
        gather(Machine(elevated=False))


def test_connections_and_names(machine: Machine) -> None:
    machine.faults.blocked, machine.hosts = ["192.0.2.12", "mirror.example.org"], {"api.example.org": "192.0.2.10"}
    ports = [{"port": 6443, "protocol": "tcp"}, {"port": 4789, "protocol": "udp"}]
    peers = [{"host": f"cp{number}", "address": f"192.0.2.1{number}", "ports": ports} for number in (1, 2)]
    server = host("windows_worker", kubeops_registry_mirrors={"mcr.microsoft.com": ["https://mirror.example.org"]})
    targets = windows_reachability.targets(server, {"peers": peers, "names": ["typo.example.org", "api.example.org"]})
    answer = run(machine, windows_reachability.script_options(targets, 3))
    found = windows_reachability.results(targets, answer["result"])
    assert not answer["changed"]
    assert [(one["host"], one["result"]) for one in found["peers"]] == [("cp1", "open"), ("cp2", "filtered")]
    assert [one["addresses"] for one in found["names"]] == [[], ["192.0.2.10"]]
    assert {one["source"]: one["result"] for one in found["sources"]} == {
        **{f"https://{name}": "open" for name in ("dl.k8s.io", "github.com", "registry.k8s.io")},
        "https://mirror.example.org": "filtered",
    }


class Connection:
    """Loses its calls while the server's network is interrupted."""

    transport = "ssh"

    def __init__(self, machine: Machine) -> None:
        self.machine, self.options = machine, {"ssh_extra_args": "-4"}
        self.get_option, self.set_option = self.options.get, self.options.__setitem__

    def reset(self) -> None:
        raise OSError("already closed")

    def _lose(self) -> None:
        if self.machine.outage:
            self.machine.outage -= 1
            raise ConnectionResetError("reset by peer")

    def remove_network(self) -> None:
        def remove() -> dict[str, Any]:
            run(self.machine, windows_steps.script("remove_network", {"Name": "flannel.4096"}))
            self._lose()
            return {}

        def facts() -> dict[str, Any]:
            self._lose()
            return {"windows": gather(self.machine)}

        windows_reset.remove_network(self, remove, facts)


def test_removing_the_network_survives_the_lost_connection(machine: Machine, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(windows_reset, "PAUSE_SECONDS", 0)
    machine.networks, machine.faults.stuck_network = ["nat", "flannel.4096"], 1
    assert [step.target for step in reset.plan(gather(machine))] == ["the HNS network flannel.4096"]
    connection = Connection(machine)
    connection.remove_network()
    assert machine.networks == ["nat"]
    assert connection.options["ssh_extra_args"].startswith("-4 -o ServerAliveInterval")


@pytest.mark.parametrize(("seconds", "message"), [(60, "could not be removed"), (0, "unreachable")])
def test_a_network_that_stays_is_an_error(
    machine: Machine, monkeypatch: pytest.MonkeyPatch, seconds: int, message: str
) -> None:
    monkeypatch.setattr(windows_reset, "PAUSE_SECONDS", 0)
    monkeypatch.setattr(windows_reset, "RECONNECT_SECONDS", seconds)
    machine.networks, machine.faults.stuck_network = ["flannel.4096"], 99
    with pytest.raises(KubeopsError, match=message):
        Connection(machine).remove_network()


@pytest.mark.parametrize(
    ("script", "message"),
    [
        ("# kubeops.cluster: directories\nforeach ($path in {", "ParserError"),
        ("$value = $null ?? 1", "PowerShell 5.1 has no operator"),
        ("New-NetFirewalRule -Name x", "is not recognized"),
        ("Move-Item -LiteralPath C:\\a -Target C:\\b", "parameter name 'Target'"),
        ("$text = icacls.exe C:\\Windows /grant 'Admins:F'; if ($LASTEXITCODE) { throw $text }", "No mapping"),
        ("Register-ScheduledTask -TaskName x -Action a -Trigger t -User SYSTEMS", "No mapping"),
    ],
)
def test_invalid_scripts_fail(script: str, message: str) -> None:
    with pytest.raises(FailureError, match=message):
        powershell.run_script(Machine(), script, {})
