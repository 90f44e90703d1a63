# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The EncryptionConfiguration for encryption at rest.

https://kubernetes.io/docs/tasks/administer-cluster/encrypt-data/ The API server encrypts with the first key, and
decrypts with any. _operations/encryption changes the keys of a live cluster.
"""

from __future__ import annotations

import base64
import json
import secrets
from collections.abc import Mapping, Sequence
from datetime import datetime
from itertools import groupby
from pathlib import Path
from typing import Any

from .._core import clock, files, paths, simple_yaml
from .._core.errors import KubeopsError, Refusal
from .._etcd.envelope import IDENTITY, LOCAL_PROVIDERS
from .._kube.static_pod import StaticPod

FLAG = "encryption-provider-config"
KEY_BYTES = 32
# A key's name has the time of its creation. The random end keeps the names of different clusters apart.
NAMED = "secretbox:key-%Y%m%dT%H%M%SZ"
# Audits look for the provider in the line after "providers:", as rule 1.2.28 in cfg/cis-1.12/master.yaml of kube-bench.
FOR_AUDITS = """\
# The API server reads JSON and YAML alike. Tools for the CIS benchmark read only YAML.
apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
  - resources: [secrets]
    providers:
"""

# Secrets in base64, by PROVIDER:NAME, in the order of the file. IDENTITY has an empty one.
Keys = Mapping[str, str]


def new_key(now: datetime) -> tuple[str, str]:
    """The name and the secret of a random key."""
    return f"{now:{NAMED}}-{secrets.token_hex(2)}", base64.b64encode(secrets.token_bytes(KEY_BYTES)).decode("ascii")


def ensure(path: str, *, audited: bool = False) -> bool:
    """Create the file with a random key if it is missing. Returns whether it was created."""
    if files.read_bytes(path) is not None:
        return False
    name, secret = new_key(clock.now())
    _write(path, render({name: secret, IDENTITY: ""}, audited=audited))
    return True


def install(path: str, content: str) -> bool:
    """Install the copy of another control plane. Returns whether the file changed."""
    if files.read_text(path) == content:
        return False
    if not content:
        raise KubeopsError(
            "the cluster has no encryption configuration to copy to this node",
            seen=f"{path} is missing on the control plane that issued the join credentials",
            fix="run encrypt_secrets while the new control plane node is not in the inventory, then add the node",
        )
    _write(path, content)
    return True


def render(keys: Keys, *, audited: bool = False) -> str:
    """Return the EncryptionConfiguration for Secrets (pure). audited: as YAML instead of JSON."""
    providers = [
        (provider, [{"name": name.partition(":")[2], "secret": keys[name]} for name in names])
        for provider, names in groupby(keys, lambda name: name.partition(":")[0])
    ]
    if audited:
        return FOR_AUDITS + "".join(_as_yaml(*provider) for provider in providers)
    listed = [{provider: {} if provider == IDENTITY else {"keys": own}} for provider, own in providers]
    document = {
        "apiVersion": "apiserver.config.k8s.io/v1",
        "kind": "EncryptionConfiguration",
        "resources": [{"resources": ["secrets"], "providers": listed}],
    }
    return json.dumps(document, indent=2, sort_keys=True) + "\n"


def _as_yaml(provider: str, keys: Sequence[Mapping[str, str]]) -> str:
    if provider == IDENTITY:
        return "      - identity: {}\n"
    return f"      - {provider}:\n          keys:\n" + "".join(f"            - {json.dumps(key)}\n" for key in keys)


def parse(text: str) -> dict[str, str]:
    """Return the keys of a file that render can reproduce (pure). Raises ValueError, without secrets, for others."""
    try:
        document: Any = simple_yaml.parse(text.lstrip("\ufeff"))
        if [entry["resources"] for entry in document["resources"]] != [["secrets"]]:
            raise ValueError("it encrypts other resources than Secrets")
        found = [key for provider in document["resources"][0]["providers"] for key in _keys(provider)]
    except (LookupError, TypeError, AttributeError) as error:
        raise ValueError("it is not an EncryptionConfiguration") from error
    if not found or len(dict(found)) != len(found):
        raise ValueError("it has two keys with the same name" if found else "it has no providers")
    return dict(found)


def _keys(entry: Mapping[str, Any]) -> list[tuple[str, str]]:
    (provider,) = entry
    if provider == IDENTITY:
        return [(IDENTITY, "")]
    if provider not in LOCAL_PROVIDERS:
        raise ValueError(f"it uses the provider {provider}")
    if any(":" in key["name"] for key in entry[provider]["keys"]):
        raise ValueError("the name of a key contains a colon")
    return [(f"{provider}:{key['name']}", str(key["secret"])) for key in entry[provider]["keys"]]


def readable(apiserver: StaticPod) -> list[str] | None:
    """The names of the keys that this API server has when it starts; None if that is unknown."""
    path = apiserver.argument(FLAG)
    if not path:
        return [IDENTITY] if apiserver.arguments else None
    try:
        return list(parse(files.read_text(path) or ""))
    except (ValueError, OSError):
        return None  # externally managed


def _write(path: str, content: str) -> None:
    Path(path).parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    files.write_atomic(path, content, mode=0o600, backup=True)


def require(path: str) -> None:
    """Raise Refusal if the file is missing: it is created with the cluster, or by encrypt_secrets."""
    if files.read_bytes(path) is None:
        raise Refusal(
            "kubeops_encryption_at_rest is enabled, but this existing control plane has no EncryptionConfiguration",
            seen=f"{path} is missing",
            fix="run the playbook encrypt_secrets, then run again. If other control planes have the file, copy it from "
            "one of them instead. For kubeops_hardening: cis without encryption, set kubeops_encryption_at_rest to "
            "false",
            rule="encryption_file_missing",
        )


def require_inherited(apiserver: StaticPod, cluster_configuration: str) -> None:
    """Raise Refusal if kubeadm would give a joining control plane an API server that cannot decrypt (pure)."""
    if apiserver.argument(FLAG) == paths.ENCRYPTION and FLAG not in cluster_configuration:
        raise Refusal(
            "a new control plane could not read encrypted Secrets",
            seen=f"the API server has --{FLAG}, but the kubeadm-config ConfigMap does not. That is the case after an "
            "interrupted encrypt_secrets, or after restoring a snapshot from before it",
            fix="run the playbook encrypt_secrets with the existing control planes, then run again",
            rule="encryption_unfinished",
        )
