# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Turns a directory of kubeadm patches into files for the nodes."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleFilterError

from ....module_utils._core import saved_text
from ....module_utils._kubeadm import addon_patches, overlay
from ..._inventory import patch_names
from ..._run.host import Host

HASH_LENGTH = 8
# kubeadm applies patches in the order of their names, so this one follows the user's.
NODE_PATCH = "kubeletconfigurationzz-node+merge.json"


def patch_files(
    sources: Sequence[str], directory: str, kubelet: Mapping[str, Any] | None = None
) -> list[dict[str, str]]:
    """One entry of managed_files for each patch. kubelet: the node's own settings."""
    # A newer kubeadm may have more targets, and skips the files of others.
    wanted = (patch_names.is_read, patch_names.has_other_target)
    contents = {
        path.name: _text(path)
        for path in map(Path, sorted(sources))
        if any(content_of(path.name) for content_of in wanted)
    }
    if kubelet:
        fields = overlay.read("KubeletConfiguration", kubelet).fields
        contents[NODE_PATCH] = json.dumps(fields, indent=2, sort_keys=True, default=str) + "\n"
    digest = hashlib.sha256("".join(f"{name}\0{text}\0" for name, text in contents.items()).encode()).hexdigest()
    target = f"{directory}/patches-{digest[:HASH_LENGTH]}"
    return [{"path": f"{target}/{name}", "content": text, "mode": "0644"} for name, text in contents.items()]


def addon_marks(host: Host, files: Sequence[Mapping[str, str]]) -> list[dict[str, str]]:
    """Return the entries that record which of these patches CoreDNS and kube-proxy have.

    None if the control plane nodes have different patches: each would replace the add-ons with its own, in every run.
    """
    marks = addon_patches.marks({Path(file["path"]).name: file["content"] for file in files})
    if not marks or host.name not in host.group("control_plane"):
        return []
    peers = [host.hostvars[name] for name in host.group("control_plane")]
    if len({peer.get("kubeops_patches") for peer in peers}) > 1:
        return []
    return [
        {"path": str(Path(files[0]["path"]).with_name(name)), "content": text, "mode": "0644"}
        for name, text in marks.items()
    ]


def _text(path: Path) -> str:
    try:
        return saved_text.read(path.read_bytes())
    except ValueError as error:
        raise AnsibleFilterError(f"the patch {path} cannot be read: {error}") from None
