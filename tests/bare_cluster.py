# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs roles against a real API server on loopback, whose nodes and workloads are simulated.

Every host is this machine. Ansible runs in a private mount namespace, which has a control plane's /etc/kubernetes.
"""

from __future__ import annotations

import base64
import json
import os
import shutil
import subprocess
import sys
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.api import ApiClient
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.charts import helm
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.api_session import CA, IDENTITY, Session

from tests import api_server, published_charts
from tests.e2e.background import in_background
from tests.e2e.cluster import PlaybookRun
from tests.simulated_workloads import Workloads

# No controller creates service accounts, and no pod serves a webhook.
ADMISSION = "--disable-admission-plugins=ServiceAccount,MutatingAdmissionWebhook,ValidatingAdmissionWebhook"
ADMINS = "kubeadm:cluster-admins"
MOUNTS = """\
mount -t tmpfs tmpfs /run
mkdir /run/upper /run/work
mount -t overlay overlay -o lowerdir=/etc,upperdir=/run/upper,workdir=/run/work /etc
mkdir -p /etc/kubernetes
mount --bind kubernetes /etc/kubernetes
exec "$@"
"""


@dataclass(frozen=True)
class BareCluster:
    """directory: where Ansible runs."""

    directory: Path
    api: ApiClient
    workloads: Workloads

    def run(self, role: str, *options: str, **variables: object) -> PlaybookRun:
        """Run a role with these inventory variables."""
        first, *workers = self.workloads.nodes
        groups = {"control_plane": {"hosts": {first: {}}}, "workers": {"hosts": {name: {} for name in workers}}}
        common = {
            "ansible_connection": "local",
            "ansible_pipelining": True,
            "ansible_host": api_server.LOOPBACK,
            "ansible_python_interpreter": sys.executable,
        }
        play = {"hosts": "all", "gather_facts": False, "roles": [f"kubeops.cluster.{role}"]}
        inventory = {"all": {"children": groups, "vars": {**common, **variables}}}
        (self.directory / "hosts.yml").write_text(yaml.safe_dump(inventory))
        (self.directory / "play.yml").write_text(yaml.safe_dump([play]))
        ansible = [str(Path(sys.executable).with_name("ansible-playbook")), "-i", "hosts.yml", "play.yml", *options]
        own = {
            "PATH": f"{self.directory / 'bin'}{os.pathsep}{os.environ['PATH']}",
            "KUBECACHEDIR": str(self.directory / "cache"),
            "ANSIBLE_NOCOLOR": "1",
        }
        started = time.monotonic()
        done = subprocess.run(
            ["unshare", "--mount", "sh", "-ec", MOUNTS, "sh", *ansible], cwd=self.directory, env={**os.environ, **own},
            text=True, check=False, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        )  # fmt: skip
        return PlaybookRun(done.returncode, done.stdout, time.monotonic() - started)

    def succeeds(self, role: str, *options: str, **variables: object) -> PlaybookRun:
        run = self.run(role, *options, **variables)
        assert run.rc == 0, run.tail()
        return run


def require_helm_4() -> None:
    if helm.major() < 4:
        pytest.skip("helm 3 waits for ReplicaSets, which are not simulated")


@contextmanager
def running(directory: Path, nodes: Sequence[str]) -> Iterator[BareCluster]:
    """The first node is the control plane node."""
    if os.geteuid() != 0:
        pytest.skip("a private /etc/kubernetes needs root")
    for name in ("api", "bin"):
        (directory / name).mkdir()
    with api_server.running(directory / "api", ADMISSION) as session:
        kubectl = published_charts.bundled("binary", "kubectl")
        Path(shutil.copy(kubectl[max(kubectl)], directory / "bin/kubectl")).chmod(0o755)
        _write_control_plane(directory / "kubernetes", session)
        api = ApiClient(session.url, str(session.directory / CA), str(session.directory / IDENTITY), timeout=60)
        role = {"kind": "ClusterRole", "name": "cluster-admin"}
        binding = {"metadata": {"name": ADMINS}, "roleRef": role, "subjects": [{"kind": "Group", "name": ADMINS}]}
        api.create("/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", binding)
        workloads = Workloads(api, nodes)
        workloads.register_nodes()
        with in_background(workloads.run):
            yield BareCluster(directory, api, workloads)


def _write_control_plane(root: Path, session: Session) -> None:
    """The files of kubeadm that modules read to reach their node's API server."""
    for name in ("pki", "manifests"):
        (root / name).mkdir(parents=True)
    for name in (CA, "ca.key"):
        shutil.copy(session.directory / name, root / "pki")
    command = ["kube-apiserver", f"--advertise-address={session.address}", f"--secure-port={session.port}"]
    pod = {"kind": "Pod", "spec": {"containers": [{"name": "kube-apiserver", "command": command}]}}
    (root / "manifests/kube-apiserver.yaml").write_text(yaml.safe_dump(pod))
    certificate, end, key = (session.directory / IDENTITY).read_bytes().partition(b"-----END CERTIFICATE-----\n")
    config = json.loads(session.kubeconfig().read_text())
    authority = _encoded((session.directory / CA).read_bytes())
    config["clusters"][0]["cluster"] = {"server": session.url, "certificate-authority-data": authority}
    config["users"][0]["user"] = {
        "client-certificate-data": _encoded(certificate + end),
        "client-key-data": _encoded(key),
    }
    (root / "admin.conf").write_text(yaml.safe_dump(config))


def _encoded(pem: bytes) -> str:
    return base64.b64encode(pem).decode("ascii")
