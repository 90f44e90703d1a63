# SPDX-License-Identifier: GPL-3.0-or-later
"""Text as people copy it, and what it is read as."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import duration, forms
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory import reading


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("1.36.3", "1.36.3"),
        ("v1.36.3", "v1.36.3"),
        ("V1.36.3", "1.36.3"),
        (" 1.36.3\n", "1.36.3"),
        ("v1.37.0-rc.1", "v1.37.0-rc.1"),
        ("1.36.3-1.1", "1.36.3"),  # apt-cache madison kubeadm
        ("1.36.3-00", "1.36.3"),
        ("kubeadm_1.36.3-1.1_amd64.deb", "1.36.3"),
        ("kubelet-1.36.3-150500.1.1.x86_64", "1.36.3"),  # rpm -q kubelet
        ("0:1.36.3-150500.1.1", "1.36.3"),  # dnf list
        ("Kubernetes v1.36.3", "1.36.3"),  # kubelet --version
        ("Client Version: v1.36.3\nKustomize Version: v5.7.1\nServer Version: v1.36.3", "1.36.3"),
        ("Client Version: v1.36.3\nServer Version: v1.35.6", ""),
        ("v1.36.3+k3s1", ""),
        ("v1.36.3-eks-113cf36", ""),
        ("v1.36.3-gke.1000", ""),
        ("1.36", ""),
        ("latest", ""),
    ],
)
def test_releases(text: str, expected: str) -> None:
    assert forms.release(text) == expected


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("8760h", "8760h"),
        ("1h30m", "1h30m"),
        ("365d", "8760h"),
        ("365 days", "8760h"),
        ("1y", "8760h"),
        ("2w", "336h"),
        ("31536000", ""),
        ("soon", ""),
    ],
)
def test_durations_for_go(text: str, expected: str) -> None:
    assert duration.for_go(text) == expected


@pytest.mark.parametrize(
    ("text", "endpoint", "host"),
    [
        ("https://api.example.com:6443/", "api.example.com:6443", "api.example.com"),
        ("https://api.example.com", "api.example.com", "api.example.com"),
        ("api.example.com:6443 ", "api.example.com:6443", "api.example.com"),
        ("https://[2001:db8::1]:6443/x", "[2001:db8::1]:6443", "2001:db8::1"),
        ("192.0.2.1:99999", "", ""),
        ("node1,", "node1,", "node1"),
        ("192.0.2.100/24", "192.0.2.100", "192.0.2.100"),
    ],
)
def test_hosts_in_urls(text: str, endpoint: str, host: str) -> None:
    assert (forms.host_and_port(text), forms.bare_host(text)) == (endpoint, host)


@pytest.mark.parametrize(
    ("kind", "given", "expected"),
    [
        ("list", "a,b", ["a", "b"]),
        ("list", "a, b,", ["a", "b"]),
        ("list", "a\r\nb\r\n", ["a", "b"]),
        ("list", "- a\n- b", ["a", "b"]),
        ("list", '["a", "b"]', ["a", "b"]),
        ("list", "['a', 'b']", ["a", "b"]),
        ("list", "  ", []),
        ("list", ("a",), ("a",)),
        ("dict", "A=true,B=false", {"A": True, "B": False}),
        ("dict", "maxPods: 77\nfailSwapOn: false", {"maxPods": 77, "failSwapOn": False}),
        ("dict", '{"a": "1"}', {"a": "1"}),
        ("dict", "{a: 1.40, b: 0644, c: no, d: null}", {"a": "1.40", "b": "0644", "c": "no", "d": ""}),
        ("dict", "", {}),
        ("int", " 6443 ", 6443),
        ("bool", "False", False),
        ("bool", "1", True),
        ("float", "2.5", 2.5),
        ("str", 36, "36"),
    ],
)
def test_text_as_types(kind: str, given: Any, expected: Any) -> None:
    assert reading.read(given, kind) == expected


@pytest.mark.parametrize(
    ("kind", "given"),
    [
        *(("list", {"a": 1}), ("list", "[a"), ("dict", "a"), ("dict", ["a"]), ("int", "64x"), ("int", True)),
        *(("bool", "maybe"), ("str", 1.4), ("str", ["a"]), ("str", False), ("float", "much")),
        ("dict", "a: 1\na: 2"),
    ],
)
def test_what_cannot_be_told(kind: str, given: Any) -> None:
    with pytest.raises(reading.NotRead):
        reading.read(given, kind)


def test_labels_and_flags_stay_text() -> None:
    assert reading.read("gpu=true,size=1", "dict", words=reading.holds_text("kubeops_node_labels")) == {
        "gpu": "true",
        "size": "1",
    }


def test_choices_as_yaml_and_people_have_them() -> None:
    assert reading.read(False, "str", ("off", "tolerate")) == "off"
    assert reading.read("Containerd", "str", ("containerd", "crio")) == "containerd"
