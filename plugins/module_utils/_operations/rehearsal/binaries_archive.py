# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Archives a control plane's binaries, and builds a new control plane with new certificates from them elsewhere.

The archive contains no secrets, and the other host needs neither Kubernetes packages nor a container runtime.
"""

from __future__ import annotations

import json
import shutil
import tarfile
from collections.abc import Mapping, Sequence
from pathlib import Path

from ..._core import files, paths, workdir
from ..._core.runner import Runner
from ..._kube import kubeconfig, static_pod
from ..._kubeadm import config, dry_run, v1beta3
from . import copy, place, pod

# By this name, a run also removes what interrupted runs of earlier releases have left.
PREFIX = ".parcel-"
# Flags that affect how stored objects are read. The others name files, or are irrelevant without nodes.
KEPT = (
    "emulated-version", "etcd-prefix", "feature-gates", "runtime-config", "service-cluster-ip-range",
    "storage-media-type",
)  # fmt: skip
KUBEADM, FLAGS = "kubeadm", "flags.json"
# kubeadm rejects 127.0.0.1. This one exists only on the loopback interface of an isolated network namespace.
ADDRESS = "10.255.255.1"
# Otherwise an IPv6 service subnet needs an IPv6 address (validatePublicIPServiceClusterIPRangeIPFamilies in
# cmd/kube-apiserver/app/options/validation.go).
NO_ENDPOINTS = "--endpoint-reconciler-type=none"
PHASES = ("certs all", "kubeconfig super-admin", "control-plane apiserver --dry-run", "etcd local --dry-run")


def pack(runner: Runner, archive: str) -> str:
    """Write this control plane's binaries to a world-readable archive; returns their version."""
    manifests = {name: files.read_text(f"{paths.MANIFESTS}/{name}.yaml") for name in copy.PROGRAMS}
    images = {name: static_pod.parse(text).image for name, text in manifests.items() if text}
    kubeadm = runner.which(KUBEADM) or KUBEADM
    images.setdefault(copy.ETCD, copy.etcd_image(runner, kubeadm, images[copy.API_SERVER]))
    flags = pod.read(manifests[copy.API_SERVER] or "").flags
    metadata = {"images": images, "flags": [f"--{name}={value}" for name in KEPT if (value := pod.value(flags, name))]}
    with workdir.work_directory(workdir.room(), PREFIX) as work:
        for name, image in images.items():
            copy.copy_programs(runner, image, name, Path(work, name, "bin"))
        shutil.copy2(kubeadm, Path(work, KUBEADM))
        Path(work, FLAGS).write_text(json.dumps(metadata), encoding="utf-8")
        with tarfile.open(archive, "w:gz", compresslevel=1) as tar:
            tar.add(work, arcname=".")
    Path(archive).chmod(0o644)
    return static_pod.StaticPod(images[copy.API_SERVER]).version


def unpack(runner: Runner, archive: str, directory: str) -> copy.Copy:
    """Create a control plane without data from an archive."""
    with place.new(runner, directory) as room:
        copy.require_room(str(room), 0)
        with tarfile.open(archive) as tar:
            for entry in tar:
                if entry.isreg() and ".." not in entry.name:
                    tar.extract(entry, room)
        metadata = json.loads((room / FLAGS).read_text(encoding="utf-8"))
        made = create(runner, room, str(room / KUBEADM), metadata["images"], metadata["flags"])
        made.save(room)
        return made


def create(runner: Runner, room: Path, kubeadm: str, images: Mapping[str, str], flags: Sequence[str] = ()) -> copy.Copy:
    """Generate certificates and flags with kubeadm for the unpacked binaries. flags override kubeadm's."""
    version, scratch = static_pod.StaticPod(images[copy.API_SERVER]).version, room / "kubeadm-files"
    etcd_tag = static_pod.StaticPod(images[copy.ETCD]).version
    scratch.mkdir()
    settings = scratch / "kubeadm.json"
    text = config.dump(_documents(version, etcd_tag, str(scratch / "pki")))
    settings.write_text(v1beta3.for_kubeadm(text), encoding="utf-8")
    for phase in PHASES:
        where = [f"--kubeconfig-dir={scratch}"] if phase.startswith("kubeconfig") else []
        argv = [kubeadm, "init", "phase", *phase.split(), f"--config={settings}", *where]
        dry_run.run(runner, argv, str(scratch), 120)
    containers = {name: pod.read((scratch / f"{name}.yaml").read_text(encoding="utf-8")) for name in copy.PROGRAMS}
    for name, container in containers.items():
        copy.copy_files(container, room / name)
    config_file = str(scratch / "super-admin.conf")
    identity = kubeconfig.identity(files.read_text(config_file) or "", config_file)
    files.write_atomic(str(room / copy.IDENTITY), identity.pem, mode=0o600)
    shutil.copy2(scratch / "pki" / "ca.crt", room / copy.CA)
    own = containers[copy.API_SERVER].flags
    for flag in flags:
        own = pod.without(own, flag.partition("=")[0].lstrip("-"))
    return copy.Copy(
        version=version,
        etcd_version=etcd_tag.partition("-")[0],
        etcd=(*containers[copy.ETCD].flags, copy.NO_QUOTA),
        api_server=(*own, *flags, NO_ENDPOINTS),
        addresses=pod.addresses(list(containers.values())),
        url=f"https://{ADDRESS}:6443",
        etcd_url=pod.value(own, "etcd-servers"),
    )


def _documents(version: str, etcd_tag: str, pki: str) -> list[config.Document]:
    """Return the kubeadm configuration of a cluster that no node joins.

    etcd's flags depend on its tag (getEtcdCommand in cmd/kubeadm/app/phases/etcd/local.go).
    """
    node = {"name": "copy", "criSocket": f"unix://{paths.CRI_SOCKETS['containerd']}"}
    return [
        {
            "apiVersion": config.API_VERSION,
            "kind": "InitConfiguration",
            "localAPIEndpoint": {"advertiseAddress": ADDRESS},
            "nodeRegistration": node,
        },
        {
            "apiVersion": config.API_VERSION,
            "kind": "ClusterConfiguration",
            "kubernetesVersion": version,
            "certificatesDir": pki,
            "etcd": {"local": {"imageTag": etcd_tag}},
            "controlPlaneEndpoint": f"{ADDRESS}:6443",
        },
    ]
