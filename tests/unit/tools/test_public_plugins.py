# SPDX-License-Identifier: GPL-3.0-or-later
"""A public plugin is supported for ever, so none may become public because its mark was forgotten."""

from __future__ import annotations

import re

import pytest

pytest.importorskip("antsibull_docs_parser", reason="pages are generated in the newest environment alone")

from tools import paths
from tools.docs.plugin_pages import INTERNAL

PUBLIC = {
    "modules": {
        "cert_check", "cert_renew", "cluster_facts", "cluster_verify", "etcd_member", "etcd_ship", "etcd_snapshot",
        "etcd_verify", "kube_apply", "kubeadm_init", "kubeadm_join", "kubeadm_token", "kubeadm_upgrade", "kubeconfig",
        "node_drain", "node_facts", "old_copies", "static_pods", "user_kubeconfig", "version_skew",
    },
    "filter": {"certificate_report", "to_toml", "version_skew"},
    "lookup": set(),
}  # fmt: skip


@pytest.mark.parametrize("kind", PUBLIC)
def test_all_other_plugins_are_marked_as_internal(kind: str) -> None:
    texts = {path.stem: path.read_text() for path in (paths.ROOT / "plugins" / kind).glob("[a-z]*.py")}
    texts.update({path.stem: path.read_text() for path in (paths.ROOT / "plugins" / kind).glob("*.yml")})
    marked = re.compile(rf"^ *short_description: .*{re.escape(INTERNAL)}$", re.MULTILINE)
    assert {name for name, text in texts.items() if not marked.search(text)} == PUBLIC[kind]
