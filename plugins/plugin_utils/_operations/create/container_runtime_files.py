# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The container runtimes' configuration files."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from ansible.errors import AnsibleFilterError

from ....module_utils._host.runtime.files import SUBJECTS, config_files, leftovers
from ....module_utils._host.runtime.model import RUNTIMES, Settings, parse_version, sandbox_image


def container_runtime_files(variables: Mapping[str, Any]) -> dict[str, Any]:
    # A blank directory means the default.
    values = {name: value for name, value in variables.items() if value or not name.endswith("_dir")}
    repository, kubernetes = values.pop("image_repository"), values.pop("kubernetes_version")
    if not (repository or values["sandbox_image"]):
        raise AnsibleFilterError(
            "container_runtime: the image repository has no value, so no pod could start. Set "
            "kubeops_image_repository to your mirror, or remove its line."
        )
    values["sandbox_image"] = values["sandbox_image"] or sandbox_image(repository, kubernetes)
    values["version"] = parse_version(values["version"])
    given = _subjects(values.pop("given"))
    try:
        settings = Settings(**values)
        entries = config_files(settings, given)
    except (KeyError, TypeError, ValueError) as error:
        raise AnsibleFilterError(f"container_runtime: the configuration cannot be built: {error!r}") from error
    runtime = RUNTIMES[settings.name]
    paths = [entry["file"]["path"] for entry in entries if entry["restart"]]
    return {
        "files": [entry["file"] for entry in entries],
        "prune": leftovers(given),
        "services": [
            {"name": unit, "state": "reported", "enabled": True, "when_changed": paths} for unit in runtime.units
        ],
        "units": list(runtime.units),
        "socket": runtime.socket,
        "version": settings.version,
    }


def _subjects(variables: Iterable[str]) -> tuple[str, ...]:
    """Keyed by the last word of kubeops_registry_mirrors, kubeops_http_proxy or kubeops_registry_auth."""
    ends = [name.rsplit("_", 1)[-1] for name in variables if name.startswith(("kubeops_", "container_runtime_"))]
    return tuple(subject for subject in SUBJECTS if subject in ends)
