# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Verifies on the controller what nodes are about to install."""

from __future__ import annotations

import hashlib
import os
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING

from ansible import constants
from ansible.utils.display import Display

from ....module_utils._core import files
from ....module_utils._core.errors import KubeopsError, Refusal
from ....module_utils._core.finding import some
from ....module_utils._core.runner import Programs, Runner
from ....module_utils._host.bundle import cosign, manifest
from ....module_utils._host.bundle.cosign import MODES, OFF, Cosign
from ....module_utils._host.bundle.fetch import fetch
from ....module_utils._host.bundle.manifest import BundleFile, Verification
from ....module_utils._kube.static_pod import KUBERNETES
from ..._inventory import reading
from ..._plan import signature
from ..._run.host import Host, unique

if TYPE_CHECKING:
    from ..._rules.upgrade.result import PlanResult

SIGNERS = "kubeops_bundle_signers"
SIGN = "run build_bundle with bundle_signing_key, and copy the whole bundle again"
BUNDLE = signature.Purpose(manifest.NAMESPACE, "bundle", "sign", "signer", SIGNERS, "bundle.signers", SIGN)
# Their tag is the Kubernetes version. Only kubeadm knows the tags of etcd, CoreDNS and pause.
IMAGES = (*KUBERNETES, "kube-proxy")

display = Display()


def mode(host: Host) -> str:
    """The value of kubeops_signatures. A misspelled one must not turn verification off."""
    given = host.get("kubeops_signatures")
    found = reading.read(given, "str", MODES) if isinstance(given, str) and given else given or OFF
    if found not in MODES:
        raise Refusal("kubeops_signatures is invalid", repr(given), f"use one of {', '.join(MODES)}", rule=cosign.RULE)
    return str(found)


def _cosign(host: Host) -> Cosign:
    key = str(host.get("kubeops_signature_key") or "")
    return Cosign(Runner(Programs()), key and str(Path(key).expanduser().absolute()))


@contextmanager
def _judged(host: Host) -> Iterator[None]:
    """A failed verification is a refusal or a warning."""
    try:
        yield
    except KubeopsError as error:
        display.warning(cosign.judge(error, mode(host)))


def require_signed(host: Host, bundle: Path) -> None:
    """Raise Refusal unless an allowed signer has signed the bundle's manifest, if that is required."""
    if not host.get("kubeops_bundle_signers"):
        return
    allowed = Path(host[SIGNERS]).expanduser().absolute()
    if not allowed.is_file():
        raise Refusal(f"{SIGNERS} cannot be read", str(allowed), "correct the path", rule=f"{BUNDLE.rules}.unknown")
    content = files.read_bytes(str(bundle / manifest.NAME)) or b""
    if not (bundle / manifest.SIGNATURE).is_file():
        seen = f"{SIGNERS} is set, and {bundle / manifest.SIGNATURE} is missing"
        raise Refusal("the bundle is not signed", seen, SIGN, rule=f"{BUNDLE.rules}.signature")
    signature.signers(Runner(Programs()), content, bundle / manifest.SIGNATURE, allowed, BUNDLE)


def refuse_failed(bundle: Path, versions: Sequence[str]) -> None:
    """Raise Refusal if a signature was rejected when the bundle was built. Other steps report an unusable bundle."""
    try:
        text = files.read_text(str(bundle / manifest.NAME)) or ""
        listed, failed = manifest.parse(text), manifest.failed(manifest.verifications(text))
    except ValueError:
        return
    if used := [file.path for file in listed if file.path in failed and {*file.kubernetes} & {*versions}]:
        fix = "check the mirror, delete these files, and run build_bundle again with cosign installed"
        raise Refusal(
            f"the bundle {bundle} has files that failed their signature check", some(used), fix, rule=cosign.RULE
        )


