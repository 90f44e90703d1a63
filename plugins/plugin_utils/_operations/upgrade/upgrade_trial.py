# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A trial upgrade and its rollback: module options, the order of the rollback, and messages."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, TypedDict

from ....module_utils._core.errors import KubeopsError, Refusal
from ....module_utils._host.runtime.model import RUNTIMES
from ....module_utils._version.version import KubeVersion
from ..._plan.decide import Change
from ..._run.host import Host
from ..._run.inputs import PerHost, Result
from ..create.bundle_files import manifest
from .upgrade import CONTROL_PLANE, OTHER_HOST, Failure, Participants, failed, hops

ROLLBACK_SECONDS = 20
NO_ROLLBACK = "To return to an older version, create the cluster with it, and restore a snapshot (docs/upgrades.md)"

# By host, the result of control_plane_version with the state observed.
Observed = Mapping[str, Mapping[str, Any]]


class Rollback(TypedDict):
    """hosts: in order, those with a broken API server first. hop: for hooks. changes: for the plan."""

    hosts: list[str]
    hop: dict[str, str]
    changes: list[dict[str, Any]]
    shown: list[str]


def failure(host: Host, *, run: Participants, budget: Result, failures: Mapping[str, Failure]) -> Failure:
    """Why the trial must be rolled back."""
    noted = {name: failures[name] for name in host["ansible_play_hosts"]}
    causes = [f"{name}: {note['cause']}" for name, note in noted.items() if note and note["cause"] != OTHER_HOST]
    causes += [f"{name} has failed or is unreachable" for name in failed(host, run)]
    causes += [budget["msg"]] if "what" in budget else []
    return {"cause": next(iter(causes), OTHER_HOST if any(noted.values()) else "")}


def conclude(host: Host, *, trial: Failure) -> dict[str, list[str]]:
    """Report the failure after the automatic rollback, or tell the user how to end the trial."""
    hop = hops(host)[0]
    if trial["cause"]:
        raise KubeopsError(
            f"The trial of {hop['to']} failed, and the control plane was rolled back to {hop['from']}",
            seen=trial["cause"],
            fix="remove the cause, then start the trial again",
        )
    if host["ansible_check_mode"]:
        return {}
    behaviour = f", and emulates {KubeVersion.parse(hop['from']).line}" if hop["kind"] == "minor" else ""
    return {
        "shown": [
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


def rollback(host: Host, *, versions: PerHost) -> Rollback:
    """Plan the rollback from the manifests of all control planes."""
    require_control_planes(host)
    seen = {name: versions[name] for name in host.group(CONTROL_PLANE)}
    return plan_rollback(seen, str(host.get("kubeops_version") or ""))


def plan_rollback(seen: Observed, wanted: str) -> Rollback:
    """wanted: the inventory's version. Raises Refusal if the upgrade is committed, even partly (pure)."""
    parts = [(name, part, component) for name, node in seen.items() for part, component in node["components"].items()]
    trials = [(name, part, component) for name, part, component in parts if component["previous"]]
    if not trials:
        return _nothing_to_roll_back(
            sorted({component["version"] for __, __, component in parts}, key=KubeVersion.parse), wanted
        )
    tried, previous = (str(trials[0][2][key]) for key in ("version", "previous"))
    committed = sorted(
        {name for name, __, component in parts if (component["previous"] or component["version"]) != previous}
    )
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
        "shown": [],
    }


def _nothing_to_roll_back(running: list[str], wanted: str) -> Rollback:
    found = f"the control plane runs {', '.join(running) or 'no static pods'}"
    if running and wanted and KubeVersion.parse(running[-1]) > KubeVersion.parse(wanted):
        raise Refusal(
            f"The cluster cannot be rolled back to {wanted}, because no trial is in progress",
            found,
            f"set kubeops_version: {running[-1].lstrip('v')}. {NO_ROLLBACK}",
            rule="rollback.committed",
        )
    return {
        "hosts": [],
        "hop": {},
        "changes": [],
        "shown": [f"Nothing to roll back: no trial is in progress; {found}."],
    }


def rollback_images(host: Host, *, planned: Rollback) -> dict[str, Any] | None:
    """The previous version, if the bundle has its images."""
    version = planned["hop"]["to"]
    files = manifest(host["kubeops_bundle"]).get("files", ())
    bundled = any(f"v{version}" in file.get("kubernetes", ()) for file in files)
    if host["kubeops_package_source"] != "bundle" or not bundled:
        return None
    return {"kubernetes_version": version, "socket": RUNTIMES[host["kubeops_container_runtime"]].socket}
