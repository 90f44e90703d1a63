# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The parts before and after the role etcd restarts a member that stays a service."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from functools import partial
from pathlib import Path
from urllib.parse import urlsplit

from ..._core import files, paths
from ..._core.errors import KubeopsError
from ..._core.ip import as_address
from ..._core.plan import Plan, Refused, Step
from ..._etcd import unmanaged
from ..._host.systemd.probe import read_units
from . import etcd, model, plan
from .model import BIN_DIR, Part, Request


def refusals(flags: Mapping[str, str], drop_in: str) -> Iterator[Refused]:
    """What the role's unit cannot keep (pure). drop_in: one that sets ExecStart, if any."""
    peer_url = flags.get("initial-advertise-peer-urls", "")
    address = urlsplit(peer_url).hostname or ""
    yield from plan.etcd_refusals(flags, address)
    if not as_address(address) or flags.get("listen-peer-urls") != peer_url:
        evidence = f"etcd's peer URL {peer_url} is not the IP address that it listens on"
        yield Refused("take_over.etcd_address", evidence, "", "give the member one IP address for both")
    if drop_in:
        yield Refused("take_over.etcd_settings", f"{drop_in} sets etcd's ExecStart", "", "remove that setting")


def _plan_ca(_request: Request, name: str) -> Plan:
    flags = etcd.settings()
    if not flags:
        return Plan()
    source = etcd.ca_key(flags) if name == "ca.key" else flags.get("trusted-ca-file", "")
    drop_ins = (path for path in Path(f"{etcd.UNIT}.d").glob("*.conf") if "\nExecStart=" in path.read_text())
    refused = list(refusals(flags, str(next(drop_ins, ""))))
    if not Path(source).is_file():
        fix = "copy it from the first host of Kubespray's group etcd"
        return Plan(refusals=(*refused, Refused("take_over.etcd_ca", f"{source} of etcd's CA is missing", "", fix)))
    target = f"{paths.ETCD_ROLE_PKI}/{name}"
    step = Step("copy", target, "etcd keeps its CA", {"source": source})
    return Plan(() if files.read_bytes(target) == files.read_bytes(source) else (step,), tuple(refused))


def _copy_ca(_request: Request, planned: Plan) -> None:
    """The role overwrites the unit, so it is kept now."""
    model.keep(etcd.UNIT)
    Path(paths.ETCD_ROLE_PKI).mkdir(mode=0o755, parents=True, exist_ok=True)
    for step in planned.steps:
        mode = 0o600 if step.target.endswith(".key") else 0o644
        files.write_atomic(step.target, Path(step.data["source"]).read_bytes(), mode=mode, backup=True)


def _plan_remains(_request: Request) -> Plan:
    member = unmanaged.from_environment(files.read_text(unmanaged.ENVIRONMENT) or "")
    if member is None:
        return Plan()
    key = etcd.ca_key({"trusted-ca-file": member.client["ca_file"]})
    return Plan(model.retirement(key, f"{BIN_DIR}/etcd", f"{BIN_DIR}/etcdutl", unmanaged.ENVIRONMENT))


def _retire_remains(request: Request, planned: Plan) -> None:
    unit = read_units(request.runner, ["etcd"])["etcd"]
    if not (etcd.is_managed() and unit.active) or Path(unit.program).parent == Path(BIN_DIR):
        raise KubeopsError("etcd still needs Kubespray's files", f"its unit starts {unit.program}", "run again")
    model.retire(request, planned)


PARTS = {
    "etcd_ca": Part(partial(_plan_ca, name="ca.crt"), _copy_ca),
    "etcd_ca_key": Part(partial(_plan_ca, name="ca.key"), _copy_ca),
    "etcd_remains": Part(_plan_remains, _retire_remains),
}
