# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""With manage_etc_hosts, cloud-init renders /etc/hosts from a template at every boot (cc_update_etc_hosts.py)."""

from __future__ import annotations

import os
import re
from pathlib import Path

TEMPLATES = {family: f"/etc/cloud/templates/hosts.{family}.tmpl" for family in ("debian", "redhat")}
# The stock templates name the setting in a comment. With a custom one, only the configuration shows it.
SOURCES = (
    "etc/hosts",
    "etc/cloud/cloud.cfg",
    "etc/cloud/cloud.cfg.d/*.cfg",
    "var/lib/cloud/instance/*cloud-config.txt",
)
_ENABLED = re.compile(rb"(^manage_etc_hosts:|'manage_etc_hosts' as) *['\"]?(true|yes|template)", re.I | re.M)


def hosts_template(root: Path = Path("/")) -> str:
    """The path of the template; empty if cloud-init leaves /etc/hosts alone."""
    template = TEMPLATES["debian" if (root / "etc/debian_version").exists() else "redhat"]
    if not (root / template.lstrip("/")).is_file():
        return ""
    readable = (path for pattern in SOURCES for path in root.glob(pattern) if os.access(path, os.R_OK))
    return template if any(_ENABLED.search(path.read_bytes()) for path in readable) else ""
