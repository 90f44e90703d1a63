# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._network.load_balancer import (
    first_states,
    haproxy,
    keepalived,
    plan,
)
from ansible_collections.kubeops.cluster.plugins.module_utils._network.load_balancer.model import (
    Backend,
    File,
    Haproxy,
    Keepalived,
    Observed,
    SeenFile,
    SeenService,
    Service,
)
from ansible_collections.kubeops.cluster.plugins.module_utils._network.load_balancer.server import Server

GOLDEN = Path(__file__).parent / "golden"
BACKENDS = (Backend("cp1", "192.0.2.11", 6443), Backend("cp2", "192.0.2.12", 6443))
BALANCER = Haproxy(8443, BACKENDS, peers=("192.0.2.12",))
ADDRESS = Keepalived("192.0.2.100", "eth0", "192.0.2.11", "cp1", ("192.0.2.12",), 200, 0)
CONFIG = "/etc/haproxy/haproxy.cfg"


def test_haproxy_golden() -> None:
    assert haproxy.render(BALANCER) == (GOLDEN / "haproxy.cfg").read_text()


def test_other_members_of_etcd_are_asked_at_a_place_of_their_own() -> None:
    """It comes last, and is none of those where clients of the API connect."""
    member = Backend("cp2", "192.0.2.12", 2379)
    text = haproxy.render(replace(BALANCER, etcd_bind="127.0.0.1:2378", members=(member,)))
    assert "frontend etcd\n    bind 127.0.0.1:2378\n    maxconn 4000\n" in text
    assert "\n    maxconn 8100\n" in text.partition("\ndefaults\n")[0]
    assert text.endswith("\n    server cp2 192.0.2.12:2379\n")
    assert haproxy.listening(text) == haproxy.listening(haproxy.render(BALANCER))


def test_no_two_proxies_of_haproxy_have_one_name() -> None:
    """haproxy 3.3 does not start with them."""
    words = [line.split() for line in haproxy.render(replace(BALANCER, members=BACKENDS)).splitlines()]
    names = [line[1] for line in words if line and line[0] in ("frontend", "backend", "listen")]
    assert len(names) == len(set(names)) > 2


def test_servers_that_are_off_or_new_are_not_tried_first() -> None:
    three = (*BACKENDS, Backend("cp3", "192.0.2.13", 6443))
    text = first_states.render(three, {"cp1": Server(True), "cp2": Server(False)})
    rows = [line.split() for line in text.removeprefix(first_states.NOTHING).splitlines()]
    assert {(row[1], row[3]) for row in rows} == {
        (backend, server) for backend in ("kube-apiserver", "kube-apiserver-slow") for server in ("cp2", "cp3")
    }
    # Fields 5 and 18 of haproxy's format: the state, of which 0 is stopped, and the port.
    assert {(len(row), row[5], row[18]) for row in rows} == {(20, "0", "6443")}


@pytest.mark.parametrize("known", [{}, {"cp1": Server(False)}, {"cp1": Server(True), "cp2": Server(True)}])
def test_somebody_is_always_tried(known: dict[str, Server]) -> None:
    assert first_states.render(BACKENDS, known) == first_states.NOTHING


def test_keepalived_golden() -> None:
    assert keepalived.render(ADDRESS) == (GOLDEN / "keepalived.conf").read_text()


def test_one_load_balancer_advertises_to_itself() -> None:
    alone = keepalived.render(replace(ADDRESS, peers=()))
    assert f"    unicast_peer {{\n        {ADDRESS.vip}\n    }}\n" in alone
    assert [address.vip for address in keepalived.held(alone)] == [ADDRESS.vip]


def test_multicast_stays_until_there_are_peers() -> None:
    alone = replace(ADDRESS, peers=())
    present = keepalived.render(replace(alone, multicast=True))
    assert "unicast" not in present
    assert keepalived.render(keepalived.beside(alone, present, keep=False)) == present
    assert "unicast_peer" in keepalived.render(keepalived.beside(ADDRESS, present, keep=False))
    assert "unicast_peer" in keepalived.render(keepalived.beside(alone, "", keep=False))


def test_a_file_is_not_rewritten_only_to_announce_the_address_again() -> None:
    keyword, present = "vrrp_higher_prio_send_advert", keepalived.render(replace(ADDRESS, reannounce=False))
    assert keyword not in present
    assert keepalived.render(keepalived.beside(ADDRESS, present, keep=False)) == present
    other = replace(ADDRESS, priority=1)
    changed = keepalived.render(keepalived.beside(other, present, keep=False))
    assert keyword in changed
    assert keepalived.render(keepalived.beside(other, changed, keep=False)) == changed
    assert keyword in keepalived.render(keepalived.beside(ADDRESS, "", keep=False))


def test_fingerprint_is_the_same_in_the_file_and_in_show_info() -> None:
    config = haproxy.render(BALANCER)
    shown = f"Name: HAProxy\nnode: cp1\ndescription: {haproxy.fingerprint(config)}\nUptime: 0d\n"
    assert haproxy.fingerprint(shown) == haproxy.fingerprint(config)
    assert haproxy.fingerprint(config).startswith("kubeops-")


def test_fingerprint_changes_with_a_backend() -> None:
    other = haproxy.render(Haproxy(8443, BACKENDS[:1], peers=("192.0.2.12",)))
    assert haproxy.fingerprint(other) != haproxy.fingerprint(haproxy.render(BALANCER))


@pytest.mark.parametrize(
    ("settings", "bind"),
    [
        (BALANCER, "bind *:8443"),
        (Haproxy(8443, BACKENDS, bind_address="192.0.2.100"), "bind 192.0.2.100:8443"),
        (Haproxy(8443, (Backend("cp1", "2001:db8::1", 6443),)), "bind [::]:8443 v4v6"),
    ],
)
def test_bind(settings: Haproxy, bind: str) -> None:
    assert bind in haproxy.render(settings)


