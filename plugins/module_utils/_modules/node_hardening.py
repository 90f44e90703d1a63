# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Implementation of the module node_hardening."""

from __future__ import annotations

import shutil
from pathlib import Path
from typing import Any

from .._core import files
from .._core.module_call import Call
from .._core.runner import Runner
from .._host.hardening import plan, probe
from .._host.hardening.profiles import PROFILES

OPTIONS: dict[str, Any] = {
    "profile": {"type": "str", "choices": list(PROFILES)},
    "network": {"type": "str", "default": ""},
}


def run(module: Call) -> dict[str, Any]:
    """Observe, plan, act."""
    seen = probe.observe(module.params["network"])
    profile = module.params["profile"] or seen.profile
    decided = plan.make(profile, seen)
    for step in () if module.check_mode else decided.steps:
        if step.action == plan.MODE:
            Path(step.target).chmod(seen.modes[step.target] & plan.OWNER_ONLY)
        elif step.action == plan.OWNER:
            # systemd-sysusers keeps an existing user or group. A user that it creates cannot log in.
            Runner(module).run(["systemd-sysusers", "--inline", f"u {plan.ETCD_USER} -"], timeout=60)
            shutil.chown(step.target, plan.ETCD_USER, plan.ETCD_USER)
        elif step.action == plan.LOCK:
            # Do not replace the file: a CNI plugin may hold the lock right now.
            Path(step.target).parent.mkdir(mode=0o755, parents=True, exist_ok=True)
            Path(step.target).touch(plan.LOCK_MODE)
            Path(step.target).chmod(plan.LOCK_MODE)
        else:
            Path(step.target).parent.mkdir(mode=0o755, parents=True, exist_ok=True)
            files.write_atomic(step.target, f"{profile}\n")
    return decided.as_result()
