#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module bundle_build."""

from __future__ import annotations

DOCUMENTATION = r"""
module: bundle_build
short_description: Download everything for a bundle (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Downloads Kubernetes binaries, crictl, the CNI plugins, pod network manifests and, if requested, containerd, runc
    and etcd. Each is verified with its published or given SHA-256. Pulls the images that each version's kubeadm and the
    manifests need, and writes the bundle's manifest.
  - Complete files are not fetched again, so an interrupted run can simply be run again.
  - Images are pulled with C(skopeo), which must be installed when O(images) is true.
options:
  directory:
    description: The bundle directory, created if missing.
    type: path
    required: true
  kubernetes_versions:
    description: Exact versions, with or without the leading C(v).
    type: list
    elements: str
    required: true
  archs:
    description:
      - Architectures as Kubernetes names them, and V(windows-amd64) for Windows workers, which also needs
        O(containerd_version). To pull images, the list must include the build machine's own architecture.
    type: list
    elements: str
    default: [amd64]
  crictl_version:
    description: Release of cri-tools.
    type: str
    required: true
  cni_version:
    description: Release of the CNI plugins.
    type: str
    required: true
  kubernetes_url:
    description: Base URL of Kubernetes' binaries.
    type: str
    default: https://dl.k8s.io/release
  crictl_url:
    description: Base URL of cri-tools' releases.
    type: str
    default: https://github.com/kubernetes-sigs/cri-tools/releases/download
  cni_url:
    description: Base URL of the CNI plugins' releases.
    type: str
    default: https://github.com/containernetworking/plugins/releases/download
  containerd_version:
    description: containerd release, with the leading C(v), for nodes whose distribution has no suitable version.
    type: str
    default: ''
  runc_version:
    description: runc release, with the leading C(v). Needed with O(containerd_version).
    type: str
    default: ''
  containerd_url:
    description: Base URL of containerd's releases.
    type: str
    default: https://github.com/containerd/containerd/releases/download
  runc_url:
    description: Base URL of runc's releases.
    type: str
    default: https://github.com/opencontainers/runc/releases/download
  etcd_version:
    description: etcd release, with the leading C(v), for external etcd and its restore. Empty means none.
    type: str
    default: ''
  etcd_url:
    description: Base URL of etcd's releases.
    type: str
    default: https://github.com/etcd-io/etcd/releases/download
  nvidia_version:
    description: Release of NVIDIA's container toolkit, 1.18 or later. Also adds the image of NVIDIA's device plugin.
      Empty means neither.
    type: str
    default: ''
  nvidia_url:
    description: Base URL of the releases of NVIDIA's container toolkit.
    type: str
    default: https://github.com/NVIDIA/nvidia-container-toolkit/releases/download
  flannel_url:
    description: Base URL of flannel's repositories, with its binaries for Windows nodes.
    type: str
    default: https://github.com/flannel-io
  manifests:
    description: Pod network manifests. Their images are pulled too, for every node.
    type: list
    elements: dict
    default: []
    suboptions:
      name:
        description: Its name in C(kubeops_cni).
        type: str
        required: true
      version:
        description: Its release.
        type: str
        required: true
      url:
        description: Where it is published.
        type: str
        required: true
      sha256:
        description: Its SHA-256.
        type: str
        required: true
  signatures:
    description:
      - Whether Kubernetes' binaries and kubeadm's images are verified with C(cosign). A wrong signature fails. If
        one cannot be checked, V(require) fails, and V(warn) records that in the manifest.
    type: str
    choices: [require, warn, "off"]
    default: warn
  signature_key:
    description: A cosign public key to trust instead of Kubernetes' release process.
    type: path
    default: ''
  signing_key:
    description: SSH key with which the manifest is signed. For a key in C(ssh-agent), its public key file.
    type: path
    default: ''
  image_digests:
    description: The digest to pull for an image, by its reference with a tag. Such an image needs no signature.
    type: dict
    default: {}
  images:
    description: Whether images are pulled. Windows workers get theirs from a registry.
    type: bool
    default: true
  node_images:
    description: Additional images for all nodes, such as those of add-ons.
    type: list
    elements: str
    default: []
  test_images:
    description: Images for verification, with role C(test).
    type: list
    elements: str
    default: []
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
attributes:
  check_mode:
    support: partial
    details: Lists the downloads that are due, but not the images, which only the downloaded kubeadm knows.
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

import re
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.errors import KubeopsError
from ..module_utils._core.module_call import run_module
from ..module_utils._core.runner import Runner
from ..module_utils._host.bundle import signing
from ..module_utils._host.bundle.build import Builder, wanted_images
from ..module_utils._host.bundle.cosign import MODES, OFF, WARN, WrongSignature
from ..module_utils._host.bundle.manifest import NAME, SIGNATURE, WINDOWS, BundleFile, Verification
from ..module_utils._host.bundle.probe import node_arch
from ..module_utils._host.bundle.upstream import Download, Releases, Upstreams, downloads, image_path, manifest
from ..module_utils._kube import nvidia_plugin
from ..module_utils._version.version import numbers

RELEASED = ("crictl", "cni", "containerd", "runc", "etcd", "nvidia")
UPSTREAMS = ("kubernetes", "crictl", "cni", "containerd", "runc", "etcd", "flannel", "nvidia")


def run(module: AnsibleModule) -> dict[str, Any]:
    """Plan and download. A file is added to the manifest only after it is complete."""
    params = module.params
    versions = ["v" + version.removeprefix("v") for version in params["kubernetes_versions"]]
    upstreams = Upstreams(*(params[f"{name}_url"].rstrip("/") for name in UPSTREAMS))
    releases = Releases(versions, *(params[f"{name}_version"] for name in RELEASED))
    if WINDOWS in params["archs"] and not releases.containerd:
        raise KubeopsError(
            "the bundle would have no container runtime for Windows workers",
            seen=f"archs has {WINDOWS}, containerd_version is empty",
            fix="set bundle_containerd_version, such as v2.3.4",
        )
    manifests = [
        manifest(entry["name"], entry["version"], entry["url"], entry["sha256"]) for entry in params["manifests"]
    ]
    builder = Builder(
        Runner(module),
        Path(params["directory"]),
        params["archs"],
        versions,
        params["signatures"],
        params["signature_key"],
    )
    _validate(builder, params)
    files = builder.manifest()
    wanted = [*downloads(upstreams, releases, params["archs"]), *manifests]
    plan = builder.plan(wanted, files)
    result = {**plan.as_result(), "manifest": str(builder.directory / NAME)}
    try:
        # Before kubeadm is run to list the images.
        for download in (candidate for candidate in wanted if candidate.kind == "binary" and candidate.path in files):
            if not builder.is_verified(download.path, download.kind) and builder.verify_binary(
                download, builder.directory / download.path
            ):
                result["plan"].append(
                    {"action": "verify", "target": download.path, "reason": "its signature is not recorded"}
                )
        if not module.check_mode:
            if result["plan"] and files:
                builder.write_manifest(files)
            for step in plan.steps:
                files[step.target] = builder.download(step.data["download"])
                builder.write_manifest(files)
            extra = {**dict.fromkeys(params["test_images"], "test"), **dict.fromkeys(params["node_images"], "node")}
            extra.update({nvidia_plugin.IMAGE: "node"} if releases.nvidia else {})
            result["plan"] += (
                _pull(builder, files, manifests, extra, params["image_digests"]) if params["images"] else []
            )
    except WrongSignature:
        # Installs must refuse a file that an earlier run stored unchecked.
        if files and not module.check_mode:
            builder.write_manifest(files)
        raise
    result["plan"] += _sign(builder, params["signing_key"], stale=bool(result["plan"]), dry=module.check_mode)
    return {**result, "changed": bool(result["plan"]), "warnings": list(dict.fromkeys(builder.warnings))}


def _validate(builder: Builder, params: dict[str, Any]) -> None:
    """Fail before the first download."""
    builder.cosign.signer("binary")
    if params["signing_key"]:
        signing.fingerprint(builder.runner, params["signing_key"])
    if params["nvidia_version"] and numbers(params["nvidia_version"]) < (1, 18):
        what = "bundle_nvidia_version must be 1.18 or later: older releases need libraries that a bundle does not have"
        raise KubeopsError(what, params["nvidia_version"], "set it to a version such as v1.20.0")
    for reference, digest in params["image_digests"].items():
        if not re.fullmatch(r"sha256:[0-9a-f]{64}", str(digest)):
            seen, fix = f"{reference}: {digest}", "write sha256: and 64 hexadecimal digits"
            raise KubeopsError("bundle_image_digests has an invalid digest", seen, fix)


def _pull(
    builder: Builder,
    files: dict[str, BundleFile],
    manifests: list[Download],
    extra: dict[str, str],
    pins: dict[str, str],
) -> list[dict[str, str]]:
    images, pulled = wanted_images(builder, manifests, node_arch(), extra), []
    if unknown := sorted({*pins} - {reference for reference in images if "@" not in reference}):
        raise KubeopsError(
            "bundle_image_digests names images that this bundle does not pull by tag",
            seen=f"{', '.join(unknown)}; it has {', '.join(images)}",
            fix="correct or remove them",
        )
    for reference, (role, versions) in images.items():
        archs = {image_path(reference, arch): arch for arch in builder.archs if arch != WINDOWS}
        pin, of_kubeadm = pins.get(reference, ""), bool(versions) and builder.mode != OFF
        found = Verification(digest=pin, pinned=bool(pin))
        settled = {path for path in archs if _is_settled(builder, files.get(path), versions, pin)}
        if of_kubeadm and not all(path in settled and builder.is_verified(path, "image") for path in archs):
            found = builder.verify_image(reference, pin, archs)
            # An archive does not show which digest it came from, so a verified image is pulled again.
            settled = {path for path in settled if not found.signer or builder.verified.get(path) == found}
            for path in (path for path in sorted(settled) if found.failure and builder.verified.get(path) != found):
                builder.verified[path] = found
                builder.write_manifest(files)
                pulled.append({"action": "verify", "target": path, "reason": "its signature is not recorded"})
        for path in sorted({*archs} - settled):
            known = files[path].kubernetes if path in files else ()
            files[path] = builder.pull(reference, archs[path], role, sorted({*versions, *known}), found.digest)
            builder.verified.pop(path, None)
            builder.verified.update({path: found} if of_kubeadm or pin else {})
            builder.write_manifest(files)
            pulled.append({"action": "pull", "target": path, "reason": reference})
    return pulled


def _is_settled(builder: Builder, known: BundleFile | None, versions: Sequence[str], pin: str) -> bool:
    """Whether the bundle has the image for these versions, from the pinned digest if there is one."""
    if known is None or not {*versions} <= {*known.kubernetes}:
        return False
    recorded = builder.verified.get(known.path, Verification())
    return not pin or (recorded.pinned and recorded.digest == pin)


def _sign(builder: Builder, key: str, *, stale: bool, dry: bool) -> list[dict[str, str]]:
    """stale: whether this run changes the manifest."""
    runner, bundle = builder.runner, builder.directory
    if not key:
        if stale and (bundle / SIGNATURE).exists():
            builder.warnings.append(f"{bundle / SIGNATURE} is outdated. Fix: run again with bundle_signing_key.")
        return []
    if not stale and signing.signed_by(runner, bundle) == signing.fingerprint(runner, key):
        return []
    if not dry:
        signing.sign(runner, bundle, key)
    return [{"action": "sign", "target": NAME, "reason": "it is not signed with this key"}]


def main() -> None:
    text = {"type": "str", "required": True}
    module = AnsibleModule(
        argument_spec={
            "directory": {"type": "path", "required": True},
            "kubernetes_versions": {"type": "list", "elements": "str", "required": True},
            "archs": {"type": "list", "elements": "str", "default": ["amd64"]},
            "crictl_version": text,
            "cni_version": text,
            "kubernetes_url": {"type": "str", "default": "https://dl.k8s.io/release"},
            "crictl_url": {
                "type": "str",
                "default": "https://github.com/kubernetes-sigs/cri-tools/releases/download",
            },
            "cni_url": {
                "type": "str",
                "default": "https://github.com/containernetworking/plugins/releases/download",
            },
            "containerd_version": {"type": "str", "default": ""},
            "runc_version": {"type": "str", "default": ""},
            "containerd_url": {
                "type": "str",
                "default": "https://github.com/containerd/containerd/releases/download",
            },
            "runc_url": {"type": "str", "default": "https://github.com/opencontainers/runc/releases/download"},
            "etcd_version": {"type": "str", "default": ""},
            "nvidia_version": {"type": "str", "default": ""},
            "nvidia_url": {
                "type": "str",
                "default": "https://github.com/NVIDIA/nvidia-container-toolkit/releases/download",
            },
            "flannel_url": {"type": "str", "default": "https://github.com/flannel-io"},
            "etcd_url": {"type": "str", "default": "https://github.com/etcd-io/etcd/releases/download"},
            "manifests": {
                "type": "list",
                "elements": "dict",
                "default": [],
                "options": dict.fromkeys(("name", "version", "url", "sha256"), text),
            },
            "signatures": {"type": "str", "choices": list(MODES), "default": WARN},
            "signature_key": {"type": "path", "default": "", "no_log": False},
            "signing_key": {"type": "path", "default": "", "no_log": False},
            "image_digests": {"type": "dict", "default": {}},
            "images": {"type": "bool", "default": True},
            "node_images": {"type": "list", "elements": "str", "default": []},
            "test_images": {"type": "list", "elements": "str", "default": []},
        },
        supports_check_mode=True,
    )
    run_module(module, run)


if __name__ == "__main__":
    main()
