#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module kubelet_upgrade."""

from __future__ import annotations

DOCUMENTATION = r"""
module: kubelet_upgrade
short_description: Restart a node's kubelet in its new version, and wait until it works (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Restarts the kubelet if the cluster says that the node still has another version, and waits until the node is Ready
    with the wanted one. Refuses if the wanted version is not installed.
  - A kubelet of a new minor version restarts the static pods, some time after it reports its node as Ready. So on a
    control plane, the module first checks that all others are up, and transfers etcd leadership. Then it waits up to
    half a minute for the new containers, and checks that this control plane has the version and is ready.
    If they were replaced, it restarts the kubelet once more, so that it accepts new pods at once.
  - Installs no binaries and drains nothing.
  - See U(https://kubernetes.io/docs/tasks/administer-cluster/kubeadm/kubeadm-upgrade/).
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
options:
  version:
    description: Kubernetes version, C(1.36.3) or C(v1.36.3).
    type: str
    required: true
  state:
    description:
      - V(running) does everything.
      - V(rebooted) is for after a reboot. It restarts nothing, but waits and checks like V(running).
      - V(pulled) only pulls the images that O(kubeadm) lists and the node does not have.
    type: str
    choices: [pulled, rebooted, running]
    default: running
  kubeadm:
    description: The kubeadm of this version, for O(state=pulled).
    type: path
    default: kubeadm
  configuration:
    description: The configuration from which it lists the images.
    type: str
    default: ""
  unused:
    description: Images that the node does not need, without their repository and tag, such as V(etcd).
    type: list
    elements: str
    default: []
  timeout:
    description: Seconds to wait until the node is Ready.
    type: int
    default: 180
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from collections.abc import Mapping
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import clock
from ..module_utils._core.errors import VERBOSE, KubeopsError
from ..module_utils._core.module_call import run_module
from ..module_utils._core.plan import Plan, Step, refuse
from ..module_utils._core.runner import Runner
from ..module_utils._host import static_pods
from ..module_utils._host.runtime import cri
from ..module_utils._kubeadm import component, containers, failure, journal, kubelet, only_control_plane, upgrade_act
from ..module_utils._kubeadm.local_health import KUBELET

LOCK_TIMEOUT = 300.0


def main() -> None:
    """Parse options and run."""
    module = AnsibleModule(
        argument_spec={
            "version": {"type": "str", "required": True},
            "state": {"type": "str", "choices": sorted(STATES), "default": "running"},
            "kubeadm": {"type": "path", "default": "kubeadm"},
            "configuration": {"type": "str", "default": ""},
            "unused": {"type": "list", "elements": "str", "default": []},
            "timeout": {"type": "int", "default": 180},
        },
        supports_check_mode=True,
    )
    run_module(module, ensure)


def ensure(module: AnsibleModule) -> dict[str, Any]:
    """Observe, plan, refuse or act, verify."""
    target = f"v{module.params['version'].lstrip('v')}"
    return STATES[module.params["state"]](module, Runner(module), target)


def pulled(module: AnsibleModule, runner: Runner, target: str) -> dict[str, Any]:
    """Pull images before any change, so that one that is not available stops nothing halfway."""
    params, runtime = module.params, cri.local()
    argv = [params["kubeadm"], "config", "images", "list", "--config=/dev/stdin"]
    listed = runner.run(argv, stdin=params["configuration"], timeout=30).stdout.split()
    needed = [image for image in listed if image.rpartition("/")[2].partition(":")[0] not in params["unused"]]
    missing = [image for image in needed if not runtime.image_id(image)]
    for image in () if module.check_mode else missing:
        containers.require_image(image, runtime)
    return Plan(tuple(Step("pull", image, f"Kubernetes {target} needs it") for image in missing)).as_result()


def rebooted(module: AnsibleModule, runner: Runner, target: str) -> dict[str, Any]:
    """The reboot has started the kubelet; only verify it."""
    if not module.check_mode:
        _verify(runner, target, module.params["timeout"], {})
    return {"changed": False}


def running(module: AnsibleModule, runner: Runner, target: str) -> dict[str, Any]:
    """Restart the kubelet if it runs another version, and always verify it."""
    seen = kubelet.observe(runner)
    planned = kubelet.plan(target, seen, predicting=module.check_mode)
    refuse(planned.refusals)
    if module.check_mode:
        return planned.as_result()
    before = _static_pods() if planned.changed and kubelet.replaces_static_pods(seen.running, target) else {}
    if planned.changed:
        _restart(runner, before)
    _verify(runner, target, module.params["timeout"], before)
    return planned.as_result()


def _static_pods() -> dict[str, cri.Container]:
    """Containers of kubeadm's static pods; none on a worker."""
    own = static_pods.active()
    return {name: container for name, container in containers.newest().items() if name in own} if own else {}


def _restart(runner: Runner, before: Mapping[str, cri.Container]) -> None:
    with journal.exclusive(LOCK_TIMEOUT):
        upgrade_act.prepare()
        only = bool(before) and only_control_plane.is_this_node()
        component.Kubelet(runner).reload()
        if only:
            component.start_together(runner, before)


def _verify(runner: Runner, target: str, timeout: float, before: Mapping[str, cri.Container]) -> None:
    began, not_ready = clock.now().timestamp(), f"the node is not Ready with kubelet {target} after {timeout:g} s"
    problem = kubelet.wait(runner, target, timeout)
    if problem:
        attempt = failure.observe(runner, KUBELET, began)
        raise KubeopsError(
            f"kubelet: {attempt.reason}" if attempt.reason else not_ready,
            seen=f"{not_ready}; {problem}" if attempt.reason else problem,
            fix="check journalctl -u kubelet on the node, repair it, then run the same playbook again",
            details={VERBOSE: list(attempt.log)},
        )
    replaced = kubelet.wait_for_replacement(before)
    upgrade_act.verify(target)
    if before and replaced:
        # The kubelet had no API server meanwhile. Its watches are in a back-off of up to a minute (NewReflector in
        # client-go's tools/cache), in which the node is Ready but starts no pod, such as those of the next drain.
        with journal.exclusive(LOCK_TIMEOUT):
            component.Kubelet(runner).restart()


STATES = {"pulled": pulled, "rebooted": rebooted, "running": running}

if __name__ == "__main__":
    main()
