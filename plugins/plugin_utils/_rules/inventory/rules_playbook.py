# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks that a playbook has something to do, so that a run which does nothing cannot succeed (pure)."""

from __future__ import annotations

import difflib
import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import date

from ....module_utils._core import forms
from ....module_utils._core.finding import ERROR, WARNING, Finding, some
from ....module_utils._version.releases import RECOMMENDED
from ....module_utils._version.version import KubeVersion
from ..._inventory.groups import EVERYONE, Joining
from ..._inventory.model import Inventory, Surroundings
from . import rules_controller, rules_environment, rules_sources
from .rules_groups import groups_given, hosts_without_role
from .rules_variables import types_and_choices
from .rules_version import version_form

TEMPLATE_RULE = "variables.template"
TO_DECRYPT = "give the password with --ask-vault-pass or --vault-password-file"
# By words in Ansible's error. The first that match count.
TEMPLATE_FIXES = (
    ("decrypt|vault secret", TO_DECRYPT),
    ("not found|not locate|access the file", "name the file by its full path: lookup('file', inventory_dir ~ '/FILE')"),
    ("from_yaml|yaml.org|while (parsing|scanning)", "correct the file; for a chart's values, leave out from_yaml"),
    (
        "undefined",
        "define the variables that it refers to, or write !unsafe before a string that is meant for another program",
    ),
    ("unexpected|expected|syntax", "if the braces are for Helm or another program, write !unsafe before the string"),
)
SAMPLE_VALUES = {"kubeops_extra_addons": "[metrics-server]"}


@dataclass(frozen=True)
class Run:
    """How the playbook was started.

    needs: groups that its plays run on; at least one must have a host. hosts: those that match --limit.
    requires: groups that must have hosts in the inventory, regardless of --limit.
    variables: at least one of these must be set. named: the hosts in each variable that must name hosts.
    limit, tags: as given. inherited: tags inherited from a playbook that imports this one.
    direct: it was named on the command line, so no other plays run.
    drill: it causes a failure on purpose. environments: kubeops_environment by host.
    """

    needs: Sequence[str]
    hosts: Collection[str]
    limit: str = ""
    tags: Collection[str] = ("all",)
    inherited: Collection[str] = ()
    direct: bool = True
    requires: Sequence[str] = ()
    variables: Sequence[str] = ()
    named: Mapping[str, Sequence[str]] = field(default_factory=dict)
    drill: bool = False
    ansible_core: str = ""
    environments: Mapping[str, str] = field(default_factory=dict)

    @property
    def selected(self) -> bool:
        """Whether --tags selects the plays. The collection's own tasks have no tags."""
        asked = {*self.tags}
        whole = "tagged" in asked if self.inherited else "untagged" in asked
        return "all" in asked or whole or bool(asked & {*self.inherited})


def check(inventory: Inventory, run: Run, broken: Sequence[Finding] = ()) -> list[Finding]:
    """Findings about a run that would do nothing, and about variables of the wrong type. broken: see not_templated."""
    if not run.selected:
        return [_nothing_tagged(run)] if run.direct else []
    around = Surroundings(date.min)  # these rules do not use it
    types = (replace(finding, level=WARNING) for finding in types_and_choices(inventory, around))
    # A playbook that needs a version installs it. Backups and repairs must still run.
    of_sources = ERROR if "kubeops_version" in run.variables else WARNING
    return [
        *rules_controller.check(run.ansible_core),
        *_no_hosts(inventory, around, run),
        *_broken(run, broken),
        *(() if any(finding.variable in run.variables for finding in broken) else _required(inventory, around, run)),
        *_named(inventory, run),
        *_relative(inventory),
        *rules_environment.check(run.environments, drill=run.drill),
        *groups_given(inventory, around),
        *types,
        *(replace(finding, level=of_sources) for finding in rules_sources.blank(inventory, around)),
    ]


def translated(new: Iterable[Joining]) -> Iterator[Finding]:
    """Only the collection's playbooks map other tools' groups to its own. Users' plays must do that themselves."""
    hosts: dict[str, list[str]] = {}
    for joining in new:
        hosts.setdefault(joining.group, []).append(joining.host)
    for group, members in hosts.items():
        yield Finding(
            "groups.translated",
            WARNING,
            f"these hosts are checked as members of {group}, but only the collection's playbooks add them to it",
            f"in your own playbook, add them to {group} with ansible.builtin.add_host before the roles run",
            hosts=tuple(members),
            variable="group",
            value=group,
        )


