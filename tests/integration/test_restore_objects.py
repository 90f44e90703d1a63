# SPDX-License-Identifier: GPL-3.0-or-later
"""Restores of objects with a real API server and controller manager. A "snapshot" is an earlier read of that server."""

from __future__ import annotations

import json
import secrets
import shutil
import subprocess
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError, Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd import programs
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.gateway import Gateway
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.api import MERGE_PATCH, ApiClient
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.objects import model, probe, stages, store
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.objects.selection import Selection
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.objects import export, query
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.api_session import CA, IDENTITY

from tests import api_server, published_charts
from tests.e2e.cluster import BUNDLE, FULL_ONLY
from tests.e2e.conftest import bundle_versions
from tests.ports import free_port
from tests.shop import ENCODED, IMAGE, Body, definition, manifest, objects, owned_by

pytestmark = FULL_ONLY
MANAGER, CLAIM, VOLUME = "kube-controller-manager", "PersistentVolumeClaim", "PersistentVolume"


def wait(condition: Callable[[], object]) -> None:
    assert clock.until(lambda: bool(condition()), 60, 0.05)


def collection(body: Body) -> str:
    return model.collection(body["apiVersion"], f"{body['kind'].lower()}s", body["metadata"].get("namespace", ""))


@dataclass
class Shop:
    """The application in a namespace of its own. It has one object of each kind."""

    api: ApiClient
    directory: Path
    name: str

    def path(self, kind: str, name: str = "") -> str:
        (body,) = (one for one in objects(self.name) if one["kind"] == kind)
        return f"{collection(body)}/{name or body['metadata']['name']}"

    def get(self, kind: str, name: str = "") -> Body:
        return self.api.get(self.path(kind, name)) or {}

    def create(self, body: Body) -> None:
        wait(lambda: self.api.create(collection(body), body))

    def patch(self, kind: str, **content: Any) -> None:
        assert self.api.patch(self.path(kind), content, MERGE_PATCH)

    def delete(self, *kinds: str) -> None:
        assert all(self.api.delete(self.path(kind)) for kind in kinds)
        wait(lambda: not any(map(self.get, kinds)))

    def wait_bound(self) -> None:
        def bound(pair: list[Body]) -> bool:
            return all(one["status"]["phase"] == "Bound" for one in pair)

        found = clock.watch(lambda: [self.get(CLAIM), self.get(VOLUME)], bound, 60, 0.05)
        assert bound(found), json.dumps(found)

    def snapshot(self, **selected: Any) -> None:
        etcd = Gateway((self.directory / api_server.ETCD_URL).read_text(), "", "", "")
        selection = Selection(**{"namespaces": [self.name], **selected})
        probe.read_snapshot(self.api, etcd, "/registry", selection, str(self.directory / self.name))

    def options(self, **given: Any) -> dict[str, Any]:
        defaults = {"matches": "", "overwrite": False, "expect_digest": "", "timeout": 30, "offset": 0}
        return {"snapshot": str(self.directory / self.name), **defaults, **given}

    def restore(self, check: bool = False, **given: Any) -> dict[str, Any]:
        result = stages.restored(self.api, self.options(**given), check=check)
        assert ENCODED not in str(result)
        return result

    def page(self, state: str, **given: Any) -> list[Body]:
        return list(store.unpacked(stages.paged(self.api, self.options(state=state, **given))["page"]))

    def kubectl(self, *words: str) -> None:
        subprocess.run(
            ["./kubectl", "--kubeconfig=kubeconfig", "--cache-dir=.", *words], cwd=self.directory, check=True
        )


