# SPDX-License-Identifier: GPL-3.0-or-later
"""The manual names only what the product has: variables, playbooks, roles, modules, rules and options.

It also says what is in each folder of plugins/module_utils.

A name in code spans and examples is known if the source of the product has it as a whole word, or has a beginning of it
that ends with an underscore, as for metrics. So a page that still has the old name of a variable is found.
"""

from __future__ import annotations

import re
import sys
from collections.abc import Iterator
from pathlib import Path

from tools import paths, roles
from tools.checks.links import CODE
from tools.checks.report import report

SOURCES = ("plugins", "roles", "playbooks")
ARCHITECTURE = Path("docs/architecture.md")
GUIDES = (Path("docs"), Path("docs/details"))
WORD = re.compile(r"[a-z][a-z0-9]*(?:_[a-z0-9]+)+")
BEGINNING = re.compile(r"\bkubeops_[a-z0-9_]+_(?![a-z0-9])")
FULL_NAME = re.compile(r"kubeops\.cluster\.([a-z_]+)")


def known_words(root: Path, files: list[Path]) -> set[str]:
    """Every word with an underscore in the product's source, and the names of its files."""
    sources = [file for file in files if file.parts[0] in SOURCES and file.suffix != ".md"]
    words = {part for file in sources for part in (*file.parts[:-1], file.stem)}
    for file in sources:
        text = (root / file).read_text(encoding="utf-8", errors="replace")
        words.update(WORD.findall(text), BEGINNING.findall(text))
    return words


def unknown_names(text: str, prefixes: tuple[str, ...], known: set[str]) -> Iterator[str]:
    """Names in the code of a page that look like the product's and that it does not have."""
    code = "\n".join(match[0] for match in CODE.finditer(text))
    beginnings = tuple(word for word in known if word.endswith("_"))
    own = (name for name in WORD.findall(code) if name.startswith(prefixes))
    yield from (name for name in own if name not in known and not name.startswith(beginnings))
    yield from (f"kubeops.cluster.{name}" for name in FULL_NAME.findall(code) if name not in known)


def unlisted_folders(page: str, files: list[Path]) -> list[str]:
    """Folders of plugins/module_utils that the page does not name."""
    folders = {file.parts[2] for file in files if file.parts[:2] == ("plugins", "module_utils") and len(file.parts) > 3}
    return [folder for folder in sorted(folders) if f"`{folder}`" not in page]


def findings(root: Path, files: list[Path]) -> Iterator[str]:
    """Unknown names of every hand-written page, and folders that the architecture does not list."""
    known = known_words(root, files)
    prefixes = ("kubeops_", *(f"{role.name}_" for role in roles.all_roles(root)))
    for page in files:
        if page.suffix == ".md" and (page == Path("README.md") or page.parent in GUIDES):
            text = (root / page).read_text(encoding="utf-8")
            yield from (f"{page}: {name} is not in the product" for name in unknown_names(text, prefixes, known))
    architecture = (root / ARCHITECTURE).read_text(encoding="utf-8")
    for folder in unlisted_folders(architecture, files):
        yield f"{ARCHITECTURE}: say under 'Where the code is' what plugins/module_utils/{folder} is for"


def main() -> int:
    return report(findings(paths.ROOT, paths.collection_files()), "the names in the manual")


if __name__ == "__main__":
    sys.exit(main())
