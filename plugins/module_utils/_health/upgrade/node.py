# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads what an upgrade needs about one node. Changes nothing."""

from __future__ import annotations

import contextlib
import difflib
import functools
import pwd
from collections.abc import Callable, Collection, Mapping, Sequence
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from ..._core import clock, files, losses, paths, selinux, simple_yaml
from ..._core.errors import KubeopsError
from ..._core.runner import Runner
from ..._etcd import initial_flags, programs
from ..._host import duplicate_manifests, static_pods
from ..._kube import kubeconfig, static_pod, upgrade_trial
from ..._kubeadm import (
    by_hand,
    command,
    first_change,
    generate,
    kubelet_drain,
    kubelet_settings,
    mounted_files,
    own_etcd,
    state,
)
from ..._kubeadm.installation import environment_files
from ..._pki import check, load, policy
from ..._version.version import minor_of, numbers
from ..node_facts import disk_space, probe_node
from . import breaking
from .settings import (
    feature_gates,
    flag_names,
    flag_value,
    kubelet_gates,
    kubelet_options,
)

SECTIONS = ("binaries", "runtime", "cgroup", "disk", "services", "installation", "kubernetes")
CLIENT_CONFIGS = {
    "kube-controller-manager": f"{paths.KUBERNETES}/controller-manager.conf",
    "kube-scheduler": f"{paths.KUBERNETES}/scheduler.conf",
    "kubelet": paths.KUBELET_CONF,
}
TIMEOUT_SECONDS = 60.0
KUBEADM = "kubeadm"
ETCD = "etcd"


def probe(runner: Runner, patches: str, disk_paths: Sequence[str] = ()) -> dict[str, Any]:
    """Return the fact kubeops_upgrade.

    patches: directory of kubeadm patches, or empty. disk_paths: additional paths whose free space is measured.
    """
    seen = probe_node(runner, SECTIONS)
    kubernetes = seen.get("kubernetes") or {}
    pods = static_pods.active()
    kubelet = files.read_text(paths.KUBELET_CONFIG) or ""
    options = _kubelet_options(runner)
    wanted, kubelet_note = _kubelet_config(runner, patches, kubelet if kubernetes.get("kubelet_healthy") else "")
    used = kubelet_settings.config()
    resets = kubelet_drain.resets({paths.KUBELET_CONFIG: wanted}) if wanted and used == kubelet else ()
    lost = first_change.of_yaml(kubelet, wanted) if wanted and used == kubelet else ()
    return {
        "name": kubernetes.get("node_name", ""),
        "state": kubernetes.get("state", state.ABSENT),
        "kubelet_healthy": kubernetes.get("kubelet_healthy"),
        "api_ready": kubernetes.get("api_ready"),
        # The upgrade rewrites the kubelet configuration, so check what kubeadm would write, if the kubelet reads it.
        **_running(seen, pods, (wanted or kubelet) if used == kubelet else used, options),
        "disk": {**(seen.get("disk") or {}), **{path: disk_space(path) for path in disk_paths}},
        "etcd_data_mib": _size_mib(pods["etcd"].data_dir or paths.ETCD_DATA) if "etcd" in pods else 0,
        "etcdutl": "etcd" in pods and bool(programs.Source(runner).present([programs.RESTORER])),
        "apt": bool(runner.which("apt-get")),
        **_certificates(),
        **_drift(runner, {name: static_pod.parse(_committed(name)) for name in pods}, patches),
        "manifests": {name: upgrade_trial.versions(static_pods.active_text(name)) for name in pods},
        "scheduler_plugins": _scheduler_plugins(pods.get("kube-scheduler")),
        "selinux": selinux.enforcing() is not None,
        "subordinate_ids": _subordinate_ids(runner),
        "kubelet_drift": kubelet_diff(kubelet, wanted),
        "kubelet_losses": losses.text(loss for loss in lost if loss.protects),
        "kubelet_resets": [step.reason for step in resets],
        "kubelet_drift_note": kubelet_note,
        "installation": seen.get("installation") or {},
        "duplicate_manifests": [found.as_dict() for found in duplicate_manifests.find()],
        "unmanaged_pods": _restarted_pods() if pods else [],
    }


