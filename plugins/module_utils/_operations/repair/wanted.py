# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What kubeadm would write on this node, and how the node's files differ from that. It needs no API server."""

from __future__ import annotations

import re
import tempfile
from collections.abc import Collection, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Any

from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from ..._core import files, mappings, paths, simple_yaml
from ..._core.errors import KubeopsError, Unreadable
from ..._core.ip import bracket
from ..._core.runner import Runner
from ..._etcd import initial_flags
from ..._host import static_pods
from ..._kube import static_pod, upgrade_trial
from ..._kubeadm import (
    argspec,
    by_hand,
    cluster_configuration,
    command,
    config,
    drift,
    dry_run,
    generate,
    kubelet_identity,
    logs,
    lost_manifests,
)
from ..._pki import load
from .credentials import PHASES, SHARED
from .model import (
    API_SERVER,
    CONTROLLER_MANAGER,
    ETCD,
    GENERATE,
    KUBELET,
    STATIC_PODS,
    Difference,
    data_directory,
    lost,
)

LINES_SHOWN, LINE_WIDTH = 2, 160
_SETTINGS = {"cluster": {"type": "dict", "options": argspec.CLUSTER}, "node": {"type": "dict", "options": argspec.NODE}}
_SHUTDOWN = {static_pod.RETRY_AFTER: "true", static_pod.WATCH_GRACE: "5s"}
_IDENTITY = ("hostname-override", "cloud-provider", "provider-id", "root-dir")
_PRIVATE = re.compile(r"(?i)^((?:- )?value:|.*?(?:token|secret|passw|credential)[\w-]*[=:]).*")


def of(runner: Runner, content: Mapping[str, Any]) -> Wanted:
    """What kubeadm would write here. content: the option that the action node_repair sets."""
    if not content["settings"]:
        raise KubeopsError("the cluster's version is unknown", fix="set kubeops_version in the inventory")
    checked = ArgumentSpecValidator(_SETTINGS).validate(content["settings"])
    if checked.error_messages:
        raise KubeopsError("the inventory is not valid", "; ".join(checked.error_messages), "correct these variables")
    given = checked.validated_parameters
    cluster, node = argspec.cluster(given["cluster"]), argspec.node(given["node"])
    cluster = lost_manifests.before_trial(cluster, _own_manifests())
    return Wanted(runner, cluster, node, content["peer"], content["group"] == "control_plane")


