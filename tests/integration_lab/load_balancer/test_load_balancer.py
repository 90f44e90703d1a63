# SPDX-License-Identifier: GPL-3.0-or-later
"""The role with the real haproxy and keepalived, before servers that stand for API servers, asked by real clients."""

from __future__ import annotations

import json
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack
from dataclasses import dataclass, replace
from datetime import datetime, timedelta, timezone
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._network.load_balancer import haproxy
from ansible_collections.kubeops.cluster.plugins.module_utils._network.load_balancer.model import (
    ADMIN_SOCKET,
    CHECK_SCRIPT,
    Backend,
    Haproxy,
)
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from tests.e2e.cluster import FULL_ONLY
from tests.integration_lab.lab_runner import REPOSITORY, LabRunner
from tests.integration_lab.load_balancer.api_server import EMPTY
from tests.integration_lab.load_balancer.client import Client, KeptConnection, ask
from tests.lab.inventory import ENDPOINT_PORT

HERE = Path(__file__).parent
LAB = "lb"
NODES = ("cp1", "cp2", "cp3")
# A haproxy beside that of the role, before a port where nothing listens.
MONITOR = 18405
NOWHERE = Haproxy(18443, (Backend("cp1", "127.0.0.1", 9),), monitor_port=MONITOR)
SETTLED = 30.0  # seconds within which the virtual address is somewhere
GIVEN_UP = 10.0  # seconds after which health checks have found out that a machine is off
CUT_OFF = "add table ip cut; " + "; ".join(
    f"add chain ip cut {hook}s {{ type filter hook {hook} priority 0; }}; add rule ip cut {hook}s ip protocol vrrp drop"
    for hook in ("input", "output")
)


@dataclass
class Balanced:
    """Three nodes with servers, and the playbook run against them."""

    lab: LabRunner
    folder: Path
    lab_id: str = LAB

    @property
    def data(self) -> dict[str, Any]:
        text = self.lab.paths.inventory(self.lab_id).read_text()
        inventory: dict[str, Any] = json.loads(text[text.index("{") :])
        return inventory

    @property
    def vip(self) -> str:
        return str(self.data["all"]["vars"]["kubeops_vip"])

    def play(
        self, playbook: str, control_planes: Sequence[str] = NODES, limit: str = "all", **variables: object
    ) -> None:
        """Run a playbook with these hosts in the group control_plane."""
        data = self.data
        data["all"]["children"]["control_plane"]["hosts"] = {name: {} for name in control_planes}
        inventory = self.folder / "inventory.yml"
        inventory.write_text(json.dumps(data))
        program = str(Path(sys.executable).with_name("ansible-playbook"))
        command = [program, "-i", str(inventory), str(HERE / playbook), "--limit", limit, "-e", json.dumps(variables)]
        environment = {
            **self.lab.environment,
            "ANSIBLE_CONFIG": str(REPOSITORY / "ansible.cfg"),
            "ANSIBLE_COLLECTIONS_PATH": str(REPOSITORY / ".build/collections"),
        }
        done = subprocess.run(command, cwd=REPOSITORY, env=environment, capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stdout[-3000:]

    def serve(self, nodes: Sequence[str] = NODES) -> None:
        """Start the servers on nodes that lack them, as after a boot."""
        files = [HERE / "api_server.py", self.folder / "tls.crt", self.folder / "tls.key"]
        self.play("servers.yml", nodes, files=[str(file) for file in files])

    def holders(self, nodes: Sequence[str] = NODES) -> list[str]:
        """Nodes that hold the virtual address."""
        show = ["ip", "-brief", "address", "show", "to", self.vip]
        return [node for node in nodes if self.lab("exec", "--id", LAB, node, *show).strip()]

    def wait_for_holders(self, wanted: Callable[[list[str]], bool]) -> None:
        """Until those that hold the address are as wanted."""
        deadline = time.monotonic() + SETTLED
        while not wanted(holders := self.holders()):
            assert time.monotonic() < deadline, f"the virtual address is on {holders}"
            time.sleep(0.5)


def write_certificate(folder: Path) -> None:
    """tls.crt and tls.key, signed by itself."""
    key = ec.generate_private_key(ec.SECP256R1())
    name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "api-server")])
    now = datetime.now(timezone.utc)
    builder = x509.CertificateBuilder().subject_name(name).issuer_name(name).public_key(key.public_key())
    builder = builder.serial_number(x509.random_serial_number())
    builder = builder.not_valid_before(now - timedelta(hours=1)).not_valid_after(now + timedelta(days=1))
    pem, plain = serialization.Encoding.PEM, serialization.NoEncryption()
    (folder / "tls.crt").write_bytes(builder.sign(key, hashes.SHA256()).public_bytes(pem))
    (folder / "tls.key").write_bytes(key.private_bytes(pem, serialization.PrivateFormat.PKCS8, plain))


