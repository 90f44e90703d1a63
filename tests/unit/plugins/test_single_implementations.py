# SPDX-License-Identifier: GPL-3.0-or-later
"""Code that exists once is not copied: other files call it."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

PLUGINS = Path(__file__).parents[3] / "plugins"


@pytest.mark.parametrize(
    ("pattern", "allowed"),
    [
        pytest.param(
            r'"systemctl",\s+(verb|"(re)?start"|"stop"),\s+("kubelet|KUBELET)',
            {"module_utils/_kubeadm/kubelet_unit.py"},
            id="kubelet unit",
        ),
        # Both say why they cannot use module_utils/_kube/api.py.
        pytest.param(
            r'\[\s*"kubectl",', {"module_utils/_kube/apply/kubectl.py", "modules/pod_cidr_info.py"}, id="API client"
        ),
        pytest.param(r'\[\s*"crictl",', set(), id="CRI client"),
    ],
)
def test_only_these_files_run_the_command(pattern: str, allowed: set[str]) -> None:
    found = [path for path in PLUGINS.rglob("*.py") if re.search(pattern, path.read_text(encoding="utf-8"))]
    assert {str(path.relative_to(PLUGINS)) for path in found} == allowed
