# SPDX-License-Identifier: GPL-3.0-or-later
"""The configuration of a load balancer that serves only its own node."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._kube import kubeconfig
from ansible_collections.kubeops.cluster.plugins.module_utils._modules import load_balancer
from ansible_collections.kubeops.cluster.plugins.module_utils._network.load_balancer import haproxy, kind, plan

DEFAULTS = {name: option.get("default") for name, option in load_balancer.OPTIONS.items()}
GIVEN = {"port": 8443, "backends": {"cp1": "fd00::1"}, "etcd_bind": "127.0.0.1:2378", "etcd_members": {"cp2": "::2"}}
CENTRAL = load_balancer.haproxy_settings({**DEFAULTS, **GIVEN})
LOCAL = load_balancer.haproxy_settings({**DEFAULTS, **GIVEN, "local": True})


def test_it_listens_only_on_loopback() -> None:
    binds = [line.split()[1] for line in haproxy.render(LOCAL).splitlines() if line.startswith("    bind ")]
    assert binds == ["127.0.0.1:8443", "127.0.0.1:2378"]


def test_an_old_port_is_kept_during_a_move() -> None:
    assert haproxy.beside(replace(LOCAL, port=9443), haproxy.render(LOCAL)).also == ("127.0.0.1:8443",)


def test_it_does_not_replace_the_other_kind() -> None:
    local, central = haproxy.render(LOCAL), haproxy.render(CENTRAL)
    assert [kind.of_config(text) for text in (local, central, "global\n")] == ["local", "central", ""]
    assert plan.switch(LOCAL, central)
    assert plan.switch(CENTRAL, local)
    assert not (plan.switch(LOCAL, local) or plan.switch(LOCAL, "global\n") or plan.switch(CENTRAL, central))


@pytest.mark.parametrize(
    ("url", "outside"),
    [("https://127.0.0.1:8443", "https://10.0.0.1:6443"), ("https://api.example:8443", "https://api.example:8443")],
)
def test_kubeconfigs_for_other_machines(url: str, outside: str) -> None:
    assert kubeconfig.outside_server(url, "https://10.0.0.1:6443") == outside
