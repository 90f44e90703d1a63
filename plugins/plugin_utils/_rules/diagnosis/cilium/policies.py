# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A Cilium policy keeps pods from using DNS (pure). Its text makes it a suspect, and a failed query proves it."""

from __future__ import annotations

import json
import shlex
from collections.abc import Iterator, Sequence
from dataclasses import replace
from hashlib import sha256
from typing import Any

from .....module_utils._core.finding import counted, some
from .....module_utils._health.diagnosis.cilium.model import (
    API,
    CLUSTER_POLICY,
    DNS_PORT,
    EGRESS,
    INGRESS,
    NAMESPACE,
    Block,
    Policy,
)
from .....module_utils._health.diagnosis.cilium.policies import NAMESPACE_LABEL
from .....module_utils._health.verify import paths
from .....module_utils._health.verify.targets import CILIUM_GROUP
from ...commands import kubectl_on_node
from ..model import APPLICATION, CLUSTER, LIKELY, Cause, Evidence, quote_path, quote_pod
from ..remedy import Fix, kubectl, query, shell
from ..rules_dns import DNS

RULE = "cilium.policy"
COREDNS = {"matchLabels": {NAMESPACE_LABEL: NAMESPACE, "k8s-app": DNS}}
PORTS = [{"ports": [{"port": str(DNS_PORT), "protocol": "ANY"}]}]
FLOWS = {EGRESS: "DNS queries of pods", INGRESS: "queries to CoreDNS", API: "CoreDNS's connections to the API server"}


def causes(seen: Evidence) -> Iterator[Cause]:
    """One finding for the whole cluster, because default deny often stops several flows at once."""
    blocks = seen.cilium.get("blocks") or []
    proven = [(block, line) for block in blocks if (line := _failure(seen, block))]
    if any(block["widespread"] for block, __ in proven):
        # A CoreDNS that no query reaches cannot show that it has lost the API too.
        general = [block for block in blocks if block["widespread"]]
        lines = (*map(_described, general), *(line for block, line in proven if block["widespread"]))
        what = f"{_names(general)} blocks DNS for the cluster's pods"
        yield Cause(RULE, (CLUSTER,), what, tuple(dict.fromkeys(lines)), _fix(seen, general))
        return
    for block, line in proven:
        source = block["source"]
        lines = (
            _described(block),
            line,
            f"the pod {source['name']} {block['needs_dns']}" if source and block["needs_dns"] else "",
        )
        text = f"unless these pods must stay without DNS, allow UDP and TCP port {DNS_PORT} of CoreDNS in the policy"
        what = f"{_names([block])} blocks DNS for some pods"
        kind = RULE if block["flow"] == INGRESS and _test_failure(seen) else APPLICATION
        if block["needs_dns"] or kind == RULE:
            yield Cause(RULE, (CLUSTER,), what, lines, Fix(text, query(*_shown([block]))), LIKELY, kind)


def _failure(seen: Evidence, block: Block) -> str:
    """The probe that has failed as the policies predict; empty without one."""
    if block["flow"] == API:
        unready = [] if any(pod["ready"] for pod in seen.pods(DNS)) else list(map(quote_pod, seen.pods(DNS)))
        stale = [quote_path(*failed) for failed in seen.failed_paths(paths.NAME)]
        return next(iter((*unready, *stale)), "")
    source = f"pod {block['source']['name']}" if block["source"] else ""
    own = (quote_path(host, path) for host, path in seen.unanswered_paths(paths.RESTRICTED) if path["source"] == source)
    # A test pod's own policy allows everything, which only a deny rule outranks.
    hits_test = block["flow"] == INGRESS or (block["widespread"] and block["policies"][0]["denies"])
    return next(own, "") or (_test_failure(seen) if hits_test else "")


def _test_failure(seen: Evidence) -> str:
    lost = (failed for failed in seen.unanswered_paths(paths.DNS_POD) if failed[1]["source"] != paths.NODE)
    return next((quote_path(*failed) for failed in lost), "")


def _policies(blocks: Sequence[Block]) -> dict[str, Policy]:
    """By kind and name."""
    every = (policy for block in blocks for policy in block["policies"])
    return {f"{policy['kind']} {policy['namespace']}/{policy['name']}".replace(" /", " "): policy for policy in every}


def _names(blocks: Sequence[Block]) -> str:
    return f"the {some(list(_policies(blocks)))}"


def _described(block: Block) -> str:
    how = "a deny rule matches" if block["policies"][0]["denies"] else "default deny is on, and no rule allows"
    pods = f" ({counted(block['pods'], 'running pod')})" if block["pods"] else ""
    return f"{some(list(_policies([block])))}: {how} {FLOWS[block['flow']]}{pods}"


def _shown(blocks: Sequence[Block]) -> Iterator[str]:
    for policy in _policies(blocks).values():
        namespace = ("-n", policy["namespace"]) if policy["namespace"] else ()
        yield shlex.join((*namespace, "get", policy["kind"].lower(), policy["name"], "-o", "yaml"))


def _fix(seen: Evidence, blocks: Sequence[Block]) -> Fix:
    """The policy stays, and gets an exception. No exception outranks a deny rule."""
    denying = any(policy["denies"] for block in blocks for policy in block["policies"])
    if not denying and seen.cilium.get("filters_dns") and any(block["flow"] == EGRESS for block in blocks):
        # See Cilium's Documentation/security/policy/layer7.rst.
        text = "allow DNS for the pods that are cut off. A rule for all pods would turn your policies' DNS filters off"
        return Fix(text, query(*_shown(blocks)))
    if not denying:
        return _exception(seen, blocks)
    text = "narrow its deny rule so that it leaves out CoreDNS. No other policy can allow what a deny rule matches"
    return Fix(text, query(*_shown(blocks)))


def _exception(seen: Evidence, blocks: Sequence[Block]) -> Fix:
    """It turns no default deny on, so that it restricts nothing when the other policy is gone."""
    specs = [
        {**spec, "enableDefaultDeny": {INGRESS: False, EGRESS: False}} for block in blocks for spec in _allowing(block)
    ]
    name = f"kubeops-allow-dns-{sha256(json.dumps(specs).encode()).hexdigest()[:6]}"
    item = {"apiVersion": CILIUM_GROUP, "kind": CLUSTER_POLICY, "metadata": {"name": name}, "specs": specs}
    script = f"echo {shlex.quote(json.dumps(item))} | {kubectl_on_node(seen.access.api_url)} apply -f -"
    return Fix(
        f"add the policy {name}, which allows only what the cluster's DNS needs. All other traffic that your policies "
        "deny stays denied, such as CoreDNS's to its upstream servers. A policy with only deny rules also "
        "denies all the rest, unless it sets enableDefaultDeny to false",
        replace(shell(script), on=(seen.access.api_host,)),
        risk="pods can send data out in DNS queries, and someone may have blocked them for that reason",
        undo=kubectl(f"delete {CLUSTER_POLICY.lower()} {name}"),
    )


def _allowing(block: Block) -> Iterator[dict[str, Any]]:
    if block["flow"] == API:
        yield {"endpointSelector": COREDNS, EGRESS: [{"toEntities": ["kube-apiserver"]}]}
    elif block["flow"] == INGRESS:
        yield {"endpointSelector": COREDNS, INGRESS: [{"fromEntities": ["cluster"], "toPorts": PORTS}]}
    else:
        for policy in block["policies"]:
            yield {"endpointSelector": policy["selector"], EGRESS: [{"toEndpoints": [COREDNS], "toPorts": PORTS}]}
