# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether kubeadm upgrade has something to do on a node, and with which configuration (pure).

Everything is concluded from what runs and what the cluster stores, never from a note of
an earlier run: that is how a run that was interrupted is resumed.

kubeadm's phases, in their order: preflight, control-plane, upload-config (apply only),
kubelet-config, bootstrap-token (apply only), addon, post-upgrade. The addons follow on
whichever control plane is the last.
https://kubernetes.io/docs/reference/setup-tools/kubeadm/kubeadm-upgrade/
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace

from .._core import paths
from .._core.plan import Plan, Refused, Step
from .._kube import static_pod
from .._version.model import component_version
from .._version.version import KubeVersion
from . import config

APPLY, NODE, FLAGS, SERVER, REVOKE = "apply", "node", "flags", "kubelet_server", "revoke"
# Static pods whose image has the version of Kubernetes; etcd has one of its own.


@dataclass(frozen=True)
class Observed:
    """One node and the cluster around it.

    Attributes:
        kubeadm: version of the kubeadm that would do it.
        components: version of this node's static pods by name; empty on a worker.
        stored: kubernetesVersion of the ClusterConfiguration, which upgrade apply uploads.
        kube_proxy: version of the addon's image, empty where the cluster has none of kubeadm's.
        coredns: tag of the addon's image, likewise.
        others: oldest of the static pods of Kubernetes on each other control plane, by node name; empty where the API
            has none of them, as right after a kubelet of another minor has started.
        kubelet: version of the kubelet that is installed on a worker.
        etcd: tag of the etcd that this kubeadm brings; empty where it shall stay as it is, or is not known.
        new_coredns: the same of CoreDNS.
        kubelet_config_differs: kubeadm would write another kubelet configuration on this node.
        unknown_flags: in kubeadm's file of flags for the kubelet, but unknown to the kubelet of the target.
        kubelet_server: which API server a run that was killed left the kubelet with, in place of its own node's.
        anonymous_access: an interrupted run may have left a RoleBinding that the cluster did not have before.

    A static pod in a trial counts as its previous version, here and on the other control planes.
    """

    kubeadm: str
    components: Mapping[str, str] = field(default_factory=dict)
    stored: str = ""
    kube_proxy: str = ""
    coredns: str = ""
    others: Mapping[str, str] = field(default_factory=dict)
    kubelet: str = ""
    etcd: str = ""
    new_coredns: str = ""
    kubelet_config_differs: bool = False
    unknown_flags: Sequence[str] = ()
    kubelet_server: str = ""
    anonymous_access: bool = False


@dataclass(frozen=True)
class Settings:
    """Options of kubeadm upgrade. Timeouts are in seconds."""

    ignore_preflight: Sequence[str] = ()
    patches: str = ""
    etcd_upgrade: bool = True
    certificate_renewal: bool = True
    manifests_timeout: int = 300


def plan(target: str, seen: Observed) -> Plan:
    """Return what kubeadm has to do, APPLY where the cluster's configuration is older, else NODE where this node is.

    FLAGS comes after it: what kubeadm leaves in its file of flags, and the kubelet of the target would not start with.
    SERVER comes last: it points the kubelet back at its own API server after an interrupted run.
    """
    refusals = tuple(_refusals(target, seen))
    steps = (*_anonymous_access(seen), *_kubeadm(target, seen), *_flags(target, seen), *_kubelet_server(seen))
    if refusals or not steps:
        return Plan(refusals=refusals)
    versions = {**seen.components, "kubeadm-config": seen.stored, "kube-proxy": seen.kube_proxy}
    upgraded = any(step.action in (APPLY, NODE) for step in steps)
    after = {name: target if upgraded and name != "etcd" else version for name, version in versions.items()}
    after.update({"etcd": seen.etcd} if _etcd_due(seen) else {})
    unknown = {"unknown_kubelet_flags": list(seen.unknown_flags)} if seen.unknown_flags else {}
    return Plan(steps, before={**versions, **unknown}, after=after)


def is_last(target: str, seen: Observed) -> bool:
    """Whether every other control plane runs the target, so that kubeadm brings the addons along with this one."""
    return all(version == target for version in seen.others.values())


def document(target: str, settings: Settings, *, addons: bool = True, absent: Sequence[str] = ()) -> config.Document:
    """The UpgradeConfiguration for both commands.

    addons: kubeadm may upgrade them if it finds that they are due. absent: those that it must not install.
    """
    common: config.Document = {
        "certificateRenewal": settings.certificate_renewal,
        "etcdUpgrade": settings.etcd_upgrade,
        "ignorePreflightErrors": list(settings.ignore_preflight),
    }
    if absent or not addons:
        common["skipPhases"] = [f"addon/{name}" for name in absent] if addons else ["addon"]
    if settings.patches:
        common["patches"] = {"directory": settings.patches}
    return {
        "apiVersion": config.API_VERSION,
        "kind": "UpgradeConfiguration",
        "apply": {**common, "kubernetesVersion": target},
        "node": common,
        "timeouts": {"upgradeManifests": f"{settings.manifests_timeout}s"},
    }


