# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads from a value in etcd which key the API server encrypted it with (pure).

The prefixes are those of k8s.io/apiserver/pkg/server/options/encryptionconfig/config.go.
"""

from __future__ import annotations

import re

# Stands for plain text, like the provider of that name.
IDENTITY = "identity"
# Providers whose keys are in the EncryptionConfiguration itself.
LOCAL_PROVIDERS = ("secretbox", "aescbc", "aesgcm")
_PREFIX = re.compile(rb"k8s:enc:([a-z]+):v\d+:([^:]*):")


def key_of(value: bytes) -> str:
    """The key as PROVIDER:NAME, or IDENTITY."""
    found = _PREFIX.match(value)
    return b":".join(found.groups()).decode("utf-8", "replace") if found else IDENTITY
