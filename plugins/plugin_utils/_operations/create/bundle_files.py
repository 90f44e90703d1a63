# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which files of a bundle a node needs."""

from __future__ import annotations

import json
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleActionFail
from ansible.module_utils.parsing.convert_bool import boolean

from ....module_utils._host.bundle.manifest import NAME, BundleFile, parse
from ....module_utils._host.bundle.select import Need, select
from ....module_utils._host.bundle.windows_network import programs
from ....module_utils._version.pins import Pin, pin
from ..._run.host import Host

DEFAULT_KINDS = ("binary", "tool", "cni_plugins", "image")
WINDOWS_KINDS = ("binary", "tool", "runtime")
WINDOWS_TOOLS = ("crictl", *(program.name for program in programs()))


def selected(arguments: Mapping[str, Any]) -> tuple[BundleFile, ...]:
    """Select files by the options of bundle_install; raises AnsibleActionFail if the bundle lacks any.

    With system: windows, select the files for Windows nodes. Their images come from a registry.
    """
    bundle = Path(arguments.get("bundle") or "")
    manifest = bundle / NAME
    try:
        return select(parse(manifest.read_text(encoding="utf-8")), _need(arguments))
    except OSError as error:
        raise AnsibleActionFail(
            f"The bundle cannot be read. Seen: {error}. Fix: set kubeops_bundle to a bundle directory on the "
            "controller (kubeops.cluster.build_bundle creates one), or set kubeops_package_source to repository."
        ) from error
    except ValueError as error:
        raise AnsibleActionFail(
            f"The bundle {bundle} cannot be used: {error}. Fix: rebuild it for kubeops_version "
            f"{arguments.get('kubernetes_version')!r}, or set kubeops_bundle to another bundle."
        ) from error


def manifest(bundle: str) -> dict[str, Any]:
    """The bundle's manifest; empty if it is unreadable. The steps that need the bundle report that."""
    try:
        found = json.loads(Path(bundle, NAME).read_text(encoding="utf-8"))
    except (OSError, ValueError):
        return {}
    return found if isinstance(found, dict) else {}


def image(host: Host, name: str) -> Pin:
    """A pinned image, or an earlier default if the cluster's bundle has only that."""
    current = pin(name)
    if host.get("kubeops_package_source") != "bundle":
        return current
    files = manifest(host["kubeops_bundle"]).get("files", ())
    bundled = {file.get("name") for file in files}
    repository = current.image.rpartition(":")[0]
    earlier = [Pin(tag, image=f"{repository}:{tag}", sha256=digest) for tag, digest in current.earlier.items()]
    return next((found for found in (current, *reversed(earlier)) if found.image in bundled), current)


def _need(arguments: Mapping[str, Any]) -> Need:
    version = str(arguments.get("kubernetes_version") or "")
    optional = {
        "control_plane": _is_true(arguments.get("control_plane", False)),
        "test": _is_true(arguments.get("test_images", True)),
    }
    windows = arguments.get("system") == "windows"
    runtimes = arguments.get("runtimes") or ({"containerd": ""} if windows else {})
    return Need(
        kubernetes_version=version if version.startswith("v") else f"v{version}",
        kinds=arguments.get("kinds") or (WINDOWS_KINDS if windows else DEFAULT_KINDS),
        tools=arguments.get("tools") or (WINDOWS_TOOLS if windows else ("crictl",)),
        image_roles=["node", *(role for role, wanted in optional.items() if wanted)],
        runtimes={name: str(wanted).removeprefix("v") for name, wanted in runtimes.items()},
        windows=windows,
    )


def _is_true(value: Any) -> bool:
    return bool(boolean(value, strict=True))
