# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What has to change in the kernel settings of a node, and what cannot. Pure."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from typing import Any

from ..._core.plan import Plan, Refused, Step
from . import accept_ra, swap
from .actions import LOAD, SET, WRITE
from .model import Observed, Sysctl, Wanted, modules_text, same_value, sysctl_path, sysctl_text

NO_KEY = Sysctl(value=None)


def plan_settings(requested: Wanted, seen: Observed) -> Plan:
    """Steps in the order swap, modules, sysctls: net.bridge keys exist only once br_netfilter is loaded."""
    wanted = _with_implied(requested, seen)
    swap_steps = swap.turn_off(seen.swap) if wanted.swap_off else swap.tolerate(seen.swap)
    steps = (*swap_steps, *_modules(wanted, seen), *_sysctls(wanted, seen), *_minimums(wanted, seen))
    before, after = _diff(wanted, seen, steps)
    return Plan(
        steps=steps,
        refusals=tuple(_refusals(wanted, seen)),
        before=before,
        after=after,
        warnings=tuple(_warnings(wanted, seen)),
    )


def _with_implied(wanted: Wanted, seen: Observed) -> Wanted:
    """Add the modules and sysctls that depend on the node. accept_ra has to be set before forwarding."""
    listed = (seen.modules_file or "").splitlines()
    modules = [name for name in wanted.autoloaded_modules if name in listed or name not in seen.effective_modules]
    forwarding = wanted.sysctls.get(accept_ra.FORWARDING) == "1"
    first = accept_ra.sysctls(seen.routing, seen.sysctl_file or "") if forwarding else {}
    first.update({name: value for name, value in wanted.sysctls.items() if name.endswith(".accept_ra")})
    explicit = {sysctl_path(name) for name in wanted.sysctls}
    return replace(
        wanted,
        modules=tuple(dict.fromkeys((*wanted.modules, *modules))),
        sysctls={**first, **wanted.sysctls},
        minimum_sysctls={
            name: least for name, least in wanted.minimum_sysctls.items() if sysctl_path(name) not in explicit
        },
    )


def _modules(wanted: Wanted, seen: Observed) -> Iterator[Step]:
    content = modules_text(wanted.modules)
    if seen.modules_file != content and (wanted.modules or seen.modules_file):
        yield Step(WRITE, wanted.modules_file, _file_reason(seen.modules_file), {"content": content})
    for name in _missing_modules(wanted, seen):
        yield Step(LOAD, name, "neither loaded nor built in")


def _missing_modules(wanted: Wanted, seen: Observed) -> list[str]:
    return [name for name in wanted.modules if name not in seen.effective_modules]


def _sysctls(wanted: Wanted, seen: Observed) -> Iterator[Step]:
    present = {name: value for name, value in wanted.sysctls.items() if not _skipped(name, wanted, seen)}
    content = sysctl_text(present)
    if seen.sysctl_file != content and (present or seen.sysctl_file):
        yield Step(WRITE, wanted.sysctl_file, _file_reason(seen.sysctl_file), {"content": content})
    for name, value in present.items():
        live = seen.sysctls.get(name, NO_KEY).value
        if not same_value(live, value):
            yield Step(SET, name, f"is {live or 'not available yet'}, expected {value}", {"value": value})


def _minimums(wanted: Wanted, seen: Observed) -> Iterator[Step]:
    """A key stays in the file once it was raised, because the next boot needs it again."""
    low = {name: key for name, key in _too_low(wanted, seen).items() if key.writable}
    listed = {line.partition(" = ")[0] for line in _lines(seen.minimum_file)}
    kept = {name: str(least) for name, least in wanted.minimum_sysctls.items() if name in low or name in listed}
    content = sysctl_text(kept)
    if seen.minimum_file != content and (kept or seen.minimum_file):
        yield Step(WRITE, wanted.minimum_file, _file_reason(seen.minimum_file), {"content": content})
    for name, key in low.items():
        yield Step(SET, name, f"is {key.value}, expected at least {kept[name]}", {"value": kept[name]})


def _too_low(wanted: Wanted, seen: Observed) -> dict[str, Sysctl]:
    keys = {name: seen.sysctls.get(name, NO_KEY) for name in wanted.minimum_sysctls}
    return {name: key for name, key in keys.items() if key.value and int(key.value) < wanted.minimum_sysctls[name]}


def _skipped(name: str, wanted: Wanted, seen: Observed) -> bool:
    """An optional key that the kernel lacks, or keeps read-only at another value."""
    key = seen.sysctls.get(name, NO_KEY)
    settable = same_value(key.value, wanted.sysctls[name]) or (key.value is not None and key.writable)
    return name in wanted.optional_sysctls and not settable


def _file_reason(content: str | None) -> str:
    return "missing" if content is None else "content differs"


def _refusals(wanted: Wanted, seen: Observed) -> Iterator[Refused]:
    modules_to_come = bool(_missing_modules(wanted, seen))
    for name, value in wanted.sysctls.items():
        key = seen.sysctls.get(name, NO_KEY)
        if name in wanted.optional_sysctls or same_value(key.value, value):
            continue
        if key.value is None and not modules_to_come:
            yield Refused(
                "sysctl-exists",
                f"this kernel has no sysctl {name}, which should be {value}",
                "sysctls",
                "remove the sysctl, load the kernel module that provides it, or list it in node_prep_sysctls_optional",
            )
        elif key.value is not None and not key.writable:
            yield Refused(
                "sysctl-writable",
                f"the sysctl {name} should be {value}, but it is {key.value} and read-only",
                "sysctls",
                "set it on the host that runs this container, or list it in node_prep_sysctls_optional",
            )


def _warnings(wanted: Wanted, seen: Observed) -> Iterator[str]:
    for name in sorted(wanted.optional_sysctls & set(wanted.sysctls)):
        if _skipped(name, wanted, seen):
            yield f"optional sysctl {name} cannot be set on this kernel and is skipped"
    for name, key in _too_low(wanted, seen).items():
        if not key.writable:
            least = wanted.minimum_sysctls[name]
            yield f"the sysctl {name} is {key.value} and read-only; set it to {least} on this container's host"


def _diff(wanted: Wanted, seen: Observed, steps: tuple[Step, ...]) -> tuple[dict[str, Any], dict[str, Any]]:
    """What --diff shows: only what the steps touch."""
    contents = {
        swap.FSTAB: seen.swap.fstab,
        swap.DROP_IN: seen.swap.drop_in,
        wanted.modules_file: seen.modules_file,
        wanted.sysctl_file: seen.sysctl_file,
        wanted.minimum_file: seen.minimum_file,
    }
    before: dict[str, Any] = {}
    after: dict[str, Any] = {}
    for step in steps:
        key = f"{step.action} {step.target}"
        if step.action == WRITE:
            before[key], after[key] = _lines(contents[step.target]), _lines(step.data["content"])
        elif step.action == SET:
            before[key], after[key] = seen.sysctls.get(step.target, NO_KEY).value, step.data["value"]
        else:
            before[key], after[key] = step.reason, "done"
    return before, after


def _lines(content: str | None) -> list[str]:
    return (content or "").splitlines()
