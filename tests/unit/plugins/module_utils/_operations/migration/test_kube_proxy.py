# SPDX-License-Identifier: GPL-3.0-or-later
"""What a migration reads of kube-proxy, and how it keeps it off changed nodes."""

from __future__ import annotations

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.migration import kube_proxy
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.migration.kube_proxy import UNLABELLED

OWN = {"key": "pool", "operator": "In", "values": ["a"]}
FIELD = {"matchFields": [{"key": "metadata.name", "operator": "NotIn", "values": ["w9"]}]}


def affinity(terms):
    return {"nodeAffinity": {kube_proxy.REQUIRED: {"nodeSelectorTerms": terms}}} if terms else {}


@pytest.mark.parametrize(
    ("own", "excluding"),
    [
        ([], [{"matchExpressions": [UNLABELLED]}]),
        (
            [{"matchExpressions": [OWN]}, FIELD],
            [{"matchExpressions": [OWN, UNLABELLED]}, {**FIELD, "matchExpressions": [UNLABELLED]}],
        ),
    ],
)
def test_each_term_excludes_changed_nodes_once_and_comes_back_as_it_was(own, excluding):
    assert kube_proxy.terms(affinity(own), exclude=True) == excluding
    assert kube_proxy.terms(affinity(excluding), exclude=True) == excluding
    assert kube_proxy.terms(affinity(excluding), exclude=False) == own


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("", []),
        ('healthzBindAddress: ""\niptables:\n  masqueradeAll: false\nnodePortAddresses: null\n', []),
        (
            "iptables:\n  masqueradeAll: true\nnodePortAddresses:\n- 10.0.0.0/24\n",
            ["nodePortAddresses", "masqueradeAll"],
        ),
    ],
)
def test_notable_settings(text, expected):
    assert kube_proxy.notable(text) == expected
