# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Explains failing components by how their nodes differ from one that works (pure).

The other rules provide the symptoms. A damaged file is always a finding. Any other difference is drift, unless its
component fails and nothing else explains that.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import timedelta
from functools import cached_property
from pathlib import PurePosixPath

from ....module_utils._core import duration, paths
from ....module_utils._core.finding import some
from ....module_utils._operations.repair import model
from ....module_utils._operations.repair.model import APPLY, GENERATE, NEEDS, RESTART, STOPPED, Difference
from . import migrating, peers
from .effects import DISTORT_FILES, NOT_FROM_FILES, SYMPTOMS
from .model import CERTAIN, CLUSTER, LIKELY, Cause, Evidence, Node
from .remedy import CERTIFICATES, REPAIR, Command, Fix, check, inspect, journal, playbook
from .rules_etcd import has_quorum

# An older change has not kept its component from working, as far as anyone can tell without a healthy peer.
RECENT_SECONDS = 24 * 3600
MANAGER_MANIFEST = f"{paths.MANIFESTS}/{model.CONTROLLER_MANAGER}.yaml"
CHECKPOINT = re.compile(rf"{paths.KUBELET}/\w+_(state|checkpoint)\b")


@dataclass(frozen=True)
class Case:
    """A node, and the other rules' findings about it and about the whole cluster.

    manager_is_next: its controller manager has the manifest of one that fails, and has yet to lead with it.
    """

    seen: Evidence
    node: Node
    findings: Sequence[Cause]
    manager_is_next: bool = False

    def symptoms(self, component: str) -> list[Cause]:
        """The findings that a fault of this component would explain."""
        found = [cause for kind in SYMPTOMS[component] for cause in self.findings if cause.kind == kind]
        if component == model.KUBELET and self.node.control_plane and not self.node.api_ready:
            # It reports to its own API server, and asks that one to authorize requests.
            found = [cause for cause in found if cause.kind not in ("job.kubelet", "kubelet.not_ready")]
        # The runtime's configuration names only the sandbox image.
        found = [cause for cause in found if cause.kind != "start.image" or "sandbox image" in "".join(cause.evidence)]
        return [
            cause for cause in found if cause.kind != "start.manifest" or f"{component}.yaml" in "".join(cause.evidence)
        ]

    def is_ours(self, component: str) -> bool:
        """A load balancer may be installed, but not in use."""
        if component in model.BALANCERS and self.seen.load_balancer not in ("haproxy", "local"):
            return False
        return component in (*self.node.survey["components"], model.TOOLS)

    @cached_property
    def failing(self) -> list[str]:
        """The components that have a symptom."""
        found = (name for name in NEEDS if name in self.node.survey["failing"] or self.symptoms(name))
        standby = [model.CONTROLLER_MANAGER] if self.manager_is_next else []
        return list(filter(self.is_ours, dict.fromkeys((*found, *standby))))

    @cached_property
    def surveyed(self) -> list[Difference]:
        """What the node has found by itself."""
        return [Difference(**entry) for entry in self.node.survey["damage"] if self.is_ours(entry["component"])]

    @cached_property
    def evident(self) -> list[Difference]:
        """The differences that need no comparison to be causes."""
        found = [
            difference for difference in self.surveyed if difference.damaged or difference.component in self.failing
        ]
        if any(cause.kind == "job.token" for cause in self.findings):  # the API server has read the wrong key
            found = [
                replace(difference, damaged=False) if "/sa." in difference.path else difference for difference in found
            ]
        return list(
            {
                difference.path: difference for difference in (*found, *peers.other_token_key(self.seen, self.node))
            }.values()
        )

    @property
    def explained(self) -> bool:
        """Whether something other than its files keeps the node from working."""
        return any(cause.kind in NOT_FROM_FILES for cause in self.findings)

    @cached_property
    def unexplained(self) -> list[str]:
        """The failing components for which no cause is known yet."""
        if self.explained:
            return []
        down = self.node.survey["failing"]
        known = {difference.component for difference in self.evident} | {name for name in down if down[name] == STOPPED}
        if self.node.etcd.get("error") and model.ETCD not in self.node.survey["components"]:
            known.add(model.ETCD)
        if (
            model.ETCD not in self.failing
            and self.node.container(model.ETCD).get("running")
            and not has_quorum(self.seen)
        ):
            known.add(model.ETCD)  # this member works, and waits for the others
        return [name for name in self.failing if name not in known and {*known, *down}.isdisjoint(NEEDS[name])]

    @property
    def to_compare(self) -> list[str]:
        """The components whose wanted files have to be generated."""
        return sorted(
            {
                *self.unexplained,
                *(difference.component for difference in self.evident if self._must_generate(difference)),
            }
        )

    @cached_property
    def differences(self) -> list[Difference]:
        """Those that are causes."""
        if any(cause.kind in DISTORT_FILES for cause in self.findings):
            return []
        compared = {
            entry["path"]: Difference(**entry)
            for entry in (self.node.observed.get("compared") or {}).get("differences", ())
        }
        found = [self._confirmed(difference, compared.get(difference.path)) for difference in self.evident]
        drift = [*compared.values(), *peers.additions(self.seen, self.node)] if self.unexplained else []
        drift = list(migrating.differences(self.seen, self.node, drift))
        for name in self.unexplained:
            if not any(difference.component in NEEDS[name] for difference in found):
                suspects = _latest(
                    [
                        difference
                        for difference in drift
                        if difference.component == name and self._is_suspect(difference)
                    ]
                )
                found += suspects or self._besides_settings(name)
        for name, why in self.node.survey["failing"].items():
            known = self.symptoms(name) or any(difference.component == name for difference in found)
            if name in (model.RUNTIME, *model.BALANCERS) and self.is_ours(name) and not (known or self.explained):
                found.append(Difference(name, why, name, RESTART))
        usable = migrating.differences(self.seen, self.node, _without_effects(found))
        return [peers.with_donors(self.seen, self.node, difference) for difference in usable]

    @cached_property
    def repairable(self) -> list[Difference]:
        """Without those whose component cannot be repaired, or needs one that cannot."""
        blocked = model.dependents({difference.component for difference in self.differences if difference.obstacle})
        return [difference for difference in self.differences if difference.component not in blocked]

    def _besides_settings(self, component: str) -> list[Difference]:
        """What else the kubelet starts with: a checkpoint that it names when it exits, or its environment."""
        if component != model.KUBELET:
            return []
        exits = (
            line for cause in self.symptoms(component) if cause.kind == "kubelet.stopped" for line in cause.evidence
        )
        if found := CHECKPOINT.search(" ".join(exits)):
            return [Difference(found[0], "is a checkpoint that the kubelet rejects", component, model.REMOVE)]
        return list(peers.variables(self.seen, self.node, component))

    def _must_generate(self, damage: Difference) -> bool:
        """Whether only a trial shows that the file can be written again. The cluster has the kubelet's settings."""
        known = damage.path == paths.KUBELET_CONF or (damage.path == paths.KUBELET_CONFIG and self.seen.api_available)
        return damage.remedy in (GENERATE, APPLY) and not known

    def _confirmed(self, damage: Difference, compared: Difference | None) -> Difference:
        if not self._must_generate(damage):
            return damage
        if compared:
            return replace(compared, problem=damage.problem, damaged=damage.damaged)
        result = self.node.observed.get("compared") or {}
        why = "; ".join(result.get("errors") or ()) or result.get("msg") or "the inventory does not describe it"
        return replace(damage, obstacle=f"it cannot be generated ({why}). Restore it from {paths.BACKUPS} or a backup")

    def _is_suspect(self, drift: Difference) -> bool:
        """A file that a healthy peer has too is not why this node fails."""
        others, own = peers.healthy(self.seen, self.node, drift.component), peers.checksum(self.node, drift.path)
        down = drift.component in self.node.survey["failing"]
        if drift.path == MANAGER_MANIFEST and (down or self.manager_is_next) and not _leader_has(self.seen, own):
            others = [peer for peer in others if peers.checksum(peer, drift.path) != own]
        if own and any(peers.checksum(peer, drift.path) == own for peer in others):
            return not down and drift.age < RECENT_SECONDS and self._everywhere(drift.component)
        return drift.age < RECENT_SECONDS or bool(down and others and drift.remedy in (GENERATE, model.INSTALL))

    def _everywhere(self, component: str) -> bool:
        """Whether a symptom shows that the peers do not work either, although they pass their health checks."""
        return any(len(cause.hosts) > 1 or CLUSTER in cause.hosts for cause in self.symptoms(component))

    def causes(self) -> Iterator[Cause]:
        """One for each component. It keeps the rule id of the symptom that it explains."""
        for component in NEEDS:
            if own := [difference for difference in self.differences if difference.component == component]:
                symptoms = [cause for cause in self.symptoms(component) if not cause.rule.startswith("unhealthy.")]
                symptoms = [*self._missing_image(component), *symptoms]
                lines = [self.node.quote(difference.path, _describe(difference)) for difference in own]
                lines += [line for cause in symptoms[:1] for line in cause.evidence[:2]]
                if working := component in self.node.survey["failing"] and peers.healthy(
                    self.seen, self.node, component
                ):
                    lines.append(f"{component} works on {some([peer.host for peer in working])}")
                what = f"{component}: {own[0].path} {own[0].problem}".removeprefix(f"{own[0].path}: ")
                what += f", and {len(own) - 1} more" if len(own) > 1 else ""
                next_to_exit = self.manager_is_next and component == model.CONTROLLER_MANAGER
                rule = symptoms[0].rule if symptoms else "start.container" if next_to_exit else "node.files"
                certainty = CERTAIN if all(map(self._is_proven, own)) else LIKELY
                yield Cause(
                    rule, (self.node.host,), what, tuple(lines), self._fix(own), certainty, f"files.{component}"
                )

    def _is_proven(self, difference: Difference) -> bool:
        """A restart is a guess. Damage that outlasts its repair is the effect of something else."""
        return difference.damaged and difference.remedy != RESTART and not self.repaired_in_vain(difference)

    def repaired_in_vain(self, difference: Difference) -> bool:
        """Whether the last repair left this difference, and none of its component's files has changed since."""
        last = self.node.survey.get("in_vain")
        if not last or last["problems"].get(difference.path) != difference.problem:
            return False
        ages = [file["age"] for file in self.node.survey["files"].values() if file["component"] == difference.component]
        return not any(0 < age < last["age"] - 1 for age in (difference.age, *ages))

    def _after_vain_repair(self, difference: Difference) -> Fix:
        tried = f"repair_cluster tried this {_ago(self.node.survey['in_vain']['age'])}, and it did not help"
        then = "Run it again only after you have removed the reason"
        if difference.remedy == RESTART:
            units = self.node.runtime_units if difference.component == model.RUNTIME else ()
            log = journal(
                *units or [difference.component if difference.component in model.BALANCERS else model.KUBELET]
            )
            return Fix(f"{tried}. Read why {difference.component} fails. {then}", log)
        directory = shlex.quote(str(PurePosixPath(difference.path).parent))
        shown = inspect(f"findmnt --target {directory}; df -h {directory}; df -i {directory}; ls -la {directory}")
        causes = "Check the mount options and the space of its directory, and whether another tool writes the file"
        return Fix(f"{tried}. {causes}. {then}", shown)

    def _missing_image(self, component: str) -> list[Cause]:
        """The findings that this component's static pod waits for its image."""
        pod = f"{component}-{self.node.name}"
        return [cause for cause in self.findings if cause.kind == "start.image" and pod in "".join(cause.evidence)]

    def _fix(self, own: Sequence[Difference]) -> Fix:
        if own[0] not in self.repairable:
            blocked = next(difference for difference in (*own, *self.differences) if difference.obstacle)
            text = f"repair_cluster cannot restore {blocked.path}, because {blocked.obstacle}"
            return Fix(text, inspect(f"ls -lR {paths.BACKUPS}"))
        if all(map(self.repaired_in_vain, own)):
            return self._after_vain_repair(own[0])
        risks = []
        if not all(difference.damaged for difference in own):
            risks.append("someone may have changed it on purpose")
        if any(CHECKPOINT.match(difference.path) for difference in own):
            risks.append("pods with exclusive CPUs or memory must be restarted afterwards")
        if not self.seen.api_available and any(difference.remedy in (GENERATE, model.ISSUE) for difference in own):
            risks.append("no API server responds, so settings that are not in the inventory are left out")
        if any("/sa." in difference.path and not difference.damaged for difference in own):
            risks.append("pods that have a token from the wrong key must be restarted afterwards")
        text = f"{some([difference.change for difference in own])}. What is replaced is kept in {paths.BACKUPS}"
        return Fix(text, REPAIR, risk="; ".join(risks))

    def with_last_change(self, finding: Cause) -> Cause:
        """A symptom that no difference explains, with the file of its component that changed last, if recently."""
        files = self.node.survey["files"]
        own = [path for path, file in files.items() if finding.kind in SYMPTOMS[file["component"]]]
        own = [path for path in own if files[path]["age"] < RECENT_SECONDS]
        if not own:
            return finding
        last = min(own, key=lambda path: files[path]["age"])
        line = self.node.quote("last change", f"{last}, {_ago(files[last]['age'])}")
        return replace(finding, evidence=(*finding.evidence, line))


