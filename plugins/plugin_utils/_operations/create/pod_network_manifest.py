# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Downloads, verifies and adapts the manifest of a pod network on the controller."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import yaml
from ansible.module_utils.urls import open_url

from ....module_utils._core.errors import KubeopsError
from ....module_utils._kube.apply.objects import as_list, flatten
from ....module_utils._network.cni import windows_manifest
from ..._inventory import kubernetes_yaml
from .cni_manifest import adapt

SCRIPTS = Path(__file__).parents[4] / "roles" / "cni" / "files" / "windows"
CACHE = Path("~/.cache/kubeops/manifests")


def load(source: str, checksum: str, bundle: Path | None) -> bytes:
    """The manifest's content. Raises KubeopsError if it cannot be read or has the wrong checksum."""
    if source.startswith("bundle:"):
        return _from_bundle(source.partition(":")[2], bundle)
    remote = source.startswith(("https://", "http://"))
    if remote and not checksum:
        raise KubeopsError(
            f"the manifest {source} is not pinned by a checksum",
            seen="cni_manifest_sha256 is empty",
            fix="review the file, and set cni_manifest_sha256 to its SHA-256",
        )
    return _verified(_fetch(source, checksum) if remote else _read(source), checksum, source)


def parse(content: bytes, source: str) -> list[dict[str, Any]]:
    """The objects in a YAML file."""
    try:
        return [dict(item) for item in flatten(kubernetes_yaml.documents(content))]
    except (yaml.YAMLError, AttributeError) as error:
        fix = "use a YAML file that contains Kubernetes objects"
        raise KubeopsError(f"{source} is not a valid Kubernetes manifest", str(error), fix) from error


def _read(source: str) -> bytes:
    try:
        return Path(source).expanduser().read_bytes()
    except OSError as error:
        raise KubeopsError(
            f"the manifest {source} cannot be read on the controller", str(error), "correct cni_manifest"
        ) from error


def _fetch(url: str, checksum: str) -> bytes:
    """Pinned content never changes, so one download serves every later run."""
    kept = CACHE.expanduser() / checksum
    if kept.is_file() and _digest(kept.read_bytes()) == checksum:
        return kept.read_bytes()
    try:
        content: bytes = open_url(url, timeout=30).read()
    except Exception as error:  # urllib, ssl and http.client raise unrelated classes
        raise KubeopsError(
            f"the controller cannot download the manifest {url}",
            seen=f"{type(error).__name__}: {error}",
            fix="set https_proxy on the controller, or set cni_manifest to a mirror, a file or bundle:NAME",
        ) from error
    if _digest(content) == checksum:
        kept.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        kept.write_bytes(content)
    return content


def _from_bundle(wanted: str, bundle: Path | None) -> bytes:
    """wanted is NAME or NAME@VERSION of an entry of kind `manifest`."""
    index = (bundle or Path()) / "manifest.json"
    name, __, version = wanted.partition("@")
    entries = json.loads(_read(str(index)))["files"]
    found = [e for e in entries if e["kind"] == "manifest" and e["name"] == name and version in ("", e["version"])]
    if len(found) != 1:
        there = ", ".join(f"{e['name']}@{e['version']}" for e in entries if e["kind"] == "manifest")
        raise KubeopsError(
            f"the bundle {bundle} has {len(found)} manifests for {wanted}",
            seen=f"it contains these manifests: {there or 'none'}",
            fix="correct cni_manifest (bundle:NAME@VERSION), or add the manifest to the bundle",
        )
    path = str((bundle or Path()) / found[0]["path"])
    return _verified(_read(path), found[0]["sha256"], path)


def _verified(content: bytes, checksum: str, source: str) -> bytes:
    if checksum and _digest(content) != checksum.lower():
        raise KubeopsError(
            f"the manifest {source} has the wrong checksum",
            seen=f"SHA-256 {_digest(content)}, expected {checksum}",
            fix="review the file to find out what changed, and only then update cni_manifest_sha256",
        )
    return content


def _digest(content: bytes) -> str:
    return hashlib.sha256(content).hexdigest()


def fitted(options: Mapping[str, Any]) -> str:
    """The adapted objects as one JSON document.

    windows and node_ip: see adapt. service_subnet: if set, the objects for Windows nodes are included.
    also_on: see windows_manifest.documents.
    """
    bundle = Path(options["bundle"]).expanduser() if options.get("bundle") else None
    content = load(options["source"], options.get("sha256") or "", bundle)
    pods, services = options["pod_subnet"], options.get("service_subnet")
    choices = {name: options[name] for name in ("windows", "node_ip") if name in options}
    documents = adapt(parse(content, options["source"]), options["plugin"], pods, **choices)
    windows = windows_manifest.documents(pods, services, _scripts(), options.get("also_on", ())) if services else []
    return as_list([*documents, *windows])


def only_for_windows(pod_subnet: str = "", service_subnet: str = "", also_on: Sequence[str] | None = ()) -> str:
    """The objects that a cluster without Windows nodes does not need. Their names are the same without subnets."""
    return as_list(windows_manifest.documents(pod_subnet, service_subnet, _scripts(), also_on))


def _scripts() -> dict[str, str]:
    return {path.name: path.read_text(encoding="ascii") for path in SCRIPTS.glob("*.ps1")}
