# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Implementation of the module node_settings."""

from __future__ import annotations

from typing import Any

from .._core.errors import KubeopsError, Refusal
from .._core.module_call import Call
from .._core.one_line import one_line, one_word
from .._core.runner import Runner
from .._host.kernel.act import apply
from .._host.kernel.model import MINIMUM_FILE, Wanted
from .._host.kernel.plan import plan_settings
from .._host.kernel.probe import observe

MODULES_FILE = "/etc/modules-load.d/kubeops.conf"
# It sorts after 99-sysctl.conf, through which distributions read /etc/sysctl.conf.
SYSCTL_FILE = "/etc/sysctl.d/99-zz-kubeops.conf"
OPTIONS: dict[str, Any] = {
    "swap": {"type": "str", "choices": ["off", "tolerate"], "default": "off"},
    "modules": {"type": "list", "elements": "str", "default": []},
    "autoloaded_modules": {"type": "list", "elements": "str", "default": []},
    "sysctls": {"type": "dict", "default": {}},
    "minimum_sysctls": {"type": "dict", "default": {}},
    "optional_sysctls": {"type": "list", "elements": "str", "default": []},
}


def run(module: Call) -> dict[str, Any]:
    """Observe, plan, act, verify."""
    params = module.params
    wanted = Wanted(
        swap_off=params["swap"] == "off",
        modules=tuple(one_word("a name in modules", name) for name in params["modules"]),
        autoloaded_modules=tuple(one_word("a name in autoloaded_modules", n) for n in params["autoloaded_modules"]),
        modules_file=MODULES_FILE,
        sysctls={
            one_word("a name in sysctls", name): one_line(f"the value of {name}", _text(value))
            for name, value in params["sysctls"].items()
        },
        sysctl_file=SYSCTL_FILE,
        optional_sysctls=frozenset(params["optional_sysctls"]),
        minimum_sysctls={name: int(least) for name, least in params["minimum_sysctls"].items()},
        minimum_file=MINIMUM_FILE,
    )
    plan = plan_settings(wanted, observe(wanted))
    if plan.refusals:
        evidence = "; ".join(refusal.evidence for refusal in plan.refusals)
        raise Refusal(
            what="some sysctls cannot be set on this node",
            seen=evidence,
            fix=plan.refusals[0].fix,
            rule=plan.refusals[0].rule,
        )
    if plan.changed and not module.check_mode:
        apply(Runner(module), plan.steps)
        left = plan_settings(wanted, observe(wanted))
        if left.changed or left.refusals:
            rest = [f"{step.target}: {step.reason}" for step in left.steps]
            raise KubeopsError(
                what="kernel settings still differ after they were applied",
                seen="; ".join(rest or [refusal.evidence for refusal in left.refusals]),
                fix="find the service that changes them back, stop it, then run the playbook again",
            )
    return plan.as_result()


def _text(value: Any) -> str:
    return str(int(value)) if isinstance(value, bool) else str(value)
