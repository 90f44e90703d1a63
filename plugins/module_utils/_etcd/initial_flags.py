# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The flags --initial-cluster and --initial-cluster-state, in etcd's static pod manifest and environment (pure).

etcd reads them only if it has no data. Its behavior then, according to
https://github.com/etcd-io/etcd/blob/v3.6.11/server/etcdserver/bootstrap.go (bootstrapCluster; 3.4 and 3.5 alike):

- state new: it bootstraps a cluster; kubeadm's first member lists only itself;
- state existing, with the current members listed: it returns under its old ID, without its raft votes;
- state existing, with other members or only itself listed: it exits.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

from .._kube import static_pod
from .model import Member

NEW = "new"
EXISTING = "existing"

_INITIAL_FLAGS = re.compile(r"^\s+- --initial-cluster(-state)?=.*\n", re.MULTILINE)
_ANCHOR = re.compile(r"^(?P<indent>\s+)- --initial-advertise-peer-urls=.*\n", re.MULTILINE)


def initial_cluster(members: Sequence[Member], name: str, peer_url: str) -> str:
    """Return the value of --initial-cluster: the listed members, including this one under its name.

    A member that was added but never started has no name. Only this host can be that member.
    """
    pairs = [
        f"{name if peer_url in member.peer_urls else member.name}={url}"
        for member in members
        for url in member.peer_urls
    ]
    if not any(peer_url in member.peer_urls for member in members):
        pairs.append(f"{name}={peer_url}")
    return ",".join(sorted(pairs))


def environment(cluster: str, state: str) -> str:
    """The environment file that only the first start reads."""
    return f"ETCD_INITIAL_CLUSTER={cluster}\nETCD_INITIAL_CLUSTER_STATE={state}\n"


def manifest(text: str, cluster: str, state: str) -> str:
    """Return the manifest with the initial flags replaced. Empty flags are omitted, and the rest is unchanged."""
    flags = {"initial-cluster": cluster, "initial-cluster-state": state}

    def with_flags(match: re.Match[str]) -> str:
        lines = [f"{match['indent']}- --{name}={value}\n" for name, value in flags.items() if value]
        return "".join([match[0], *lines])

    return _ANCHOR.sub(with_flags, _INITIAL_FLAGS.sub("", text))


def new_pod(text: str, cluster: str, state: str) -> str:
    """As manifest(), with the members in reverse order if nothing else would change.

    To the kubelet, an unchanged manifest is the same pod, and the back-off of its crash loop lasts up to five minutes.
    """
    changed = manifest(text, cluster, state)
    return changed if changed != text else manifest(text, ",".join(reversed(cluster.split(","))), state)


def begins_a_cluster(etcd: static_pod.StaticPod) -> bool:
    """Whether a member with these flags would bootstrap a new cluster on an empty disk."""
    return etcd.argument("initial-cluster-state", NEW) != EXISTING


def settled(text: str) -> str:
    """Return the manifest for a member that has data and peers, so that it exits if its data is lost."""
    pod = static_pod.parse(text)
    name, urls = pod.argument("name"), pod.argument("initial-advertise-peer-urls")
    return manifest(text, ",".join(f"{name}={url}" for url in urls.split(",")), EXISTING)


def kept(generated: str, live: str) -> str:
    """Adapt the manifest that kubeadm generates to the member that runs with the live manifest.

    kubeadm always writes the flags of a new cluster's first member. A difference in the initial flags alone must not
    restart etcd. If it restarts anyway, a member that joined gets the flags from settled().
    """
    if not live:
        return generated
    born = static_pod.parse(live)
    same = manifest(generated, born.argument("initial-cluster"), born.argument("initial-cluster-state"))
    return same if same == live or begins_a_cluster(born) else settled(generated)
