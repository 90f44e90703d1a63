# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares a node's files with those of its peers, and chooses the peers to copy from (pure)."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import islice

from ....module_utils._core import paths
from ....module_utils._core.finding import some
from ....module_utils._operations.ca_rotation.model import KEY_PLACE, PLACES
from ....module_utils._operations.repair.credentials import SHARED
from ....module_utils._operations.repair.model import (
    API_SERVER,
    COPY,
    INSTALL,
    ISSUE,
    NETWORK,
    REMOVE,
    RUNTIME,
    UNSET,
    Difference,
)
from .model import Evidence, Node

DONORS = 3
# More peers than this add nothing to a comparison.
COMPARED = 10
FROM_BACKUP = "It is never generated anew, so restore it from a backup (docs/disaster_recovery.md)"


def checksum(node: Node, path: str) -> str:
    """Empty if the node lacks the file."""
    return str(node.survey.get("files", {}).get(path, {}).get("checksum", ""))


def healthy(seen: Evidence, node: Node, component: str) -> list[Node]:
    """Other nodes on which this component works. Another container runtime has other files, so it does not count."""
    having = (peer for peer in seen.reachable if peer is not node and component in peer.survey.get("components", ()))
    if component == RUNTIME:
        having = (peer for peer in having if peer.survey.get("runtime") == node.survey.get("runtime"))
    return list(islice((peer for peer in having if component not in peer.survey["failing"]), COMPARED))


def additions(seen: Evidence, node: Node) -> Iterator[Difference]:
    """Drop-ins that no healthy peer has. A CNI configuration has the node's own subnet, so only its name counts."""
    for path, file in node.survey["files"].items():
        peers = healthy(seen, node, file["component"]) if file["added"] else []
        others = {checksum(peer, path) for peer in peers}
        if peers and (others == {""} if file["component"] == NETWORK else file["checksum"] not in others):
            problem = f"has settings that {some([peer.host for peer in peers])} do not have"
            yield Difference(path, problem, file["component"], REMOVE, damaged=False, age=file["age"])


def variables(seen: Evidence, node: Node, component: str) -> Iterator[Difference]:
    """Variables in the environment of systemd, such as a proxy, that no healthy peer has."""
    peers = healthy(seen, node, component)
    known = {name for peer in peers for name in peer.survey.get("environment", ())}
    for name in (name for name in node.survey.get("environment", ()) if peers and name not in known):
        problem = f"is set here, but not on {some([peer.host for peer in peers])}"
        yield Difference(f"systemd's variable {name}", problem, component, UNSET, damaged=False, source=name)


def other_token_key(seen: Evidence, node: Node) -> Iterator[Difference]:
    """A key pair that no peer knows. In a rotation, the lists of public keys overlap. Of two, the newer is named."""
    own = set(node.survey["token_keys"])
    peers = [peer for peer in _same_cluster(seen.control_planes, node) if peer.survey["token_keys"]]
    if not (own and peers) or any(own.intersection(peer.survey["token_keys"]) for peer in peers):
        return
    ages = [holder.survey["files"][KEY_PLACE.cert]["age"] for holder in (node, peers[0])]
    if len(peers) > 1 or ages[0] < ages[1]:
        problem = f"and sa.pub are not the ServiceAccount keys of {some([peer.host for peer in peers])}"
        majority = len(peers) > 1 and len({checksum(peer, KEY_PLACE.key) for peer in peers}) == 1
        obstacle = (
            "" if majority else "no two other nodes agree. Delete the wrong sa.key and sa.pub, and diagnose again"
        )
        yield Difference(KEY_PLACE.key, problem, API_SERVER, COPY, damaged=False, age=ages[0], obstacle=obstacle)


def _damaged(node: Node, names: Sequence[str]) -> bool:
    return any(difference["path"] in names for difference in node.survey["damage"])


def _same_cluster(nodes: Sequence[Node], node: Node) -> Iterator[Node]:
    """Keys never go to a host of another cluster. Without its CA certificate, another CA's file has to match."""
    own = {path: checksum(node, path) for place in PLACES for path in (place.cert, place.key)}
    known = {path: text for path, text in own.items() if text and not _damaged(node, [path])}
    for peer in (peer for peer in nodes if peer is not node and peer.survey):
        same = [path for path, text in known.items() if checksum(peer, path) == text]
        if paths.CA_CERT in same or (paths.CA_CERT not in known and (same or not known)):
            yield peer


def with_donors(seen: Evidence, node: Node, difference: Difference) -> Difference:
    """The difference with the hosts to copy from, or with the reason why it cannot be repaired."""
    if difference.remedy in (COPY, ISSUE) and any(peer.survey.get("rotating") for peer in seen.control_planes):
        return replace(difference, obstacle="a rotation is unfinished. Restore the file, and run rotate_ca again")
    if difference.remedy == COPY:
        return _shared(seen, node, difference)
    if difference.remedy != INSTALL:
        return difference
    same = (
        peer for peer in seen.reachable if peer.survey.get("installed", {}).get(difference.path) == difference.source
    )
    donors = [
        *islice((peer.host for peer in same if peer is not node and not _damaged(peer, [difference.path])), DONORS)
    ]
    fix = "no other node of this run has the same version. Reinstall its package, or with a bundle run create_cluster"
    return replace(difference, donors=donors, obstacle="" if donors else fix)


def _shared(seen: Evidence, node: Node, difference: Difference) -> Difference:
    """Only control plane nodes are donors, and only they get private keys."""
    pair = next((pair for pair in SHARED.items() if difference.path in pair), (difference.path,))
    peers = _same_cluster(seen.control_planes, node)
    peers_intact = [peer for peer in peers if checksum(peer, difference.path) and not _damaged(peer, pair)]
    donors = [peer for peer in peers_intact if peer.api_ready] or peers_intact
    if not donors:
        fix = "Run diagnose_cluster without --limit" if seen.partial else FROM_BACKUP
        return replace(difference, obstacle=f"no other control plane node of this run has an intact copy. {fix}")
    names = [
        path for path in (pair if node.control_plane else pair[:1]) if all(checksum(donor, path) for donor in donors)
    ]
    versions = {tuple(checksum(peer, path) for path in names) for peer in donors}
    if len(versions) > 1:
        return replace(difference, obstacle="the other control plane nodes have different copies. Copy the right one")
    if versions == {tuple(checksum(node, path) for path in names)}:
        return replace(difference, obstacle="the other nodes have the same file, so run recover_certificates")
    return replace(difference, donors=[peer.host for peer in donors[:DONORS]], source=" ".join(names))
