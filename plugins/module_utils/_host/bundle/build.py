# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds a bundle directory from upstream downloads."""

from __future__ import annotations

import hashlib
import tarfile
import tempfile
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from ..._core import clock
from ..._core.errors import KubeopsError
from ..._core.files import read_text, sha256, write_atomic
from ..._core.plan import Plan, Step
from ..._core.runner import Runner
from ..._version import etcd
from . import cosign, oci
from .cosign import OFF, Cosign, WrongSignature
from .fetch import fetch
from .manifest import NAME, UNCHECKED, WRONG, BundleFile, Verification, by_digest, dump, failed, parse, verifications
from .upstream import Download, image_id, image_path, image_role, images_in, member, package_files, published_digest

PULL_TIMEOUT = 1800.0


@dataclass
class Builder:
    """`directory` is the bundle. Files that already match the manifest are not downloaded again.

    mode: whether signatures are required. key: see Cosign. verified: by path.
    rejected: the files whose signature an earlier run rejected.
    """

    runner: Runner
    directory: Path
    archs: Sequence[str]
    versions: Sequence[str]
    mode: str = OFF
    key: str = ""
    verified: dict[str, Verification] = field(default_factory=dict)
    warnings: list[str] = field(default_factory=list)
    rejected: list[str] = field(default_factory=list)

    @property
    def cosign(self) -> Cosign:
        return Cosign(self.runner, self.key)

    def manifest(self) -> dict[str, BundleFile]:
        """The manifest's files that exist and have the right checksum, by path."""
        text = read_text(str(self.directory / NAME))
        files = parse(text) if text else ()
        whole = {file.path: file for file in files if sha256(str(self.directory / file.path)) == file.sha256}
        self.verified = {
            path: verification for path, verification in verifications(text or "{}").items() if path in whole
        }
        self.rejected = [path for path in failed(verifications(text or "{}")) if path in whole]
        return whole

    def is_verified(self, path: str, kind: str) -> bool:
        """Whether a Kubernetes binary or image needs no further verification."""
        return self.mode == OFF or self.verified.get(path, Verification()).signer == self.cosign.signer(kind)

    def verify_binary(self, wanted: Download, file: Path) -> bool:
        """Verify a Kubernetes binary, and record the result; returns whether the record changed."""
        try:
            self.cosign.verify_binary(str(file), wanted.url)
            found = Verification(self.cosign.signer("binary"))
        except KubeopsError as error:
            found = self._unverified(error, [wanted.path])
        before, self.verified[wanted.path] = self.verified.get(wanted.path), found
        return before != found

    def _unverified(self, error: KubeopsError, paths: Iterable[str]) -> Verification:
        """Raise Refusal, or warn. A run that cannot check a signature does not overrule one that rejected it."""
        is_wrong = isinstance(error, WrongSignature)
        suspects = [path for path in paths if is_wrong or path in self.rejected]
        for path in suspects:
            if not self.verified.get(path, Verification()).signer:
                self.verified[path] = Verification(failure=WRONG)
        if suspects and not is_wrong:
            what = f"an earlier run could not verify {', '.join(suspects)}, and {error.what}"
            raise WrongSignature(what, error.seen, f"{error.fix}; or delete that file", rule=cosign.RULE) from error
        self.warnings.append(cosign.judge(error, self.mode))
        return Verification(failure=UNCHECKED)

    def plan(self, wanted: Sequence[Download], whole: dict[str, BundleFile]) -> Plan:
        steps = tuple(
            Step("download", download.path, download.url, {"download": download})
            for download in wanted
            if download.path not in whole
        )
        return Plan(steps=steps, before="", after="".join(f"download {step.target}\n" for step in steps))

    def download(self, wanted: Download) -> BundleFile:
        """Download the file, verify it against the pinned or published checksum and its signature, and store it."""
        digest = wanted.sha256 or self._published(wanted)
        data = fetch(wanted.url)
        found = hashlib.sha256(data).hexdigest()
        if found != digest:
            raise KubeopsError(
                what=f"{wanted.url} does not match its checksum",
                seen=f"sha256 {found}, expected {digest}",
                fix="try again; if the error persists, check the proxy or mirror between this machine and the "
                "publisher",
            )
        if wanted.package:
            data = package_files(member(data, wanted.package))
        content = member(data, wanted.member) if wanted.member else data
        if wanted.kind == "binary" and self.mode != OFF:
            with tempfile.NamedTemporaryFile(prefix="kubeops-") as file:
                file.write(content)
                file.flush()
                self.verify_binary(wanted, Path(file.name))
        self._store(wanted.path, content)
        return wanted.entry(content, hashlib.sha256(content).hexdigest())

    def _published(self, wanted: Download) -> str:
        text = fetch(wanted.digests).decode("ascii", "replace")
        return published_digest(text, wanted.url.rsplit("/", 1)[-1])

    def image_references(self, version: str, kubeadm: str) -> list[str]:
        """The images that this kubeadm version requires."""
        argv = [kubeadm, "config", "images", "list", "--kubernetes-version", version]
        return self.runner.run(argv, timeout=60).stdout.split()

    def verify_image(self, reference: str, pin: str, paths: Iterable[str]) -> Verification:
        """Verify one of kubeadm's images in its registry. A pinned one is accepted without a signature."""
        unsigned = Verification(digest=pin, pinned=bool(pin))
        if self.mode == OFF:
            return unsigned
        try:
            digest = self.cosign.verify_image(f"{reference}@{pin}" if pin else reference)
        except KubeopsError as error:
            if not pin:
                return self._unverified(error, paths)
            self.warnings.append(f"{reference} is accepted because its digest is pinned. {error}")
            return unsigned
        return Verification(self.cosign.signer("image"), digest, bool(pin))

    def pull(self, reference: str, arch: str, role: str, versions: Sequence[str], digest: str = "") -> BundleFile:
        """One image as an archive, through skopeo. digest: what to pull instead of whatever its tag points to now."""
        path = image_path(reference, arch)
        target = self.directory / path
        target.parent.mkdir(parents=True, exist_ok=True)
        temporary = target.with_suffix(".part")
        temporary.unlink(missing_ok=True)
        if "@" in reference:
            identity = self._with_digest(by_digest(reference), arch, temporary)
        else:
            source = by_digest(f"{reference}@{digest}") if digest else reference
            self._copy(source, arch, f"docker-archive:{temporary}:{reference}")
            with tarfile.open(temporary) as tar:
                described = tar.extractfile("manifest.json")
                identity = image_id(described.read().decode()) if described else ""
        temporary.rename(target)
        tag = reference.partition("@")[0].rpartition("/")[2].partition(":")[2]
        size, checksum = target.stat().st_size, sha256(str(target)) or ""
        return BundleFile(path, "image", reference, tag, arch, tuple(versions), size, checksum, role, identity)

    def _with_digest(self, name: str, arch: str, archive: Path) -> str:
        top = self.runner.run(["skopeo", "inspect", "--raw", f"docker://{name}"], timeout=PULL_TIMEOUT).stdout
        with tempfile.TemporaryDirectory(prefix=".kubeops-", dir=archive.parent) as copied:
            self._copy(name, arch, f"dir:{copied}")
            return oci.pack(name, top.encode(), Path(copied), archive)

    def _copy(self, source: str, arch: str, destination: str) -> None:
        platform = ["--override-os", "linux", "--override-arch", arch]
        self.runner.run(["skopeo", "copy", *platform, f"docker://{source}", destination], timeout=PULL_TIMEOUT)

    def write_manifest(self, files: dict[str, BundleFile]) -> None:
        verified = {path: verification for path, verification in self.verified.items() if path in files}
        write_atomic(str(self.directory / NAME), dump(files.values(), clock.now(), verified))

    def _store(self, path: str, content: bytes) -> None:
        target = self.directory / path
        target.parent.mkdir(parents=True, exist_ok=True)
        write_atomic(str(target), content)


def wanted_images(
    builder: Builder, manifests: Sequence[Download], host_arch: str, extra: Mapping[str, str]
) -> dict[str, tuple[str, tuple[str, ...]]]:
    """Role and Kubernetes versions by image reference: the extra ones, those of pod networks and of kubeadm."""
    images: dict[str, tuple[str, tuple[str, ...]]] = {reference: (role, ()) for reference, role in extra.items()}
    for download in (download for download in manifests if download.kind == "manifest"):
        images.update(dict.fromkeys(images_in((builder.directory / download.path).read_text("utf-8")), ("node", ())))
    for version in builder.versions:
        kubeadm = builder.directory / f"kubernetes/{version}/{host_arch}/kubeadm"
        kubeadm.chmod(0o755)
        for reference in etcd.with_intermediate(builder.image_references(version, str(kubeadm))):
            _role, versions = images.get(reference, ("", ()))
            images[reference] = (image_role(reference), (*versions, version))
    return images
