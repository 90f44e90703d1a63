# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carries out one stage of the rotation on a node."""

from __future__ import annotations

import os
import ssl
import tempfile
from collections.abc import Callable, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from datetime import timedelta
from pathlib import Path

from ..._core import clock, files, paths
from ..._core.errors import KubeopsError
from ..._core.plan import Plan, Step
from ..._core.runner import Runner
from ..._kube import api, kubeconfig
from ..._kubeadm import component, containers, guard
from ..._pki import certificate_files, issue
from ..._pki.model import Certificate
from ..renewal import renew
from ..renewal.renewal import RENEW
from . import key_files, key_plan, kubelet_client, model, plan, tokens

# API servers reload their client CAs at once, and poll every minute in case they missed the change.
TRUST_TIMEOUT = 120.0
POLL_SECONDS = 0.5
KUBELET, ETCD = "kubelet", "etcd"
AT_ONCE = "recover it first, then run rotate_ca again to resume"


def make(place: model.Place, bundle: Sequence[Certificate], key_type: str, valid_for: timedelta) -> None:
    """Create the new CA with the same name and a new key. Its certificate is written last, and marks it as complete."""
    key = issue.make_key(key_type)
    name = bundle[0].common_name or place.common_name
    put(place, issue.make_ca(key, name, clock.now(), valid_for), key)


def put(place: model.Place, certificate: bytes, key: bytes) -> None:
    """Write a new CA next to the one in use."""
    certificate_files.write_pair(place.next_cert, place.next_key, certificate, key, certificate_files.Owner())


def carry_out(runner: Runner, planned: Plan, valid_for: timedelta, kubeconfigs: Sequence[str]) -> None:
    """Run all steps except the restarts, in order. kubeconfigs: the additional ones that were observed."""
    for step in planned.steps:
        if step.action == plan.WRITE_CERT:
            files.write_atomic(step.target, _pem(step.data["certificates"]), certificate_files.CERT_MODE, backup=True)
            if moment := step.data.get(plan.BACKDATED):
                os.utime(step.target, (moment, moment))
        elif step.action == plan.WRITE_KEY:
            _take_over_key(step.target)
        elif step.action in (key_plan.ADD, key_plan.SWITCH, key_plan.DROP):
            key_files.write(step)
        elif step.action == plan.TRUST:
            _trust(step.target, _pem(step.data["certificates"]))
        elif step.action == plan.MANIFEST:
            files.write_atomic(step.target, step.data["text"], mode=0o600, backup=True)
        elif step.action == plan.KUBELET_CLIENT:
            kubelet_client.replace(step.target)
        elif step.action in (plan.REMOVE, plan.KUBELET_SERVER):
            files.remove(step.target)
    _reissue(runner, [step for step in planned.steps if step.action == plan.REISSUE], valid_for, kubeconfigs)


def require_spare(planned: Plan) -> None:
    """Before the first file changes: raise Refusal unless the cluster can spare the static pods that restart."""
    if pods := [step.target for step in planned.steps if step.action == plan.RESTART and step.target != KUBELET]:
        guard.require_spare(pods)


def restart_together(runner: Runner, names: Sequence[str]) -> None:
    """Stop these components in order, and let them start at the same time.

    An error is raised only when no restart is under way.
    """
    if ETCD in names:
        component.transfer_leadership()
        # Only a restart of the kubelet ends a back-off, and that must not happen while etcd is down.
        if any(map(component.backs_off, names)):
            for name in reversed(names):
                restart(runner, name)
            return
    restarts: list[Future[None]] = []
    with ThreadPoolExecutor() as pool:
        for name in names:
            if not any(future.done() and future.exception() for future in restarts):
                restarts.append(_begin_restart(pool, runner, name))
    for future in restarts:
        future.result()


def _begin_restart(pool: ThreadPoolExecutor, runner: Runner, name: str) -> Future[None]:
    """Returns when the old container has stopped."""
    old = "" if name == KUBELET else containers.running(name)
    begun = pool.submit(restart, runner, name)
    if old:
        clock.until(lambda: begun.done() or containers.running(name) != old, 2 * component.STOP_SECONDS, 0.1)
    return begun


def restart(runner: Runner, name: str) -> None:
    """Restart a component and wait until it is healthy. etcd does not also wait for the API server."""
    if name == KUBELET:
        component.Kubelet(runner).restart()
    else:
        component.StaticPod(runner, name, alone=name != plan.API_SERVER).restart()


def wait_until_trusted(place: model.Place) -> None:
    """Wait until this node's API server accepts a client certificate signed by the new CA."""
    leaf = issue.Leaf("kubeops:trust-probe")
    authority, key = files.read_bytes(place.next_cert) or b"", files.read_bytes(place.next_key) or b""
    own, certificate = issue.issue(leaf, authority, key, clock.now(), timedelta(minutes=10), "ecdsa-p256")
    url = api.own_url()
    Path(paths.RUN).mkdir(mode=0o700, parents=True, exist_ok=True)
    with tempfile.NamedTemporaryFile("wb", dir=paths.RUN) as handle:
        handle.write(own + certificate)
        handle.flush()
        _wait("the API server did not trust the new CA", lambda: _accepted(url, handle.name), TRUST_TIMEOUT)


def require_key_loaded(key: model.SigningKey) -> None:
    """Raise KubeopsError unless this node's API server uses the service account keys on disk."""
    with api.admin() as client:
        tokens.require_loaded(client, key)


def wait_until_served(runner: Runner) -> None:
    """Wait until every port of this control plane serves the certificate on disk, so that the old CA is unused."""
    found = [observed for observed in renew.observe(runner).found if observed.certificate]
    renew.wait_until_served(found, renew.SERVED_TIMEOUT, AT_ONCE)


def _accepted(url: str, identity: str) -> bool:
    """A certificate from an unknown CA gets 401; any authenticated user may read /version."""
    try:
        return api.ApiClient(url, paths.CA_CERT, identity).request("/version").status == 200
    except KubeopsError:
        return False


def _take_over_key(target: str) -> None:
    place = next(place for place in model.PLACES if place.key == target)
    files.write_atomic(target, files.read_bytes(place.next_key) or b"", certificate_files.KEY_MODE, backup=True)


def _trust(path: str, pem: bytes) -> None:
    fix = "keep only one cluster entry in the file"
    text = kubeconfig.with_pem(files.read_text(path) or "", kubeconfig.CA_DATA, pem, path, fix)
    files.write_atomic(path, text, mode=0o600, backup=True)


def _reissue(runner: Runner, steps: Sequence[Step], valid_for: timedelta, kubeconfigs: Sequence[str]) -> None:
    if not steps:
        return
    found = renew.observe(runner, kubeconfigs).found
    named = Plan(tuple(Step(RENEW, step.data["name"], step.reason) for step in steps))
    renew.renew(found, named, valid_for)


def _wait(what: str, ready: Callable[[], bool], timeout: float) -> None:
    if not clock.until(ready, timeout, POLL_SECONDS):
        raise KubeopsError(
            f"{what} within {timeout:g} s",
            fix="check the log of kube-apiserver, then run rotate_ca again to resume",
        )


def _pem(certificates: Sequence[Certificate]) -> bytes:
    return "".join(ssl.DER_cert_to_PEM_cert(certificate.der) for certificate in certificates).encode("ascii")
