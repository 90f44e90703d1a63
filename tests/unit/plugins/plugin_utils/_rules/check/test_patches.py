# SPDX-License-Identifier: GPL-3.0-or-later
"""The table of what must be patched."""

from __future__ import annotations

from dataclasses import asdict, replace
from datetime import timedelta
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._version import pins
from ansible_collections.kubeops.cluster.plugins.module_utils._version.releases import AS_OF, floors
from ansible_collections.kubeops.cluster.plugins.module_utils._version.version import KubeVersion, Minor
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.check import judge, patches
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.check.model import Limits

from .test_check import healthy

RELEASE = floors(Minor(1, 36))
LATEST, ETCD = RELEASE.latest, RELEASE.bundled_etcd
NEXT = f"1.36.{KubeVersion.parse(LATEST).patch + 1}"
CONTAINERD, FLANNEL, METRICS = pins.newest("containerd", "2.2.0"), pins.pin("flannel"), pins.pin("metrics-server")
RUN, UPGRADE = "ansible-playbook kubeops.cluster.", "upgrade_cluster -e kubeops_version="
PENDING = {"packages": [], "unknown": "", "reboot": [], "runtime": {"containerd.io": [f"{CONTAINERD}-1~debian.12"]}}
NODE = patches.Node("cp1", PENDING, f"containerd://{CONTAINERD}", arch="amd64")
REPOSITORY = patches.Sources(
    AS_OF, "the repository", ["1.36.0", LATEST], managed=["flannel"], addons=["metrics-server"]
)
OLD = AS_OF + timedelta(days=60)


def cluster(
    version: str = LATEST, etcd: str = ETCD, flannel: str = FLANNEL.version, metrics: str = METRICS.version, **more: Any
) -> dict[str, Any]:
    versions = {
        "api_servers": {"cp1": f"v{version}"},
        "nodes": [{"name": "cp1", "version": f"v{version}"}],
        "etcd": {"members": [{"version": etcd}], "external": more.pop("external", False)},
        "coredns": RELEASE.coredns,
        "etcd_pinned": False,
        "coredns_pinned": False,
    }
    images = [("kube-flannel-ds", "kube-flannel", flannel), ("metrics-server", "metrics-server", metrics)]
    return {
        "versions": {**versions, **more},
        "images": [
            {"workload": workload, "namespace": "kube-system", "container": name, "image": f"mirror:5000/{name}:{tag}"}
            for workload, name, tag in images
        ],
    }


def bundle(*kubernetes: str, files: tuple[dict[str, Any], ...] = ()) -> patches.Sources:
    return replace(REPOSITORY, name="the bundle", kubernetes=kubernetes, bundle={"files": files})


def table(seen: dict[str, Any], sources: patches.Sources = REPOSITORY, **node: Any) -> dict[str, patches.Patch]:
    return {row.component: row for row in patches.rows(seen, [replace(NODE, **node)], sources)}


def told(row: patches.Patch) -> tuple[str, str, str]:
    return row.status, row.newest, row.command.replace(RUN, "")


def test_a_patched_cluster() -> None:
    names = ("Kubernetes", "etcd", "CoreDNS", "containerd", "flannel", "metrics-server", "operating system")
    assert {name: row.status for name, row in table(cluster()).items()} == dict.fromkeys(names, "ok")


@pytest.mark.parametrize(
    ("running", "sources", "expected"),
    [
        ("1.36.0", REPOSITORY, ("behind", LATEST, f"{UPGRADE}{LATEST}")),
        (LATEST, replace(bundle(NEXT, "1.37.0"), today=OLD), ("behind", NEXT, f"{UPGRADE}{NEXT}")),
        ("1.36.0", bundle("1.36.0"), ("behind", LATEST, "")),
        (LATEST, bundle(LATEST), ("ok", LATEST, "")),
        (LATEST, replace(bundle(LATEST), today=OLD), ("unknown", "", "")),
        (LATEST, replace(REPOSITORY, today=OLD), ("ok", LATEST, "")),
        (LATEST, replace(REPOSITORY, kubernetes=(), problem="no route to host"), ("unknown", "", "")),
        (NEXT, REPOSITORY, ("unknown", "", "")),
    ],
    ids=["newer", "unheard of", "old bundle", "new bundle", "old data", "repository", "no source", "old mirror"],
)  # fmt: skip
def test_kubernetes(running: str, sources: patches.Sources, expected: tuple[str, str, str]) -> None:
    row = table(cluster(running), sources)["Kubernetes"]
    assert told(row) == expected
    rules = [finding.rule for finding in judge.versions(replace(healthy(), patches=[asdict(row)]), Limits()).findings]
    assert ("versions.patch" in rules) == bool(row.command)


