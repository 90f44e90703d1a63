# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Verifies the SSH signature of a plan or a bundle (ssh-keygen(1), -Y verify)."""

from __future__ import annotations

import re
import tempfile
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from ...module_utils._core import saved_text
from ...module_utils._core.errors import Refusal
from ...module_utils._core.runner import Runner
from . import allowed_signers

NAMESPACE = "kubeops-plan"
SIGN = f"have the plan file signed with: ssh-keygen -Y sign -n {NAMESPACE} -f PRIVATE_KEY PLAN_FILE"
TIMEOUT = 10.0


@dataclass(frozen=True)
class Purpose:
    """What is signed, in the words of the messages. variable: names the allowed signers file. sign: the fix."""

    namespace: str
    noun: str
    verb: str
    person: str
    variable: str
    rules: str
    sign: str


PLAN = Purpose(NAMESPACE, "plan", "approve", "approver", "kubeops_approvers", "approval", SIGN)


def signers(runner: Runner, content: bytes, signature: Path, approvers: Path, of: Purpose = PLAN) -> list[str]:
    """Every name that the allowed signers file has for the signing key. Refuses an unknown key and modified content."""
    text, listed = _approvers(approvers, of)
    try:
        signed = content.decode("utf-8")  # ssh-keygen gets it as UTF-8 again, so it verifies exactly these bytes
    except UnicodeDecodeError:
        raise _mismatch(of) from None
    with tempfile.TemporaryDirectory(prefix="kubeops-approval-") as directory:
        # ssh-keygen reads neither byte order marks nor carriage returns.
        copies = Path(directory, "signature"), Path(directory, "approvers")
        for copy, written in zip(copies, (_signature(signature, of), text)):
            copy.write_text(written, encoding="utf-8")
        files = ["-s", str(copies[0]), "-f", str(copies[1])]
        key = _signing_key(runner, signed, files[:2], of)
        # find-principals stops at the first line with the key. It is needed for the principals of a certificate.
        found = runner.run(["ssh-keygen", "-Y", "find-principals", *files], check=False, timeout=TIMEOUT)
        names = [
            *found.stdout.splitlines(),
            *(name for signer in listed if signer.fingerprint == key for name in signer.names),
        ]
        if not any(_verified(runner, signed, ["verify", "-I", name, *files], of) for name in names):
            raise _unknown(key, approvers, of, listed=bool(names))
    return list(dict.fromkeys(names))


def _approvers(path: Path, of: Purpose) -> tuple[str, list[allowed_signers.Signer]]:
    try:
        text = allowed_signers.clean(saved_text.read(path.read_bytes()))
        listed = allowed_signers.parse(text)
        problem = "" if listed else "it is empty, or has only comments"
    except ValueError as error:
        problem = str(error)
    if problem:
        raise Refusal(
            f"{of.variable} does not name a valid allowed signers file",
            seen=f"{path}: {problem}",
            fix=f"write one line for each {of.person}: the name, a space, and the content of the public key file",
            rule=f"{of.rules}.unknown",
        )
    return text, listed


def _signature(path: Path, of: Purpose) -> str:
    try:
        text = allowed_signers.clean(saved_text.read(path.read_bytes())).strip()
    except ValueError as error:
        problem = f"cannot be read: {error}"
    else:
        if text.startswith("-----BEGIN SSH SIGNATURE-----") and text.endswith("-----END SSH SIGNATURE-----"):
            return text + "\n"
        problem = "is not a complete SSH signature" if text else "is empty"
    raise Refusal(
        f"the {of.noun}'s signature is unreadable", f"{path} {problem}", of.sign, rule=f"{of.rules}.signature"
    )


def _signing_key(runner: Runner, signed: str, signature: Sequence[str], of: Purpose) -> str:
    """The key's fingerprint; for a certificate, that of the key in it."""
    found = re.search(r"SHA256:\S+", _verified(runner, signed, ["check-novalidate", *signature], of))
    if not found:
        raise _mismatch(of)
    return found[0]


def _mismatch(of: Purpose) -> Refusal:
    return Refusal(
        f"the signature does not match the {of.noun}",
        seen=f"the {of.noun} was modified or written again after it was signed, if only in its line endings, or was "
        f"not signed with -n {of.namespace}",
        fix=of.sign,
        rule=f"{of.rules}.signature",
    )


def _verified(runner: Runner, signed: str, arguments: Sequence[str], of: Purpose) -> str:
    """What ssh-keygen prints for a good signature, else nothing."""
    done = runner.run(["ssh-keygen", "-Y", *arguments, "-n", of.namespace], stdin=signed, check=False, timeout=TIMEOUT)
    return "" if done.rc else done.stdout


def _unknown(key: str, approvers: Path, of: Purpose, *, listed: bool) -> Refusal:
    why = f"has expired or is not allowed for the namespace {of.namespace}" if listed else "is not listed"
    return Refusal(
        f"the {of.noun} was signed with a key that may not {of.verb} {of.noun}s",
        seen=f"the key {key} {why} in {approvers}",
        fix=f"have the {of.noun} signed by one of the {of.person}s in that file",
        rule=f"{of.rules}.unknown",
    )
