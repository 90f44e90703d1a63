# SPDX-License-Identifier: GPL-3.0-or-later
"""Many questions in one call."""

from __future__ import annotations

import shutil
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._modules import node_compare

from tests.ansible_module import run


def compare(*parts: dict[str, Any]) -> dict[str, Any]:
    return run("node_compare", {"parts": list(parts)})


def files(name: str, path: Path, content: str) -> dict[str, Any]:
    wanted = {"path": str(path), "content": content, "mode": f"0{path.stat().st_mode & 0o777:o}"}
    return {"name": name, "module": "managed_files", "options": {"files": [wanted]}}


def test_every_part_answers_and_nothing_changes(tmp_path: Path) -> None:
    file = tmp_path / "file"
    file.write_text("old")
    found = compare(files("same", file, "old"), files("other", file, "new"))
    assert found["differs"] == ["other"]
    assert found["parts"]["other"]["plan"][0]["target"] == str(file)
    assert "diff" not in found["parts"]["other"]
    assert file.read_text() == "old"


def test_an_error_is_the_answer_of_its_part(tmp_path: Path) -> None:
    file = tmp_path / "file"
    file.write_text("old")
    relative = {"name": "bad", "module": "managed_files", "options": {"files": [{"path": "/", "content": "x"}]}}
    found = compare(relative, files("same", file, "old"))
    assert found["parts"]["bad"]["failed"] and found["parts"]["bad"]["msg"]
    assert not found["parts"]["same"]["changed"]


@pytest.mark.skipif(shutil.which("apt-get") is None, reason="no apt on this machine")
def test_packages_are_compared_without_asking_a_repository() -> None:
    """Proxies lead nowhere."""
    proxies = dict.fromkeys(("http_proxy", "https_proxy"), "http://127.0.0.1:9")
    parts = [
        {"name": name, "module": "packages", "options": {"packages": [{"name": name}], "proxies": proxies}}
        for name in ("dpkg", "kubeops-missing")
    ]
    found = compare(*parts)
    assert found["differs"] == ["kubeops-missing"]
    assert found["parts"]["kubeops-missing"]["plan"][-1]["reason"] == "is not installed"


def test_wrong_options_are_our_mistake() -> None:
    found = compare({"name": "kernel", "module": "node_settings", "options": {"swop": "off"}})
    assert found["failed"] and "the options of kernel are wrong" in found["msg"]


def test_nodes_get_the_code_of_every_module_that_can_be_asked() -> None:
    sent = {vars(code)["__name__"].rpartition(".")[2]: vars(code) for code in node_compare.sent_along()}
    assert sorted(sent) == sorted(node_compare.MODULES)
    assert all({"OPTIONS", "run"} <= set(names) for names in sent.values())
