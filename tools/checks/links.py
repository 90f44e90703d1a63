# SPDX-License-Identifier: GPL-3.0-or-later
"""Every relative link in a Markdown page leads to a file, and to a heading where it names one.

Messages, option descriptions and comments that name a page as ``docs/NAME.md`` are checked too.
"""

from __future__ import annotations

import re
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path

from tools import paths
from tools.checks.report import report

LINK = re.compile(r"\]\((?P<target>[^()\s]+)\)")
HEADING = re.compile(r"^#+ +(?P<title>.+?) *#*$", re.MULTILINE)
CODE = re.compile(r"^(?P<fence>```+|~~~+).*?^(?P=fence)|`[^`\n]+`", re.MULTILINE | re.DOTALL)
ELSEWHERE = re.compile(r"[a-z][a-z0-9+.-]*:|//", re.IGNORECASE)
# A page as the product's own texts name it; a longer path or a URL that ends the same way is something else.
MENTION = re.compile(r"(?<![\w./-])(docs/(?:details/)?\w+\.md)\b(?:#([\w-]+))?")
SPEAKING_FOLDERS = ("plugins", "roles", "playbooks", "inventory")


def anchors(page: str) -> set[str]:
    """What a link can put behind ``#``, as GitHub makes it from the headings."""
    found: set[str] = set()
    for match in HEADING.finditer(re.sub(r"^```.*?^```", "", page, flags=re.MULTILINE | re.DOTALL)):
        kept = re.sub(r"[^\w\- ]", "", match["title"].lower())
        slug = kept.replace(" ", "-")
        number = sum(1 for anchor in found if re.fullmatch(re.escape(slug) + r"(-\d+)?", anchor))
        found.add(f"{slug}-{number}" if number else slug)
    return found


def broken_links(root: Path, page: Path) -> Iterator[str]:
    """Links of one page that lead nowhere."""
    text = (root / page).read_text(encoding="utf-8")
    for match in LINK.finditer(CODE.sub("", text)):
        if ELSEWHERE.match(match["target"]):
            continue
        name, __, anchor = match["target"].partition("#")
        target = (root / page.parent / name) if name else root / page
        if not target.exists():
            yield f"{page}: {match['target']} does not exist"
        elif anchor and anchor not in anchors(target.read_text(encoding="utf-8")):
            yield f"{page}: {match['target']}: there is no such heading"


def missing_pages(root: Path, file: Path) -> Iterator[str]:
    """Pages and headings that a file of the product names and that do not exist."""
    text = (root / file).read_text(encoding="utf-8", errors="replace")
    for name, anchor in MENTION.findall(text):
        if not (root / name).is_file():
            yield f"{file}: {name} does not exist"
        elif anchor and anchor not in anchors((root / name).read_text(encoding="utf-8")):
            yield f"{file}: {name}#{anchor}: there is no such heading"


def findings(root: Path, files: Iterable[Path]) -> Iterator[str]:
    """Everything that is wrong in these files, whose paths are relative to the root."""
    for file in files:
        if file.suffix == ".md":
            yield from broken_links(root, file)
        if file.parts[0] in SPEAKING_FOLDERS:
            yield from missing_pages(root, file)


def main() -> int:
    files = paths.collection_files()
    return report(findings(paths.ROOT, files), f"{sum(file.suffix == '.md' for file in files)} pages")


if __name__ == "__main__":
    sys.exit(main())
