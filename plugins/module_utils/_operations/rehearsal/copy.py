# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Copies a control plane: its binaries, their flags, the files that they read, and the etcd data."""

from __future__ import annotations

import json
import re
import shutil
import stat
from collections.abc import Mapping, Sequence
from contextlib import ExitStack
from dataclasses import asdict, dataclass, field, replace
from pathlib import Path
from typing import Any

from ..._core import files, paths
from ..._core.errors import KubeopsError, Refusal
from ..._core.finding import Finding
from ..._core.runner import Runner
from ..._etcd import snapshot, snapshot_store, temporary_etcd
from ..._etcd.gateway import Gateway
from ..._etcd.programs import ETCDCTL, RESTORER, Source, static_pod_image
from ..._kube import kubeconfig, static_pod
from ..._kube.api import admin
from ..._kubeadm import disk_eviction, generate
from . import place, pod, stored, upgrade

API_SERVER, ETCD = "kube-apiserver", "etcd"
# An image has one or both of the binaries that restore.
PROGRAMS = {ETCD: (ETCD, RESTORER, ETCDCTL), API_SERVER: (API_SERVER,)}
SETTINGS, SNAPSHOT, IDENTITY, CA = "copy.json", "snapshot.db", "identity.pem", "ca.crt"
ENCRYPTION, ENCRYPTION_FLAG = "encryption", "encryption-provider-config"
# Disk space for the binaries and the distribution's CA certificates.
ROOM = 512 * 1024 * 1024
MOST_BYTES = 64 * 1024 * 1024
HOSTS = "/etc/hosts"
# The cluster's quota may be above etcd's default. A negative one disables it (NewBackendQuota in etcd's quota.go).
NO_QUOTA = "--quota-backend-bytes=-1"
# An external etcd's flags and keys are on its own hosts, so the copy uses these flags.
PLAIN_URL = "http://127.0.0.1:2379"
PLAIN_ETCD = (
    "--name=copy", "--data-dir=/var/lib/etcd", f"--listen-client-urls={PLAIN_URL}",
    f"--advertise-client-urls={PLAIN_URL}", "--listen-peer-urls=http://127.0.0.1:2380",
    "--initial-advertise-peer-urls=http://127.0.0.1:2380", "--initial-cluster=copy=http://127.0.0.1:2380", NO_QUOTA,
)  # fmt: skip
# A dynamically linked binary names its loader within this many bytes.
ELF_HEADERS = 8192
_LOADER = re.compile(rb"/lib(?:64)?/ld[\w.-]+")
_KMS = re.compile(r"""^[\s\-{"]*kms"?\s*:""", re.MULTILINE)


@dataclass(frozen=True)
class Request:
    """What to copy.

    Attributes:
        version: Kubernetes version with a leading v; empty means the running version.
        kubeadm: that version's kubeadm binary, which generates the flags as an upgrade would.
        patches: directory with kubeadm patches; empty for none.
        data: whether to copy the etcd data too.
    """

    directory: str
    version: str = ""
    kubeadm: str = "kubeadm"
    patches: str = ""
    data: bool = True


@dataclass(frozen=True)
class Copy:
    """The description of a copy.

    Attributes:
        version, etcd_version: versions of its binaries.
        etcd, api_server: their flags. addresses: the host addresses that they listen on.
        url: the API server's URL. etcd_url: etcd's URL; with https, the API server's certificates are used.
        keys: revision, count and hash of the keys at the time of the copy; empty without data.
        kinds: the kinds that the live API server served.
        findings: problems found before anything is started.
    """

    version: str
    etcd_version: str
    etcd: Sequence[str]
    api_server: Sequence[str]
    addresses: Sequence[str]
    url: str
    etcd_url: str
    keys: Mapping[str, int] = field(default_factory=dict)
    kinds: Sequence[str] = ()
    findings: Sequence[Finding] = ()

    @classmethod
    def load(cls, directory: Path) -> Copy:
        """Load what save() wrote."""
        text = files.read_text(str(directory / SETTINGS))
        if text is None:
            raise KubeopsError(
                f"there is no copy of a control plane in {directory}", fix="create one with state=present"
            )
        read = json.loads(text)
        found = [Finding(**{**finding, "hosts": tuple(finding["hosts"])}) for finding in read.pop("findings")]
        return cls(**read, findings=found)

    def opening(self, encryption_file: str, directory: Path) -> Copy:
        """Return the copy with another EncryptionConfiguration; unchanged if encryption_file is empty."""
        if not encryption_file:
            return self
        # The API server's error would quote the whole file: missingKindErr in apimachinery's pkg/runtime/error.go.
        if not _is_encryption_configuration(files.read_text(encryption_file) or ""):
            raise Refusal(
                "kubeops_encryption_config is not an EncryptionConfiguration",
                "the file has no apiVersion, or not that kind",
                f"use the whole file that the API server's flag --{ENCRYPTION_FLAG} named",
            )
        files.copy(encryption_file, directory / API_SERVER / ENCRYPTION)
        flags = pod.without(self.api_server, ENCRYPTION_FLAG)
        return replace(self, api_server=(*flags, f"--{ENCRYPTION_FLAG}=/{ENCRYPTION}"))

    def save(self, directory: Path) -> None:
        """Save this description in the copy's directory."""
        files.write_atomic(str(directory / SETTINGS), json.dumps(asdict(self), indent=2), mode=0o600)


