# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Packs an image so that containerd knows it by the digest that it has in its registry.

A docker archive cannot: its manifest is generated on import. This archive keeps the original index and manifest, and
the layers of one platform. https://github.com/opencontainers/image-spec/blob/main/image-layout.md
"""

from __future__ import annotations

import hashlib
import io
import json
import tarfile
from pathlib import Path

from ..._core.errors import KubeopsError

INDEX = "application/vnd.oci.image.index.v1+json"
MANIFEST = "application/vnd.oci.image.manifest.v1+json"


def pack(name: str, top: bytes, copied: Path, archive: Path) -> str:
    """Write the archive, and return the image ID.

    name: REPOSITORY@DIGEST. top: the index or manifest with that digest. copied: what skopeo copied to dir:.
    """
    digest = name.partition("@")[2]
    if _digest(top) != digest:
        raise KubeopsError(f"the registry's manifest of {name} has another digest", _digest(top), "check the registry")
    manifest, document = (copied / "manifest.json").read_bytes(), json.loads(top)
    image = json.loads(manifest)
    entry = {
        "mediaType": document.get("mediaType") or (INDEX if "manifests" in document else MANIFEST),
        "digest": digest,
        "size": len(top),
        "annotations": {"io.containerd.image.name": name, "org.opencontainers.image.ref.name": name},
    }
    documents = {
        "oci-layout": b'{"imageLayoutVersion": "1.0.0"}',
        "index.json": json.dumps({"schemaVersion": 2, "manifests": [entry]}).encode(),
        **{_path(_digest(content)): content for content in (top, manifest)},
    }
    with tarfile.open(archive, "w") as tar:
        for path, content in documents.items():
            tar.addfile(_member(path, len(content)), io.BytesIO(content))
        for blob in dict.fromkeys(descriptor["digest"] for descriptor in (image["config"], *image["layers"])):
            source = copied / blob.partition(":")[2]
            with source.open("rb") as file:
                tar.addfile(_member(_path(blob), source.stat().st_size), file)
    return str(image["config"]["digest"])


def _digest(content: bytes) -> str:
    return f"sha256:{hashlib.sha256(content).hexdigest()}"


def _path(digest: str) -> str:
    return f"blobs/{digest.replace(':', '/')}"


def _member(path: str, size: int) -> tarfile.TarInfo:
    member = tarfile.TarInfo(path)
    member.size = size
    return member
