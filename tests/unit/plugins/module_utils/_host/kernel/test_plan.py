# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The decisions of node_settings."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._host.kernel import accept_ra
from ansible_collections.kubeops.cluster.plugins.module_utils._host.kernel.model import (
    Observed,
    Sysctl,
    Wanted,
    modules_text,
    sysctl_path,
    sysctl_text,
)
from ansible_collections.kubeops.cluster.plugins.module_utils._host.kernel.plan import plan_settings

FORWARD = "net.ipv4.ip_forward"
WANTED = Wanted(True, ("overlay", "br_netfilter"), "/m", {FORWARD: "1"}, "/s")
CONVERGED = Observed(
    effective_modules=frozenset(WANTED.modules),
    sysctls={FORWARD: Sysctl("1")},
    modules_file=modules_text(WANTED.modules),
    sysctl_file=sysctl_text(WANTED.sysctls),
)


@pytest.mark.parametrize(
    ("seen", "steps"),
    [
        (CONVERGED, []),
        (replace(CONVERGED, modules_file=None), [("write", "/m")]),
        (replace(CONVERGED, sysctl_file="old"), [("write", "/s")]),
        (replace(CONVERGED, effective_modules=frozenset({"overlay"})), [("modprobe", "br_netfilter")]),
        (replace(CONVERGED, sysctls={FORWARD: Sysctl("0")}), [("sysctl", FORWARD)]),
    ],
)
def test_one_step_per_difference(seen, steps):
    plan = plan_settings(WANTED, seen)
    assert [(step.action, step.target) for step in plan.steps] == steps
    assert not plan.refusals
    assert bool(plan.before) == plan.changed


def test_where_nothing_is_wanted_no_file_is_written():
    """One that an earlier run wrote is emptied."""
    nothing = replace(WANTED, modules=(), sysctls={})
    assert not plan_settings(nothing, replace(CONVERGED, modules_file=None, sysctl_file=None)).changed
    assert [step.target for step in plan_settings(nothing, CONVERGED).steps] == ["/m", "/s"]


@pytest.mark.parametrize(
    ("key", "rule"), [(Sysctl(None), "sysctl-exists"), (Sysctl("0", writable=False), "sysctl-writable")]
)
def test_a_key_that_cannot_be_set_is_refused_by_name_or_left_out_when_optional(key, rule):
    seen = replace(CONVERGED, sysctls={FORWARD: key})
    (refusal,) = plan_settings(WANTED, seen).refusals
    assert refusal.rule == rule and FORWARD in refusal.evidence
    tolerant = plan_settings(replace(WANTED, optional_sysctls=frozenset({FORWARD})), seen)
    assert not tolerant.refusals and FORWARD in tolerant.warnings[0]
    assert [step.target for step in tolerant.steps] == ["/s"]


def test_a_read_only_key_with_the_wanted_value_is_fine():
    seen = replace(CONVERGED, sysctls={FORWARD: Sysctl("1", writable=False)})
    plan = plan_settings(WANTED, seen)
    assert not plan.changed and not plan.refusals


def test_a_key_that_a_module_brings_is_planned_after_the_module():
    wanted = replace(WANTED, sysctls={"net.bridge.bridge-nf-call-iptables": "1"})
    seen = replace(CONVERGED, effective_modules=frozenset({"overlay"}), sysctls={})
    actions = [step.action for step in plan_settings(wanted, seen).steps]
    assert actions == ["modprobe", "write", "sysctl"] and not plan_settings(wanted, seen).refusals


@pytest.mark.parametrize(
    ("name", "path"),
    [
        (FORWARD, "/proc/sys/net/ipv4/ip_forward"),
        ("net/ipv4/conf/eth0.100/forwarding", "/proc/sys/net/ipv4/conf/eth0.100/forwarding"),
        ("net.ipv4.conf.eth0/100.forwarding", "/proc/sys/net/ipv4/conf/eth0.100/forwarding"),
    ],
)
def test_sysctl_path(name, path):
    assert sysctl_path(name) == path


def test_values_are_compared_without_white_space():
    wanted = replace(WANTED, sysctls={FORWARD: "1 2"})
    seen = replace(CONVERGED, sysctls={FORWARD: Sysctl("1\t2")}, sysctl_file=sysctl_text(wanted.sysctls))
    assert not plan_settings(wanted, seen).changed


