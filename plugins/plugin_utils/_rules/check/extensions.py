# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Admission webhooks and aggregated APIs that nothing serves, for check_cluster and check_fleet (pure)."""

from __future__ import annotations

import shlex
from collections.abc import Sequence

from ....module_utils._core.finding import ERROR, WARNING, Finding, counted
from .model import Check, Row

NAME, TITLE = "extensions", "Webhooks and aggregated APIs"
CLUSTER = ("cluster",)


def check(webhooks: Sequence[Row], apis: Sequence[Row], unread: str = "", kubectl: str = "kubectl") -> Check:
    """kubectl: the start of a command that reaches this cluster."""
    dead = [_webhook(hook, kubectl) for hook in webhooks if hook["serving"] is False]
    down = [_api(api, kubectl) for api in apis if not api["available"]]
    hooks = counted(len(webhooks), "webhook") + (f" ({len(dead)} without endpoints)" if dead else "")
    served = counted(len(apis), "aggregated API") + (f" ({len(down)} unavailable)" if down else "")
    summary = "unknown" if unread and not (dead or down) else f"{hooks}, {served}"
    return Check(NAME, TITLE, summary, (*dead, *down), unread=unread)


def _webhook(hook: Row, kubectl: str) -> Finding:
    """An error if it rejects writes that the cluster itself needs, as in the upgrade gate gate.webhooks."""
    if not hook["fails_closed"]:
        level, effect = WARNING, "requests skip it (failurePolicy Ignore)"
    elif hook["touches"]:
        level, effect = ERROR, f"it rejects requests for {', '.join(hook['touches'])} (failurePolicy Fail)"
    else:
        level, effect = WARNING, "it rejects the requests that it matches (failurePolicy Fail)"
    message = f"admission webhook {hook['name']}: its Service {hook['service']} has no ready endpoint, so {effect}"
    return Finding("extensions.webhook", level, message, _fix(hook["service"], "webhook", kubectl), CLUSTER)


def _api(api: Row, kubectl: str) -> Finding:
    message = f"aggregated API {api['name']} is unavailable, so namespaces cannot be deleted: {api['reason']}"
    return Finding("extensions.api_service", ERROR, message, _fix(api["service"], "APIService", kubectl), CLUSTER)


def _fix(service: str, what: str, kubectl: str) -> str:
    namespace = shlex.quote(service.partition("/")[0])
    return (
        f"start the pods of the Service {service}, or delete the {what} if its application was uninstalled; "
        f"see {kubectl} -n {namespace} get services,pods"
    )
