# SPDX-License-Identifier: GPL-3.0-or-later
"""Role defaults that are resolved without Jinja."""

from __future__ import annotations

from typing import Any

import pytest
import yaml
from ansible import template
from ansible.parsing.dataloader import DataLoader
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import role_defaults
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import ROLES


def test_every_resolved_default_is_what_ansible_renders() -> None:
    defaults: dict[str, Any] = {}
    for file in ROLES.glob("*/defaults/main.yml"):
        defaults.update(yaml.safe_load(file.read_text(encoding="utf-8")) or {})
    found = role_defaults.resolved(defaults)
    assert {"node_prep_swap", "worker_patches", "worker_kubeadm_extra", "worker_ignore_preflight"} <= set(found)
    templar, trusted = template.Templar(loader=DataLoader(), variables={}), getattr(template, "trust_as_template", str)
    assert found == {name: templar.template(trusted(defaults[name])) for name in found}


@pytest.mark.parametrize(
    "variables",
    [
        {"swap": "{{ kubeops_swap | default('off') }}", "kubeops_swap": None},
        {"swap": "{{ kubeops_swap | default('off') }} or on"},
        {"swap": "{{ kubeops_swap | default('off') | upper }}"},
        {"port": "{{ kubeops_api_port | default(6443) }}"},
        {"version": "{{ kubeops_version | default('1.30') }}"},
    ],
)
def test_anything_else_is_left_to_ansible(variables: dict[str, Any]) -> None:
    assert not role_defaults.resolved(variables)
