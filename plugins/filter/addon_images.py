# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Images of add-ons, for a bundle."""

from __future__ import annotations

DOCUMENTATION = r"""
name: addon_images
short_description: Images of the add-ons that come with this collection (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Fails for an unknown name. Skips charts, your own manifests, and add-ons that are to be removed.
options:
  _input:
    description: Add-ons, as in C(kubeops_extra_addons).
    type: list
    elements: raw
    required: true
"""

from collections.abc import Mapping, Sequence
from typing import Any, Callable

from ansible.errors import AnsibleFilterError

from ..module_utils._version.pins import pin
from ..plugin_utils._operations.create.addons import IMAGES


def addon_images(addons: Sequence[Any]) -> list[str]:
    """The images that the add-ons need."""
    listed = [addons] if isinstance(addons, str) else addons
    names = [str(addon) for addon in listed if not isinstance(addon, Mapping)]
    mappings = [addon for addon in listed if isinstance(addon, Mapping) and set(addon) <= {"name", "state"}]
    names += [addon["name"] for addon in mappings if addon.get("name") in IMAGES and addon.get("state") != "absent"]
    for name in names:
        if name not in IMAGES:
            raise AnsibleFilterError(f"{name!r} is not a known add-on. Fix: use one of {', '.join(sorted(IMAGES))}.")
    return [pin(name).image for name in names]


class FilterModule:
    """Filters of this file."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return them by name."""
        return {"addon_images": addon_images}
