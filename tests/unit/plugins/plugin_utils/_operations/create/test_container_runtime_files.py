# SPDX-License-Identifier: GPL-3.0-or-later
"""What an earlier run wrote goes away only where a variable says so."""

from __future__ import annotations

import pytest
from ansible.errors import AnsibleFilterError
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create.container_runtime_files import (
    container_runtime_files,
)


@pytest.mark.parametrize(
    ("runtime", "given", "pruned", "removed"),
    [
        ("crio", ["kubeops_version", "http_proxy"], False, set()),
        ("crio", ["kubeops_registry_mirrors"], True, {"50-kubeops.conf"}),
        (
            "crio",
            ["kubeops_registry_mirrors", "kubeops_registry_auth"],
            True,
            {"50-kubeops.conf", "kubeops-auth.json"},
        ),
        ("containerd", ["kubeops_https_proxy"], False, {"containerd-proxy.env", "20-kubeops-proxy.conf"}),
    ],
    ids=["none of them", "mirrors", "mirrors and credentials", "proxy"],
)
def test_what_goes_away(runtime: str, given: list[str], pruned: bool, removed: set[str]) -> None:
    values = {
        "name": runtime,
        "version": "",
        "sandbox_image": "",
        "image_repository": "r",
        "kubernetes_version": "1.36.3",
    }
    found = container_runtime_files({**values, "given": given})
    assert bool(found["prune"]) == pruned
    assert {file["path"].rpartition("/")[2] for file in found["files"] if file.get("state") == "absent"} == removed


@pytest.mark.parametrize("blank", [None, ""])
def test_a_sandbox_image_needs_a_repository(blank: str | None) -> None:
    values = {
        "name": "containerd",
        "version": "",
        "image_repository": blank,
        "kubernetes_version": "1.36.3",
        "given": [],
    }
    with pytest.raises(AnsibleFilterError, match="kubeops_image_repository"):
        container_runtime_files({**values, "sandbox_image": ""})
    assert "mirror/pause:3" in str(container_runtime_files({**values, "sandbox_image": "mirror/pause:3"}))