def _scheduler_plugins(scheduler: static_pod.StaticPod | None) -> dict[str, list[str]]:
    """By configuration file, the removed plugins that it enables."""
    path = scheduler.argument("config") if scheduler else ""
    found = breaking.removed_scheduler_plugins(files.read_text(path) or "") if path else []
    return {path: found} if found else {}


def _restarted_pods() -> list[str]:
    """The unmanaged static pods that mount a file which kubeadm upgrade renews."""
    with contextlib.suppress(KubeopsError):  # gate.nodes reports a container runtime that is down
        renewed = [path for path in mounted_files.modified() if not Path(path).stem.endswith(("ca", "sa"))]
        return [step.target for step in mounted_files.plan(replaced=renewed).steps]
    return []


def running(runner: Runner, seen: Mapping[str, Any]) -> dict[str, Any]:
    """Return the versions, flags and feature gates in use. seen: the facts binaries, runtime and cgroup."""
    return _running(seen, static_pods.active(), kubelet_settings.config(), _kubelet_options(runner))


def _running(
    seen: Mapping[str, Any], pods: Mapping[str, static_pod.StaticPod], kubelet: str, options: str
) -> dict[str, Any]:
    """kubelet: its configuration; options: its flags."""
    return {
        "binaries": {name: found["version"] for name, found in (seen.get("binaries") or {}).items()},
        "runtime": seen.get("runtime") or {},
        "cgroup": (seen.get("cgroup") or {}).get("version", 0),
        "cgroup_driver": simple_yaml.scalar(kubelet, "cgroupDriver"),
        "cgroup_v1_accepted": simple_yaml.scalar(kubelet, "failCgroupV1") == "false",
        "flags": {**{name: sorted(pod.arguments) for name, pod in pods.items()}, "kubelet": flag_names(options)},
        "gates": {
            **{name: feature_gates(pod.argument("feature-gates")) for name, pod in pods.items()},
            "kubelet": kubelet_gates([kubelet, *_drop_ins(options)], options),
        },
        "local": _local(pods.get("kube-apiserver")),
    }


def _committed(name: str) -> str:
    """The manifest without the changes of a trial, which are not drift."""
    return upgrade_trial.rolled_back(static_pods.active_text(name))


def _kubelet_options(runner: Runner) -> str:
    """The flags for the kubelet's next start. Those of the running process may be older than the files."""
    properties = "--property=ExecStart,Environment,EnvironmentFiles"
    unit = runner.run(["systemctl", "show", "kubelet", properties], timeout=TIMEOUT_SECONDS).stdout
    others = [files.read_text(path) or "" for path in environment_files(unit) if path != paths.KUBELET_FLAGS]
    return kubelet_options(files.read_text(paths.KUBELET_FLAGS) or "", [unit, *others])


def _drop_ins(options: str) -> list[str]:
    """The kubelet's drop-in configuration files, in the order in which it reads them."""
    directory = flag_value(options, "config-dir").rpartition(",")[2]
    return [files.read_text(str(path)) or "" for path in sorted(Path(directory).rglob("*.conf"))] if directory else []


def _local(apiserver: static_pod.StaticPod | None) -> list[str]:
    """Components whose kubeconfig points to this node's own API server."""
    if apiserver is None:
        return []
    own = urlsplit(static_pod.local_url(apiserver)).netloc
    servers = {name: kubeconfig.server(files.read_text(path) or "") for name, path in CLIENT_CONFIGS.items()}
    return [name for name, server in servers.items() if own and urlsplit(server).netloc == own]


def _subordinate_ids(runner: Runner) -> dict[str, int]:
    """By file, the kubelet's last ID. It uses them only if its user and getsubids exist (getKubeletMappings)."""
    try:
        owners = ("kubelet", str(pwd.getpwnam("kubelet").pw_uid))
    except KeyError:
        return {}
    read = ("/etc/subuid", "/etc/subgid") if runner.which("getsubids") else ()
    return {path: breaking.last_subordinate_id(files.read_text(path) or "", owners) for path in read}


def _size_mib(directory: str) -> int:
    total = sum(entry.stat().st_size for entry in Path(directory).rglob("*") if entry.is_file())
    return total // 1024 // 1024


