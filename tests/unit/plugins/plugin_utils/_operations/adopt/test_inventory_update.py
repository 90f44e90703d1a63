# SPDX-License-Identifier: GPL-3.0-or-later
"""The take-over changes variables in the inventory, or says exactly how."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.adopt import inventory_update

TEXT = """\
# Head
---
kubeops_endpoint: 192.0.2.1:6443
password: !vault |
  1234

# Externally managed.
kubeops_external_etcd:
  endpoints:
    # the first
    - https://192.0.2.1:2379

# Mine.
kubeops_cni: none
"""
VALUES = {"kubeops_endpoint": "127.0.0.1:8443", "kubeops_external_etcd": {}, "kubeops_swap": "tolerate"}
UPDATED = """\
# Head
---
password: !vault |
  1234


# Mine.
kubeops_cni: none

# Set by take_over_cluster.
kubeops_endpoint: 127.0.0.1:8443
kubeops_external_etcd: {}
kubeops_swap: tolerate
"""


def written(directory: Path, text: str) -> Path:
    path = directory / "group_vars/all.yml"
    path.parent.mkdir()
    path.write_text(text)
    path.chmod(0o600)
    return path


def test_other_lines_stay_and_the_previous_file_is_kept(tmp_path: Path) -> None:
    path = written(tmp_path, TEXT)
    assert inventory_update.update(str(tmp_path), VALUES, "", (), check=True).diffs[0]["after"] == UPDATED
    assert path.read_text() == TEXT
    assert inventory_update.update(str(tmp_path), VALUES, "", (), check=False).changed
    assert (path.read_text(), path.stat().st_mode & 0o777) == (UPDATED, 0o600)
    inventory_update.update(str(tmp_path), {"kubeops_swap": "off"}, "", (), check=False)
    assert Path(f"{path}.before-take-over").read_text() == TEXT
    assert Path(f"{path}.before-take-over-2").read_text() == UPDATED


@pytest.mark.parametrize(
    ("text", "overridden", "said"),
    [
        (TEXT, ["kubeops_swap"], "-e sets kubeops_swap"),
        (TEXT.replace("192.0.2.1:6443", '"{{ first }}:6443"'), [], "has a template"),
        ("$ANSIBLE_VAULT;1.1;AES256\n1234\n", [], "plain text"),
        ("kubeops_cni: none\n", [], "does not set kubeops_endpoint"),
        ('{"kubeops_endpoint": "a:1", "kubeops_cni": "none"}\n', [], "would not be afterwards|layout"),
        ("kubeops_endpoint: &first a:1\nother: *first\n", [], "would not be afterwards"),
    ],
)
def test_a_file_that_must_not_be_edited(tmp_path: Path, text: str, overridden: list[str], said: str) -> None:
    path = written(tmp_path, text)
    with pytest.raises(Refusal, match=said) as refusal:
        inventory_update.update(str(tmp_path), VALUES, "THE EDITS", overridden, check=False)
    assert "THE EDITS" in refusal.value.fix
    assert path.read_text() == text


def test_the_instructions_do_not_repeat_current_values() -> None:
    given = {"extra": {"secret": "hunter2", "dns": {"tag": "v1"}}, "etcd": {"endpoints": ["a"]}}
    values = {"extra": {"secret": "hunter2", "new": 1}, "etcd": {}}
    assert inventory_update.instructions(values, given) == (
        "# Set:\netcd: {}\n# Merge into the current value:\nextra:\n  new: 1\n# Remove:\n- extra.dns.tag\n"
    )