def _is_encryption_configuration(text: str) -> bool:
    """Whether YAML or JSON has that kind and an apiVersion. Null bytes come from UTF-16."""
    compact = re.sub(r"(?m)^#.*|[\s\"']", "", text.replace("\0", ""))
    return "kind:EncryptionConfig" in compact and "apiVersion:" in compact


def make(request: Request, runner: Runner) -> Copy:
    """Copy this control plane without affecting it."""
    live = static_pod.parse(files.read_text(f"{paths.MANIFESTS}/{API_SERVER}.yaml") or "")
    with admin() as api, place.new(runner, request.directory) as directory:
        require_room(str(directory), 0)
        kinds = stored.names(stored.served(api))
        containers = {name: pod.read(text) for name, text in _manifests(request, runner, live).items()}
        images = {name: container.image for name, container in containers.items()}
        external = ETCD not in containers
        if external:
            images[ETCD] = etcd_image(runner, request.kubeadm, images[API_SERVER])
            containers[ETCD] = pod.Container(images[ETCD], PLAIN_ETCD)
        for name, container in containers.items():
            copy_files(container, directory / name)
            copy_programs(runner, container.image, name, directory / name / "bin")
        _refuse_kms(containers[API_SERVER], directory / API_SERVER)
        _copy_identity(directory)
        flags = containers[API_SERVER].flags
        if external:
            for name in ("etcd-servers", "etcd-cafile", "etcd-certfile", "etcd-keyfile"):
                flags = pod.without(flags, name)
            flags = (*flags, f"--etcd-servers={PLAIN_URL}")
        copy = Copy(
            version=_version(images[API_SERVER]),
            etcd_version=_version(images[ETCD]).partition("-")[0],
            etcd=containers[ETCD].flags,
            api_server=flags,
            addresses=pod.addresses(list(containers.values())),
            url=static_pod.local_url(live),
            etcd_url=pod.value(flags, "etcd-servers").partition(",")[0],
            kinds=kinds,
            **(_copy_data(runner, live, directory, images, external=external) if request.data else {}),
        )
        copy.save(directory)
        return copy


def _manifests(request: Request, runner: Runner, live: static_pod.StaticPod) -> dict[str, str]:
    """Return the manifests that an upgrade would generate, or the current ones if no version is requested."""
    if request.version:
        texts = generate.from_cluster(runner, request.kubeadm, request.version, live, request.patches)
    else:
        texts = {name: files.read_text(f"{paths.MANIFESTS}/{name}.yaml") or "" for name in PROGRAMS}
    return {name: texts[name] for name in PROGRAMS if texts.get(name)}


def etcd_image(runner: Runner, kubeadm: str, api_server: str) -> str:
    """The etcd that kubeadm would run beside an API server of this image."""
    repository, version = api_server.rpartition("/")[0], _version(api_server)
    argv = [kubeadm, "config", "images", "list", f"--kubernetes-version={version}", f"--image-repository={repository}"]
    return next(line for line in runner.run(argv, timeout=60).stdout.split() if "/etcd:" in line)


def _version(image: str) -> str:
    return static_pod.StaticPod(image).version


def copy_programs(runner: Runner, image: str, name: str, target: Path) -> None:
    """Extract a component's binaries from its image."""
    target.mkdir(parents=True)
    Source(runner).from_image(image, [name], str(target))
    _copy_libraries(runner, target / name, target.parent)
    if name == ETCD:
        _copy_restorer(runner, image, target)


def _copy_restorer(runner: Runner, image: str, target: Path) -> None:
    """If an upgrade's image cannot restore, use what the running etcd would: the data comes from that version."""
    with ExitStack() as held:
        try:
            found = held.enter_context(Source(runner, image=image).located([RESTORER]))
        except KubeopsError:
            if static_pod_image() in ("", image):
                raise
            found = held.enter_context(Source(runner).located([RESTORER]))
        shutil.copy(found[RESTORER], target)


