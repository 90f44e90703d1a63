#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module ca_rotation."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ca_rotation
short_description: Run one stage of the CA rotation on a node (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - The role C(rotate_ca) runs it on every node, stage after stage. The stage of a node is read from its files each
    time. A node that has reached the stage stays as it is, so an interrupted run can simply be run again.
  - V(made) creates the new CA on control planes. V(trusted) makes the node trust both CAs. V(signed) makes the new CA
    the signing CA, reissues every certificate of the old one, and waits until every port serves the certificate on
    disk. V(moved) gets a new kubelet client certificate. V(dropped) removes the old CA. V(finished) removes temporary
    files.
  - Only components that read their files at startup are restarted. V(signed) also restarts the API server, which caches
    its kubelet client certificate for up to five minutes. Before a stage changes a control plane, it checks that the
    cluster can spare these components. Run it on one control plane at a time.
  - For the service account key, V(trusted) adds the new public key to C(sa.pub), V(switched) replaces C(sa.key),
    V(moved) restarts the kubelet and waits until it has replaced the tokens of its pods, and V(dropped) removes the old
    public key. The node's API server must then publish these keys, and sign with the right one.
  - Follows U(https://kubernetes.io/docs/tasks/tls/manual-rotation-of-ca-certificates/).
requirements:
  - The Python library C(cryptography) on the node, 36 or newer.
extends_documentation_fragment: kubeops.cluster.attributes.reads
options:
  stage:
    description: The stage to reach. V(observed) changes nothing.
    type: str
    choices: [observed, made, trusted, switched, signed, moved, dropped, finished]
    default: observed
  authorities:
    description: The CAs to rotate. Workers only have the cluster's CA. V(sa) is the service account key.
    type: list
    elements: str
    choices: [ca, etcd-ca, front-proxy-ca, sa]
    default: [ca, etcd-ca, front-proxy-ca]
  holder:
    description:
      - Host of the inventory that creates the new CAs, or has them. Certificates are copied from there to every other
        node, keys to every other control plane. Neither appears in a log or a result.
    type: str
    default: ''
  made_before:
    description:
      - CAs that were created before this time are due, ISO 8601, for instance V(2026-11-21) or V(2026-11-21T12:00:00Z).
        Empty means those that expire within O(ends_within). A moment in the future is refused.
      - V(sa) is due only if this is set. A key that this module did not create counts as older than any time.
    type: str
    default: ''
  ends_within:
    description: CAs that expire within this time are due, as C(365d).
    type: str
    default: 365d
  valid_for:
    description: How long new certificates are valid. They expire with their CA at the latest.
    type: str
    default: 365d
  ca_valid_for:
    description: How long a new CA is valid, longer than O(ends_within).
    type: str
    default: 3650d
  key_type:
    description: Key type of a new CA. Empty means the type of the CA that it replaces.
    type: str
    choices: ['', rsa-2048, rsa-3072, rsa-4096, ecdsa-p256, ecdsa-p384, ecdsa-p521]
    default: ''
  kubeconfigs:
    description:
      - Additional kubeconfigs on a control plane, such as C(/root/.kube/config), that are rotated with kubeadm's, each
        with its own subject. Missing files are skipped. One that another CA signed, or that is not in kubeadm's format,
        is left unchanged with a warning.
    type: list
    elements: path
    default: []
  pairs:
    description: Internal. The action plugin fetches these CAs from O(holder).
    type: dict
    default: {}
attributes:
  diff_mode:
    details: The plan names each file and why.
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from datetime import datetime
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import clock, duration, files, timestamps
from ..module_utils._core.errors import KubeopsError, Refusal
from ..module_utils._core.module_call import run_module
from ..module_utils._core.plan import Plan, Step, refuse, require_done
from ..module_utils._core.runner import Runner
from ..module_utils._kubeadm import journal, mounted_files
from ..module_utils._kubeadm import probe as kubernetes
from ..module_utils._operations.ca_rotation import act, key_files, key_plan, model, plan, probe, tokens
from ..module_utils._pki import backup, issue

LOCK_SECONDS = 300


def main() -> None:
    """Parse options and run."""
    module = AnsibleModule(
        argument_spec={
            "stage": {
                "type": "str",
                "choices": [model.OBSERVED, *model.STAGES, model.SWITCHED],
                "default": model.OBSERVED,
            },
            "authorities": {
                "type": "list",
                "elements": "str",
                "choices": list(model.ROTATABLE),
                "default": list(model.NAMES),
            },
            "holder": {"type": "str", "default": ""},
            "made_before": {"type": "str", "default": ""},
            "ends_within": {"type": "str", "default": "365d"},
            "valid_for": {"type": "str", "default": "365d"},
            "ca_valid_for": {"type": "str", "default": "3650d"},
            "kubeconfigs": {"type": "list", "elements": "path", "default": []},
            "key_type": {"type": "str", "choices": ["", *issue.KEY_TYPES], "default": "", "no_log": False},
            "pairs": {"type": "dict", "default": {}, "no_log": True},
        },
        supports_check_mode=True,
    )
    run_module(module, ensure)


def ensure(module: AnsibleModule) -> dict[str, Any]:
    """Observe, plan, refuse or act, and verify."""
    params = module.params
    durations = {name: duration.parse(params[name], name) for name in ("ends_within", "valid_for", "ca_valid_for")}
    due_before = _moment(params["made_before"])
    model.require_an_end(due_before, durations["ca_valid_for"], durations["ends_within"], clock.now())
    with journal.exclusive(LOCK_SECONDS):
        if params["stage"] == model.MADE:
            planned, saved = _make(module, durations["ca_valid_for"])
        else:
            planned, saved = _go(module, durations["valid_for"]), ""
        node = _observe(module)
    authorities = [
        _described(authority, due_before, durations["ends_within"]) for authority in node.authorities.values()
    ]
    if _has_key(module):
        authorities.append(_described_key(node.service_account, due_before))
    replaced = node.replaced(with_key=_has_key(module))
    pods = mounted_files.plan(replaced, replaced if params["stage"] == model.OBSERVED else ())
    return {
        **planned.as_result(),
        "files": replaced,
        "static_pods": mounted_files.lines(pods),
        "authorities": authorities,
        "behind": node.behind(model.MOVED),
        "old_tokens": list(node.service_account.old_tokens),
        "node_name": kubernetes.own_node_name(),
        "backup": saved,
        # Warn only once: the reasons are the same in every stage.
        "warnings": (*node.warnings(), *pods.warnings) if params["stage"] == model.OBSERVED else (),
    }


def _observe(module: AnsibleModule) -> model.Node:
    certificates = {name: pair["certificate"] for name, pair in module.params["pairs"].items()}
    return probe.observe(Runner(module), module.params["authorities"], certificates, module.params["kubeconfigs"])


def _go(module: AnsibleModule, valid_for: Any) -> Plan:
    """Reach a stage after the first."""
    stage = module.params["stage"]
    if stage == model.OBSERVED:
        return Plan()
    planned = plan.plan(stage, _observe(module))
    refuse(planned.refusals)
    act.require_spare(planned)
    if module.check_mode:
        return planned
    if planned.changed:
        _carry_out(module, planned, valid_for)
    _wait(module)
    return planned


def _carry_out(module: AnsibleModule, planned: Plan, valid_for: Any) -> None:
    stage, runner = module.params["stage"], Runner(module)
    act.carry_out(runner, planned, valid_for, module.params["kubeconfigs"])
    for group in plan.restart_groups(_restarts(planned, plan.plan(stage, _observe(module)))):
        # The kubelet may have replaced a static pod meanwhile, for its new manifest or after it lost its leader lease.
        due = {act.KUBELET, *(step.target for step in plan.restarts(_observe(module)))}
        act.restart_together(runner, [name for name in group if name in due])
    if stage == model.MOVED and (incoming := _observe(module).service_account.incoming):
        tokens.wait_for_pods(incoming)
    require_done(
        plan.plan(stage, _observe(module)),
        "the node is not in the expected state after this stage of the CA rotation",
        "run rotate_ca again to resume",
    )


def _wait(module: AnsibleModule) -> None:
    """Wait until the files are in use. This runs every time, since an earlier run may have been interrupted here."""
    stage = module.params["stage"]
    if stage in (model.MOVED, model.FINISHED):
        return
    node = _observe(module)
    if node.control_plane and node.service_account.incoming:
        act.require_key_loaded(node.service_account)
    cluster = node.authorities.get(model.CLUSTER)
    if stage == model.TRUSTED and cluster and cluster.next_key:
        act.wait_until_trusted(cluster.place)
    if (
        stage == model.SIGNED
        and node.control_plane
        and any(authority.incoming for authority in node.authorities.values())
    ):
        act.wait_until_served(Runner(module))


def _restarts(planned: Plan, now: Plan) -> list[Step]:
    """The restarts that the files require, and the kubelet's if its serving certificate was removed."""
    due = [step for step in now.steps if step.action == plan.RESTART]
    asked = any(step.action == plan.KUBELET_SERVER for step in planned.steps)
    return (
        due
        if not asked or any(step.target == act.KUBELET for step in due)
        else [*due, Step(plan.RESTART, act.KUBELET, "it requests a certificate when it starts")]
    )


def _make(module: AnsibleModule, valid_for: Any) -> tuple[Plan, str]:
    """Create the new CAs, or write those that another control plane created."""
    pairs = module.params["pairs"]
    chosen = [probe.authority(place) for place in _chosen(module)]
    planned = plan.made(chosen, list(pairs))
    if _has_key(module):
        key = key_files.observe()
        key_plan.require_rotatable(key)
        of_key = plan.made_key(key, handed_out=model.SERVICE_ACCOUNT in pairs)
        planned = Plan((*planned.steps, *of_key.steps), (*planned.refusals, *of_key.refusals))
    refuse(planned.refusals)
    if not planned.changed or module.check_mode:
        return planned, ""
    targets = {step.target for step in planned.steps}
    missing = [authority for authority in chosen if authority.place.next_cert in targets]
    for authority in missing:
        _require_able(authority)
    saved = backup.save()
    for authority in missing:
        if authority.name in pairs:
            act.put(authority.place, *_received(pairs[authority.name]))
        else:
            kind = module.params["key_type"] or issue.key_type(files.read_bytes(authority.place.cert) or b"")
            act.make(authority.place, authority.bundle, kind, valid_for)
    if model.KEY_PLACE.next_cert in targets:
        pair = pairs.get(model.SERVICE_ACCOUNT)
        act.put(model.KEY_PLACE, *(_received(pair) if pair else key_files.generate()))
    return planned, saved


def _received(pair: dict[str, str]) -> tuple[bytes, bytes]:
    return pair["certificate"].encode("ascii"), pair["key"].encode("ascii")


def _has_key(module: AnsibleModule) -> bool:
    return model.SERVICE_ACCOUNT in module.params["authorities"] and probe.control_plane()


def _chosen(module: AnsibleModule) -> list[model.Place]:
    return [place for place in probe.places() if place.name in module.params["authorities"] and probe.control_plane()]


def _require_able(authority: model.Authority) -> None:
    model.require_one(authority)
    if not authority.key:
        raise Refusal(
            "the CA key is not on this control plane node",
            seen=f"{authority.place.key} is missing",
            fix="copy the key to the node for the rotation; an external CA whose key cannot be copied must be rotated "
            "manually",
            rule="ca_external",
        )


def _described(authority: model.Authority, due_before: datetime | None, ends_within: Any) -> dict[str, Any]:
    signs = authority.bundle[0]
    # Certificates are backdated slightly.
    made, left = signs.not_before + issue.CLOCK_SKEW, signs.not_after - clock.now()
    old = made < due_before if due_before else left < ends_within
    return {
        "name": authority.name,
        "reached": authority.reached,
        "due": old and authority.incoming is None,
        "subject": signs.subject,
        "not_before": signs.not_before.isoformat(),
        "not_after": signs.not_after.isoformat(),
        "fingerprint": signs.fingerprint,
        "incoming": authority.incoming.fingerprint if authority.incoming else "",
    }


def _described_key(key: model.SigningKey, due_before: datetime | None) -> dict[str, Any]:
    due = due_before is not None and key_plan.is_due(key, due_before)
    if due:
        key_plan.require_rotatable(key)
    return {
        "name": model.SERVICE_ACCOUNT,
        "reached": key.reached,
        "due": due,
        "fingerprint": key.signing,
        "incoming": key.incoming,
    }


def _moment(text: str) -> datetime | None:
    if not text:
        return None
    try:
        return timestamps.moment(text)
    except ValueError as error:
        raise KubeopsError(
            "made_before is not a valid date or time",
            seen=repr(text),
            fix="write it as 2026-11-21 or 2026-11-21T12:00:00Z",
        ) from error


if __name__ == "__main__":
    main()
