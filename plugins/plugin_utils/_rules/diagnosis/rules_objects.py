# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Objects that kubeadm or the API server created are missing or broken (pure). _health/system_objects finds them."""

from __future__ import annotations

from collections.abc import Iterator

from ....module_utils._core import paths
from ....module_utils._health.system_objects.model import MISSING
from ....module_utils._kubeadm.config import ADDONS
from .model import CLUSTER, Cause, Evidence, Row
from .remedy import CREATE_CLUSTER, IN_ARGO_CD, REPAIR, Fix
from .rules_pods import PROXY, proxy_replacement

HARM = {"coredns": "cluster DNS", PROXY: "Services"}


def causes(seen: Evidence) -> Iterator[Cause]:
    """Pods that are still running hide many of these until they restart."""
    faults = (seen.cluster.get("job") or {}).get("objects") or ()
    unwanted = set(ADDONS) - set(seen.variables.get("kubeops_addons", ADDONS))
    yield from (_broken(fault) for fault in faults if fault["area"] not in unwanted)
    for addon in seen.variables.get("kubeops_addons", ()):
        if not any(fault["area"] == addon for fault in faults):
            yield from _removed(seen, addon)


def _broken(fault: Row) -> Cause:
    addon, missing = fault["area"] in ADDONS, fault["difference"] == MISSING
    rule = "addons.missing" if addon and missing else "objects.missing" if missing else "objects.changed"
    if fault["difference"].startswith("has replicas 0"):
        rule = "dns.missing"
    state = "the {object} {difference}".format(**fault)
    lines = (
        f"SubjectAccessReview: {fault['symptom']}" if "Role" in fault["kind"] else state,
        fault["changed"] and f"{fault['object']}: a field was last set {fault['changed']}",
    )
    text = f"repair_cluster corrects that, and keeps the present object in {paths.BACKUPS}/objects"
    fix = Fix("repair_cluster creates it again" if missing else text, REPAIR, risk=_risk(fault))
    kind = f"{'addons' if addon else 'objects'}.{fault['area']}"
    return Cause(
        rule, (CLUSTER,), f"{state}, so {fault['symptom']}", lines, IN_ARGO_CD if fault["argo_cd"] else fix, kind=kind
    )


def _risk(fault: Row) -> str:
    if fault["restarts"]:
        return "it restarts one API server, which restores all default roles and bindings"
    if "Role" in fault["kind"]:
        return "someone may have withdrawn this permission on purpose"
    if fault["kind"] == "ConfigMap" or fault["difference"] == MISSING:
        return "manual changes to it are not restored"
    return "someone may have changed it on purpose"


def _removed(seen: Evidence, addon: str) -> Iterator[Cause]:
    """An add-on of which nothing is left was removed on purpose, unless the inventory lists it."""
    found = seen.cluster.get("kubeadm") or {}
    lines = ["the {kind} {name} does not exist".format(**o) for o in found.get("missing", ()) if o["addon"] == addon]
    if lines and not (addon == PROXY and proxy_replacement(seen)):
        risk = ""
        if addon == PROXY and seen.pods("calico-node"):
            risk = "if Calico's eBPF mode replaces kube-proxy, set kubeops_addons: [coredns] instead"
        fix = Fix("create_cluster installs it again", CREATE_CLUSTER, risk=risk)
        what = f"objects of {addon} were deleted, which {HARM[addon]} cannot work without"
        yield Cause("addons.missing", (CLUSTER,), what, tuple(lines), fix, kind=f"addons.{addon}")
