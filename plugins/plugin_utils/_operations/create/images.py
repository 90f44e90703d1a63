# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tells `kubeadm config images pull` which images a cluster uses. Its flags can name neither etcd's nor CoreDNS's."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ....module_utils._kubeadm import config, v1beta3
from ..._run.host import Host
from . import control_plane

# kubeadm only validates it. Without an address, it would need a default route.
UNUSED_ADDRESS = "192.0.2.1"


def configuration(version: str, repository: str, socket: str, extra: Mapping[str, Any]) -> str:
    """The configuration file. extra: kubeops_kubeadm_extra.

    etcd's image is also pulled for an external etcd, because rehearsals and restores of objects run its binaries.
    """
    given = extra.get("ClusterConfiguration") or {}
    cluster = {
        "kubernetesVersion": f"v{version.removeprefix('v')}",
        "imageRepository": given.get("imageRepository") or repository,
        "etcd": {"local": _image((given.get("etcd") or {}).get("local"))},
        "dns": _image(given.get("dns")),
    }
    node = {"nodeRegistration": {"criSocket": socket}, "localAPIEndpoint": {"advertiseAddress": UNUSED_ADDRESS}}
    kinds: dict[str, Mapping[str, Any]] = {"InitConfiguration": node, "ClusterConfiguration": cluster}
    documents = ({"apiVersion": config.API_VERSION, "kind": kind, **fields} for kind, fields in kinds.items())
    return v1beta3.for_kubeadm(config.dump(documents))


def _image(section: Mapping[str, Any] | None) -> dict[str, Any]:
    return {name: value for name, value in (section or {}).items() if name in ("imageRepository", "imageTag")}


def of_new_node(host: Host) -> dict[str, str]:
    """For a control plane node that initializes or joins."""
    text = configuration(
        host["kubeops_version"],
        host.setting("kubeops_image_repository"),
        control_plane.CRI_SOCKETS[host["kubeops_container_runtime"]],
        host["kubeops_kubeadm_extra"] or {},
    )
    return {"configuration": text}