@dataclass(frozen=True)
class Wanted:
    """peer: a healthy node's reference.read(). It counts before the inventory, whose changes may not be due."""

    runner: Runner
    cluster: config.Cluster
    node: config.Node
    peer: Mapping[str, Any]
    control_plane: bool

    def configuration(self, certificates: str = "") -> str:
        """kubeadm's documents, optionally for another directory of certificates."""
        init, *shared = config.init_documents(self.cluster, self.node)
        if not self.peer.get("documents"):
            own = {"ClusterConfiguration": {"certificatesDir": certificates}} if certificates else {}
            shared = [with_shutdown_flags(document, static_pods.manifest_text(API_SERVER)) for document in shared]
            return config.dump(
                [init, *(mappings.merge(document, own.get(document["kind"], {})) for document in shared)]
            )
        cluster, kubelet = self.peer["documents"]
        # In the middle of an upgrade, the cluster's version is not this node's.
        cluster = generate.with_version(cluster, _own_version() or cluster_configuration.version(cluster))
        cluster = cluster_configuration.with_certificates(cluster, certificates) if certificates else cluster
        return "---\n".join((config.dump([init]), cluster, kubelet))

    @cached_property
    def manifests(self) -> dict[str, str]:
        """By component."""
        found = generate.static_pods(self.runner, self.configuration())
        like = {name: like_peer(name, text, self.peer, self.node) for name, text in found.items()}
        # A standby looks healthy with the manifest that ends a leader, so it is no model.
        if self.peer.get("manifests", {}).get(CONTROLLER_MANAGER) == static_pods.manifest_text(CONTROLLER_MANAGER):
            like.pop(CONTROLLER_MANAGER, None)
        found = {**found, **like}
        found = upgrade_trial.continued(found, _own_manifests())
        if ETCD in found:
            live = static_pods.manifest_text(ETCD)
            # With kubeadm's own flags, etcd would bootstrap a new cluster if it ever lost its data.
            same = initial_flags.kept(found[ETCD], live) == live
            found[ETCD] = live if same else initial_flags.settled(found[ETCD])
        return found

    @cached_property
    def kubelet(self) -> dict[str, str]:
        """The kubelet's configuration and flags, by path."""
        with _scratch() as scratch, command.config_file(self.configuration(scratch)) as path:
            argv = ["kubeadm", "init", "phase", "kubelet-start", "--dry-run", "--config", path]
            dry_run.run(self.runner, argv, scratch)
            settings, flags = (Path(scratch, name).read_text(encoding="utf-8") for name in generate.KUBELET_FILES)
        live = files.read_text(paths.KUBELET_FLAGS) or ""
        same = live.startswith('KUBELET_KUBEADM_ARGS="') and drift.with_join_flags(flags, live) == live
        certificates = config.cluster_documents(self.cluster)[0].get("certificatesDir") or paths.PKI
        return {
            paths.KUBELET_CONFIG: settings.replace(scratch, certificates),
            paths.KUBELET_FLAGS: live if same else with_identity(flags, live),
        }

    def text(self, path: str) -> str:
        """The content of a manifest, or of a file of the kubelet."""
        if path == paths.KUBELET_CONF:
            return kubelet_identity.document(self._server(), Path(paths.CA_CERT).read_bytes())
        return self.manifests[Path(path).stem] if path.startswith(paths.MANIFESTS) else self.kubelet[path]

    def _server(self) -> str:
        if self.control_plane:
            return f"https://{bracket(self.node.address)}:{self.node.api_port}"
        stored = cluster_configuration.endpoint(next(iter(self.peer.get("documents", ())), ""))
        if endpoint := stored or self.cluster.endpoint:
            return f"https://{endpoint}"
        if not self.peer:
            raise KubeopsError("the API server's address is unknown", fix="repair the control plane first")
        return static_pod.local_url(static_pod.parse(self.peer["manifests"][API_SERVER]))

    def issued(self, phase: str) -> dict[str, bytes]:
        """A new key and certificate, or a kubeconfig, by path. These phases never create a CA."""
        target = next(Path(path) for path, name in PHASES.items() if name == phase)
        with _scratch() as scratch:

            def staged(path: Path) -> Path:
                return scratch / path.relative_to(paths.KUBERNETES)

            staged(Path(paths.ETCD_CA)).parent.mkdir(parents=True)
            for pair in (pair for pair in SHARED.items() if all(Path(path).exists() for path in pair)):
                for path in pair:
                    files.copy(path, staged(Path(path)))
            options = ["--kubeconfig-dir", scratch] if target.suffix == ".conf" else []
            with command.config_file(self.configuration(str(staged(Path(paths.PKI))))) as file:
                argv = ["kubeadm", "init", "phase", *phase.split(), "--config", file, *options]
                self.runner.run(argv, timeout=generate.TIMEOUT_SECONDS)
            written = (target.with_suffix(".key"), target)
            return {str(path): staged(path).read_bytes() for path in written if staged(path).exists()}

    def differences(self, components: Collection[str]) -> Iterator[Difference]:
        """Of these components' files."""
        own = {str(static_pods.manifest(name)): name for name in STATIC_PODS if name in components}
        own.update(dict.fromkeys(self.kubelet if KUBELET in components else (), KUBELET))
        for path, component in own.items():
            if component != KUBELET and component not in self.manifests:
                continue  # the data of an external etcd
            live, wanted = files.read_text(path), self.text(path)
            if lines := differing_lines(live or "", wanted):
                problem = lost(live) or "differs from what kubeadm would write"
                obstacle = "" if component == KUBELET else self._obstacle(component, live or "", wanted)
                shown = () if lost(live) else lines
                yield Difference(path, problem, component, GENERATE, False, lines=shown, obstacle=obstacle)

    def _obstacle(self, name: str, live: str, wanted: str) -> str:
        if name == ETCD and (reason := etcd_obstacle(live, wanted, bool(self.peer))):
            return f"{reason}. Correct the manifest yourself"
        flag = "encryption-provider-config"
        known = (live, self.peer.get("manifests", {}).get(name, ""))
        encrypted = any(static_pod.parse(text).argument(flag) for text in known)
        encrypted = encrypted or (not self.peer and Path(paths.ENCRYPTION).exists())
        if name == API_SERVER and encrypted and not static_pod.parse(wanted).argument(flag):
            return f"a new manifest would not use the node's encryption keys: {lost_manifests.UNENCRYPTED.fix}"
        with suppress(Unreadable):
            addresses = load.certificates(files.read_bytes(paths.API_SERVER_CERT) or b"")[0].ip_addresses
            if self.node.address not in addresses:
                return f"the node's certificate is not for {self.node.address}. Correct kubeops_node_ip"
        if self.peer.get("documents"):
            return ""
        texts = {component: static_pods.manifest_text(component) for component in self.manifests}
        unusable = [component for component, text in texts.items() if component == name or not static_pod.is_pod(text)]
        refusals = lost_manifests.plan(self.manifests, texts, unusable, self.cluster.version).refusals
        with suppress(Unreadable):
            refusals += lost_manifests.other_subnet(self.cluster.service_subnet)
        return next((f"{refusal.evidence}: {refusal.fix}" for refusal in refusals), "")


