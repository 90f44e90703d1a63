# SPDX-License-Identifier: GPL-3.0-or-later
"""Images that a worker pulls before its upgrade, and the restarts of the kubelet."""

from __future__ import annotations

from contextlib import nullcontext
from types import SimpleNamespace
from typing import cast

import pytest
from ansible.module_utils.basic import AnsibleModule
from ansible_collections.kubeops.cluster.plugins.module_utils._host.runtime import cri
from ansible_collections.kubeops.cluster.plugins.modules import kubelet_upgrade


def test_only_missing_images_are_pulled_and_none_in_check_mode(monkeypatch: pytest.MonkeyPatch) -> None:
    present = ["pause:3.10"]
    runtime = SimpleNamespace(image_id=present.count, pull_image=present.append)
    monkeypatch.setattr(cri, "local", lambda: runtime)
    params = {"version": "1.36.3", "state": "pulled", "images": ["pause:3.10", "kube-proxy:v1.36.3"]}
    modules = [cast(AnsibleModule, SimpleNamespace(params=params, check_mode=check)) for check in (True, False, False)]
    assert [kubelet_upgrade.ensure(module)["changed"] for module in modules] == [True, True, False]
    assert present == params["images"]


@pytest.mark.parametrize(
    ("before", "replaced", "expected"),
    [({"etcd": cri.Container()}, True, ["verify", "restart"]), ({"etcd": cri.Container()}, False, ["verify"]),
     ({}, True, ["verify"])],
)  # fmt: skip
def test_a_kubelet_that_lost_its_api_server_restarts_after_that_is_back(before, replaced, expected, monkeypatch):
    done = []
    monkeypatch.setattr(kubelet_upgrade.kubelet, "wait", lambda *arguments: "")
    monkeypatch.setattr(kubelet_upgrade.kubelet, "wait_for_replacement", lambda *arguments: replaced)
    monkeypatch.setattr(kubelet_upgrade.journal, "exclusive", nullcontext)
    monkeypatch.setattr(kubelet_upgrade.upgrade_act, "verify", lambda target: done.append("verify"))
    monkeypatch.setattr(kubelet_upgrade.component.Kubelet, "restart", lambda self: done.append("restart"))
    kubelet_upgrade._verify(None, "v1.36.3", 1, before)
    assert done == expected
