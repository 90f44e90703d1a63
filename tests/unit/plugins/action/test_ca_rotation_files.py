# SPDX-License-Identifier: GPL-3.0-or-later
"""How the new CAs are read from the node that has them."""

from __future__ import annotations

import subprocess
from types import SimpleNamespace

from ansible_collections.kubeops.cluster.plugins.action import ca_rotation


def through_a_terminal(_host, command):
    output = subprocess.check_output(["sh", "-c", command], text=True)
    return f"Welcome <to the> node\n{output}".replace("\n", "\r\n")


def test_keys_are_read_only_if_wanted_and_missing_files_are_empty(tmp_path):
    pem = f"-----BEGIN CERTIFICATE-----\n{'A' * 2000}\n-----END CERTIFICATE-----\n"
    (tmp_path / "ca.crt").write_text(pem)
    (tmp_path / "ca.key").write_text("key\n")
    places = [
        SimpleNamespace(name=name, next_cert=f"{tmp_path}/{name}.crt", next_key=f"{tmp_path}/{name}.key")
        for name in ("lost", "ca")
    ]
    nodes = SimpleNamespace(shell=through_a_terminal)
    assert ca_rotation._read(nodes, "cp1", places, with_keys=True) == {
        "lost": {"certificate": "", "key": ""},
        "ca": {"certificate": pem, "key": "key\n"},
    }
    assert ca_rotation._read(nodes, "cp1", places[1:], with_keys=False) == {"ca": {"certificate": pem}}
