# SPDX-License-Identifier: GPL-3.0-or-later
"""Charts with the real helm: their sources, and their life on a real API server, reached through the relay."""

from __future__ import annotations

import base64
import json
import shlex
import shutil
import subprocess
import sys
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._core.plan import Plan
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.apply.kubectl import Kubectl
from ansible_collections.kubeops.cluster.plugins.module_utils._modules import kube_apply
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.charts import chart, deploy, source
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis.remedy import patch_call
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import relay
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.api_session import Session

from tests import api_server, bare_cluster, helm_chart
from tests.e2e.cluster import FULL_ONLY
from tests.image_registry import Images, Registry
from tests.package_repository import Certificate, Handler, served

pytestmark = helm_chart.with_helm
LOGIN = "correct-horse-\U0001f40e"
ARCHIVE_TYPE = "application/vnd.cncf.helm.chart.content.v1.tar+gzip"


@pytest.fixture(scope="module")
def session(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Session]:
    directory = tmp_path_factory.mktemp("api")
    with api_server.running(directory) as direct:
        command = ["sh", "-c", relay.remote_command(sys.executable, direct.address, direct.port)]
        with (
            relay.forwarded(command, directory / "relay.log") as port,
            closing(Session(relay.LOOPBACK, port, directory)) as relayed,
        ):
            yield relayed


@pytest.fixture(scope="module")
def archives(tmp_path_factory: pytest.TempPathFactory) -> dict[str, Path]:
    directory = tmp_path_factory.mktemp("charts")
    return {version: helm_chart.archive(directory, version) for version in ("1.0.0", "1.1.0")}


