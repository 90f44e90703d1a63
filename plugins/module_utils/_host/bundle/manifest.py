# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The bundle manifest: its files, the nodes that need them, and their checksums (pure).

Format 1 is documented in docs/details/bundle.md.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping
from dataclasses import asdict, dataclass, fields
from datetime import datetime
from pathlib import PurePosixPath
from typing import Any

FORMAT = 1
NAME = "manifest.json"
KINDS = ("binary", "tool", "cni_plugins", "image", "manifest", "runtime", "chart")
SIGNATURE = f"{NAME}.sig"
# Of that SSH signature, so that none for another purpose is accepted.
NAMESPACE = "kubeops-bundle"
ROLES = ("control_plane", "node", "test")
# `arch` of files for Windows nodes. For Linux nodes, it is only the CPU architecture.
WINDOWS = "windows-amd64"


@dataclass(frozen=True)
class BundleFile:
    """One file of a bundle.

    `path` is relative to the bundle. `kubernetes` lists the versions ("v1.36.3") that need the file; empty for all.
    `role` and `image_id` (the digest of the image configuration) are set only for images.
    """

    path: str
    kind: str
    name: str
    version: str
    arch: str
    kubernetes: tuple[str, ...]
    size: int
    sha256: str
    role: str = ""
    image_id: str = ""

    def as_dict(self) -> dict[str, Any]:
        values = {field.name: getattr(self, field.name) for field in fields(self)}
        values["kubernetes"] = list(self.kubernetes)
        return {name: value for name, value in values.items() if value or name not in ("role", "image_id")}


WRONG, UNCHECKED = "wrong", "unchecked"


@dataclass(frozen=True)
class Verification:
    """What was verified of a Kubernetes binary or image when the bundle was built.

    signer: who signed it; empty if that could not be verified. digest: of an image in its registry, if known.
    pinned: whether the user chose that digest. failure: WRONG or UNCHECKED, if there is no signer.
    """

    signer: str = ""
    digest: str = ""
    pinned: bool = False
    failure: str = ""


def failed(verified: Mapping[str, Verification]) -> list[str]:
    """Return the paths whose signature was rejected.

    Older manifests do not say why a file has no signer. If another file has one, cosign worked, so the file failed.
    """
    cosign_worked = any(record.signer for record in verified.values())
    return [
        path
        for path, record in verified.items()
        if record.failure == WRONG or (cosign_worked and not (record.signer or record.pinned or record.failure))
    ]


def verifications(text: str) -> dict[str, Verification]:
    """By path. They are not part of `files`, where older releases would refuse them. Raises ValueError."""
    try:
        return {
            path: Verification(**verification) for path, verification in json.loads(text).get("verified", {}).items()
        }
    except (TypeError, AttributeError) as error:
        raise ValueError(f"its field verified is invalid: {error}") from None


def binaries(arch: str) -> frozenset[str]:
    """The Kubernetes binaries that a node needs. On Linux, kube-proxy runs from an image."""
    return frozenset({"kubeadm", "kubelet", "kubectl", *(("kube-proxy", "kube-log-runner") if arch == WINDOWS else ())})


def parse(text: str) -> tuple[BundleFile, ...]:
    """Files of a manifest.

    Raises:
        ValueError: no JSON, another format, or an entry that is not as documented; names the entry.
    """
    try:
        document = json.loads(text)
    except ValueError as error:
        raise ValueError(f"its manifest is not valid JSON: {error}") from None
    if not isinstance(document, Mapping) or document.get("format") != FORMAT:
        raise ValueError(f"its format is not {FORMAT}")
    return tuple(bundle_file(entry) for entry in document.get("files", []))


def bundle_file(entry: Mapping[str, Any]) -> BundleFile:
    """One entry, checked."""
    try:
        file = BundleFile(**{**entry, "kubernetes": tuple(entry["kubernetes"])})
    except (KeyError, TypeError) as error:
        raise ValueError(f"an entry lacks a field or has an unknown one: {error} in {dict(entry)!r}") from None
    _require_known_words(file)
    path = PurePosixPath(file.path)
    if path.is_absolute() or ".." in path.parts:
        raise ValueError(f"the path {file.path!r} points outside the bundle")
    if len(file.sha256) != 64 or file.size < 0:
        raise ValueError(f"{file.path} has an invalid sha256 or size")
    return file


def by_digest(reference: str) -> str:
    """NAME:TAG@DIGEST without its tag, as registries and container runtimes look it up. Others stay as they are."""
    name, at, digest = reference.partition("@")
    directory, slash, last = name.rpartition("/")
    return f"{directory}{slash}{last.partition(':')[0]}@{digest}" if at else reference


def _require_known_words(file: BundleFile) -> None:
    if file.kind not in KINDS:
        raise ValueError(f"{file.path} has the unknown kind {file.kind!r}")
    if file.kind == "image" and (file.role not in ROLES or not file.image_id):
        raise ValueError(f"the image {file.path} needs a role ({', '.join(ROLES)}) and an image_id")


def dump(files: Iterable[BundleFile], created: datetime, verified: Mapping[str, Verification] | None = None) -> str:
    """The manifest as text, sorted by path."""
    entries = [file.as_dict() for file in sorted(files, key=lambda file: file.path)]
    document: dict[str, Any] = {"format": FORMAT, "created": created.isoformat(timespec="seconds"), "files": entries}
    if verified:
        document["verified"] = {path: asdict(verified[path]) for path in sorted(verified)}
    return json.dumps(document, indent=1) + "\n"
