# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rules about the directory of kubeadm patches (pure)."""

from __future__ import annotations

from collections.abc import Iterator

from ....module_utils._core.finding import ERROR, WARNING, Finding, shown
from ....module_utils._version.version import Minor
from ..._inventory import patch_names
from ..._inventory.model import Inventory, Surroundings, each_value, hosts_to_name
from .rules_overlays import is_newer, is_older

VARIABLE = "kubeops_patches"


def patches(inventory: Inventory, around: Surroundings) -> Iterator[Finding]:
    """kubeadm silently skips some files, and fails on others only after nodes were changed."""
    for hosts, directory in each_value(inventory, VARIABLE):
        for name in around.names(str(directory)) if directory else ():
            problem = _problem(name, f"{directory}/{name}", around, inventory.value("kubeops_version"))
            if problem:
                level, message, fix = problem
                to_name = hosts_to_name(inventory, hosts)
                yield Finding("variables.patches", level, message, fix, hosts=to_name, variable=VARIABLE, value=name)


def _problem(name: str, path: str, around: Surroundings, version: object) -> tuple[str, str, str] | None:
    """Level, message and fix."""
    if patch_names.has_invalid_type(name):
        return (
            ERROR,
            "the patch type after + must be strategic, merge or json",
            f"rename it to {patch_names.meant(name)}",
        )
    for target, since in patch_names.SINCE.items():
        if name.startswith(target) and is_older(version, since):
            return WARNING, f"kubeadm ignores this patch before {Minor(*since)}", "remove it, or upgrade the cluster"
    passed_on = is_newer(version) and patch_names.has_other_target(name)
    if not (passed_on or patch_names.is_read(name)):
        meant = patch_names.meant(name)
        fix = f"rename it to {meant}" if meant not in ("", name) else f"use one of {', '.join(patch_names.TARGETS)}"
        return (
            (WARNING, "kubeadm ignores a patch file with this name", fix)
            if patch_names.looks_like_patch(name)
            else None
        )
    try:
        around.document(path)
    except ValueError as error:
        return ERROR, f"is not valid YAML: {shown(error)}", "correct the file"
    if passed_on:
        return WARNING, "has a target that the collection does not know, and is passed on", "check that kubeadm has it"
    return None


RULES = (patches,)
