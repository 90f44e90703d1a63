# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the documentation site with Zensical, in .build/site.

The pages keep the repository's layout, so their links work in both places. The navigation comes from the README's
table of guides and from the lists in docs/reference.md.
"""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
from dataclasses import replace
from pathlib import Path
from typing import Any

import yaml

from tools import environment, paths
from tools.checks.links import CODE, ELSEWHERE, HEADING, LINK

SITE = paths.BUILD / "site"
SOURCE = paths.BUILD / "site-source"
ZENSICAL = replace(
    environment.ENVIRONMENTS[0], name="site", directory=paths.BUILD / "venv-site", requirements="site/zensical.txt"
)
README, REFERENCE, INTERNAL = Path("README.md"), Path("docs/reference.md"), Path("docs/internal.md")
PAGES = ("*.md", "docs/**/*.md", "roles/*/README.md")
GUIDE_ROW = re.compile(r"^\| \*\*(.+?)\*\* \|(.*)", re.MULTILINE)
PAGE_LINK = re.compile(r"\[`?([^]`]+)`?\]\(([^)#]+\.md)\)")
CODE_OR_LINK = re.compile(f"{CODE.pattern}|{LINK.pattern}", CODE.flags)
LOW_SEARCH_RANK = "---\nsearch: {boost: 0.2}\n---\n"
# Headings get the anchors that they have on GitHub, which keeps repeated hyphens. A safe loader cannot read this tag.
ANCHORS = """\
- toc:
    permalink: true
    slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}
"""

Navigation = list[dict[str, Any]]


def read(page: Path) -> str:
    return (paths.ROOT / page).read_text(encoding="utf-8")


def title(page: Path) -> str:
    heading = HEADING.search(read(page))
    return heading["title"].replace("`", "") if heading else page.stem


def resolve(page: Path, link: str) -> Path:
    """The link's file, relative to the root."""
    return Path(os.path.normpath(page.parent / link))


def listed(index: Path) -> dict[str, dict[Path, str]]:
    """By heading, the pages in the first column of a page's tables, with their names."""
    sections = {}
    for section in read(index).split("\n## ")[1:]:
        heading, *lines = section.splitlines()
        links = [link for line in lines if line.startswith("| ") and (link := PAGE_LINK.match(line, 2))]
        if links:
            sections[heading] = {resolve(index, link[2]): link[1] for link in links}
    return sections


def navigation(pages: set[Path]) -> Navigation:
    """Guides, then the public reference, then internals. Each page appears once."""
    left = set(pages)

    def entries(named: dict[Path, str]) -> Navigation:
        new = [{name: str(page)} for page, name in named.items() if page in left]
        left.difference_update(named)
        return new

    tabs = {"Home": entries({README: "Overview"})}
    for tab, row in GUIDE_ROW.findall(read(README).partition("\n## Documentation")[2]):
        tabs[tab] = entries({Path(link): name for name, link in PAGE_LINK.findall(row)})
    tabs["Look up"] += [{heading: entries(named)} for heading, named in listed(REFERENCE).items()]
    tabs["Look up"].append({"Details": entries({page: title(page) for page in sorted(left) if "docs" in page.parts})})
    tabs["Contribute"] += entries({page: title(page) for page in sorted(left)})
    return [{tab: content} for tab, content in tabs.items()]


def site_link(page: Path, link: str) -> tuple[str, Path]:
    """The link on the site, and its file. Source files become .txt, which browsers show. A folder gets an index."""
    name, mark, anchor = link.partition("#")
    target = resolve(page, name or page.name)
    if (paths.ROOT / target).is_dir():
        return f"{name.rstrip('/')}/index.md", target
    return (link if target.suffix in (".md", ".png") else f"{name}.txt{mark}{anchor}"), target


def folder_index(folder: Path) -> str:
    names = sorted(path.name for path in (paths.ROOT / folder).iterdir())
    return f"# {folder}\n\n" + "".join(f"- [{name}]({name})\n" for name in names)


def python_markdown(text: str) -> str:
    """Adapt GitHub's Markdown: a list item's content needs four spaces, and code in a table keeps its backslashes."""
    lines, indent, fenced = [], 0, False
    for line in text.splitlines():
        if indent and line.startswith(" " * indent):
            lines.append(f"    {line[indent:]}")
        elif fenced or not line:
            lines.append(line)
        elif line.startswith("|"):
            lines.append(re.sub(r"`[^`]+`", lambda code: str(code[0]).replace(r"\|", "|"), line))
        else:
            item = re.match(r"(-|\d+\.) ", line)
            indent = item.end() if item else 0
            lines.append(f"\n{line}" if item else line)
        fenced ^= line.lstrip().startswith("```")
    return "\n".join(lines) + "\n"


def add_page(page: Path, text: str, files: dict[Path, bytes]) -> None:
    """Add the page to the site's files, with everything that it links to."""

    def follow(match: re.Match[str]) -> str:
        if not match["target"] or ELSEWHERE.match(match["target"]):
            return match[0]
        link, target = site_link(page, match["target"])
        copy, original = resolve(page, link.partition("#")[0] or page.name), paths.ROOT / target
        if copy in files or not original.exists():  # Zensical reports broken links
            return f"]({link})"
        if copy.suffix == ".md":
            add_page(copy, folder_index(target) if original.is_dir() else read(target), files)
        else:
            files[copy] = original.read_bytes()
        return f"]({link})"

    files[page] = b""  # pages link to each other
    files[page] = python_markdown(CODE_OR_LINK.sub(follow, text)).encode()


def site_files() -> dict[Path, bytes]:
    """The input of Zensical."""
    files = {Path("site.css"): Path(__file__).with_name("site.css").read_bytes()}
    for page in sorted(path.relative_to(paths.ROOT) for pattern in PAGES for path in paths.ROOT.glob(pattern)):
        add_page(page, read(page), files)
    for page in (Path("CHANGELOG.md"), INTERNAL):
        files[page] = LOW_SEARCH_RANK.encode() + files[page]
    return files


def main() -> int:
    if not environment.up_to_date(ZENSICAL, sys.executable):
        environment.create(ZENSICAL, sys.executable)
    files = site_files()
    shutil.rmtree(SOURCE, ignore_errors=True)
    for path, content in files.items():
        (SOURCE / path).parent.mkdir(parents=True, exist_ok=True)
        (SOURCE / path).write_bytes(content)
    config = {
        "docs_dir": SOURCE.name,
        "site_dir": SITE.name,
        "nav": navigation({path for path in files if path.suffix == ".md" and path.name != "index.md"}),
        **yaml.safe_load(Path(__file__).with_name("site.yml").read_text()),
    }
    file = paths.BUILD / "site.yml"
    file.write_text(yaml.safe_dump(config, sort_keys=False) + ANCHORS)
    code = subprocess.call([ZENSICAL.directory / "bin/zensical", "build", "--clean", "--config-file", file])
    if code == 0:
        print(f"To read it: python3 -m http.server --bind 127.0.0.1 --directory {SITE.relative_to(paths.ROOT)}")
    return code


if __name__ == "__main__":
    sys.exit(main())
