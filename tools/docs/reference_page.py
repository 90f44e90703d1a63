# SPDX-License-Identifier: GPL-3.0-or-later
"""docs/reference.md: playbooks, roles and public plugins. docs/internal.md: the other plugins."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator
from pathlib import Path

from tools import paths, roles
from tools.docs import markdown, plugin_pages

PAGE = """\
{generated}
# Playbooks, roles, modules and plugins

Run a playbook by its full name, for example `ansible-playbook -i hosts.yml kubeops.cluster.create_cluster`.
`ansible-doc kubeops.cluster.NAME` shows the same text for modules and plugins in a terminal. The plugins that
only the collection's roles use are [listed separately](internal.md); see [what is stable](stability.md).
The ids in findings and refusals are in the [index of rules](rules.md).

## Playbooks

{playbooks}
## Roles

[roles_and_molecule.md](roles_and_molecule.md) shows how to use one role without the playbooks.

{roles}
## Modules

{modules}
## Other plugins

{plugins}"""
INTERNAL_PAGE = """\
{generated}
# Internal plugins

The collection's own roles use these. They [can change in any release](stability.md), and most are safe only between the
checks that the playbooks make. For your own playbooks, use the roles and plugins in the [reference](reference.md).
`ansible-doc kubeops.cluster.NAME` shows their options.

## Modules

{modules}
## Other plugins

{plugins}"""
PLUGIN_COLUMNS = ["Plugin", "Kind", "What it does"]


def playbook_purpose(path: Path) -> str:
    """First sentence of the comment at the head of a playbook, without the licence line."""
    lines: list[str] = []
    for line in path.read_text().splitlines():
        if not line.startswith("#") or line.strip() == "#":
            break
        if "SPDX-License-Identifier" not in line:
            lines.append(line.lstrip("# ").strip())
    return re.split(r"(?<=[.;])\s", " ".join(lines), maxsplit=1)[0].rstrip(".;")


def playbook_table() -> str:
    """Table of playbooks."""
    files = sorted((paths.ROOT / "playbooks").glob("*.yml"))
    rows = [[f"[`{path.stem}`](../playbooks/{path.name})", markdown.escape(playbook_purpose(path))] for path in files]
    return markdown.table(["Playbook", "What it does"], rows)


def role_table() -> str:
    """Table of roles."""
    rows = [
        [f"[`{role.name}`](../roles/{role.name}/README.md)", markdown.cell(role.spec.get("short_description"))]
        for role in roles.all_roles()
        if role.spec
    ]
    return markdown.table(["Role", "What it does"], rows)


def plugin_rows(*, public: bool) -> Iterator[list[str]]:
    """Link, kind and purpose of the public plugins, or of the internal ones."""
    for folder, kind in plugin_pages.TYPES.items():
        for name, entry in plugin_pages.documentation(folder).items():
            if plugin_pages.is_public(folder, name) == public:
                link = os.path.relpath(plugin_pages.page_path(folder, name), "docs")
                text = entry["doc"]["short_description"].removesuffix(plugin_pages.INTERNAL)
                yield [f"[`{name}`]({link})", kind, markdown.cell(text)]


def plugin_tables(*, public: bool) -> dict[str, str]:
    """One table of modules, and one of the other plugins."""
    rows = list(plugin_rows(public=public))
    modules = [[link, text] for link, kind, text in rows if kind == "module"]
    return {
        "modules": markdown.table(["Module", "What it does"], modules),
        "plugins": markdown.table(PLUGIN_COLUMNS, [row for row in rows if row[1] != "module"]),
    }


def pages() -> dict[Path, str]:
    """Both pages."""
    generated = markdown.GENERATED.format(source="the playbooks, roles and plugins themselves")
    public = {"playbooks": playbook_table(), "roles": role_table(), **plugin_tables(public=True)}
    internal = plugin_tables(public=False)
    return {
        Path("docs/reference.md"): PAGE.format(generated=generated, **public),
        Path("docs/internal.md"): INTERNAL_PAGE.format(generated=generated, **internal),
    }