@pytest.mark.parametrize(
    ("loaded", "listed", "steps"),
    [(False, False, [("write", "/m"), ("modprobe", "vxlan")]), (True, True, []), (True, False, [])],
)
def test_an_autoloaded_module_causes_no_drift_on_a_node_that_has_it(loaded, listed, steps):
    seen = replace(
        CONVERGED,
        effective_modules=CONVERGED.effective_modules | ({"vxlan"} if loaded else set()),
        modules_file=modules_text((*WANTED.modules, *(["vxlan"] if listed else []))),
    )
    plan = plan_settings(replace(WANTED, autoloaded_modules=("vxlan",)), seen)
    assert [(step.action, step.target) for step in plan.steps] == steps


INTERFACES = {"all": "1", "default": "1", "eth0.7": "1", "eth1": "0", "cni0": "1"}
VLAN = "net.ipv6.conf.eth0/7.accept_ra"


@pytest.mark.parametrize(
    ("routing", "file", "keys"),
    [
        (accept_ra.Routing(INTERFACES, frozenset({"eth0.7"}), default6="eth0.7"), "", [VLAN]),
        (accept_ra.Routing(INTERFACES, default4="eth0.7"), "", [VLAN]),  # the route is lost already
        (accept_ra.Routing(INTERFACES, default4="eth0.7", default6="eth0.7"), "", []),  # a static route
        (accept_ra.Routing(INTERFACES, default4="eth1"), "", []),  # NetworkManager or systemd-networkd
        (accept_ra.Routing({"eth0.7": "2"}, default6="eth0.7"), f"{VLAN} = 2\n", [VLAN]),
        (accept_ra.Routing({"eth0.7": "2"}, frozenset({"eth0.7"})), "", []),  # the operator's own setting
        (accept_ra.Routing({}), f"{VLAN} = 2\n", []),  # the interface is gone
    ],
)
def test_interfaces_that_need_accept_ra(routing, file, keys):
    assert list(accept_ra.sysctls(routing, file)) == keys


def test_accept_ra_is_set_before_forwarding():
    wanted = replace(WANTED, sysctls={accept_ra.FORWARDING: "1"})
    seen = replace(
        CONVERGED,
        routing=accept_ra.Routing(INTERFACES, frozenset({"eth0.7"})),
        sysctls={accept_ra.FORWARDING: Sysctl("0"), VLAN: Sysctl("1")},
    )
    write, *live = plan_settings(wanted, seen).steps
    assert [step.target for step in live] == [VLAN, accept_ra.FORWARDING]
    assert f"{VLAN} = 2" in write.data["content"]


INSTANCES = "fs.inotify.max_user_instances"
AT_LEAST = replace(WANTED, minimum_sysctls={INSTANCES: 8192}, minimum_file="/early")
RAISED = sysctl_text({INSTANCES: "8192"})


@pytest.mark.parametrize(
    ("key", "file", "steps", "warns"),
    [
        (Sysctl("128"), None, [("/early", RAISED), (INSTANCES, "8192")], False),
        (Sysctl("128"), RAISED, [(INSTANCES, "8192")], False),
        (Sysctl("8192"), RAISED, [], False),
        (Sysctl("65536"), RAISED, [], False),
        (Sysctl("65536"), None, [], False),
        (Sysctl("8192", writable=False), None, [], False),
        (Sysctl("128", writable=False), None, [], True),
        (Sysctl(None), None, [], False),
    ],
)
def test_a_minimum_only_raises_and_never_refuses(key, file, steps, warns):
    seen = replace(CONVERGED, sysctls={**CONVERGED.sysctls, INSTANCES: key}, minimum_file=file)
    plan = plan_settings(AT_LEAST, seen)
    assert [(step.target, *step.data.values()) for step in plan.steps] == steps
    assert not plan.refusals and bool(plan.warnings) is warns


@pytest.mark.parametrize("name", [INSTANCES, "fs/inotify/max_user_instances"])
def test_an_explicit_value_overrides_a_minimum(name):
    wanted = replace(AT_LEAST, sysctls={name: "256"})
    live = {name: Sysctl("256"), INSTANCES: Sysctl("256")}
    assert not plan_settings(wanted, replace(CONVERGED, sysctls=live, sysctl_file=sysctl_text(wanted.sysctls))).changed
