# SPDX-License-Identifier: GPL-3.0-or-later
"""Files for the API server, and the flag for an external cloud provider."""

from __future__ import annotations

import json
from datetime import date
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.model import Inventory, Surroundings
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import api_server_files, control_plane
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.inventory import rules_api_server_files

from tests.role_variables import host

FILES, FLAGS = "kubeops_api_server_files", "kubeops_api_server_extra_args"
AUTHENTICATION = {"apiVersion": "apiserver.config.k8s.io/v1", "kind": "AuthenticationConfiguration", "jwt": []}


def api_server(**given: Any) -> dict[str, Any]:
    return dict(control_plane.cluster(host("control_plane", **given))["api_server"])


def test_flags_name_private_files_in_a_mounted_directory(tmp_path: Path) -> None:
    (tmp_path / "hook.conf").write_text("token: first\n")
    given = {FILES: {"authentication-config": AUTHENTICATION, "audit-webhook-config-file": str(tmp_path / "hook.conf")}}
    written = {one["path"]: one for one in control_plane.files(host("control_plane", **given))["files"]}
    before = api_server(**given)
    assert json.loads(written[before["extra_args"]["authentication-config"]]["content"]) == AUTHENTICATION
    hook = written[before["extra_args"]["audit-webhook-config-file"]]
    assert (hook["content"], hook["mode"], hook["secret"]) == ("token: first\n", "0600", True)
    assert [one["mountPath"] for one in before["extra_volumes"]] == [str(Path(hook["path"]).parent)]
    (tmp_path / "hook.conf").write_text("token: second\n")
    after = api_server(**given)["extra_args"]
    assert [flag for flag in after if after[flag] != before["extra_args"][flag]] == ["audit-webhook-config-file"]


def test_a_live_flag_keeps_its_volume_until_the_variable_drops_it() -> None:
    live = {FLAGS: api_server(**{FILES: {"authentication-config": AUTHENTICATION}})["extra_args"]}
    kept, dropped = api_server(**live), api_server(**live, **{FILES: {}})
    assert "authentication-config" in kept["extra_args"] and kept["extra_volumes"] == [api_server_files.VOLUME]
    assert "authentication-config" not in dropped["extra_args"] and not dropped["extra_volumes"]


@pytest.mark.parametrize(
    ("files", "flags", "message"),
    [
        ({"authentication-config": AUTHENTICATION, "tracing-config-file": "/there"}, {}, ""),
        ({"--oidc-ca-file": "/there"}, {}, "is not a flag"),
        ({"ca.pem": "/there"}, {}, "is not a flag"),
        ({"audit-policy-file": "/there"}, {}, "is set by kubeops_audit_policy"),
        ({"client-ca-file": "/there"}, {}, "is set by kubeadm"),
        ({"oidc-ca-file": "/gone"}, {}, "/gone does not exist"),
        ({"token-auth-file": "secret,admin,1\n"}, {}, "has neither a path nor a mapping"),
        ({"authentication-config": "/there"}, {"oidc-client-id": "k8s"}, "the API server does not start"),
    ],
)
def test_preflight(files: dict[str, Any], flags: dict[str, str], message: str) -> None:
    inventory = Inventory({"control_plane": ["cp1"]}, {"cp1": {FILES: files, FLAGS: flags}})
    found = list(
        rules_api_server_files.api_server_files(inventory, Surroundings(date(2026, 9, 1), exists="/there".__eq__))
    )
    assert [one.message[: len(message)] for one in found] == ([message] if message else [])


@pytest.mark.parametrize("role", ["control_plane", "worker"])
def test_the_cloud_provider_is_a_kubelet_flag(role: str) -> None:
    assert control_plane.node_of(host(role), role)["kubelet_extra_args"] == {}
    flags = control_plane.node_of(host(role, kubeops_cloud_provider="external"), role)["kubelet_extra_args"]
    assert flags == {"cloud-provider": "external"}
