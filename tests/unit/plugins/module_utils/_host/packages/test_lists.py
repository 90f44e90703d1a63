# SPDX-License-Identifier: GPL-3.0-or-later
"""Package lists of which one is unreadable, with a real apt and recorded dnf output."""

from __future__ import annotations

import hashlib
import shutil
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._host.packages import lists
from ansible_collections.kubeops.cluster.plugins.module_utils._host.packages.repositories import Repository

from tests.package_repository import Keys

# As dnf 4.14 says it, with skip_if_unavailable and without.
SKIPPED = """\
Errors during downloading metadata for repository 'kubeops-kubernetes':
  - Curl error (7): Couldn't connect to server for http://127.0.0.1:9/x/repodata/repomd.xml
Error: Failed to download metadata for repo 'kubeops-kubernetes': Cannot download repomd.xml: All mirrors were tried
Ignoring repositories: kubeops-kubernetes
"""
STOPPED = "Error: Failed to download metadata for repo 'baseos': Cannot download repomd.xml: All mirrors were tried\n"


@pytest.fixture
def repository(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Repository:
    """An apt with directories of its own, and two repositories, of which one is unsigned."""
    for directory in ("etc/sources.list.d", "etc/preferences.d", "lists/partial", "cache", "good", "bad"):
        (tmp_path / directory).mkdir(parents=True)
    keys = Keys(tmp_path / "k")
    keys.home.mkdir()
    keys.make("good")
    (tmp_path / "good.asc").write_text(keys.public("good"))
    release = f"Date: Sat, 01 Aug 2026 00:00:00 UTC\nSHA256:\n {hashlib.sha256(b'').hexdigest()} 0 Packages\n"
    for name, text in (("good", keys.clearsign("good", release)), ("bad", release)):
        (tmp_path / name / "Packages").touch()
        (tmp_path / name / "InRelease").write_text(text)
        source = f"Types: deb\nURIs: file:{tmp_path}/{name}/\nSuites: /\nSigned-By: {tmp_path}/good.asc\n"
        (tmp_path / f"etc/sources.list.d/kubeops-{name}.sources").write_text(source)
    (tmp_path / "apt.conf").write_text(
        f'Dir::Etc "{tmp_path}/etc"; Dir::State::Lists "{tmp_path}/lists"; Dir::Cache "{tmp_path}/cache";'
        'APT::Sandbox::User "root";'
    )
    monkeypatch.setenv("APT_CONFIG", str(tmp_path / "apt.conf"))
    return Repository("kubeops-bad", f"file:{tmp_path}/bad/", "")


@pytest.mark.skipif(shutil.which("apt-get") is None, reason="no apt on this machine")
def test_with_apt(repository: Repository, tmp_path: Path) -> None:
    failed = lists.read(Runner(Programs()), [repository], needed=[])
    assert f"{tmp_path}/bad" in failed and f"{tmp_path}/good" not in failed
    assert [path.name for path in (tmp_path / "lists").glob("*_good_InRelease")], "the other list was read"
    with pytest.raises(KubeopsError, match="bad/ cannot be read"):
        lists.read(Runner(Programs()), [repository], needed=["kubeops-bad"])
    shutil.rmtree(tmp_path / "etc/sources.list.d")
    assert lists.read(Runner(Programs()), [repository], needed=["kubeops-bad"]) == ""


@pytest.mark.parametrize(
    ("code", "said", "needed", "failed"),
    [(0, SKIPPED, (), True), (0, SKIPPED, ("kubeops-kubernetes",), True), (1, STOPPED, (), True), (0, "", (), False)],
)
def test_with_dnf(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, code: int, said: str, needed: tuple[str, ...], failed: bool
) -> None:
    (tmp_path / "said").write_text(said)
    program = tmp_path / "dnf"
    program.write_text(
        f'#!/bin/sh\ntest "$*" = "--setopt=kubeops-kubernetes.skip_if_unavailable=1 makecache" || exit 9\n'
        f"cat {tmp_path}/said >&2\nexit {code}\n"
    )
    program.chmod(0o755)
    runner = Runner(Programs())
    monkeypatch.setattr(runner, "which", lambda name: str(program) if name == "dnf" else None)
    repository = Repository("kubeops-kubernetes", "http://127.0.0.1:9/x/", "")
    if needed:
        with pytest.raises(KubeopsError, match="Curl error"):
            lists.read(runner, [repository], needed)
    else:
        assert bool(lists.read(runner, [repository], needed)) == failed


# From https://github.com/kubernetes/release/issues/3869
V3 = """\
Err:4 https://pkgs.k8s.io/core:/stable:/v1.32/deb  InRelease
  Sub-process /usr/bin/sqv returned an error code (1), error message is: Error: Policy rejected packet type  \
Caused by:     Signature Packet v3 is not considered secure since 2021-02-01T00:00:00Z
Err:5 https://pkgs.k8s.io/core:/stable:/v1.37/deb  InRelease
  Connection failed
"""


@pytest.mark.parametrize(("minor", "advice"), [("1.32", "no key can help"), ("1.37", "can reach the repository")])
def test_no_key_is_advised_for_a_rejected_format(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, minor: str, advice: str
) -> None:
    program = tmp_path / "apt-get"
    program.write_text(f"#!/bin/sh\ncat <<'END'\n{V3}END\nexit 100\n")
    program.chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:/usr/bin:/bin")
    repository = Repository("kubeops-kubernetes", f"https://pkgs.k8s.io/core:/stable:/v{minor}/deb/", "")
    with pytest.raises(KubeopsError, match=advice):
        lists.read(Runner(Programs()), [repository], needed=[repository.name])
