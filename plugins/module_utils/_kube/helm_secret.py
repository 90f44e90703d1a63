# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The Secrets in which Helm stores the revisions of a release (pure)."""

from __future__ import annotations

import base64
import gzip
import json
from collections.abc import Mapping
from typing import Any


def decoded(secret: Mapping[str, Any]) -> dict[str, Any]:
    """The revision in a Secret of type helm.sh/release.v1; see decodeRelease in Helm's pkg/storage/driver/util.go."""
    packed = base64.b64decode(base64.b64decode(secret["data"]["release"]))
    return dict(json.loads(gzip.decompress(packed) if packed.startswith(b"\x1f\x8b") else packed))
