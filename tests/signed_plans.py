# SPDX-License-Identifier: GPL-3.0-or-later
"""alice approves what bob runs."""

from __future__ import annotations

import subprocess
from pathlib import Path


def approvers(directory: Path) -> dict[str, object]:
    """Create alice's key, and return the variables that require her approval."""
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", directory / "alice"], check=True)
    (directory / "approvers").write_text(f"alice {(directory / 'alice.pub').read_text()}")
    return {"kubeops_approvers": str(directory / "approvers"), "kubeops_run_by": "bob"}


def sign(plan: Path, approvers_file: object) -> None:
    key = Path(str(approvers_file)).with_name("alice")
    subprocess.run(["ssh-keygen", "-q", "-Y", "sign", "-n", "kubeops-plan", "-f", key, plan], check=True)
