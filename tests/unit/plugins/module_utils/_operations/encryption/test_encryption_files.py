# SPDX-License-Identifier: GPL-3.0-or-later
"""The EncryptionConfiguration, and the flag in kubeadm's files."""

from __future__ import annotations

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._core import paths
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._kube import static_pod
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import encryption
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.encryption import flag

KEYS = {"secretbox:b": "Yg==", "aescbc:no": "+/8=", "identity": "", "secretbox:1": "MQ=="}
BY_HAND = """\ufeff---\r
kind: EncryptionConfiguration\r
resources:\r
- resources:\r
  - secrets\r
  providers:\r
  - aescbc:\r
      keys:\r
      - name: key1\r
        secret: c2VjcmV0 # the first\r
  - identity: {}\r
"""
MANIFEST = """\
spec:
  containers:
  - command:
    - kube-apiserver
    - --secure-port=6443
    volumeMounts:
    - mountPath: /etc/ssl/certs
      name: ca-certs
  volumes:
  - hostPath:
      path: /etc/ssl/certs
    name: ca-certs
"""
REST = 'apiVersion: kubeadm.k8s.io/v1beta4\nscheduler:\n  extraArgs:\n  - name: v\n    value: "2"\n'


@pytest.mark.parametrize("audited", [False, True])
def test_keys_keep_their_order(audited: bool) -> None:
    assert list(encryption.parse(encryption.render(KEYS, audited=audited)).items()) == list(KEYS.items())


def test_a_file_that_somebody_typed() -> None:
    assert encryption.parse(BY_HAND) == {"aescbc:key1": "c2VjcmV0", "identity": ""}


@pytest.mark.parametrize(
    ("old", "new", "words"),
    [
        ("  - secrets", "  - secrets\r\n  - configmaps", "other resources"),
        ("aescbc", "kms", "provider kms"),
        ("  - identity: {}", "      - {name: key1, secret: c2VjcmV0}", "same name"),
        ("secret: ", "secrte: ", "not an EncryptionConfiguration"),
    ],
)
def test_files_that_would_lose_something_are_not_read(old: str, new: str, words: str) -> None:
    with pytest.raises(ValueError, match=words) as error:
        encryption.parse(BY_HAND.replace(old, new))
    assert "c2VjcmV0" not in str(error.value)


def test_the_manifest_gets_flag_and_volume() -> None:
    edited = flag.in_manifest(MANIFEST)
    assert static_pod.parse(edited).argument(encryption.FLAG) == paths.ENCRYPTION
    assert [volume["name"] for volume in yaml.safe_load(edited)["spec"]["volumes"]] == ["kubeops", "ca-certs"]
    mounted = "".join(line for line in edited.splitlines(keepends=True) if encryption.FLAG not in line)
    assert flag.in_manifest(mounted) == edited
    with pytest.raises(Refusal, match="cannot be added"):
        flag.in_manifest(yaml.safe_dump(yaml.safe_load(MANIFEST), indent=4))


@pytest.mark.parametrize(
    ("section", "names"),
    [
        ("", [encryption.FLAG]),
        ("apiServer: {}\n", [encryption.FLAG]),
        ("apiServer:\n  certSANs:\n  - a\n", [encryption.FLAG]),
        (
            "apiServer:\n  extraArgs:\n  - name: audit\n    value: a\n      b\n  - name: v\n    value: c\n",
            ["audit", encryption.FLAG, "v"],
        ),
    ],
)
def test_the_cluster_configuration_gets_them_in_kubeadms_order(section: str, names: list[str]) -> None:
    edited = flag.in_cluster_configuration(section + REST)
    own = yaml.safe_load(edited)["apiServer"]
    assert ([one["name"] for one in own["extraArgs"]], list(own)) == (names, sorted(own))
    assert own["extraVolumes"][0]["mountPath"] == paths.API_SERVER_FILES and edited.endswith(REST)
    assert (flag.configured(section + REST), flag.configured(edited)) == ("", paths.ENCRYPTION)


@pytest.mark.parametrize(
    ("section", "names"),
    [
        ("", [encryption.FLAG]),
        ("apiServer:\n  timeoutForControlPlane: 4m0s\n", [encryption.FLAG]),
        (
            'apiServer:\n  extraArgs:\n    audit: a\n      b\n    v: "2"\n  timeoutForControlPlane: 4m0s\n',
            ["audit", encryption.FLAG, "v"],
        ),
    ],
)
def test_v1beta3_gets_the_flag_in_a_mapping(section: str, names: list[str]) -> None:
    edited = flag.in_cluster_configuration(f"{section}apiVersion: kubeadm.k8s.io/v1beta3\n")
    own = yaml.safe_load(edited)["apiServer"]
    assert (list(own["extraArgs"]), list(own)) == (names, sorted(own))
    assert own["extraArgs"][encryption.FLAG] == flag.configured(edited) == paths.ENCRYPTION
    assert own["extraVolumes"][0]["mountPath"] == paths.API_SERVER_FILES
    encryption.require_inherited(static_pod.parse(flag.in_manifest(MANIFEST)), edited)


def test_no_control_plane_joins_without_the_flag() -> None:
    encrypting = static_pod.parse(flag.in_manifest(MANIFEST))
    encryption.require_inherited(static_pod.parse(MANIFEST), REST)
    encryption.require_inherited(encrypting, flag.in_cluster_configuration(REST))
    with pytest.raises(Refusal, match="encrypt_secrets"):
        encryption.require_inherited(encrypting, REST)