@pytest.fixture(autouse=True)
def _empty_cache(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(source, "CACHE", tmp_path / "cache")


def ensure(session: Session, name: str, path: Path | None, check: bool = False, **values: Any) -> Plan:
    state = {"chart": str(path), "values": values} if path else {"state": "absent"}
    wanted = chart.parse({"name": name, "namespace": "apps", **state}, "the test")
    package = source.package(wanted, "/nowhere", str) if path else None
    return deploy.Deployment(session, wanted, deploy.Options(30, check_mode=check)).ensure(package)


def by_hand(session: Session, *arguments: str) -> str:
    argv = ["helm", *arguments, f"--kubeconfig={session.kubeconfig()}", "--namespace=apps"]
    return subprocess.run(argv, check=True, capture_output=True, text=True).stdout


def data(session: Session, name: str) -> dict[str, str] | None:
    return (session.request(f"/api/v1/namespaces/apps/configmaps/{name}") or {}).get("data")


def reasons(plan: Plan) -> list[str]:
    return [f"{step.action}: {step.reason}" for step in plan.steps]


@FULL_ONLY
def test_install_change_upgrade_repair_and_remove(
    session: Session, archives: dict[str, Path], monkeypatch: pytest.MonkeyPatch
) -> None:
    old, new = archives.values()
    predicted = ensure(session, "life", old, check=True, login=LOGIN)
    assert "ConfigMap life" in predicted.diffs[0]["after"] and data(session, "life") is None
    with monkeypatch.context() as environment:
        environment.setenv("HELM_KUBECONTEXT", "another-cluster")
        assert ensure(session, "life", old, login=LOGIN) == predicted
    assert data(session, "life") == {"edition": "1.0.0", "replicas": "1", "login": f"user=admin password={LOGIN}"}
    assert not ensure(session, "life", old, login=LOGIN).changed

    changed = ensure(session, "life", new, login="battery-staple", replicas=2)
    assert reasons(changed) == ["upgrade: the chart version changes from 1.0.0 to 1.1.0; the values differ"]
    shown = json.dumps(changed.as_result())
    assert "data.replicas: 2" in shown and "password=(hidden)" in shown
    assert not [word for word in ("horse", "staple", base64.b64encode(b"admin:bat").decode()) if word in shown]

    assert ensure(session, "life", new).changed
    assert json.loads(by_hand(session, "list", "--output=json", "--filter=life"))[0]["revision"] == "3"
    session.request("/api/v1/namespaces/apps/configmaps/life", "DELETE")
    assert reasons(ensure(session, "life", new)) == ["upgrade: objects are missing: ConfigMap life"]
    assert data(session, "life") == {"edition": "1.1.0", "replicas": "1", "login": "user=admin password=none"}

    assert ensure(session, "life", None, check=True).changed and data(session, "life")
    assert ensure(session, "life", None).changed and data(session, "life") is None
    assert not ensure(session, "life", None).changed


@FULL_ONLY
def test_people_can_go_on_using_helm(session: Session, archives: dict[str, Path], tmp_path: Path) -> None:
    old, new = archives.values()
    ensure(session, "shared", old)
    by_hand(session, "upgrade", "shared", str(new))
    with pytest.raises(KubeopsError, match=r"would be downgraded.*upgraded to 1\.1\.0 with helm"):
        ensure(session, "shared", old)
    with pytest.raises(KubeopsError, match="belongs to another chart"):
        ensure(session, "shared", helm_chart.directory(tmp_path, name="other"))
    ensure(session, "shared", new)
    assert not ensure(session, "shared", new).changed


@FULL_ONLY
@pytest.mark.parametrize("tool", ["helm", "kubectl"])
@pytest.mark.parametrize(
    ("by_hand_too", "conflicts"), [({}, False), ({"other": "x"}, False), ({"edition": "x"}, True)], ids=str
)
def test_a_printed_patch_causes_no_conflict(
    session: Session, archives: dict[str, Path], tool: str, by_hand_too: dict[str, str], conflicts: bool
) -> None:
    bare_cluster.require_helm_4()
    name, config = "-".join((tool, *by_hand_too)), str(session.kubeconfig())
    ensure(session, "namespace", archives["1.0.0"])

    def apply(replicas: int) -> None:
        if tool == "helm":
            ensure(session, name, archives["1.0.0"], replicas=replicas)
            return
        item = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name, "namespace": "apps"}}
        wanted = {**item, "data": {"edition": "1.0.0", "replicas": str(replicas)}}
        kube_apply.ensure(Kubectl(Runner(Programs()), config), [wanted], check_mode=False)

    apply(1)
    printed = patch_call(f"configmap/{name}", {"data": {"replicas": "2"}}, "apps")
    edit = ["-n", "apps", "patch", f"configmap/{name}", "-p", json.dumps({"data": by_hand_too})]
    for arguments in (shlex.split(printed), edit):
        subprocess.run(["kubectl", f"--kubeconfig={config}", *arguments], check=True)
    if conflicts:
        with pytest.raises(KubeopsError, match="kubectl-patch"):
            apply(3)
    else:
        apply(3)
    assert {"replicas": "2" if conflicts else "3", **by_hand_too}.items() <= (data(session, name) or {}).items()


def test_an_interrupted_run_is_completed(session: Session, archives: dict[str, Path]) -> None:
    """Without a controller manager, the Deployment never becomes ready, so helm waits until it is killed."""
    pod = {"metadata": {"labels": {"a": "b"}}, "spec": {"containers": [{"name": "c", "image": "none"}]}}
    spec = {"selector": {"matchLabels": {"a": "b"}}, "template": pod}
    waiting = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "waiting"}, "spec": spec}
    argv = ["helm", "install", "killed", str(archives["1.0.0"]), "--create-namespace", "--wait", "--namespace=apps"]
    argv += [f"--kubeconfig={session.kubeconfig()}", f"--set-json=extra={json.dumps([waiting])}"]
    with subprocess.Popen([*argv, "--labels=kubeops.io/revision=1"], stderr=subprocess.DEVNULL) as process:
        while not session.request("/apis/apps/v1/namespaces/apps/deployments/waiting"):
            with pytest.raises(subprocess.TimeoutExpired):
                process.wait(0.2)
        process.kill()
    assert "pending-install" in reasons(ensure(session, "killed", archives["1.0.0"]))[0]
    assert not ensure(session, "killed", archives["1.0.0"]).changed


