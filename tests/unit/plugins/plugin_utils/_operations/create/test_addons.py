# SPDX-License-Identifier: GPL-3.0-or-later
"""Add-ons with pinned images, and manifests of users with their checksum."""

from __future__ import annotations

import hashlib
import json
from pathlib import Path
from typing import Any

import pytest
from ansible.errors import AnsibleFilterError
from ansible_collections.kubeops.cluster.plugins.filter.addon_images import addon_images
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._version.pins import pin
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import addons
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

from tests.role_variables import Variables

OWN = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: own}\n"


def host(*wanted: Any, **given: Any) -> Host:
    variables = {
        "kubeops_extra_addons": list(wanted),
        "kubeops_bundle": "/nowhere",
        "kubeops_image_repository": "registry.k8s.io",
        "addons_image_digests": True,
        "addons_force_conflicts": False,
        "groups": {},
        "inventory_hostname": "cp1",
        "hostvars": {"cp1": {}},
    }
    return Host({**variables, **given})


def objects(given: Host) -> list[dict[str, Any]]:
    (batch,) = addons.batches(given["kubeops_extra_addons"])
    return addons.objects(given, batch)


def containers(found: list[dict[str, Any]]) -> list[dict[str, Any]]:
    return [
        container
        for one in found
        if one["kind"] in addons.WORKLOADS
        for container in one["spec"]["template"]["spec"]["containers"]
    ]


NOW = pin("dns-autoscaler").version


@pytest.mark.parametrize(
    ("tags", "source", "used"),
    [
        (["1.8.6"], "bundle", "1.8.6"),
        (["1.8.6", NOW], "bundle", NOW),
        ([], "bundle", NOW),
        (["1.8.6"], "repository", NOW),
    ],
)
def test_a_bundle_of_an_earlier_release_keeps_its_image(
    tags: list[str], source: str, used: str, tmp_path: Path
) -> None:
    repository = "registry.k8s.io/cpa/cluster-proportional-autoscaler"
    (tmp_path / "manifest.json").write_text(json.dumps({"files": [{"name": f"{repository}:{tag}"} for tag in tags]}))
    (container,) = containers(
        objects(host("dns-autoscaler", kubeops_package_source=source, kubeops_bundle=str(tmp_path)))
    )
    digest = pin("dns-autoscaler").sha256 if used == NOW else "68d396900aeaa072"
    assert container["image"].startswith(f"{repository}:{used}@sha256:{digest}")


@pytest.mark.parametrize("name", addons.IMAGES)
def test_every_image_is_pinned_and_every_role_exists(name: str) -> None:
    found = objects(host(name))
    (container,) = containers(found)
    assert container["image"] == f"{pin(name).image}@sha256:{pin(name).sha256}"
    assert [one["name"] for one in addons.plan(host(name))["batches"][0]["workloads"]] == [name]
    accounts = {one["metadata"]["name"] for one in found if one["kind"] == "ServiceAccount"}
    for one in found:
        if one["kind"].endswith("RoleBinding"):
            assert {subject["name"] for subject in one["subjects"]} <= accounts


def test_kube_state_metrics_may_read_what_it_exports_and_no_more() -> None:
    found = objects(host("kube-state-metrics"))
    exported = next(arg for arg in containers(found)[0]["args"] if arg.startswith("--resources="))
    role = next(one for one in found if one["kind"] == "ClusterRole")
    allowed = {name for rule in role["rules"] for name in rule["resources"]}
    assert allowed == set(exported.partition("=")[2].split(","))
    assert "secrets" not in allowed


def test_images_of_a_mirror_or_a_bundle() -> None:
    mirror = host("dns-autoscaler", kubeops_image_repository="mirror.example.com/k8s", addons_image_digests=False)
    assert containers(objects(mirror))[0]["image"] == (
        f"mirror.example.com/k8s/cpa/cluster-proportional-autoscaler:{NOW}"
    )


@pytest.mark.parametrize("signed", [True, False])
def test_certificates_that_nobody_signed_are_not_verified(signed: bool) -> None:
    found = objects(host("metrics-server", __preflight_live={"as_stored": {"serving_certificates": signed}}))
    assert (addons.UNVERIFIED in containers(found)[0]["args"]) is not signed


def test_a_manifest_of_the_user(tmp_path: Path) -> None:
    path = tmp_path / "own.yml"
    path.write_text(OWN)
    given = {"name": "own", "manifest": str(path), "sha256": hashlib.sha256(OWN.encode()).hexdigest()}
    assert [one["metadata"]["name"] for one in objects(host(given))] == ["own"]
    with pytest.raises(KubeopsError, match=r"kubeops_extra_addons, own: .*has the wrong checksum"):
        addons.plan(host({**given, "sha256": "0" * 64}))
    with pytest.raises(KubeopsError, match="set its sha256 to its SHA-256"):
        addons.plan(host({"name": "own", "manifest": "https://example.com/own.yml"}))