def _certificates() -> dict[str, Any]:
    """The remaining validity of each certificate in seconds; certificates_note says why they could not be read."""
    if not load.HAS_CRYPTOGRAPHY:
        return {"certificates": [], "certificates_note": "the Python library cryptography is missing on the node"}
    result = check.check(check.OF_NODE, clock.now())
    rows = [
        {"name": row["name"], "path": row["path"], "verdict": row["verdict"], "seconds_left": row["seconds_left"]}
        for row in result["certificates"]
        if row["seconds_left"] is not None and not _is_self_signed(row)
    ]
    return {"certificates": rows, "certificates_note": ""}


def _is_self_signed(row: Mapping[str, Any]) -> bool:
    """A kubelet never renews the serving certificate that it has generated, and works on after its year has passed.

    The API server does not verify it: cmd/kubelet/app/server.go (InitializeTLS), pkg/kubelet/client/kubelet_client.go.
    """
    is_served = row["name"] == "kubelet-server"
    return is_served and policy.made_by_kubelet(load.certificates(files.read_bytes(row["path"]) or b""))


def _drift(runner: Runner, pods: Mapping[str, static_pod.StaticPod], patches: str) -> dict[str, Any]:
    """Diffs between each component's manifest and what kubeadm would generate.

    drift_note says why nothing was compared. drift_passes is true if a retry may succeed.
    etcd_data_moved is etcd's data directory, if kubeadm would use another.
    """
    note, passes, diffs, moved = "", False, {}, ""
    if "kube-apiserver" in pods:
        try:
            writers = kubeadms(_versions(pods), command.version(runner), functools.partial(_kept, runner))
            generate_by = functools.partial(_generated, runner, pods, patches)
            generated = [generate_by(*writer) for writer in writers]
            diffs = _manifest_diffs(generated)
            if ETCD in diffs:
                moved = own_etcd.moved_data(pods[ETCD], static_pod.parse(generated[0][ETCD]))
            if ETCD in diffs and etcd_left_behind(runner, {version for __, version in writers}, generate_by):
                del diffs[ETCD]
        except NotComparableError as error:
            note = str(error)
        except KubeopsError as error:
            note, passes = str(error), True
    return {"drift": diffs, "drift_note": note, "drift_passes": passes, "etcd_data_moved": moved}


def _generated(
    runner: Runner, pods: Mapping[str, static_pod.StaticPod], patches: str, program: str, version: str
) -> dict[str, str]:
    """etcd's version is not drift: an upgrade installs an intermediate patch, and never downgrades etcd."""
    tag = pods[ETCD].image.rpartition("/")[2].partition(":")[2] if ETCD in pods and numbers(pods[ETCD].version) else ""
    return generate.from_cluster(runner, program, version, pods["kube-apiserver"], patches, tag)


def etcd_left_behind(
    runner: Runner, known: Collection[str], generate_by: Callable[[str, str], Mapping[str, str]]
) -> bool:
    """Whether an older kubeadm, kept by an upgrade that skipped etcd, generated the etcd manifest."""
    live = {ETCD: static_pods.active_text(ETCD)}
    for version in sorted(path.name for path in Path(paths.RELEASES).glob("v*") if path.name not in known):
        program = _kept(runner, version)
        with contextlib.suppress(KubeopsError):  # a kubeadm too old for the configuration generates nothing
            wanted = generate_by(program, version) if program else {}
            if ETCD in wanted and not manifest_diffs(live, [wanted]):
                return True
    return False


def _kubelet_config(runner: Runner, patches: str, live: str) -> tuple[str, str]:
    """The kubelet configuration that kubeadm would generate from the cluster's, or the reason why that failed.

    live is empty if there is nothing to compare.
    """
    if not live:
        return "", ""
    Path(paths.RUN).mkdir(mode=0o700, parents=True, exist_ok=True)
    try:
        return generate.worker(runner, patches).kubelet["config.yaml"], ""
    except KubeopsError as error:
        return "", str(error)


def kubelet_diff(live: str, wanted: str) -> str:
    """Empty if they have the same settings, or if kubeadm would generate no configuration (pure)."""
    with contextlib.suppress(simple_yaml.NotRead):  # then the text is compared
        if simple_yaml.parse(live) == simple_yaml.parse(wanted):
            return ""
    return _diff("kubelet config.yaml", live, wanted) if wanted and live.strip() != wanted.strip() else ""


