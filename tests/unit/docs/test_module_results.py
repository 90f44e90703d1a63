# SPDX-License-Identifier: GPL-3.0-or-later
"""version_skew's example and results. The modules that need a node are in tests/e2e/test_module_examples.py."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from tests import module_docs

MODULE = "kubeops.cluster.version_skew"
OLD = {"name": "cp1", "control_plane": True, "components": {"kube-apiserver": "1.33.4", "etcd": "3.5.21"}}
AHEAD = {"name": "w1", "components": {"kubelet": "1.34.3"}}


@pytest.fixture(scope="module")
def results(tmp_path_factory: pytest.TempPathFactory) -> list[dict[str, Any]]:
    """Of the example, a violated rule, a path with an etcd patch release, a downgrade, and no nodes."""
    others = [
        {"observed": {"nodes": [OLD, AHEAD]}},
        {"observed": {"nodes": [OLD]}, "target": "1.34.3"},
        {"observed": {"nodes": [OLD]}, "target": "1.32.1"},
        {"observed": {"nodes": []}},
    ]
    directory: Path = tmp_path_factory.mktemp("version_skew")
    tasks = [*module_docs.examples("version_skew"), *({MODULE: options} for options in others)]
    (directory / "hosts.yml").write_text("all: {}\n")
    return module_docs.run(tasks, str(directory / "hosts.yml"), "localhost", directory)


def test_the_example_plans_one_upgrade(results: list[dict[str, Any]]):
    assert not results[0]["failed"]
    assert [(hop["from"], hop["to"]) for hop in results[0]["road"]["hops"]] == [("1.35.6", "1.36.3")]


def test_results_are_as_documented(results: list[dict[str, Any]]):
    assert [module_docs.mismatches("version_skew", result) for result in results] == [[]] * 5
    assert results[1]["rule"].startswith("skew.")
    assert results[3]["road"]["hops"] == []


def test_a_result_that_differs_from_the_documentation_is_noticed(results: list[dict[str, Any]]):
    verdict = {**results[0]["verdicts"][0], "title": 1, "source": None, "extra": ""}
    del verdict["reason"]
    assert module_docs.mismatches("version_skew", {**results[0], "verdicts": [verdict]}) == [
        "verdicts[].extra is not documented",
        "verdicts[].reason is not returned",
        "verdicts[].source is null",
        "verdicts[].title is int, not str",
    ]
