# SPDX-License-Identifier: GPL-3.0-or-later
"""Code that exists once is not copied: other files call it."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml

ROOT = Path(__file__).parents[3]
PLUGINS = ROOT / "plugins"


@pytest.mark.parametrize(
    ("pattern", "allowed"),
    [
        pytest.param(
            r'"systemctl",\s+(verb|"(re)?start"|"stop"),\s+("kubelet|KUBELET)',
            {"module_utils/_kubeadm/kubelet_unit.py"},
            id="kubelet unit",
        ),
        # It says why it cannot use module_utils/_kube/api.py.
        pytest.param(r'\[\s*"kubectl",', {"module_utils/_kube/apply/kubectl.py"}, id="API client"),
        pytest.param(r'\[\s*"crictl",', set(), id="CRI client"),
        # One client each for the API server and for etcd.
        pytest.param(
            r"KeptConnection\(", {"module_utils/_kube/api.py", "module_utils/_etcd/gateway.py"}, id="kept connection"
        ),
        pytest.param(r"(?<!def )\bretried\(", {"module_utils/_kube/api.py"}, id="retry after throttling"),
        # The others pad a netlink attribute and a stopwatch.
        pytest.param(
            r"\.[lr]just\b|:[<>^](\d+|\{[^{}]+\})\}",
            {
                "module_utils/_core/columns.py",
                "module_utils/_host/firewall/netlink.py",
                "plugin_utils/_output/progress/run.py",
            },
            id="table",
        ),
        # Refused and Cause say why they are not a Finding. A Failure is a failed task in a report.
        pytest.param(
            r"(?m)^    rule: str.*\n(    \w.*\n)*    fix: (str|Fix)|^    fix: str.*\n(    \w.*\n)*    rule: str",
            {
                "module_utils/_core/finding.py",
                "module_utils/_core/plan.py",
                "plugin_utils/_output/report/state.py",
                "plugin_utils/_rules/diagnosis/model.py",
            },
            id="finding",
        ),
    ],
)
def test_only_these_files_implement_it(pattern: str, allowed: set[str]) -> None:
    found = [path for path in PLUGINS.rglob("*.py") if re.search(pattern, path.read_text(encoding="utf-8"))]
    assert {str(path.relative_to(PLUGINS)) for path in found} == allowed


def test_no_task_runs_kubectl_or_crictl() -> None:
    tasks = [*ROOT.glob("roles/*/tasks/**/*.yml"), *ROOT.glob("playbooks/**/*.yml")]
    commands = [(path, text) for path in tasks for text in _commands(yaml.safe_load(path.read_text(encoding="utf-8")))]
    assert commands and not [path for path, text in commands if re.search(r"\b(kube|cri)ctl\b", text)]


def _commands(found: object) -> Iterator[str]:
    """The text of every task that runs a command."""
    if isinstance(found, dict) and any(str(key).rpartition(".")[2] in ("command", "shell", "raw") for key in found):
        yield str(found)
    elif isinstance(found, (dict, list)):
        for inner in found.values() if isinstance(found, dict) else found:
            yield from _commands(inner)
