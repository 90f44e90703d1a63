# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the desired AWX objects from a pattern and the user's settings (pure)."""

from __future__ import annotations

import json
import posixpath
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from .model import Node, Reference, Wanted

INVENTORIES = "Kubernetes inventories"
# The options that are prompted on launch.
ASKED = (
    "credential", "diff_mode", "inventory", "job_type", "limit", "scm_branch", "variables", "verbosity",
)  # fmt: skip
# With these, whoever launches a job could switch off approval or run other code.
LOCKED = ("credential", "scm_branch", "variables")
# Where a job finds its project (CONTAINER_ROOT in awx/main/constants.py).
PROJECT = "/runner/project"
KEY_FILES = frozenset({"kubeops_backup_key", "kubeops_encryption_config"})
APPROVED_PLAN = {
    "type": "text",
    "question_name": "Approved plan",
    "question_description": "Path of the plan file that a second person has signed.",
    "variable": "kubeops_approved_plan",
    "required": False,
}


@dataclass(frozen=True)
class Settings:
    """playbooks_url, inventories_url: of git repositories. scm_credential: for both; empty where they are public.

    clusters: the name of each with the path of its inventory in that repository. credentials: names of those that every
    job gets. image: of an execution environment; empty for AWX's own. approvers: the allowed signers file that
    every job has to use. superuser: whether the user of the API is one.
    """

    organization: str
    playbooks_url: str
    playbooks_branch: str
    inventories_url: str
    inventories_branch: str
    scm_credential: str
    clusters: Mapping[str, str]
    credentials: tuple[str, ...]
    image: str
    approvers: str = ""
    superuser: bool = True

    @property
    def own_repository(self) -> bool:
        """Whether jobs run in the inventory repository, and so can read the files next to the inventories."""
        return self.playbooks_url == self.inventories_url


@dataclass(frozen=True)
class Pattern:
    """meta/pattern.json and setup.yml of a directory below extensions/patterns."""

    name: str
    resources: Mapping[str, Any]
    setup: Mapping[str, Sequence[Mapping[str, Any]]]

    @property
    def templates(self) -> list[Mapping[str, Any]]:
        """Every job template."""
        return [*self.resources["controller_job_templates"], *self.setup.get("controller_templates", ())]

    @property
    def project(self) -> str:
        """The name of the project with the playbooks."""
        return str(self.resources["controller_project"]["name"])

    def playbook(self, template: Mapping[str, Any]) -> str:
        """The path of a template's playbook in that project."""
        return f"extensions/patterns/{self.name}/playbooks/{template['playbook']}"

    def template(self, name: str) -> Reference:
        """A job template or a workflow."""
        jobs = {template["name"] for template in self.templates}
        return Reference("job_templates" if name in jobs else "workflow_job_templates", name)


def objects(pattern: Pattern, settings: Settings) -> Iterator[Wanted]:
    """All objects, each after its dependencies."""
    if settings.superuser:  # CredentialTypeAccess in awx/main/access.py
        yield from map(credential_type, pattern.setup.get("controller_credential_types", ()))
    if settings.image:
        yield environment(settings)
    yield from projects(pattern, settings)
    if settings.inventories_url:
        for cluster, path in settings.clusters.items():
            yield from inventory(cluster, path, settings)
    for template in pattern.templates:
        yield job_template(template, pattern, settings)
    for workflow in pattern.setup.get("controller_workflows", ()):
        yield workflow_template(workflow, pattern, settings)
    for schedule in pattern.setup.get("controller_schedules", ()):
        yield from (scheduled(schedule, cluster, pattern) for cluster in settings.clusters)


def credential_type(given: Mapping[str, Any]) -> Wanted:
    """A credential type: its input fields and injectors."""
    fields = {name: given[name] for name in ("description", "kind", "inputs", "injectors")}
    return Wanted("credential_types", given["name"], fields, within=())


def environment(settings: Settings) -> Wanted:
    """The image for jobs. Only a superuser can create one for all organizations."""
    owner = {} if settings.superuser else {"organization": Reference("organizations", settings.organization)}
    return Wanted("execution_environments", "Kubernetes", {"image": settings.image, **owner}, within=tuple(owner))


def projects(pattern: Pattern, settings: Settings) -> Iterator[Wanted]:
    """A repository with inventories is fetched before every job, a copy of the collection only on request."""
    found = pattern.resources["controller_project"]
    branch = settings.playbooks_branch or (settings.inventories_branch if settings.own_repository else "")
    yield project(found, settings.playbooks_url, branch, settings, update=settings.own_repository)
    if settings.inventories_url:
        own = {"name": INVENTORIES, "description": "Inventories of Kubernetes clusters."}
        yield project(own, settings.inventories_url, settings.inventories_branch, settings, update=True)


def project(given: Mapping[str, str], url: str, branch: str, settings: Settings, *, update: bool) -> Wanted:
    """A git repository. With allow_override, its templates can be created before AWX has synced it."""
    fields = {
        "description": given["description"],
        "organization": Reference("organizations", settings.organization),
        "scm_type": "git",
        "scm_url": url,
        "scm_branch": branch,
        "scm_update_on_launch": update,
        "allow_override": True,
    }
    if settings.scm_credential:
        fields["credential"] = Reference("credentials", settings.scm_credential)
    return Wanted("projects", given["name"], fields)


