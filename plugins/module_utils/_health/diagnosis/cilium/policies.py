# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the Cilium policies whose text keeps pods from using DNS (pure). Only a probe proves that they do.

The test pods have a policy that allows everything, so they pass where default deny stops all other pods.
The semantics are those of Cilium's pkg/policy/api and pkg/k8s/apis/cilium.io/utils/utils.go.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Any

from ...._kube.drain.model import selected
from ...job import sample
from ...job.sample import Item
from ...verify.model import pod_condition
from ...verify.pods import NAMESPACE as TEST_NAMESPACE
from ...verify.probe import DNS_SERVICE
from .model import API, CLUSTER_POLICY, DNS_PORT, EGRESS, INGRESS, NAMESPACE, POLICY, Block, Policy, Source

Labels = Mapping[str, str]
NAMESPACE_LABEL = "io.kubernetes.pod.namespace"
OF_NAMESPACE = "io.cilium.k8s.namespace.labels."
ACCOUNT_LABEL = "io.cilium.k8s.policy.serviceaccount"
# Stands for any pod that no policy was written for.
NEWCOMER = {NAMESPACE_LABEL: "kubeops-newcomer", ACCOUNT_LABEL: "default"}
MAX_BLOCKS = 6
# Cilium leaves these out of a pod's identity: pkg/labelsfilter/filter.go.
_NO_IDENTITY = re.compile(
    r"pod-template-|controller-revision-hash|.*(pod-name|pod-index|controller-uid|completion-index)"
)
_API_ENTITIES = {"all", "cluster", "host", "remote-node", "kube-apiserver"}


@dataclass(frozen=True)
class Rule:
    """One rule of a policy, in Cilium's format, with selectors that have no source prefix."""

    item: Item
    spec: Mapping[str, Any]
    selector: Mapping[str, Any]

    @property
    def namespace(self) -> str:
        """Empty for a cluster-wide policy."""
        return str(self.item["metadata"].get("namespace", ""))

    def entries(self, name: str) -> Sequence[Item]:
        """Those of ingress, egress, ingressDeny or egressDeny."""
        return self.spec.get(name) or ()

    def isolates(self, direction: str) -> bool:
        """Whether it turns default deny on."""
        has_entries = bool(self.entries(direction) or self.entries(f"{direction}Deny"))
        return has_entries and (self.spec.get("enableDefaultDeny") or {}).get(direction, True)


Matcher = Callable[[Rule, Item], bool]


def blocks(
    written: Iterable[Item], ordinary: Iterable[Item], pods: Sequence[Item], spaces: Iterable[Item]
) -> list[Block]:
    """written: Cilium's policies. ordinary: NetworkPolicies. pods: the running ones. spaces: the Namespaces."""
    rules: dict[str, list[Rule]] = {}
    for rule in (*(rule for item in written for rule in _rules(item)), *map(_translated, ordinary)):
        rules.setdefault(rule.namespace, []).append(rule)

    def selecting(labels: Labels) -> list[Rule]:
        near = (*rules.get("", ()), *rules.get(labels[NAMESPACE_LABEL], ()))
        return [rule for rule in near if selected(rule.selector, labels)]

    identities = _identities(pods, spaces)
    server = next((labels for labels, __ in identities if _serves_dns(labels)), None)
    if server is None:
        return []
    clients = [(labels, own) for labels, own in identities if not _serves_dns(labels)]
    of_server = selecting(server)
    stoppers = {
        EGRESS: lambda labels: _stopping(selecting(labels), EGRESS, partial(_carries_dns, "to", server)),
        INGRESS: lambda labels: _stopping(of_server, INGRESS, partial(_carries_dns, "from", labels)),
    }
    found = [block for flow, stop in stoppers.items() for block in _blocks(flow, stop, clients, selecting)]
    if cut := _stopping(of_server, EGRESS, _may_reach_api, denied=_denies_api):
        found.append(Block(flow=API, policies=cut, pods=0, widespread=True, needs_dns="", source=None))
    relevant = (block for block in found if block["widespread"] or block["needs_dns"] or block["flow"] == INGRESS)
    return sorted(relevant, key=lambda block: (not block["widespread"], -block["pods"]))[:MAX_BLOCKS]