@pytest.mark.parametrize(("vip", "router_id"), [("192.0.2.100", 100), ("192.0.2.0", 255), ("2001:db8::7", 7)])
def test_router_id(vip: str, router_id: int) -> None:
    assert keepalived.router_id(vip) == router_id


@pytest.mark.parametrize(("position", "priority"), [(0, 200), (1, 199), (500, 1)])
def test_priority(position: int, priority: int) -> None:
    assert keepalived.priority(position) == priority


def observed(content: str | None = "new", **service: Any) -> Observed:
    seen = SeenFile(content, 0o644, 100.0) if content is not None else SeenFile()
    state: dict[str, Any] = {"active": True, "enabled": True, "changed_at": 200.0, "fingerprint": "f", **service}
    return Observed({CONFIG: seen}, {"haproxy": SeenService(**state)})


@pytest.mark.parametrize(
    ("seen", "fingerprint", "actions"),
    [
        (observed(), "f", []),
        (observed("old"), "f", ["write", "reload"]),
        (observed(None, active=False, enabled=False), "f", ["write", "enable", "start"]),
        (observed(active=False), "f", ["start"]),
        # A run died between writing the file and the reload.
        (observed(fingerprint="older"), "f", ["reload"]),
        (observed(fingerprint=None), "f", ["reload"]),
        (observed(changed_at=50.0), "", ["reload"]),
        (observed(changed_at=150.0), "", []),
    ],
)
def test_plan(seen: Observed, fingerprint: str, actions: list[str]) -> None:
    service = Service("haproxy", (File(CONFIG, "new"),), fingerprint)
    assert [step.action for step in plan.make([service], seen).steps] == actions


def test_diff_shows_only_files_that_differ() -> None:
    service = Service("haproxy", (File(CONFIG, "new"),), "f")
    diff = {"before_header": CONFIG, "after_header": CONFIG, "before": "old", "after": "new"}
    assert list(plan.make([service], observed("old")).diffs) == [diff]
    assert not plan.make([service], observed("new")).diffs


@pytest.mark.parametrize(
    ("balancer", "address", "own", "rules"),
    [
        (BALANCER, ADDRESS, {"192.0.2.11"}, []),
        (Haproxy(6443, BACKENDS), ADDRESS, {"192.0.2.11"}, ["endpoint_port"]),
        (Haproxy(6443, BACKENDS, bind_address="192.0.2.100"), None, {"192.0.2.11"}, []),
        (Haproxy(6443, BACKENDS), None, {"192.0.2.50"}, []),
        (BALANCER, Keepalived("192.0.2.12", "eth0", "192.0.2.11", "cp1", (), 200, 0), set(), ["vip_free"]),
        (BALANCER, Keepalived("192.0.2.100", "", "192.0.2.11", "cp1", (), 200, 0), set(), ["vip_interface"]),
    ],
)
def test_refusals(balancer: Haproxy, address: Keepalived | None, own: set[str], rules: list[str]) -> None:
    assert [refused.rule for refused in plan.refusals(balancer, address, own)] == rules


MOVED = replace(ADDRESS, vip="192.0.2.200")


@pytest.mark.parametrize(
    ("before", "after", "also"),
    [
        pytest.param(BALANCER, BALANCER, (), id="the same"),
        pytest.param(BALANCER, replace(BALANCER, port=443), ("*:8443",), id="another port"),
        pytest.param(
            replace(BALANCER, port=443, also=("*:8443",)), replace(BALANCER, port=443), ("*:8443",), id="again"
        ),
        pytest.param(replace(BALANCER, port=443, also=("*:8443",)), BALANCER, ("*:443",), id="and back"),
        pytest.param(replace(BALANCER, bind_address="192.0.2.100"), BALANCER, (), id="everywhere from now on"),
        pytest.param(
            replace(BALANCER, bind_address="192.0.2.100"),
            replace(BALANCER, bind_address="192.0.2.200"),
            ("192.0.2.100:8443",),
            id="another address",
        ),
    ],
)
def test_haproxy_listens_where_it_did(before: Haproxy, after: Haproxy, also: tuple[str, ...]) -> None:
    kept = haproxy.beside(after, haproxy.render(before))
    assert kept.also == also
    assert haproxy.listening(haproxy.render(kept))[1:] == also


def test_a_file_of_others_says_nothing_about_endpoints() -> None:
    assert haproxy.beside(BALANCER, "frontend web\n    bind *:80\n") == BALANCER
    theirs = keepalived.render(MOVED).replace("Managed by", "Inspired by")
    assert keepalived.beside(ADDRESS, theirs, keep=True) == ADDRESS


def test_a_virtual_address_stays_in_its_instance_from_beginning_to_end() -> None:
    """Otherwise keepalived would give it up for some seconds."""
    before = keepalived.render(ADDRESS)
    both = keepalived.beside(MOVED, before, keep=True)
    assert before.partition("\nvrrp_instance")[2] in keepalived.render(both)
    assert keepalived.beside(MOVED, keepalived.render(both), keep=True) == both

    (old,) = both.also
    alone = keepalived.beside(MOVED, keepalived.render(both), keep=False)
    assert (old.vip, old.instance, alone.also) == (ADDRESS.vip, ADDRESS.instance, ())
    assert alone.instance == both.instance != ADDRESS.instance


def test_two_virtual_addresses_need_two_router_ids() -> None:
    other = keepalived.beside(replace(ADDRESS, vip="198.51.100.100"), keepalived.render(ADDRESS), keep=True)
    assert [refused.rule for refused in plan.refusals(BALANCER, other, {"192.0.2.11"})] == ["vip_router_id"]
