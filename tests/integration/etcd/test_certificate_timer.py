# SPDX-License-Identifier: GPL-3.0-or-later
"""The renewal timer's program with a real external etcd. Each host is a mount namespace with its own /etc."""

from __future__ import annotations

import json
import shutil
import ssl
import subprocess
import sys
from datetime import timedelta
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock, paths
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.gateway import Gateway
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.renewal import etcd_exchange
from ansible_collections.kubeops.cluster.plugins.module_utils._pki import issue
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.certificates import renewal_timer
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import node_program

from tests.embedded_etcd import Authority
from tests.integration.etcd import test_backup_role
from tests.integration.etcd.test_backup_role import API_SERVER, Site

pytestmark = test_backup_role.pytestmark
site = test_backup_role.site
PKI, CLIENT = paths.ETCD_ROLE_PKI, etcd_exchange.API_SERVER_CLIENT
# e1 has the CA key, cp2 plays another etcd host, and cp1 an API server's.
CERTIFICATES = {"e1": etcd_exchange.MEMBER, "cp2": etcd_exchange.MEMBER, "cp1": (CLIENT,)}


@pytest.fixture
def hosts(site: Site) -> Site:
    """All certificates have 23 hours left. etcd serves those of cp2."""
    authority, member = site.etcd.authority, site.etcd.members[0]
    for host, certificates in CERTIFICATES.items():
        for path in certificates:
            target = site.path(host, path)
            target.parent.mkdir(parents=True, exist_ok=True)
            authority.issue(host, ("server", "client"))
            for suffix in (".crt", ".key"):
                shutil.copy(authority.folder / f"{host}{suffix}", target.with_suffix(suffix))
            shutil.copy(authority.certificate, target.parent)
        if host != "cp1":
            site.path(host, "/etc/etcd/etcd.env").write_text(f"ETCD_ADVERTISE_CLIENT_URLS={member.url}\n")
    site.path("e1", f"{PKI}/ca.key").write_bytes(authority.key)
    server = API_SERVER.format(encryption=paths.ENCRYPTION, url=member.url, **client_files(Path(CLIENT)))
    site.path("cp1", f"{paths.MANIFESTS}/kube-apiserver.yaml").write_text(server)
    member.kill()
    own = str(site.path("cp2", PKI))
    member.arguments = [argument.replace(str(authority.folder), own) for argument in member.arguments]
    site.etcd.start()
    program = node_program.build(renewal_timer.MODULE_UTILS, "_operations.renewal.unattended")
    (site.folder / "program").write_bytes(program)
    return site


def client_files(path: Path) -> dict[str, str]:
    return {"ca_file": str(path.with_name("ca.crt")), "cert_file": str(path), "key_file": str(path.with_suffix(".key"))}


def timer(site: Site, host: str, valid_for: str = "6d") -> tuple[int, str]:
    settings = site.folder / "settings"
    settings.write_text(json.dumps({"etcd_valid_for": valid_for, "metric_directory": ""}))
    argv = [site.folder / f"enter-{host}", sys.executable, site.folder / "program", settings]
    done = subprocess.run(argv, capture_output=True, text=True, check=False)
    return done.returncode, done.stdout + done.stderr


def served(site: Site) -> str:
    context = ssl.create_default_context(cafile=site.etcd.authority.certificate)
    context.load_cert_chain(*list(site.etcd.authority.options().values())[1:])
    address = ("127.0.0.1", int(site.etcd.members[0].url.rpartition(":")[2]))
    with ssl.create_connection(address) as plain, context.wrap_socket(plain, server_hostname=address[0]) as secured:
        return str(secured.getpeercert()["serialNumber"]).lstrip("0")


def test_every_host_gets_its_certificates_renewed_without_a_restart(hosts: Site) -> None:
    files = [hosts.path(host, path) for host, certificates in CERTIFICATES.items() for path in certificates]
    before, first = {path: path.read_bytes() for path in files}, served(hosts)
    assert [timer(hosts, host, "2d") for host in CERTIFICATES] == [(0, "")] * 3, "none is due"
    for host in ("cp1", "cp2", "e1", "cp1", "cp2"):
        code, said = timer(hosts, host)
        assert code == 0 and said, said
    for path in files:
        assert issue.validity(path.read_bytes())[1] > clock.now() + timedelta(days=5)
        assert issue.leaf_of(path.read_bytes()) == issue.leaf_of(before[path])
    assert first != served(hosts) == issue.serial(hosts.path("cp2", f"{PKI}/server.crt").read_bytes())
    as_api_server = Gateway(hosts.etcd.members[0].url, **client_files(hosts.path("cp1", CLIENT)))
    assert not [*as_api_server.below(etcd_exchange.DIRECTORY)]
    assert [timer(hosts, host) for host in CERTIFICATES] == [(0, "")] * 3


def test_only_valid_certificates_of_the_ca_are_renewed_and_only_once(hosts: Site) -> None:
    other, gateway = Authority(hosts.folder / "other"), hosts.etcd.gateway()
    other.issue("client", ("client",))
    unfit = [other.folder / "client.crt", hosts.etcd.authority.folder / "server-expired.crt"]
    for content in (b"damaged", *(path.read_bytes() for path in unfit)):
        gateway.put(etcd_exchange._entry(content), content)
    timer(hosts, "cp1")
    assert timer(hosts, "e1")[1].count("signed a certificate for cp1") == 1
    ((entry, __),) = gateway.below(etcd_exchange.DIRECTORY)
    assert timer(hosts, "e1") == (0, "")
    gateway.put(entry, hosts.path("e1", f"{PKI}/client.crt").read_bytes())
    assert timer(hosts, "cp1") == (0, f"requested the renewal of {CLIENT}\n"), "that of another key is not installed"


def test_the_timer_fails_only_when_time_runs_out(hosts: Site) -> None:
    code, said = timer(hosts, "cp1", "20d")
    assert code == 1 and "has not renewed them" in said and "renew_certificates" in said, said
    hosts.etcd.stop()
    code, said = timer(hosts, "e1")
    assert code == 0 and "left for the next run" in said, said
