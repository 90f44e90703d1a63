# SPDX-License-Identifier: GPL-3.0-or-later
"""Every part of the input is used, or named: changing any leaf changes the result or gives a message."""

from __future__ import annotations

import copy
import json
import random
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import config, overlay
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.document_fields import TYPES
from ansible_collections.kubeops.cluster.plugins.module_utils._network.dns import corefile, settings
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.adoption import Adopted, Setting
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.kubespray import table
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.adopt import from_kubespray, without_vault
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import addons, pod_network_manifest

from tests.helm_chart import echo, with_helm
from tools import paths

CASES = paths.ROOT / "tests/unit/fixtures/partial_input"
Place = tuple[Any, ...]
GROUPS = {"all": ["cp1", "w1"], "kube_control_plane": ["cp1"], "control_plane": ["cp1"], "workers": ["w1"]}
EVERY_SOURCE = yaml.safe_load((CASES / "every-kubespray-variable.yml").read_text())


def leaves(value: Any, above: Place = ()) -> Iterator[Place]:
    if isinstance(value, (dict, list)):
        for key in value if isinstance(value, dict) else range(len(value)):
            yield from leaves(value[key], (*above, key))
    else:
        yield above


def changed(value: Any, place: Place) -> Any:
    """A copy with another value of the same form."""
    if place:
        other = copy.copy(value)
        other[place[0]] = changed(value[place[0]], place[1:])
        return other
    if isinstance(value, (bool, int)):
        return not value if isinstance(value, bool) else value + 1
    return (
        re.sub(r"\d", lambda digit: str(int(digit[0]) % 8 + 1), value, count=1)
        if re.search(r"\d", value)
        else f"x{value}"
    )


def translated(theirs: dict[str, Any], groups: dict[str, list[str]] | None = None, **ours: Any) -> tuple[Any, str]:
    """The hosts and variables, and the comments."""
    groups = groups or GROUPS
    hosts = {host: theirs.get(host, {}) for host in groups["all"]}
    found = from_kubespray.adopted(groups, hosts, {host: ours.get(host, {}) for host in hosts})
    values = {one.name: one.value for one in found.settings if one.name}
    return (found.groups, values), " ".join(one.comment for one in found.settings if one.comment)


def test_the_sample_has_every_variable_that_is_translated() -> None:
    assert table.SOURCES - {*EVERY_SOURCE} == set()


@pytest.mark.parametrize("seed", range(5))
def test_kubespray_variables(seed: int, monkeypatch: pytest.MonkeyPatch) -> None:
    chance = random.Random(seed)
    given = {name: value for name, value in EVERY_SOURCE.items() if seed == 0 or chance.random() < 0.4}
    before, said = translated({"cp1": given, "w1": given})
    named = {word.rstrip(".") for word in re.findall(r"[\w.-]+", said)}
    # Only the values count below, and this comment is slow.
    monkeypatch.setattr(from_kubespray.omissions, "without_effect", lambda *__: [])
    lost = []
    for place in leaves(given):
        keys = [key for key in place if isinstance(key, str)]
        if named.isdisjoint(".".join(keys[:end]) for end in range(1, len(keys) + 1)):
            other = changed(given, place)
            lost += [place] * (translated({"cp1": other, "w1": other}) == (before, without_idle(said)))
    assert lost == []


def without_idle(comments: str) -> str:
    return re.sub(r"Not needed.*?\.( |$)", "", comments).strip()


def test_hosts_groups_and_unknown_variables_are_named() -> None:
    groups = {**GROUPS, "all": ["cp1", "w1", "e1", "spare"], "etcd": ["e1"], "gpu": ["w1"], "empty": []}
    (written, __), said = translated({"cp1": {"etcd_deployment_type": "kubeadm"}}, groups, w1={"backup_user": None})
    assert list(written) == ["control_plane", "workers"]
    assert all(name in said for name in ("host e1", "host spare", "group gpu (w1)", "backup_user"))
    assert "empty" not in said


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        ({"metallb_enabled": True}, "Not translated: metallb_enabled"),
        ({"ip": "192.0.2.11", "access_ip": "198.51.100.11"}, "Not translated: access_ip"),
        ({"kube_kubeadm_apiserver_extra_args": {"a": ["b", "c"]}}, "Not translated: kube_kubeadm_apiserver"),
        ({"node_labels": {"a": None}}, "Not translated: node_labels"),
        ({"coredns_external_zones": [{"zones": ["a"], "nameservers": []}]}, "coredns_external_zones.zones"),
        ({"containerd_registries_mirrors": [{"prefix": "quay.io", "mirrors": []}]}, "mirrors.prefix"),
        (
            {"eviction_hard": {"a": "1", "b": "1"}, "kubelet_config_extra_args": {"evictionHard": {"a": "2"}}},
            "eviction_hard.a",
        ),
    ],
)
def test_parts_that_have_no_place_in_the_result(given: dict[str, Any], expected: str) -> None:
    assert expected in translated({"cp1": given, "w1": {"metallb_enabled": False}})[1]