def verify_bundle(host: Host, bundle: Path, versions: Sequence[str]) -> None:
    """Check the manifest's signature, the files against the manifest, and what was verified when it was built."""
    require_signed(host, bundle)
    text = files.read_text(str(bundle / manifest.NAME)) or ""
    try:
        listed, verified = manifest.parse(text), manifest.verifications(text)
    except ValueError as error:
        raise Refusal(f"the bundle {bundle} cannot be used", str(error), "copy or build it again") from error
    used = [file for file in listed if not file.kubernetes or {*file.kubernetes} & {*versions}]
    # With kubeops_bundle_on_node, the controller may have only the manifest. Nodes check every file again.
    changed = [file.path for file in used if files.sha256(str(bundle / file.path)) not in (file.sha256, None)]
    if changed:
        seen = f"these files differ from its manifest: {some(changed)}"
        raise Refusal(f"the bundle {bundle} was modified", seen, "copy or build it again", rule="bundle.modified")
    if mode(host) != OFF:
        with _judged(host):
            _require_verified(_cosign(host), bundle, [(file, verified.get(file.path, Verification())) for file in used])


def _require_verified(trust: Cosign, bundle: Path, found: Sequence[tuple[BundleFile, Verification]]) -> None:
    expected = {kind: trust.signer(kind) for kind in cosign.IDENTITIES}
    unverified = [
        f"{file.path} ({f'signed by {verification.signer}' if verification.signer else 'not verified'})"
        for file, verification in found
        if file.kubernetes
        and file.kind in expected
        and verification.signer != expected[file.kind]
        and not verification.pinned
    ]
    if unverified:
        raise KubeopsError(
            f"the bundle {bundle} has files that were not verified as signed by "
            + " or ".join(unique([*expected.values()])),
            some(unverified),
            "run build_bundle again with kubeops_signatures=require, and the same kubeops_signature_key",
        )


def verify(host: Host, versions: Sequence[str]) -> None:
    """Verify the bundles or the images of the play's hosts. apt and dnf verify packages."""
    tags = [f"v{version.removeprefix('v')}" for version in versions]
    bundles, registries = [], []
    for name in host["ansible_play_hosts"] if tags else ():
        source, bundle, registry = (
            host.hostvars[name].get(variable) or host.get(variable)
            for variable in ("kubeops_package_source", "kubeops_bundle", "kubeops_image_repository")
        )
        if source == "bundle":
            bundles.append(str(Path(bundle or host["kubeops_bundle"]).expanduser()))
        else:
            registries.append(registry or host.setting("kubeops_image_repository"))
    for bundle in unique(bundles):
        refuse_failed(Path(bundle), tags)
        if host.get("kubeops_signatures") is not None or host.get(SIGNERS) is not None:
            verify_bundle(host, Path(bundle), tags)
    for registry in unique(registries) if mode(host) != OFF else ():
        for reference in (f"{registry}/{name}:{tag}" for tag in tags for name in IMAGES):
            with _judged(host):
                _cosign(host).verify_image(reference)


def verified_checksum(host: Host, url: str) -> str:
    """Download a Kubernetes binary once in a run, and return its SHA-256 if it is signed; empty if it is unverified."""
    if mode(host) == OFF:
        return ""
    known = Path(constants.DEFAULT_LOCAL_TMP, f"kubeops-verified-{hashlib.sha256(url.encode()).hexdigest()}")
    if not known.exists():
        download = known.with_suffix(f".{os.getpid()}")
        try:
            with _judged(host):
                download.write_bytes(fetch(url))
                _cosign(host).verify_binary(str(download), url)
                files.write_atomic(str(known), files.sha256(str(download)) or "")
            if not known.exists():  # with a warning, the lookup would try again for each option of a task
                files.write_atomic(str(known), "")
        finally:
            download.unlink(missing_ok=True)
    return files.read_text(str(known)) or ""


def of_inventory(host: Host) -> None:
    """Verify the version in the inventory."""
    verify(host, [str(host["kubeops_version"])] if host.get("kubeops_version") else [])


def of_upgrade(host: Host) -> None:
    """Verify every version on the upgrade path."""
    plan: PlanResult = host["plan_upgrade_result"]
    verify(host, [hop["to"] for hop in (plan.get("road") or {}).get("hops", ())])


def of_addons(host: Host) -> None:
    """Charts and manifests are compared with the bundle's manifest when they are read."""
    if host.setting("kubeops_package_source") == "bundle":
        require_signed(host, Path(host["kubeops_bundle"]).expanduser())
