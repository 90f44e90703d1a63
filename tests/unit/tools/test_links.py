# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

from pathlib import Path

import pytest

from tools.checks import links

PAGE = """\
# First page
## What `--check` can't foresee
```text
# no heading
```
## Same
## Same
"""


def test_anchors_are_those_of_github():
    assert links.anchors(PAGE) == {"first-page", "what---check-cant-foresee", "same", "same-1"}


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("[a](other.md), [b](other.md#same-1), [c](#here), [d](https://example.com/x.md)\n# Here", []),
        ("[a](gone.md)", ["docs/page.md: gone.md does not exist"]),
        ("[a](other.md#nowhere)", ["docs/page.md: other.md#nowhere: there is no such heading"]),
        ("[a](#nowhere)", ["docs/page.md: #nowhere: there is no such heading"]),
        ("`[a](gone.md)`\n```\n[b](gone.md)\n```\n[c](gone2.md)", ["docs/page.md: gone2.md does not exist"]),
    ],
)
def test_links_of_a_page(tmp_path: Path, text: str, expected: list[str]):
    (tmp_path / "docs").mkdir()
    (tmp_path / "docs" / "other.md").write_text(PAGE)
    (tmp_path / "docs" / "page.md").write_text(text)
    assert list(links.findings(tmp_path, [Path("docs/page.md")])) == expected


def test_messages_name_pages_that_exist(tmp_path: Path):
    (tmp_path / "plugins").mkdir()
    (tmp_path / "docs").mkdir()
    (tmp_path / "docs" / "variables.md").write_text("")
    message = 'fix="docs/variables.md, docs/gone.md, https://example.com/docs/other.md"'
    (tmp_path / "plugins" / "rules.py").write_text(message)
    found = list(links.findings(tmp_path, [Path("plugins/rules.py")]))
    assert found == ["plugins/rules.py: docs/gone.md does not exist"]


def test_messages_name_headings_that_exist(tmp_path: Path):
    (tmp_path / "plugins").mkdir()
    (tmp_path / "docs/details").mkdir(parents=True)
    (tmp_path / "docs/details/nodes.md").write_text(PAGE)
    (tmp_path / "plugins/rules.py").write_text("docs/details/nodes.md#same, docs/details/nodes.md#gone")
    found = list(links.findings(tmp_path, [Path("plugins/rules.py")]))
    assert found == ["plugins/rules.py: docs/details/nodes.md#gone: there is no such heading"]
