# SPDX-License-Identifier: GPL-3.0-or-later
"""The declarations in _inventory/playbooks.py agree with the playbooks, the roles and the manual."""

from __future__ import annotations

import re
from fnmatch import fnmatchcase
from functools import cache

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory import playbook_inputs as inputs
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory import playbooks
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.playbooks import PLAYBOOKS, Playbook
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import approval
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

from tools import paths

COMMENT = re.compile(r"^\s*#.*", re.MULTILINE)
ROLE = re.compile(r"""(?:name:|role:|-) ["']?kubeops\.cluster\.(\w+)(?![\w:])""")
each = pytest.mark.parametrize("playbook", PLAYBOOKS, ids=lambda one: one.name)


@cache
def plays(name: str) -> str:
    own = COMMENT.sub("", (inputs.PLAYBOOKS / f"{name}.yml").read_text())
    return "\n".join([own, *map(plays, re.findall(r"import_playbook: (\S+)\.yml", own))])


@cache
def role_text(role: str) -> str:
    files = (path for part in ("tasks", "defaults", "vars") for path in (inputs.ROLES / role / part).glob("*.yml"))
    return COMMENT.sub("", "\n".join(path.read_text() for path in files))


@cache
def source(name: str) -> str:
    """The playbook, with every role that it can reach."""
    text, seen = plays(name), set[str]()
    while new := {*ROLE.findall(text)} - seen:
        text, seen = text + "\n".join(map(role_text, new)), seen | new
    return text


def test_every_playbook_is_declared_once() -> None:
    assert [one.name for one in PLAYBOOKS] == sorted(path.stem for path in inputs.PLAYBOOKS.glob("*.yml"))


@each
def test_the_variables_in_the_source_count_as_read(playbook: Playbook) -> None:
    used = {*re.findall(r"\w+_\w+", source(playbook.name))} & inputs.known() - {*inputs.ONLY_AS_INPUT}
    unread = {name for name in used if not inputs.reads(playbook.name, name)}
    assert {name for name in unread if not any(fnmatchcase(name, one) for one in playbook.ignores)} == set()


@each
def test_inputs_and_roles_exist(playbook: Playbook) -> None:
    optional = re.findall(r"(?<![\w.])(\w+) \| default", plays(playbook.name))
    own = {name for name in optional if inputs.prefix_of(name) in playbook.prefixes}
    assert {*playbook.all_inputs, *playbook.advised, *own} - inputs.known() == set()
    assert {*playbook.required, *playbook.shared} <= {*playbook.inputs}
    assert {*playbook.roles} <= inputs.roles()
    assert playbook.creates_nodes == (plays("create_cluster") in plays(playbook.name))
    exempt = playbook.while_restoring or playbook.while_too_old or playbook.while_migrating
    named = bool(playbook.shared_inputs) or not playbook.refuses_stopped or exempt
    assert playbook.refuses_stopped or playbook.refuses_too_old or not playbook.refuses_migration  # or nothing probes
    assert named == (f"playbook_id: {playbook.name}\n" in plays(playbook.name))


@each
def test_role_defaults_follow_the_shared_names(playbook: Playbook) -> None:
    for shared, own in playbook.shared.items():
        if shared not in (playbooks.NODE, playbooks.REPORT) and inputs.prefix_of(own) in inputs.roles():
            assert f'{own}: "{{{{ {shared} | default(' in role_text(inputs.prefix_of(own))


@each
def test_approval_needs_a_plan_and_a_change_under_the_lock_needs_approval(playbook: Playbook) -> None:
    text = source(playbook.name)
    if playbook.approval == playbooks.NEVER:
        assert playbook.effect == playbooks.READS or "common/lock.yml" not in text
    else:
        assert "submit_plan:" in text
        if playbook.approval != playbooks.WITH_SCOPE_ALL:
            assert text.count("kubeops_approval_scope") <= text.count("kubeops_approvers | default('') is truthy")


def test_approval_follows_the_declaration() -> None:
    approvers = {"kubeops_approvers": "/signers"}
    assert approval.is_required(Host(approvers), "create_cluster")
    assert not approval.is_required(Host(approvers), "repair_cluster")
    assert all(
        approval.is_required(Host(approvers), name) for name in ("issue_kubeconfig", "install_addons", "rotate_ca")
    )
    assert approval.is_required(Host(approvers), "rescue_etcd", destructive=True)
    assert approval.is_required(Host({**approvers, "kubeops_approval_scope": "all"}), "repair_cluster")
    with pytest.raises(Refusal, match="in production"):
        approval.is_required(Host({"kubeops_environment": "production"}), "rebuild_cluster")


def test_the_manual_lists_what_needs_approval() -> None:
    production = (paths.ROOT / "docs/rehearsals.md").read_text().partition("In production:")[2].partition("need the")[0]
    assert re.findall(r"`(\w+)`", production) == [one.name for one in PLAYBOOKS if one.needs_approval_in_production]
    table = (paths.ROOT / "docs/plans.md").read_text().partition("what the approver signs")[2].partition("\n\n")[0]
    optional = {one.name for one in PLAYBOOKS if one.approval == playbooks.WITH_SCOPE_ALL}
    assert {*re.findall(r"^\| `(\w+)`", table, re.MULTILINE)} == optional


def test_commands_in_guides_and_messages_use_the_shared_names() -> None:
    own = re.compile(f"-e '?({'|'.join(name for one in PLAYBOOKS for name in one.shared.values())})=")
    patterns = ("README.md", "docs/*.md", "docs/details/*.md", "playbooks/*.yml", "plugins/**/*.py")
    files = (path for pattern in patterns for path in paths.ROOT.glob(pattern))
    assert [(path.name, name) for path in files for name in own.findall(path.read_text())] == []


@pytest.mark.parametrize("name", [*playbooks.BACKUP, playbooks.JSON, playbooks.METRICS])
def test_the_manual_names_the_playbooks_that_take_a_shared_input(name: str) -> None:
    lines = (inputs.ROOT / "docs/commands.md").read_text().splitlines()
    (row,) = (line for line in lines if line.startswith(f"| `{name}` |"))
    assert {*re.findall(r"`(\w+)`", row.split("|")[3])} == {one.name for one in PLAYBOOKS if name in one.inputs}
