# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Signs a bundle's manifest with an SSH key (ssh-keygen(1), -Y sign)."""

from __future__ import annotations

import re
from pathlib import Path

from ..._core import files
from ..._core.errors import KubeopsError
from ..._core.runner import Runner
from .manifest import NAME, NAMESPACE, SIGNATURE

# A hardware key waits for a touch.
TIMEOUT = 120.0
_FINGERPRINT = re.compile(r"SHA256:\S+")


def fingerprint(runner: Runner, key: str) -> str:
    """The key's fingerprint; raises KubeopsError if the file is not a key."""
    found = _FINGERPRINT.search(runner.run(["ssh-keygen", "-l", "-f", key], check=False, timeout=TIMEOUT).stdout)
    if not found:
        raise KubeopsError("bundle_signing_key is not an SSH key", key, "set it to a key file on this machine")
    return found[0]


def signed_by(runner: Runner, bundle: Path) -> str:
    """The fingerprint of the key that signed the manifest as it is now; empty if none did."""
    argv = ["ssh-keygen", "-Y", "check-novalidate", "-n", NAMESPACE, "-s", str(bundle / SIGNATURE)]
    done = runner.run(argv, stdin=files.read_text(str(bundle / NAME)) or "", check=False, timeout=TIMEOUT)
    found = _FINGERPRINT.search(done.stdout)
    return found[0] if found and done.rc == 0 else ""


def sign(runner: Runner, bundle: Path, key: str) -> None:
    """Write the signature next to the manifest."""
    argv = ["ssh-keygen", "-Y", "sign", "-n", NAMESPACE, "-f", key]
    done = runner.run(argv, stdin=files.read_text(str(bundle / NAME)), check=False, timeout=TIMEOUT)
    if done.rc:
        raise KubeopsError(
            f"the bundle is complete, but could not be signed with {key}",
            done.stderr.strip()[-300:],
            "if the key has a passphrase, add it to ssh-agent, and set bundle_signing_key to its .pub file",
        )
    files.write_atomic(str(bundle / SIGNATURE), done.stdout)
