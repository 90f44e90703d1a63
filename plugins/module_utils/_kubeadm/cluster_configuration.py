# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads and changes the text of kubeadm's ClusterConfiguration, as kubeadm itself writes it (pure)."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Any
from urllib.parse import urlsplit

from .._core import simple_yaml

_ENDPOINT = re.compile(r"^controlPlaneEndpoint:[ \t]*(.*)\n?", re.MULTILINE)
_CLUSTER_NAME = re.compile(r"^clusterName:[ \t]*(.*)", re.MULTILINE)
_VERSION = re.compile(r"^(?:kubernetesVersion|  \"kubernetesVersion\"):[ \t]*[\"']?([^\s\"']+)", re.MULTILINE)
_LOCAL_ETCD = re.compile(r"^etcd:\n  local:\n(?:    .*\n)*", re.MULTILINE)
_IMAGE_TAG = re.compile(r"^    imageTag:.*\n", re.MULTILINE)
_NAMES = re.compile(r"^  certSANs:\n(?:  +- .*\n?)+", re.MULTILINE)
_API_SERVER = re.compile(r"^apiServer:(?: \{\})?\n?", re.MULTILINE)
_CERTIFICATES = re.compile(r"^certificatesDir:.*$", re.MULTILINE)
_DISABLED = r"^{part}:\n(?:  .*\n)*?  disabled: true$"
# What kubeadm adds to an endpoint without a port (SetClusterDynamicDefaults in util/config/initconfiguration.go).
_PORT = 6443


def endpoint(text: str) -> str:
    """Return the endpoint as host:port; empty where the cluster was created without one."""
    found = _ENDPOINT.search(text)
    given = found[1].strip().strip("\"'") if found else ""
    return given if not given or urlsplit(f"//{given}").port else f"{given}:{_PORT}"


def cluster_name(text: str) -> str:
    """Return the cluster's name; empty if the text has none."""
    found = _CLUSTER_NAME.search(text)
    return found[1].strip().strip("\"'") if found else ""


def certificates_dir(text: str) -> str:
    """Return the directory of certificates; empty if the text has none."""
    found = _CERTIFICATES.search(text)
    return found[0].partition(":")[2].strip().strip("\"'") if found else ""


def version(text: str) -> str:
    """Return the Kubernetes version, also of what config.dump writes; empty if the text has none."""
    found = _VERSION.search(text)
    return found[1] if found else ""


def with_etcd_tag(text: str, tag: str) -> str:
    """Return the text with this image tag for a stacked etcd, or without any if the tag is empty."""
    line = f'    imageTag: "{tag}"\n' if tag else ""
    return _LOCAL_ETCD.sub(lambda local: _IMAGE_TAG.sub("", local[0]) + line, text)


def images(text: str) -> dict[str, Any]:
    """Return the fields that name images, in the shape of a ClusterConfiguration."""

    def image(section: Any) -> dict[str, str]:
        return {name: section[name] for name in ("imageRepository", "imageTag") if name in (section or ())}

    repository, etcd, dns = (simple_yaml.top_level(text, key) for key in ("imageRepository", "etcd", "dns"))
    return {"imageRepository": repository, "etcd": {"local": image((etcd or {}).get("local"))}, "dns": image(dns)}


def disabled_addons(text: str) -> list[str]:
    """Return the add-ons that kubeadm neither installs nor upgrades, although the cluster may have them."""
    parts = {"coredns": "dns", "kube-proxy": "proxy"}
    return [name for name, part in parts.items() if re.search(_DISABLED.format(part=part), text, re.MULTILINE)]


def etcd_extra_args(text: str) -> dict[str, Any]:
    """Return the extra arguments of a stacked etcd. They are a mapping before kubeadm's v1beta4, and a list since."""
    stored: Any = simple_yaml.parse(text) if text.strip() else {}
    flags = ((stored.get("etcd") or {}).get("local") or {}).get("extraArgs") or {}
    return flags if isinstance(flags, dict) else {flag["name"]: flag["value"] for flag in flags}


def names(text: str) -> list[str]:
    """Return the API server's certSANs."""
    found = _NAMES.search(text)
    return [line.strip()[2:].strip("\"'") for line in found[0].splitlines()[1:]] if found else []


def changed(text: str, new_endpoint: str, new_names: Sequence[str]) -> str:
    """Return the text with another endpoint and other names."""
    rest = _NAMES.sub("", _ENDPOINT.sub("", text)).rstrip("\n") + "\n"
    if new_names:
        listed = "".join(f'  - "{name}"\n' for name in new_names)
        part = f"apiServer:\n  certSANs:\n{listed}"
        rest = _API_SERVER.sub(lambda _: part, rest, count=1) if _API_SERVER.search(rest) else rest + part
    return f'{rest}controlPlaneEndpoint: "{new_endpoint}"\n'


def with_certificates(text: str, directory: str) -> str:
    """Return the text with another directory of certificates."""
    return f"{_CERTIFICATES.sub('', text)}certificatesDir: {directory}\n"