def _blocks(
    flow: str,
    stop: Callable[[Labels], list[Policy]],
    clients: Sequence[tuple[Labels, list[Item]]],
    selecting: Callable[[Labels], list[Rule]],
) -> Iterator[Block]:
    """One for the policies that stop every new pod, and one for each other set of policies."""
    general = stop(NEWCOMER)
    groups: dict[str, tuple[list[Policy], list[tuple[Item, str]]]] = {"": (general, [])} if general else {}
    for labels, own in clients:
        if found := stop(labels):
            by_name = any(entry.get("toFQDNs") for rule in selecting(labels) for entry in rule.entries(EGRESS))
            key = "" if any(policy in general for policy in found) else json.dumps(found)
            groups.setdefault(key, (found, []))[1].extend((pod, _needs_dns(pod, by_name)) for pod in own)
    # Cluster-wide policies usually leave the system's pods out.
    applications = sum(len(own) for labels, own in clients if labels[NAMESPACE_LABEL] != NAMESPACE)
    for key, (found, cut) in groups.items():
        pod, reason = max(cut, key=lambda pair: bool(pair[1]), default=(None, ""))
        widespread = not key and (2 * len(cut) > applications or not applications)
        yield Block(
            flow=flow, policies=found, pods=len(cut), widespread=widespread, needs_dns=reason, source=_source(pod)
        )


def _needs_dns(pod: Item, by_name: bool) -> str:
    if by_name:
        return "has a policy with toFQDNs, which works only with DNS"
    return "" if pod_condition(pod).ready else "is not ready"


def _source(pod: Item | None) -> Source | None:
    return Source(name=sample.label(pod), node=pod["spec"]["nodeName"], address=pod["status"]["podIP"]) if pod else None


def _identities(pods: Iterable[Item], spaces: Iterable[Item]) -> list[tuple[Labels, list[Item]]]:
    """The pods by the labels that policies see. A cluster has far fewer of those than pods."""
    inherited = {
        item["metadata"]["name"]: {
            OF_NAMESPACE + key: value for key, value in item["metadata"].get("labels", {}).items()
        }
        for item in spaces
    }
    found: dict[frozenset[tuple[str, str]], list[Item]] = {}
    for pod in pods:
        metadata, namespace = pod["metadata"], pod["metadata"]["namespace"]
        if (
            pod["status"].get("podIP")
            and "deletionTimestamp" not in metadata
            and not namespace.startswith(TEST_NAMESPACE)
        ):
            labels = {
                key: value for key, value in (metadata.get("labels") or {}).items() if not _NO_IDENTITY.match(key)
            }
            labels.update({NAMESPACE_LABEL: namespace, ACCOUNT_LABEL: pod["spec"].get("serviceAccountName", "")})
            found.setdefault(frozenset({**labels, **inherited.get(namespace, {})}.items()), []).append(pod)
    return [(dict(labels), own) for labels, own in found.items()]


def _serves_dns(labels: Labels) -> bool:
    return (labels[NAMESPACE_LABEL], labels.get("k8s-app")) == (NAMESPACE, DNS_SERVICE)


def _specs(item: Item) -> list[Item]:
    return list(filter(None, (item.get("spec"), *(item.get("specs") or ()))))


def filters_dns(item: Item) -> bool:
    """Whether the policy has a rule for DNS at layer 7."""
    groups = (
        group for spec in _specs(item) for entry in spec.get(EGRESS) or () for group in entry.get("toPorts") or ()
    )
    return any((group.get("rules") or {}).get("dns") for group in groups)


def _rules(item: Item) -> Iterator[Rule]:
    """A rule with a nodeSelector is for hosts."""
    return (Rule(item, spec, _plain(spec["endpointSelector"])) for spec in _specs(item) if "endpointSelector" in spec)


def _plain(selector: Item, prefix: str = "") -> dict[str, Any]:
    def renamed(name: str) -> str:
        return prefix + name.removeprefix("k8s:").removeprefix("any:")

    return {
        "matchLabels": {renamed(name): value for name, value in (selector.get("matchLabels") or {}).items()},
        "matchExpressions": [{**term, "key": renamed(term["key"])} for term in selector.get("matchExpressions") or ()],
    }


