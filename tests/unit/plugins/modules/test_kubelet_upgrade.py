# SPDX-License-Identifier: GPL-3.0-or-later
"""Images that a worker pulls before its upgrade, and the restarts of the kubelet."""

from __future__ import annotations

from contextlib import nullcontext
from types import SimpleNamespace
from typing import cast

import pytest
from ansible.module_utils.basic import AnsibleModule
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._host.runtime import cri
from ansible_collections.kubeops.cluster.plugins.modules import kubelet_upgrade

LISTED = ["mirror:5000/k8s/pause:3.10", "mirror:5000/k8s/coredns/coredns:v1.14.2", "mirror:5000/k8s/etcd:3.6.5-0"]


def pulled(unused: list[str], *, check: bool = False) -> bool:
    params = {"kubeadm": "/new/kubeadm", "configuration": "{}", "unused": unused}
    module = cast(AnsibleModule, SimpleNamespace(params=params, check_mode=check))
    runner = SimpleNamespace(run=lambda *_argv, **_options: SimpleNamespace(stdout="\n".join(LISTED)))
    return bool(kubelet_upgrade.pulled(module, cast(Runner, runner), "v1.36.3")["changed"])


def test_only_missing_images_are_pulled_and_none_in_check_mode(monkeypatch: pytest.MonkeyPatch) -> None:
    present = LISTED[:1]
    monkeypatch.setattr(cri, "local", lambda: SimpleNamespace(image_id=present.count, pull_image=present.append))
    assert [pulled(["etcd"], check=check) for check in (True, False, False)] == [True, True, False]
    assert present == LISTED[:2]


def test_without_a_registry_only_a_missing_image_stops_the_upgrade(monkeypatch: pytest.MonkeyPatch) -> None:
    def pull(_image: str) -> None:
        raise KubeopsError("no such host")

    monkeypatch.setattr(cri, "local", lambda: SimpleNamespace(image_id=LISTED[:2].count, pull_image=pull))
    assert not pulled(["etcd"])
    with pytest.raises(KubeopsError, match=r"k8s/etcd:3\.6\.5-0 is not on this node.*add the image to the bundle"):
        pulled([])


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
