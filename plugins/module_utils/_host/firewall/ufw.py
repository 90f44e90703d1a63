# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads and changes ufw, whether it is enabled or not."""

from __future__ import annotations

import re
from collections.abc import Sequence

from ..._core import files
from ..._core.plan import Step
from ..._core.runner import Runner
from ..._version.version import numbers
from .model import ALLOW
from .ufw_plan import COMMENT, Observed, parse_order, parse_rules

RULE_FILES = ("/etc/ufw/user.rules", "/etc/ufw/user6.rules")
VRRP_SINCE = (0, 36, 2)
TIMEOUT = 120.0


def _rules() -> str:
    return "\n".join(files.read_text(path) or "" for path in RULE_FILES)


def has_ours(runner: Runner) -> bool:
    """Whether there is anything to remove."""
    return bool(runner.which("ufw") and parse_rules(_rules())[0])


def observe(runner: Runner) -> Observed:
    ours, others = parse_rules(_rules())
    version = re.search(r"\d+(\.\d+)+", runner.run(["ufw", "version"], timeout=TIMEOUT).stdout)
    ipv6 = re.search(r"^IPV6=\W?yes", files.read_text("/etc/default/ufw") or "", re.M | re.I)
    vrrp = version is not None and numbers(version[0]) >= VRRP_SINCE
    return Observed(ours, others, ipv6=bool(ipv6), vrrp=vrrp, ordered=parse_order(_rules()))


def apply(runner: Runner, steps: Sequence[Step]) -> None:
    for step in steps:
        rule = step.data["rule"]
        verb = ["allow"] if step.action == ALLOW else ["delete", "allow"]
        route = ["route"] if rule.route else []
        runner.run(["ufw", *route, *verb, *rule.words(), "comment", COMMENT], timeout=TIMEOUT)