def _translated(item: Item) -> Rule:
    """A NetworkPolicy as a rule of Cilium: its pkg/k8s/network_policy.go."""

    def peer(given: Item) -> dict[str, Any]:
        pods, spaces = (
            _plain(given.get("podSelector") or {}),
            _plain(given.get("namespaceSelector") or {}, OF_NAMESPACE),
        )
        anywhere = [{"key": NAMESPACE_LABEL, "operator": "Exists"}] if "namespaceSelector" in given else []
        return {
            "matchLabels": {**pods["matchLabels"], **spaces["matchLabels"]},
            "matchExpressions": [*pods["matchExpressions"], *spaces["matchExpressions"], *anywhere],
        }

    def entry(side: str, given: Item) -> dict[str, Any]:
        peers = given.get(side) or ()
        return {
            f"{side}Entities": [] if peers else ["all"],
            f"{side}Endpoints": [peer(end) for end in peers if "ipBlock" not in end],
            f"{side}CIDR": [end["ipBlock"]["cidr"] for end in peers if "ipBlock" in end],
            "toPorts": [{"ports": given["ports"]}] if given.get("ports") else [],
        }

    spec = {
        direction: [entry(side, given) for given in item["spec"].get(direction) or ()] or [{}]
        for direction, side in ((INGRESS, "from"), (EGRESS, "to"))
        if direction.title() in item["spec"]["policyTypes"]
    }
    return Rule({"metadata": item["metadata"], "kind": "NetworkPolicy"}, spec, item["spec"].get("podSelector") or {})


def _stopping(rules: Sequence[Rule], direction: str, allowed: Matcher, denied: Matcher | None = None) -> list[Policy]:
    """Deny rules outrank all others. Without one, any rule may allow what default deny stops."""
    denying = [
        rule for rule in rules if any((denied or allowed)(rule, entry) for entry in rule.entries(f"{direction}Deny"))
    ]
    if not denying and any(allowed(rule, entry) for rule in rules for entry in rule.entries(direction)):
        return []
    found = denying or [rule for rule in rules if rule.isolates(direction)]
    return [_policy(rule, bool(denying)) for rule in found if rule.item["kind"] in (CLUSTER_POLICY, POLICY)]


def _policy(rule: Rule, denies: bool) -> Policy:
    own = {NAMESPACE_LABEL: rule.namespace} if rule.namespace else {}
    selector = {**rule.selector, "matchLabels": {**rule.selector["matchLabels"], **own}}
    return Policy(
        kind=rule.item["kind"],
        namespace=rule.namespace,
        name=rule.item["metadata"]["name"],
        selector={name: terms for name, terms in selector.items() if terms},
        denies=denies,
    )


def _ports(entry: Item) -> list[Item]:
    return [port for group in entry.get("toPorts") or () for port in group.get("ports") or ()]


def _carries_dns(side: str, peer: Labels, rule: Rule, entry: Item) -> bool:
    """Whether the entry is about UDP port 53 of this peer, or from it. CIDRs never match a pod."""
    if (_ports(entry) or entry.get("icmps")) and not any(map(_is_dns_port, _ports(entry))):
        return False
    if not any(value for name, value in entry.items() if name.startswith(side) and name != "toPorts"):
        return bool(_ports(entry))
    services = json.dumps(entry.get(f"{side}Services") or ())
    return (
        not {"all", "cluster"}.isdisjoint(entry.get(f"{side}Entities") or ())
        or DNS_SERVICE in services
        or any(_selects_peer(rule, _plain(selector), peer) for selector in entry.get(f"{side}Endpoints") or ())
    )


def _is_dns_port(port: Item) -> bool:
    number = str(port.get("port") or 0)
    in_range = number.isdigit() and int(number) <= DNS_PORT <= (port.get("endPort") or int(number))
    return port.get("protocol", "ANY") in ("UDP", "ANY") and (in_range or number in ("0", "dns"))


def _selects_peer(rule: Rule, selector: Item, peer: Labels) -> bool:
    """A selector that says nothing about namespaces stays in that of its policy."""
    keys = (*selector["matchLabels"], *(term["key"] for term in selector["matchExpressions"]))
    leaves = any(key.startswith((NAMESPACE_LABEL, OF_NAMESPACE)) for key in keys)
    return (leaves or rule.namespace in ("", peer[NAMESPACE_LABEL])) and selected(selector, peer)


def _may_reach_api(_rule: Rule, entry: Item) -> bool:
    """The API server's address and port are not known here, so only what cannot lead there is ruled out."""
    ports = _ports(entry)
    if ports and all(port.get("protocol") == "UDP" or str(port.get("port")) == str(DNS_PORT) for port in ports):
        return False
    if not any(value for name, value in entry.items() if name.startswith("to") and name != "toPorts"):
        return bool(ports)
    by_address = any(entry.get(name) for name in ("toCIDR", "toCIDRSet", "toServices", "toNodes"))
    return by_address or not _API_ENTITIES.isdisjoint(entry.get("toEntities") or ())


def _denies_api(_rule: Rule, entry: Item) -> bool:
    return not _ports(entry) and not {"all", "cluster", "kube-apiserver"}.isdisjoint(entry.get("toEntities") or ())
