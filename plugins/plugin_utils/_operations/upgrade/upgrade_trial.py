# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A trial upgrade and its rollback: module options, the order of the rollback, and messages."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ....module_utils._core.errors import KubeopsError, Refusal
from ....module_utils._host.runtime.model import RUNTIMES
from ....module_utils._kube.static_pod import KUBERNETES
from ....module_utils._version.version import KubeVersion
from ..._plan.decide import Change
from ..._run.host import Host
from ..._run.maintenance import Disruption, DryRun
from ..._run.step import SHOWN, Plans, Steps, on_demand
from ..create.bundle_files import manifest
from .upgrade import CONTROL_PLANE, OTHER_HOST, failed, hops

MODULE = "control_plane_version"
ROLLBACK_SECONDS = 20
NO_ROLLBACK = "To return to an older version, create the cluster with it, and restore a snapshot (docs/upgrades.md)"

# By host, the result of control_plane_version with the state observed.
Observed = Mapping[str, Mapping[str, Any]]


def trial(host: Host) -> dict[str, Any]:
    """Start the trial on this control plane."""
    return {"state": "trial", "version": hops(host)[0]["to"]}


def trial_disruption(host: Host, _dry_run: DryRun) -> Disruption:
    """etcd keeps running."""
    return Disruption(KUBERNETES, load_balancers=host["__upgrade_cluster_run"]["load_balancers"])


def failure(host: Host) -> dict[str, str]:
    """cause: why the trial must be rolled back; empty if nothing has failed."""
    noted = {name: host.hostvars[name].get("__upgrade_cluster_trial_failure") for name in host["ansible_play_hosts"]}
    causes = [f"{name}: {one['cause']}" for name, one in noted.items() if one and one["cause"] != OTHER_HOST]
    causes += [f"{name} has failed or is unreachable" for name in failed(host)]
    budget = host["__upgrade_cluster_trial_budget"]
    causes += [budget["msg"]] if "what" in budget else []
    return {"cause": next(iter(causes), OTHER_HOST if any(noted.values()) else "")}


def fail_trial(host: Host) -> None:
    """Report the failure after the automatic rollback."""
    hop = hops(host)[0]
    raise KubeopsError(
        f"The trial of {hop['to']} failed, and the control plane was rolled back to {hop['from']}",
        seen=host["__upgrade_cluster_trial"]["cause"],
        fix="remove the cause, then start the trial again",
    )


def next_steps(host: Host) -> dict[str, list[str]]:
    """Tell the user how to end the trial."""
    if host["ansible_check_mode"]:
        return {}
    hop = hops(host)[0]
    behaviour = f", and emulates {KubeVersion.parse(hop['from']).line}" if hop["kind"] == "minor" else ""
    return {
        SHOWN: [
            f"The control plane runs {hop['to']} as a trial{behaviour}. Kubelets, etcd and add-ons are unchanged.",
            f"  To commit:    upgrade_cluster -e kubeops_version={hop['to']}",
            "  To roll back: upgrade_cluster -e upgrade_cluster_mode=rollback",
        ]
    }


def require_control_planes(host: Host) -> None:
    """Refuse to continue unless every control plane is in the play."""
    missing = [name for name in host.group(CONTROL_PLANE) if name not in host["ansible_play_hosts"]]
    if missing:
        raise Refusal(
            "A trial and its rollback need every control plane node",
            f"unreachable, failed or excluded by --limit: {', '.join(missing)}",
            "repair these nodes or remove them from the cluster, and run without --limit. To end a trial that has "
            "started, run upgrade_cluster -e upgrade_cluster_mode=rollback",
            rule="trial.observed",
        )


def rollback(host: Host) -> dict[str, Any]:
    """Plan the rollback from the manifests of all control planes."""
    require_control_planes(host)
    seen = {name: host.hostvars[name]["__upgrade_cluster_versions"] for name in host.group(CONTROL_PLANE)}
    return plan_rollback(seen, str(host.get("kubeops_version") or ""))


