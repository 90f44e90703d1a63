# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Requires that a second person has signed the plan of a run."""

from __future__ import annotations

import os
import pwd
import re
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

from ...module_utils._core import clock, saved_text
from ...module_utils._core.errors import KubeopsError, Refusal
from ...module_utils._core.runner import Programs, Runner
from .._inventory.playbooks import BY_NAME, WITH_SCOPE_ALL
from .._plan import approval, document, signature
from .._rules.inventory import rules_environment
from . import settings_fingerprint
from .host import Host

# Allowed signers are usually listed by email address, which need not resemble the user name.
AWX_USERS = ("awx_user_name", "tower_user_name", "awx_user_email", "tower_user_email")
FINGERPRINT = "kubeops_plan_fingerprint"
APPROVERS = "kubeops_approvers"
SCOPE = "kubeops_approval_scope"


def is_required(host: Host, playbook: str, *, destructive: bool = False) -> bool:
    """Whether a second person must approve. destructive: this run destroys data, though its playbook need not."""
    declared = playbook in BY_NAME and BY_NAME[playbook].needs_approval_in_production
    is_exempt = playbook in BY_NAME and BY_NAME[playbook].approval == WITH_SCOPE_ALL and not destructive
    if is_exempt and host.setting(SCOPE) == "standard":
        return False
    if host.get(APPROVERS):
        return True
    if host.setting(SCOPE) != "standard":
        raise Refusal(
            f"{playbook} needs the approval of a second person",
            seen=f"{SCOPE} is {host[SCOPE]}, and {APPROVERS} is not set",
            fix=f"set {APPROVERS} to the file with the SSH keys of people who may approve (docs/plans.md)",
            rule="approval.scope",
        )
    if host.get(rules_environment.VARIABLE) == rules_environment.PRODUCTION and (declared or destructive):
        raise Refusal(
            f"{playbook} needs the approval of a second person in production",
            seen=f"{rules_environment.VARIABLE} is {rules_environment.PRODUCTION}, and {APPROVERS} is not set",
            fix=f"set {APPROVERS} to the file with the SSH keys of people who may approve (docs/plans.md)",
            rule="approval.production",
        )
    return False


def require(host: Host, present: document.Document) -> str:
    """Return who signed the plan, or refuse the run. host: any host of the run."""
    path = str(host.get("kubeops_approved_plan") or "")
    if not path:
        raise Refusal(
            "this run needs a plan that a second person has signed",
            seen="kubeops_approvers is set, and kubeops_approved_plan is not",
            fix="run with --check -e kubeops_plan_file=FILE, have it signed, then pass -e kubeops_approved_plan=FILE",
            rule="approval.missing",
        )
    plan, approvers = _file(path).read_bytes(), _file(str(host[APPROVERS]))
    try:
        text = saved_text.read(plan)
        signers = signature.signers(Runner(Programs()), plan, _file(f"{path}.sig"), approvers)
        approval.refuse_own(signers, runners(host.variables, os.environ))
        approved = document.read(text)
        approval.refuse_other(approved, present, clock.now())
    except ValueError as error:
        raise KubeopsError(f"{path} is not a valid plan file", seen=str(error), fix=approval.AGAIN) from error
    if not settings_fingerprint.same(approved.settings, host.hostvars, approved.hosts):
        raise approval.changed(["variables, or files that they name, have changed"])
    return ", ".join(signers)


def require_fingerprint(host: Host, present: document.Document) -> None:
    """Refuse a run that differs from the dry run whose fingerprint it was given."""
    given = str(host.get(FINGERPRINT) or "")
    salt = given.partition(":")[0]
    if not given:
        return
    if not re.fullmatch(r"([0-9a-f]{2})+:[0-9a-f]+", given):
        fix = "pass the fingerprint from kubeops_plan_result of a dry run; in AWX, launch the workflow, not this job"
        raise Refusal(f"{FINGERPRINT} is not the fingerprint of a plan", repr(given), fix, rule="approval.missing")
    if (
        replace(present, settings=settings_fingerprint.fingerprint(host.hostvars, present.hosts, salt)).fingerprint
        != given
    ):
        raise Refusal(
            "this run differs from the plan that was approved",
            seen="the cluster, the inventory, or a file that a variable names has changed since the dry run",
            fix="repeat the dry run and its approval",
            rule="approval.changed",
        )


def runners(variables: Mapping[str, Any], environment: Mapping[str, str]) -> list[str]:
    """The names of the person who runs the playbook. No variable hides the user that AWX or the system reports."""
    if in_awx := [str(variables[name]) for name in AWX_USERS if variables.get(name)]:
        return list(dict.fromkeys(in_awx))
    user = _user() if os.getuid() else environment.get("SUDO_USER", "")
    return [name for name in (str(variables.get("kubeops_run_by") or ""), "" if user == "root" else user) if name]


def _user() -> str:
    """Containers may run as a user without a name."""
    try:
        return pwd.getpwuid(os.getuid()).pw_name
    except KeyError:
        return ""


def _file(path: str) -> Path:
    """The absolute path; raises where it cannot be read."""
    found = Path(path).expanduser().absolute()
    if not os.access(found, os.R_OK) or not found.is_file():
        raise KubeopsError(f"{found} cannot be read", fix="correct kubeops_approved_plan or kubeops_approvers")
    return found