def test_an_address_that_is_used_is_not_called_unneeded() -> None:
    assert "Not needed" not in translated({"cp1": {"ip": "192.0.2.11"}}, cp1={"kubeops_node_ip": "192.0.2.11"})[1]


def test_a_kubelet_setting_stays_on_its_hosts() -> None:
    (hosts, shared), __ = translated({"cp1": {"kubelet_max_pods": 50}, "w1": {"kubelet_max_pods": 110}})
    assert "kubeops_kubelet_config" not in shared
    assert hosts["control_plane"]["cp1"] == {"kubeops_kubelet_config": {"maxPods": 50}}


@pytest.mark.parametrize(
    ("login", "options"),
    [
        ({"ansible_host": "2001:db8::5", "ansible_port": 2222}, "-o ProxyJump=[2001:db8::5]:2222"),
        (
            {"ansible_user": "me", "ansible_ssh_private_key_file": "my key"},
            """-o ProxyCommand='ssh -W "[%h]:%p" -p 22 -i "my key" me@bastion'""",
        ),
        ({"ansible_host": None}, None),
    ],
)
def test_a_bastion_outside_its_group(login: dict[str, Any], options: str | None) -> None:
    (__, shared), said = translated({}, {**GROUPS, "all": ["cp1", "w1", "bastion"]}, bastion=login)
    assert shared.get("ansible_ssh_common_args") == options
    assert ("bastion" in said) == (options is None)


def test_a_running_cluster_has_a_value_from_a_vault() -> None:
    flags = Setting("kubeops_api_server_extra_args", {"oidc-client-id": "id-hush-hush"})
    kept = [Setting("kubeops_cni", "none"), Setting("kubeops_cluster_name", "nonesuch")]
    offer = Setting("kubeops_manual_settings", "keep", "--token=hush-hush", offered=True)
    hosts = {"workers": {"w1": {"kubeops_node_labels": {"a": "none"}, "ansible_host": "192.0.2.21"}}}
    found = without_vault.cleaned(Adopted(hosts, [flags, *kept, offer]), ["hush-hush", "none"], ["ansible_user"])
    assert "hush" not in str(found) and list(found.settings[1:3]) == kept
    assert found.groups == {"workers": {"w1": {"ansible_host": "192.0.2.21"}}}
    assert "ansible_user, kubeops_api_server_extra_args, kubeops_node_labels" in found.settings[0].comment


ADDONS = [
    {"name": "metrics-server", "state": "present"},
    {"name": "a", "manifest": "https://example.com/a.yml", "sha256": "1" * 64},
    {"name": "b", "objects": [{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "b"}}]},
    {"name": "c", "namespace": "c", "chart": "c", "repository": "https://example.com", "version": "1.2.3"},
    {"name": "d", "namespace": "d", "chart": "./d", "values": {"on": [True, {"at": "22:00"}]}, "images": ["i:1"]},
]


def batches_or_refusal(entry: dict[str, Any]) -> Any:
    try:
        return addons.batches([entry])
    except Refusal as refusal:
        return refusal


@pytest.mark.parametrize("entry", ADDONS, ids=lambda entry: entry["name"])
def test_add_on_entries(entry: dict[str, Any]) -> None:
    before = addons.batches([entry])
    assert [place for place in leaves(entry) if batches_or_refusal(changed(entry, place)) == before] == []
    misplaced = () if "chart" in entry else ("namespace", "values", "version")
    for key in ("stat", "wait", *misplaced):
        with pytest.raises(Refusal, match=key):
            addons.batches([{**entry, key: "absent"}])


def test_a_misspelled_key_of_a_manifest() -> None:
    wanted = yaml.safe_load((CASES / "addon-misspelt-key/hosts.yml").read_text())["all"]["vars"][addons.VARIABLE]
    with pytest.raises(Refusal, match="unknown key stat"):
        addons.batches(wanted)


def values(text: str) -> Any:
    (batch,) = addons.batches([{"name": "a", "namespace": "a", "chart": "./a", "values": text}])
    return batch.chart.values


@pytest.mark.parametrize("typed", ["<<", "22:00", "-1:30", "1:30.5", "=", "2030-01-31", "2030-01-31T22:00:00Z"])
def test_text_stays_text(typed: str) -> None:
    document = f"kind: ConfigMap\ndata: {{port: 80, share: 0.5}}\nlist:\n- {typed}\n"
    expected = {"kind": "ConfigMap", "data": {"port": 80, "share": 0.5}, "list": [typed]}
    assert pod_network_manifest.parse(document.encode(), "") == [expected] == [values(document)]


@with_helm
def test_a_values_file_means_the_same_as_to_helm(tmp_path: Path) -> None:
    typed = "y N yes OFF 0o17 017 089 1e3 1e-3 1.0e3 12e345 1_000 0x1F 0X1F 0b11 -.5 1. 1.10 22:00 = << 1.2.3 'y' '1e3'"
    forms = [*typed.split(), "2030-01-31T22:00:00Z", "!!binary aGk=", "!!str n", "{y: 1}", "{<<: {a: 1}, b: 2}"]
    text = "".join(f"key{number}: {form}\n" for number, form in enumerate(forms))
    chart = echo(tmp_path)

    def seen(given: str) -> Any:
        argv = ["helm", "template", str(chart), "--values=-"]
        rendered = subprocess.run(argv, input=given, capture_output=True, text=True, check=True).stdout
        return json.loads(yaml.safe_load(rendered)["data"]["values"])

    assert seen(json.dumps(values(text))) == seen(text)