def for_any_corefile(settings: Settings, *, has_coredns: bool) -> Settings:
    """Let kubeadm pass a Corefile with plugins that its migration does not know, which it leaves as they are.

    See RunCoreDNSMigrationCheck in cmd/kubeadm/app/phases/upgrade/preflight.go. No other name may stand beside "all".
    """
    names = ["CoreDNSUnsupportedPlugins", *([] if has_coredns else ["CoreDNSMigration"])]
    given = list(settings.ignore_preflight)
    return settings if "all" in map(str.lower, given) else replace(settings, ignore_preflight=[*given, *names])


def flags(target: str, action: str, settings: Settings) -> list[str]:
    """The same settings as arguments, for a kubeadm that reads no UpgradeConfiguration. Its timeout is always 300 s."""
    return [
        *([target] if action == APPLY else []),
        f"--certificate-renewal={str(settings.certificate_renewal).lower()}",
        f"--etcd-upgrade={str(settings.etcd_upgrade).lower()}",
        *([f"--ignore-preflight-errors={','.join(settings.ignore_preflight)}"] if settings.ignore_preflight else []),
        *([f"--patches={settings.patches}"] if settings.patches else []),
    ]


def _kubeadm(target: str, seen: Observed) -> Iterator[Step]:
    reasons = list(_reasons(target, seen))
    if reasons:
        yield Step(APPLY if seen.components and seen.stored != target else NODE, target, "; ".join(reasons))


def _flags(target: str, seen: Observed) -> Iterator[Step]:
    if seen.unknown_flags:
        named = ", ".join(f"--{flag}" for flag in seen.unknown_flags)
        reason = f"kubelet {target} does not start with {named}"
        yield Step(FLAGS, paths.KUBELET_FLAGS, reason, {"flags": seen.unknown_flags})


def _anonymous_access(seen: Observed) -> Iterator[Step]:
    if seen.anonymous_access:
        reason = "the cluster had none before an interrupted upgrade"
        yield Step(REVOKE, "anonymous access to cluster-info", reason)


def _kubelet_server(seen: Observed) -> Iterator[Step]:
    if seen.kubelet_server:
        reason = f"an interrupted upgrade left the kubelet pointing at {seen.kubelet_server}"
        yield Step(SERVER, paths.KUBELET_CONF, reason)


def _reasons(target: str, seen: Observed) -> Iterator[str]:
    behind = [
        f"{name} {seen.components[name]}"
        for name in static_pod.KUBERNETES
        if seen.components.get(name, target) != target
    ]
    if behind:
        yield f"this node runs {', '.join(behind)}"
    if _etcd_due(seen):
        yield f"etcd is {seen.components['etcd']}, and kubeadm {target} installs {seen.etcd}"
    if seen.components and seen.stored != target:
        yield f"the cluster's ClusterConfiguration has version {seen.stored}"
    addon = _addon_due(target, seen)
    if seen.components and not behind and addon:
        yield f"every control plane runs {target}, but the add-on is still {addon}"
    if seen.kubelet not in ("", target):
        yield f"the kubelet is {seen.kubelet}, and its configuration must be upgraded first"
    if seen.kubelet_config_differs:
        yield "the kubelet's configuration differs from the cluster's"


def _etcd_due(seen: Observed) -> bool:
    return _older(seen.components.get("etcd", ""), seen.etcd)


def _addon_due(target: str, seen: Observed) -> str:
    """The add-on that the last control plane did not upgrade. CoreDNS comes first; kube-proxy may be absent."""
    if not is_last(target, seen) or seen.kube_proxy == target:
        return ""
    if seen.kube_proxy:
        return f"kube-proxy {seen.kube_proxy}"
    return f"CoreDNS {seen.coredns}" if _older(seen.coredns, seen.new_coredns) else ""


def _older(running: str, brought: str) -> bool:
    """Compare tags; one that is not a version is a custom image."""
    try:
        return bool(running and brought) and component_version(running) < component_version(brought)
    except ValueError:
        return False


def _refusals(target: str, seen: Observed) -> Iterator[Refused]:
    wanted = KubeVersion.parse(target)
    if seen.kubeadm != target:
        yield Refused(
            "upgrade.kubeadm_version",
            f"the installed kubeadm is {seen.kubeadm}, and kubeadm can only upgrade to its own version",
            "kubeops_version",
            f"install kubeadm {target} on this node first",
        )
    for name in (entry for entry in static_pod.KUBERNETES if entry in seen.components):
        running = KubeVersion.parse(seen.components[name])
        if running > wanted:
            yield Refused(
                "upgrade.downgrade",
                f"{name} runs {running.tag}, newer than {target}",
                "kubeops_version",
                "kubeadm cannot downgrade: restore an etcd snapshot on the older version instead",
            )
        elif running.line < wanted.line.plus(-1):
            yield Refused(
                "upgrade.skipped_minor",
                f"{name} runs {running.tag}, more than one minor version behind {target}",
                "kubeops_version",
                f"upgrade to {running.line.plus(1)} first",
            )
