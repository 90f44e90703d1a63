# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Verifies Kubernetes' binaries and images with cosign.

https://kubernetes.io/docs/tasks/administer-cluster/verify-signed-artifacts/
"""

from __future__ import annotations

import hashlib
import json
import re
import tempfile
from dataclasses import dataclass
from pathlib import Path

from ..._core import files
from ..._core.errors import KubeopsError, Refusal
from ..._core.runner import Runner
from .fetch import fetch
from .manifest import by_digest

REQUIRE, WARN, OFF = MODES = ("require", "warn", "off")
ISSUER = "https://accounts.google.com"
# Of the release process, by the kind of file.
IDENTITIES = {
    "binary": "krel-staging@k8s-releng-prod.iam.gserviceaccount.com",
    "image": "krel-trust@k8s-releng-prod.iam.gserviceaccount.com",
}
RULE = "signature"
TIMEOUT = 200.0
# cosign has no exit code for these: there is no signature, or a registry or Sigstore is unreachable. Any other error
# counts as a wrong signature.
_UNCHECKED = re.compile(r'no signatures found|(Get|Head|Post) "https?://|(GET|HEAD|POST) https?://|\b(TUF|tuf)\b')


class WrongSignature(Refusal):
    """cosign has checked a signature, and rejected it. No setting turns that into a warning."""


@dataclass(frozen=True)
class Cosign:
    """key: a public key that replaces Kubernetes' identities. Its signatures need no transparency log."""

    runner: Runner
    key: str = ""

    def signer(self, kind: str) -> str:
        """Who must have signed a binary or an image, as a bundle records it."""
        if not self.key:
            return IDENTITIES[kind]
        content = files.read_bytes(self.key)
        if not content:
            raise Refusal("kubeops_signature_key cannot be read", self.key, "set it to a cosign public key", rule=RULE)
        return f"key sha256:{hashlib.sha256(b''.join(content.split())).hexdigest()}"

    def verify_binary(self, path: str, url: str) -> None:
        """Verify a file with the signature that is published next to its URL; raises KubeopsError."""
        self._require_installed()
        with tempfile.TemporaryDirectory(prefix="kubeops-cosign-") as directory:
            options = []
            for option, suffix in (("signature", "sig"), *([] if self.key else [("certificate", "cert")])):
                Path(directory, suffix).write_bytes(fetch(f"{url}.{suffix}"))
                options.append(f"--{option}={directory}/{suffix}")
            self._run("binary", url, "verify-blob", *options, path)

    def verify_image(self, reference: str) -> str:
        """Verify an image in its registry, and return the digest that was signed; raises KubeopsError."""
        self._require_installed()
        output = self._run("image", reference, "verify", by_digest(reference))
        try:
            (digest,) = {signature["critical"]["image"]["docker-manifest-digest"] for signature in json.loads(output)}
        except (ValueError, LookupError, TypeError) as error:
            raise KubeopsError(f"cosign did not report one digest for {reference}", output[:200]) from error
        return str(digest)

    def _require_installed(self) -> None:
        if not self.runner.which("cosign"):
            raise KubeopsError("cosign is not installed", fix="install cosign 2 or newer on the controller")

    def _run(self, kind: str, name: str, *words: str) -> str:
        keyless = [f"--certificate-identity={IDENTITIES[kind]}", f"--certificate-oidc-issuer={ISSUER}"]
        trust = [f"--key={self.key}", "--insecure-ignore-tlog"] if self.key else keyless
        # With a key for the log, cosign does not download Sigstore's trust root, which it would not use.
        offline = {"SIGSTORE_REKOR_PUBLIC_KEY": self.key} if self.key else {}
        done = self.runner.run(["cosign", *words, *trust], env=offline, timeout=TIMEOUT, check=False)
        if done.rc:
            lines = done.stderr.strip().splitlines() or [f"exit code {done.rc}"]
            error = next((line for line in lines if line.startswith("Error: ")), lines[-1])
            what = f"{name} could not be verified as signed by {self.signer(kind)}"
            if _UNCHECKED.search(error):
                fix = "check that the mirror has the signatures, and that the proxy lets cosign reach sigstore.dev"
                raise KubeopsError(what, error[:500], fix)
            fix = "do not use this file: check the mirror, and kubeops_signature_key"
            raise WrongSignature(what, error[:500], fix, rule=RULE)
        return done.stdout


def judge(error: KubeopsError, mode: str) -> str:
    """Return the warning for a signature that could not be checked. Raises Refusal if it is wrong, or required."""
    if isinstance(error, WrongSignature):
        raise error
    if mode == REQUIRE:
        raise Refusal(f"kubeops_signatures is require, but {error.what}", error.seen, error.fix, rule=RULE) from error
    return f"Continuing without a verified signature, because kubeops_signatures is not require: {error}"