def inventory(cluster: str, path: str, settings: Settings) -> Iterator[Wanted]:
    """The inventory of a cluster, and where it comes from."""
    yield Wanted("inventories", cluster, {"organization": Reference("organizations", settings.organization)})
    source = {
        "inventory": Reference("inventories", cluster),
        "source": "scm",
        "source_project": Reference("projects", INVENTORIES),
        "source_path": path,
        "update_on_launch": True,
        "overwrite": True,
        "overwrite_vars": True,
    }
    yield Wanted("inventory_sources", path, source, within=("inventory",))


def job_template(given: Mapping[str, Any], pattern: Pattern, settings: Settings) -> Wanted:
    """The job template for a playbook."""
    fields: dict[str, Any] = {
        "description": given["description"],
        "organization": Reference("organizations", settings.organization),
        "project": Reference("projects", pattern.project),
        "playbook": pattern.playbook(given),
        "job_type": given.get("job_type", "run"),
        **{f"ask_{name}_on_launch": False for name in LOCKED if settings.approvers},
    }
    if settings.image:
        fields["execution_environment"] = Reference("execution_environments", "Kubernetes")
    return Wanted(
        "job_templates",
        given["name"],
        fields,
        initial={f"ask_{name}_on_launch": True for name in ASKED},
        variables=given.get("extra_vars", {}),
        enforced_variables=enforced_variables(settings),
        survey=job_survey(given, settings),
        credentials=settings.credentials,
        unused_credential_types=tuple(unused_credential_types(given, pattern)),
        labels=tuple(given.get("labels", ())),
    )


def unused_credential_types(template: Mapping[str, Any], pattern: Pattern) -> Iterator[str]:
    """A key file goes only to the templates that ask for its path. Nightly jobs must not get the private key."""
    asked = {question["variable"] for question in (template.get("survey") or {}).get("spec", ())}
    for kind in pattern.setup.get("controller_credential_types", ()):
        keys = KEY_FILES.intersection(kind["injectors"].get("extra_vars", ()))
        if keys and keys.isdisjoint(asked):
            yield kind["name"]


def enforced_variables(settings: Settings) -> dict[str, str]:
    """AWX imports an inventory into its database, so inventory_dir would name a directory without the user's files."""
    found = {"kubeops_approvers": posixpath.join(PROJECT, settings.approvers)} if settings.approvers else {}
    if settings.own_repository and settings.clusters:
        directories = {name: _directory(path) for name, path in settings.clusters.items()}
        found["inventory_dir"] = f"{{{{ {json.dumps(directories)}.get(awx_inventory_name, '{PROJECT}') }}}}"
    return found


def _directory(inventory_path: str) -> str:
    """An inventory is a file with a suffix, a file called hosts, or a directory."""
    path = posixpath.normpath(posixpath.join(PROJECT, inventory_path))
    directory, name = posixpath.split(path)
    return directory if name == "hosts" or name.endswith((".yml", ".yaml", ".ini", ".json", ".toml")) else path


def job_survey(given: Mapping[str, Any], settings: Settings) -> Mapping[str, Any]:
    """Without the prompt for variables, the survey is the only way to name a signed plan."""
    survey = given.get("survey") or {}
    asked = [*given.get("extra_vars", ()), *(question["variable"] for question in survey.get("spec", ()))]
    if not settings.approvers or APPROVED_PLAN["variable"] in asked or given.get("job_type") == "check":
        return survey
    return {"name": given["name"], "description": "", **survey, "spec": [*survey.get("spec", ()), APPROVED_PLAN]}


def workflow_template(given: Mapping[str, Any], pattern: Pattern, settings: Settings) -> Wanted:
    """A workflow. survey_of: the job template whose survey it shows on launch."""
    surveys = {template["name"]: template.get("survey") for template in pattern.templates}
    survey = surveys.get(given.get("survey_of", "")) or {}
    fields = {
        "description": given["description"],
        "organization": Reference("organizations", settings.organization),
        # A workflow passes its variables to its jobs, whatever their own prompts are.
        **({"ask_variables_on_launch": False} if settings.approvers else {}),
    }
    prompts = {f"ask_{name}_on_launch": True for name in ("inventory", "limit", "variables")}
    nodes = tuple(node(entry, pattern) for entry in given["simplified_workflow_nodes"])
    return Wanted("workflow_job_templates", given["name"], fields, initial=prompts, survey=survey, nodes=nodes)


def node(given: Mapping[str, Any], pattern: Pattern) -> Node:
    """One step."""
    template = given.get("unified_job_template")
    return Node(
        given["identifier"],
        pattern.template(template) if template else None,
        given.get("approval_node", {}),
        tuple(given.get("success_nodes", ())),
    )


def scheduled(given: Mapping[str, Any], cluster: str, pattern: Pattern) -> Wanted:
    """A schedule for one cluster."""
    fields = {
        "unified_job_template": pattern.template(given["unified_job_template"]),
        "inventory": Reference("inventories", cluster),
    }
    initial = {"rrule": given["rrule"], "extra_data": given.get("extra_data", {})}
    return Wanted("schedules", f"{cluster}: {given['name']}", fields, ("unified_job_template",), initial)
