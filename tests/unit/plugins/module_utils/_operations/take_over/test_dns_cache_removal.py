# SPDX-License-Identifier: GPL-3.0-or-later
"""nodelocaldns goes only when nothing uses it, and no node loses its last nameserver."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._core.plan import Plan
from ansible_collections.kubeops.cluster.plugins.module_utils._health import nameservers
from ansible_collections.kubeops.cluster.plugins.module_utils._host.runtime.cri import Sandbox
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.take_over import dns_cache, model, resolver
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.take_over import dns_cache_removal as removal

from tests import kubespray_cluster as theirs

OWN, SITE = "169.254.25.10", "10.8.0.1"
COREFILE = theirs.DNS_CACHE.replace(SITE, "/etc/resolv.conf")
RESOLVED, DHCLIENT = "/etc/systemd/resolved.conf.d/kubespray.conf", "/etc/dhcp/dhclient.conf"
CLEAN: Any = {
    "kubespray": True, "effective": [SITE], "files": {"/etc/resolv.conf": [SITE]}, "reload_due": False, "names": [],
    "dhclient": False, "old_dhclient": False, "kubelet": ["10.233.0.11"], "pods": {SITE: "a/b"}, "cache": [SITE],
}  # fmt: skip
THEIRS = {"effective": [OWN, SITE], "files": {"/etc/resolv.conf": [OWN, SITE]}, "pods": {OWN: "shop/web"}}


def planned(node: Any, text: str = COREFILE, names: Any = (), objects: Any = (), replaced: bool = True) -> Plan:
    nodes: Any = {"cp1": CLEAN, "new": {}, "w1": None if node is None else {**CLEAN, **node}}
    return removal.plan(removal.Seen({"Corefile": text}, nodes, lambda: names, lambda _own: objects), replaced=replaced)


@pytest.mark.parametrize(
    ("node", "given", "actions", "why"),
    [
        ({}, {}, ["delete"], ""),
        ({"cache": [OWN]}, {}, ["delete"], ""),
        ({}, {"replaced": False}, [], ""),
        ({}, {"objects": ["cronjobs/shop/report"]}, [], "cronjobs/shop/report"),
        (None, {}, [], "w1 could not be checked"),
        ({"pods": {OWN: "shop/web"}}, {}, [], "shop/web"),
        ({"pods": {nameservers.UNREADABLE: "shop/web"}}, {}, [], "cannot be read"),
        ({"kubelet": [OWN]}, {}, [], "kubelet"),
        ({"old_dhclient": True}, {}, ["update"], "dhclient"),
        ({"effective": [OWN, SITE]}, {}, ["update"], "nameserver of w1"),
        (THEIRS, {}, ["edit"], "shop/web"),
        ({**THEIRS, "pods": {}}, {}, ["edit"], "nameserver of w1"),
        ({**THEIRS, "cache": [OWN, SITE]}, {}, ["update", "edit"], "shop/web"),
        ({**THEIRS, "dhclient": True, "files": {DHCLIENT: [OWN]}}, {}, ["update", "edit"], "shop/web"),
        ({**THEIRS, "files": {}, "reload_due": True}, {}, ["edit"], "shop/web"),
        (THEIRS, {"replaced": False}, ["update"], ""),
        (THEIRS, {"names": ["registry.tools"]}, ["update"], "registry.tools"),
        ({**THEIRS, "names": ["nfs.a.svc"]}, {}, ["update"], "nfs.a.svc"),
        (THEIRS, {"text": COREFILE + "corp:53 {\n  forward . 10.8.0.9\n}\n"}, ["update"], "own zones"),
        (THEIRS, {"text": theirs.DNS_CACHE.replace(SITE, "10.8.0.9:5353")}, [], "upstream servers"),
        ({**THEIRS, "effective": [OWN, "127.0.0.53"], "files": {RESOLVED: [OWN]}}, {}, ["update"], "shop/web"),
        ({**THEIRS, "effective": [OWN], "files": {RESOLVED: [OWN]}}, {"text": theirs.DNS_CACHE}, ["edit"], "shop/web"),
        ({}, {"text": "a { b"}, [], "Corefile"),
    ],
)
def test_plan(node: Any, given: dict[str, Any], actions: list[str], why: str) -> None:
    found = planned(node, **given)
    assert [step.action for step in found.steps] == actions
    assert why in " ".join(found.warnings) and bool(found.warnings) == bool(why)


@pytest.mark.parametrize("options", ["", " {\n    prefer_udp\n  }"])
def test_the_corefile_gets_the_common_nameservers_once_and_counts_as_unchanged(options: str) -> None:
    text = COREFILE.replace("resolv.conf", f"resolv.conf{options}")
    node = {**THEIRS, "effective": [OWN, "10.9.0.1", SITE]}
    changed = planned(node, text, replaced=False).steps[0].data["Corefile"]
    assert dns_cache.root_server(changed) == (OWN, (SITE,))
    assert dns_cache.as_written(changed) == text
    assert not planned(node, changed, replaced=False).changed
    assert planned(node, changed).steps[0].data["instead"] == []


@pytest.mark.parametrize(
    ("syntax", "before", "instead", "after"),
    [
        (nameservers.RESOLV, "nameserver OWN\nnameserver OWN0\n# OWN\n", [], "nameserver OWN0\n# OWN\n"),
        (nameservers.RESOLV, "nameserver OWN\nnameserver a\n", ["a", "b", "c", "d"],
         "nameserver b\nnameserver c\nnameserver a\n"),
        (nameservers.RESOLVED, "[Resolve]\nDNS=OWN\nFallbackDNS=\n", [], "[Resolve]\nFallbackDNS=\n"),
        (nameservers.RESOLVED, "DNS=OWN\nFallbackDNS=a b\n", ["a", "b"], "DNS=a b\nFallbackDNS=a b\n"),
        (nameservers.NETWORK_MANAGER, "servers = OWN,a\n\n[global-dns]\n", [], "servers = a\n\n[global-dns]\n"),
        (nameservers.DHCLIENT, "supersede domain-name-servers OWN,a;\n", [], "supersede domain-name-servers a;\n"),
        (nameservers.DHCLIENT, "supersede domain-name-servers OWN;\nretry 60;\n", [], "retry 60;\n"),
    ],
)  # fmt: skip
def test_without(syntax: nameservers.Syntax, before: str, instead: list[str], after: str) -> None:
    assert nameservers.without(before.replace("OWN", OWN), syntax, OWN, instead) == after.replace("OWN", OWN)


def named(name: str, namespace: str = "shop", **fields: Any) -> dict[str, Any]:
    return {"metadata": {"name": name, "namespace": namespace}, **fields}


@pytest.mark.parametrize(
    ("spec", "name"),
    [
        ({"containers": [{"image": "store.default.svc.cluster.local:5000/a"}]}, "store.default.svc.cluster.local"),
        ({"template": {"spec": {"initContainers": [{"image": "store:5000/a"}]}}}, "store.default"),
        ({"containers": [{"image": "store/a", "args": ["http://store.default.svc"]}]}, ""),
        ({"hostNetwork": True, "containers": [{"args": ["http://a-0.store.default.svc"]}]}, "a-0.store.default.svc"),
        ({"hostNetwork": True, "containers": [{"args": ["https://kubernetes.default.svc.cluster.local"]}]}, ""),
        ({"volumes": [{"nfs": {"server": "store"}}]}, "store.default"),
        ({"csi": {"volumeAttributes": {"server": "store.default"}}}, "store.default"),
        ({"nfs": {"server": "nas.example.com"}}, ""),
    ],
)
def test_names_that_nodes_resolve(spec: dict[str, Any], name: str) -> None:
    services = [named("store", "default"), named("kubernetes", "default")]
    assert removal.needed_names(services, [named("a", spec=spec)]) == {name} - {""}


def test_objects_with_the_address() -> None:
    template = {"template": {"spec": {"dnsConfig": {"nameservers": [OWN]}}}}
    objects = [
        ("cronjobs", named("report", spec={"jobTemplate": {"spec": template}})),
        ("configmaps", named("nginx", data={"a": f"resolver\n{OWN};"})),
        ("configmaps", named("other", data={"a": f"{OWN}0"})),
        ("daemonsets", named("nodelocaldns", "kube-system", spec=template)),
    ]
    assert list(removal.mentions(OWN, objects)) == ["cronjobs/shop/report", "configmaps/shop/nginx"]


@pytest.fixture
def resolv_conf(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A node without systemd, whose resolv.conf is a link."""
    path = tmp_path / "resolv.conf"
    path.symlink_to(tmp_path / "real")
    names = ("RESOLVED_UPSTREAMS", "RELOAD_DUE", "OLD_DHCLIENTS", "CERTS_DIR")
    values = {name: str(tmp_path / "run" / name) for name in names}
    own = {"RESOLV_CONF": str(path), "FILES": {str(path): nameservers.RESOLV}}
    for name, value in {**values, **own, "COPIES": (f"{tmp_path}/{{id}}",)}.items():
        monkeypatch.setattr(nameservers, name, value)
    monkeypatch.setattr(nameservers.paths, "RUN", str(tmp_path / "run"))
    monkeypatch.setattr(resolver, "RELOADS", ())
    monkeypatch.setattr(resolver, "SETTLE_SECONDS", 0)
    monkeypatch.setattr(model, "KEPT", str(tmp_path / "kept"))
    return path