def test_errors_hide_values(session: Session, archives: dict[str, Path]) -> None:
    with pytest.raises(KubeopsError, match=r"\(hidden\) is too weak.*correct the chart's values"):
        ensure(session, "weak", archives["1.0.0"], login=LOGIN, refuse=True)


@FULL_ONLY
def test_kinds_of_an_earlier_addon_are_predicted(session: Session, archives: dict[str, Path]) -> None:
    pool = {"apiVersion": "example.com/v1", "kind": "Pool", "metadata": {"name": "first"}}
    assert "Pool first" in ensure(session, "early", archives["1.0.0"], check=True, extra=[pool]).diffs[0]["after"]
    with pytest.raises(KubeopsError, match="install the CustomResourceDefinitions first"):
        ensure(session, "early", archives["1.0.0"], extra=[pool])


class Private(Handler):
    def send_head(self) -> Any:
        allowed = self.headers["Authorization"] == f"Basic {base64.b64encode(b'me:hunter2').decode()}"
        return super().send_head() if allowed else self.send_error(401)


def fetched(bundle: Path | str = "/nowhere", offline: bool = False, **entry: Any) -> Path:
    wanted = chart.parse({"name": "web", "namespace": "apps", "version": "1.0.0", **entry}, "the test")
    return source.package(wanted, str(bundle), str, offline).path


def test_a_repository_with_a_login(archives: dict[str, Path], tmp_path: Path) -> None:
    checksum, certificate = source.digest(archives["1.0.0"]), Certificate(tmp_path, relay.LOOPBACK)
    (tmp_path / "repository").mkdir()
    shutil.copy(archives["1.0.0"], tmp_path / "repository")
    subprocess.run(["helm", "repo", "index", str(tmp_path / "repository")], check=True)
    with served(tmp_path / "repository", relay.LOOPBACK, Private, certificate) as url:
        entry = {"chart": "greeter", "repository": url, "ca_file": str(certificate.file), "username": "me"}
        with pytest.raises(KubeopsError, match="cannot download the chart"):
            fetched(**entry, password="wrong", sha256=checksum)
        with pytest.raises(KubeopsError, match="wrong checksum"):
            fetched(**entry, password="hunter2", sha256="0" * 64)
        with pytest.raises(KubeopsError, match=f"add sha256: {checksum}"):
            fetched(**entry, password="hunter2")
    assert source.digest(fetched(**entry, sha256=checksum)) == checksum  # from the cache


def test_an_oci_registry_with_a_login(archives: dict[str, Path], tmp_path: Path) -> None:
    images, certificate = Images(), Certificate(tmp_path, relay.LOOPBACK)
    images.add_artifact(
        "charts/greeter:1.0.0",
        ("application/vnd.cncf.helm.config.v1+json", b'{"apiVersion": "v2", "name": "greeter", "version": "1.0.0"}'),
        (ARCHIVE_TYPE, archives["1.0.0"].read_bytes()),
    )
    handler = type("Charts", (Registry,), {"images": images, "logins": {"charts": "me:hunter2"}})
    checksum = source.digest(archives["1.0.0"])
    with served(tmp_path, relay.LOOPBACK, handler, certificate) as url:
        entry = {"chart": f"{url.replace('https', 'oci')}/charts/greeter", "ca_file": str(certificate.file)}
        assert source.digest(fetched(**entry, username="me", password="hunter2", sha256=checksum)) == checksum


def test_files_that_are_not_the_chart(archives: dict[str, Path]) -> None:
    with pytest.raises(KubeopsError, match="has another version"):
        fetched(chart=str(archives["1.1.0"]))
    with pytest.raises(KubeopsError, match="is not a Helm chart"):
        fetched(chart=__file__)