class NotComparableError(KubeopsError):
    """The kubeadm version that generated the manifests is not on the node."""


def _versions(pods: Mapping[str, static_pod.StaticPod]) -> list[str]:
    """Kubernetes versions in the manifests, the API server's first. There are several during an upgrade."""
    return list(dict.fromkeys(pods[name].version for name in static_pod.KUBERNETES if name in pods))


def kubeadms(versions: Sequence[str], installed: str, kept: Callable[[str], str]) -> list[tuple[str, str]]:
    """The kubeadm binaries, with their versions, that may have generated manifests of these versions.

    kept returns the binary of a version that an upgrade kept, or an empty string. During an upgrade the installed
    binary counts too, because etcd is upgraded first. Without a version, kubeadm init takes the newest patch release
    of its minor version, so a kubeadm of another patch release counts as well. Raises NotComparableError if a binary
    is missing.
    """

    def program_of(version: str) -> str:
        if version == installed:
            return KUBEADM
        return kept(version) or (KUBEADM if minor_of(version) == minor_of(installed) else "")

    programs = {version: program_of(version) for version in versions}
    missing = [version for version, program in programs.items() if not program]
    if missing:
        raise NotComparableError(
            f"the manifests were generated by kubeadm {missing[0]}, which is not on the node; the installed kubeadm "
            f"is {installed}"
        )
    return [(program, version) for version, program in {**programs, installed: KUBEADM}.items()]


def _kept(runner: Runner, version: str) -> str:
    """The copy that an upgrade kept of this version, or of another patch release of it."""
    directories = [Path(paths.RELEASES, version), *sorted(Path(paths.RELEASES).glob(f"v{minor_of(version)}.*"))]
    programs = (path / KUBEADM for path in directories if (path / KUBEADM).exists())
    return next(
        (str(program) for program in programs if command.version(runner, str(program)) == program.parent.name), ""
    )


def _manifest_diffs(generated: Sequence[Mapping[str, str]]) -> dict[str, str]:
    """Diff the manifests that no kubeadm binary would generate against the output of the first binary."""
    live = {name: _committed(name) for name in generated[0]}
    return manifest_diffs(
        live,
        [{name: _as_linked(text, live.get(name, "")) for name, text in manifests.items()} for manifests in generated],
    )


def _as_linked(generated: str, live: str) -> str:
    """The generated manifest with the live paths of the etcd client files, where both paths lead to the same file.

    Kubespray gives each control plane node its own paths, and links those of the others to them.
    """
    for flag in ("etcd-certfile", "etcd-keyfile"):
        new, old = (static_pod.parse(text).argument(flag) for text in (generated, live))
        if new and old and Path(new).resolve() == Path(old).resolve():
            generated = generated.replace(f"--{flag}={new}\n", f"--{flag}={old}\n")
    return generated


def manifest_diffs(live: Mapping[str, str], generated: Sequence[Mapping[str, str]]) -> dict[str, str]:
    """Return the diffs by component, without comment lines (pure)."""
    found = {}
    for name, whole in live.items():
        text = _without_comments(whole)
        texts = [_without_comments(manifests[name]) for manifests in generated if name in manifests]
        if text and not any(_is_same(name, text, candidate) for candidate in texts):
            found[name] = _diff(name, text, initial_flags.kept(texts[0], text) if name == ETCD else texts[0])
    return found


def _is_same(name: str, live: str, wanted: str) -> bool:
    """By the comparison of create_cluster, which is the fix for drift. A trial must also be able to edit the text."""
    if name == ETCD:
        return by_hand.same(live, wanted, by_hand.INITIAL_FLAGS)
    editable = upgrade_trial.is_editable(live, name) or not upgrade_trial.is_editable(wanted, name)
    return editable and by_hand.same(live, wanted, by_hand.Settings())


def _without_comments(text: str) -> str:
    return "".join(line for line in text.splitlines(keepends=True) if not line.lstrip().startswith("#"))


def _diff(name: str, live: str, wanted: str) -> str:
    names = f"{name} on the node", f"{name} as generated by kubeadm"
    return "\n".join(difflib.unified_diff(live.splitlines(), wanted.splitlines(), *names, lineterm="", n=1))
