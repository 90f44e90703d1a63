# SPDX-License-Identifier: GPL-3.0-or-later
"""The input of Zensical. `make docs` fails on its warnings."""

from pathlib import Path

import pytest

from tools.docs import site


def pages_in(navigation):
    for entry in navigation:
        (value,) = entry.values()
        yield from [value] if isinstance(value, str) else pages_in(value)


def test_each_page_is_listed_once_and_internals_come_last():
    pages = {path for path in site.site_files() if path.suffix == ".md" and path.name != "index.md"}
    order = list(pages_in(site.navigation(pages)))
    assert sorted(order) == sorted(map(str, pages))
    some = ["README.md", "docs/upgrades.md", "docs/modules/cert_check.md", "docs/internal.md"]
    assert [page for page in order if page in some] == some


def test_a_linked_source_file_is_published_as_text():
    files, page = {}, Path("docs/new.md")
    site.add_page(page, "[a](../galaxy.yml) `[b](../Makefile)`", files)
    assert files.pop(page) == b"[a](../galaxy.yml.txt) `[b](../Makefile)`\n"
    assert list(files) == [Path("galaxy.yml.txt")]


@pytest.mark.parametrize(
    ("github", "expected"),
    [
        ("1. a\n   ```\n   - b\n     c\n   ```\n2. d\n", "\n1. a\n    ```\n    - b\n      c\n    ```\n\n2. d\n"),
        ("- a\n\n```\n- b\n  c\n```\n", "\n- a\n\n```\n- b\n  c\n```\n"),
        ("| `a \\| b` | c \\| d |\n", "| `a | b` | c \\| d |\n"),
    ],
)
def test_code_keeps_its_meaning(github, expected):
    assert site.python_markdown(github) == expected
