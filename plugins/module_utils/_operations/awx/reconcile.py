# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reconciles AWX objects. Objects that are up to date, and those added by users, are left alone."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..._core.errors import KubeopsError
from ..._core.plan import Step
from . import merge
from .api import Answer, Api
from .model import Node, Reference, Wanted

# The ID of an object that check mode only pretended to create.
NOT_YET = 0


class Reconciler:
    """Objects must come after those that they refer to. steps: what was done, or would be done in check mode.

    organization: the name of the owning organization. Other organizations may have objects with the same names.
    """

    def __init__(self, api: Api, organization: str, *, check_mode: bool) -> None:
        self._api, self._check_mode = api, check_mode
        self._present: dict[str, list[Answer]] = {}
        self.organization: int | None = None
        self.organization = self._id(Reference("organizations", organization))
        self.steps: list[Step] = []

    def ensure(self, wanted: Wanted) -> None:
        """Reconcile one object and its related objects."""
        fields, target = self._resolved(wanted.fields), f"{wanted.kind} {wanted.name}"
        before = self.find(wanted.kind, name=wanted.name, **{name: fields[name] for name in wanted.within})
        if before is None:
            fields = {**self._resolved(wanted.initial), **fields}
        if wanted.variables or wanted.enforced_variables:
            fields["extra_vars"] = _variables(wanted, (before or {}).get("extra_vars", ""))
        found = self._with_fields(wanted.kind, target, before, {"name": wanted.name, **fields})
        path = f"{wanted.kind}/{found['id']}"
        if wanted.survey:
            self._survey(path, target, wanted.survey, new=before is None)
        self._credentials(path, target, found, wanted)
        self._labels(path, target, found, wanted.labels, fields.get("organization", NOT_YET))
        if wanted.nodes:
            self._nodes(found["id"], wanted)

    def _resolved(self, fields: Mapping[str, Any]) -> dict[str, Any]:
        return {name: self._id(value) if isinstance(value, Reference) else value for name, value in fields.items()}

    def owned(self, kind: str, name: str) -> Answer | None:
        """The object of this name that belongs to the organization, or to none."""
        every = (self.find(kind, name=name, organization=owner) for owner in (self.organization, None))
        return next(filter(None, every), None)

    def find(self, kind: str, **wanted: Any) -> Answer | None:
        """The object with these values. AWX is asked once for each kind."""
        if kind not in self._present:
            self._present[kind] = list(self._api.every(kind))
        every = (
            candidate
            for candidate in self._present[kind]
            if all(candidate.get(name) == value for name, value in wanted.items())
        )
        return next(every, None)

    def _id(self, reference: Reference) -> int:
        """The ID of an existing object."""
        return int(self._existing(reference)["id"])

    def _existing(self, reference: Reference) -> Answer:
        found = self.owned(reference.kind, reference.name)
        if found is None:
            kind = reference.kind.replace("_", " ")
            raise KubeopsError(f"AWX has no {reference.name!r} among its {kind}", fix="create it, or correct the name")
        return found

    def _with_fields(self, kind: str, target: str, found: Answer | None, fields: Mapping[str, Any]) -> Answer:
        if found is None:
            self.steps.append(Step("create", target, "it does not exist"))
            made = {**fields, "id": NOT_YET} if self._check_mode else self._api.post(f"{kind}/", fields)
            self._present[kind].append(made)
            return made
        other = {name: value for name, value in fields.items() if found.get(name) != value}
        if not other:
            return found
        self.steps.append(Step("change", target, f"{', '.join(other)} differs"))
        return found if self._check_mode else self._api.patch(f"{kind}/{found['id']}/", other)

    def _survey(self, path: str, target: str, survey: Mapping[str, Any], *, new: bool) -> None:
        present = {} if new else self._api.get(f"{path}/survey_spec/")
        survey = merge.survey(present, survey)
        if survey == present:
            return
        self.steps.append(Step("write", f"survey of {target}", "it differs"))
        if not self._check_mode:
            # First, because a later run would take a disabled survey for the user's choice.
            if not present:
                self._api.patch(f"{path}/", {"survey_enabled": True})
            self._api.post(f"{path}/survey_spec/", survey)

    def _credentials(self, path: str, target: str, found: Answer, wanted: Wanted) -> None:
        """A template has one credential of each type, except for vaults. A user's choice is kept."""
        summary = found.get("summary_fields", {}).get("credentials", ())
        present = [self.find("credentials", id=attached["id"]) or attached for attached in summary]
        unused = [self.find("credential_types", name=name) for name in wanted.unused_credential_types]
        for name in wanted.credentials:
            credential = self._existing(Reference("credentials", name))
            if any(unused_type and unused_type["id"] == credential["credential_type"] for unused_type in unused):
                continue
            same = "id" if credential["kind"] == "vault" else "credential_type"
            if credential[same] in [attached.get(same) for attached in present]:
                continue
            self.steps.append(
                Step("attach", f"credential {name} to {target}", "the template has no credential of this type")
            )
            if not self._check_mode:
                self._api.post(f"{path}/credentials/", {"id": credential["id"]})

    def _labels(self, path: str, target: str, found: Answer, names: tuple[str, ...], organization: int) -> None:
        present = {label["name"] for label in found.get("summary_fields", {}).get("labels", {}).get("results", ())}
        for name in names:
            if name not in present:
                self.steps.append(Step("attach", f"label {name} to {target}", "the label is missing"))
                if not self._check_mode:
                    self._api.post(f"{path}/labels/", {"name": name, "organization": organization})

    def _nodes(self, workflow: int, wanted: Wanted) -> None:
        """Create all nodes first, then the links between them."""
        made = {node.identifier: self._node(workflow, wanted.name, node) for node in wanted.nodes}
        for node in wanted.nodes:
            here = made[node.identifier]
            for following in node.success_nodes:
                there = made[following]["id"]
                if there == NOT_YET or there not in here.get("success_nodes", ()):
                    self.steps.append(
                        Step("connect", f"{node.identifier} to {following} in {wanted.name}", "the link is missing")
                    )
                    if not self._check_mode:
                        self._api.post(f"workflow_job_template_nodes/{here['id']}/success_nodes/", {"id": there})

    def _node(self, workflow: int, name: str, node: Node) -> Answer:
        kind, target = "workflow_job_template_nodes", f"node {node.identifier} of {name}"
        place = {"workflow_job_template": workflow, "identifier": node.identifier}
        found = self._with_fields(kind, target, self.find(kind, **place), place)
        if node.template:
            # AWX refuses a new node whose template prompts for an inventory, although the workflow supplies it.
            found = self._with_fields(kind, target, found, {"unified_job_template": self._id(node.template)})
        if node.approval:
            self._approval(target, found, node.approval)
        return found

    def _approval(self, target: str, found: Answer, approval: Mapping[str, Any]) -> None:
        present = found.get("summary_fields", {}).get("unified_job_template") or {}
        if all(present.get(name) == value for name, value in approval.items()):
            return
        self.steps.append(Step("write", f"approval in {target}", "it differs"))
        if self._check_mode:
            return
        if present:
            self._api.patch(f"workflow_approval_templates/{present['id']}/", approval)
        else:
            self._api.post(f"workflow_job_template_nodes/{found['id']}/create_approval_template/", approval)


def _variables(wanted: Wanted, present: str) -> str:
    try:
        return merge.variables(present, wanted.variables, wanted.enforced_variables)
    except ValueError as error:
        fix = "in AWX, switch the template's variables from YAML to JSON and save it, then run again"
        raise KubeopsError(f"the variables of {wanted.name!r} cannot be read", str(error), fix) from error
