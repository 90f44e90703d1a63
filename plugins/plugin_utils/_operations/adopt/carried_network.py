# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether a take-over includes Kubespray's Calico and DNS cache, and the variables for that (pure)."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from ....module_utils._network.cni import calico_kubespray
from ..create.dns import CACHE

Values = Mapping[str, Any]

CNI, ENCAPSULATION = "kubeops_cni", "kubeops_calico_encapsulation"


@dataclass(frozen=True)
class Manifest:
    """The image of calico-node in the manifest that create_cluster would apply, or why it cannot be read."""

    image: str = ""
    problem: str = ""


def variables(cluster: Values, given: Values, manifest: Manifest) -> dict[str, Any]:
    """Raises Refusal if the inventory asks for a Calico that cannot be taken over."""
    found, wanted = cluster["calico"], dict[str, Any]()
    if found and given.get(CNI) == "calico":
        reasons = [*found["obstacles"], *filter(None, [manifest.problem])]
        calico_kubespray.refuse(reasons, found["image"], manifest.image or found["image"])
    if found and not _why_calico_stays(found, given, manifest):
        wanted.update({CNI: "calico", ENCAPSULATION: found["encapsulation"]})
    if cluster["dns_cache"] and not _why_cache_stays(cluster, given):
        wanted[CACHE] = True
    return wanted


def notes(cluster: Values, given: Values, manifest: Manifest) -> Iterator[str]:
    """What happens to both."""
    found = cluster["calico"]
    if found and (why := _why_calico_stays(found, given, manifest)):
        yield f"Calico is left as it is and will not be upgraded, because {why}."
    elif found:
        yield f"Calico is taken over one node at a time, with the image {manifest.image}. It keeps its settings."
    if cluster["dns_cache"] and (why := _why_cache_stays(cluster, given)):
        yield f"Pods keep using nodelocaldns, which will not be upgraded, because {why}."
    elif cluster["dns_cache"] and not given.get(CACHE):
        yield "New pods get the collection's DNS cache. Running pods keep nodelocaldns until they are recreated."


def _why_calico_stays(found: Values, given: Values, manifest: Manifest) -> str:
    """Another minor version or registry is the operator's decision."""
    if given.get(CNI, "none") not in ("none", "calico"):
        return f"{CNI} is {given[CNI]}"
    if found["obstacles"] or manifest.problem:
        return manifest.problem or " and ".join(found["obstacles"])
    running, wanted = map(calico_kubespray.version_of, (found["image"], manifest.image))
    same = running[:2] == wanted[:2] and found["image"].rpartition("/")[0] == manifest.image.rpartition("/")[0]
    images = f"it runs {found['image']}, and the manifest has {manifest.image}"
    if wanted < running:
        return images
    return "" if same or given.get(CNI) == "calico" else f"{images}. To accept that image, set {CNI} to calico"


def _why_cache_stays(cluster: Values, given: Values) -> str:
    if given.get(CACHE) is not None:
        return "" if given[CACHE] else f"{CACHE} is false"
    taken = not cluster["coredns"]["stays"] if cluster["coredns"] else "coredns" in given.get("kubeops_addons", ())
    return str(cluster["dns_cache"]["stays"]) if taken else "CoreDNS is not taken over"
