# SPDX-License-Identifier: GPL-3.0-or-later
"""A failed or interrupted rollout can be repeated at once. The API server is real, and the pods are simulated."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import nullcontext
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._kube import daemon_set
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.api import ApiClient, object_path
from ansible_collections.kubeops.cluster.plugins.module_utils._modules import kube_proxy_mode
from ansible_collections.kubeops.cluster.plugins.module_utils._network import proxy_mode
from ansible_collections.kubeops.cluster.plugins.modules import network_rollout
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.api_session import CA, IDENTITY

from tests import api_server, bare_cluster
from tests.e2e.background import in_background
from tests.e2e.cluster import FULL_ONLY
from tests.simulated_workloads import APPS, Workloads

pytestmark = FULL_ONLY
NAMESPACE, SECONDS = "kube-system", 60


@pytest.fixture(scope="module")
def workloads(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Workloads]:
    with api_server.running(tmp_path_factory.mktemp("api"), bare_cluster.ADMISSION) as session:
        api = ApiClient(session.url, str(session.directory / CA), str(session.directory / IDENTITY), timeout=SECONDS)
        made = Workloads(api, ["cp1", "w1"])
        made.register_nodes()
        with in_background(made.run):
            yield made


def install(workloads: Workloads, name: str, **spec: object) -> daemon_set.DaemonSet:
    """Create a DaemonSet with the strategy OnDelete, and wait for its pods."""
    pod = {"metadata": {"labels": {"app": name}}, "spec": {"containers": [{"name": name, "image": "old"}], **spec}}
    wanted = {"selector": {"matchLabels": {"app": name}}, "template": pod, "updateStrategy": {"type": "OnDelete"}}
    workloads.api.create(object_path("daemonsets", "", NAMESPACE, APPS), {"metadata": {"name": name}, "spec": wanted})
    made = daemon_set.DaemonSet(workloads.api, NAMESPACE, name)
    assert clock.until(lambda: made.read()["status"]["numberReady"] == len(workloads.nodes), SECONDS, 0.2)
    workloads.started.clear()
    return made


def test_a_crash_looping_agent_is_replaced_when_the_cause_is_corrected(workloads: Workloads) -> None:
    agents = install(workloads, "agent")
    workloads.api.patch(
        agents.path, {"spec": {"template": {"spec": {"containers": [{"name": "agent", "image": "new"}]}}}}
    )
    options = {"namespace": NAMESPACE, "name": "agent", "companions": [], "node": "w1", "image": "", "timeout": SECONDS}
    workloads.broken.add("w1")
    with pytest.raises(KubeopsError, match=r"on w1 is not ready.*CrashLoopBackOff"):
        network_rollout.replace_agent(workloads.api, options)

    workloads.broken.clear()
    assert network_rollout.find_outdated(workloads.api, options)["rollout"]["nodes"] == ["w1", "cp1"]
    network_rollout.replace_agent(workloads.api, options)
    assert workloads.started == ["agent w1"] * 2

    network_rollout.replace_agent(workloads.api, options)
    assert workloads.started == ["agent w1"] * 2, "an agent that is updated and ready must keep running"


def test_kube_proxy_restarts_with_a_corrected_configuration(
    workloads: Workloads, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The first run was interrupted before it could test the node, so kube-proxy runs with the new template."""
    stored = {"metadata": {"name": proxy_mode.NAME}, "data": {proxy_mode.CONFIG: "mode: ipvs"}}
    workloads.api.create(object_path("configmaps", "", NAMESPACE), stored)
    install(workloads, proxy_mode.NAME, volumes=[{"name": "config", "configMap": {"name": proxy_mode.NAME}}])
    monkeypatch.setattr(kube_proxy_mode, "admin", lambda: nullcontext(workloads.api))
    for configuration in ("mode: nftables\nclusterCIDR: wrong", "mode: nftables"):
        options = {"mode": "nftables", "state": "switched", "node": "w1", "configuration": configuration}
        call: Any = SimpleNamespace(params={**options, "timeout": SECONDS}, check_mode=False)
        kube_proxy_mode.run(call)
    assert workloads.started == ["kube-proxy w1"] * 2
