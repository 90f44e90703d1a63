# SPDX-License-Identifier: GPL-3.0-or-later
"""The arguments that apt gets, and what they allow it to change."""

from __future__ import annotations

import fcntl
import shutil
import subprocess
import threading
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._host.packages import apt
from ansible_collections.kubeops.cluster.plugins.module_utils._host.packages.model import Package, Seen, Wanted

HELD = "--allow-change-held-packages"


@pytest.mark.parametrize(
    ("package", "replace", "held", "options"),
    [
        (Package("chrony"), "nothing", (), []),
        (Package("chrony"), "nothing", ("linux",), ["--option=DPkg::Post-Invoke::=apt-mark hold linux"]),
        (Package("linux"), "nothing", ("linux",), [HELD, "--option=DPkg::Post-Invoke::=apt-mark hold linux"]),
        (Package("containerd", "2.1.4"), "any", (), ["--allow-downgrades", HELD]),
        (Package("kubelet", "1.36.3", downloaded=True), "older", (), ["--download-only"]),
    ],
    ids=["nothing held", "something else held", "itself held", "another version", "download"],
)
def test_what_apt_may_change(package: Package, replace: str, held: tuple[str, ...], options: list[str]) -> None:
    """apt restores the holds itself, because the run may be interrupted."""
    seen = Seen(dict.fromkeys(held, "1"), frozenset(held))
    assert apt.arguments([package], Wanted((package,), replace=replace), seen) == options


@pytest.mark.skipif(not shutil.which("apt-get"), reason="no apt on this machine")
@pytest.mark.parametrize(
    ("command", "lock"),
    [
        ("apt-get -oDir::Cache={0} -oDir::Cache::archives={0} -oDir::State={0} -oDPkg::Lock::Timeout=9 clean", "lock"),
        ("dpkg --admindir={0} --force-not-root --log=/dev/null --set-selections", "lock-frontend"),
    ],
    ids=["downloads", "holds"],
)
def test_a_lock_is_waited_for(command: str, lock: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    runner, argv = Runner(Programs()), command.format(tmp_path).split()
    for name in ("partial", "updates", "lists/partial"):
        (tmp_path / name).mkdir(parents=True)
    with (tmp_path / lock).open("w") as file:
        fcntl.lockf(file, fcntl.LOCK_EX)
        monkeypatch.setattr(apt, "LOCK_SECONDS", 0)
        with pytest.raises(KubeopsError, match="another process has locked"):
            apt.run(runner, argv)
        monkeypatch.undo()
        threading.Timer(0.3, fcntl.lockf, (file, fcntl.LOCK_UN)).start()
        assert apt.run(runner, argv).rc == 0


def test_services_of_others_start(tmp_path: Path) -> None:
    """Only apt calls with the variable are blocked from starting services. An earlier policy file is restored."""
    policy, own = tmp_path / "policy-rc.d", "#!/bin/sh\nexit 104\n"
    # As a killed run leaves them.
    policy.write_text(apt.POLICY_TEXT)
    policy.with_name("policy-rc.d.before-kubeops").write_text(own)
    for _run in range(2):
        with apt.no_services(policy):
            codes = [subprocess.run([policy], env=env, check=False).returncode for env in ({}, apt.NO_SERVICES)]
        assert codes == [0, 101]
        assert [path.read_text() for path in tmp_path.iterdir()] == [own]


@pytest.mark.parametrize(
    ("name", "text", "found"),
    [
        ("kubernetes.list", "deb [signed-by=/k] https://h/v1.36/deb/ /", ["/"]),
        ("kubernetes.list", "# deb https://h/v1.36/deb/ /", []),
        ("kubeops-kubernetes.sources", "URIs: https://h/v1.36/deb/\nSuites: /", []),
        ("mirror.list", "deb https://h/v1.36/deb bookworm main", ["bookworm"]),
        ("mirror.sources", "URIs: https://h/v1.36/deb\nSuites: trixie bookworm\n\nSuites: /", ["bookworm"]),
        ("kubernetes.list.save", "deb https://h/v1.36/deb/ /", []),
        ("kubernetes.list", "deb-src https://h/v1.36/deb/ /", []),
        ("kubernetes.list", "deb [ arch=amd64 ] http://me:pw@h/v1.36/deb / # mirror\r", ["/"]),
        ("kubernetes.sources", "URIs: https://h/v1.36/deb/\nSuites: /\nEnabled: no", []),
        ("kubernetes.sources", "uris: https://other\r\n https://h/v1.36/deb/\r\n# old\r\nsuites: /\r", ["/"]),
        ("mirror.list", "deb https://h/v1.36/deb-extra bookworm main", []),
    ],
)
def test_sources_of_others(tmp_path: Path, name: str, text: str, found: list[str]) -> None:
    """Another suite of the same mirror does not replace the requested one."""
    sources = tmp_path / "sources.list.d"
    sources.mkdir()
    (sources / name).write_text(f"{text}\n")
    suites = ("/", "bookworm", "bookworm-backports")
    assert [suite for suite in suites if apt.others_have("https://h/v1.36/deb/", suite, sources)] == found
