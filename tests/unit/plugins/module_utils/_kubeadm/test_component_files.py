# SPDX-License-Identifier: GPL-3.0-or-later
"""What a new control plane needs beside kubeadm's certificates."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import component_files
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.by_hand import Settings

ADMISSION = """apiVersion: apiserver.config.k8s.io/v1
kind: AdmissionConfiguration
plugins:
- name: PodSecurity
  path: security.yaml
"""


def api_server(**flags: str) -> dict[str, Settings]:
    return {"kube-apiserver": Settings({name.replace("_", "-"): [value] for name, value in flags.items()})}


@pytest.mark.parametrize(
    ("flag", "value", "found"),
    [
        ("audit_policy_file", "{}/audit.yaml", ["audit.yaml"]),
        ("authentication_config", "{}/audit.yaml", ["audit.yaml"]),
        ("admission_control_config_file", "{}/admission.yaml", ["admission.yaml", "security.yaml"]),
        ("tls_private_key_file", "{}/audit.yaml", []),
        ("audit_log_path", "{}/audit.yaml", []),
        ("runtime_config", "api/all=true", []),
        ("oidc_ca_file", "{}/missing.crt", []),
    ],
)
def test_which_files(tmp_path: Path, flag: str, value: str, found: list[str]) -> None:
    for name, text in {"audit.yaml": "rules: []", "admission.yaml": ADMISSION, "security.yaml": "kind: x"}.items():
        (tmp_path / name).write_text(text)
    read = component_files.read(api_server(**{flag: value.format(tmp_path)}))
    assert read == {str(tmp_path / name): (tmp_path / name).read_text() for name in found}


def test_files_that_are_there_stay(tmp_path: Path) -> None:
    own, other = tmp_path / "own.yaml", tmp_path / "policies" / "other.yaml"
    own.write_text("mine")
    component_files.install({str(own): "theirs", str(other): "theirs"})
    assert (own.read_text(), other.read_text()) == ("mine", "theirs")


def test_a_file_that_cannot_be_copied_must_be_on_the_node(tmp_path: Path) -> None:
    binary = tmp_path / "keytab"
    binary.write_bytes(b"\xff\xfe")
    found = component_files.read(api_server(token_auth_file=str(binary)))
    component_files.require(found)
    binary.unlink()
    with pytest.raises(Refusal, match="keytab"):
        component_files.require(found)
