# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Graceful node shutdown: which clusters get it, and how long logind waits for the kubelet."""

from __future__ import annotations

import math
import re
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

from ....module_utils._core import paths
from ....module_utils._host.files.model import MARKER
from ....module_utils._kubeadm import overlay
from ....module_utils._kubeadm.graceful_shutdown import DEFAULTS
from ..._rules.inventory.kubelet_fields import shutdown_seconds
from ..._run import observed
from ..._run.host import Host, unique
from .patch_files import patch_files
from .protection import is_new_cluster, of_kubelets

KIND = "KubeletConfiguration"
# The kubelet exits if the defaults are mixed with these: see SHUTDOWN_FIELDS in _windows/kubelet.py.
OWN_SETTINGS = re.compile(r"shutdownGracePeriod|(GracefulNodeShutdown|AllBeta)\W+(false|no|off|0)", re.IGNORECASE)
OF_NODE = (
    "kubeops_node_kubelet_config",
    *(f"{role}_kubelet_extra_args" for role in ("kubeops", "control_plane", "worker")),
)
PATCHES = "kubeops_patches"
# The limit for periods that a patch sets. A shutdown continues as soon as the pods have stopped.
PATCHED_SECONDS = 3600


def for_kubelets(host: Host) -> dict[str, str]:
    """The defaults, for a new cluster and for one that has them, unless the inventory has its own settings."""
    names = ("kubeops_kubelet_config", "kubeops_kubeadm_extra", "kubeops_feature_gates")
    if OWN_SETTINGS.search(str([*map(host.setting, names)])):
        return {}
    return dict(DEFAULTS) if _has_defaults(host) or (is_new_cluster(host) and not _set_for_a_node(host)) else {}


def logind_files(host: Host) -> list[dict[str, str]]:
    """The drop-in that raises logind's limit.

    The kubelet writes 99-kubelet.conf, but the 30 s of unattended-upgrades-logind-maxdelay.conf are read after that.
    The kubelet then gives up graceful shutdown: https://github.com/kubernetes/kubernetes/issues/102818
    """
    exists = (host.node.get("automation") or {}).get("logind")
    own = (
        host.setting("kubeops_kubelet_config"),
        host.setting("kubeops_kubeadm_extra").get(KIND),
        host.get(OF_NODE[0]),
    )
    seconds = max(shutdown_seconds(overlay.read(KIND, fields or {}).fields) for fields in own)
    if any("shutdownGracePeriod" in text for text in _patches(host, [host.get(PATCHES)])):
        seconds = max(seconds, PATCHED_SECONDS)
    if not (exists or seconds or _has_defaults(host) or (is_new_cluster(host) and not host.member)):
        return []
    limit = math.ceil(max(seconds, shutdown_seconds(DEFAULTS)))
    return [{"path": paths.LOGIND, "content": f"# {MARKER}\n[Login]\nInhibitDelayMaxSec={limit}\n"}]


def _has_defaults(host: Host) -> bool:
    return bool(of_kubelets(host, "graceful_shutdown"))


def _set_for_a_node(host: Host) -> bool:
    """Whether the settings, flags or patches of any node decide about its shutdown."""
    given = [(name, host.get(name)) for name in (*OF_NODE, PATCHES)]
    for other in unique(host.group("control_plane"), host.group("workers")):
        names = observed.raw(host.hostvars, other)
        given += [(name, host.hostvars[other][name]) for name in (*OF_NODE, PATCHES) if name in names]
    texts = [str(value) for name, value in given if name in OF_NODE]
    texts += _patches(host, (value for name, value in given if name == PATCHES))
    return any(map(OWN_SETTINGS.search, texts))


def _patches(host: Host, directories: Iterable[Any]) -> Iterator[str]:
    for directory in {str(path) for path in directories if path}:
        found = [str(path) for path in Path(host.find(directory)).glob("kubeletconfiguration*") if path.is_file()]
        yield from (file["content"] for file in patch_files(found, directory))
