# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight accepts every inventory under inventory/ and in the manual, and every snippet of one.

Complete inventories go through ansible-playbook, which contacts no host for these checks. Snippets are added to the
README's inventory and go through preflight's rules directly, as if the files that they name existed.
"""

from __future__ import annotations

import os
import re
import subprocess
import sys
import textwrap
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible_collections.kubeops.cluster.plugins.module_utils._version.releases import AS_OF
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory import playbook_inputs
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.model import Inventory, Surroundings
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.schema import GROUPS, PREFIX
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.inventory import rules

from tests.e2e.cluster import FULL_ONLY, merged
from tools import paths

BLOCK = re.compile(r"^( *)```yaml\n(.*?)^\1```", re.MULTILINE | re.DOTALL)
TEMPLATE = re.compile(r"\{\{.*?\}\}")
CERTIFICATE = "-----BEGIN CERTIFICATE-----"
PLAYBOOK = """
- hosts: all
  gather_facts: false
  tasks:
    - kubeops.cluster.preflight: {phase: playbook}
    - kubeops.cluster.preflight:
        phase: inventory
        ignore: {windows.collection: it depends on the controller}
      run_once: true
"""
# Left out of the README's inventory if a snippet chooses its own load balancer or endpoint.
ENDPOINT = ("kubeops_vip", "kubeops_endpoint")
BUNDLE = {
    "files": [
        *(
            {"kind": "binary", "name": name, "version": version, "arch": "amd64"}
            for name in ("kubeadm", "kubelet", "kubectl")
            for version in ("v1.36.3", "v1.37.4")
        ),
        {"kind": "manifest", "name": "flannel"},
    ]
}


def blocks() -> Iterator[tuple[str, str, dict[str, Any]]]:
    """The YAML mappings in the README and the guides: where, text, content."""
    docs = paths.ROOT / "docs"
    for page in [paths.ROOT / "README.md", *sorted(docs.glob("*.md")), *sorted(docs.glob("details/*.md"))]:
        for number, match in enumerate(BLOCK.finditer(page.read_text()), 1):
            text = textwrap.dedent(match[2])
            for content in yaml.safe_load_all(text):
                if isinstance(content, dict):
                    yield f"{page.relative_to(paths.ROOT)}#{number}", text, content


def is_complete(content: Mapping[str, Any]) -> bool:
    return "control_plane" in content.get("all", {}).get("children", {})


def as_inventory(content: Mapping[str, Any]) -> dict[str, Any] | None:
    """A snippet as the content of the group all; None if it is not part of an inventory."""
    if "all" in content:
        return dict(content["all"])
    if set(content) <= set(GROUPS):
        return {"children": content}
    if set(content) == {"cp1"}:
        return {"children": {"control_plane": {"hosts": content}}}
    ours = any(name.startswith(PREFIX) or playbook_inputs.prefix_of(name) for name in content)
    return {"vars": content} if ours else None


COMPLETE = {where: text for where, text, content in blocks() if is_complete(content)}
SNIPPETS = {
    where: part for where, __, content in blocks() if not is_complete(content) and (part := as_inventory(content))
}
DIRECTORIES = sorted(path.name for path in (paths.ROOT / "inventory").iterdir() if path.is_dir())


def rendered(value: Any) -> Any:
    """Templates replaced by text. playbook_dir is refused: it is a directory of the installed collection."""
    text = yaml.safe_dump(value, width=sys.maxsize)
    assert "playbook_dir" not in text, "use inventory_dir"
    return yaml.safe_load(TEMPLATE.sub(lambda found: CERTIFICATE if "lookup" in found[0] else "/text", text))


def completed(snippet: Mapping[str, Any]) -> Inventory:
    """The README's inventory with the snippet."""
    base = yaml.safe_load(COMPLETE["README.md#1"])["all"]
    if {"kubeops_load_balancer", "kubeops_endpoint"} & set(snippet.get("vars", ())):
        base["vars"] = {name: value for name, value in base["vars"].items() if name not in ENDPOINT}
    whole = rendered(merged(base, snippet))
    variables = {
        host: {**whole["vars"], **group.get("vars", {}), **own}
        for group in whole["children"].values()
        for host, own in group["hosts"].items()
    }
    return Inventory({name: list(group["hosts"]) for name, group in whole["children"].items()}, variables)


def role_errors(variables: Mapping[str, Any]) -> Iterator[str]:
    """Unknown names, and values that a role's argument specs reject."""
    known = playbook_inputs.known()
    yield from (f"{name} is unknown" for name in variables if name not in known and not name.startswith("ansible_"))
    for role in {playbook_inputs.prefix_of(name) for name in variables}:
        file = paths.ROOT / "roles" / role / "meta/argument_specs.yml"
        options = yaml.safe_load(file.read_text())["argument_specs"]["main"]["options"] if file.is_file() else {}
        given = {name: value for name, value in variables.items() if name in options}
        yield from ArgumentSpecValidator({name: options[name] for name in given}).validate(given).error_messages


def errors(snippet: Mapping[str, Any]) -> list[str]:
    inventory = completed(snippet)
    around = Surroundings(AS_OF, BUNDLE, exists=lambda _path: True)
    found = [
        f"{one.rule}: {one.variable} {one.message}" for one in rules.check(inventory, around) if one.level == "error"
    ]
    return [*found, *role_errors(inventory.variables["cp1"])]


def preflight(inventory: Path, directory: Path) -> None:
    (directory / "preflight.yml").write_text(PLAYBOOK)
    argv = [
        str(Path(sys.executable).with_name("ansible-playbook")),
        "-i",
        str(inventory),
        str(directory / "preflight.yml"),
    ]
    environment = {**os.environ, "ANSIBLE_SSH_EXECUTABLE": "false"}
    done = subprocess.run(
        argv, cwd=paths.ROOT, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stdout + done.stderr
    assert "variables.unknown" not in done.stdout + done.stderr


@pytest.mark.parametrize("name", [one if one == "ha" else pytest.param(one, marks=FULL_ONLY) for one in DIRECTORIES])
def test_inventory_of_the_repository(name: str, tmp_path: Path):
    preflight(paths.ROOT / "inventory" / name, tmp_path)


@pytest.mark.parametrize("where", [one if "README" in one else pytest.param(one, marks=FULL_ONLY) for one in COMPLETE])
def test_inventory_in_the_manual(where: str, tmp_path: Path):
    (tmp_path / "hosts.yml").write_text(COMPLETE[where])
    preflight(tmp_path / "hosts.yml", tmp_path)


@pytest.mark.parametrize("where", SNIPPETS)
def test_snippet_in_the_manual(where: str):
    assert errors(SNIPPETS[where]) == []


@pytest.mark.parametrize(
    ("variables", "expected"),
    [
        ({"kubeops_pod_subnet": "10.96.0.0/16"}, "network."),
        ({"upgrade_cluster_canaries": 1}, "upgrade_cluster_canaries is unknown"),
        ({"upgrade_cluster_canary": "some"}, "upgrade_cluster_canary"),
    ],
)
def test_a_wrong_snippet_is_noticed(variables: dict[str, Any], expected: str):
    assert expected in " ".join(errors({"vars": variables}))