@pytest.fixture(scope="module")
def balanced(shared_lab: LabRunner, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Balanced]:
    """Three servers, two of them in the inventory's control plane and behind the virtual address."""
    folder = tmp_path_factory.mktemp("load_balancer")
    write_certificate(folder)
    shared_lab("up", "--id", LAB, "--nodes", ",".join(f"{node}:control_plane" for node in NODES))
    made = Balanced(shared_lab, folder)
    made.serve()
    made.play("balance.yml", NODES[:2])
    made.wait_for_holders(bool)
    yield made


@pytest.mark.parametrize(
    "settings",
    [
        NOWHERE,
        Haproxy(8443, (Backend("a", "2001:db8::1", 6443), Backend("b", "2001:db8::2", 6443)), peers=("2001:db8::2",)),
        Haproxy(8443, (Backend("a", "192.0.2.1", 6443),), bind_address="192.0.2.100", hard_stop_after="30m"),
        replace(NOWHERE, etcd_bind="127.0.0.1:2378", members=(Backend("b", "192.0.2.2", 2379),)),
    ],
)
def test_haproxy_accepts_the_configuration(settings: Haproxy, balanced: Balanced) -> None:
    script = 'printf %s "$1" > /run/candidate.cfg; haproxy -c -f /run/candidate.cfg'
    done = balanced.lab.try_run("exec", "--id", LAB, "cp1", "sh", "-c", script, "sh", haproxy.render(settings))
    assert done.returncode == 0, done.stderr
    assert "WARNING" not in done.stderr


def may_hold_the_address(balanced: Balanced, *peers: str) -> bool:
    """What the check script of cp1 tells keepalived."""
    return balanced.lab.try_run("exec", "--id", LAB, "cp1", CHECK_SCRIPT, str(MONITOR), *peers).returncode == 0


def test_the_address_is_given_up_without_haproxy_and_stays_without_any_api_server(balanced: Balanced) -> None:
    assert not may_hold_the_address(balanced)
    config = haproxy.render(NOWHERE).replace(ADMIN_SOCKET, "/run/lone.sock")
    script = 'printf %s "$1" > /run/lone.cfg; systemd-run --unit=lone haproxy -db -f /run/lone.cfg'
    balanced.lab("exec", "--id", LAB, "cp1", "sh", "-c", script, "sh", config)
    deadline = time.monotonic() + SETTLED
    while not may_hold_the_address(balanced, "127.0.0.2"):
        assert time.monotonic() < deadline, "the address is given up though no load balancer reaches an API server"
        time.sleep(0.2)


@FULL_ONLY
@pytest.mark.parametrize(("empty", "asked"), [(["cp1"], {"cp2"}), (["cp1", "cp2"], {"cp1", "cp2"})])
def test_a_server_without_data_gets_no_clients_while_another_has_it(
    balanced: Balanced, empty: list[str], asked: set[str]
) -> None:
    try:
        for node in empty:
            balanced.lab("exec", "--id", LAB, node, "touch", EMPTY)
        time.sleep(GIVEN_UP)
        with Client(balanced.vip, ENDPOINT_PORT) as client:
            time.sleep(2)
    finally:
        for node in empty:
            balanced.lab("exec", "--id", LAB, node, "rm", "-f", EMPTY)
        time.sleep(GIVEN_UP / 2)
    assert (client.failures, set(client.answered_by)) == ([], asked)


@FULL_ONLY
def test_a_changed_set_of_control_planes_drops_no_connection(balanced: Balanced) -> None:
    with ExitStack() as open_clients:
        kept = [open_clients.enter_context(KeptConnection(balanced.vip, ENDPOINT_PORT)) for __ in range(4)]
        client = open_clients.enter_context(Client(balanced.vip, ENDPOINT_PORT))
        assert {each.backend for each in kept} == {"cp1", "cp2"}
        balanced.play("balance.yml")
        time.sleep(2)
        # As remove_node does: a keepalived that the others no longer talk to would take the address too.
        leaving = next(node for node in NODES if node not in balanced.holders())
        balanced.lab("exec", "--id", LAB, leaving, "systemctl", "stop", "keepalived")
        balanced.play("balance.yml", [node for node in NODES if node != leaving])
        time.sleep(2)
    assert client.failures == []
    assert "cp3" in client.answered_by, "the added server got no request"
    assert [each.failure for each in kept] == [""] * len(kept)
    assert min(each.answers for each in kept) > 0


