# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which files in a directory kubeadm treats as patches (pure).

It skips all others: see parseFilename in cmd/kubeadm/app/util/patches/patches.go of Kubernetes 1.37.
"""

from __future__ import annotations

import difflib
import re

TARGETS = (
    *("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"),
    *("kubeletconfiguration", "corednsdeployment", "kubeproxydaemonset"),
)
# The first minor with the target. An older kubeadm skips the file.
SINCE = {"kubeproxydaemonset": (1, 37)}
KINDS = ("json", "merge", "strategic")
_READ = re.compile(rf"({'|'.join(TARGETS)})([^.+\n]*)(\+(?P<kind>{'|'.join(KINDS)})?)?.*\.(json|yaml)")
_ANY_TARGET = re.compile(rf"[a-z][-a-z0-9]*(\+({'|'.join(KINDS)}))?\.(json|yaml)")
# Notepad adds .txt, which Windows then hides. Hidden files and backup copies are not meant to be patches.
_MEANT = re.compile(r"(?P<target>[^.+]+)(?P<kind>\+\w*)?.*\.(?P<ending>ya?ml|json)(\.txt)?", re.IGNORECASE)


def is_read(name: str) -> bool:
    """Whether kubeadm treats the file as a patch."""
    return bool(_READ.fullmatch(name))


def has_other_target(name: str) -> bool:
    """Whether the name has the form of a patch, and its target is neither a known one nor a misspelling of one."""
    return (
        bool(_ANY_TARGET.fullmatch(name))
        and not is_read(name)
        and name != "kustomization.yaml"
        and not _is_misspelled(re.split(r"[.+]", name)[0])
    )


def _is_misspelled(target: str) -> bool:
    """Stricter than meant(), because a new target may well resemble an old one."""
    return any(target in known for known in TARGETS) or bool(difflib.get_close_matches(target, TARGETS, cutoff=0.85))


def has_invalid_type(name: str) -> bool:
    """Whether kubeadm rejects the name, because a plus sign is not followed by a patch type."""
    found = _READ.fullmatch(name)
    return bool(found and found[3] and not found["kind"])


def looks_like_patch(name: str) -> bool:
    """Whether somebody probably expects the file to have an effect."""
    return bool(_MEANT.fullmatch(name))


def meant(name: str) -> str:
    """The name that the file should have; empty if the file is not a patch, or if no target is close."""
    found = _MEANT.fullmatch(name)
    if not found:
        return ""
    target = found["target"].lower()
    if not target.startswith(TARGETS):
        target = next(iter(difflib.get_close_matches(target, TARGETS, n=1, cutoff=0.6)), "")
    if not target:
        return ""
    kind = difflib.get_close_matches((found["kind"] or "").lower(), KINDS, n=1, cutoff=0.6)
    ending = "json" if found["ending"].lower() == "json" else "yaml"
    return f"{target}{f'+{kind[0]}' if kind else ''}.{ending}"