def test_the_file_is_kept_and_restored_if_no_nameserver_is_left(resolv_conf: Path) -> None:
    runner: Any = None
    resolv_conf.write_text(f"nameserver {OWN}\n")
    with pytest.raises(KubeopsError, match="restored"):
        resolver.remove(runner, OWN, [])
    assert resolv_conf.read_text() == f"nameserver {OWN}\n"
    resolver.remove(runner, OWN, [SITE])
    assert resolv_conf.is_symlink() and resolv_conf.read_text() == f"nameserver {SITE}\n"
    assert Path(f"{model.KEPT}{resolv_conf}").read_text() == f"nameserver {OWN}\n"


def test_the_nameservers_of_running_pods_are_read(resolv_conf: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    sandboxes = [
        Sandbox("1", "web", "shop"), Sandbox("1", "done", "shop", ready=False), Sandbox("2", "odd", "shop"),
        Sandbox("1", "nodelocaldns-x", "kube-system"),
    ]  # fmt: skip
    (resolv_conf.parent / "1").write_text(f"search a\nnameserver {OWN}\n")
    monkeypatch.setattr(nameservers.cri, "local", lambda: SimpleNamespace(sandboxes=lambda: sandboxes))
    monkeypatch.setattr(nameservers.kubelet_settings, "config", lambda: f"clusterDNS:\n- {OWN}\naddress: {SITE}\n")
    found = nameservers.observe()
    assert found["pods"] == {OWN: "shop/web", nameservers.UNREADABLE: "shop/odd"}
    assert found["cache"] == found["kubelet"] == [OWN]
