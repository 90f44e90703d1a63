# SPDX-License-Identifier: GPL-3.0-or-later
"""A customised add-on is not blamed, and so not overwritten, when its pods fail for another reason."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._health.system_objects import config_maps, workloads
from ansible_collections.kubeops.cluster.plugins.module_utils._health.system_objects.model import COREFILE


def deployment(**container: Any) -> dict[str, Any]:
    spec = {"containers": [{"name": "coredns", "image": "k8s/coredns", "args": ["-conf"], **container}]}
    return {"kind": "Deployment", "metadata": {"name": "coredns"}, "spec": {"template": {"spec": spec}}}


@pytest.mark.parametrize(
    ("reason", "log", "restored"),
    [
        ("ContainerCreating", "", {}),
        ("CrashLoopBackOff", "[FATAL] plugin/loop: Loop detected", {}),
        ("CrashLoopBackOff", "flag provided but not defined: -extra", {"args": ["-conf"]}),
        ("ImagePullBackOff", "", {"image": "k8s/coredns"}),
    ],
)
def test_only_a_field_that_explains_the_failure_is_restored(reason: str, log: str, restored: dict[str, Any]) -> None:
    own = {"image": "mirror/coredns", "args": ["-conf", "-extra"]}
    pods = [{"status": {"containerStatuses": [{"state": {"waiting": {"reason": reason}}}]}}]
    found = workloads.faults(deployment(), workloads.Seen(deployment(**own), pods, pods, [], log=log))
    assert [one.repaired for one in found] == ([deployment(**{**own, **restored})] if restored else [])


@pytest.mark.parametrize(
    ("log", "blamed"),
    [
        ("/etc/coredns/Corefile:3 - Error during parsing: Unknown directive 'own'", True),
        ("/etc/coredns/Corefile:3 - Error during parsing: Unknown directive 'corrected'", False),
        ("[ERROR] plugin/errors: 2 example. A: read udp: i/o timeout", False),
        ("plugin/forward: no nameservers found", False),
    ],
)
def test_a_corefile_is_blamed_only_for_errors_in_it(log: str, blamed: bool) -> None:
    live, wanted = ({"data": {"Corefile": f". {{\n kubernetes\n {more}\n}}"}} for more in ("own", ""))
    assert bool(list(config_maps.faults(COREFILE, live, wanted, log))) == blamed


@pytest.mark.parametrize(("second", "blamed"), [("kube-dns", False), ("kube-proxy", True)])
def test_a_local_traffic_policy_is_blamed_only_if_a_node_has_no_dns_pod(second: str, blamed: bool) -> None:
    spec = {"selector": {"app": "kube-dns"}, "ports": [{"port": 53, "protocol": "UDP", "targetPort": 53}]}
    wanted = {"kind": "Service", "metadata": {"name": "kube-dns"}, "spec": spec}
    live = {**wanted, "spec": {**spec, "internalTrafficPolicy": "Local"}}
    apps = {"w1": "kube-dns", "w2": second}
    pods = [{"metadata": {"labels": {"app": app}}, "spec": {"nodeName": node}} for node, app in apps.items()]
    coredns = deployment()
    coredns["spec"]["template"]["metadata"] = {"labels": {}}
    found = workloads.dns_service(live, wanted, coredns, pods, "")
    assert [fault.repaired["spec"]["internalTrafficPolicy"] for fault in found] == ["Cluster"] * blamed
