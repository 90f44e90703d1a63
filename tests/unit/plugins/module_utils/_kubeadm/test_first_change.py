# SPDX-License-Identifier: GPL-3.0-or-later
"""What someone else has set is named before it is replaced, and refused if it protects something."""

from __future__ import annotations

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import paths
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._core.plan import Plan
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import drift, first_change
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.generate import Generated
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host


def pod(*flags: str, more: str = "") -> dict[str, dict[str, str]]:
    command = "".join(f"    - --{flag}\n" for flag in flags)
    text = f"spec:\n  containers:\n  - command:\n    - kube-apiserver\n{command}    name: kube-apiserver\n{more}"
    return {"manifests": {"kube-apiserver": text}}


def kubelet(text: str) -> dict[str, dict[str, str]]:
    return {"kubelet": {"kubeadm-flags.env" if "--" in text else "config.yaml": text}}


def proxy(text: str) -> dict[str, dict[str, dict[str, str]]]:
    return {"config_maps": {"kube-proxy": {"config.conf": text}}}


def planned(old, new) -> Plan:
    return drift.plan(Generated(**new), drift.Live(**old))


PLUGINS = "enable-admission-plugins=NodeRestriction"
ANONYMOUS = "authentication:\n  anonymous:\n    enabled: {}\n"


@pytest.mark.parametrize(
    ("old", "new", "named"),
    [
        (pod("anonymous-auth=false", "v=1"), pod("v=1"), "removes --anonymous-auth"),
        (pod("oidc-client-id=hunter2"), pod(), "removes --oidc-client-id"),
        (pod(f"{PLUGINS},AlwaysPullImages"), pod(PLUGINS), "removes --enable-admission-plugins=AlwaysPullImages"),
        (pod(), pod("enable-bootstrap-token-auth=true"), "changes --enable-bootstrap-token-auth"),
        (
            pod(more="    env:\n    - name: HTTPS_PROXY\n      value: hunter2\n"),
            pod(),
            "removes env[HTTPS_PROXY].value",
        ),
        (pod(more="    resources:\n      limits:\n        memory: 8Gi\n"), pod(), "removes resources.limits.memory"),
        (kubelet("a: 1\ntlsCertFile: /k.crt\n"), kubelet("a: 1\n"), "removes tlsCertFile"),
        (kubelet("a: 1\nenableDebuggingHandlers: false\n"), kubelet("a: 1\n"), "removes enableDebuggingHandlers"),
        (
            kubelet(ANONYMOUS.format("false")),
            kubelet(ANONYMOUS.format("true")),
            "changes authentication.anonymous.enabled",
        ),
        (kubelet("a: &anchor 1\n"), kubelet("a: 1\n"), "removes settings that could not be read"),
        (kubelet('A=--v=2 --address "10.0.0.1"'), kubelet("A=--v=2"), "removes --address"),
        (proxy("nodePortAddresses:\n- 10.0.0.0/8\n"), proxy("nodePortAddresses: null\n"), "removes nodePortAddresses"),
    ],
)
def test_a_protection_is_refused_until_its_loss_is_accepted(old, new, named):
    with pytest.raises(Refusal, match="kubeops_accept_losses=HOSTS") as refusal:
        first_change.accounted(planned(old, new))
    assert refusal.value.seen.endswith(f"it {named}") and "hunter2" not in str(refusal.value)
    (step,) = first_change.accounted(planned(old, new), accepted=True).steps
    assert step.reason.endswith(f"; this {named}")


@pytest.mark.parametrize(
    ("old", "new", "named"),
    [
        (pod("event-ttl=3h", "v=1"), pod("v=2"), "changes --v and removes --event-ttl"),
        (pod("anonymous-auth=true"), pod("anonymous-auth=false"), "changes --anonymous-auth"),
        (pod("bind-address=0.0.0.0"), pod(), "removes --bind-address"),
        (pod(PLUGINS), pod(f"{PLUGINS},AlwaysPullImages", "audit-log-path=/a"), ""),
        (kubelet("a: 1\nmaxPods: 200\nreadOnlyPort: 10255\n"), kubelet("a: 1\n"), "removes maxPods, readOnlyPort"),
        (kubelet("a: 1\nevictionPressureTransitionPeriod: 0s\n"), kubelet("a: 1\n"), ""),
        (kubelet(""), kubelet(ANONYMOUS.format("true")), ""),
    ],
)
def test_other_losses_are_named(old, new, named):
    (step,) = first_change.accounted(planned(old, new)).steps
    assert step.reason.partition("; this ")[2] == named


def test_a_file_that_the_kubelet_does_not_read_loses_nothing():
    plan = planned(kubelet("tlsCertFile: /k.crt\n"), kubelet("a: 1\n"))
    assert first_change.accounted(plan, [paths.KUBELET_CONFIG]) == plan


RESERVED = "a: 1\nsystemReserved:\n  memory: {}\n"


def test_a_worker_follows_a_change_of_the_clusters_configuration():
    old = RESERVED.format("1Gi")
    plan = planned(kubelet(old), kubelet("a: 1\nreadOnlyPort: 10255\n"))
    assert first_change.accounted(plan, shared=first_change.digests(old)) == plan
    assert "1Gi" not in str(first_change.digests(old))


@pytest.mark.parametrize("shared", [RESERVED.format("1Gi"), "a: 1\n", ""])
@pytest.mark.parametrize("own", [RESERVED.format("2Gi"), "a: &anchor 1\n"])
def test_a_workers_own_setting_is_still_refused(own, shared):
    with pytest.raises(Refusal, match="it removes"):
        first_change.accounted(planned(kubelet(own), kubelet("a: 1\n")), shared=first_change.digests(shared))


@pytest.mark.parametrize(
    ("given", "accepts"),
    [
        ({"kubeops_accept_losses": ["w1"]}, True),
        ({"kubeops_accept_losses": "cp1,w1"}, True),
        ({"kubeops_accept_losses": "w10"}, False),
        ({"kubeops_manual_settings": "drop"}, False),
    ],
)
def test_only_the_named_hosts_accept_losses(given, accepts):
    assert Host({"inventory_hostname": "w1", **given}).accepts_losses is accepts