def test_etcd() -> None:
    upgrade, old = f"upgrade_cluster -e kubeops_version={LATEST}", cluster(etcd="3.6.0")
    assert told(table(old)["etcd"]) == ("behind", ETCD, upgrade)
    pinned = table(cluster(etcd="3.6.0", etcd_pinned=True))["etcd"]
    assert pinned.command.endswith(f"{upgrade} -e upgrade_cluster_unpin_etcd=true")
    assert table(cluster(NEXT), replace(REPOSITORY, kubernetes=[NEXT]))["etcd"].status == "unknown"
    images = tuple(
        {"kind": "image", "name": f"k8s/etcd:{tag}-0", "kubernetes": [f"v{NEXT}"], "version": tag}
        for tag in ("3.6.90", "3.6.99", "3.5.32")
    )
    assert table(old, bundle(NEXT, files=images))["etcd"].newest == "3.6.90"


def test_an_external_etcd_has_a_command_only_if_the_collection_downloads_it() -> None:
    seen, newest = cluster(etcd="3.6.0", external=True), pins.newest("etcd", "3.6.0")
    assert told(table(seen)["etcd"]) == ("behind", newest, "")
    ours = table(seen, replace(REPOSITORY, managed=["etcd"]))["etcd"]
    assert told(ours) == ("behind", newest, f"create_cluster -e etcd_version={newest}")


def test_the_container_runtime() -> None:
    old, named = {"runtime": "containerd://2.2.0"}, f"patch_nodes -e kubeops_container_runtime_version={CONTAINERD}"
    update = {**PENDING, "packages": [{"target": "containerd.io", "reason": "2.2.0-1 to 2.2.0-2"}]}
    assert told(table(cluster(), pending=update, **old)["containerd"]) == ("behind", "2.2.0-2", "patch_nodes")
    held = ("behind", CONTAINERD, f"{named} -e container_runtime_packages=containerd.io")
    assert told(table(cluster(), **old)["containerd"]) == held
    assert table(cluster(), pending={**PENDING, "runtime": {}})["containerd"].status == "unknown"
    for package, expected in (("containerd.io", "2.3.1"), ("containerd", "2.2.0")):
        ended = {**PENDING, "runtime": {package: ["2.4.0-1", "2.3.1-1", "2.3.0-1", "2.2.0-1"]}}
        assert table(cluster(), pending=ended, **old)["containerd"].newest == expected
    versions = (("runc", "v1.3.0"), ("containerd", f"v{CONTAINERD}"), ("containerd", "v2.3.0"))
    files = tuple({"kind": "runtime", "arch": "amd64", "name": name, "version": version} for name, version in versions)
    for has, command in ((files, named), ((), "")):
        row = table(cluster(), bundle(LATEST, files=has), from_bundle=True, **old)["containerd"]
        assert told(row) == ("behind", CONTAINERD, command)


def test_the_pod_network_and_add_ons() -> None:
    seen = cluster(flannel="v0.28.0", metrics="v0.7.0")
    assert told(table(seen)["flannel"]) == ("behind", FLANNEL.number, "create_cluster")
    assert told(table(seen)["metrics-server"]) == ("behind", METRICS.number, "install_addons")
    unmanaged = table(seen, replace(REPOSITORY, managed=()))["flannel"]
    assert told(unmanaged) == ("behind", pins.newest("flannel", "0.28.0"), "")
    image = {"kind": "image", "name": METRICS.image, "version": METRICS.version, "kubernetes": []}
    offline = table(seen, bundle(LATEST, files=(image,)))
    assert told(offline["metrics-server"])[2] == "create_cluster && install_addons"
    assert told(offline["flannel"]) == ("behind", FLANNEL.number, "")
    assert table(cluster(), replace(REPOSITORY, today=OLD))["flannel"].status == "unknown"
    assert table(cluster(flannel="latest"))["flannel"].status == "unknown"


def test_calico_is_the_one_for_the_clusters_kubernetes() -> None:
    agent = {"workload": "calico-node", "namespace": "kube-system", "container": "calico-node", "image": "node:v3.30.0"}
    row = table({**cluster("1.33.4"), "images": [agent]}, replace(REPOSITORY, managed=["calico"]))["Calico"]
    assert told(row) == ("behind", pins.pin("calico-previous").number, "create_cluster")


def test_what_was_not_read_is_unknown() -> None:
    assert {row.status for row in table({}, pending={}, runtime="").values()} == {"unknown"}


def test_hosts_with_the_same_result_share_a_row() -> None:
    due = {**PENDING, "packages": [{"target": "curl"}], "reboot": ["a new kernel"]}
    nodes = [
        replace(NODE, pending={**PENDING, "unknown": "no package source"}),
        *(replace(NODE, host=host, pending=due) for host in ("w1", "w2")),
    ]
    assert [" ".join(line.split()) for line in patches.lines(patches.rows(cluster(), nodes, REPOSITORY))[-2:]] == [
        "unknown operating system (cp1) - - no package source",
        f"behind operating system (w1, w2) - 1 package, reboot {RUN}patch_nodes",
    ]
