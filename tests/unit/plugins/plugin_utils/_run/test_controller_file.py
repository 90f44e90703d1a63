# SPDX-License-Identifier: GPL-3.0-or-later
"""An output file replaces an earlier one of its kind. Anything else is backed up first."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import controller_file

REPORT = '{"cluster": "a", "findings": []}'
METRICS = "# Managed by kubeops.cluster\n# HELP kubeops_drift_changes Changes.\nkubeops_drift_changes 0\n"
CSR = "-----BEGIN CERTIFICATE REQUEST-----\nAAAA\n-----END CERTIFICATE REQUEST-----\n"


@pytest.mark.parametrize(
    ("old", "new", "backed_up"),
    [
        ("", REPORT, False),
        ('{"findings": [1], "cluster": "b"}', REPORT, False),
        ('{"kind": "Config", "users": []}', REPORT, True),
        ("all:\n  hosts:\n", REPORT, True),
        (METRICS.replace("0", "3"), METRICS, False),
        (f"{METRICS}backup_age_seconds 5\n", METRICS, True),
        (CSR.replace("AAAA", "BBBB"), CSR, False),
        (CSR + CSR.replace("CERTIFICATE REQUEST", "PRIVATE KEY"), CSR, True),
    ],
)
def test_only_other_content_is_backed_up(tmp_path: Path, old: str, new: str, backed_up: bool) -> None:
    target, link = tmp_path / "target", tmp_path / "output"
    target.write_text(old)
    target.chmod(0o640)
    link.symlink_to(target)
    controller_file.write_output(link, new)
    assert (link.is_symlink(), target.read_text(), target.stat().st_mode & 0o777) == (True, new, 0o640)
    copies = [path.read_text() for path in (tmp_path / controller_file.BACKUPS).glob("output.*")]
    assert copies == ([old] if backed_up else [])


def test_git_ignores_backups(tmp_path: Path) -> None:
    (tmp_path / "kubeconfig").write_text("secret")
    controller_file.back_up(tmp_path / "kubeconfig")
    subprocess.run(["git", "init", "--quiet"], cwd=tmp_path, check=True)
    assert subprocess.check_output(["git", "status", "--short"], cwd=tmp_path, text=True) == "?? kubeconfig\n"


def test_a_diagnosis_replaces_an_earlier_one_but_no_other_list():
    assert controller_file.same_kind('[{"rule": "a"}]', "[]")
    assert not controller_file.same_kind('[{"name": "mine"}]', "[]")
