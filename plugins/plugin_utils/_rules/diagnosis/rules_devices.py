# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node has lost extended resources, such as GPUs (pure)."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from ....module_utils._kube.drain import extended
from .model import CERTAIN, LIKELY, Cause, Evidence
from .remedy import Fix, query

RULE = "node.extended_resources"
# The kind of a finding without a record. Some plugins offer nothing on purpose, so it must not hide other findings.
UNPROVEN = "node.no_devices"


def lost(seen: Evidence) -> Iterator[Cause]:
    """Only the record of a maintenance proves a loss. A node that is not Ready has no current counts."""
    for node, found in seen.registered():
        missing: Sequence[extended.Shortage] = found.get("missing_resources") or ()
        if not (missing and found["ready"]):
            continue
        proven = any(shortage["allocatable"] < shortage["before"] for shortage in missing)
        what = f"the node has lost {', '.join(shortage['resource'] for shortage in missing)}"
        lines = tuple(f"Node {node.name}: offers {extended.describe(shortage)}" for shortage in missing)
        certainty, kind = (CERTAIN, RULE) if proven else (LIKELY, UNPROVEN)
        yield Cause(RULE, (node.host,), what, lines, _fix(node.name, proven), certainty, kind)


def _fix(name: str, proven: bool) -> Fix:
    text = "check the driver for the running kernel (journalctl -k -b), and the log of the device plugin's pod"
    if proven:
        text += ". After the repair, run the stopped playbook again. If the devices were removed on purpose, first run "
        text += f"kubectl {extended.forget(name)}"
    return Fix(text, query(f"get pods -A --field-selector spec.nodeName={name}"))
