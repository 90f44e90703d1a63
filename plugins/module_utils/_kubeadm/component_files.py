# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Files that the control plane components read, such as audit policies, for a node that joins.

kubeadm copies only certificates, and gives the joining node the same flags and volumes as the others. The inventory may
have different files by now, or none if another tool created the cluster. Directories are never copied as a whole,
because they may hold one host's keys.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from pathlib import Path, PurePosixPath
from typing import Optional

from .._core import files, paths, simple_yaml
from .._core.errors import Refusal
from .._kube import static_pod
from . import by_hand
from .by_hand import Settings
from .local_health import API_SERVER

SUFFIXES = ("-file", "-config")
# https://github.com/kubernetes/kubernetes/blob/v1.36.0/cmd/kubeadm/app/phases/controlplane/manifests.go
KUBEADMS = (
    "client-ca-file",
    "proxy-client-cert-file",
    "proxy-client-key-file",
    "requestheader-client-ca-file",
    "service-account-key-file",
    "service-account-signing-key-file",
    "tls-cert-file",
    "tls-private-key-file",
)
# kubeadm's own volumes (volumes.go in the same directory), and the kubeconfigs that it generates for each node.
_OWN_VOLUME = re.compile(r"kubeconfig|k8s-certs|flexvolume-dir|etcd-certs-\d+|ca-certs|etc-pki.*|.*ca-certificates")
_OWN_FILE = re.compile(rf"{paths.KUBERNETES}/(?:(?:super-)?admin|kubelet|scheduler|controller-manager)\.conf")
# kubeadm transfers etcd's client files itself.
_ETCD_CLIENT = ("etcd-cafile", "etcd-certfile", "etcd-keyfile")
_PER_NODE = ("tls-cert-file", "tls-private-key-file")
_LOGS = ("audit-log-path", "log-file")
MOST_BYTES = 1024 * 1024
# An AdmissionConfiguration may name further files, relative to its own directory.
ADMISSION = "admission-control-config-file"
_NAMED = re.compile(r"""^[\s\-{"]*path"?:\s*["']?([^\s"',}]+)""", re.MULTILINE)
# In any file, a value that is an absolute path, such as a webhook's kubeConfigFile.
_ABSOLUTE = re.compile(r""":\s+["']?(/[^\s"',}]+)""")

# Text by host path. A path that ends with / is a directory. None: the node needs its own copy.
Texts = dict[str, Optional[str]]


def components() -> dict[str, Settings]:
    """The flags and volumes of this node's components."""
    found = {}
    for name in static_pod.KUBERNETES:
        text = files.read_text(f"{paths.MANIFESTS}/{name}.yaml") or ""
        try:
            found[name] = by_hand.settings(simple_yaml.parse(text))  # type: ignore[arg-type]
        except (simple_yaml.NotRead, LookupError, TypeError):  # an edited manifest may use more of YAML
            found[name] = Settings(static_pod.parse(text).arguments)
    return found


def read(pods: Mapping[str, Settings]) -> Texts:
    """What these components need from the host."""
    return {path: text for name, pod in pods.items() for path, text in _of_pod(pod, name == API_SERVER).items()}


def require(texts: Texts) -> None:
    """Raise Refusal if this node lacks a file that cannot be copied."""
    missing = [path for path, text in texts.items() if text is None and not Path(path).exists()]
    if missing:
        raise Refusal(
            "the control plane components need files that this node does not have, so it has not joined",
            seen=f"missing: {', '.join(missing)}",
            fix="create them, then run again. Serving certificates, binary files and files over 1 MiB are not copied",
            rule="join.files",
        )


def install(texts: Texts) -> None:
    """Write the files that are missing."""
    for path, text in texts.items():
        if path.endswith("/"):
            Path(path).mkdir(mode=0o755, parents=True, exist_ok=True)
        elif text is not None and not Path(path).exists():
            Path(path).parent.mkdir(mode=0o755, parents=True, exist_ok=True)
            files.write_atomic(path, text, mode=0o600)


def _of_pod(pod: Settings, api_server: bool) -> Texts:
    extra = [volume for volume in pod.volumes.values() if not _OWN_VOLUME.fullmatch(volume["name"])]
    found: Texts = {f"{volume['hostPath'].rstrip('/')}/": "" for volume in extra if volume["pathType"] == "Directory"}
    due = [*(volume["mountPath"] for volume in extra), *_named(pod, api_server)]
    skipped = _values(pod, _ETCD_CLIENT)
    while due:
        path = due.pop()
        source = _on_host(pod, path)
        if source in found or path in skipped or _OWN_FILE.fullmatch(source) or not Path(source).is_file():
            continue
        if path in _values(pod, _LOGS):
            found.update({source: ""} if any(volume["mountPath"] == path for volume in extra) else {})
            continue
        found[source] = text = None if path in _values(pod, _PER_NODE) else _text(source)
        due += [name for name in _ABSOLUTE.findall(text or "") if _is_extra(pod, name)]
        if path in _values(pod, (ADMISSION,)):
            due += [str(PurePosixPath(path).parent / name) for name in _NAMED.findall(text or "")]
    return found


def _values(pod: Settings, flags: tuple[str, ...]) -> list[str]:
    return [value for flag in flags for value in pod.flags.get(flag, ())]


def _named(pod: Settings, api_server: bool) -> Iterator[str]:
    """The paths in flags. Those of the API server may also be in one of kubeadm's volumes."""
    for name, values in pod.flags.items():
        anywhere = api_server and name.endswith(SUFFIXES) and name not in KUBEADMS
        yield from (value for value in values if value.startswith("/") and (anywhere or _is_extra(pod, value)))


def _mount(pod: Settings, path: str) -> by_hand.Volume | None:
    """The volume that a path in the container is in."""
    found = [volume for volume in pod.volumes.values() if PurePosixPath(path).is_relative_to(volume["mountPath"])]
    return max(found, key=lambda volume: len(volume["mountPath"])) if found else None


def _on_host(pod: Settings, path: str) -> str:
    volume = _mount(pod, path)
    return str(volume["hostPath"] / PurePosixPath(path).relative_to(volume["mountPath"])) if volume else path


def _is_extra(pod: Settings, path: str) -> bool:
    volume = _mount(pod, path)
    if volume is None or _OWN_VOLUME.fullmatch(volume["name"]):
        return False
    return not Path(_on_host(pod, path)).resolve().is_relative_to(Path(paths.PKI).resolve())


def _text(path: str) -> str | None:
    """The file's content; None if it is binary or implausibly large."""
    try:
        return (files.read_bytes(path) or b"").decode() if Path(path).stat().st_size <= MOST_BYTES else None
    except UnicodeDecodeError:
        return None