def plan_rollback(seen: Observed, wanted: str) -> dict[str, Any]:
    """hosts: in order, those with a broken API server first. hop: for hooks. changes: for the plan (pure).

    wanted: the inventory's version. Raises Refusal if the upgrade is committed, even partly.
    """
    parts = [(name, part, one) for name, node in seen.items() for part, one in node["components"].items()]
    trials = [(name, part, one) for name, part, one in parts if one["previous"]]
    if not trials:
        return _nothing_to_roll_back(sorted({one["version"] for __, __, one in parts}, key=KubeVersion.parse), wanted)
    tried, previous = (str(trials[0][2][key]) for key in ("version", "previous"))
    committed = sorted({name for name, __, one in parts if (one["previous"] or one["version"]) != previous})
    if committed:
        raise Refusal(
            f"The trial of {tried} cannot be rolled back, because its commit has begun",
            f"already upgraded, and may have stored data that {previous} cannot read: {', '.join(committed)}",
            f"finish the upgrade with upgrade_cluster -e kubeops_version={tried.lstrip('v')}",
            rule="rollback.committed",
        )
    why = "the trial is rolled back"
    changes = [
        Change("upgrade_cluster", name, f"roll back {part} from {tried} to {previous}", why, ROLLBACK_SECONDS)
        for name, part, __ in trials
    ]
    return {
        "hosts": sorted(dict.fromkeys(name for name, __, __ in trials), key=lambda name: seen[name]["api_ready"]),
        "hop": {"kind": "rollback", "from": tried.lstrip("v"), "to": previous.lstrip("v")},
        "changes": [change.as_dict() for change in changes],
    }


def _nothing_to_roll_back(running: list[str], wanted: str) -> dict[str, Any]:
    found = f"the control plane runs {', '.join(running) or 'no static pods'}"
    if running and wanted and KubeVersion.parse(running[-1]) > KubeVersion.parse(wanted):
        raise Refusal(
            f"The cluster cannot be rolled back to {wanted}, because no trial is in progress",
            found,
            f"set kubeops_version: {running[-1].lstrip('v')}. {NO_ROLLBACK}",
            rule="rollback.committed",
        )
    return {"hosts": [], "hop": {}, "changes": [], SHOWN: [f"Nothing to roll back: no trial is in progress; {found}."]}


def rollback_images(host: Host) -> dict[str, Any] | None:
    """Import the previous images from the bundle, if it has them. The kubelet may have deleted them as unused."""
    version, runtime = host["__upgrade_cluster_rollback"]["hop"]["to"], host["upgrade_cluster_container_runtime"]
    files = manifest(host["upgrade_cluster_bundle"]).get("files", ())
    bundled = any(f"v{version}" in file.get("kubernetes", ()) for file in files)
    if host["upgrade_cluster_package_source"] != "bundle" or not bundled:
        return None
    return {
        "bundle": host["upgrade_cluster_bundle"],
        "bundle_on_node": host["upgrade_cluster_bundle_on_node"],
        "kubernetes_version": version,
        "kinds": ["image"],
        "control_plane": True,
        "runtime": runtime,
        "socket": RUNTIMES[runtime].socket,
    }


def rollback_disruption(host: Host, _dry_run: DryRun) -> Disruption:
    """An API server that is down has no clients to lose, so the guard does not apply to it."""
    return Disruption(KUBERNETES, repair=not host["__upgrade_cluster_versions"]["api_ready"])


STEPS: Steps = {
    "upgrade_trial": on_demand("upgrade_cluster", MODULE, trial, disrupts=trial_disruption),
    "upgrade_rollback_images": on_demand("upgrade_cluster", "bundle_install", rollback_images),
    "upgrade_rollback": on_demand(
        "upgrade_cluster", MODULE, lambda _host: {"state": "rolled_back"}, disrupts=rollback_disruption
    ),
}
PLANS: Plans = {
    "upgrade_cluster_trial_failure": failure,
    "upgrade_cluster_trial_failed": fail_trial,
    "upgrade_cluster_trial_started": next_steps,
    "upgrade_cluster_control_planes": require_control_planes,
    "upgrade_cluster_rollback": rollback,
}