@pytest.mark.parametrize("wanted", ["metric-server", {"name": "own"}, {"manifest": "/own.yml"}, 3])
def test_what_is_no_addon(wanted: Any) -> None:
    with pytest.raises(KubeopsError, match="Unknown or incomplete add-on"):
        addons.plan(host(wanted))


def test_a_bundle_gets_the_images_that_pods_ask_for() -> None:
    asked = containers(objects(host(*addons.IMAGES, addons_image_digests=False)))
    assert addon_images([*addons.IMAGES, {"name": "own"}]) == [container["image"] for container in asked]


@pytest.mark.parametrize("wanted", [["dns-autoscaler", "metric-server"], "metric-server"])
def test_a_bundle_of_what_is_no_addon(wanted: Any) -> None:
    with pytest.raises(
        AnsibleFilterError, match=r"'metric-server' is not a known add-on. Fix: use one of dns-autoscaler, "
    ):
        addon_images(wanted)


def test_nothing_without_addons() -> None:
    assert addons.plan(host()) == {"batches": []}


@pytest.mark.parametrize(("source", "pinned"), [("repository", True), ("preinstalled", True), ("bundle", False)])
def test_images_are_pinned_unless_they_come_from_a_bundle(source: str, pinned: bool) -> None:
    assert Variables("addons", kubeops_package_source=source)["addons_image_digests"] is pinned


CHART = {"name": "web", "namespace": "web", "chart": "web", "repository": "https://example.com", "version": "1.2.3"}


def test_removals_come_first_in_reverse_and_charts_keep_their_place() -> None:
    wanted = [
        "metrics-server",
        {"name": "old", "namespace": "web", "state": "absent"},
        {"name": "own", "manifest": "/own.yml"},
        CHART,
        {"name": "dns-autoscaler", "state": "absent"},
        {"name": "pool", "objects": [{}]},
    ]
    assert [(one.names, one.absent, bool(one.chart)) for one in addons.batches(wanted)] == [
        (("dns-autoscaler",), True, False),
        (("old",), True, True),
        (("metrics-server", "own"), False, False),
        (("web",), False, True),
        (("pool",), False, False),
    ]


@pytest.mark.parametrize(
    ("changed", "message"),
    [
        ({"version": 1.1}, "version is not a string"),
        ({"version": "^1.2"}, "exact chart version"),
        ({"version": None}, "exact chart version"),
        ({"namespace": ""}, "set namespace"),
        ({"name": "Web"}, "lowercase"),
        ({"value": {}}, "unknown key value"),
        ({"values": "login=hunter2"}, "not a mapping"),
        ({"state": "gone"}, "use present or absent"),
        ({"chart": "alias/web"}, "without a repository alias"),
        ({"repository": "oci://example.com"}, "write chart: oci://"),
        ({"repository": "https://me:hunter2@example.com"}, "move them to username and password"),
        ({"sha256": "abc"}, "64 hexadecimal"),
        ({"manifest": "/own.yml"}, "exactly one of chart, manifest, objects"),
        ({"chart": None}, "exactly one of chart, manifest, objects"),
    ],
)
def test_invalid_charts_are_refused_without_their_secrets(changed: dict[str, Any], message: str) -> None:
    with pytest.raises(KubeopsError, match=message) as refused:
        addons.batches([{**CHART, "values": {"login": "hunter2"}, **changed}])
    assert "hunter2" not in str(refused.value)


def test_one_run_prints_every_missing_checksum(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setattr(addons.helm, "major", lambda: 4)
    monkeypatch.setattr(addons.source, "_pull", lambda one, scratch, _ca: (scratch / "a.tgz").write_text(one.name))
    with pytest.raises(KubeopsError) as refused:
        addons.plan(host(CHART, "metrics-server", {**CHART, "name": "shop"}))
    for name in ("web", "shop"):
        assert (
            f"add sha256: {hashlib.sha256(name.encode()).hexdigest()} to Helm release web/{name}" in refused.value.fix
        )


def test_a_release_is_listed_once() -> None:
    with pytest.raises(KubeopsError, match="lists the Helm release web/web twice"):
        addons.batches([CHART, {**CHART, "state": "absent"}])


@pytest.mark.parametrize("given", ["kind: Pod", [{"kind": "Pod"}], {"kind": "Pod"}])
def test_invalid_objects(given: Any) -> None:
    with pytest.raises(KubeopsError, match="Invalid objects"):
        addons.plan(host({"name": "own", "objects": given}))
