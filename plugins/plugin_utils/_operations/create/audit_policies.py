# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Chooses the audit policy of the API servers."""

from __future__ import annotations

import hashlib
from collections.abc import Mapping, Sequence
from typing import Any

from ..._run import observed

HASH_LENGTH = 8


def audit_policies(
    texts: Sequence[str], directory: str, hosts: Sequence[str], hostvars: Mapping[str, Mapping[str, Any]]
) -> dict[str, Any]:
    """A new cluster gets the last policy. One that uses another keeps it, because a change restarts API servers.

    All files go to the nodes, so that a joining control plane node has the one that the cluster uses.
    """
    hashes = [hashlib.sha256(text.encode()).hexdigest()[:HASH_LENGTH] for text in texts]
    paths = [f"{directory}/audit-policy-{digest}.yaml" for digest in hashes]
    live = {_live(hostvars[host]) for host in hosts}
    return {
        "file": next((path for path in reversed(paths) if path in live), paths[-1] if paths else ""),
        "files": [{"path": path, "content": text, "mode": "0644"} for path, text in zip(paths, texts)],
    }


def _live(variables: Mapping[str, Any]) -> str:
    """Path of the audit policy that an API server uses; empty if unknown."""
    node = observed.node(variables.get("ansible_facts"))
    return str(node.get("kubernetes", {}).get("made_with", {}).get("audit_policy", ""))
