# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds out which key signed the service account tokens of pods, Secrets and API servers. No token leaves this file."""

from __future__ import annotations

import base64
import json
import operator
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ..._core import clock, files, mount_table
from ..._core.errors import KubeopsError
from ..._kube.api import ApiClient, object_path
from .model import SigningKey

PROJECTED = "/volumes/kubernetes.io~projected/"
LEGACY = "/api/v1/secrets?fieldSelector=type%3Dkubernetes.io%2Fservice-account-token"
LIVE_PODS = "/api/v1/pods?fieldSelector=status.phase!%3DSucceeded,status.phase!%3DFailed"
LAST_USED = "kubernetes.io/legacy-token-last-used"
# The kubelet updates a pod's volumes when it starts, and then about once a minute.
REFRESH_TIMEOUT = 180.0
# client-go reads a token file again after a minute (NewCachedFileTokenSource in transport/token_source.go).
REREAD_SECONDS = 65.0


@dataclass(frozen=True)
class LegacySecret:
    """A Secret of the type kubernetes.io/service-account-token. pods: those that mount it or have it in a variable."""

    namespace: str
    name: str
    last_used: str = ""
    pods: tuple[str, ...] = ()

    def __str__(self) -> str:
        used = [f"last used {self.last_used}"] if self.last_used else []
        used += [f"in the pods {', '.join(self.pods)}"] if self.pods else []
        return f"{self.namespace}/{self.name}" + (f" ({'; '.join(used)})" if used else "")

    @property
    def renewal(self) -> str:
        """The controller manager fills in an empty token (pkg/controller/serviceaccount/tokens_controller.go)."""
        return f"""kubectl -n {self.namespace} patch secret {self.name} -p '{{"data":{{"token":null}}}}'"""


def key_id(token: str) -> str:
    """The ID of the key that signed a token; empty if it has none, as tokens from before Kubernetes 1.16."""
    return str(_part(token, 0).get("kid", ""))


def old_in_pods(incoming: str) -> tuple[str, ...]:
    """Return the pods of this node that have a projected token from another key, as namespace/name."""
    return tuple(sorted({pod for pod, token in _projected() if key_id(token) != incoming}))


def signers() -> dict[str, int]:
    """Return the IDs of the keys that signed this node's projected tokens, each with the time of its newest token."""
    issued = ((_part(token, 1).get("iat"), key_id(token)) for __, token in _projected())
    return {key: at for at, key in sorted((at, key) for at, key in issued if key and isinstance(at, int))}


def wait_for_pods(incoming: str) -> None:
    """Wait until the kubelet has replaced every token file."""
    left = clock.watch(lambda: old_in_pods(incoming), operator.not_, REFRESH_TIMEOUT, 1.0)
    if left:
        commands = "; ".join("kubectl -n {} delete pod {}".format(*pod.split("/")) for pod in left[:10])
        raise KubeopsError(
            f"the kubelet did not replace the tokens of {len(left)} pods within {REFRESH_TIMEOUT:g} s",
            seen=", ".join(left[:10]),
            fix="it cannot if a pod is terminating, or its service account was deleted. Wait for these pods to end, "
            f"or delete them ({commands}); then run rotate_ca again to resume",
        )


def require_loaded(client: ApiClient, key: SigningKey) -> None:
    """Raise KubeopsError unless this API server accepts the keys in the node's files, and signs with the right one."""
    spec = {"audiences": ["kubeops.io/key-check"], "expirationSeconds": 600}
    issued = client.create(f"{object_path('serviceaccounts', 'default', 'kube-system')}/token", {"spec": spec})
    signing = key_id(str((issued or {}).get("status", {}).get("token", "")))
    accepted = published_keys(client) or {*key.trusted}
    if (signing, accepted) != (key.signing, {*key.trusted}):
        raise KubeopsError(
            "the API server does not use the service account keys in this node's files",
            seen=f"it signs with {signing or 'no key'}, and accepts {', '.join(sorted(accepted))}; the files have "
            f"{key.signing}, and {', '.join(sorted(key.trusted))}",
            fix="touch /etc/kubernetes/pki/sa.pub on this node, and run rotate_ca again, which then restarts it",
        )