def _nothing_tagged(run: Run) -> Finding:
    return Finding(
        "playbook.tags",
        ERROR,
        "no task has this tag, so the run would do nothing",
        "leave --tags out: a run changes only what differs from the inventory. Use --limit to select hosts",
        variable="--tags",
        value=",".join(run.tags),
    )


def _no_hosts(inventory: Inventory, around: Surroundings, run: Run) -> Iterator[Finding]:
    """An error if there is no host to run on, and findings about hosts in unrecognized groups."""
    unassigned = [finding for finding in hosts_without_role(inventory, around) if finding.rule == "groups.unknown"]
    wanted = [host for name in run.needs for host in inventory.group(name)]
    missing = [name for name in run.requires if not inventory.group(name)]
    if not missing and (any(host in run.hosts for host in wanted) or not run.needs):
        yield from (replace(finding, level=WARNING) for finding in unassigned)
    elif wanted and not missing:
        yield Finding(
            "playbook.limit",
            ERROR,
            f"matches no host in {_either(run.needs)}, which this playbook runs on",
            f"choose one of {some(wanted)}, or leave --limit out",
            variable="--limit",
            value=run.limit,
        )
    else:
        there = sorted(name for name in inventory.groups if name not in EVERYONE and inventory.groups[name])
        yield Finding(
            "groups.no_control_plane",
            ERROR,
            f"no host is in {_either(missing or run.needs)}, which this playbook runs on; "
            f"the inventory has {f'the groups {some(there)}' if there else 'no groups with hosts'}",
            "check that -i names the right inventory, and add the hosts to these groups",
            variable="group",
            value=", ".join(missing or run.needs),
        )
        yield from unassigned


def not_templated(host: str, name: str, reason: str) -> Finding:
    """A variable whose template fails."""
    fix = next(
        (fix for words, fix in TEMPLATE_FIXES if re.search(words, reason, re.IGNORECASE)), "correct the template"
    )
    return Finding(TEMPLATE_RULE, ERROR, f"its Jinja template fails: {reason}", fix, hosts=(host,), variable=name)


def _broken(run: Run, broken: Iterable[Finding]) -> Iterator[Finding]:
    """The playbook may not need the others, and a repair must run without the password of their vault."""
    for finding in broken:
        if finding.variable in run.variables:
            yield finding
        elif "undefined" in finding.message:
            yield replace(finding, level=WARNING)


def _required(inventory: Inventory, around: Surroundings, run: Run) -> Iterator[Finding]:
    """A required variable is missing, or the target version cannot be read."""
    given = [name for name in run.variables if inventory.is_given(name)]
    if given == ["kubeops_version"] and not forms.MINOR_VERSION.fullmatch(str(inventory.value(given[0])).strip()):
        try:
            KubeVersion.parse(inventory.value("kubeops_version"))
        except ValueError:
            yield from version_form(inventory, around)
    elif run.variables and not given:
        name = run.variables[0]
        example = SAMPLE_VALUES.get(name, RECOMMENDED)
        fix = f"write {name}: {example} in the inventory, or pass -e {name}={example.strip('[]')}"
        yield Finding("playbook.variable", ERROR, "is required but not set", fix, variable=name)


def _named(inventory: Inventory, run: Run) -> Iterator[Finding]:
    """A variable names no host, or a host that the playbook does not run on."""
    known = list(dict.fromkeys(host for name in run.needs for host in inventory.group(name)))
    for variable, names in run.named.items():
        unknown = [name for name in names if name not in known]
        if not names or unknown:
            meant = [host for name in unknown for host in difflib.get_close_matches(name, known)]
            what = f"no host called {some(unknown)} is in {_either(run.needs)}" if names else "must name a host"
            choices = some(list(dict.fromkeys(meant)) or known)
            fix = f"pass -e {variable}=HOST, or several hosts with commas and no spaces. Choose from {choices}"
            yield Finding("playbook.hosts", ERROR, what, fix, variable=variable, value=",".join(names))


def _relative(inventory: Inventory) -> Iterator[Finding]:
    """Modules have different working directories, so a relative path would scatter the output."""
    path = str(inventory.value("kubeops_output_directory") or "")
    if path and not path.startswith(("/", "~")):
        fix = "start it with / or ~/"
        yield Finding(
            "playbook.output", ERROR, "must be an absolute path", fix, variable="kubeops_output_directory", value=path
        )


def _either(names: Sequence[str]) -> str:
    return f"the group {names[0]}" if len(names) == 1 else f"one of the groups {', '.join(names)}"
