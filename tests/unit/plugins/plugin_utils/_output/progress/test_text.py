# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._output.progress import text


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        ("\x1b[31mred\x1b[0m\x1b[2J", "red"),
        ("\x1b]0;title\x07a\x07b", "ab"),
        ("50 %\r100 %\r\ndone\n", "50 %100 %\ndone"),
        ("column\tcolumn", "column\tcolumn"),
        ("\x9b2Jü 节点", "2Jü 节点"),
    ],
)
def test_harmless(given: str, expected: str) -> None:
    assert text.harmless(given) == expected


@pytest.mark.parametrize(
    ("given", "columns", "expected"),
    [
        ("write a file", 12, "write a file"),
        ("write a file", 11, "write a..."),
        ("two\nlines", 20, "two lines"),
        ("节点节点", 8, "节点节点"),
        ("节点节点", 7, "节点..."),
        ("e\u0301e\u0301", 2, "e\u0301e\u0301"),
        ("long", 2, ".."),
        ("long", -1, ""),
    ],
)
def test_cut(given: str, columns: int, expected: str) -> None:
    assert text.cut(given, columns) == expected
    assert text.width(expected) <= max(columns, 0)


def test_numbers() -> None:
    assert text.in_order(["w10", "cp1", "w2", "10.0.0.1", "9.0.0.1"]) == ["9.0.0.1", "10.0.0.1", "cp1", "w2", "w10"]
