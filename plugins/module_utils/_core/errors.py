# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Errors for operators: what is wrong, what was found, and what to do."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

# Default fix for a refusal without a specific one.
DEFAULT_FIX = "correct the problem above, then run again"
# The key of an error's details that is shown only with -v.
VERBOSE = "recent_log"


class KubeopsError(Exception):
    """Something is wrong and the operator has to know.

    what: one sentence fragment, without a full stop ("kubeadm init failed").
    seen: the evidence (an exit code and the last lines of stderr, a value, a path).
    fix: what to do about it.
    details: further keys for the module's result; never secrets.
    """

    def __init__(
        self,
        what: str,
        seen: str = "",
        fix: str = "",
        details: Mapping[str, Any] | None = None,
    ) -> None:
        super().__init__(what, seen, fix)
        self.what = what
        self.seen = seen
        self.fix = fix
        self.details = dict(details or {})

    def __str__(self) -> str:
        parts = [self.what]
        if self.seen:
            parts.append(f"Seen: {self.seen}")
        if self.fix:
            parts.append(f"Fix: {self.fix}")
        return " ".join(_sentence(part) for part in parts)

    @property
    def brief(self) -> str:
        """What is wrong and the evidence, as a part of another sentence."""
        return f"{self.what} ({self.seen})" if self.seen else self.what


class LastingError(KubeopsError):
    """An error that persists until the request or the server's flags change, so retrying is pointless."""


class Refusal(KubeopsError):  # noqa: N818 - a decision, not a fault
    """A rule forbids the operation, and nothing has been changed. `rule` is its ID. It always has a fix."""

    def __init__(
        self,
        what: str,
        seen: str = "",
        fix: str = "",
        details: Mapping[str, Any] | None = None,
        *,
        rule: str = "",
    ) -> None:
        super().__init__(what, seen, way_out(fix), details)
        self.rule = rule


class Unreadable(KubeopsError):  # noqa: N818 - describes the input, not a fault
    """Input that holds no usable certificate, key, request or kubeconfig.

    problem: what kind of input it is: missing, not_a_file, symlink_loop, permission_denied,
    empty, too_large, encrypted, no_certificate, no_key, malformed, unsupported,
    or not_read: a format that this collection cannot parse, although other tools may.
    """

    def __init__(self, problem: str, what: str, seen: str = "") -> None:
        super().__init__(what, seen)
        self.problem = problem


def way_out(fix: str) -> str:
    """Return the fix, or the default fix if it is empty."""
    return fix if fix.strip() else DEFAULT_FIX


def _sentence(text: str) -> str:
    text = text.strip()
    return text if text.endswith((".", "!", "?", ":")) else f"{text}."
