# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What is said of settings without effect, and of those that keep etcd from starting; replies of etcd 3.6.8."""

from __future__ import annotations

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.etcd_instance import settings

USAGE = """
  --quota-backend-bytes '0'
    Sets the maximum size (in bytes) that the etcd backend database may consume.
  --snapshot-count '10000'
"""


@pytest.mark.parametrize(
    ("name", "meant"),
    [
        ("ETCD_QUOTA_BACKEND_BYTES", None),
        ("GOMEMLIMIT", None),
        ("quota-backend-bytes", "ETCD_QUOTA_BACKEND_BYTES"),
        ("--quota-backend-bytes", "ETCD_QUOTA_BACKEND_BYTES"),
        ("etcd_quota_backend_bytes", "ETCD_QUOTA_BACKEND_BYTES"),
    ],
)
def test_names_of_variables(name: str, meant: str | None) -> None:
    assert [refused.fix for refused in settings.misspelled([name])] == ([f"write {meant}"] if meant else [])


def test_flags_that_etcd_is_asked_about() -> None:
    given = {"ETCD_QUOTA_BACKEND_BYTES": 8589934592, "GOMEMLIMIT": "4GiB", "ETCD_UNSUPPORTED_ARCH": "arm"}
    assert settings.flags(given) == ["--quota-backend-bytes=8589934592"]


@pytest.mark.parametrize(
    ("line", "fix"),
    [
        ("flag provided but not defined: -quota-backend-byte", "write ETCD_QUOTA_BACKEND_BYTES"),
        ("flag provided but not defined: -nothing-like-it", "see etcd --help"),
        ('invalid value "8GB" for flag -quota-backend-bytes: parse error', "see etcd --help"),
    ],
)
def test_what_etcd_does_not_take(line: str, fix: str) -> None:
    refused = settings.not_taken(f"{line}\nUsage:\n\n  etcd [flags]\n", USAGE)
    assert (refused.rule, refused.evidence, refused.fix) == ("etcd_setting", line, fix)
