# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks that jobs will be able to run: before AWX is changed, and once it has fetched the repositories."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace

from ..._core import clock
from ..._core.errors import KubeopsError, Refusal
from .api import Answer, Api
from .reconcile import Reconciler
from .wanted import INVENTORIES, Pattern, Settings

# Version 1.0.0 used this address by default. The GitHub organization is not this project's.
FORMER_DEFAULT = re.compile(r"github\.com[/:]kubeops/cluster(\.git)?/?$", re.IGNORECASE)
SYNC_SECONDS = 900.0
UNFINISHED = ("new", "pending", "waiting", "running", "updating")
LINES = 12
COPY = "cp -r ~/.ansible/collections/ansible_collections/kubeops/cluster/extensions ."


def completed(api: Api, reconciler: Reconciler, pattern: Pattern, settings: Settings) -> Settings:
    """The settings with what only AWX knows: the URL of an existing project, and the user's rights."""
    project = reconciler.owned("projects", pattern.project) or {}
    url = settings.playbooks_url or project.get("scm_url", "")
    if not url:
        raise Refusal(
            "configure_awx_playbooks_url is not set",
            seen=f"AWX has no project {pattern.project!r} yet",
            fix="set it to your git repository with the inventories, or to a copy of this collection (docs/awx.md)",
            rule="awx.playbooks_url",
        )
    return replace(settings, playbooks_url=url, superuser=bool(api.get("me/")["results"][0]["is_superuser"]))


def refuse_unusable(api: Api, reconciler: Reconciler, settings: Settings) -> None:
    """AWX installs collections only for organizations with a Galaxy credential (RunProjectUpdate in tasks/jobs.py)."""
    if not settings.image and not api.get(f"organizations/{reconciler.organization}/galaxy_credentials/")["count"]:
        raise Refusal(
            "AWX would not install the collection, so every job would fail",
            seen=f"the organization {settings.organization} has no Galaxy credential",
            fix="add 'Ansible Galaxy' under Organizations > Edit > Galaxy Credentials, or set configure_awx_image",
            rule="awx.galaxy_credential",
        )
    if settings.approvers and not settings.approvers.startswith("/") and not settings.own_repository:
        raise Refusal(
            "jobs could not read the file of configure_awx_approvers",
            seen=f"{settings.approvers} is a relative path, and jobs do not run in the repository of the inventories",
            fix="set configure_awx_playbooks_url to configure_awx_inventories_url, or use a mounted directory",
            rule="awx.approvers",
        )


def warnings(reconciler: Reconciler, pattern: Pattern, settings: Settings) -> Iterator[str]:
    """Warnings about problems that the run does not fix."""
    if FORMER_DEFAULT.search(settings.playbooks_url):
        yield (
            f"The project {pattern.project!r} uses {settings.playbooks_url}, which does not belong to the authors of "
            "this collection. Whoever publishes code there gets the SSH key of your nodes. "
            "Fix: set configure_awx_playbooks_url to a repository that you control."
        )
    kinds = [credential_type["name"] for credential_type in pattern.setup.get("controller_credential_types", ())]
    missing = [name for name in kinds if not settings.superuser and not reconciler.owned("credential_types", name)]
    if missing:
        yield f"Only an AWX superuser can create credential types, so these were skipped: {', '.join(missing)}."


def wait_for_projects(api: Api, reconciler: Reconciler, pattern: Pattern, settings: Settings) -> None:
    """Raise if AWX cannot fetch a repository, or the templates' playbooks are not in it."""
    fix = "correct the repository's URL and branch, or configure_awx_scm_credential, then run again"
    for name in (pattern.project, *([INVENTORIES] if settings.inventories_url else ())):
        _synchronise(api, "projects", reconciler.owned("projects", name) or {}, fix)
    project = reconciler.owned("projects", pattern.project) or {}

    def missing() -> list[str]:
        found = api.get(f"projects/{project['id']}/playbooks/")
        return sorted({pattern.playbook(template) for template in pattern.templates}.difference(found))

    if missing():  # the repository may have them by now
        _synchronise(api, "projects", project, fix, again=True)
    if absent := missing():
        raise KubeopsError(
            f"{settings.playbooks_url} lacks {len(absent)} playbooks of the job templates",
            seen=f"the first is {absent[0]}",
            fix=f"run `{COPY}` in that repository, commit and push, then run again",
        )


def wait_for_inventories(api: Api, reconciler: Reconciler, settings: Settings) -> None:
    """Raise if AWX cannot read an inventory."""
    fix = (
        "correct its path in configure_awx_clusters. AWX cannot read fully encrypted files: encrypt single values "
        "with ansible-vault encrypt_string"
    )
    for cluster, path in settings.clusters.items() if settings.inventories_url else ():
        inventory = reconciler.owned("inventories", cluster) or {}
        source = reconciler.find("inventory_sources", name=path, inventory=inventory["id"]) or {}
        _synchronise(api, "inventory_sources", source, fix)


def _synchronise(api: Api, kind: str, found: Answer, fix: str, *, again: bool = False) -> None:
    """Wait for an update that is running. Start one if the last failed, or there was none."""
    path = f"{kind}/{found['id']}/"
    status = api.get(path)["status"]
    if status not in UNFINISHED and (again or status != "successful"):
        api.post(f"{path}update/", {})
    updates = f"{path}{'project' if kind == 'projects' else 'inventory'}_updates/?order_by=-id&page_size=1"
    last = clock.watch(
        lambda: api.get(updates)["results"][0], lambda update: update["status"] not in UNFINISHED, SYNC_SECONDS
    )
    if last["status"] != "successful":
        output = api.get(f"{last['type']}s/{last['id']}/stdout/?format=json")["content"]
        lines = re.sub(r"\x1b\[[\d;]*m", "", output).strip().splitlines()[-LINES:]
        seen = "\n".join(filter(None, [f"status {last['status']}", last.get("job_explanation"), *lines]))
        raise KubeopsError(f"AWX could not update {found['name']!r}", seen, fix)
