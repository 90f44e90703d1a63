# SPDX-License-Identifier: GPL-3.0-or-later
"""Retired and broken package sources: what the plan says, and what a real apt makes of the fix."""

from __future__ import annotations

import shutil
import subprocess
import sys
from datetime import datetime, timezone
from functools import partial
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._host.packages import retired, sources, survey
from ansible_collections.kubeops.cluster.plugins.module_utils._version.verdict import Verdict
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.upgrade import installed

GOOGLE = "https://packages.cloud.google.com"
OLD = "https://apt.kubernetes.io/ kubernetes-xenial main"
NEW = "https://pkgs.k8s.io/core:/stable:/v1.29/deb/"
OTHER = "deb https://example.invalid/debian stable main\n"
STANZA = "Types: deb\nURIs: {}\nSuites: {}\nComponents: main\n"

NEEDS_APT = pytest.mark.skipif(shutil.which("apt-get") is None, reason="no apt on this machine")


@pytest.fixture
def parts(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The directory sources.list.d of an apt that reads nothing else."""
    (tmp_path / "sources.list.d").mkdir()
    (tmp_path / "apt.conf").write_text(f'Dir::Etc "{tmp_path}"; Dir::Cache "{tmp_path}"; Dir::State "{tmp_path}";')
    monkeypatch.setenv("APT_CONFIG", str(tmp_path / "apt.conf"))
    monkeypatch.setattr(retired, "write_atomic", partial(retired.write_atomic, backup_root=str(tmp_path / "kept")))
    return tmp_path / "sources.list.d"


def gate(parts: Path) -> Verdict:
    seen = survey.of_node(Runner(Programs()), datetime.now(timezone.utc), str(parts))
    return installed.gates({"n1": {"packages": seen}})[-1]


@NEEDS_APT
@pytest.mark.parametrize("ending", ["\n", "\r\n"])
@pytest.mark.parametrize(
    ("name", "gone", "stays"),
    [
        ("../sources.list", f"deb [signed-by=/k.gpg] {OLD} # caf\xe9\n", OTHER),
        ("k.list", f"deb [signed-by=/a.gpg] {OLD}\n  deb-src [signed-by=/b.gpg] {OLD}\n", OTHER),
        ("google.list", f"deb {GOOGLE}/apt/ kubernetes-xenial main\n", f"deb {GOOGLE}/apt cloud-sdk main\n"),
        (
            "k.sources",
            "# old\n" + STANZA.format("http://apt.kubernetes.io", "kubernetes-xenial") + "\n",
            STANZA.format(f"{GOOGLE}/apt", "cloud-sdk"),
        ),
    ],
)
def test_a_retired_source_is_disabled(parts: Path, name: str, gone: str, stays: str, ending: str) -> None:
    file, text = parts / name, (gone + stays).replace("\n", ending).encode("latin-1")
    file.write_bytes(text)
    file.chmod(0o640)
    assert gate(parts).status == "warning"
    retired.apply(retired.plan(sources.of_apt(str(parts))))
    targets = subprocess.run(survey.PARSE, capture_output=True, text=True, check=True).stdout
    assert "kubernetes-xenial" not in targets and "Packages" in targets
    assert file.read_bytes().endswith(stays.replace("\n", ending).encode()) and file.stat().st_mode & 0o777 == 0o640
    assert [kept.read_bytes() for kept in (parts.parent / "kept").rglob("*Z")] == [text]
    assert gate(parts).status == "ok"


@pytest.mark.parametrize(
    ("name", "text", "found"),
    [
        ("k.list", f"# deb {OLD}\n", False),
        ("k.list.bak", f"deb {OLD}\n", False),
        ("k.list", "deb https://mirror.invalid/kubernetes/apt kubernetes-xenial main\n", False),
        ("k.list", "deb https://apt.kubernetes.io.example.invalid/ kubernetes-xenial main\n", False),
        ("k.sources", STANZA.format(f"{GOOGLE}/apt", "cloud-sdk kubernetes-xenial"), False),
        ("k.repo", "[k]\nbaseurl = http://yum.kubernetes.io/repos/kubernetes-el7-x86_64\n", True),
        ("k.repo", f"[k]\r\nbaseurl={GOOGLE}/yum/repos/kubernetes-el7-$basearch\r\nenabled=1\r\n", True),
        ("k.repo", f"[k]\nbaseurl={GOOGLE}/yum/repos/kubernetes-el7-x86_64\nenabled=0\n", False),
        ("k.repo", f"[sdk]\nbaseurl={GOOGLE}/yum/repos/cloud-sdk-el9-x86_64\n[base]\nmirrorlist=https://m\n", False),
    ],
)
def test_what_is_retired(parts: Path, name: str, text: str, found: bool) -> None:
    (parts / name).write_text(text)
    assert retired.plan([*sources.of_apt(str(parts)), *sources.of_dnf(str(parts))]).changed == found


@NEEDS_APT
@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("x.list", f"{OTHER}deb https://me:secret@example.invalid/broken\n"),
        ("x.list", f"{OTHER}<html>\n"),
        ("x.list", f"deb [signed-by=/a.gpg] {NEW} /\ndeb [signed-by=/b.gpg] {NEW} /\n{OTHER}"),
        (
            "x.list",
            OTHER.replace("deb ", "deb [signed-by=/a.gpg] ", 1) + OTHER.replace("deb ", "deb [signed-by=/b] ", 1),
        ),
        ("x.sources", "\n".join(f"{STANZA.format('https://example.invalid', 's')}Signed-By: /{k}\n" for k in "ab")),
    ],
    ids=["malformed", "not a source", "two keys", "two keys for a suite", "two keys in stanzas"],
)
def test_a_source_that_stops_apt_is_refused_with_a_command(parts: Path, name: str, text: str) -> None:
    (parts / name).write_text(text)
    (finding,) = gate(parts).findings
    assert finding.level == "error" and "secret" not in finding.message
    subprocess.run(["sh", "-c", finding.fix.partition("on the node: ")[2]], check=True)
    assert gate(parts).status == "ok" and len(sources.of_apt(str(parts))) >= 1


@NEEDS_APT
def test_an_interrupted_dpkg_is_told_from_a_running_one(tmp_path: Path) -> None:
    journal = tmp_path / "updates"
    journal.mkdir()
    (tmp_path / "status").touch()
    (journal / "0000").touch()
    holder = "import fcntl, sys; lock = open('lock', 'w'); fcntl.lockf(lock, fcntl.LOCK_EX); print(); sys.stdin.read()"
    argv = [sys.executable, "-uc", holder]
    with subprocess.Popen(argv, cwd=tmp_path, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as running:
        assert running.stdout and running.stdout.readline()
        assert not survey.interrupted(str(journal))
    assert survey.interrupted(str(journal))
    fix = ["dpkg", f"--admindir={tmp_path}", "--log=/dev/null", "--force-not-root,bad-path", "--configure", "--pending"]
    subprocess.run(fix, check=True)
    assert not survey.interrupted(str(journal))


@pytest.mark.parametrize(
    ("now", "target", "minor"),
    [("1.29.4", "1.34.3", "1.30"), ("1.34.1", "v1.34.3", "1.34"), ("1.34.3", "1.34.3", ""), ("", "1.34.3", "1.34")],
)
def test_the_repository_whose_key_is_checked(now: str, target: str, minor: str) -> None:
    found = survey.first_repository("https://mirror.invalid", now, target, "/key")
    assert (found.url if found else "") == (minor and f"https://mirror.invalid/v{minor}/deb/")


@NEEDS_APT
def test_a_conflict_with_the_managed_source_is_no_obstacle(parts: Path) -> None:
    """The upgrade removes that source."""
    (parts / "kubernetes.list").write_text(f"deb [signed-by=/a.gpg] {NEW} /\n")
    (parts / "kubeops-kubernetes.sources").write_text(f"Types: deb\nURIs: {NEW}\nSuites: /\nSigned-By: /b.asc\n")
    assert subprocess.run(survey.PARSE, capture_output=True, check=False).returncode != 0
    assert gate(parts).status == "ok"


PAGE = "<!doctype html>\n<html>\n<head><title>Not found</title></head>\n</html>\n"
GOOD, NO_SUITE = STANZA.format("https://example.invalid/debian", "stable"), f"Types: deb\nURIs: {NEW}\n"


@NEEDS_APT
@pytest.mark.parametrize(
    "broken",
    [
        {"nvidia-container-toolkit.list": PAGE},
        {"page.sources": PAGE},
        {"../sources.list": PAGE, "b.list": "404: Not Found"},
        {"a.list": PAGE, "b.list": f"deb [signed-by=/a.gpg] {NEW} /\ndeb [signed-by=/b.gpg] {NEW} /\n"},
        {"good.list": f"echo\n{OTHER}deb https://example.invalid/short\nsudo tee\n"},
        {"good.list": "", "a.sources": f"{GOOD}\n{NO_SUITE}"},
        {"good.list": "", "a.sources": f"# a\n\n\n{NO_SUITE}\n# b\n\n{GOOD}\n{NO_SUITE}\n{NO_SUITE}# c"},
        {"good.list": "", "a.sources": f"{GOOD}\n{NO_SUITE}".replace("\n", "\r\n")},
        {"good.list": "", "a.sources": f"Enabled: no\n{GOOD}\nURIs: {NEW}\n\n{GOOD}\nTypes: rpm\nURIs: {NEW}\n"},
        {"good.list": "", "a.sources": f"{GOOD}\n{PAGE}"},
        {"good.list": "", "a.sources": f"{PAGE}\n{GOOD}"},
        {"good.list": "", "a.sources": f"{GOOD}\ndeb {NEW} /\n"},
        {"good.list": "", "a.sources": f"{NO_SUITE} \nComponents: b\n\n{GOOD}"},
        {"b.list": '{"message": "Not Found"}\n', "c.list": "-----BEGIN PGP PUBLIC KEY BLOCK-----\n\nmQEN\n"},
    ],
)
def test_one_command_makes_apt_work_and_keeps_valid_sources(parts: Path, broken: dict[str, str]) -> None:
    parts.with_name("apt.conf.d").mkdir()
    for name, text in {"good.list": OTHER, **broken}.items():
        (parts / name).write_text(text)
    (finding,) = gate(parts).findings
    subprocess.run(["sh", "-c", finding.fix.partition("on the node: ")[2]], check=True)
    done = subprocess.run(survey.PARSE, capture_output=True, text=True, check=False)
    assert (done.returncode, done.stderr) == (0, "")
    assert "example.invalid/debian" in done.stdout
