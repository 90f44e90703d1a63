# SPDX-License-Identifier: GPL-3.0-or-later
"""The scripts that run flannel and kube-proxy on Windows nodes, in pwsh with a directory as drive C."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import time
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._network.cni.windows_manifest import FLANNEL, READINESS

from tests.e2e.cluster import FULL_ONLY

SCRIPTS = Path(__file__).parents[3] / "roles" / "cni" / "files" / "windows"
PWSH = shutil.which("pwsh") or ""
pytestmark = pytest.mark.skipif(not PWSH, reason="pwsh is not installed")

BINARY = """#!/bin/sh
echo "$(basename "$0") $*" "api=$KUBERNETES_SERVICE_HOST:$KUBERNETES_SERVICE_PORT"
[ "$SECONDS_TO_RUN" = 0 ] || echo FLANNEL_SUBNET=10.244.3.1/24 > "$SUBNET_FILE"
exec sleep "$SECONDS_TO_RUN"
"""
# The part of host-local that the script relies on: a file for each address, with its owner.
HOST_LOCAL = """#!/bin/sh
tee "$STORE/../request.json"
number=$(($(ls "$STORE" | wc -l) + 2))
printf '%s\\r\\n%s' "$CNI_CONTAINERID" "$CNI_IFNAME" > "$STORE/10.244.3.$number"
"""


class Node:
    """A directory that scripts see as drive C."""

    def __init__(self, root: Path) -> None:
        self.root, self.store = root, root / "var/lib/cni/networks/flannel.4096"
        for path in ("container", "k", "opt/cni/bin", "run/flannel", "etc/kubernetes", "etc/pod"):
            (root / path).mkdir(parents=True)
        self.store.mkdir(parents=True)
        for name in ("flanneld", "kube-proxy"):
            self.binary(f"k/{name}.exe", BINARY)
        self.binary("opt/cni/bin/host-local.exe", HOST_LOCAL)
        (root / "etc/kubernetes/kubelet.conf").write_text(
            "clusters:\n- cluster:\n    server: https://192.0.2.100:8443\n"
        )
        for script in SCRIPTS.iterdir():
            shutil.copy(script, root / "etc/pod")
        (root / "etc/pod/cni-conf.json").write_text('{"ProviderAddress": "NODE_IP"}\n')

    def binary(self, path: str, text: str) -> None:
        (self.root / path).write_text(text)
        (self.root / path).chmod(0o755)

    def start(self, script: str, seconds: int = 0) -> subprocess.Popen[str]:
        drive = f"New-PSDrive -Name C -PSProvider FileSystem -Root '{self.root}' | Out-Null"
        variables = {
            "CONTAINER_SANDBOX_MOUNT_POINT": str(self.root / "container"),
            "NODE_IP": "192.0.2.41",
            "NODE_NAME": "win1",
            "SUBNET_FILE": str(self.root / "run/flannel/subnet.env"),
            "STORE": str(self.store),
            "SECONDS_TO_RUN": str(seconds),
            "POWERSHELL_TELEMETRY_OPTOUT": "1",
            "HOME": str(self.root),
        }
        faster = "function Start-Sleep { [Threading.Thread]::Sleep(100) }"
        argv = [PWSH, "-NoProfile", "-Command", f"{drive}; {faster}; & '{self.root}/etc/pod/{script}'"]
        return subprocess.Popen(
            argv, env={**os.environ, **variables}, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT
        )

    def run(self, script: str) -> str:
        process = self.start(script)
        output, __ = process.communicate(timeout=60)
        assert process.returncode == 1, output  # the kubelet restarts the container in any case
        return output


@pytest.fixture
def node(tmp_path: Path) -> Node:
    return Node(tmp_path)


def test_a_flannel_that_fails_does_not_make_the_node_ready(node: Node) -> None:
    (node.root / "run/flannel/subnet.env").write_text("FLANNEL_SUBNET=10.244.3.1/24 of an earlier run\n")
    output = node.run("flannel.ps1")
    assert "flanneld.exe --kube-subnet-mgr" in output and "--iface=192.0.2.41" in output
    assert "--healthz-ip={host} --healthz-port={port} ".format(**READINESS[FLANNEL]) in output
    assert "api=192.0.2.100:8443" in output
    assert not (node.root / "etc/cni/net.d/10-flannel.conflist").exists()


@FULL_ONLY
def test_kube_proxy_keeps_its_address_while_the_node_keeps_its_subnet(node: Node) -> None:
    subnet = node.root / "run/flannel/subnet.env"
    subnet.write_text("FLANNEL_NETWORK=10.244.0.0/16\nFLANNEL_SUBNET=10.244.3.1/24\n")
    first = node.run("kube-proxy.ps1")
    assert "--network-name=flannel.4096 --source-vip=10.244.3.2 " in first and "--hostname-override=win1" in first
    request = json.loads((node.store.parent / "request.json").read_text())
    assert (request["name"], request["ipam"]["ranges"]) == ("flannel.4096", [[{"subnet": "10.244.3.0/24"}]])
    assert "--source-vip=10.244.3.2 " in node.run("kube-proxy.ps1")
    subnet.write_text("FLANNEL_SUBNET=10.244.7.65/26\n")
    assert "--source-vip=10.244.3.3 " in node.run("kube-proxy.ps1")


@pytest.mark.parametrize("path", ["k/flanneld.exe", "etc/kubernetes/kubelet.conf"])
def test_a_working_flannel_writes_the_cni_configuration_and_restarts_after_a_change(node: Node, path: str) -> None:
    process = node.start("flannel.ps1", seconds=50)
    written = node.root / "etc/cni/net.d/10-flannel.conflist"
    end = time.monotonic() + 30
    while not written.exists() and time.monotonic() < end:
        time.sleep(0.2)
    assert json.loads(written.read_bytes()) == {"ProviderAddress": "192.0.2.41"}
    node.binary(path, (node.root / path).read_text().replace("100:8443", "101:8443"))
    output, __ = process.communicate(timeout=30)
    assert "flanneld.exe or its settings have changed" in output