def _copy_libraries(runner: Runner, binary: Path, root: Path) -> None:
    """Upstream's binaries are static. Other builds need this host's loader and shared libraries in their chroot."""
    with binary.open("rb") as file:
        loader = _LOADER.search(file.read(ELF_HEADERS))
    if not loader:
        return
    linked = runner.run(["ldd", str(binary)], timeout=30, check=False).stdout
    for library in (loader[0].decode(), *re.findall(r"(/\S+) \(0x", linked)):
        inside = Path(f"{root}{library}")
        if not inside.exists():
            inside.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy2(library, inside)


def copy_files(container: pod.Container, root: Path) -> None:
    """Copy the files that a component reads to their container paths under root."""
    for inside, outside in {HOSTS: HOSTS, **container.copied()}.items():
        source, target = Path(outside), Path(f"{root}{inside}")
        if not source.exists():
            continue
        _refuse_large(source)
        target.parent.mkdir(parents=True, exist_ok=True)
        if source.is_dir():
            shutil.copytree(source, target, symlinks=True, ignore=_special, dirs_exist_ok=True)
        elif source.is_file():
            files.copy(source, target)


def _special(directory: str, names: list[str]) -> list[str]:
    """Sockets, pipes and devices."""
    modes = {name: Path(directory, name).lstat().st_mode for name in names}
    return [
        name for name, mode in modes.items() if not (stat.S_ISREG(mode) or stat.S_ISDIR(mode) or stat.S_ISLNK(mode))
    ]


def _refuse_large(source: Path) -> None:
    size = sum(path.lstat().st_size for path in source.rglob("*") if path.is_file())
    if size > MOST_BYTES:
        raise Refusal(
            f"the control plane volume {source} is too large to be copied",
            seen=f"{size // 2**20} MiB; the limit is {MOST_BYTES // 2**20} MiB",
            fix="mount a directory that contains only the files that the component reads",
            rule="large_volume",
        )


def _refuse_kms(api_server: pod.Container, root: Path) -> None:
    path = api_server.value(ENCRYPTION_FLAG)
    if path and _KMS.search(files.read_text(f"{root}{path}") or ""):
        raise Refusal(
            "a copy of the control plane cannot read Secrets that are encrypted with a key management service (KMS)",
            seen=f"{path} configures a kms provider",
            fix="rehearse on a cluster that does not use KMS; to restore data, use restore_etcd",
            rule="kms",
        )


def _copy_identity(directory: Path) -> None:
    identity = kubeconfig.identity(files.read_text(paths.ADMIN_CONF) or "", paths.ADMIN_CONF)
    files.write_atomic(str(directory / IDENTITY), identity.pem, mode=0o600)
    shutil.copy2(paths.CA_CERT, directory / CA)


def _copy_data(
    runner: Runner, live: static_pod.StaticPod, directory: Path, images: Mapping[str, str], *, external: bool
) -> dict[str, Any]:
    """Take a snapshot from the best member; returns its key statistics and the findings about the members."""
    with snapshot_store.reachable(_gateways(live), Source(runner)) as reachable:
        gateway, chosen = snapshot_store.choose(reachable, "")
        reserve = disk_eviction.threshold(shutil.disk_usage(directory).total)
        require_room(str(directory), 2 * chosen.status.db_size + reserve)
        snapshot.save(gateway.snapshot(), str(directory / SNAPSHOT))
        contents = snapshot.pages(str(directory / SNAPSHOT), deep=False)
        keys = {"revision": contents.revision, **gateway.keys_at(contents.revision)}
        tags = {name: _version(image) for name, image in images.items()}
        return {"keys": keys, "findings": member_findings(gateway, contents.members, tags, external=external)}


def member_findings(
    gateway: Gateway, stored_members: Mapping[str, str], tags: Mapping[str, str], *, external: bool
) -> list[Finding]:
    """Return the findings against an upgrade to these image tags. stored_members: from the database, by ID."""
    members = gateway.members()
    versions = {status.member.name: status.version for status in gateway.statuses(members)}
    return [
        *upgrade.etcd_findings(versions, tags[ETCD], tags[API_SERVER], external=external),
        *upgrade.returning({member.id: member.name for member in members}, stored_members),
    ]


def _gateways(live: static_pod.StaticPod) -> list[Gateway]:
    """Return the etcd endpoints, with the API server's client certificates."""
    identity = [live.argument(f"etcd-{name}") for name in ("cafile", "certfile", "keyfile")]
    return [Gateway(url, *identity) for url in live.argument("etcd-servers").split(",")]


def require_room(directory: str, size: int) -> None:
    """Refuse before anything is written, because the disk may be shared with the live etcd."""
    free, needed = shutil.disk_usage(directory).free, size + ROOM + temporary_etcd.RESERVE
    if free < needed:
        raise Refusal(
            "not enough disk space for the temporary control plane",
            seen=f"{free // 2**20} MiB are free in {directory}, {needed // 2**20} are needed",
            fix="free up space there, or choose another host",
            rule="no_room",
        )
