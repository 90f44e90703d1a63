# SPDX-License-Identifier: GPL-3.0-or-later
"""ansible-builder accepts the definition of the image for jobs, and puts the collection into it."""

from __future__ import annotations

import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tools import paths

DEFINITION = Path("extensions/patterns/kubernetes_clusters/execution_environments/execution-environment.yml")
BUILDER = Path(sys.executable).with_name("ansible-builder")


@pytest.mark.skipif(not BUILDER.exists(), reason="ansible-builder is not installed")
def test_the_image_gets_the_collection(tmp_path: Path) -> None:
    artifact = tmp_path / ".build/artifact/kubeops-cluster-1.2.3.tar.gz"
    for directory in (artifact.parent, (tmp_path / DEFINITION).parent):
        directory.mkdir(parents=True)
    artifact.write_bytes(b"")
    shutil.copy(paths.ROOT / DEFINITION, tmp_path / DEFINITION)
    context = tmp_path / "context"
    argv = [str(BUILDER), "create", "--file", str(tmp_path / DEFINITION), "--context", str(context)]
    made = subprocess.run([*argv, "--output-filename", "Containerfile"], capture_output=True, text=True, check=False)
    assert made.returncode == 0, made.stdout + made.stderr
    assert (context / "_build/collection" / artifact.name).exists()
    steps = (context / "Containerfile").read_text()
    assert "pywinrm" in (context / "_build/requirements.txt").read_text()
    assert steps.index("COPY _build/collection") < steps.index("ansible-galaxy collection install")
