# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the state of a kubelet that was started with --root-dir.

That directory may be shared, such as /data, so only the kubelet's own entries are removed. Their names are in
pkg/kubelet/config/defaults.go and pkg/kubelet/cm of Kubernetes.
"""

from __future__ import annotations

import glob
import re
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path

from ..._core import files, paths
from ..._host.systemd import environment

# Where kubeadm, the packages, Kubespray and systemd keep the kubelet's flags.
FLAG_FILES = (
    paths.KUBELET_FLAGS,
    "/etc/default/kubelet",
    "/etc/sysconfig/kubelet",
    paths.KUBESPRAY_KUBELET_FLAGS,
    "/etc/systemd/system/kubelet.service",
    "/etc/systemd/system/kubelet.service.d/*.conf",
    "/usr/lib/systemd/system/kubelet.service",
    "/usr/lib/systemd/system/kubelet.service.d/*.conf",
)
ENTRIES = (
    "pods", "plugins", "plugins_registry", "plugin-containers", "pod-resources", "device-plugins", "checkpoints",
    "image_manager", "cpu_manager_state", "memory_manager_state", "dra_manager_state", "allocated_pods_state",
    "actuated_pods_state", "graceful_node_shutdown_state",
)  # fmt: skip
# Other programs may use these names too. The kubelet has pod UIDs in them (hashes, for static pods), the directories of
# volume plugins and CSI drivers, which are domain names, and the archives of CheckpointContainer (kubelet.go).
OWN_CONTENTS = {
    "pods": re.compile(r"[0-9a-f-]{32,36}"),
    "plugins": re.compile(r"[a-z0-9.-]+\.(io|com|org|net|cloud)|.*\.csi\..*|csi\..*"),
    "checkpoints": re.compile(r"checkpoint-.+_.+-.+\.tar"),
}
_VOLUME = re.compile(r"(.+)/(?:pods/[^/]+/volumes/kubernetes\.io~|plugins/kubernetes\.io/)")


def state() -> tuple[str, ...]:
    """The kubelet's files and directories outside the default root directory."""
    found = (path for pattern in FLAG_FILES for path in sorted(glob.glob(pattern)))  # noqa: PTH207 - they are absolute
    texts = [_text(path) for path in found]
    named = (environment.flag_value([flag], "root-dir") for flag in _flags(texts))
    roots = {Path(root).resolve() for root in named if root.startswith("/")}
    others = sorted(root for root in roots if not root.is_relative_to(Path(paths.KUBELET).resolve()))
    return tuple(str(path) for root in others for name in ENTRIES for path in _own(root / name))


def _flags(texts: Sequence[str]) -> Iterator[str]:
    """Also those that are overridden, whose directory the kubelet may have used before. The unit may be gone."""
    units = [environment.unit_settings(text) for text in texts]
    shared = {name: value for text in texts for name, value in environment.assignments(text).items()}
    shared.update(environment.of_unit([setting for unit in units for setting in unit], _text))
    for text, unit in zip(texts, units):
        values = [*environment.assignments(text).values(), *environment.of_unit(unit, _text).values()]
        for command in (*values, *(value for name, value in unit if name == "ExecStart")):
            yield from environment.flags_of(environment.expand(command, shared))


def _text(path: str) -> str:
    return files.read_text(path) or ""


def _own(entry: Path) -> list[Path]:
    """The whole entry, or only the kubelet's part if it has other files too."""
    pattern = OWN_CONTENTS.get(entry.name)
    if not pattern:
        return [entry] if entry.exists() else []
    contents = sorted(entry.glob("*"))
    own = [path for path in contents if pattern.fullmatch(path.name)]
    if own and entry.is_symlink():
        return [entry]  # a reset deletes nothing through a link
    return [entry] if entry.is_dir() and own == contents else own


def behind_links(found: Iterable[str]) -> tuple[str, ...]:
    """The real paths of the kubelet's directories behind links in its state. Their volumes must be unmounted too."""
    entries = (*map(Path, found), *(Path(paths.KUBELET, name) for name in OWN_CONTENTS))
    links = (path for path in entries if path.is_symlink() and path.name in OWN_CONTENTS)
    return tuple(
        str(path) for link in links for path in link.resolve().glob("*") if OWN_CONTENTS[link.name].fullmatch(path.name)
    )


def root_of(path: str) -> str:
    """The root directory of a path that state() has returned (pure)."""
    return str(Path(path).parents[0 if Path(path).name in ENTRIES else 1])


def with_volumes(mounts: Iterable[str]) -> list[str]:
    """The root directories below which pod volumes are mounted (pure)."""
    return sorted({match[1] for match in map(_VOLUME.match, mounts) if match})
