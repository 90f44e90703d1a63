# SPDX-License-Identifier: GPL-3.0-or-later
"""etcd goes to its next minor version on hosts of its own, under a writing client. It needs no Kubernetes.

test_encryption_and_renewal.py has the same upgrade on control planes.
"""

from __future__ import annotations

import base64
import http.client
import json
import ssl
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

import pytest

from .background import in_background
from .cluster import BUNDLE, FULL_ONLY, Cluster, PlaybookRun
from .conftest import bundle_versions, own_lab
from .etcd_gateway import EXTERNAL, ask

pytestmark = FULL_ONLY

MEMBERS = ("e1", "e2", "e3")
PLAY = [{"hosts": "etcd", "gather_facts": False, "roles": ["kubeops.cluster.etcd"]}]


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


@dataclass
class Writer:
    """Writes a new key ten times a second. Like etcd's own client, it tries the next member if one is down."""

    addresses: list[str]
    context: ssl.SSLContext
    written: int = 0
    failures: list[str] = field(default_factory=list)

    def loop(self, stop: threading.Event) -> None:
        while not stop.wait(0.1):
            body = json.dumps({"key": encoded(f"probe/{self.written}")})
            if any(self._put(address, body) for address in self.addresses):
                self.written += 1
            else:
                self.failures.append(f"probe/{self.written}")

    def _put(self, address: str, body: str) -> bool:
        connection = http.client.HTTPSConnection(address, 2379, timeout=5, context=self.context)
        try:
            connection.request("POST", "/v3/kv/put", body)
            return connection.getresponse().status == 200
        except (OSError, http.client.HTTPException):
            return False
        finally:
            connection.close()


def install(cluster: Cluster, version: str, directory: Path) -> PlaybookRun:
    """Run the role with a bundle that has only this etcd."""
    manifest = json.loads((BUNDLE / "manifest.json").read_text())
    files = [file for file in manifest["files"] if file["path"].startswith(f"tools/etcd/v{version}/")]
    bundle = directory / version
    bundle.mkdir()
    (bundle / "tools").symlink_to(BUNDLE / "tools")
    (bundle / "manifest.json").write_text(json.dumps({**manifest, "files": files}))
    (bundle / "play.yml").write_text(json.dumps(PLAY))
    return cluster.run(playbook=str(bundle / "play"), extra={"kubeops_bundle": str(bundle)}, log=bundle / "log")


def writer(cluster: Cluster, directory: Path) -> Writer:
    identity = directory / "client.pem"
    identity.write_text(cluster.sh("e1", f"cat {EXTERNAL.certificate} {EXTERNAL.key}"))
    context = ssl.create_default_context(cadata=cluster.sh("e1", f"cat {EXTERNAL.ca}"))
    context.load_cert_chain(identity)
    return Writer([cluster.address(name) for name in MEMBERS], context)


@pytest.mark.parametrize(("old", "new"), [("3.5.32", "3.6.5"), ("3.6.11", "3.7.1")])
def test_no_write_fails_and_no_removed_member_returns(
    make_cluster: Callable[[str, str, str], Cluster], tmp_path: Path, old: str, new: str
) -> None:
    if not all((BUNDLE / f"tools/etcd/v{version}").exists() for version in (old, new)):
        pytest.skip(f"the bundle needs the binaries of etcd {old} and {new}")
    hosts = make_cluster(
        own_lab("etcd" + new[:3].replace(".", "")), bundle_versions()[-1], ",".join(f"{name}:etcd" for name in MEMBERS)
    )
    run = install(hosts, old, tmp_path)
    assert run.rc == 0, run.tail()
    time.sleep(5)  # etcd accepts a member only after the others have been connected for HealthInterval
    learner = json.dumps({"peerURLs": [f"https://{hosts.address('e1')}:12380"], "isLearner": True})
    added = ask(hosts, "e1", EXTERNAL, "/v3/cluster/member/add", learner)["member"]
    assert isinstance(added, dict)
    ask(hosts, "e1", EXTERNAL, "/v3/cluster/member/remove", json.dumps({"ID": added["ID"]}))

    client = writer(hosts, tmp_path)
    with in_background(client.loop):
        run = install(hosts, new, tmp_path)
    print(f"etcd {old} to {new} in {run.seconds:.0f} s: {client.written} writes, {len(client.failures)} failed")
    assert run.rc == 0, run.tail()
    assert client.written > 10 and client.failures == []
    keys = json.dumps({"key": encoded("probe/"), "range_end": encoded("probe0"), "count_only": True})
    for name in MEMBERS:
        assert ask(hosts, name, EXTERNAL, "/v3/maintenance/status")["version"] == new
        assert ask(hosts, name, EXTERNAL, "/v3/kv/range", keys)["count"] == str(client.written)
        members = ask(hosts, name, EXTERNAL, "/v3/cluster/member/list")["members"]
        assert isinstance(members, list) and sorted(member.get("name", "") for member in members) == list(MEMBERS)
