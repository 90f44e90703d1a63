# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The charts that build_bundle adds to a bundle, their images, and that of the NetworkPolicy controller."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ....module_utils._network.cni import compatibility
from ....module_utils._version.pins import pin
from ....module_utils._version.version import numbers
from ..._run.host import Host, named
from ..create import addons, network_policies
from . import cilium, helm, source
from .chart import BUNDLE, Chart


def plan(host: Host) -> dict[str, Any]:
    """Download the inventory's charts, and render them for each Kubernetes version.

    Returns archives and images, the pod networks' manifests, and the runtime's default versions.
    """
    archives = []
    versions = list(map(str, named(host.get("bundle_kubernetes_versions") or host.get("kubeops_version"))))
    images = network_policies.bundled_images(host)
    directory = host["kubeops_bundle"]
    for chart in _charts(host):
        package = source.package(chart, directory, host.find)
        if package.path.suffix == ".tgz" and not chart.chart.startswith(BUNDLE):
            described = {"name": package.name, "version": package.version, "sha256": package.sha256}
            archives.append({**described, "url": package.path.absolute().as_uri()})
        for version in versions:
            rendered = helm.objects(chart, helm.template(chart, package, version, *helm.OPTIONAL_APIS))
            images += [
                image for item in rendered if item["kind"] != "CustomResourceDefinition" for image in _images(item)
            ]
        images += chart.images
    return {
        "charts": archives,
        "images": sorted(set(map(qualified, images))),
        "pod_networks": _pod_networks(min(versions, key=numbers, default="")),
        "versions": {name: pin(name).version for name in ("containerd", "runc")},
    }


def _pod_networks(kubernetes: str) -> dict[str, dict[str, str]]:
    return {
        name: {"name": name, "version": found.version, "url": found.url, "sha256": found.sha256}
        for name in ("flannel", "calico")
        if (found := compatibility.published(name, kubernetes))
    }


def _charts(host: Host) -> Iterator[Chart]:
    manifests = [manifest.get("name") for manifest in host.get("bundle_manifests") or ()]
    if host.get("kubeops_cni") == cilium.NAME and not host.get("cni_manifest") and cilium.NAME not in manifests:
        yield cilium.without_cluster(host)
    entries = [entry for entry in host.get(addons.VARIABLE) or () if isinstance(entry, Mapping) and "chart" in entry]
    yield from (batch.chart for batch in addons.batches(entries) if batch.chart and not batch.absent)


def _images(value: Any) -> Iterator[str]:
    """Every field named image: operators take theirs from custom resources."""
    if isinstance(value, Mapping):
        image = value.get("image")
        yield from [image] if isinstance(image, str) and len(image.split()) == 1 else []
        value = list(value.values())
    for inner in value if isinstance(value, list) else ():
        yield from _images(inner)


def qualified(image: str) -> str:
    """The reference with the registry and tag that a container runtime assumes (github.com/distribution/reference)."""
    first, slash, rest = image.partition("/")
    registry, path = (
        (first, rest) if slash and (first == "localhost" or {".", ":"} & set(first)) else ("docker.io", image)
    )
    library = "library/" if registry == "docker.io" and "/" not in path else ""
    return f"{registry}/{library}{path}{'' if ':' in path else ':latest'}"
