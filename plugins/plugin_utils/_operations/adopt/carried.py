# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The inventory variables with which Kubespray's settings of kubelet, containerd and etcd survive a take-over (pure).

A setting is carried over if all nodes agree on it, and if it is not the default of its component. What the inventory
sets already takes precedence. Anything else is refused.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from ....module_utils._core.finding import some
from ....module_utils._core.mappings import leaves
from ..._inventory.live_settings import EXTRA, KUBELET
from ..create.dns import CACHE
from . import carried_endpoint, carried_etcd, carried_kubelet, carried_network, carried_runtime
from .carried_model import DRIVER, Seen, Values


def variables(seen: Seen) -> dict[str, Any]:
    """The variables that the inventory must change, with their complete values. Raises Refusal."""
    carried_kubelet.refuse_uneven_filter(seen)
    wanted = {**_endpoint(seen), **carried_kubelet.variables(seen), **carried_etcd.variables(seen)}
    wanted.update(carried_runtime.variables(seen, wanted.get(DRIVER, seen.value(DRIVER))))
    wanted.update(_coredns(seen, wanted.get(EXTRA, seen.value(EXTRA))))
    wanted.update(carried_network.variables(seen.cluster, seen.given, seen.calico))
    if wanted.get(CACHE):
        wanted[KUBELET] = {**wanted.get(KUBELET, seen.value(KUBELET))}
        wanted[KUBELET].pop("clusterDNS", None)
    # Its default does not apply to an existing cluster.
    unset = {carried_kubelet.SERVING} - set(seen.given)
    return {name: value for name, value in wanted.items() if value != seen.value(name) or name in unset}


def notes(seen: Seen) -> Iterator[str]:
    """What the variables cannot express."""
    if (seen.cluster["coredns"] or {}).get("stays"):
        yield f"CoreDNS is left as it is and will not be upgraded, because {seen.cluster['coredns']['stays']}."
    yield from carried_network.notes(seen.cluster, seen.given, seen.calico)
    if any(kubelet["bound"] for kubelet in seen.part("kubelet").values()):
        yield "The kubelets keep listening only on their node's address. Those of new nodes listen on all addresses."
    yield from carried_kubelet.unit_notes(seen) if seen.part("kubelet") else ()
    if any(carried_etcd.metrics(seen, member["flags"]) for member in seen.part("etcd").values()):
        yield "etcd will serve its metrics at all addresses of its node."
    if differing := list({**carried_runtime.own_overrides(seen), **carried_kubelet.own_reservations(seen)}):
        yield f"New nodes do not get the containerd settings or reserved resources that only {some(differing)} has."
    runtimes = seen.part("runtime").values()
    if any(path[-1] == "base_runtime_spec" for runtime in runtimes for path in leaves(runtime["config"])):
        yield "The nodes keep /etc/containerd/cri-base.json, which limits open files. New nodes have no such file."
    closed = sorted(
        {
            name
            for runtime in runtimes
            for name, hosts in runtime["registries"].items()
            if carried_runtime.server(name, hosts)
        }
    )
    if closed:
        yield f"If all mirrors of {some(closed)} fail, containerd will try the registry itself."


def _endpoint(seen: Seen) -> dict[str, Any]:
    given, port = str(seen.value("kubeops_endpoint")), int(seen.value("kubeops_api_port"))
    wanted = carried_endpoint.variables(given, port, seen.own_names, proxied=seen.proxied)
    endpoint = wanted.get("kubeops_endpoint", given)
    return {**wanted, **carried_endpoint.cilium(seen.given, seen.cluster["endpoint"], port, endpoint)}


def _coredns(seen: Seen, extra: Values) -> dict[str, Any]:
    """Kubespray pins the image tag, with which upgrades would leave CoreDNS as it is."""
    if not seen.cluster["coredns"] or seen.cluster["coredns"]["stays"]:
        return {}
    cluster = dict(extra.get("ClusterConfiguration") or {})
    dns = {key: value for key, value in (cluster.pop("dns", None) or {}).items() if key != "imageTag"}
    cluster.update({"dns": dns} if dns else {})
    addons = sorted({"coredns", *seen.value("kubeops_addons")})
    return {"kubeops_addons": addons, EXTRA: {**extra, "ClusterConfiguration": cluster} if extra else extra}
