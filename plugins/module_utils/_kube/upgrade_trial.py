# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes the version in a static pod manifest without kubeadm: for a trial upgrade, and for etcd's patch (pure).

In a trial, a manifest differs from kubeadm's in the image tag, in a label with the previous version, and for a new
minor version in the flag --emulated-version (https://kep.k8s.io/4330). So the manifest alone is enough to roll back,
also without an API server. kubeadm upgrade commits the trial, because it generates the manifest again.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from contextlib import suppress
from typing import Any

from .._core.errors import Refusal
from .._version.version import KubeVersion
from . import static_pod

LABEL = "kubeops.io/rollback-version"
# AddFlags in staging/src/k8s.io/component-base/compatibility/registry.go. It takes major.minor only.
FLAG = "emulated-version"
FINISH = "commit it with upgrade_cluster, or roll it back with upgrade_cluster -e upgrade_cluster_mode=rollback"

_LABEL = re.compile(rf"^    {re.escape(LABEL)}: (\S+)\n", re.MULTILINE)
_LABELS = re.compile(r"^  labels:\n(?=    \S)", re.MULTILINE)
_FLAG = re.compile(rf"^ +- --{FLAG}=.*\n", re.MULTILINE)


def previous(manifest: str) -> str:
    """The version that a rollback returns to; empty if the manifest is not in a trial."""
    found = _LABEL.search(manifest)
    return found[1] if found else ""


def previous_of_pod(pod: Mapping[str, Any]) -> str:
    """The same for a mirror pod."""
    return str(pod["metadata"].get("labels", {}).get(LABEL, ""))


def committed(manifest: str) -> str:
    """The version of the cluster's stored objects, which a trial does not change."""
    return previous(manifest) or static_pod.parse(manifest).version


def versions(manifest: str) -> dict[str, str]:
    """The image tag and the previous version, as plain data."""
    return {"version": static_pod.parse(manifest).version, "previous": previous(manifest)}


def with_tag(manifest: str, tag: str) -> str:
    """The manifest with another tag of the same image. Raises Refusal if the image has no tag, or has a digest."""
    pod = static_pod.parse(manifest)
    if "@" in pod.image or not pod.version:
        raise Refusal(
            f"the static pod's image cannot be changed to {tag}, because it is not selected by a tag",
            f"the image is {pod.image or 'missing'}",
            "remove the kubeadm patch that sets this image, and run create_cluster first",
            rule="upgrade.image_digest",
        )
    return manifest.replace(pod.image, f"{pod.image.removesuffix(pod.version)}{tag}")


def _command(component: str) -> re.Pattern[str]:
    return re.compile(rf"^( +- ){component}\n", re.MULTILINE)


def is_editable(manifest: str, component: str) -> bool:
    """Whether the lines after which a trial inserts its own are formatted as kubeadm writes them."""
    return bool(_LABELS.search(manifest) and _command(component).search(manifest))


def started(manifest: str, component: str, target: str) -> str:
    """The manifest for a trial of the target version; unchanged if it has that version. Raises Refusal."""
    pod = static_pod.parse(manifest)
    if pod.version == target:
        return manifest
    old, new = KubeVersion.parse(pod.version), KubeVersion.parse(target)
    problems = {
        f"it is in a trial of {pod.version}": bool(previous(manifest)),
        f"it already has the flag --{FLAG}": FLAG in pod.arguments,
        f"it has version {pod.version}": not (old < new and new.line <= old.line.plus(1)),
        "it is not formatted as kubeadm writes it": not is_editable(manifest, component),
    }
    if any(problems.values()):
        raise Refusal(
            f"the {component} manifest cannot be changed for a trial of {target}",
            "; ".join(text for text, found in problems.items() if found),
            "run plan_upgrade with the same variables, and follow its fixes",
            rule="upgrade.trial",
        )
    text = _LABELS.sub(rf"\g<0>    {LABEL}: {pod.version}\n", with_tag(manifest, target), count=1)
    return _command(component).sub(rf"\g<0>\g<1>--{FLAG}={old.line}\n", text, count=1) if old.line < new.line else text


def rolled_back(manifest: str) -> str:
    """The manifest as it was before the trial; unchanged if it is not in one."""
    version = previous(manifest)
    return with_tag(_FLAG.sub("", _LABEL.sub("", manifest)), version) if version else manifest


def in_progress(live: Mapping[str, str | None]) -> tuple[str, str]:
    """The previous and the target version of a node's trial, from manifests that may be damaged; empty without one."""
    found = []
    for text in (live.get(name) or "" for name in static_pod.KUBERNETES):
        old, new = previous(text), static_pod.parse(text).version
        with suppress(ValueError):
            if KubeVersion.parse(old) < KubeVersion.parse(new):
                found.append((old, new))
    return max(found, key=found.count, default=("", ""))


def continued(generated: Mapping[str, str], live: Mapping[str, str | None]) -> dict[str, str]:
    """Manifests that kubeadm has generated for the previous version, as the node's trial needs them. Raises Refusal."""
    (old, new), wanted = in_progress(live), dict(generated)
    for name in static_pod.KUBERNETES if old else ():
        text = live.get(name) or ""
        pod = static_pod.parse(text)
        # An interrupted trial, rollback or commit has changed only some of the components.
        outside = pod.version in (old, new) and not previous(text) and FLAG not in pod.arguments
        wanted[name] = with_tag(wanted[name], pod.version) if outside else started(wanted[name], name, new)
    return wanted