@FULL_ONLY
def test_a_reload_sends_nobody_to_a_node_that_is_off(balanced: Balanced) -> None:
    balanced.play("balance.yml")
    (holder,) = balanced.holders()
    off = next(node for node in NODES if node != holder)
    balanced.lab("stop", "--id", LAB, off)
    try:
        time.sleep(GIVEN_UP)
        with Client(balanced.vip, ENDPOINT_PORT) as client:
            balanced.play("balance.yml", limit=holder, load_balancer_max_connections=5000)
            time.sleep(5)
    finally:
        balanced.lab("start", "--id", LAB, off)
    assert client.failures == []
    assert client.slowest < 2, "somebody waited for the node that is off"
    balanced.serve()
    with Client(balanced.vip, ENDPOINT_PORT) as client:
        deadline = time.monotonic() + SETTLED
        while off not in client.answered_by:
            assert time.monotonic() < deadline, "it gets no requests though it is back"
            time.sleep(0.5)


@FULL_ONLY
def test_the_address_stays_while_the_first_load_balancer_gets_others(balanced: Balanced) -> None:
    """Its keepalived has had nobody to talk to."""
    (holder,) = balanced.holders()
    for node in NODES:
        if node != holder:
            balanced.lab("exec", "--id", LAB, node, "systemctl", "stop", "keepalived")
    # In this order: keepalived would keep a file without peers as it is.
    balanced.lab("exec", "--id", LAB, holder, "rm", "/etc/keepalived/keepalived.conf")
    balanced.play("balance.yml", [holder])
    time.sleep(SETTLED / 5)
    journal = ["journalctl", "--unit=keepalived", "--since=-4s", "--output=cat", "--quiet"]
    assert balanced.lab("exec", "--id", LAB, holder, *journal) == "", "it complains all the time"
    with Client(balanced.vip, ENDPOINT_PORT, timeout=2.0) as client:
        # As create_cluster does: the one in use learns of the others before they begin.
        balanced.play("balance.yml", limit=holder)
        balanced.play("balance.yml")
        time.sleep(SETTLED / 5)
    assert client.failures == []
    assert client.slowest < 3, "the address was gone"


@FULL_ONLY
def test_no_request_fails_when_a_node_hands_the_address_over(balanced: Balanced) -> None:
    """Several are always under way."""
    balanced.play("balance.yml")
    (holder,) = balanced.holders()
    with Client(balanced.vip, ENDPOINT_PORT, pause=0.3) as client:
        balanced.play("handover.yml", limit=holder)
        time.sleep(SETTLED / 10)
    assert client.failures == []
    assert balanced.holders() not in ([], [holder])
    balanced.lab("exec", "--id", LAB, holder, "systemctl", "start", "keepalived")


@FULL_ONLY
def test_clients_find_the_holder_after_two_have_held_the_address(balanced: Balanced) -> None:
    """The last one is cut off from the advertisements of the others, and has the lowest priority."""
    balanced.play("balance.yml")
    last = NODES[-1]
    if balanced.holders() == [last]:
        balanced.lab("exec", "--id", LAB, last, "systemctl", "restart", "keepalived")
    balanced.wait_for_holders(lambda holders: len(holders) == 1 and last not in holders)
    balanced.lab("exec", "--id", LAB, last, "nft", CUT_OFF)
    try:
        balanced.wait_for_holders(lambda holders: last in holders)
        time.sleep(7)  # it repeats its announcement after five seconds
        ask(balanced.vip, ENDPOINT_PORT)
    finally:
        balanced.lab("exec", "--id", LAB, last, "nft", "delete table ip cut")
    balanced.wait_for_holders(lambda holders: len(holders) == 1)
    # Shorter than an ARP entry lasts.
    assert ask(balanced.vip, ENDPOINT_PORT, timeout=4.0) in NODES


@FULL_ONLY
def test_the_address_leaves_a_node_that_dies(balanced: Balanced) -> None:
    balanced.play("balance.yml")
    (holder,) = balanced.holders()
    others = [node for node in NODES if node != holder]
    with Client(balanced.vip, ENDPOINT_PORT, timeout=2.0) as client:
        time.sleep(1)
        balanced.lab("stop", "--id", LAB, holder)
        deadline = time.monotonic() + SETTLED
        while not balanced.holders(others):
            assert time.monotonic() < deadline, f"nobody takes the virtual address of {holder}"
            time.sleep(0.5)
        # Until its health checks have timed out, haproxy still tries the dead API server.
        failed = -1
        while failed != len(client.failures):
            assert time.monotonic() < deadline, f"still failing: {client.failures[-1]}"
            failed = len(client.failures)
            time.sleep(client.timeout + 1)
    assert client.requests[-1][0] > client.failures[-1][0], f"still failing: {client.failures[-1]}"
