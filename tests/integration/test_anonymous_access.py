# SPDX-License-Identifier: GPL-3.0-or-later
"""A real API server that hides cluster-info from anonymous clients, and the real kubeadm's discovery."""

from __future__ import annotations

import json
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import nullcontext, suppress
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock, paths
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.api import ApiClient
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import (
    anonymous_access,
    ca_hash,
    config,
    credentials,
)
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.api_session import CA, IDENTITY

from tests import api_server

TOKEN = "abcdef.0123456789abcdef"
RBAC = "/apis/rbac.authorization.k8s.io/v1/namespaces/kube-public"


@pytest.fixture(scope="module")
def api(tmp_path_factory: pytest.TempPathFactory) -> Iterator[ApiClient]:
    directory = tmp_path_factory.mktemp("api")
    with api_server.running(directory, "--enable-bootstrap-token-auth") as session:
        client = ApiClient(session.url, str(directory / CA), str(directory / IDENTITY))
        rule = {"apiGroups": [""], "resources": ["configmaps"], "verbs": ["get"]}
        client.create(f"{RBAC}/roles", {"metadata": {"name": anonymous_access.BINDING}, "rules": [rule]})
        credentials.grant_token(client, TOKEN, credentials.expiry(clock.now(), 15))
        yield client


@pytest.fixture(autouse=True)
def node(api: ApiClient, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(paths, "RUN", str(tmp_path))
    monkeypatch.setattr(anonymous_access, "REMOVAL_DUE", str(tmp_path / "due"))
    monkeypatch.setattr(anonymous_access, "admin", lambda: nullcontext(api))
    api.delete(anonymous_access.BINDING_PATH)


def publish(api: ApiClient) -> None:
    """As kubeadm does."""
    name = {"name": anonymous_access.BINDING}
    subjects = [{"kind": "User", "name": "system:anonymous"}]
    api.create(f"{RBAC}/rolebindings", {"metadata": name, "roleRef": {"kind": "Role", **name}, "subjects": subjects})


def test_the_denial_is_detected(api: ApiClient) -> None:
    assert clock.until(lambda: anonymous_access.is_denied(api), 10)
    publish(api)
    assert clock.until(lambda: not anonymous_access.is_denied(api), 10)


@pytest.mark.parametrize(("with_file", "user"), [(True, "system:bootstrap:abcdef"), (False, "system:anonymous")])
def test_kubeadm_passes_its_discovery_only_with_the_file(
    api: ApiClient, tmp_path: Path, with_file: bool, user: str
) -> None:
    """This phase changes nothing: it ends when the token may not read kubeadm-config, which this server lacks."""
    files = json.loads((api_server.BUNDLE / "manifest.json").read_text())["files"]
    kubeadm = tmp_path / "kubeadm"
    shutil.copy(api_server.BUNDLE / max(one["path"] for one in files if one["path"].endswith("/kubeadm")), kubeadm)
    kubeadm.chmod(0o700)
    authority = Path(api.ca_file).read_text()
    given = config.Credentials(api.url.removeprefix("https://"), TOKEN, ca_hash.ca_cert_hashes(authority), "0" * 64)
    joining = config.Node("cp2", "192.0.2.2", cri_socket=f"unix://{tmp_path}/none.sock")
    quick = {"JoinConfiguration": {"timeouts": {"discovery": "8s", "kubernetesAPICall": "2s"}}}
    with anonymous_access.discovery(given, authority if with_file else "") as complete:
        (tmp_path / "join").write_text(config.dump([config.join_document(joining, complete, True, quick)]))
        subprocess.run([kubeadm, "config", "validate", "--config", tmp_path / "join"], check=True)
        argv = [kubeadm, "join", "phase", "control-plane-prepare", "download-certs", "--config", tmp_path / "join"]
        said = subprocess.run(argv, capture_output=True, text=True, check=False).stderr
    assert f'User "{user}" cannot get' in said and ("kubeadm-config" in said) == with_file, said
    assert not list(tmp_path.glob("*.yaml"))


@pytest.mark.parametrize("fails", [False, True])
@pytest.mark.parametrize("public", [False, True])
def test_an_upgrade_leaves_the_access_as_it_was(api: ApiClient, public: bool, fails: bool) -> None:
    if public:
        publish(api)
    with suppress(KubeopsError), anonymous_access.staying_removed():
        if not public:
            publish(api)
        if fails:
            raise KubeopsError("kubeadm failed")
    assert (bool(api.get(anonymous_access.BINDING_PATH)), anonymous_access.is_removal_due()) == (public, False)


def test_the_next_run_removes_what_a_killed_one_has_left(api: ApiClient) -> None:
    with suppress(SystemExit), anonymous_access.staying_removed():
        publish(api)
        raise SystemExit
    assert api.get(anonymous_access.BINDING_PATH) and anonymous_access.is_removal_due()
    anonymous_access.finish_removal()
    assert api.get(anonymous_access.BINDING_PATH) is None
