# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Normalizes pasted text to the format that a variable expects (pure).

Each function returns the normalized text, or "" if the input is ambiguous.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from typing import Any
from urllib.parse import urlsplit

from . import duration
from .ip import as_address, bracket

# Cluster names are restricted because they are part of backup file names.
CLUSTER_NAME = re.compile(r"[A-Za-z0-9._-]+")
# https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#dns-subdomain-names
DNS_NAME = re.compile(r"(?=.{1,253}$)[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*")
# Upstream Kubernetes release versions.
EXACT_VERSION = re.compile(r"v?\d+\.\d+\.\d+(-(alpha|beta|rc)\.\d+)?")
MINOR_VERSION = re.compile(r"v?1\.\d+")
_VERSION = re.compile(r"(?<![\d.+~])(\d+\.\d+\.\d+(?:-(?:alpha|beta|rc)\.\d+)?)(?![\d.])", re.IGNORECASE)
_BUILD = re.compile(r"(?<![\d.+~])1\.\d+\.\d+[-+~](?!(?:alpha|beta|rc)\.)([a-z][a-z0-9]*)", re.IGNORECASE)


def is_dns_name(text: str) -> bool:
    """Whether kubeadm accepts the text as a host or domain name."""
    return bool(DNS_NAME.fullmatch(text))


def is_url(value: Any, schemes: Sequence[str] = ("http", "https")) -> bool:
    """Whether it has one of the schemes, a host, and a valid port if any."""
    try:
        parts = urlsplit(str(value))
        return parts.scheme in schemes and bool(parts.hostname) and parts.port != 0
    except ValueError:
        return False


def version(text: str) -> str:
    """The release in what apt, rpm and kubectl print: 1.36.3-1.1, kubelet-1.36.3-150500.1.1, Kubernetes v1.36.3."""
    found = {match for match in _VERSION.findall(text) if match.startswith("1.")}
    return found.pop().lower() if len(found) == 1 else ""


def with_commas(text: str) -> str:
    """Join items with commas and no spaces."""
    return ",".join(part for part in re.split(r"[\s,;]+", text.strip()) if part)


def host_and_port(text: str) -> str:
    """host:port of a URL or of an address with a path or a space around it; without a port only the host."""
    try:
        parts = urlsplit(text.strip() if "://" in text else f"//{text.strip()}")
        host, port = parts.hostname or "", parts.port
    except ValueError:
        return ""
    return f"{bracket(host)}:{port}" if port else bracket(host)


def bare_host(text: str) -> str:
    """Return a name or address without scheme, port, path, quotes or surrounding punctuation."""
    plain = text.strip().strip(",;\"'").strip()
    if address := as_address(plain.strip("[]")):
        return str(address)
    return re.sub(r":\d+$", "", host_and_port(plain)).strip("[]").rstrip(".")


def plain(text: str) -> str:
    """Strip surrounding whitespace."""
    return text.strip()


def release(text: str) -> str:
    """Return an exact release unchanged, or else extract it from a package or binary version."""
    return text.strip() if EXACT_VERSION.fullmatch(text.strip()) else from_packages(text)


def from_packages(text: str) -> str:
    """Like version, but empty for vendor builds, which are different binaries."""
    return "" if vendor(text) else version(text)


def vendor(text: str) -> str:
    """Return the vendor tag of a version: k3s1 for v1.36.3+k3s1, eks for v1.36.3-eks-113cf36."""
    match = _BUILD.search(text)
    return match[1] if match else ""


FORMS: Mapping[str, Callable[[str], str]] = {
    "kubeops_version": release,
    "kubeops_endpoint": host_and_port,
    "kubeops_pod_subnet": with_commas,
    "kubeops_service_subnet": with_commas,
    "kubeops_node_ip": with_commas,
    "kubeops_no_proxy": with_commas,
    "kubeops_vip": bare_host,
    "kubeops_cluster_signing_duration": duration.for_go,
}


def in_form(name: str, text: str) -> str:
    """Normalize the text for this variable; returns it unchanged if it is ambiguous."""
    form = FORMS.get(name, plain)
    return form(text) or text
