# SPDX-License-Identifier: GPL-3.0-or-later
"""Images that a worker pulls before its upgrade."""

from __future__ import annotations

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