@pytest.fixture(scope="module", params=bundle_versions())
def server(
    request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[tuple[ApiClient, Path]]:
    directory, version = tmp_path_factory.mktemp("api"), f"v{request.param}"
    files = json.loads((BUNDLE / "manifest.json").read_text())["files"]
    (image,) = (one for one in files if one["name"].endswith(f"/{MANAGER}:{version}"))
    programs.unpack(str(BUNDLE / image["path"]), [MANAGER], str(directory))
    Path(shutil.copy(max(published_charts.bundled("binary", "kubectl").values()), directory / "kubectl")).chmod(0o755)
    with api_server.running(directory, "--watch-cache=false", version=version) as session:
        flags = [
            f"--kubeconfig={session.kubeconfig()}",
            "--leader-elect=false",
            "--secure-port=0",
            "--kube-api-qps=500",
        ]
        flags += ["--service-account-private-key-file=ca.key", "--pvclaimbinder-sync-period=1s"]
        with (
            (directory / "manager.log").open("w") as log,
            subprocess.Popen([f"./{MANAGER}", *flags], cwd=directory, stderr=log) as manager,
        ):
            api = ApiClient(session.url, str(directory / CA), str(directory / IDENTITY), 60).kept()
            yield api, directory
            api.close()
            manager.kill()


@pytest.fixture
def shop(server: tuple[ApiClient, Path], monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Iterator[Shop]:
    monkeypatch.setattr(stages, "REPLACED", str(tmp_path))
    made = Shop(*server, f"shop-{secrets.token_hex(3)}")
    for body in objects(made.name):
        made.create(body)
    made.wait_bound()
    wait(lambda: made.api.items(model.collection("v1", "pods", made.name)))
    yield made
    # A pending claim would take the next test's volume.
    for claim in made.api.items(model.collection("v1", "persistentvolumeclaims", made.name)):
        if not claim["spec"].get("volumeName"):
            made.api.patch(made.path(CLAIM, claim["metadata"]["name"]), {"spec": {"volumeName": "none"}})


def test_a_namespace_returns_with_owners_addresses_volume_and_definition(shop: Shop) -> None:
    account = f"{model.collection('v1', 'serviceaccounts', shop.name)}/default"
    shop.api.patch(account, {"imagePullSecrets": [{"name": "login"}]})
    shop.patch("Secret", metadata=owned_by(shop.get("Widget")))
    pod = {"restartPolicy": "Never", "containers": [{"name": "main", "image": IMAGE}]}
    shop.create(manifest("batch/v1", "Job", "waiting", shop.name, spec={"template": {"spec": pod}}))
    shop.create(manifest("batch/v1", "Job", "done", shop.name, spec={"completions": 0, "template": {"spec": pod}}))
    shop.create(manifest("v1", "Pod", "bare", shop.name, spec=pod))
    shop.create(manifest("v1", "Service", "headless", shop.name, spec={"clusterIP": "None"}))
    token = {"annotations": {"kubernetes.io/service-account.name": "default"}}
    shop.create(
        manifest("v1", "Secret", "token", shop.name, metadata=token, type="kubernetes.io/service-account-token")
    )
    jobs = model.collection("batch/v1", "jobs", shop.name)
    wait(lambda: "completionTime" in str(shop.api.get(f"{jobs}/done")))
    service = shop.get("Service")["spec"]
    shop.snapshot()
    shop.api.delete(shop.path("Namespace"))
    with pytest.raises(Refusal, match="still being deleted"):
        shop.restore()
    shop.delete("Namespace", "CustomResourceDefinition")
    planned = shop.restore(check=True)
    assert planned["summary"]["actions"] == {"create": 12, "rebind": 1}
    assert not shop.get("Namespace")

    assert shop.restore(expect_digest=planned["digest"])["warnings"] == []
    shop.wait_bound()
    wait(lambda: shop.get("Secret", "token").get("data"))
    assert shop.get("Service")["spec"] == service
    assert owned_by(shop.get("Widget")).items() <= shop.get("Secret")["metadata"].items()
    assert "imagePullSecrets" in (shop.api.get(account) or {})
    assert [job["metadata"]["name"] for job in shop.api.items(jobs)] == ["waiting"]
    again = shop.restore(overwrite=True)
    assert not again["changed"], again


def test_an_existing_object_is_replaced_only_on_request_and_is_kept(shop: Shop) -> None:
    shop.snapshot()
    later = {"password": "bmV3", "user": "bmV3"}
    shop.patch("Secret", data=later)
    shop.patch("Deployment", spec={"replicas": 0})
    shop.create(manifest("v1", "Secret", "later", shop.name))
    compared = shop.restore()
    assert not compared["changed"]
    rows = [(one["state"], one["note"]) for one in compared["summary"]["objects"]]
    assert rows == [("differs", "spec.replicas"), ("differs", "data.password, data.user"), ("new", "")]
    with pytest.raises(Refusal, match="changed since the plan"):
        shop.restore(overwrite=True, expect_digest=compared["digest"])

    backup = Path(shop.restore(overwrite=True)["backup_file"])
    assert shop.get("Secret")["data"] == {"password": ENCODED}
    assert shop.get("Secret", "later")
    assert backup.stat().st_mode & 0o777 == 0o600
    shop.kubectl("replace", f"--filename={backup}")
    assert shop.get("Secret")["data"] == later

    shop.patch("Secret", immutable=True)
    with pytest.raises(Refusal, match="HTTP 422: Invalid"):
        shop.restore(overwrite=True)
    assert shop.get("Deployment")["spec"]["replicas"] == 0


@pytest.mark.parametrize("seen_by_the_plan", [True, False])
def test_a_service_gives_up_taken_addresses(
    shop: Shop, seen_by_the_plan: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    old = shop.get("Service")["spec"]
    shop.snapshot()
    shop.delete("Service")
    shop.create(manifest("v1", "Service", shop.name, "default", spec=old))
    with monkeypatch.context() as patched:
        if not seen_by_the_plan:
            patched.setattr(probe.Live, "allocated", {})
        said = str(shop.restore()["summary" if seen_by_the_plan else "warnings"])
    assert old["clusterIP"] in said
    assert str(old["ports"][0]["nodePort"]) in said
    assert not shop.restore(overwrite=True)["changed"]


def test_a_retained_volume_is_recreated_but_never_taken_from_another_claim(shop: Shop) -> None:
    shop.snapshot()
    shop.delete(CLAIM, "Secret")
    shop.patch(VOLUME, spec={"claimRef": {"name": "other", "uid": None}})
    with pytest.raises(Refusal, match="now belongs to"):
        shop.restore()
    assert not shop.get("Secret")
    shop.delete(VOLUME)
    shop.restore()
    shop.wait_bound()


def test_a_claim_that_was_created_again_without_its_retained_volume_is_refused(shop: Shop) -> None:
    shop.snapshot()
    shop.delete(CLAIM, "Secret")
    (claim,) = (body for body in objects(shop.name) if body["kind"] == CLAIM)
    shop.create({**claim, "spec": {**claim["spec"], "volumeName": "empty"}})
    with pytest.raises(Refusal, match=f"without its data, which is in the retained volume {shop.name}"):
        shop.restore()
    shop.delete(CLAIM)
    shop.restore()
    shop.wait_bound()


def test_a_claim_whose_storage_was_deleted_asks_for_a_new_volume(shop: Shop) -> None:
    shop.patch(VOLUME, spec={"persistentVolumeReclaimPolicy": "Delete"})
    shop.snapshot()
    shop.delete(VOLUME, CLAIM)
    assert "EMPTY volume" in str(shop.restore())
    assert "volumeName" not in shop.get(CLAIM)["spec"]
    assert not shop.get(VOLUME)


def test_workloads_wait_for_their_data_and_the_next_run_finishes(shop: Shop) -> None:
    shop.patch("Secret", metadata=owned_by(shop.get("Deployment")))
    shop.snapshot()
    shop.delete("Secret", "Deployment", CLAIM)
    quota = manifest("v1", "ResourceQuota", "none", shop.name, spec={"hard": {"persistentvolumeclaims": "0"}})
    shop.create(quota)
    wait(lambda: shop.api.items(collection(quota))[0]["status"])
    with pytest.raises(KubeopsError, match=r"1 object could not be restored.*quota"):
        shop.restore()
    assert not shop.get("Deployment")
    shop.api.delete(collection(quota))
    assert shop.restore()["summary"]["actions"] == {"create": 2, "finish": 1}
    assert owned_by(shop.get("Deployment")).items() <= shop.get("Secret")["metadata"].items()
    shop.wait_bound()


def test_a_query_restores_one_object_without_its_lost_owner(shop: Shop) -> None:
    shop.patch("Secret", metadata=owned_by(shop.get("Deployment")))
    shop.snapshot()
    shop.delete("Secret", "Deployment")
    listed = shop.page("listed")
    assert ENCODED not in str(listed)
    assert "is gone" in str(shop.restore(matches=query.matches("contains(keys(data), 'password')", listed)))
    assert "ownerReferences" not in shop.get("Secret")["metadata"]
    assert not shop.get("Deployment")


def test_kubectl_applies_an_export_and_a_restore_keeps_its_field_manager(shop: Shop, tmp_path: Path) -> None:
    file, kinds = tmp_path / "shop.yml", ("Widget", "Secret", "Service", "Deployment")
    shop.snapshot()
    shop.delete(*kinds)
    export.write(file, shop.page("exported"))
    shop.kubectl("apply", "--server-side", f"--filename={file}")
    assert not shop.restore(overwrite=True)["changed"]
    shop.snapshot()
    shop.delete(*kinds)
    shop.restore()
    file.write_text(file.read_text().replace(ENCODED, "bmV3"))
    shop.kubectl("apply", "--server-side", f"--filename={file}")


def test_a_custom_resource_is_read_without_its_conversion_webhook(shop: Shop) -> None:
    unreachable = {"url": f"https://{api_server.LOOPBACK}:{free_port()}"}
    conversion = {"strategy": "Webhook", "webhook": {"conversionReviewVersions": ["v1"], "clientConfig": unreachable}}
    spec, newer = shop.get("Widget")["spec"], f"/apis/{shop.name}.test/v2/widgets"
    shop.patch("CustomResourceDefinition", spec={**definition(shop.name, "v1", "v2")["spec"], "conversion": conversion})
    wait(lambda: shop.api.request(newer).status == 500)
    shop.snapshot(kinds=[f"widgets.{shop.name}.test"])
    shop.patch("CustomResourceDefinition", spec={"conversion": {"strategy": "None", "webhook": None}})
    wait(lambda: shop.api.request(newer).status == 200)
    shop.delete("Widget")
    shop.restore()
    assert shop.get("Widget")["spec"] == spec
    assert not shop.restore()["changed"]


def notes(result: dict[str, Any]) -> dict[str, str]:
    return {one["name"].rpartition("/")[2]: one["note"] for one in result["summary"]["objects"] if one["note"]}


def test_operators_get_neither_finished_nor_temporary_objects(shop: Shop) -> None:
    def widget(name: str, owner: str = "", *finalizers: str, **status: str) -> None:
        metadata = {**owned_by(shop.get("Widget", owner)), "finalizers": finalizers} if owner else {}
        shop.create(manifest(f"{shop.name}.test/v1", "Widget", name, shop.name, metadata=metadata, status=status))

    widget("run", phase="Completed", completionTime="2026-10-01T09:00:00Z")
    widget("canary", phase="Succeeded")
    widget("request", "blue")
    widget("challenge", "request", "a.test/record")
    widget("disk", "blue", "a.test/disk")
    shop.patch(CLAIM, metadata=owned_by(shop.get("Widget")))
    shop.snapshot()
    for name in ("challenge", "disk"):
        shop.api.patch(shop.path("Widget", name), {"metadata": {"finalizers": None}}, MERGE_PATCH)
    shop.delete("Namespace")
    said = notes(shop.restore())
    assert "had finished" in said["run"] and "may run again" in said["canary"] and "Widget blue" in said["request"]
    restored = shop.api.items(collection(shop.get("Widget")))
    assert [one["metadata"]["name"] for one in restored] == ["blue", "canary", "disk"]
    assert "can adopt it" in said["data"] and "ownerReferences" not in shop.get(CLAIM)["metadata"]
    assert "refers to" not in str(said) and not shop.restore()["changed"]
    widget("wanted", "blue")
    shop.snapshot(kinds=["Widget"], names=["wanted"])
    shop.api.delete(shop.path("Widget", "wanted"))
    assert shop.restore()["summary"]["actions"] == {"create": 1}


def test_the_plan_names_references_that_would_dangle(shop: Shop) -> None:
    shop.patch("Deployment", spec={"template": {"spec": {"priorityClassName": shop.name}}})
    shop.snapshot(kinds=["Deployment"])
    shop.delete("Deployment", "Secret")
    said = notes(shop.restore(check=True))["web"]
    assert f"PriorityClass.scheduling.k8s.io {shop.name}, which is missing" in said
    assert f"Secret {shop.name}/login" in said and CLAIM not in said
    shop.api.create("/apis/scheduling.k8s.io/v1/priorityclasses", {"metadata": {"name": shop.name}, "value": 1})
    assert "PriorityClass" not in notes(shop.restore(check=True))["web"]


@pytest.mark.parametrize("selected", [{"kinds": ["Deployment"]}, {}], ids=["one kind", "namespace"])
def test_the_plan_names_a_missing_runtime_class(shop: Shop, selected: dict[str, Any]) -> None:
    classes = "/apis/node.k8s.io/v1/runtimeclasses"
    shop.api.create(classes, {"metadata": {"name": shop.name}, "handler": "runsc"})
    shop.patch("Deployment", spec={"template": {"spec": {"runtimeClassName": shop.name}}})
    shop.snapshot(**selected)
    shop.delete("Deployment")
    assert "RuntimeClass" not in str(notes(shop.restore(check=True)))
    shop.api.delete(f"{classes}/{shop.name}")
    assert f"RuntimeClass.node.k8s.io {shop.name}, which is missing" in notes(shop.restore(check=True))["web"]


@pytest.mark.parametrize("gone", [True, False])
def test_a_claim_keeps_its_data_source_only_if_that_exists(shop: Shop, gone: bool) -> None:
    source = {"apiGroup": "snapshot.storage.k8s.io", "kind": "VolumeSnapshot"} if gone else {"kind": CLAIM}
    name = f"{shop.name}-copy"
    volume = {"persistentVolumeReclaimPolicy": "Delete", "claimRef": {"namespace": shop.name, "name": name}}
    claim = {"volumeName": name, "dataSource": {**source, "name": "data"}}
    shop.create(manifest("v1", VOLUME, name, spec={**shop.get(VOLUME)["spec"], **volume}))
    shop.create(manifest("v1", CLAIM, name, shop.name, spec={**shop.get(CLAIM)["spec"], **claim}))
    shop.snapshot()
    for kind in (VOLUME, CLAIM):
        shop.api.delete(shop.path(kind, name))
    wait(lambda: not shop.get(VOLUME, name) and not shop.get(CLAIM, name))
    assert ("EMPTY volume; its data source" if gone else "with the contents of") in notes(shop.restore())[name]
    assert ("dataSource" in str(shop.get(CLAIM, name)["spec"])) is not gone


def test_an_operator_may_replace_its_service_during_the_restore(shop: Shop, monkeypatch: pytest.MonkeyPatch) -> None:
    shop.patch("Service", metadata=owned_by(shop.get("Widget")))
    shop.snapshot()
    shop.delete("Service", "Widget")
    request = ApiClient.request

    def operated(api: ApiClient, path: str, method: str = "GET", *rest: Any) -> Any:
        if method == "POST" and "/widgets" in path:
            shop.delete("Service")
        return request(api, path, method, *rest)

    monkeypatch.setattr(ApiClient, "request", operated)
    assert "was deleted again" in shop.restore()["warnings"][0]


def test_selections(shop: Shop) -> None:
    shop.snapshot(namespaces=[])
    assert shop.restore(check=True)["summary"]["objects"] == []
    shop.snapshot(kinds=["svc", "deployments.apps", "Secret"], names=["w*"])
    assert sorted(one["kind"] for one in shop.page("listed")) == ["Deployment", "Service"]
    shop.snapshot(labels="app=none")
    with pytest.raises(Refusal, match="no object"):
        shop.restore()
    for wrong in ({"namespaces": ["shpo"]}, {"kinds": ["Secert"]}, {"kinds": ["Node"]}, {"kinds": ["ClusterRole"]}):
        with pytest.raises(Refusal, match=f"restore_objects_{next(iter(wrong))}"):
            shop.snapshot(**wrong)
