# SPDX-License-Identifier: GPL-3.0-or-later
"""With approvers, a survey is the only way to give a job a variable. So it has those that messages and guides advise.

If this fails, add the variable to the playbook's `advised` in plugins/plugin_utils/_inventory/playbooks.py.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from fnmatch import fnmatchcase
from functools import cache
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory import playbook_inputs
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.playbooks import BY_NAME, PLAYBOOKS

from tools import paths

pytest.importorskip("antsibull_docs_parser", reason="pages are generated in the newest environment alone")
from tools.docs import surveys

# These would let one person run code, write anywhere on a node, redirect or expose a backup, or avoid the approval.
UNSAFE = (
    "kubeops_approvers", "kubeops_approval_scope", "kubeops_run_by", "kubeops_environment", "configure_awx_url",
    "configure_awx_approvers", "*_hooks", "*_kubectl", "*_bin_dir", "*_data_dir", "*_kubeconfigs", "*_urls",
    "*_recipients", "*_targets", "*_retention", "*_image_repository", "issue_kubeconfig_allow_system",
    "etcd_backup_encryption", "check_certificates_metric_directory",
)  # fmt: skip
# The playbook that each section of the disaster recovery guide describes.
SECTIONS = {
    "Restore": "restore_etcd",
    "Rebuild the control plane": "rebuild_cluster",
    "Replace one member": "rescue_etcd",
    "Quorum is lost": "rescue_etcd",
}
WORD = re.compile(r"""(-e ['"{]*)?\b(\w+)""")
COMMAND = re.compile(rf"\b({'|'.join(BY_NAME)})(?: with)?((?:[ \\\n]+(?:-e \S+|--limit \S+|--\w+))+)")
YAML_MESSAGE = re.compile(r"^( +)(?:fail_)?msg:(.*(?:\n\1 .*)*)", re.MULTILINE)


@cache
def asked(playbook: str) -> set[str]:
    """The survey's variables, also under the playbook's own names for them."""
    found = {question["variable"] for question in surveys.questions(playbook)}
    return found | {own for name, own in BY_NAME[playbook].shared.items() if name in found}


def is_unsafe(name: str) -> bool:
    return any(fnmatchcase(name, pattern) for pattern in UNSAFE)


def messages(source: str) -> Iterator[str]:
    """The sentences in a Python file, with its constants filled in, and without documentation."""
    tree = ast.parse(source)
    constants = dict(_constants(tree))
    waiting: list[ast.AST] = [tree]
    while waiting:
        node = waiting.pop()
        if isinstance(node, (ast.Constant, ast.JoinedStr)):
            text = _text(node, constants)
            if " " in text and not text.startswith("\n"):
                yield text
        elif not (isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant)):
            waiting += ast.iter_child_nodes(node)


def _constants(tree: ast.Module) -> Iterator[tuple[str, str]]:
    for node in tree.body:
        if isinstance(node, ast.Assign):
            names, values = (getattr(side, "elts", [side]) for side in (node.targets[0], node.value))
            yield from ((ast.unparse(name), _text(value, {})) for name, value in zip(names, values))


def _text(node: ast.AST, constants: dict[str, str]) -> str:
    if isinstance(node, ast.JoinedStr):
        return "".join(_text(part, constants) for part in node.values)
    if isinstance(node, ast.FormattedValue):
        if drain := re.fullmatch(r"_option\('(\w+)'\)", ast.unparse(node.value)):  # _kube/drain/predict.py
            return f"remove_node_{drain[1]} or upgrade_cluster_{drain[1]}"
        return constants.get(getattr(node.value, "id", ""), "VALUE")
    return str(node.value) if isinstance(node, ast.Constant) else "VALUE"


def all_messages() -> Iterator[tuple[Path, str]]:
    for path in (paths.ROOT / "plugins").rglob("*.py"):
        if path.name not in ("schema.py", "playbook_variables.py"):  # descriptions of variables
            yield from ((path, text) for text in messages(path.read_text()))
    for path in (*paths.ROOT.glob("roles/*/tasks/*.yml"), *paths.ROOT.glob("playbooks/**/*.yml")):
        for _indent, text in YAML_MESSAGE.findall(path.read_text()):
            yield path, re.sub(r"{{.*?}}", "VALUE", " ".join(text.split()))


def named(text: str) -> Iterator[str]:
    """Variables for one run: those after -e, and options of operations. The cluster's settings are in the inventory."""
    for extra, name in WORD.findall(text):
        if name not in surveys.options() or is_unsafe(name):
            continue
        if extra or playbook_inputs.prefix_of(name) not in ("", *playbook_inputs.SETTINGS):
            yield name


def owners(prefix: str) -> list[str]:
    """The playbook with this name, else the first with this main role."""
    return [prefix] if prefix in BY_NAME else [one.name for one in PLAYBOOKS if one.role == prefix][:1]


def forgotten(text: str, playbooks: list[str]) -> Iterator[str]:
    """playbooks: those that the text is about, if that is known."""
    for playbook, options in COMMAND.findall(text):
        yield from (f"{playbook} lacks {name}" for name in named(options) if name not in asked(playbook))
    for name in named(COMMAND.sub("", text)):
        meant = owners(playbook_inputs.prefix_of(name)) or playbooks
        yield from (f"{playbook} lacks {name}" for playbook in meant if name not in asked(playbook))
        if not meant and not any(name in asked(playbook) for playbook in BY_NAME):
            yield f"every survey lacks {name}"


def test_surveys_have_what_messages_advise() -> None:
    found = {one: path.name for path, text in all_messages() for one in forgotten(text, owners(path.stem))}
    assert not found, "\n".join(f"{one} ({file})" for one, file in sorted(found.items()))


def test_surveys_have_what_the_disaster_recovery_guide_names() -> None:
    parts = (paths.ROOT / "docs/disaster_recovery.md").read_text().split("\n## ")
    sections = dict(part.split("\n", 1) for part in parts)
    assert SECTIONS.keys() <= sections.keys()
    found = {one for title, text in sections.items() for one in forgotten(text, owners(SECTIONS.get(title, "")))}
    assert not found, "\n".join(sorted(found))


def test_surveys_have_the_options_of_every_command_in_the_guides() -> None:
    guides = (text for text in map(Path.read_text, paths.ROOT.glob("docs/*.md")) if "<!-- Generated" not in text)
    commands = (one[0] for text in guides for one in COMMAND.finditer(text))
    found = {one for command in commands for one in forgotten(command, [])}
    assert not found, "\n".join(sorted(found))


@pytest.mark.parametrize(
    ("source", "finding"),
    [
        ('Refusal(fix="run rotate_ca -e node=HOST")', "rotate_ca lacks node"),
        ('A, B = "a", "kubeops_vip"\nRefusal(fix=f"add -e {B}={x}")', "every survey lacks kubeops_vip"),
        ('Refusal(fix="set etcd_fetch_cluster_name")', "list_backups lacks etcd_fetch_cluster_name"),
    ],
)
def test_new_advice_is_noticed(source: str, finding: str) -> None:
    assert [one for text in messages(source) for one in forgotten(text, [])] == [finding]


def test_surveys_ask_only_for_safe_variables_that_their_playbook_reads() -> None:
    pairs = [(playbook, name) for playbook in BY_NAME for name in asked(playbook)]
    assert [pair for pair in pairs if is_unsafe(pair[1]) or not playbook_inputs.reads(*pair)] == []
