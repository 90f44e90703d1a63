# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which audit policy a cluster has, and what the shipped ones record."""

from __future__ import annotations

import fnmatch
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create.audit_policies import audit_policies
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import observed

FILES = Path(__file__).parents[6] / "roles" / "control_plane" / "files"
FIRST, SECOND = ((FILES / name).read_text() for name in ("audit-policy.yaml", "audit-policy-2.yaml"))
# The name that clusters made with the first release have in their API servers' flags.
RELEASED = "/etc/audit-policy-9506b11b.yaml"
HOSTS = ("cp1", "cp2")


def chosen(texts: list[str], *live: str | None) -> str:
    """The file for the API server, by what those of cp1 and cp2 read; None where nothing was observed."""
    facts: dict[str, Any] = {
        host: {}
        if path is None
        else {
            "ansible_facts": {"kubeops_node": observed.stamped({"kubernetes": {"made_with": {"audit_policy": path}}})}
        }
        for host, path in zip(HOSTS, live)
    }
    return str(audit_policies(texts, "/etc", HOSTS, facts)["file"])


def test_a_live_cluster_keeps_its_policy_and_a_new_one_gets_the_last() -> None:
    newest = chosen([SECOND], "", "")
    assert newest != RELEASED
    assert chosen([FIRST, SECOND], "", "") == newest
    assert chosen([FIRST, SECOND], None, "/another.yaml") == newest
    assert chosen([FIRST, SECOND], None, RELEASED) == RELEASED
    # A run that was to change it was interrupted.
    assert chosen([FIRST, SECOND], newest, RELEASED) == newest
    # Asked for by name.
    assert chosen([SECOND], RELEASED, RELEASED) == newest
    assert chosen([], RELEASED, RELEASED) == ""


def test_every_policy_goes_to_the_nodes() -> None:
    files = audit_policies([FIRST, SECOND], "/etc", [], {})["files"]
    assert [file["content"] for file in files] == [FIRST, SECOND]
    assert files[0]["path"] == RELEASED


def level(policy: str, verb: str, resource: str, group: str = "") -> str:
    """What the API server does: the first rule that fits decides."""
    for rule in yaml.safe_load(policy)["rules"]:
        resources = rule.get("resources")
        fits = resources is None or any(
            entry["group"] == group and any(fnmatch.fnmatchcase(resource, name) for name in entry["resources"])
            for entry in resources
        )
        if fits and verb in rule.get("verbs", [verb]) and "nonResourceURLs" not in rule:
            return str(rule["level"])
    return "None"


@pytest.mark.parametrize(
    ("verb", "resource", "group", "wanted"),
    [
        ("get", "pods/exec", "", "Metadata"),
        ("create", "pods/exec", "", "Metadata"),
        ("get", "pods/portforward", "", "Metadata"),
        ("get", "nodes/proxy", "", "Metadata"),
        ("get", "secrets", "", "Metadata"),
        ("list", "secrets", "", "Metadata"),
        ("update", "secrets", "", "Metadata"),
        ("create", "serviceaccounts/token", "", "Metadata"),
        ("get", "configmaps", "", "None"),
        ("update", "configmaps", "", "Metadata"),
        ("get", "pods", "", "None"),
        ("watch", "pods", "", "None"),
        ("delete", "pods", "", "Request"),
        ("update", "leases", "coordination.k8s.io", "None"),
        ("create", "events", "events.k8s.io", "None"),
    ],
)
def test_the_last_policy_records_ways_into_pods_and_reads_of_secrets(
    verb: str, resource: str, group: str, wanted: str
) -> None:
    assert level(SECOND, verb, resource, group) == wanted


def test_the_first_policy_stays_as_clusters_have_it() -> None:
    assert level(FIRST, "get", "secrets") == "None"