def with_shutdown_flags(document: dict[str, Any], live: str) -> dict[str, Any]:
    """Keep the flags that new clusters get although the inventory does not have them (pure)."""
    if document["kind"] != "ClusterConfiguration":
        return document
    server = document.get("apiServer") or {}
    given, found = server.get("extraArgs") or [], static_pod.parse(live)
    names = {name for name, value in _SHUTDOWN.items() if found.argument(name) == value} - {
        argument["name"] for argument in given
    }
    added = [{"name": name, "value": _SHUTDOWN[name]} for name in sorted(names)]
    return {**document, "apiServer": {**server, "extraArgs": [*given, *added]}} if added else document


def with_identity(generated: str, live: str) -> str:
    """The generated kubelet flags, and those of the live file that say which machine this is (pure)."""
    found = re.findall(rf"(--(?:{'|'.join(_IDENTITY)})=)([^\s\"]+)", live)
    kept = "".join(f" {flag}{value}" for flag, value in found if flag not in generated)
    return generated.rstrip().removesuffix('"') + kept + '"\n'


def etcd_obstacle(live: str, wanted: str, has_peer: bool) -> str:
    """Why etcd must not start with the wanted manifest. A manual restore often leaves the old data directory behind."""
    old, new = data_directory(live), data_directory(wanted)
    if old not in ("", new) and Path(old, "member").is_dir():
        return f"etcd uses the data in {old}, and a new manifest would use {new}"
    if not Path(new, "member").is_dir():
        return f"there is no etcd data in {new}"
    versions = [static_pod.parse(text).version.split(".")[:2] for text in (live, wanted)]
    if not has_peer and versions[0][0] == versions[1][0] and versions[0] != versions[1]:
        return "a new manifest would have another minor version of etcd"
    return ""


def like_peer(name: str, generated: str, peer: Mapping[str, Any], node: config.Node) -> str:
    """The healthy peer's manifest for this node, if it has settings that kubeadm does not know of (pure)."""
    text = upgrade_trial.rolled_back(str(peer.get("manifests", {}).get(name, "")))
    # A node is its own peer if its API server and etcd work. That says nothing about its other manifests.
    if not static_pod.is_pod(text) or (peer["name"] == node.name and name not in (ETCD, API_SERVER)):
        return generated
    address = static_pod.parse(peer["manifests"][API_SERVER]).argument("advertise-address")
    lines = (
        line if "--etcd-servers=" in line else re.sub(rf"(?<![\w.]){re.escape(address)}(?![\w.])", node.address, line)
        for line in text.splitlines(keepends=True)
    )
    text = "".join(lines).replace(f"- --name={peer['name']}\n", f"- --name={node.name}\n")
    pods: list[Any] = [simple_yaml.parse(manifest) for manifest in (text, generated)]
    manual = by_hand.added(by_hand.settings(pods[0]), [by_hand.settings(pods[1])])
    theirs, own = (static_pod.parse(manifest).image for manifest in (text, generated))
    if name == ETCD and theirs != own:
        return text
    return text.replace(theirs, own) if manual else generated


def differing_lines(live: str, wanted: str) -> list[str]:
    """The first lines that only one text has, safe to show; none if the texts mean the same (pure)."""
    with suppress(simple_yaml.NotRead):
        if simple_yaml.parse(live) == simple_yaml.parse(wanted):
            return []
    found = []
    for label, own, other in (("it has", live, wanted), ("it lacks", wanted, live)):
        known = set(other.splitlines())
        lines = [line.strip() for line in own.splitlines() if line not in known and line.strip()]
        shown = [logs.redacted(_PRIVATE.sub(r"\1 ***", line))[:LINE_WIDTH] for line in lines[:LINES_SHOWN]]
        more = f" and {len(lines) - len(shown)} more lines" if len(lines) > len(shown) else ""
        found += [f"{label} {', '.join(map(ascii, shown))}{more}"] if lines else []
    return found


def _own_manifests() -> dict[str, str]:
    return {name: static_pods.manifest_text(name) for name in static_pod.KUBERNETES}


def _own_version() -> str:
    """The version before a trial, or the one that most of this node's manifests have; empty without a majority."""
    live = _own_manifests()
    found = [static_pod.parse(text).version for text in live.values()]
    return upgrade_trial.in_progress(live)[0] or next((version for version in found if found.count(version) > 1), "")


def _scratch() -> tempfile.TemporaryDirectory[str]:
    Path(paths.RUN).mkdir(mode=0o700, parents=True, exist_ok=True)
    return tempfile.TemporaryDirectory(dir=paths.RUN)