def test_numbers_in_a_manifest() -> None:
    (found,) = pod_network_manifest.parse(b"{kind: Pod, defaultMode: 0o440, commit: 1234e56}", "")
    assert (found["defaultMode"], found["commit"]) == (0o440, "1234e56")


def test_the_files_of_add_ons() -> None:
    (window,) = pod_network_manifest.parse((CASES / "addon-time-manifest/window.yml").read_bytes(), "")
    assert window["data"] == {"start": "22:00"}
    assert values((CASES / "addon-bare-equals/values.txt").read_text())["matchers"][0]["matchType"] == "="
    with pytest.raises(Refusal, match="not valid YAML in line 2") as refusal:
        values("a: 1\npassword: hush: hush")
    assert "hush" not in str(refusal.value)


def sample(kind: str, chance: random.Random) -> Any:
    if kind[0] in "[{":
        return [sample(kind[1:-1], chance)] if kind[0] == "[" else {"key": sample(kind[1:-1], chance)}
    if kind in TYPES:
        fields = {name: inner for name, inner in TYPES[kind].items() if name not in overlay.HEAD}
        known = {name: sample(inner, chance) for name, inner in fields.items() if chance.random() < 0.5}
        return {**known, **({"newField": {"a": 1}} if chance.random() < 0.2 else {})}
    return {"number": 3, "switch": True, "duration": "5m"}.get(kind, "text")


@pytest.mark.parametrize("seed", range(2))
@pytest.mark.parametrize("kind", config.API_VERSIONS)
def test_overlays(kind: str, seed: int) -> None:
    given = sample(kind, random.Random(seed))
    before = overlay.read(kind, given)
    assert [one.path for one in before.problems] == [one.path for one in before.problems if "newField" in one.path]
    assert [at for at in leaves(given) if overlay.read(kind, changed(given, at)).fields == before.fields] == []


def edited(text: str, zones: Any = None, hosts: Any = None, upstreams: Any = None) -> str:
    wanted = corefile.Settings(upstreams, zones and settings.stub_zones(zones), hosts and settings.hosts(hosts))
    return str(corefile.edit(text, wanted, corefile.Record())[0])


def case(name: str) -> tuple[str, Any, Any]:
    given = yaml.safe_load((CASES / f"corefile-{name}.yml").read_text())
    return given["Corefile"], given.get("kubeops_dns_stub_zones"), given.get("kubeops_dns_hosts")


@pytest.mark.parametrize(
    ("given", "said"),
    [
        (case("hosts-with-zone"), "serves only corp.example.com, so registry.example.com would not resolve"),
        (case("stub-zone-hides-hosts"), "would hide its entries for wiki.corp.example.com"),
        ((". {\n rewrite name a.corp b.example\n}\n", {"corp": "192.0.2.53"}), "entries for a.corp"),
        ((". {\n file /db lab.corp.\n}\n", {"corp": "192.0.2.53"}), "entries for lab.corp"),
        ((". {\n errors\n}\n}\n",), "belongs to no entry"),
    ],
)
def test_a_corefile_in_which_names_would_not_resolve(given: tuple[Any, ...], said: str) -> None:
    with pytest.raises(Refusal, match=said):
        edited(*given)


def test_the_fixes_for_those_corefiles() -> None:
    text, zones, __ = case("stub-zone-hides-hosts")
    block = edited(text, zones, {"wiki.corp.example.com": "192.0.2.70"}).partition("corp.example.com:53 {")[2]
    assert "192.0.2.70 wiki.corp.example.com" in block
    text, __, hosts = case("hosts-with-zone")
    assert "192.0.2.80 registry" in edited(text.replace(".com {", ".com registry.example.com {"), None, hosts)


@pytest.mark.parametrize(
    "text",
    [
        case("one-line-block")[0],
        ".:53\n{\n  forward . /etc/resolv.conf { # mine\n    max_concurrent 1000 }\n}\n",
        ".:53 {\n  rewrite name a.example b.corp.example.com\n  health { lameduck 5s } # mine\n  forward . a\n}\n",
    ],
)
def test_braces_in_other_places(text: str) -> None:
    zones = {"corp.example.com": "192.0.2.53", "_msdcs.example.com": "192.0.2.53"}
    with_zones = edited(text, zones)
    assert with_zones.startswith(f"{text}_msdcs.example.com:53 {{") and edited(with_zones, zones) == with_zones
    with_upstream = edited(text, upstreams=["192.0.2.54"])
    forward = corefile.parse(with_upstream).block[0].find("forward", ".", "192.0.2.54")
    assert forward.find("policy") and bool(forward.find("max_concurrent", "1000")) == ("1000" in text)
    assert edited(with_upstream, upstreams=["192.0.2.54"]) == with_upstream
