# SPDX-License-Identifier: GPL-3.0-or-later
"""What tests of several packages need."""

from __future__ import annotations

import os
import shutil
from collections.abc import Callable, Iterator
from datetime import datetime, timedelta
from pathlib import Path
from typing import Any, cast

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import processes
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._pki import issue
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.x509.oid import NameOID

Authority = tuple[bytes, bytes]


class Module:
    """The one thing the runner asks of a module."""

    def get_bin_path(self, name: str, opt_dirs: list[str]) -> str | None:
        return shutil.which(name)


@pytest.fixture(scope="module", autouse=True)
def _only_child_processes() -> Iterator[None]:
    """Hide the kubelet and etcd processes of integration tests that run at the same time."""
    runs = processes._is

    def child_runs(entry: Path, name: str) -> bool:
        return runs(entry, name) and f"PPid:\t{os.getpid()}\n" in processes._read(entry / "status")

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(processes, "_is", child_runs)
        yield


@pytest.fixture
def runner() -> Runner:
    """Runs commands on the machine of the tests."""
    return Runner(cast(Any, Module()))


@pytest.fixture
def intermediate() -> Callable[[bytes, bytes, datetime], Authority]:
    """Makes certificate and key of a CA below another; the collection itself makes none such."""

    def make(ca: bytes, ca_key: bytes, now: datetime) -> Authority:
        key, signer = issue.make_key("ecdsa-p256"), serialization.load_pem_private_key(ca_key, None)
        public = serialization.load_pem_private_key(key, None).public_key()
        certificate = (
            x509.CertificateBuilder()
            .subject_name(x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, "intermediate")]))
            .issuer_name(x509.load_pem_x509_certificate(ca).subject)
            .public_key(public)
            .serial_number(x509.random_serial_number())
            .not_valid_before(now)
            .not_valid_after(now + timedelta(days=380))
            .add_extension(x509.BasicConstraints(ca=True, path_length=None), critical=True)
            .sign(signer, hashes.SHA256())  # type: ignore[arg-type]
        )
        return certificate.public_bytes(serialization.Encoding.PEM), key

    return make
