# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Joins and upgrades in a cluster that hides cluster-info from anonymous clients, as Kubespray can set it up."""

from __future__ import annotations

import base64
import json
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import replace
from http import HTTPStatus
from pathlib import Path

from .._core import files, http, paths
from .._core.errors import KubeopsError
from .._kube import kubeconfig
from .._kube.api import ApiClient, admin, object_path
from . import command, config

BINDING = "kubeadm:bootstrap-signer-clusterinfo"
BINDING_PATH = object_path("rolebindings", BINDING, "kube-public", "rbac.authorization.k8s.io/v1")
# Exists from before kubeadm creates the RoleBinding until it has been deleted again.
REMOVAL_DUE = f"{paths.STATE}/remove-anonymous-access"


def is_denied(api: ApiClient) -> bool:
    """Whether token-based discovery would fail, by RBAC or by the API server's authentication settings."""
    url = api.url + object_path("configmaps", "cluster-info", "kube-public")
    status = http.request(url, ca_file=api.ca_file, timeout=api.timeout).status
    return status in (HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN)


@contextmanager
def discovery(credentials: config.Credentials, ca_certificate: str) -> Iterator[config.Credentials]:
    """Yield the credentials, with a discovery file if there is a CA certificate.

    kubeadm accepts HTTP 403 for cluster-info, but not 401, so the file has the token (ValidateConfigInfo in
    cmd/kubeadm/app/discovery/file/file.go).
    """
    if not ca_certificate:
        yield credentials
        return
    authority = base64.b64encode(ca_certificate.encode()).decode()
    cluster = {"server": f"https://{credentials.endpoint}", "certificate-authority-data": authority}
    document = kubeconfig.with_one_context("kubernetes", cluster, "discovery", {"token": credentials.token})
    with command.private_file(json.dumps(document)) as path:
        yield replace(credentials, discovery_file=path)


@contextmanager
def staying_removed() -> Iterator[None]:
    """If the cluster lacks the RoleBinding, delete it again after kubeadm upgrade apply.

    The phase that creates it cannot be skipped, because it also adds the permissions that a new version needs
    (cmd/kubeadm/app/cmd/phases/upgrade/apply/bootstraptoken.go).
    """
    with admin() as api:
        if api.get(BINDING_PATH) is None:
            Path(REMOVAL_DUE).parent.mkdir(mode=0o700, parents=True, exist_ok=True)
            files.write_atomic(REMOVAL_DUE, "", mode=0o600)
    try:
        yield
    except KubeopsError:
        with suppress(KubeopsError):  # the API server may be down; the next run finds the file
            finish_removal()
        raise
    finish_removal()


def is_removal_due() -> bool:
    """Whether an upgrade on this node may have left the RoleBinding behind."""
    return Path(REMOVAL_DUE).exists()


def finish_removal() -> None:
    """Delete the RoleBinding, if the cluster did not have it before the upgrade."""
    if is_removal_due():
        with admin() as api:
            api.delete(BINDING_PATH)
        files.remove(REMOVAL_DUE)