def _leader_has(seen: Evidence, checksum: str) -> bool:
    """Only a leader starts its controllers, so a standby passes its health check with flags that would end it."""
    name = seen.cluster.get("steady_leader", "")
    leaders = [node for node in seen.control_planes if node.name.partition(".")[0] == name.partition(".")[0]]
    working = (node for node in leaders if model.CONTROLLER_MANAGER not in node.survey.get("failing", ()))
    return any(peers.checksum(node, MANAGER_MANIFEST) == checksum for node in working)


def _latest(drift: Sequence[Difference]) -> list[Difference]:
    """If something has changed recently, older differences are not to blame."""
    return sorted(
        [difference for difference in drift if difference.age < RECENT_SECONDS] or drift,
        key=lambda difference: difference.age,
    )


def _ago(seconds: int) -> str:
    return f"{duration.describe(timedelta(seconds=seconds))} ago"


def _without_effects(found: Sequence[Difference]) -> list[Difference]:
    """A file is not lost if only a recent edit of another file names it."""
    edits = (edit for edit in found if not edit.damaged and edit.age < RECENT_SECONDS)
    added = " ".join(line for edit in edits for line in edit.lines if line.startswith("it has"))
    return [kept for kept in found if kept.problem != model.MISSING or f"={kept.path}'" not in added]


