# SPDX-License-Identifier: GPL-3.0-or-later
"""Long tests name files, roles, plugins, functions and variables. One that is gone fails here, without a cluster."""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import cache

import pytest

from tools import paths

FOLDERS = ("tests/e2e", "tests/integration", "tests/integration_lab", "tests/benchmarks", "molecule")
TASK_FILE = ("roles/{0}/tasks/{1}.yml",)
# A literal reference, and the places in which it may exist.
REFERENCES = {
    r"""kubeops\.cluster\.(\w+)["',\s]+tasks_from(?:: |": "|=)(\w+)""": TASK_FILE,
    r"""\b(?:tasks|role)\(\s*"(\w+)",\s*"(\w+)""": TASK_FILE,
    r'\bplaybook(?:=|\()"([\w/]+)"': ("playbooks/{0}.yml",),
    r"(?<![\w.])kubeops\.cluster\.(\w+)\b(?![.{])": ("roles/{0}", "playbooks/{0}.yml", "plugins/*/{0}.*"),
    r"(?<![\w.])kubeops\.cluster\.common\.(\w+)": ("playbooks/common/{0}.yml",),
    r"\b((?:playbooks|roles)/[\w/]+\.yml)": ("{0}",),
}
FUNCTION = re.compile(r"""(?:function"?:|module_options',) ["']?(\w+/\w+\.py):(\w+)""")
# Set as a key or a keyword argument. A run only warns about an unknown one, so the test would check the default.
VARIABLE = re.compile(r'\b(kubeops_\w+)(?:":|=)')


@cache
def variables() -> frozenset[str]:
    """All that the collection mentions, which includes its facts."""
    patterns = ("plugins/**/*.py", "roles/**/*.yml", "playbooks/**/*.yml")
    files = (file for pattern in patterns for file in paths.ROOT.glob(pattern))
    return frozenset(name for file in files for name in re.findall(r"kubeops_\w+", file.read_text()))


def missing(text: str) -> Iterator[str]:
    for pattern, places in REFERENCES.items():
        for match in re.finditer(pattern, text):
            if not any(any(paths.ROOT.glob(place.format(*match.groups()))) for place in places):
                yield match[0]
    for file, name in FUNCTION.findall(text):
        source = paths.ROOT / "plugins/plugin_utils/_operations" / file
        if not source.is_file() or f"\ndef {name}(" not in source.read_text():
            yield f"{file}:{name}"
    yield from (name for name in VARIABLE.findall(text) if name not in variables())


@pytest.mark.parametrize("folder", FOLDERS)
def test_what_the_tests_name_exists(folder):
    files = [file for pattern in ("*.py", "*.yml") for file in (paths.ROOT / folder).rglob(pattern)]
    assert files
    assert [(file.name, reference) for file in files for reference in missing(file.read_text())] == []


@pytest.mark.parametrize(
    ("text", "existing"),
    [
        ("include_role: {name: kubeops.cluster.etcd, tasks_from: NAME}", "main"),
        ("name: kubeops.cluster.etcd\n    tasks_from: NAME.yml", "main"),
        ('{"name": "kubeops.cluster.etcd", "tasks_from": "NAME"}', "main"),
        ('node.tasks("etcd", "NAME", version)', "main"),
        ('cluster.run(playbook="NAME")', "add_nodes"),
        ("- kubeops.cluster.NAME:", "node_facts"),
        ("import_playbook: kubeops.cluster.common.NAME", "inventory"),
        ("import_playbook: ../../playbooks/NAME.yml", "add_nodes"),
        ("function: nodes/remove_node.py:NAME", "begin"),
        ('extra={"kubeops_NAME": "1.36.3"}', "version"),
        ('cluster.created(kubeops_NAME="bridge")', "cni"),
    ],
)
def test_each_kind_of_reference_is_checked(text, existing):
    assert [len(list(missing(text.replace("NAME", name)))) for name in (existing, "gone")] == [0, 1]
