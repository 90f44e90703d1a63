# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Replaces the signing keys on a node that have expired or soon will, in their files and in rpm's own store."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path

from ..._core.files import remove, write_atomic
from ..._core.plan import Plan, Step
from ..._core.runner import Runner
from . import rpm_keys
from .keys import Named, Search, described, held_key
from .openpgp import PublicKey
from .repositories import Repository, key_setting, superfluous

WRITE, REPLACE, REMOVE = "replace key", "replace key in rpm", "remove source"


@dataclass(frozen=True)
class Keyring:
    """The keys of a node's repositories. fetch reads a URL. always: fetch even if no key expires soon."""

    runner: Runner
    fetch: Callable[[str], bytes]
    moment: datetime
    always: bool = True

    def plan(self, repositories: Sequence[Repository], named: Mapping[str, Named]) -> Plan:
        """Plan the key replacements. An expired key without a replacement is a warning."""
        extra = superfluous(repositories)
        # Sources that share a key file renew it once. An unmanaged source without one uses apt's own keyrings.
        keyed = {
            (repository.key, repository.foreign or repository.name): repository
            for repository in repositories
            if repository not in extra and repository.key
        }
        plans = [self._plan_one(repository, named[repository.name]) for repository in keyed.values()]
        plans += [_removal(repository) for repository in extra]
        return Plan(
            steps=tuple(step for plan in plans for step in plan.steps),
            before="".join(str(plan.before) for plan in plans),
            after="".join(str(plan.after) for plan in plans),
            warnings=tuple(warning for plan in plans for warning in plan.warnings),
        )

    def _plan_one(self, repository: Repository, named: Named) -> Plan:
        search = Search(repository, self.fetch, self.moment, self.always, bool(self.runner.which("apt-get")))
        renewal = search.renewal(named)
        held = held_key(repository.key)
        key = renewal.key if renewal else held
        steps = list(self._rpm_steps(repository, key)) if key else []
        if renewal and renewal.path:
            steps.insert(0, Step(WRITE, renewal.path, described(renewal.key), {"content": renewal.content}))
        return Plan(
            steps=tuple(steps),
            before=f"{repository.name}: {described(held)}\n" if steps else "",
            after=f"{repository.name}: {described(key)}\n" if steps else "",
            warnings=tuple(self._warnings(repository, key, search.complaints)),
        )

    def _rpm_steps(self, repository: Repository, key: PublicKey) -> Iterator[Step]:
        if self.runner.which("apt-get"):
            return
        for name in rpm_keys.outlived(self.runner, key):
            yield Step(REPLACE, name, described(key), {"file": repository.key})

    def _warnings(self, repository: Repository, key: PublicKey | None, complaints: Sequence[str]) -> Iterator[str]:
        # The package manager downloads a key URL itself.
        if "://" not in repository.key and (key is None or not key.valid_at(self.moment)):
            yield (
                f"There is no valid signing key for {repository.url}. Seen: {described(key)}. {'. '.join(complaints)}. "
                f"Fix: set {key_setting(repository.name)} to a valid key, as a file on the controller or an https URL."
            )

    def apply(self, plan: Plan) -> None:
        """Carry out the plan."""
        for step in plan.steps:
            if step.action == WRITE:
                Path(step.target).parent.mkdir(mode=0o755, parents=True, exist_ok=True)
                write_atomic(step.target, step.data["content"], backup=True, follow=True)
            elif step.action == REMOVE:
                remove(step.target, backup=True)
            else:
                rpm_keys.replace(self.runner, step.target, step.data["file"])


def _removal(repository: Repository) -> Plan:
    step = Step(REMOVE, repository.file, "another package source defines this repository with a different signing key")
    return Plan(steps=(step,), before=f"{repository.file}\n")