def _describe(difference: Difference) -> str:
    return "; ".join(
        (
            *(difference.lines or [f"it {difference.problem}"]),
            *([f"changed {_ago(difference.age)}"] if difference.age else ()),
        )
    )


def cases(seen: Evidence, findings: Sequence[Cause]) -> Mapping[str, Case]:
    """By host, for the cluster's nodes. Files on any other host are leftovers."""
    by_host: dict[str, list[Cause]] = {}
    for finding in findings:
        for host in finding.hosts:
            by_host.setdefault(host, []).append(finding)
    found = {
        node.host: Case(seen, node, [*by_host.get(node.host, ()), *by_host.get(CLUSTER, ())])
        for node in seen.reachable
        if node.survey and not node.held and (node.name in seen.node_objects or not seen.node_objects)
    }
    failing = (case.node for case in found.values() if model.CONTROLLER_MANAGER in case.unexplained)
    manifests = {peers.checksum(node, MANAGER_MANIFEST) for node in failing}
    suspects = {checksum for checksum in manifests if checksum and not _leader_has(seen, checksum)}
    return {
        host: replace(case, manager_is_next=True) if peers.checksum(case.node, MANAGER_MANIFEST) in suspects else case
        for host, case in found.items()
    }


def explain(seen: Evidence, findings: Sequence[Cause]) -> list[Cause]:
    """The findings, with the causes that differences show. Damage that nothing has noticed yet comes last."""
    by_host = cases(seen, findings)
    first = [cause for case in by_host.values() if case.failing for cause in case.causes()]
    last = [cause for case in by_host.values() if not case.failing for cause in case.causes()]
    replaced = {(cause.rule, cause.hosts) for cause in first}
    kept = [cause for cause in findings if (cause.rule, cause.hosts) not in replaced or cause.kind in NOT_FROM_FILES]
    alone = {(host,): case for host, case in by_host.items()}
    kept = [alone[cause.hosts].with_last_change(cause) if cause.hosts in alone else cause for cause in kept]
    # With node, the run leaves API objects alone, which someone may have removed on purpose.
    due = [host for host, case in by_host.items() if not all(map(case.repaired_in_vain, case.repairable))]
    nodes = playbook("repair_cluster", node=",".join(due))
    return [_with_repair(cause, nodes) for cause in (*first, *kept, *last)]


def _with_repair(cause: Cause, for_nodes: Command) -> Cause:
    """repair_cluster is printed only for what it would change."""
    fix = cause.fix
    if REPAIR not in (fix.command, fix.then) or cause.kind.startswith(("objects.", "addons.")):
        return cause
    if cause.kind.startswith("files."):
        return replace(cause, fix=replace(fix, command=for_nodes))
    text = "no file is damaged or has changed recently. Read the logs, and compare the settings with the inventory"
    return replace(cause, fix=Fix(text, check("create_cluster", "--check"), fix.command if fix.then else CERTIFICATES))
