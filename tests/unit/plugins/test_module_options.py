# SPDX-License-Identifier: GPL-3.0-or-later
"""Errors of the functions that the lookup module_options calls."""

from __future__ import annotations

import pytest
from ansible.errors import AnsibleLookupError
from ansible.parsing.dataloader import DataLoader
from ansible_collections.kubeops.cluster.plugins.lookup import module_options
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError, Refusal
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host


@pytest.mark.parametrize(
    ("error", "message"),
    [
        (Refusal("no", "this", "that", rule="a.b"), "Refused by rule a.b: no. Seen: this. Fix: that."),
        (Refusal("Refused by rule a.b: no", fix="that", rule="a.b"), "Refused by rule a.b: no. Fix: that."),
        (Refusal("no", fix="that"), "no. Fix: that."),
        (KubeopsError("no"), "no."),
    ],
)
def test_a_refusal_names_its_rule_once(monkeypatch: pytest.MonkeyPatch, error: KubeopsError, message: str) -> None:
    def options(_host: Host) -> None:
        raise error

    monkeypatch.setattr(module_options, "function", lambda _term: options)
    monkeypatch.setattr(module_options, "of_plugin", lambda *_: Host({}))
    with pytest.raises(AnsibleLookupError) as raised:
        module_options.LookupModule(loader=DataLoader()).run(["a/b.py:options"], {})
    assert raised.value.message == message
