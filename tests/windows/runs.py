# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs playbooks with a simulated Windows server. A control plane with recorded answers stands for the cluster."""

from __future__ import annotations

import json
import re
import subprocess
import sys
from collections.abc import Mapping
from pathlib import Path

from tests.windows import machine, server
from tests.windows.kubernetes import KUBELET_KEY, TOKEN, certificate
from tools import paths

ANSWERING = paths.ROOT / "tests" / "benchmarks" / "recorded" / "connection"
SECRETS = ("hidden1", "hidden2")
CLUSTER = {
    "ansible_python_interpreter": "/usr/bin/python3",
    "kubeops_version": "1.36.3",
    "kubeops_endpoint": "10.9.0.1:8443",
    "kubeops_vip": "10.9.0.1",
    "kubeops_cni": "none",
    "kubeops_cluster_name": "production",
}
ANSWERS = {
    "kubeadm_token": {
        "known": {},
        "server_version": "v1.36.3",
        "endpoint": "10.9.0.1:8443",
        "ca_cert_hashes": [f"sha256:{'a' * 64}"],
    },
    "cluster_identity": {"name": "production", "text": "the cluster production", "nodes": ["cp1", "win1"]},
}
# Often set for all hosts. Windows has no sudo.
FOR_LINUX = {"ansible_become": True}
MIRRORS = {"docker.io": [{"url": "https://mirror.example.org:5000", "ca": certificate("CN=mirror")}]}
WITH_SECRETS = {
    "ansible_host": "192.0.2.31",
    "kubeops_registry_auth": {"registry.example.org": {"username": "me", "password": SECRETS[0]}},
    "kubeops_https_proxy": f"http://me:{SECRETS[1]}@proxy.example.org:3128",
}


class Run:
    """A playbook that has ended. answers: of the control plane, by module."""

    def __init__(self, windows: server.Server, *arguments: str, **answers: Mapping[str, object]) -> None:
        directory = windows.file.parent
        groups: Mapping[str, object] = {
            "control_plane": {"hosts": {"cp1": {"ansible_host": "10.8.0.3", "answers": {**ANSWERS, **answers}}}},
            "windows_workers": {"hosts": {"win1": {**WITH_SECRETS, **FOR_LINUX, **windows.variables}}},
        }
        inventory, config = directory / "hosts.json", directory / "ansible.cfg"
        inventory.write_text(
            json.dumps({"all": {"vars": {**CLUSTER, "kubeops_registry_mirrors": MIRRORS}, "children": groups}})
        )
        config.write_text("[defaults]\nnocows = true\n")
        plugins = {"ANSIBLE_CONNECTION_PLUGINS": f"{server.PLUGINS}:{ANSWERING}", "ANSIBLE_PIPELINING": "1"}
        # As with ssh, the control plane has no word about its connection, and Windows has.
        plugins["ANSIBLE_TRANSPORT"] = "answering"
        done = subprocess.run(
            [Path(sys.executable).with_name("ansible-playbook"), "-i", inventory, "--diff", "-vvv", *arguments],
            env={**server.environment(), **plugins, "ANSIBLE_CONFIG": str(config)},
            cwd=directory, capture_output=True, text=True, check=False, stdin=subprocess.DEVNULL,
        )  # fmt: skip
        self.code = done.returncode
        self.text = done.stdout + done.stderr
        self.counts = {name: int(count) for name, count in re.findall(r"(\w+)=(\d+)", self.text.rpartition("win1 ")[2])}
        secrets = {*SECRETS, KUBELET_KEY, *join_tokens(windows)}
        lines = "\n".join((self.text, *windows.readable_by_all())).splitlines()
        assert not [line for line in lines if any(map(line.__contains__, secrets))]
        with windows.opened() as seen:
            assert not seen.unknown
            assert not [path for path in seen.files if path.startswith(machine.PROFILE)], "temporary files are left"


def join_tokens(windows: server.Server) -> set[str]:
    """Those that kubeadm got on the server."""
    configs = [call.get("options", {}).get("config") or "" for call in windows.received]
    return {token for config in configs for token in TOKEN.findall(config)}


def create(windows: server.Server, *arguments: str) -> Run:
    return Run(windows, "kubeops.cluster.create_cluster", *arguments)
