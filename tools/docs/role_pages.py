# SPDX-License-Identifier: GPL-3.0-or-later
"""README.md of every role, from its argument specs, its defaults and its example in docs/examples."""

from __future__ import annotations

from pathlib import Path

from tools import collection_data, paths, roles
from tools.checks.role_variables import schema_default
from tools.docs import markdown, options, role_steps

PAGE = """\
{generated}
# kubeops.cluster.{name}

{short}

{description}

## Example

```yaml
{example}
```

## Variables

{variables}{steps}"""


def example(role: roles.Role) -> str:
    """The playbook in docs/examples that uses the role, without the licence line and the document's start."""
    path = paths.ROOT / "docs" / "examples" / f"{role.name}.yml"
    if not path.is_file():
        raise SystemExit(f"{path.relative_to(paths.ROOT)} is missing: the README of every role has an example")
    lines = path.read_text().splitlines()
    return "\n".join(line for line in lines if line != "---" and "SPDX-License-Identifier" not in line)


def default_of(role: roles.Role, name: str) -> str:
    """Default for the table: the literal, and the collection-wide variable that it follows."""
    if shared := [variable for variable in collection_data.variables() if variable.name == name]:
        return markdown.value(shared[0].default)
    default = role.defaults.get(name)
    read = schema_default(default)
    if read is None or not str(default).endswith("}}"):  # the variable may be only the start of the value
        return markdown.value(default)
    literal = markdown.value(read[1])
    return f"`{read[0]}`, else {literal}" if read[1] not in ("", None) else f"`{read[0]}`"


def page(role: roles.Role) -> str:
    """The README of one role."""
    defaults = {name: default_of(role, name) for name in role.options}
    source = f"meta/argument_specs.yml, defaults/main.yml, tasks and docs/examples/{role.name}.yml"
    return PAGE.format(
        generated=markdown.GENERATED.format(source=source),
        name=role.name,
        short=markdown.prose(role.spec.get("short_description")) + ".",
        description=markdown.prose(role.spec.get("description")),
        example=example(role),
        variables=options.option_table(role.options, defaults) if role.options else "None.\n",
        steps=role_steps.section(role),
    )


def pages() -> dict[Path, str]:
    """Path to content of every role's README."""
    return {role.directory.relative_to(paths.ROOT) / "README.md": page(role) for role in roles.all_roles() if role.spec}