def published_keys(client: ApiClient) -> set[str]:
    """Return the IDs of the keys that the API server accepts. It publishes none if its issuer is not an https URL."""
    published = client.send("GET", "/openid/v1/jwks", headers={"Accept": "application/jwk-set+json"})
    return {key["kid"] for key in published["keys"]} if published else set()


def old_in_secrets(client: ApiClient, key: SigningKey) -> list[LegacySecret]:
    """Return the legacy token Secrets that work now, and stop working with the old key."""
    secrets = client.items(LEGACY)
    return legacy(secrets, client.each(LIVE_PODS) if secrets else [], key)


def legacy(
    secrets: Sequence[Mapping[str, Any]], pods: Iterable[Mapping[str, Any]], key: SigningKey
) -> list[LegacySecret]:
    """Return those of the Secrets whose token an old key signed, with the pods that use them (pure)."""
    old = {*key.trusted} - {key.incoming}
    users: dict[tuple[str, str], list[str]] = {}
    for pod in pods:
        for name in set(_secret_names(pod["spec"])):
            users.setdefault((pod["metadata"]["namespace"], name), []).append(pod["metadata"]["name"])
    found = []
    for secret in secrets:
        token = base64.b64decode((secret.get("data") or {}).get("token", "")).decode("ascii", "replace")
        if token and old and key_id(token) in {*old, ""}:
            metadata = secret["metadata"]
            where = (metadata["namespace"], metadata["name"])
            last_used = (metadata.get("labels") or {}).get(LAST_USED, "")
            found.append(LegacySecret(*where, last_used, tuple(users.get(where, ()))))
    return found


def _secret_names(spec: Mapping[str, Any]) -> Iterator[str]:
    for volume in spec.get("volumes") or []:
        yield volume.get("secret", {}).get("secretName", "")
        yield from (
            source.get("secret", {}).get("name", "") for source in volume.get("projected", {}).get("sources") or []
        )
    for container in (*spec.get("initContainers", ()), *spec["containers"]):
        yield from (source.get("secretRef", {}).get("name", "") for source in container.get("envFrom", ()))
        yield from (
            variable.get("valueFrom", {}).get("secretKeyRef", {}).get("name", "")
            for variable in container.get("env", ())
        )


def _projected() -> Iterator[tuple[str, str]]:
    """Each pod of this node with each of its tokens."""
    # Mounts show the kubelet's directory wherever it is, and leave out what deleted pods left on the disk.
    return (found for mount in mount_table.read() if PROJECTED in mount.point for found in _in_volume(mount.point))


def _in_volume(volume: str) -> Iterator[tuple[str, str]]:
    """Only a token that is bound to this pod is the kubelet's; others come from Secrets."""
    uid = Path(volume.partition(PROJECTED)[0]).name
    for token in _texts(Path(volume)):
        claims = _part(token, 1).get("kubernetes.io")
        pod = claims.get("pod") if isinstance(claims, dict) else None
        if isinstance(claims, dict) and isinstance(pod, dict) and pod.get("uid") == uid:
            yield f"{claims.get('namespace')}/{pod.get('name')}", token


def _texts(volume: Path) -> list[str]:
    """The kubelet replaces the directory behind ..data for each update, so read again if that happened meanwhile."""
    while True:
        current = (volume / "..data").resolve()
        with suppress(FileNotFoundError):
            texts = [files.read_text(str(path)) or "" for path in current.rglob("*") if path.is_file()]
            if (volume / "..data").resolve() == current:
                return texts


def _part(token: str, index: int) -> dict[str, Any]:
    """The header or the claims of a JWT; empty for any other text."""
    try:
        found = json.loads(base64.urlsafe_b64decode(token.split(".")[index] + "=="))
    except (IndexError, ValueError):
        return {}
    return found if isinstance(found, dict) else {}
