# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A whole renewal on one control plane, as the module cert_renew and the timer run it."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from datetime import timedelta
from typing import Any

from ..._core import clock, duration, files
from ..._core.errors import KubeopsError
from ..._core.plan import Plan, Refused, Step, refuse
from ..._core.runner import Runner
from ..._kube import api
from ..._kubeadm import journal, mounted_files
from ..._pki import backup, observe
from . import archive, renew, renewal, watch


def ensure(runner: Runner, params: dict[str, Any], *, check_mode: bool = False) -> dict[str, Any]:
    """Observe, plan, refuse or act, and verify. params and result: those of the module cert_renew."""
    valid_for = duration.parse(params["valid_for"], "valid_for")
    with journal.exclusive(params["lock_timeout"]):
        observed = renew.observe(runner, params["kubeconfigs"])
        if params["restore"]:
            planned = _restore_plan(params["restore"], params["names"], observed)
        else:
            planned = _plan(observed, params, valid_for)
        refuse(planned.refusals)
        pods = mounted_files.plan(params["kubeconfigs"], _written(observed, planned))
        # A recovery runs on all control planes at once, so its caller restarts these pods, one node at a time.
        steps = (*planned.steps, *(pods.steps if params["api_required"] else ()))
        whole = replace(planned, steps=steps, warnings=(*planned.warnings, *pods.warnings))
        if planned.changed and params["api_required"]:
            restarts = renewal.restarts(observed.found, observed.components, _names(observed, planned))
            renew.require_spare(restarts, renewal.over(observed.found, clock.now()))
        named = renew.named(observed, params["names"], params["kubeconfigs"])
        result = {**whole.as_result(), "named": named, "static_pods": mounted_files.lines(pods)}
        result.update({"backup": "", "served": [], "api": {}})
        if planned.changed and not check_mode:
            result.update(_act(runner, params, planned))
        if pods.changed and params["api_required"] and not check_mode:
            mounted_files.refresh(runner, params["kubeconfigs"])
        return result


def _written(observed: renew.Observed, planned: Plan) -> list[str]:
    """The paths of the certificates and keys that the plan writes."""
    names = _names(observed, planned)
    entries = [leaf.entry for leaf in observed.found if leaf.entry.name in names]
    return [path for entry in entries for path in (entry.path, entry.key_path) if path]


def _names(observed: renew.Observed, planned: Plan) -> set[str]:
    """The certificates that the plan writes. A renewal has their names, a restore their paths."""
    targets = {step.target for step in planned.steps}
    return {leaf.entry.name for leaf in observed.found if targets & {leaf.entry.name, leaf.entry.path}}


def _plan(observed: renew.Observed, params: dict[str, Any], valid_for: timedelta) -> Plan:
    renew_before = duration.parse(params["renew_before"], "renew_before")
    requested = renewal.RenewalRequest(params["select"], tuple(params["names"]), renew_before, valid_for)
    return renewal.plan(observed.found, observed.components, requested, clock.now())


def _restore_plan(path: str, names: Sequence[str], observed: renew.Observed) -> Plan:
    found = observed.found
    archived = backup.select(backup.read(path), archive.targets(found))
    contents = {target: content for target, (content, __) in archived.items()}
    saved = archive.restorable(contents, found, names)
    changing = backup.differing(saved)
    present = backup.present(archive.SERVICE_ACCOUNTS)
    unfit = [
        *archive.absent(saved, found, names),
        *archive.unfit(saved, changing, found, present, observe.node_name(), clock.now()),
    ]
    fix = (
        f"use a backup in {backup.DIRECTORY} that was taken on this node with its current CAs, or list only the usable "
        "certificates in renew_certificates_names"
    )
    refused = Refused("archive_unfit", f"{path}: {'; '.join(unfit)}", "renew_certificates_restore", fix)
    steps = [Step("restore", target, f"it differs from the backup {path}") for target in changing]
    return Plan(
        # An interrupted restore has written the files, and left only the restarts.
        tuple(steps or renewal.restarts(found, observed.components)),
        (
            *renewal.unknown(found, renewal.RenewalRequest(names=tuple(names))),
            *renewal.linked(path, files.links(changing)),
            *([refused] if unfit else []),
        ),
    )


def _act(runner: Runner, params: dict[str, Any], planned: Plan) -> dict[str, Any]:
    live = params["api_required"]
    with watch.watching() as seen:
        saved = backup.save()
        _write(runner, params, planned)
        now = renew.observe(runner, params["kubeconfigs"])
        renew.restart(runner, renewal.restarts(now.found, now.components))
        served = renew.wait_until_served(now.found, renew.SERVED_TIMEOUT if live else renew.RECOVERY_TIMEOUT)
    if live and "apiserver-kubelet-client" in _names(now, planned) and (node := observe.node_name()):
        with api.admin() as client:
            renew.load_kubelet_client(client, node)
    if live and seen.longest_outage > params["max_outage"]:
        raise KubeopsError(
            "certificates were renewed, but the API was unavailable for too long during the renewal",
            seen=f"{seen.failed} of {seen.requests} reads failed, {seen.longest_outage:.1f} s without a response; "
            f"{seen.last_failure or 'responses were slow'}",
            fix="check this control plane node and the load balancer before you renew the next one",
            details={"api": seen.as_dict(), "backup": saved},
        )
    return {"backup": saved, "served": served, "api": seen.as_dict()}


def _write(runner: Runner, params: dict[str, Any], planned: Plan) -> None:
    if params["restore"]:
        saved = backup.read(params["restore"])
        backup.put_back(backup.select(saved, [step.target for step in planned.steps if step.action == "restore"]))
    else:
        renew.renew(
            renew.observe(runner, params["kubeconfigs"]).found,
            planned,
            duration.parse(params["valid_for"], "valid_for"),
        )
